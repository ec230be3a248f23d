/* A hash table of lists of entries: hash -> those filed under it. Most lists have one, which then
 * lies in the table itself. */
#pragma once

#include "common/base/base.h"

struct match_entry;

struct match_bucket {
    union {
        struct match_entry *one; /* order == 0 */
        struct match_entry **many;
    } of;
    uint32_t hash;
    uint32_t n : 27;    /* 0: free */
    uint32_t order : 5; /* there is room for 2 to the power of it */
};

struct match_buckets { /* zeroed at first; holds no memory when it is empty */
    struct match_bucket *v;
    size_t n, cap; /* cap: 0 or a power of two */
};

void match_buckets_add(struct match_buckets *t, uint32_t hash, struct match_entry *e);
void match_buckets_remove(struct match_buckets *t, uint32_t hash, const struct match_entry *e);

/* The entries, in no order, until the next change; returns their number. */
size_t match_buckets_find(const struct match_buckets *t, uint32_t hash,
                          struct match_entry *const **ret);
