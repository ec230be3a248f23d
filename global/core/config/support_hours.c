#include "global/core/config/support_hours.h"

static int64_t find(const struct support_hours *h, bool inside, int64_t wall_ms,
                    struct interval_zones zones)
{
    for (int64_t at = wall_ms; at - wall_ms <= SUPPORT_GAP_MAX_MS;
         at = named_interval_until(&h->time_intervals, at, zones)) {
        if (named_interval_contains(&h->time_intervals, at, zones) == inside)
            return at;
    }
    return TIME_NEVER;
}

int64_t support_hours_next(const struct support_hours *h, int64_t wall_ms,
                           struct interval_zones zones)
{
    int64_t at = find(h, true, wall_ms, zones);

    return at != TIME_NEVER ? at : wall_ms;
}

int64_t support_hours_end(const struct support_hours *h, int64_t wall_ms,
                          struct interval_zones zones)
{
    int64_t at = find(h, false, wall_ms, zones);

    return at != TIME_NEVER && support_hours_next(h, at, zones) > at ? at : TIME_NEVER;
}
