/* M7: relays the alert updates and the liveness of edges between global nodes.
 *
 * A node that is out of direct contact with an edge sends its cursor in that edge's stream to each
 * peer in the cluster. The request is a long poll, so the peer responds as soon as it knows more.
 * While every node reaches every edge, nothing is sent.
 *
 * This module owns the state of the exchange with each peer. relay_streams.h handles the content.
 */
#pragma once

#include "common/base/str.h"

struct global;
struct out;
struct stream_relay;

struct stream_relay *stream_relay_new(void);
void stream_relay_free(struct global *g);

/* These handle an authenticated message from a peer, and return false if it is malformed. */
bool stream_relay_on_request(struct global *g, struct str node, struct str text, struct out *out);
bool stream_relay_on_response(struct global *g, struct str node, struct str text, struct out *out);
/* Sends the requests and responses that are due. Returns the next wake-up time. */
int64_t stream_relay_run(struct global *g);
