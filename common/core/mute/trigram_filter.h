/* A prefilter that quickly rules out regex matches by checking for the trigrams (three-byte
 * sequences) that a string must contain. Thousands of regexes do not fit in the CPU cache and take
 * about a microsecond each, so it pays to skip most of them. */
#pragma once

#include "common/base/arena.h"

struct trigrams { /* Bloom filter that sets two bits for each trigram, ignoring case. */
    uint64_t bits[4];
};

/* The trigrams that a regex requires. A string can match only if it has all trigrams of at least
 * one element of v. A zeroed struct requires nothing. */
struct trigrams_needed {
    struct trigrams *v; /* Owned array with one filter per alternative of the regex. */
    size_t n;
};

struct trigrams trigrams_of(struct str text);

struct trigrams_needed trigrams_needed_by(struct str pattern, struct arena *scratch);
void trigrams_needed_clear(struct trigrams_needed *t);
/* Returns the smallest number of bits that any alternative requires. A higher number means that the
 * filter rules out more strings. */
int trigrams_needed_min_bits(const struct trigrams_needed *t);

static inline bool trigrams_may_match(const struct trigrams_needed *t, struct trigrams has)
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
