#include "common/core/api/label_filter.h"

#include "common/base/hash.h"

#define CACHE_SLOTS 64 /* cached results per matcher; a power of two */

struct cached_match {
    struct str value; /* borrowed from an alert */
    bool known, matches;
};

struct label_filter {
    const struct matchers *matchers;
    struct cached_match cache[][CACHE_SLOTS];
};

static size_t cache_bytes(const struct matchers *m)
{
    return m->n * sizeof(((struct label_filter *)NULL)->cache[0]);
}

struct label_filter *label_filter_new(const struct matchers *m)
{
    struct label_filter *f = xcalloc(1, sizeof(*f) + cache_bytes(m));

    f->matchers = m;
    return f;
}

void label_filter_clear_cache(struct label_filter *f)
{
    memset(f->cache, 0, cache_bytes(f->matchers));
}

/* Returns the cache slot for a value. Only the length and both ends are hashed, because values
 * usually differ there. */
static struct cached_match *cache_slot(struct cached_match *cache, struct str value)
{
    size_t n = value.n < sizeof(uint64_t) ? value.n : sizeof(uint64_t);
    uint64_t head = 0, tail = value.n;

    if (n > 0) {
        memcpy(&head, value.p, n);
        memcpy(&tail, value.p + value.n - n, n);
    }
    return &cache[hash_mix(head + value.n, tail) & (CACHE_SLOTS - 1)];
}

static bool regex_match_cached(const struct regex *r, struct cached_match *cache, struct str value)
{
    struct cached_match *a = cache_slot(cache, value);

    if (!a->known || !str_eq(a->value, value))
        *a = (struct cached_match){.value = value, .known = true, .matches = regex_match(r, value)};
    return a->matches;
}

bool label_filter_passes(struct label_filter *f, const struct alert *a)
{
    for (size_t i = 0; i < f->matchers->n; i++) {
        const struct matcher *m = &f->matchers->v[i];
        struct str value = alert_label(a, m->name);
        bool negative = m->op == MATCH_NE || m->op == MATCH_NRE;
        bool same = m->regex != NULL ? regex_match_cached(m->regex, f->cache[i], value)
                                     : str_eq(value, m->value);

        if (same == negative)
            return false;
    }
    return true;
}
