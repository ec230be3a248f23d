/* uthash with our hash function and our way to fail. Tables iterate in insertion order, so runs
 * repeat. */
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

/* A table grows when a chain gets so long. Each link is a miss of the cache: at uthash's 10 a
 * look-up among 100 000 takes half a microsecond. At 5 tables are mostly empty, and doubling
 * one stops the loop for longer. */
#undef HASH_BKT_CAPACITY_THRESH
#define HASH_BKT_CAPACITY_THRESH 7U
