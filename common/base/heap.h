/* An intrusive binary min-heap of deadlines. The caller owns the nodes. Each node stores its
 * position, so it can be rescheduled or removed in O(log n). Nodes with equal deadlines come out in
 * the order of their last heap_set, which keeps runs deterministic. */
#pragma once

#include "common/base/base.h"

struct heap_node {
    int64_t at_ms;  /* The deadline. All nodes in a heap must use the same clock. */
    uint64_t order; /* Sequence number of the last heap_set, which breaks ties. */
    size_t place;   /* Array index + 1, or 0 if the node is not in a heap. */
};

struct heap {
    struct heap_node **v;
    size_t n, cap;
    uint64_t next_order;
};

void heap_init(struct heap *h);
void heap_clear(struct heap *h); /* Empties the heap without freeing the nodes. */
/* Inserts the node, or updates its deadline if it is already in the heap. */
void heap_set(struct heap *h, struct heap_node *node, int64_t at_ms);
/* Removes the node. Does nothing if it is not in the heap. */
void heap_remove(struct heap *h, struct heap_node *node);
/* Returns the node with the earliest deadline, or NULL if the heap is empty. */
struct heap_node *heap_first(const struct heap *h);
/* Returns the earliest deadline, or TIME_NEVER if the heap is empty. */
int64_t heap_next_ms(const struct heap *h);

/* Prefetches the node that the next insertion will be compared with first. */
static inline void heap_prefetch(const struct heap *h)
{
    if (h->n > 0)
        __builtin_prefetch(h->v[(h->n - 1) / 2]);
}

static inline bool heap_has(const struct heap_node *node)
{
    return node->place != 0;
}

#define CONTAINER_OF(ptr, type, member) ((type *)(void *)((char *)(ptr)-offsetof(type, member)))
