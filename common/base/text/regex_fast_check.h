/* Recognizes simple regular expressions that are certain to be valid, so that they can be validated
 * without compiling them. This covers most patterns in silences and routes.
 *
 * The check is conservative, so many valid patterns fail it. It accepts letters, digits, literal
 * and escaped punctuation, the dot, \d \w \s and their negations, simple character classes, groups,
 * alternatives, ^ and $, and the repetition operators * + and ?. It does not accept flags, {n} or
 * non-ASCII characters. */
#pragma once

#include "common/base/str.h"

#define REGEX_SIMPLE_BYTES_MAX 512

/* Returns true if the pattern is simple, and then sets *ret_empty to whether ^(?:pattern)$ matches
 * the empty string. */
bool regex_is_simple(struct str pattern, bool *ret_empty);
