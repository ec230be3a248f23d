/* Notes that people add to a standby incident. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct json_object;
struct json_writer;
struct standby;
struct standby_incident;

#define STANDBY_NOTES_MAX 20 /* per incident */

struct standby_note {
    char id[17];
    char by[129], text[1001];
    int64_t at_wall_ms;
};

void standby_add_note(struct standby *s, struct standby_incident *i, struct str by, struct str text,
                      struct now now);
void standby_write_notes(struct json_writer *w, const struct standby_incident *i);
/* Those of a record. False: all are known. */
bool standby_take_notes(struct standby_incident *i, struct json_object *record);
