/* Determines who may change a schedule and its overrides. */
#pragma once

#include "common/core/engine/engine.h"
#include "global/core/config/permissions.h"
#include "global/core/config/schedule_teams.h"

struct global;

/* Returns NULL if the user has the role for a team that owns the schedule, and otherwise the first
 * such team. */
const struct team *schedule_missing_team(const struct global_config *c, const struct schedule *s,
                                         struct subject user, enum role role);
/* Returns why the user may not create or cancel overrides of the schedule, or "" if they may. */
struct str override_denial(const struct global *g, const struct engine_request *r,
                           const struct schedule *s, struct arena *a);
