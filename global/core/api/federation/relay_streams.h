/* Copies this node's streams into a response of the relay (relay.h), and applies a peer's. */
#pragma once

#include "global/core/api/federation/relay_message.h"

/* Returns whether this node needs its peers' copy of the stream, because the edge is out of direct
 * contact or its heartbeat is overdue. */
bool relay_is_needed(const struct global *g, const struct stream *s);
/* Returns whether a response would tell the requesting node anything new. */
bool relay_has_news(const struct global *g, const struct relay_request *r);
/* Sets the streams of the response. They are in the arena, and borrow from the node's tables. */
void relay_collect(const struct global *g, const struct relay_request *r, struct arena *a,
                   struct relay_response *ret);
/* Returns false if this node has no room for the stream's alerts. */
bool relay_apply(struct global *g, const struct relay_stream *from, struct out *out);
