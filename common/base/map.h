/* Configures uthash to use xxHash64 and to abort when memory runs out. Tables iterate in insertion
 * order, which keeps runs deterministic. */
#pragma once

#include "common/base/hash.h"

#include <stdlib.h>

static inline unsigned map_hash(const void *key, size_t n)
{
    return (unsigned)xxh64(key, n, 0);
}

#define HASH_FUNCTION(keyptr, keylen, hashv) ((hashv) = map_hash((keyptr), (keylen)))
#define uthash_fatal(msg) abort()
#include <uthash.h>

/* A table grows when a bucket chain reaches this length. Each link costs a cache miss, so with
 * uthash's default of 10 a lookup among 100,000 entries takes half a microsecond. With 5, tables
 * are mostly empty, and doubling one blocks the event loop for longer. */
#undef HASH_BKT_CAPACITY_THRESH
#define HASH_BKT_CAPACITY_THRESH 7U

/* The static analyzer does not know that the head is the only entry without a predecessor. Without
 * this, it reports a use after free in every loop that empties a table. */
#ifdef __clang_analyzer__
#undef HASH_DELETE
#define HASH_DELETE(hh, head, entry) \
    do { \
        const void *head_ = (head); \
        ANALYZER_ASSUME(head_ != NULL); \
        ANALYZER_ASSUME((entry)->hh.next != (entry)); \
        if ((head) == (entry)) \
            ANALYZER_ASSUME((entry)->hh.prev == NULL); \
        else \
            ANALYZER_ASSUME((entry)->hh.prev != NULL); \
        HASH_DELETE_HH(hh, head, &(entry)->hh); \
    } while (0)
#endif
