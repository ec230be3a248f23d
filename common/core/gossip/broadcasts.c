#include "common/core/gossip/broadcasts.h"

#include "common/base/map.h"
#include "common/base/queue.h"

#include <assert.h>

#define CLASS_BITS 5 /* Each size class covers 32 bytes. */
#define CLASSES (BROADCAST_BYTES_MAX / (1 << CLASS_BITS) + 1)
#define TRIES 8 /* Maximum number of messages examined in a size class that only partly fits. */

struct item {
    TAILQ_ENTRY(item) link;
    UT_hash_handle hh; /* Entry in by_name. Unused if the message has no name. */
    size_t sent, name_n, n;
    char data[]; /* The name followed by the message. */
};

TAILQ_HEAD(items, item);

struct tier {
    struct items v[CLASSES]; /* One list per size class, newest first. */
    uint64_t used;           /* Bit i is set if v[i] is not empty. */
};

struct broadcasts {
    /* Indexed by transmission count. Allocated on demand. */
    struct tier *tiers[BROADCAST_TIERS_MAX];
    size_t tiers_n; /* One more than the index of the highest allocated tier. */
    struct item *by_name;
    size_t n, max;
    uint64_t dropped;
};

static_assert(CLASSES <= 64, "the size classes of a tier must fit in a 64-bit mask");

struct broadcasts *broadcasts_new(size_t max)
{
    struct broadcasts *b = xcalloc(1, sizeof(*b));

    assert(max > 0);
    b->max = max;
    return b;
}

static struct tier *tier_get(struct broadcasts *b, size_t sent)
{
    struct tier *t;

    assert(sent < BROADCAST_TIERS_MAX);
    t = b->tiers[sent];
    if (t == NULL) {
        t = b->tiers[sent] = xcalloc(1, sizeof(*t));
        for (size_t i = 0; i < CLASSES; i++)
            TAILQ_INIT(&t->v[i]);
        if (sent >= b->tiers_n)
            b->tiers_n = sent + 1;
    }
    return t;
}

static void link_item(struct broadcasts *b, struct item *it)
{
    struct tier *t = tier_get(b, it->sent);
    size_t class = it->n >> CLASS_BITS;

    TAILQ_INSERT_HEAD(&t->v[class], it, link);
    t->used |= UINT64_C(1) << class;
}

static void unlink_item(struct broadcasts *b, struct item *it)
{
    struct tier *t = b->tiers[it->sent];
    size_t class = it->n >> CLASS_BITS;

    TAILQ_REMOVE(&t->v[class], it, link);
    if (TAILQ_EMPTY(&t->v[class]))
        t->used &= ~(UINT64_C(1) << class);
}

/* Frees an item, which must already be unlinked from its list. */
static void item_free(struct broadcasts *b, struct item *it)
{
    if (it->name_n > 0) {
        assert(b->by_name != NULL); /* A named item is always in the table. */
        HASH_DEL(b->by_name, it);
    }
    b->n--;
    free(it);
}

void broadcasts_free(struct broadcasts *b)
{
    if (b == NULL)
        return;
    for (size_t i = 0; i < b->tiers_n; i++) {
        for (size_t k = 0; b->tiers[i] != NULL && k < CLASSES; k++) {
            struct item *it, *next;

            TAILQ_FOREACH_SAFE (it, &b->tiers[i]->v[k], link, next)
                item_free(b, it);
        }
        free(b->tiers[i]);
    }
    free(b);
}

static struct item *find(const struct broadcasts *b, struct str name)
{
    struct item *it = NULL;

    if (name.n > 0)
        HASH_FIND(hh, b->by_name, name.p, name.n, it);
    return it;
}

void broadcasts_drop(struct broadcasts *b, struct str name)
{
    struct item *it = find(b, name);

    if (it == NULL)
        return;
    unlink_item(b, it);
    item_free(b, it);
}

/* Drops the least valuable message, which is the most transmitted, then the shortest, then the
 * oldest. */
static void drop_one(struct broadcasts *b)
{
    for (size_t i = b->tiers_n; i-- > 0;) {
        struct tier *t = b->tiers[i];
        struct item *it;

        if (t == NULL || t->used == 0)
            continue;
        it = TAILQ_LAST(&t->v[__builtin_ctzll(t->used)], items);
        unlink_item(b, it);
        item_free(b, it);
        b->dropped++;
        return;
    }
}

void broadcasts_put(struct broadcasts *b, struct str name, struct str bytes)
{
    struct item *it;

    assert(bytes.n > 0 && bytes.n <= BROADCAST_BYTES_MAX);
    broadcasts_drop(b, name);
    if (b->n >= b->max)
        drop_one(b);
    it = xmalloc(sizeof(*it) + name.n + bytes.n);
    *it = (struct item){.name_n = name.n, .n = bytes.n};
    if (name.n > 0)
        memcpy(it->data, name.p, name.n);
    memcpy(it->data + name.n, bytes.p, bytes.n);
    if (name.n > 0)
        HASH_ADD_KEYPTR(hh, b->by_name, it->data, it->name_n, it);
    b->n++;
    link_item(b, it);
}

bool broadcasts_has(const struct broadcasts *b, struct str name)
{
    return find(b, name) != NULL;
}

size_t broadcasts_count(const struct broadcasts *b)
{
    return b->n;
}

bool broadcasts_unsent(const struct broadcasts *b)
{
    return b->tiers[0] != NULL && b->tiers[0]->used != 0;
}

uint64_t broadcasts_dropped(const struct broadcasts *b)
{
    return b->dropped;
}

/* Returns a message of at most n bytes from the largest possible size class, or NULL. In the class
 * that contains n, only the first TRIES messages are examined. */
static struct item *find_longest(const struct tier *t, size_t n)
{
    size_t class = n >> CLASS_BITS;
    uint64_t used = t->used;
    struct item *it;
    size_t tries = 0;

    if (class < CLASSES) {
        TAILQ_FOREACH (it, &t->v[class], link) {
            if (it->n <= n)
                return it;
            if (++tries == TRIES)
                break;
        }
        used &= (UINT64_C(1) << class) - 1;
    }
    return used != 0 ? TAILQ_FIRST(&t->v[63 - __builtin_clzll(used)]) : NULL;
}

static void record_transmissions(struct broadcasts *b, struct items *selected, size_t times,
                                 size_t limit)
{
    struct item *it, *next;

    TAILQ_FOREACH_SAFE (it, selected, link, next) {
        it->sent += times;
        if (it->sent >= limit || it->sent >= BROADCAST_TIERS_MAX)
            item_free(b, it);
        else
            link_item(b, it);
    }
}

size_t broadcasts_fill(struct broadcasts *b, size_t *budget, size_t overhead, size_t times,
                       size_t limit, struct arena *a, struct str *ret, size_t capacity)
{
    struct items selected = TAILQ_HEAD_INITIALIZER(selected);
    size_t n = 0;

    for (size_t i = 0; i < b->tiers_n; i++) {
        while (n < capacity && b->tiers[i] != NULL && *budget > overhead) {
            struct item *it = find_longest(b->tiers[i], *budget - overhead);

            if (it == NULL)
                break;
            unlink_item(b, it);
            /* Reverse the order, so that reinserting at the head keeps the newest first. */
            TAILQ_INSERT_HEAD(&selected, it, link);
            *budget -= overhead + it->n;
            ret[n++] = arena_str(a, (struct str){.p = it->data + it->name_n, .n = it->n});
        }
    }
    record_transmissions(b, &selected, times, limit);
    return n;
}
