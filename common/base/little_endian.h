/* Reads and writes little-endian integers of n bytes, where n is at most 8. */
#pragma once

#include "common/base/base.h"

static inline void put_le(void *to, uint64_t v, size_t n)
{
    for (size_t i = 0; i < n; i++)
        ((uint8_t *)to)[i] = (uint8_t)(v >> (8 * i));
}

static inline uint64_t get_le(const void *from, size_t n)
{
    uint64_t v = 0;

    for (size_t i = 0; i < n; i++)
        v |= (uint64_t)((const uint8_t *)from)[i] << (8 * i);
    return v;
}
