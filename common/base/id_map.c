#include "common/base/id_map.h"

#include <assert.h>
#include <stdlib.h>

#define CAP_MIN 256

void id_map_clear(struct id_map *t)
{
    free(t->v);
    *t = (struct id_map){0};
}

static size_t home_slot(const struct id_map *t, uint64_t id)
{
    return (size_t)(id ^ id >> 32) & (t->cap - 1);
}

static void put(struct id_map *t, struct id_slot p)
{
    size_t i = home_slot(t, p.id);

    while (t->v[i].value != 0)
        i = (i + 1) & (t->cap - 1);
    t->v[i] = p;
}

static void resize(struct id_map *t, size_t cap)
{
    struct id_map old = *t;

    t->v = xcalloc_table(cap, sizeof(*t->v));
    t->cap = cap;
    for (size_t i = 0; i < old.cap; i++) {
        if (old.v[i].value != 0)
            put(t, old.v[i]);
    }
    free(old.v);
}

void id_map_add(struct id_map *t, uint64_t id, uint64_t value)
{
    assert(value != 0);
    if (5 * (t->n + 1) > 4 * t->cap)
        resize(t, t->cap == 0 ? CAP_MIN : 2 * t->cap);
    put(t, (struct id_slot){.id = id, .value = value});
    t->n++;
}

void id_map_prefetch(const struct id_map *t, uint64_t id)
{
    if (t->cap > 0)
        __builtin_prefetch(&t->v[home_slot(t, id)]);
}

struct id_slot *id_map_next(const struct id_map *t, uint64_t id, const struct id_slot *last)
{
    size_t mask = t->cap - 1;

    if (t->cap == 0)
        return NULL;
    for (size_t i = last != NULL ? (size_t)(last - t->v) + 1 : home_slot(t, id);
         t->v[i & mask].value != 0; i++) {
        if (t->v[i & mask].id == id)
            return &t->v[i & mask];
    }
    return NULL;
}

/* Frees the slot and reinserts the entries that follow it, because a collision with this slot may
 * have displaced them. */
void id_map_remove(struct id_map *t, struct id_slot *p)
{
    size_t mask = t->cap - 1;

    p->value = 0;
    for (size_t i = (size_t)(p - t->v) + 1; t->v[i & mask].value != 0; i++) {
        struct id_slot displaced = t->v[i & mask];

        t->v[i & mask].value = 0;
        put(t, displaced);
    }
    if (--t->n < t->cap / 16 && t->cap > CAP_MIN)
        resize(t, t->cap / 2);
}

uint64_t id_map_find(const struct id_map *t, uint64_t id)
{
    const struct id_slot *s = id_map_next(t, id, NULL);

    return s != NULL ? s->value : 0;
}

void id_map_drop(struct id_map *t, uint64_t id, uint64_t value)
{
    struct id_slot *s = NULL;

    while ((s = id_map_next(t, id, s)) != NULL && s->value != value)
        continue;
    if (s != NULL)
        id_map_remove(t, s);
}
