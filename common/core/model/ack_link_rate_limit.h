/* Rate-limits invalid link keys per client address, because verifying a key costs a signature
 * operation. An address that reaches the limit is blocked for the rest of its one-minute window.
 * The last LINK_VERIFIED_MAX valid keys are exempt, because legitimate users may share an address
 * with an attacker. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#include <stdbool.h>

#define LINK_FAILURES_MAX 100 /* Invalid keys allowed per address per minute. */
/* Addresses tracked. When the table is full, the oldest entry is evicted. */
#define LINK_ADDRESSES_MAX 1024
#define LINK_VERIFIED_MAX 256

struct link_rate_limit { /* Must be zero-initialized. */
    struct link_address {
        uint64_t hash;
        int64_t since_mono_ms;
        unsigned n;
    } v[LINK_ADDRESSES_MAX];
    size_t addresses_n;
    uint64_t verified[LINK_VERIFIED_MAX]; /* Ring buffer of the hashes of verified keys. */
    size_t verified_n;
};

/* Returns 0 if the key may be verified now, or else how long the client must wait. */
int64_t link_rate_limit_wait_ms(const struct link_rate_limit *t, struct str from, struct str key,
                                struct now now);
void link_rate_limit_record(struct link_rate_limit *t, struct str from, struct str key, bool valid,
                            struct now now);
