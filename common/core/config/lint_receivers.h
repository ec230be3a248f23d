/* Traps in receivers: entries that are valid and that nobody will hear. */
#pragma once

#include "common/core/receivers/receivers.h"

/* Appends to *ret, at the receiver's line. */
void lint_receiver(const struct receiver *r, struct mistakes *ret);
