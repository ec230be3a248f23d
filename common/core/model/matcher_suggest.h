/* What people mean by matchers that are refused, or read as something else: quotes of other
 * languages, doubled operators, several matchers without a comma, globs and alternatives behind =.
 * Each proposal is valid in both syntaxes, and nothing is odd about it. */
#pragma once

#include "common/core/model/matcher.h"

/* Appends them with commas between them. False, and nothing: it is not clear. */
bool matchers_add_meant(struct buf *b, struct str text);        /* as it was written */
bool matcher_add_meant(struct buf *b, const struct matcher *m); /* as it was read */

/* Whether = or != compares with what looks like quoted text or an expression. */
bool matcher_is_quoted_twice(const struct matcher *m);
bool matcher_is_glob(const struct matcher *m);
