/* Combines a key's list or map with the values that YAML merge keys ("<<") supply for the same key,
 * as Go's YAML decoder does. */
#pragma once

#include "common/core/schema/schema.h"

/* Returns `value` combined with the values of the same type that "<<" merged in for `key`. `value`
 * is the result of yaml_find for that key. A null discards the values before it. A key that occurs
 * in two of the combined maps is reported as an error. */
const struct yaml_node *config_apply_merge_keys(struct config_loader *l,
                                                const struct yaml_node *map, const char *key,
                                                const struct yaml_node *value);
