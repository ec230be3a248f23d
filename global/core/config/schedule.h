/* Computes who is on call in a schedule at a given time. The functions read no clock, and the
 * caller provides the time zone database.
 *
 * Each layer is a rotation (rotation.h). The last layer that has someone on call takes precedence.
 *
 * Overrides are then applied in order, so the last one wins. As an exception, a second swap between
 * the same two people does not undo the first. */
#pragma once

#include "global/core/config/people.h"
#include "global/core/config/people_set.h"

/* Puts `person` on call for a period, in place of the scheduled people. */
struct schedule_override {
    const struct person *person;
    const struct person *instead_of; /* The only person to replace, or NULL to replace everyone. */
    bool swap; /* If set, `instead_of` also takes over the shifts of `person`. */
    int64_t starts_wall_ms, ends_wall_ms;
};

struct schedule_overrides { /* In the order in which they are applied. */
    const struct schedule_override *v;
    size_t n;
};

struct shift {                 /* A period in which the same people are on call. */
    struct people_set people;  /* Empty if no one is on call. */
    struct people_set planned; /* The people on call before overrides are applied. */
    bool intended_gap;         /* No one is on call, and the schedule declares that as intended. */
    int64_t until_wall_ms;
};

/* Returns whether `next` is part of the same shift as `shift`, which it directly follows. */
bool shift_continues(const struct shift *shift, const struct shift *next);

/* Returns who is on call at `wall_ms`, in time proportional to the number of layers. The result is
 * valid at least until `until_wall_ms`, but the shift may continue after that. */
struct shift schedule_at(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                         struct interval_zones zones);
/* Returns who is on call at `wall_ms`. Unlike with schedule_at, `until_wall_ms` is the actual end
 * of the shift, or `end_wall_ms` if that is earlier. */
struct shift schedule_shift(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                            int64_t end_wall_ms, struct interval_zones zones);

/* Returns whether the user is in one of the schedule's rotations at `wall_ms` or will join one. */
bool schedule_has_member(const struct schedule *s, struct str user, int64_t wall_ms,
                         struct interval_zones zones);
