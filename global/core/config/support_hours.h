/* Evaluates a team's support hours. The functions depend only on their arguments.
 *
 * A gap of more than SUPPORT_GAP_MAX_MS probably means that the configured dates have run out. Its
 * times therefore count as support hours, so that no incident waits indefinitely. */
#pragma once

#include "common/core/mute/time_interval.h"

#define SUPPORT_GAP_MAX_MS (31 * MS_PER_DAY)

struct support_hours {
    struct str time_zone;
    struct named_interval time_intervals;
    int line;
};

/* Returns the first instant from `wall_ms` on that is within the support hours. */
int64_t support_hours_next(const struct support_hours *h, int64_t wall_ms,
                           struct interval_zones zones);
/* Returns the first instant from `wall_ms` on that is outside the support hours, or TIME_NEVER if
 * there is none within SUPPORT_GAP_MAX_MS. */
int64_t support_hours_end(const struct support_hours *h, int64_t wall_ms,
                          struct interval_zones zones);
