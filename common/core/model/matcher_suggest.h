/* Suggests corrections for matchers that are rejected or parsed differently than the author
 * intended. It recognizes quoting styles from other languages, doubled operators, missing commas,
 * and globs or alternations after "=". Every suggestion is valid in the UTF-8 syntax, and none has
 * a glob after "=" or a value that starts with a quote. */
#pragma once

#include "common/core/model/matcher.h"

/* These functions append the suggested matchers, separated by commas. They return false and append
 * nothing if there is no clear suggestion. */
bool matchers_add_suggestion(struct buf *b, struct str text);        /* Takes the unparsed input. */
bool matcher_add_suggestion(struct buf *b, const struct matcher *m); /* Takes a parsed matcher. */

/* These functions return whether the value of an = or != matcher looks like a quoted string, or
 * like a glob or regex. */
bool matcher_is_quoted_twice(const struct matcher *m);
bool matcher_is_glob(const struct matcher *m);
