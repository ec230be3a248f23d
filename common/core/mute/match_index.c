#include "common/core/mute/match_index.h"

#include "common/base/map.h"
#include "common/base/vec.h"
#include "common/core/model/regex_prefixes.h"
#include "common/core/mute/match_buckets.h"
#include "common/core/mute/trigram_filter.h"

#include <assert.h>

struct prefix_length {
    size_t bytes, uses;
};

/* A label name under which at least one entry is indexed. */
struct match_name {
    char *text;
    uint64_t seed;
    size_t entries, exact; /* `exact` is the number of exact-value keys. */
    struct {
        struct prefix_length *v; /* Sorted by ascending length. */
        size_t n, cap;
    } prefixes;
    UT_hash_handle hh;
};

struct unkeyed {
    struct match_entry *entry;
    struct str name; /* Label that `needed` applies to. Borrowed from the entry. */
    /* Trigrams that the label's value must contain for the entry to match. */
    struct trigrams_needed needed;
};

struct match_index {
    struct match_name *names;
    struct match_buckets buckets;
    struct {
        struct unkeyed *v;
        size_t n, cap;
    } unkeyed;
    struct arena *scratch;
    /* Scratch space for the literals of the best matcher so far and of the one being considered. */
    struct literal literals[2][LITERALS_MAX];
    size_t entries;
};

struct match_index *match_index_new(void)
{
    struct match_index *ix = xcalloc(1, sizeof(*ix));

    ix->scratch = arena_new(0);
    return ix;
}

void match_index_free(struct match_index *ix)
{
    if (ix == NULL)
        return;
    assert(ix->entries == 0 && ix->names == NULL && ix->buckets.n == 0);
    VEC_CLEAR(&ix->unkeyed);
    arena_free(ix->scratch);
    free(ix);
}

static uint32_t finish_hash(uint64_t h, bool exact)
{
    return (uint32_t)hash_mix(h, exact ? 1 : 2);
}

/* ---- choosing the matcher to index an entry under ---- */

struct choice {
    const struct matcher *matcher;
    struct literal *literals;
    size_t n;
    size_t bucket_load; /* Number of entries in the fullest bucket that this matcher would use. */
};

static uint32_t literal_hash(uint64_t seed, const struct literal *l)
{
    return finish_hash(fnv1a_64(seed, l->text.p, l->text.n), l->exact);
}

static void consider_matcher(struct match_index *ix, const struct matcher *m, struct choice *best)
{
    struct choice c = {.matcher = m,
                       .literals = ix->literals[best->literals == ix->literals[0] ? 1 : 0]};
    struct match_entry *const *v;
    uint64_t seed;

    if (m->op == MATCH_EQ && m->value.n > 0) {
        c.n = 1;
        c.literals[0] = (struct literal){.text = m->value, .exact = true};
    } else if (m->op == MATCH_RE) {
        c.n = literals_of(m->value, ix->scratch, c.literals);
    }
    if (c.n == 0)
        return;
    seed = str_hash(m->name);
    for (size_t i = 0; i < c.n; i++) {
        size_t bucket_load =
            match_buckets_find(&ix->buckets, literal_hash(seed, &c.literals[i]), &v);

        if (bucket_load > c.bucket_load)
            c.bucket_load = bucket_load;
    }
    if (best->n == 0 || c.bucket_load < best->bucket_load ||
        (c.bucket_load == best->bucket_load && m->op == MATCH_EQ && best->matcher->op != MATCH_EQ))
        *best = c;
}

/* ---- adding and removing entries ---- */

static struct match_name *name_get(struct match_index *ix, struct str text)
{
    struct match_name *n;

    HASH_FIND(hh, ix->names, text.p, text.n, n);
    if (n == NULL) {
        n = xcalloc(1, sizeof(*n));
        n->text = xstrndup(text.n > 0 ? text.p : "", text.n);
        n->seed = str_hash(text);
        HASH_ADD_KEYPTR(hh, ix->names, n->text, text.n, n);
    }
    return n;
}

