/* Converts local times to instants. The caller provides the time zone database. */
#pragma once

#include "common/core/mute/time_interval.h"
#include "common/core/template/template.h"

/* Returns the first instant at which the zone's local time reaches or passes `local_ms`. The result
 * is unique even if a daylight saving change repeats or skips that time. `local_ms` encodes the
 * local time as if it were UTC. */
int64_t zone_instant_of_local(struct str zone, int64_t local_ms, struct interval_zones zones);

/* Wraps the time zone database of the templates as an interval_zones. The result borrows
 * `zones`. */
struct interval_zones zones_of_templates(const struct template_zones *zones);
