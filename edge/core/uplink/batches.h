/* Sends spool rows to one global node in batches. New rows use the live lane, so that they can
 * overtake the backlog lane. */
#pragma once

#include "edge/core/uplink/uplink_internal.h"

struct json_object;
struct out;

/* An answer says where the node is with our stream; false when it does not parse. */
bool lanes_position(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                    struct json_object *o, struct now now, struct out *out);
void lanes_forget(struct uplink_node *n); /* the epoch was raised */
int64_t lanes_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out);
/* With each step: notes since when the node takes nothing. */
void lanes_watch(const struct uplink *u, struct uplink_node *n, struct now now);
/* It has taken nothing for UPLINK_STUCK_MS, and a node that could have duty has more. */
bool lanes_are_lost(struct uplink_node *n); /* its store is an older one */
bool lanes_left_behind(const struct uplink *u, const struct uplink_node *n, struct now now);
void lanes_answered(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                    const struct channel *sent, const struct engine_delivery *d, struct now now,
                    struct out *out);
