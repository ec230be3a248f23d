#include "global/core/views/report/wake_ups.h"

#include "global/core/config/policy_reach.h"

struct str person_time_zone(const struct global_config *c, const struct person *p)
{
    return p != NULL && p->user.time_zone.n > 0 ? p->user.time_zone : c->time_zone;
}

bool is_night(struct str zone, int64_t wall_ms, struct interval_zones zones)
{
    int64_t hour = (wall_ms + interval_offset_ms(zone, wall_ms, zones)) % MS_PER_DAY / MS_PER_H;

    return hour >= NIGHT_FROM_H || hour < NIGHT_UNTIL_H;
}

bool page_wakes_up(const struct personal_page *page, struct str zone, struct interval_zones zones,
                   int64_t *awake_until_ms)
{
    if (page->low_urgency || page->continues_open_page || page->wall_ms < *awake_until_ms ||
        (page->receiver != NULL && !receiver_wakes(page->receiver)) ||
        !is_night(zone, page->wall_ms, zones))
        return false;
    *awake_until_ms = page->wall_ms + AWAKE_MS;
    return true;
}
