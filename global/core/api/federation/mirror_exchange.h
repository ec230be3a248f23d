/* Exchanges mirrors with the edges. Edges fetch this node's mirrors with long polls, and deliver
 * the mirrors of other nodes in journal requests. Only committed mirrors are sent, in version
 * order, and each stream has at most one pending poll. */
#pragma once

#include "common/base/base.h"

#define POLL_HOLD_MS (25 * MS_PER_S)
/* Maximum bytes of mirror bodies to send in one engine step. Once it is reached, the remaining
 * polls wait for the next step. */
#define POLL_STEP_BYTES MIB(4)

struct engine_request;
struct global;
struct out;

/* Marks newly committed mirrors as ready to send, and responds to the long polls that are waiting
 * for them. */
void mirrors_on_stored(struct global *g, struct out *out);
/* Checks for a changed shared key, and responds to the long polls that are due. */
void mirrors_tick(struct global *g, struct out *out);
void mirrors_on_client_gone(struct global *g, uint64_t request_id);
void mirrors_stop(struct global *g, struct out *out); /* Responds to all pending long polls. */

/* Handle GET /federation/v1/directives and POST /federation/v1/journal. */
void directives_request(struct global *g, const struct engine_request *r, struct out *out);
void journal_request(struct global *g, const struct engine_request *r, struct out *out);
