/* Whether two matchers of one label can hold for the same alert. Sound, not complete: equality,
 * alternations of literals and literal beginnings of regular expressions are understood; everything
 * else counts as "anything". */
#pragma once

#include "common/core/model/matcher.h"

/* One way in which a matcher's value may look. */
struct matcher_form {
    struct str text;
    bool exact; /* else only how it begins */
};

/* What a matcher takes; n == 0: anything (or all but something). */
struct matcher_forms {
    struct matcher_form *v;
    size_t n;
};

struct matcher_forms matcher_forms(struct arena *a, const struct matcher *m);
/* No value satisfies both: that is certain. */
bool matcher_contradicts(const struct matcher *a, const struct matcher_forms *fa,
                         const struct matcher *b, const struct matcher_forms *fb);
/* Words for whoever wrote them when no alert can satisfy all, as both team="a" and team="b"; empty
 * otherwise. They are compiled. */
struct str matchers_contradiction(const struct matchers *m, struct arena *a);
