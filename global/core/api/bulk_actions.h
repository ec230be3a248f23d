/* Implements POST /api/v1/incidents/acts, which applies one action to all matching incidents, up to
 * a limit.
 *
 * For each incident, the module sends an internal request to this node's API as the requesting
 * user, so the same checks apply as for a single action. It keeps the responses until all of them
 * have arrived, and then sends the client one combined response. */
#pragma once

#include "common/base/queue.h"
#include "common/core/engine/engine.h"

#define MANY_DEFAULT 100 /* Maximum number of incidents if the request does not set "most". */
#define MANY_MAX 500
#define MANY_AT_ONCE \
    8 /* Maximum number of concurrent bulk requests. Further requests get a 503. \
       */
/* First ID for internal requests. The IDs of client requests are always lower. */
#define MANY_FIRST_ID ((uint64_t)1 << 63)

struct global;
struct manies;

struct manies *manies_new(void);
void manies_free(struct global *g);

void many_post(struct global *g, const struct engine_request *r, struct out *out);
/* Removes the responses to internal requests from `out`, and responds to the bulk requests that are
 * complete. Call it after all other code that responds in this engine step, because internal
 * responses have no client to be sent to. */
void many_collect(struct global *g, struct out *out);
void many_gone(struct global *g, uint64_t request_id);
/* Returns the number of bulk requests that are in progress. */
size_t many_count(const struct global *g);
