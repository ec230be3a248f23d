#include "common/core/calendar/local_instant.h"

#define UTC_OFFSET_MAX_MS (26 * MS_PER_H) /* Upper limit on any zone's offset from UTC. */

/* Assumes that the offset changes at most once within UTC_OFFSET_MAX_MS on either side. For a
 * repeated local time, the first occurrence uses the offset before the change. For a skipped local
 * time, the result is the instant of the change. */
int64_t zone_instant_of_local(struct str zone, int64_t local_ms, struct interval_zones zones)
{
    int64_t before_ms = interval_offset_ms(zone, local_ms - UTC_OFFSET_MAX_MS, zones);
    int64_t after_ms = interval_offset_ms(zone, local_ms + UTC_OFFSET_MAX_MS, zones);
    int64_t from = local_ms - after_ms, to = local_ms - before_ms;

    if (before_ms == after_ms || interval_offset_ms(zone, to, zones) == before_ms)
        return to;
    if (interval_offset_ms(zone, from, zones) == after_ms)
        return from;
    while (to - from > 1) {
        int64_t middle = from + (to - from) / 2;

        if (interval_offset_ms(zone, middle, zones) == after_ms)
            to = middle;
        else
            from = middle;
    }
    return to;
}

static int offset_s(struct str location, int64_t wall_ms, void *arg)
{
    const struct template_zones *zones = arg;
    int64_t s = wall_ms / MS_PER_S - (wall_ms % MS_PER_S < 0);
    struct str name;
    int ret = 0;

    return zones->at != NULL && zones->at(location, s, &ret, &name, zones->arg) ? ret : 0;
}

struct interval_zones zones_of_templates(const struct template_zones *zones)
{
    union { /* Casts away const. The callback only reads the zones. */
        const struct template_zones *zones;
        void *arg;
    } u = {.zones = zones};

    return (struct interval_zones){.offset_s = offset_s, .arg = u.arg};
}
