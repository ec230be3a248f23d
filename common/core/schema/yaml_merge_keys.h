/* Lists and maps to which << and a key's own value both add, as in Go's decoder. */
#pragma once

#include "common/core/schema/schema.h"

/* value: what yaml_find gives for the key. With what << brought for it, when that is of its kind; a
 * null empties what stands before it. A key of both maps is a mistake. */
const struct yaml_node *config_joined(struct config_loader *l, const struct yaml_node *map,
                                      const char *key, const struct yaml_node *value);
