/* An intrusive skip list (Pugh 1990): a sorted list with logarithmic search, for collections that
 * are listed in order, a part at a time, while they change. A node's height is derived from a hash
 * that the caller supplies, which keeps runs deterministic. */
#pragma once

#include "common/base/base.h"

#define SKIP_HEIGHT_MAX 20

struct skip_node {
    /* Array of `height` links, owned by the list. NULL if the node is not in a list. */
    struct skip_node **next;
    unsigned height;
};

/* Returns a negative, zero or positive value, like strcmp. No two nodes in a list may be equal. */
typedef int (*skip_compare)(const struct skip_node *a, const struct skip_node *b);
/* Returns true if the node sorts at or before the position `place`. */
typedef bool (*skip_before)(const struct skip_node *node, const void *place);

struct skip {
    struct skip_node *first[SKIP_HEIGHT_MAX];
    skip_compare compare;
};

void skip_init(struct skip *s, skip_compare compare);
void skip_insert(struct skip *s, struct skip_node *node, uint64_t hash);
/* Removes the node, which must be in the list. */
void skip_remove(struct skip *s, struct skip_node *node);
/* Returns the first node for which `before` is false, or NULL if there is none. If `place` is NULL,
 * returns the first node of the list. */
struct skip_node *skip_find(const struct skip *s, skip_before before, const void *place);

static inline struct skip_node *skip_next(const struct skip_node *node)
{
    return node->next[0];
}
