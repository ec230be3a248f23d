/* Formats edits as YAML for the configuration files. */
#pragma once

#include "common/base/buf.h"
#include "common/base/json/json_arena_tree.h"

/* Appends a value as a YAML document. */
void export_value(struct buf *b, const struct json_view *value);
/* Appends one YAML document for each file. `items` are from GET /api/v1/edits, in its order, and
 * must all apply. The function reorders them. */
void export_edits(struct buf *b, const struct json_view **items, size_t n);
