/* What a configuration leaves to chance: hours in which a team's escalation policy finds nobody,
 * policies whose last step wakes nobody, turns that begin when no clock says so, people who never
 * have one. Pure. Overrides are not looked at: they belong to the running nodes. */
#pragma once

#include "global/core/config/config.h"

#define COVERAGE_MS (30 * MS_PER_DAY)

/* Appends what is found from that time on, COVERAGE_MS long, by line. */
void coverage_check(const struct global_config *c, int64_t from_wall_ms,
                    struct interval_zones zones, struct mistakes *ret);
