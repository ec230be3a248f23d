/* Regular expressions that are plainly valid, so that nobody has to compile them to know it: most
 * of those that stand in silences and routes.
 *
 * Sound, not complete. Plain are letters, digits and signs without a meaning, ., escaped signs, \d
 * \w \s and their opposites, simple classes, groups, alternatives, ^ $ and * + ? each with what it
 * repeats. No flags, no {n}, nothing that is not ASCII. */
#pragma once

#include "common/base/str.h"

#define REGEX_PLAIN_BYTES_MAX 512

/* *ret_empty: whether ^(?:pattern)$ matches the empty text. */
bool regex_plain(struct str pattern, bool *ret_empty);
