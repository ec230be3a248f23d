/* Converts one table of a report from JSON to CSV (RFC 4180). The API and tocsinctl share this
 * code, so all formats show the same figures. */
#pragma once

#include "common/base/buf.h"
#include "common/base/json/json_arena_tree.h"

#define REPORT_CSV_TABLES "summary, series, teams, people or alerts"

bool report_csv_has_table(struct str name);
void report_csv_write(struct buf *b, const struct json_view *report, struct str table);
/* Returns the field at a path such as "time_to_resolve.p90", or NULL if it is missing or null. */
const struct json_view *report_field(const struct json_view *o, struct str path);
/* Appends a cell that a spreadsheet reads as text, and never as a formula. */
void csv_add_text(struct buf *b, struct str text);
