/* Sends heartbeats to one global node. They carry the paging duty grant. The responses report the
 * node's token, its position in this edge's stream, its clock and the site's other edges. */
#pragma once

#include "common/base/now.h"

struct channel;
struct engine_delivery;
struct out;
struct edge_duty_node;
struct uplink;
struct uplink_node;

int64_t heartbeat_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out);
/* Handles the result of a heartbeat request, whether it succeeded or failed. */
void heartbeat_delivered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                         const struct engine_delivery *d, struct now now, struct out *out);
/* Records the state of the storage that a response to a heartbeat or a renewal has reported. */
void heartbeat_note_storage(struct edge_duty_node *node, bool failing, struct out *out);
