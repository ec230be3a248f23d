/* Words that are probably another one, mistyped. */
#pragma once

#include "common/base/str.h"

/* Another case, or one letter too many, too few, wrong, or in its neighbour's place. Not of short
 * words, which are near to too many others, and not for a digit: web-1 and web-2 are two things. */
bool word_is_near(struct str a, struct str b);
