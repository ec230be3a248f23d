/* An unordered open-addressing hash table from 64-bit IDs to nonzero 64-bit values, designed for
 * millions of entries. While the table grows, an entry takes 20 to 40 bytes. A lookup usually
 * causes one cache miss. IDs should already be hashes, and one ID may have several values. A zeroed
 * struct id_map is an empty table. */
#pragma once

#include "common/base/base.h"

struct id_slot {
    uint64_t id;
    uint64_t value; /* 0 if the slot is free. */
};

struct id_map {
    struct id_slot *v;
    size_t n, cap; /* cap is 0 or a power of two. */
};

void id_map_clear(struct id_map *t);
/* Adds an entry. The value must not be 0. */
void id_map_add(struct id_map *t, uint64_t id, uint64_t value);
/* Returns one of the ID's values, or 0 if it has none. */
uint64_t id_map_find(const struct id_map *t, uint64_t id);
/* Removes the entry with this ID and value, if there is one. */
void id_map_drop(struct id_map *t, uint64_t id, uint64_t value);
/* Prefetches the ID's slot to avoid a cache miss in an upcoming lookup. */
void id_map_prefetch(const struct id_map *t, uint64_t id);

/* Returns the next slot for the ID after `last`, or the first slot if `last` is NULL. Returns NULL
 * if there are no more. The pointer is valid until the table changes. */
struct id_slot *id_map_next(const struct id_map *t, uint64_t id, const struct id_slot *last);
void id_map_remove(struct id_map *t, struct id_slot *p);

/* Returns the slot's value as a pointer, for tables that store addresses. */
static inline void *id_slot_pointer(const struct id_slot *s)
{
    return (void *)(uintptr_t)s->value; /* NOLINT(performance-no-int-to-ptr) */
}
