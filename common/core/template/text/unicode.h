/* Provides the parts of Go's unicode package that templates need. */
#pragma once

#include "common/base/buf.h"

bool unicode_letter(uint32_t rune);
bool unicode_digit(uint32_t rune); /* Returns true for decimal digits (category Nd). */
/* Returns true if a word continues after this character. This follows UAX #29 as golang.org/x/text
 * simplifies it for title casing, so a period, colon or apostrophe does not end a word. */
bool unicode_in_word(uint32_t rune);
/* Returns `s` without leading and trailing white space, like Go's strings.TrimSpace. */
struct str unicode_trim(struct str s);
