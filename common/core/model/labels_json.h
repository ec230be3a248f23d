/* Reads label sets from JSON objects. */
#pragma once

#include "common/base/json/json_arena_tree.h"
#include "common/core/model/labels.h"

/* Reads {"n1":"v1","n2":"v2"} into a sorted set, keeping empty values. The strings are borrowed
 * from `o`. Returns false if a value is not a string. */
bool labels_read_view(const struct json_view *o, struct arena *a, struct labels *ret);
/* Reads a label object from a streaming JSON reader, keeping the input order. The strings point
 * into the input or the arena. Returns false if the next value is not an object of strings. */
bool labels_read_text(struct json_reader *r, struct arena *a, struct labels *ret);
