/* Compares the settings of two configurations. */
#pragma once

#include "global/core/oncall/comparison/comparison.h"

/* Reports every setting that differs and can affect paging. The other checks show the
 * consequences of these differences within a limited period. */
void compare_settings(const struct comparison *c);
