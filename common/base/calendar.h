/* Gregorian calendar arithmetic (Howard Hinnant, "chrono-compatible low-level date algorithms").
 * January is month 1. civil_from_days in text/time_text.h converts days back to a date. */
#pragma once

#include "common/base/base.h"

static inline int64_t floor_div(int64_t a, int64_t b) /* b must be positive. */
{
    return a / b - (a % b < 0);
}

static inline unsigned days_in_month(int64_t y, unsigned m)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = (y % 4 == 0 && y % 100 != 0) || y % 400 == 0;

    return m == 2 && leap ? 29 : days[m - 1];
}

/* Converts a date to days since the epoch. */
static inline int64_t days_from_civil(int64_t y, unsigned m, unsigned d)
{
    int64_t era;
    unsigned yoe, doy, doe;

    y -= m <= 2;
    era = (y >= 0 ? y : y - 399) / 400;
    yoe = (unsigned)(y - era * 400);
    doy = (153 * (m > 2 ? m - 3 : m + 9) + 2) / 5 + d - 1;
    doe = yoe * 365 + yoe / 4 - yoe / 100 + doy;
    return era * 146097 + (int64_t)doe - 719468;
}

static inline int64_t weekday_of(int64_t days) /* Sunday is 0. */
{
    return days + 4 - floor_div(days + 4, 7) * 7;
}
