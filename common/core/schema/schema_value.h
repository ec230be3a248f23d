/* What schema.c reads values with. */
#pragma once

#include "common/core/schema/schema.h"

/* n, which is no list and no map, as the row's kind wants it. */
void config_set_value(struct config_loader *l, const struct config_field *f,
                      const struct yaml_node *n, void *to);
struct str config_shown(struct str s); /* as much of it as a mistake repeats */
