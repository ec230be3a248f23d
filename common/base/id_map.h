/* Numbers by a hash of 64 bits, in one array: 20 to 40 bytes an entry, and one miss of the cache a
 * look-up. An id may have several values. For tables of millions; it has no order. Zeroed, it is
 * empty. */
#pragma once

#include "common/base/base.h"

struct id_slot {
    uint64_t id;
    uint64_t value; /* 0: the slot is free */
};

struct id_map {
    struct id_slot *v;
    size_t n, cap; /* cap: a power of two, or 0 */
};

void id_map_clear(struct id_map *t);
void id_map_add(struct id_map *t, uint64_t id, uint64_t value);  /* value: not 0 */
uint64_t id_map_find(const struct id_map *t, uint64_t id);       /* one of its values; 0: none */
void id_map_drop(struct id_map *t, uint64_t id, uint64_t value); /* if it is there */
void id_map_expect(const struct id_map *t,
                   uint64_t id); /* a look-up soon will not miss the cache */

/* The id's slot behind `last`, its first one for NULL; NULL: no more. Valid until a change. */
struct id_slot *id_map_next(const struct id_map *t, uint64_t id, const struct id_slot *last);
void id_map_remove(struct id_map *t, struct id_slot *p);

static inline void *id_slot_pointer(const struct id_slot *s) /* where values are addresses */
{
    return (void *)(uintptr_t)s->value; /* NOLINT(performance-no-int-to-ptr) */
}
