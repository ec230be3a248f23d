/* A deterministic pseudorandom generator (xoshiro256**, Blackman & Vigna 2018, seeded with
 * splitmix64). The seed comes from the I/O layer (getrandom) or from the simulator, and the same
 * seed gives the same sequence on every platform. Do not use it for secrets. */
#pragma once

#include "common/base/base.h"

struct rand {
    uint64_t s[4];
};

void rand_seed(struct rand *r, uint64_t seed);
uint64_t rand_u64(struct rand *r);
/* Returns an unbiased value in [0, n). n must be greater than 0. */
uint64_t rand_below(struct rand *r, uint64_t n);
/* Returns a value between low and high, inclusive. */
int64_t rand_between(struct rand *r, int64_t low, int64_t high);
bool rand_chance(struct rand *r, unsigned per_10000);
/* Writes a lowercase, NUL-terminated version 4 UUID. */
void rand_uuid(struct rand *r, char ret[37]);
