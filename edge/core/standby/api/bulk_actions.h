/* The endpoints for many incidents at once at an edge on standby: POST /api/v1/incidents/acts, and
 * the endpoints that show and acknowledge a digest. They respond as a global node does. */
#pragma once

#include "common/base/now.h"

#define STANDBY_DIGESTS_PATH "/api/v1/digests/"

struct edge;
struct engine_request;
struct out;

/* Returns false if the request is not for one of these endpoints. */
bool standby_bulk_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
