/* Finds weaknesses in the on-call coverage of a configuration. It reports periods in which a team's
 * escalation policy reaches no one, policies whose last step cannot wake anyone, rotations that
 * start at a nonexistent local time, and users who are never on call.
 *
 * The check is a pure function of the configuration. It ignores overrides, because only the running
 * nodes know them. */
#pragma once

#include "global/core/config/config.h"

#define COVERAGE_MS (30 * MS_PER_DAY)

/* Appends each finding to *ret with its line number. Gaps are searched for in the COVERAGE_MS that
 * follow `from_wall_ms`, and users who are never on call in the following year. */
/* Warnings about a team file go to the report of that file instead of `ret`. */
void coverage_check(const struct global_config *c, int64_t from_wall_ms,
                    struct interval_zones zones, struct error_list *ret);
