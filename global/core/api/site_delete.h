/* Removes a decommissioned site from this node, so that the node stops expecting messages from it.
 * The site's alerts resolve, and so does the incident that reports the site as silent. If an edge
 * of the site connects again later, the site is recreated. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

/* Handles DELETE /api/v1/sites/{site}. The user must be authorized for the root team, and the site
 * must be silent, meaning that none of its edges is reporting. */
void site_delete(struct global *g, const struct engine_request *r, struct out *out);
/* Handles DELETE /api/v1/edges/SITE/EDGE, which does the same for one silent edge. */
void edge_delete(struct global *g, const struct engine_request *r, struct out *out);
