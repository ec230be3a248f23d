/* Compares two configurations in terms of people, for "tocsinctl plan" and for previews of edits.
 * These checks do no I/O. They add their findings to the report. */
#pragma once

#include "global/core/config/config.h"
#include "global/core/oncall/absences.h"
#include "global/core/oncall/comparison/report.h"

enum side { SIDE_OLD, SIDE_NEW, SIDES };

struct comparison {
    struct global_config *configs[SIDES];
    struct override_list overrides;      /* The node's overrides. Empty if no node was given. */
    int64_t from_wall_ms, until_wall_ms; /* The period in which shifts are compared. */
    struct template_zones zones;
    struct plan_report *report;
};

/* Reports the shifts that change, and each user's time on call (shifts.c). */
void compare_shifts(const struct comparison *c);
/* Reports only the shifts of one schedule. */
void compare_shifts_of(const struct comparison *c, struct str schedule);
/* Reports the current and future overrides that lose their effect (shifts.c). */
void compare_overrides(const struct comparison *c);
/* Checks only the overrides that end by this time. */
void compare_overrides_until(const struct comparison *c, int64_t until_wall_ms);
/* Reports the periods that only the new configuration leaves uncovered (gaps.c). */
void compare_gaps(const struct comparison *c);
/* Checks only the teams and schedules that are selected by their indexes, which must be the same in
 * both configurations. Select all schedules that these teams page. NULL selects everything. */
void compare_gaps_of(const struct comparison *c, const bool *teams, const bool *schedules);
/* Reports the periods in which only the new configuration pages an absent user (absences.c). */
void compare_absences(const struct comparison *c, const struct absences *absences);
/* Checks one absence, and lowers *lookups. The findings are incomplete once that is 0. */
void compare_absence(const struct comparison *c, const struct absence *absence, size_t *lookups);
/* Suggests a `start` that keeps the current shift of each rotation that changes (rotations.c). */
void compare_rotations(const struct comparison *c);

/* Returns the periods that are unintended gaps in `new` but not in `old`. Free them with
 * VEC_CLEAR. */
struct gaps new_gaps(const struct gaps *old, const struct gaps *new);
/* Formats a time for a row of the report. */
const char *comparison_time(const struct comparison *c, struct str zone, int64_t wall_ms);
