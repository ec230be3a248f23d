/* Additions to the writer in json.h, for objects that are returned in an arena and for optional
 * members. */
#pragma once

#include "common/base/arena.h"
#include "common/base/json/json.h"

/* Opens an object. The writer holds memory outside the arena until json_finish closes the object
 * and returns its text in the arena. */
struct json_writer *json_start(struct arena *a);
struct str json_finish(struct json_writer *w);

/* These functions omit the member if its value is "", false or TIME_NEVER. */
void json_put_nonempty(struct json_writer *w, const char *key, struct str v);
void json_put_flag(struct json_writer *w, const char *key, bool v);
void json_put_finite_time(struct json_writer *w, const char *key, int64_t wall_ms);
