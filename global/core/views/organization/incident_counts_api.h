/* Serves GET /api/v1/incident-counts, which counts the open incidents by team and by site, or
 * groups the incidents that match the filters of the incident list. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void incident_counts_get(struct global *g, const struct engine_request *r, struct out *out);
