/* Collects the findings of a comparison of two configurations.
 *
 * A report has a fixed list of parts. Each part is a list of sentences or a table, and each of its
 * rows has a text for people and an object for scripts. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/schema/schema.h"

enum report_part {
    PART_CHANGES,
    PART_EDITS,
    PART_SHIFTS,
    PART_HOURS,
    PART_GAPS,
    PART_ABSENCES,
    PART_INCIDENTS,
    PART_OVERRIDES,
    PART_SILENCES,
    PART_REPLAY_PEOPLE,
    PART_REPLAY_TEAMS,
    PART_REPLAY_INCIDENTS,
    PART_REPLAY_PAGES,
    PART_HISTORY_GAPS,
    PART_NOTES,
    REPORT_PARTS
};

/* These two bytes enclose quoted text, which never contains control characters itself. */
#define QUOTE_OPEN '\001'
#define QUOTE_CLOSE '\002'
#define REPORT_COLUMNS_MAX 7

struct part_format {
    const char *key, *title;
    bool is_change;                              /* A row in this part means that paging changes. */
    const char *columns[REPORT_COLUMNS_MAX + 1]; /* Empty for a list of sentences. */
};

struct plan_report;

struct plan_report *plan_report_new(void);
void plan_report_free(struct plan_report *r);
/* Returns an arena that lives as long as the report. */
struct arena *plan_report_arena(struct plan_report *r);

/* Marks text from a configuration, an alert or a node, so that no output format interprets it. All
 * such text must pass through this function before it is used in plan_report_add. */
const char *plan_report_quote(struct plan_report *r, struct str text);

/* Adds a row. In a table, tabs separate the cells. Add the fields of the row's JSON object to the
 * returned writer before the next call. */
struct json_writer *plan_report_add(struct plan_report *r, enum report_part part, const char *fmt,
                                    ...) PRINTF_LIKE(3, 4);
/* Records that a part was checked, so that the JSON has an empty list for it instead of null. */
void plan_report_checked(struct plan_report *r, enum report_part part);

bool plan_report_has_changes(const struct plan_report *r);
const struct part_format *plan_report_part_format(enum report_part part);
size_t plan_report_columns_n(enum report_part part);
/* Returns the text of each row, with the marks of plan_report_quote. */
struct str_list plan_report_part_rows(const struct plan_report *r, enum report_part part);
/* Returns the rows as a JSON array, or null if the part was not checked. */
struct str plan_report_part_json(const struct plan_report *r, enum report_part part);
/* Appends the text without the marks of plan_report_quote. */
void plan_report_add_plain(struct buf *b, struct str text);
