/* Reads and writes big-endian integers of n bytes, where n is at most 8. */
#pragma once

#include "common/base/base.h"

static inline void put_be(void *to, uint64_t v, size_t n)
{
    for (size_t i = 0; i < n; i++)
        ((uint8_t *)to)[i] = (uint8_t)(v >> (8 * (n - 1 - i)));
}

static inline uint64_t get_be(const void *from, size_t n)
{
    uint64_t v = 0;

    for (size_t i = 0; i < n; i++)
        v = v << 8 | ((const uint8_t *)from)[i];
    return v;
}
