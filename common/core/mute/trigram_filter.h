/* A quick no for a regular expression: which triples of bytes a text must have to match it. With
 * thousands of expressions, which fit in no cache, each takes a microsecond, and most need not run.
 */
#pragma once

#include "common/base/arena.h"

struct triples { /* two bits for each three bytes that follow each other, whatever their case */
    uint64_t bits[4];
};

struct triples_needed { /* all of one of them; zeroed: nothing */
    struct triples *v;  /* owned */
    size_t n;
};

struct triples triples_of(struct str text);

struct triples_needed triples_needed_by(struct str pattern, struct arena *scratch);
void triples_needed_clear(struct triples_needed *t);
int triples_needed_least(const struct triples_needed *t); /* bits: the more, the more texts fail */

static inline bool triples_may_match(const struct triples_needed *t, struct triples has)
{
    for (size_t i = 0; i < t->n; i++) {
        uint64_t missing = 0;

        for (size_t k = 0; k < ARRAY_SIZE(has.bits); k++)
            missing |= t->v[i].bits[k] & ~has.bits[k];
        if (missing == 0)
            return true;
    }
    return t->n == 0;
}
