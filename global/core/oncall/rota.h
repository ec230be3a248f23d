/* A rota is what fills an on-call position under one configuration: a schedule with its overrides,
 * a fixed user, or no one. The functions depend only on their arguments. */
#pragma once

#include "global/core/oncall/overrides.h"

struct rota {
    const struct schedule *schedule;
    struct schedule_overrides overrides;
    const struct person *person;
};

/* `s` belongs to `c`, or is NULL for a position that no one fills. */
struct rota rota_of_schedule(const struct global_config *c, const struct schedule *s,
                             struct override_list overrides, struct arena *a);
/* Works like schedule_at. */
struct shift rota_at(const struct rota *r, int64_t wall_ms, struct interval_zones zones);
