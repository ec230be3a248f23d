#include "common/core/mute/match_buckets.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CAP_MIN 16

/* Returns the index of the bucket for `hash`, or of the unused bucket where it would be
 * inserted. */
static size_t find_slot(const struct match_buckets *t, uint32_t hash)
{
    size_t i = hash & (t->cap - 1);

    while (t->v[i].n > 0 && t->v[i].hash != hash)
        i = (i + 1) & (t->cap - 1);
    return i;
}

static void resize(struct match_buckets *t, size_t cap)
{
    struct match_buckets old = *t;

    t->v = xcalloc_table(cap, sizeof(*t->v));
    t->cap = cap;
    for (size_t i = 0; i < old.cap; i++) {
        if (old.v[i].n > 0)
            t->v[find_slot(t, old.v[i].hash)] = old.v[i];
    }
    free(old.v);
}

static void list_grow(struct match_bucket *b)
{
    struct match_entry **v = xcalloc((size_t)2 << b->order, sizeof(struct match_entry *));

    memcpy(v, b->order == 0 ? &b->of.one : b->of.many, b->n * sizeof(struct match_entry *));
    if (b->order != 0)
        free(b->of.many);
    b->of.many = v;
    b->order++;
}

static void list_add(struct match_bucket *b, struct match_entry *e)
{
    if (b->n == 0) {
        b->of.one = e;
        b->n = 1;
        return;
    }
    if (b->n == BIT(b->order))
        list_grow(b);
    b->of.many[b->n++] = e;
}

void match_buckets_add(struct match_buckets *t, uint32_t hash, struct match_entry *e)
{
    struct match_bucket *b;

    if (4 * (t->n + 1) > 3 * t->cap)
        resize(t, t->cap == 0 ? CAP_MIN : 2 * t->cap);
    b = &t->v[find_slot(t, hash)];
    if (b->n == 0) {
        *b = (struct match_bucket){.hash = hash};
        t->n++;
    }
    list_add(b, e);
}

/* Frees bucket i and reinserts the buckets after it, which linear probing may have displaced. */
static void release(struct match_buckets *t, size_t i)
{
    size_t mask = t->cap - 1;

    if (t->v[i].order != 0)
        free(t->v[i].of.many);
    t->v[i] = (struct match_bucket){0};
    for (size_t k = (i + 1) & mask; t->v[k].n > 0; k = (k + 1) & mask) {
        struct match_bucket b = t->v[k];

        t->v[k].n = 0;
        t->v[find_slot(t, b.hash)] = b;
    }
    t->n--;
    if (t->n == 0) {
        free(t->v);
        *t = (struct match_buckets){0};
    } else if (t->cap > CAP_MIN && 8 * t->n < t->cap) {
        resize(t, t->cap / 4);
    }
}

void match_buckets_remove(struct match_buckets *t, uint32_t hash, const struct match_entry *e)
{
    size_t at = find_slot(t, hash);
    struct match_bucket *b = &t->v[at];
    uint32_t i = 0;

    assert(b->n > 0);
    while (b->order != 0 && b->of.many[i] != e) {
        i++;
        assert(i < b->n);
    }
    if (b->n == 1) {
        release(t, at);
        return;
    }
    b->n--;
    b->of.many[i] = b->of.many[b->n];
}

size_t match_buckets_find(const struct match_buckets *t, uint32_t hash,
                          struct match_entry *const **ret)
{
    const struct match_bucket *b;

    if (t->cap == 0)
        return 0;
    b = &t->v[find_slot(t, hash)];
    *ret = b->order == 0 ? &b->of.one : b->of.many;
    return b->n;
}