static void name_release(struct match_index *ix, struct match_name *n)
{
    if (--n->entries > 0)
        return;
    HASH_DELETE(hh, ix->names, n);
    VEC_CLEAR(&n->prefixes);
    free(n->text);
    free(n);
}

static void prefix_use(struct match_name *n, size_t bytes)
{
    size_t i = 0;

    while (i < n->prefixes.n && n->prefixes.v[i].bytes < bytes)
        i++;
    if (i == n->prefixes.n || n->prefixes.v[i].bytes > bytes) {
        VEC_PUSH(&n->prefixes);
        memmove(&n->prefixes.v[i + 1], &n->prefixes.v[i],
                (n->prefixes.n - 1 - i) * sizeof(n->prefixes.v[0]));
        n->prefixes.v[i] = (struct prefix_length){.bytes = bytes};
    }
    n->prefixes.v[i].uses++;
}

static void prefix_release(struct match_name *n, size_t bytes)
{
    size_t i = 0;

    while (n->prefixes.v[i].bytes != bytes)
        i++;
    if (--n->prefixes.v[i].uses == 0)
        VEC_REMOVE(&n->prefixes, i);
}

static void key_add(struct match_index *ix, struct match_entry *e, const struct match_key *key)
{
    match_buckets_add(&ix->buckets, key->hash, e);
    if (key->prefix_bytes > 0)
        prefix_use(e->name, key->prefix_bytes);
    else
        e->name->exact++;
}

static void key_remove(struct match_index *ix, struct match_entry *e, const struct match_key *key)
{
    match_buckets_remove(&ix->buckets, key->hash, e);
    if (key->prefix_bytes > 0)
        prefix_release(e->name, key->prefix_bytes);
    else
        e->name->exact--;
}

static struct match_key *keys_of(struct match_entry *e)
{
    return e->keys_n == 1 ? &e->key : e->keys;
}

static struct unkeyed unkeyed_of(struct match_entry *e, struct arena *scratch)
{
    struct unkeyed best = {.entry = e, .name = STR_EMPTY};

    for (size_t i = 0; i < e->matchers->n; i++) {
        const struct matcher *m = &e->matchers->v[i];
        struct unkeyed u = {.entry = e, .name = m->name};

        if (m->op != MATCH_RE || m->name.n == 0)
            continue;
        u.needed = trigrams_needed_by(m->value, scratch);
        if (trigrams_needed_min_bits(&u.needed) > trigrams_needed_min_bits(&best.needed)) {
            trigrams_needed_clear(&best.needed);
            best = u;
        } else {
            trigrams_needed_clear(&u.needed);
        }
    }
    return best;
}

void match_index_add(struct match_index *ix, struct match_entry *e)
{
    struct choice best = {0};

    for (size_t i = 0; i < e->matchers->n; i++)
        consider_matcher(ix, &e->matchers->v[i], &best);
    ix->entries++;
    e->keys_n = best.n;
    if (best.n == 0) {
        *VEC_PUSH(&ix->unkeyed) = unkeyed_of(e, ix->scratch);
    } else {
        e->name = name_get(ix, best.matcher->name);
        e->name->entries++;
    }
    if (best.n > 1)
        e->keys = xcalloc(best.n, sizeof(*e->keys));
    for (size_t i = 0; i < best.n; i++) {
        const struct literal *l = &best.literals[i];
        struct match_key *key = &keys_of(e)[i];

        key->hash = literal_hash(e->name->seed, l);
        key->prefix_bytes = l->exact ? 0 : (uint32_t)l->text.n;
        key_add(ix, e, key);
    }
    arena_reset(ix->scratch);
}

