/* Exchanges mirrors with the edges. Long polls carry this node's mirrors to the edges, and
 * journals bring the mirrors of other nodes back. */
#pragma once

#include "common/base/base.h"

#define POLL_HOLD_MS (25 * MS_PER_S)
/* The bytes of mirror bodies that one step sends. Further polls wait for the next step. */
#define POLL_STEP_BYTES MIB(4)

struct engine_request;
struct global;
struct out;

void mirrors_on_stored(struct global *g, struct out *out); /* wakes long polls */
void mirrors_tick(struct global *g, struct out *out);      /* long polls that are due */
void mirrors_on_gone(struct global *g, uint64_t request_id);
void mirrors_stop(struct global *g, struct out *out); /* answers all long polls */

/* Requests: GET directives, POST journal. */
void directives_request(struct global *g, const struct engine_request *r, struct out *out);
void journal_request(struct global *g, const struct engine_request *r, struct out *out);
