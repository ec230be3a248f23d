/* Hash table that maps a hash to the list of match entries indexed under it. Most lists have a
 * single entry, which is stored inline in the table. */
#pragma once

#include "common/base/base.h"

struct match_entry;

struct match_bucket {
    union {
        struct match_entry *one; /* Used if order is 0. */
        struct match_entry **many;
    } of;
    uint32_t hash;
    uint32_t n : 27;    /* Number of entries, or 0 if the bucket is unused. */
    uint32_t order : 5; /* The list's capacity is 1 << order. */
};

struct match_buckets { /* Must be zero-initialized. An empty table holds no memory. */
    struct match_bucket *v;
    size_t n, cap; /* cap is 0 or a power of two. */
};

void match_buckets_add(struct match_buckets *t, uint32_t hash, struct match_entry *e);
void match_buckets_remove(struct match_buckets *t, uint32_t hash, const struct match_entry *e);

/* Sets *ret to the entries for `hash`, in no particular order, and returns their number. The array
 * is valid until the table is next modified. */
size_t match_buckets_find(const struct match_buckets *t, uint32_t hash,
                          struct match_entry *const **ret);
