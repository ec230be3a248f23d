/* A datacenter that is gone for good: forgotten by this node, so that nobody waits for it any more.
 * What fired there ends, and the incident about its silence with it. An edge that comes back all
 * the same makes the site anew. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

/* DELETE /api/v1/sites/{site}, by a member of root. Only what is silent can go. */
void site_delete(struct global *g, const struct engine_request *r, struct out *out);
