/* Handles POST /federation/v1/heartbeats. Each response contains a token with this node's current
 * time. An edge grants paging duty by echoing that token in a later heartbeat (see
 * sites/paging_duty_lease.h). */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void heartbeat_request(struct global *g, const struct engine_request *r, struct out *out);
