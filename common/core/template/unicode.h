/* Provides the parts of Go's unicode package that templates need. Case mappings are simple, which
 * means that one code point maps to one code point. */
#pragma once

#include "common/base/buf.h"

bool unicode_letter(uint32_t rune);
bool unicode_digit(uint32_t rune); /* Returns true for decimal digits (category Nd). */
bool unicode_cased(uint32_t rune);
/* Returns true if a word continues after this character. This follows UAX #29 as golang.org/x/text
 * simplifies it for title casing, so a period, colon or apostrophe does not end a word. */
bool unicode_in_word(uint32_t rune);
bool unicode_space(uint32_t rune); /* Equivalent to Go's unicode.IsSpace. */

uint32_t unicode_upper(uint32_t rune);
uint32_t unicode_lower(uint32_t rune);
uint32_t unicode_title(uint32_t rune);
