#include "common/core/api/label_filter.h"

#include "common/base/hash.h"

#include <stdlib.h>

#define KEPT 64 /* cached results per matcher; a power of two */

struct answer {
    struct str value; /* borrowed from an alert */
    bool known, matches;
};

struct label_filter {
    const struct matchers *matchers;
    struct answer kept[][KEPT];
};

static size_t bytes_kept(const struct matchers *m)
{
    return m->n * sizeof(((struct label_filter *)NULL)->kept[0]);
}

struct label_filter *label_filter_new(const struct matchers *m)
{
    struct label_filter *f = xcalloc(1, sizeof(*f) + bytes_kept(m));

    f->matchers = m;
    return f;
}

void label_filter_free(struct label_filter *f)
{
    free(f);
}

void label_filter_forget(struct label_filter *f)
{
    memset(f->kept, 0, bytes_kept(f->matchers));
}

/* Returns the cache slot for a value. Only the length and both ends are hashed, because values
 * usually differ there. */
static struct answer *place_of(struct answer *kept, struct str value)
{
    size_t n = value.n < sizeof(uint64_t) ? value.n : sizeof(uint64_t);
    uint64_t head = 0, tail = value.n;

    if (n > 0) {
        memcpy(&head, value.p, n);
        memcpy(&tail, value.p + value.n - n, n);
    }
    return &kept[hash_mix(head + value.n, tail) & (KEPT - 1)];
}

static bool regex_says(const struct regex *r, struct answer *kept, struct str value)
{
    struct answer *a = place_of(kept, value);

    if (!a->known || !str_eq(a->value, value))
        *a = (struct answer){.value = value, .known = true, .matches = regex_match(r, value)};
    return a->matches;
}

bool label_filter_passes(struct label_filter *f, const struct alert *a)
{
    for (size_t i = 0; i < f->matchers->n; i++) {
        const struct matcher *m = &f->matchers->v[i];
        struct str value = alert_label(a, m->name);
        bool negative = m->op == MATCH_NE || m->op == MATCH_NRE;
        bool same =
            m->regex != NULL ? regex_says(m->regex, f->kept[i], value) : str_eq(value, m->value);

        if (same == negative)
            return false;
    }
    return true;
}
