/* Converts the values of editable settings between YAML and JSON. */
#pragma once

#include "common/base/json/json_arena_tree.h"
#include "common/base/yaml/yaml.h"

/* Returns a YAML value as JSON. If it is a map, the key `omit` is left out unless that is NULL. */
struct str written_value_json(const struct yaml_node *n, const char *omit, struct arena *a);
/* Returns a JSON value as a YAML tree, in which every node has this line number. */
struct yaml_node *written_value_yaml(const struct json_view *v, int line, struct arena *a);
/* Returns the text of a JSON value. `v` may be NULL. */
struct str written_value_text(const struct json_view *v, struct arena *a);
/* Hashes JSON text. Quotes around scalars and the order of keys do not affect the result. */
uint64_t edit_value_hash(struct str json);
