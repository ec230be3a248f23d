#include "common/core/gossip/timing.h"

#include <assert.h>

#define FRACTION_BITS 24           /* Number of fractional bits. */
#define LOG2_10 UINT64_C(55732705) /* log2(10) in fixed point, rounded. */
#define LN_2 UINT64_C(11629080)    /* ln(2) in fixed point, rounded. */
/* 7, because e^-7 is about 0.001, plus 1 because ln n is rounded down. */
#define SEND_LIMIT_BASE 8

/* Returns log2(v) in fixed point, rounded down. Each squaring of the mantissa yields the next
 * fractional bit. */
static uint64_t log2_fixed(uint64_t v)
{
    unsigned whole = 63 - (unsigned)__builtin_clzll(v);
    uint64_t x = v << (63 - whole) >> 32; /* Mantissa of v in 1.31 fixed point, in [2^31, 2^32). */
    uint64_t result = whole;

    for (unsigned i = 0; i < FRACTION_BITS; i++) {
        x = x * x >> 31;
        result <<= 1;
        if (x >> 32 != 0) {
            x >>= 1;
            result |= 1;
        }
    }
    return result;
}

size_t timing_transmit_limit(unsigned mult, size_t n)
{
    size_t digits = 0; /* The number of decimal digits in n equals ⌈log10(n + 1)⌉. */

    for (size_t v = n; v > 0; v /= 10)
        digits++;
    return mult * digits;
}

size_t timing_send_limit(unsigned mult, size_t n, unsigned fan_out)
{
    size_t limit = timing_transmit_limit(mult, n), enough;

    if (n <= (size_t)fan_out + 1)
        return limit; /* The first gossip round reaches every peer. */
    enough = SEND_LIMIT_BASE + (size_t)(log2_fixed(n) * LN_2 >> (2 * FRACTION_BITS));
    return limit > enough ? limit : enough;
}

int64_t timing_suspicion_min_ms(unsigned mult, size_t n, int64_t probe_interval_ms)
{
    uint64_t thousandths = 1000;

    /* Add a tiny bias so that rounding errors do not make log10(100) less than 2. */
    if (n > 10)
        thousandths = ((log2_fixed(n) + 16) * 1000) / LOG2_10;
    return (int64_t)((uint64_t)mult * thousandths * (uint64_t)probe_interval_ms / 1000);
}

int64_t timing_suspicion_ms(unsigned confirmations, unsigned wanted, int64_t min_ms, int64_t max_ms)
{
    uint64_t part, whole;

    assert(min_ms <= max_ms);
    if (wanted == 0 || confirmations >= wanted)
        return min_ms;
    part = log2_fixed(confirmations + 1);
    whole = log2_fixed(wanted + 1);
    return max_i64(min_ms, max_ms - (int64_t)((uint64_t)(max_ms - min_ms) * part / whole) -
                               (part > 0 ? 1 : 0));
}

int64_t timing_push_pull_ms(int64_t interval_ms, size_t n)
{
    int64_t times = 1;

    for (size_t v = 32; v < n; v *= 2)
        times++;
    return interval_ms * times;
}
