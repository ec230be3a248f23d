/* The endpoints that accept events. They enforce each sender's limits and apply its events. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct sender_protocol;

void sender_serve_events(struct edge *e, const struct sender_protocol *protocol,
                         const struct engine_request *r, struct now now, struct out *out);
/* Rejects an unsupported method in the error format of the path's vendor. */
void sender_reply_not_allowed(const struct engine_request *r, struct str allow, struct out *out);
