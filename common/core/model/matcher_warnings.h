/* Matchers that are valid and hardly mean what was meant: expressions and globs behind =, and
 * characters that look like others. */
#pragma once

#include "common/core/model/matcher.h"

/* Appends what is odd about it, with the cure. False: nothing is. */
bool matcher_add_doubt(struct buf *b, const struct matcher *m);
