/* Detects matchers on the same label that no alert can satisfy together. A reported contradiction
 * is always real, but some are missed. The analysis understands equality, alternations of literals
 * and literal prefixes of regular expressions, and assumes that any other pattern can match
 * anything. */
#pragma once

#include "common/core/model/matcher.h"

/* An exact value or a prefix that a matcher can match. */
struct matcher_form {
    struct str text;
    bool exact; /* False if `text` is only a prefix. */
};

/* The values that a matcher can match. n is 0 if they are unknown or the matcher is a negation. */
struct matcher_forms {
    struct matcher_form *v;
    size_t n;
};

struct matcher_forms matcher_forms(struct arena *a, const struct matcher *m);
/* Returns true only if it is certain that no value satisfies both matchers. */
bool matcher_contradicts(const struct matcher *a, const struct matcher_forms *fa,
                         const struct matcher *b, const struct matcher_forms *fb);
/* Returns a user-facing explanation if no alert can satisfy all the matchers (for example, team="a"
 * and team="b"), or "" otherwise. The matchers' regexes must be compiled. */
struct str matchers_contradiction(const struct matchers *m, struct arena *a);
