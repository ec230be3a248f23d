#include "common/core/mute/trigram_filter.h"

#include "common/core/model/regex_prefixes.h"

#include <stdlib.h>

#define NOT_ASCII 0x808080
#define LOWER_CASE 0x202020

static void set_bit(struct trigrams *t, uint8_t bit)
{
    t->bits[bit / 64] |= UINT64_C(1) << bit % 64;
}

/* Adds the trigrams of `s`. If ascii_only is set, skips trigrams with non-ASCII bytes, because the
 * filter can only ignore case for ASCII letters. */
static void add(struct trigrams *t, struct str s, bool ascii_only)
{
    const unsigned char *p = (const unsigned char *)s.p;

    for (size_t i = 0; i + 2 < s.n; i++) {
        uint32_t bytes = (uint32_t)(p[i] << 16 | p[i + 1] << 8 | p[i + 2]);
        uint32_t hash = (bytes | LOWER_CASE) * 2654435761U;

        if (ascii_only && (bytes & NOT_ASCII) != 0)
            continue;
        set_bit(t, (uint8_t)(hash >> 24));
        set_bit(t, (uint8_t)(hash >> 16));
    }
}

struct trigrams trigrams_of(struct str text)
{
    struct trigrams t = {{0}};

    /* The long s (U+017F) and the Kelvin sign (U+212A) match "s" and "k" case-insensitively, so a
     * string that contains them always passes the filter. */
    if (str_contains(text, STR("\u017f")) || str_contains(text, STR("\u212a")))
        return (struct trigrams){{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    add(&t, text, false);
    return t;
}

struct trigrams_needed trigrams_needed_by(struct str pattern, struct arena *scratch)
{
    struct str ways[LITERAL_EXPANSIONS_MAX], runs[LITERALS_MAX];
    bool any_case;
    struct trigrams_needed t = {
        .n = literals_expand_alternations(pattern, scratch, ways, &any_case)};

    t.v = t.n > 0 ? xcalloc(t.n, sizeof(*t.v)) : NULL;
    for (size_t i = 0; i < t.n; i++) {
        size_t n = literals_required_substrings(ways[i], scratch, runs);

        for (size_t k = 0; k < n; k++)
            add(&t.v[i], runs[k], any_case);
    }
    return t;
}

void trigrams_needed_clear(struct trigrams_needed *t)
{
    free(t->v);
    *t = (struct trigrams_needed){.v = NULL};
}

int trigrams_needed_min_bits(const struct trigrams_needed *t)
{
    int least = 0;

    for (size_t i = 0; i < t->n; i++) {
        int n = 0;

        for (size_t k = 0; k < ARRAY_SIZE(t->v[i].bits); k++) {
            for (uint64_t bits = t->v[i].bits[k]; bits != 0; bits &= bits - 1)
                n++;
        }
        least = i == 0 || n < least ? n : least;
    }
    return least;
}
