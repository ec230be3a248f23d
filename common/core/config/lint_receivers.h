/* Finds integration settings that are valid but whose notifications will probably not be
 * delivered. */
#pragma once

#include "common/core/receivers/receivers_load.h"

/* Appends the findings to *ret, using the receiver's line number. */
void lint_receiver(const struct receiver *r, struct error_list *ret);
