/* A line of the history in the words of its answers: the file has rows of the store in it. */
#pragma once

#include "common/base/arena.h"
#include "common/core/model/labels.h"

#include <json-c/json.h>

/* False: nothing has happened, an alert's source has only moved its end. */
bool history_line_tell(struct json_object *line);

/* Of a silence's line, before it is told: whether it is for an alert with such labels. */
bool history_line_silences(struct json_object *line, struct labels l, struct arena *a);
