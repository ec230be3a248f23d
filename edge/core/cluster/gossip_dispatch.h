/* Dispatches gossip by part. Each kind of data that edges exchange is a part with a name on the
 * wire (docs/formats/gossip.md). To add one, add a row to the table in edge.c. */
#pragma once

#include "common/base/now.h"
#include "common/core/gossip/wire/state_parts.h"

struct edge;
struct out;

/* One part of a peer's message. Its bytes are valid until the receive function returns. */
struct received_part {
    struct part part;
    bool in_full_state; /* the part arrived in a full state exchange, not as a single message */
    struct now now;
};

struct gossip_part_type {
    const char *name;
    /* Handles a received part. Returns a negative errno if the part is malformed, which the caller
     * counts. */
    int (*receive)(struct edge *e, const struct received_part *in, struct out *out);
    /* Sends the data that is due at the end of a step, and returns the next wake-up time
     * (monotonic). It is called only in a cluster. NULL if the module sends at another point of the
     * step. */
    int64_t (*send)(struct edge *e, struct now now, struct out *out);
};

void gossip_parts_receive_message(struct edge *e, struct str bytes, struct out *out);
void gossip_parts_receive_state(struct edge *e, struct str bytes, struct out *out);
/* Calls each part's send function in table order. Returns the earliest wake-up time (monotonic). */
int64_t gossip_parts_send(struct edge *e, struct out *out);

/* Returns whether gossip can be sent, which requires a cluster that this edge is not leaving. */
bool gossip_parts_can_send(const struct edge *e);
/* Sends a part to all peers that are tocsin edges. Delivery is not guaranteed, so callers must
 * repeat their messages. */
void gossip_parts_send_to_all(struct edge *e, struct str name, struct str data);
/* Sends a part to one peer, in a packet if that is allowed and it fits, and otherwise over a
 * connection. Returns true if it used a packet. Delivery is not guaranteed. */
bool gossip_parts_send_to(struct edge *e, struct str peer, struct str name, struct str data,
                          bool allow_packet);
/* Lists the names of the other tocsin edges that are present. */
size_t gossip_parts_peers(const struct edge *e, struct arena *a, const struct str **ret);
