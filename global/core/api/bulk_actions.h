/* One request that acts on all incidents that match, within a bound: `POST /api/v1/incidents/acts`.
 * For each it asks this node as the person would, and answers once all answers are there. */
#pragma once

#include "common/base/queue.h"
#include "common/core/engine/engine.h"

#define MANY_DEFAULT 100 /* incidents, when the request has no bound */
#define MANY_MAX 500
#define MANY_AT_ONCE 8                    /* requests; beyond: 503 */
#define MANY_FIRST_ID ((uint64_t)1 << 63) /* of our own requests; no client's has so high an id */

struct global;
struct manies;

struct manies *manies_new(void);
void manies_free(struct global *g);

void many_post(struct global *g, const struct engine_request *r, struct out *out);
/* What this step has answered. After all that answers, as those replies are no client's. */
void many_collect(struct global *g, struct out *out);
void many_gone(struct global *g, uint64_t request_id);
/* Returns the number of bulk requests that are in progress. */
size_t many_count(const struct global *g);
