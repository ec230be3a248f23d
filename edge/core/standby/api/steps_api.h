/* GET /api/v1/standby shows whom standby would page now, and the state of the roster. The response
 * has no contacts, because an edge may be configured without logins. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;

void standby_steps_get(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out);
