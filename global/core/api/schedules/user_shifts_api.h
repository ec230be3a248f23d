/* The endpoint that lists one user's current and upcoming shifts in all schedules
 * (docs/reference/global-api.md). */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void user_shifts_list(struct global *g, const struct engine_request *r, struct out *out);
