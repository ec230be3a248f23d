/* Sends spool rows to one global node in batches. New rows use the live lane, so that they can
 * overtake the backlog lane. */
#pragma once

#include "edge/core/uplink/uplink_internal.h"

struct json_view;
struct out;

/* Updates the node's position in this edge's stream from the response `o`. Returns false if the
 * response is malformed. */
bool lanes_position(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                    const struct json_view *o, struct now now, struct out *out);
/* Resets the node's position in the stream, after the epoch has been raised. */
void lanes_forget(struct uplink_node *n);
int64_t lanes_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out);
/* Tracks how long the node has accepted no rows although some are waiting. Called in every step. */
void lanes_watch(const struct uplink *u, struct uplink_node *n, struct now now);
/* Returns whether the node has lost rows, for example by being restored from a backup, and has not
 * caught up on this edge's alerts yet. */
bool lanes_node_lost_rows(struct uplink_node *n);
/* Returns whether the node has accepted no rows for UPLINK_STUCK_MS while another node that could
 * hold paging duty has more of them. */
bool lanes_left_behind(const struct uplink *u, const struct uplink_node *n, struct now now);
void lanes_answered(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                    const struct channel *sent, const struct engine_delivery *d, struct now now,
                    struct out *out);
