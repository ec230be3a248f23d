/* Scalar loading helpers used by schema.c. */
#pragma once

#include "common/core/schema/schema.h"

/* Parses the scalar `n` according to the field's kind and stores the result in *to. Reports an
 * error if `n` is a list or a map. */
void config_set_value(struct config_loader *l, const struct config_field *f,
                      const struct yaml_node *n, void *to);
