/* Serves GET /api/v1/me, which shows the client's own teams and notification rules. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void profile_get(struct global *g, const struct engine_request *r, struct out *out);
