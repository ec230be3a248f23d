/* Defines night pages and wake-ups, for reports and for "tocsinctl plan --replay". */
#pragma once

#include "global/core/config/config.h"

#define NIGHT_FROM_H 22
#define NIGHT_UNTIL_H 7
#define AWAKE_MS MS_PER_H /* Further pages this soon after a wake-up do not count again. */

struct personal_page {
    int64_t wall_ms;
    const struct receiver *receiver; /* NULL if the receiver is not configured. */
    bool low_urgency, continues_open_page;
};

/* Returns the zone that determines the user's night. `p` is NULL for an unknown user. */
struct str person_time_zone(const struct global_config *c, const struct person *p);
bool is_night(struct str zone, int64_t wall_ms, struct interval_zones zones);
/* Returns whether the page wakes its recipient. Call it for each of the user's pages in order of
 * time, with the same *awake_until_ms, which starts at 0. */
bool page_wakes_up(const struct personal_page *page, struct str zone, struct interval_zones zones,
                   int64_t *awake_until_ms);
