/* Notes that users add to a standby incident. A note never changes, so two lists of notes are
 * merged by taking their union. Only the newest STANDBY_NOTES_MAX notes are kept. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct json_view;
struct json_writer;

#define STANDBY_NOTES_MAX 20 /* Maximum number of notes per incident. */

struct standby_note {
    char id[17];
    char by[129], text[1001];
    int64_t at_wall_ms;
};

struct standby_notes {
    struct standby_note *v; /* Oldest first. */
    size_t n, cap;
};

void standby_notes_add(struct standby_notes *l, uint64_t id, struct str by, struct str text,
                       struct now now);
void standby_notes_write(struct json_writer *w, const struct standby_notes *l);
/* Merges the notes of a JSON record into the list. Returns whether any were added. */
bool standby_notes_merge(struct standby_notes *l, const struct json_view *record);
