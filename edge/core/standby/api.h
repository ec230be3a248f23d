/* The /api/v1/incidents endpoints, which list and acknowledge standby incidents. */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_request;
struct out;
struct standby;

/* False: the path is none of its own. */
bool standby_request(struct edge *e, struct standby *s, const struct engine_request *r,
                     struct now now, struct out *out);
