/* The web listener: authenticates each request and dispatches it to its endpoint
 * (docs/formats/global-api.md). */
#pragma once

#include "common/core/engine/engine.h"

struct global;

/* The web listener. It answers at once, or by deferred_reply, or in slices. */
void global_api_request(struct global *g, const struct engine_request *r, struct out *out);
