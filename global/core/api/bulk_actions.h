/* Implements POST /api/v1/incidents/acts, which applies one action to all matching incidents, up to
 * a limit.
 *
 * For each incident, the module sends an internal request to this node's API as the requesting
 * user, so the same checks apply as for a single action. It keeps the responses until all of them
 * have arrived, and then sends the client one combined response. */
#pragma once

#include "common/base/queue.h"
#include "common/core/api/bulk_params.h"
#include "common/core/engine/engine.h"

/* Maximum number of concurrent bulk requests. Further requests get a 503. */
#define BULK_REQUESTS_MAX 8
/* First ID for internal requests. The IDs of client requests are always lower. */
#define BULK_FIRST_REQUEST_ID ((uint64_t)1 << 63)

struct global;
struct bulk_actions;

struct bulk_actions *bulk_actions_new(void);
void bulk_actions_free(struct global *g);

void bulk_actions_post(struct global *g, const struct engine_request *r, struct out *out);
/* Removes the responses to internal requests from `out`, and responds to the bulk requests that are
 * complete. Call it after all other code that responds in this engine step, because internal
 * responses have no client to be sent to. */
void bulk_actions_collect(struct global *g, struct out *out);
void bulk_actions_client_gone(struct global *g, uint64_t request_id);
/* Returns the number of bulk requests that are in progress. */
size_t bulk_actions_count(const struct global *g);
