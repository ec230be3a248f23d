#include "global/core/oncall/rota.h"

struct rota rota_of_schedule(const struct global_config *c, const struct schedule *s,
                             struct override_list overrides, struct arena *a)
{
    struct rota ret = {.schedule = s};

    if (s != NULL)
        ret.overrides = overrides_select(overrides, c, s, a);
    return ret;
}

struct shift rota_at(const struct rota *r, int64_t wall_ms, struct interval_zones zones)
{
    struct shift fixed = {.until_wall_ms = TIME_NEVER};

    if (r->schedule != NULL)
        return schedule_at(r->schedule, r->overrides, wall_ms, zones);
    if (r->person != NULL && !r->person->is_missing)
        people_set_add(&fixed.people, r->person);
    return fixed;
}
