/* Who tries wrong keys of links, and how often: their check costs a signature each. Whoever is over
 * the limit waits for the rest of a minute. A key that has held before opens its link all the same,
 * as people may share an address with whoever tries. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#include <stdbool.h>

#define LINK_TRIES_MAX 100      /* wrong ones of an address, a minute */
#define LINK_ADDRESSES_MAX 1024 /* beyond, the one that began first is forgotten */
#define LINK_GOOD_MAX 256

struct link_tries { /* zeroed at first */
    struct link_address {
        uint64_t hash;
        int64_t since_mono_ms;
        unsigned n;
    } v[LINK_ADDRESSES_MAX];
    size_t addresses_n;
    uint64_t good[LINK_GOOD_MAX]; /* hashes of keys */
    size_t good_n;
};

/* 0: the key may be looked at; else so long it may not. */
int64_t link_tries_wait_ms(const struct link_tries *t, struct str from, struct str key,
                           struct now now);
void link_tries_note(struct link_tries *t, struct str from, struct str key, bool holds,
                     struct now now);
