/* Checks that the root team's policy, which is the last resort, does not depend on one person. */
#pragma once

#include "global/core/config/config.h"

void second_person_check(const struct global_config *c, int64_t from_wall_ms, int64_t until_wall_ms,
                         struct interval_zones zones, struct error_list *ret);
