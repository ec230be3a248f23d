/* Makes text safe to print on a terminal. */
#pragma once

#include "common/base/buf.h"

/* Appends `s` with control characters replaced by '?'. */
void printable_add(struct buf *b, struct str s);
