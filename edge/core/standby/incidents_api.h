/* The edge's /api/v1/incidents endpoints, which list standby incidents and accept acknowledgements
 * and notes. They are a subset of the global tier's API. */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_request;
struct out;
struct standby;

/* Handles a request for /api/v1/incidents or a path below it. Returns false for any other path. */
bool standby_request(struct edge *e, struct standby *s, const struct engine_request *r,
                     struct now now, struct out *out);
