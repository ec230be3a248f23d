/* Detects words that are probably misspellings of each other. */
#pragma once

#include "common/base/str.h"

/* Returns true if the words differ only in case, by one added, missing or wrong letter, or by two
 * swapped adjacent letters. Short words never match, because they are close to too many others. A
 * difference in a digit does not match either, because web-1 and web-2 are different things. */
bool word_is_typo(struct str a, struct str b);
