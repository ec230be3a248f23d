/* The endpoints for notes, manual escalation, reassignment and additional responders. Each handler
 * parses the request body itself. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct incident;
struct out;

void action_post_note(struct global *g, const struct engine_request *r, struct incident *i,
                      struct out *out);
void action_post_escalate(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out);
void action_post_reassign(struct global *g, const struct engine_request *r, struct incident *i,
                          struct out *out);
void action_post_responder(struct global *g, const struct engine_request *r, struct incident *i,
                           struct out *out);
