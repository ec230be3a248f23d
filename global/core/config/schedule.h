/* Who is on call by a schedule at an instant. Pure: no clock; the tz database is the caller's.
 *
 * Each layer is a rotation whose turns change when the clock of the schedule's time zone first
 * shows the hour of the change or a later one: once, also in the night in which that hour comes
 * twice or not at all. The last layer that has somebody holds. Overrides come on top, one after the
 * other: the last one wins, but two who have swapped do not swap back by another swap. */
#pragma once

#include "global/core/config/people.h"

/* Within a time somebody is on call instead of whoever would be. */
struct schedule_override {
    const struct person *person;
    const struct person *instead_of; /* only when it would be this one; NULL: whoever it is */
    bool swap;                       /* and this one instead of the first */
    int64_t starts_wall_ms, ends_wall_ms;
};

struct schedule_overrides { /* in the order in which they apply */
    const struct schedule_override *v;
    size_t n;
};

struct shift {
    const struct person *person;  /* NULL: nobody is on call */
    const struct person *planned; /* whom the layers say; another one when it is overridden */
    int64_t until_wall_ms;
};

/* Costs as much as there are layers. It stays as it is until then, and may do so beyond. */
struct shift schedule_at(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                         struct interval_zones zones);
/* Until it is really another one's turn, or `end` has come. */
struct shift schedule_shift(const struct schedule *s, struct schedule_overrides o, int64_t wall_ms,
                            int64_t end_wall_ms, struct interval_zones zones);
