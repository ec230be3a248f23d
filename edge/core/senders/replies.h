/* Holds the response to an event until the event is committed and the peers have confirmed it. A
 * failed commit turns the response into an error, but a peer can only delay it. */
#pragma once

#include "edge/core/senders/protocols/protocol.h"

struct edge;
struct sender_replies;

struct sender_replies *sender_replies_new(void);
void sender_replies_free(struct sender_replies *replies);

/* Sends a JSON response once the rows and changes that this step has made so far are safe. The
 * response must not have headers. `protocol` formats the error. */
void sender_reply_when_safe(struct edge *e, const struct sender_protocol *protocol,
                            const struct engine_reply *reply, struct now now, struct out *out);
void sender_replies_stored(struct edge *e, uint64_t txn, enum store_result result, struct out *out);
void sender_replies_gone(struct edge *e, uint64_t request_id);
/* Sends the responses that are ready, after the step's gossip. Returns the next wake-up time. */
int64_t sender_replies_run(struct edge *e, struct now now, struct out *out);