static void remove_unkeyed(struct match_index *ix, const struct match_entry *e)
{
    size_t i = 0;

    while (ix->unkeyed.v[i].entry != e)
        i++;
    trigrams_needed_clear(&ix->unkeyed.v[i].needed);
    ix->unkeyed.v[i] = ix->unkeyed.v[--ix->unkeyed.n];
}

void match_index_remove(struct match_index *ix, struct match_entry *e)
{
    ix->entries--;
    if (e->name == NULL) {
        remove_unkeyed(ix, e);
        return;
    }
    for (size_t i = 0; i < e->keys_n; i++)
        key_remove(ix, e, &keys_of(e)[i]);
    name_release(ix, e->name);
    if (e->keys_n > 1)
        free(e->keys);
    e->keys = NULL;
    e->keys_n = 0;
    e->name = NULL;
}

/* ---- searching ---- */

struct search {
    struct labels labels;
    match_wanted wanted;
    void *arg;
    struct match_hits *hits;
};

static void try_all(const struct search *s, struct match_entry *const *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if ((s->wanted == NULL || s->wanted(v[i], s->arg)) &&
            matchers_match(v[i]->matchers, s->labels))
            *VEC_PUSH(s->hits) = v[i]; /* NOLINT(bugprone-sizeof-expression): pointer array */
    }
}

static void try_bucket(const struct match_index *ix, const struct search *s, uint32_t hash)
{
    struct match_entry *const *v;
    size_t n = match_buckets_find(&ix->buckets, hash, &v);

    try_all(s, v, n);
}

static void try_label(const struct match_index *ix, const struct search *s, const struct label *l)
{
    struct match_name *n;
    uint64_t h;
    size_t done = 0;

    HASH_FIND(hh, ix->names, l->name.p, l->name.n, n);
    if (n == NULL)
        return;
    h = n->seed;
    VEC_EACH (&n->prefixes, struct prefix_length, p) {
        if (p->bytes > l->value.n)
            break;
        h = fnv1a_64(h, l->value.p + done, p->bytes - done);
        done = p->bytes;
        try_bucket(ix, s, finish_hash(h, false));
    }
    if (n->exact > 0)
        try_bucket(ix, s, finish_hash(fnv1a_64(h, l->value.p + done, l->value.n - done), true));
}

static int by_order(const void *pa, const void *pb)
{
    const struct match_entry *a = *(struct match_entry *const *)pa;
    const struct match_entry *b = *(struct match_entry *const *)pb;

    return a->order < b->order ? -1 : a->order > b->order;
}

static void try_unkeyed(const struct match_index *ix, const struct search *s)
{
    struct str name = STR_EMPTY;
    struct trigrams has = {{0}};

    VEC_EACH (&ix->unkeyed, const struct unkeyed, u) {
        if (u->name.n > 0 && !str_eq(u->name, name)) {
            name = u->name;
            has = trigrams_of(labels_get(s->labels, name));
        }
        if (trigrams_may_match(&u->needed, has))
            try_all(s, &u->entry, 1);
    }
}

void match_index_find(const struct match_index *ix, struct labels l, match_wanted wanted, void *arg,
                      struct match_hits *ret)
{
    struct search s = {.labels = l, .wanted = wanted, .arg = arg, .hits = ret};
    size_t n = 0;

    ret->n = 0;
    if (ix->names != NULL) {
        LABELS_EACH (&l, it)
            try_label(ix, &s, it);
    }
    try_unkeyed(ix, &s);
    if (ret->n < 2)
        return;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the elements are pointers */
    qsort(ret->v, ret->n, sizeof(*ret->v), by_order);
    for (size_t i = 1; i < ret->n; i++) {
        /* Remove duplicates, which occur if two keys of an entry have the same hash. */
        if (ret->v[i] != ret->v[n])
            ret->v[++n] = ret->v[i];
    }
    ret->n = n + 1;
}

struct match_index_stats match_index_stats(const struct match_index *ix)
{
    return (struct match_index_stats){.entries = ix->entries, .unkeyed = ix->unkeyed.n};
}
