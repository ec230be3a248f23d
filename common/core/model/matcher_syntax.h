/* The classic and UTF-8 matcher parsers, and the character classes that they use. This header is
 * internal to the matcher code. Other modules use the parser modes in matcher.h. */
#pragma once

#include "common/core/model/matcher.h"

bool matcher_rune_is_space(uint32_t r); /* Equivalent to Go's unicode.IsSpace. */
/* Returns true for whitespace and for these characters: { } ! = ~ , \ " ' ` */
bool matcher_rune_is_reserved(uint32_t r);

/* Like matcher_make, but if `known` has a compiled regex for the same value, takes ownership of
 * that regex instead of compiling it again. `known` may be NULL. */
MUST_CHECK int matcher_make_known(enum matcher_op op, struct str name, struct str value,
                                  struct matcher *known, struct arena *a, struct matcher *ret,
                                  struct err *err);

/* The list parsers fill a zeroed *ret. On failure, *ret contains the matchers parsed so far, and
 * the caller must clear it. `known` is the UTF-8 parser's result for the same input, or NULL. Its
 * regexes are moved to *ret so that they are not compiled twice. The parsers stop with
 * -E2BIG when the sum of regex_size exceeds regex_size_max. */
MUST_CHECK int matchers_read_classic(struct str text, size_t regex_size_max, struct matchers *known,
                                     struct arena *a, struct matchers *ret, struct err *err);
MUST_CHECK int matcher_read_classic(struct str text, struct matcher *known, struct arena *a,
                                    struct matcher *ret, struct err *err);
MUST_CHECK int matchers_read_utf8(struct str text, size_t regex_size_max, struct arena *a,
                                  struct matchers *ret, struct err *err);
