/* Records who was on call, so that a changed rotation or a canceled override does not change past
 * reports. Each node keeps its own record, and nothing in this module affects who is paged.
 *
 * A position is a schedule, or a team's role that a fixed user holds. Its last shift is stored with
 * its expected end, so the record stays correct if the node restarts with another configuration.
 * Shifts that began while the node was down are computed when it returns. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/engine/engine.h"

#define SERVED_ROW_PREFIX "served/"
#define SERVED_KEPT_MS (400 * MS_PER_DAY)
#define SERVED_SHIFTS_MAX 1000 /* Limit for one position. The oldest shifts are dropped. */

struct global;

struct served_shift {
    int64_t from_wall_ms, until_wall_ms;
    char *users; /* Names separated by commas, or "" for a gap. */
};

struct served_position {
    struct str name;
    int64_t from_wall_ms, until_wall_ms; /* The period that has been recorded. */
    struct served_shift *v;
    size_t n, cap;
};

struct served_positions { /* Sorted by name. */
    struct served_position *v;
    size_t n, cap;
};

struct served_shifts *served_shifts_new(void);
void served_shifts_free(struct global *g);
bool served_shifts_restore(struct global *g, struct str key, const struct json_view *row);
/* Call this when the configuration or an override changes. */
void served_shifts_recheck(struct global *g);
/* Records a limited number of shifts. Returns the monotonic time at which to call it again. */
int64_t served_shifts_run(struct global *g, struct out *out);

/* Borrows the shifts of one position, which has none if it is not recorded. */
struct served_position served_shifts_of(const struct global *g, struct str name);
/* Copies all positions into the arena, each with only the shifts that overlap the period. */
struct served_positions served_shifts_copy(const struct global *g, int64_t from_wall_ms,
                                           int64_t until_wall_ms, struct arena *a);
const struct served_position *served_position_find(const struct served_positions *all,
                                                   struct str name);
/* Returns the name of a role's position. A schedule's position has the name of the schedule. */
struct str served_role_name(struct str team, struct str role, struct arena *a);
