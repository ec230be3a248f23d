/* Notes that users add to a standby incident. A note never changes, so two lists of notes are
 * merged by taking their union. Only the newest STANDBY_NOTES_MAX notes are kept. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct json_object;
struct json_writer;
struct standby;
struct standby_incident;

#define STANDBY_NOTES_MAX 20 /* Maximum number of notes per incident. */

struct standby_note {
    char id[17];
    char by[129], text[1001];
    int64_t at_wall_ms;
};

void standby_add_note(struct standby *s, struct standby_incident *i, struct str by, struct str text,
                      struct now now);
void standby_write_notes(struct json_writer *w, const struct standby_incident *i);
/* Merges the notes of a JSON record into the incident. Returns whether any were added. */
bool standby_merge_notes(struct standby_incident *i, struct json_object *record);
