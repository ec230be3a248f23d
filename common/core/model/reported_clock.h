/* The range of the clock that a heartbeat or its response reports. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A clock beyond the year 9999 is ignored, because sums of such times could overflow. */
static inline bool reported_clock_is_valid(int64_t wall_ms, int64_t corrected_ms)
{
    const int64_t max_ms = INT64_C(253402300799999);

    return wall_ms >= 0 && wall_ms <= max_ms && corrected_ms >= -max_ms && corrected_ms <= max_ms;
}
