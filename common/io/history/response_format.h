/* Converts stored history lines to the format of query responses. Stored lines about alerts and
 * silences embed a raw database row, which is replaced with individual fields. */
#pragma once

#include "common/base/arena.h"
#include "common/core/model/labels.h"

#include <json-c/json.h>

/* Converts the line in place. Returns false if it should be omitted because the sender only
 * extended a firing alert's end time. */
bool history_line_convert(struct json_object *line);

/* Returns whether the silence in the line matches an alert with these labels. Call it before the
 * line is converted. */
bool history_line_silence_matches(struct json_object *line, struct labels l, struct arena *a);
