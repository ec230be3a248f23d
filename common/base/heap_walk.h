/* Visits the early nodes of a heap without removing them. */
#pragma once

#include "common/base/heap.h"

/* Returns the next node whose time is before `limit_ms`, or NULL. Pass NULL as `after` to start.
 * The earliest node comes first, and the others are not sorted. The cost depends only on the number
 * of nodes returned. The caller may lower the limit during a walk, but must not change the heap. */
static inline struct heap_node *heap_walk(const struct heap *h, const struct heap_node *after,
                                          int64_t limit_ms)
{
    size_t place = after != NULL ? 2 * after->place : 1;

    while (place > h->n || h->v[place - 1]->at_ms >= limit_ms) {
        /* Skip the subtree, and continue with the nearest right sibling. */
        while (place % 2 == 1)
            place /= 2;
        if (place == 0)
            return NULL;
        place++;
    }
    return h->v[place - 1];
}
