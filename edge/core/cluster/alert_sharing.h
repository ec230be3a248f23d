/* Gives every accepted critical alert a path to a person. If the paging node has not confirmed this
 * edge's updates for a second, the edge shares those alerts with the other edges of its group, and
 * keeps doing so until they resolve. The peers treat them like their own alerts, so they forward
 * them and page for them on standby. A peer that joins or restarts is also sent the recent
 * resolves, which it may have missed.
 *
 * Events from other senders are always replicated (senders/peer_sync.h), so they are left
 * out here. docs/formats/gossip.md describes the messages. */
#pragma once

#include "common/core/alerts/alert_table.h"

struct alert_sharing;
struct edge;
struct metrics;
struct out;
struct received_part;

struct alert_sharing *alert_sharing_new(void);
void alert_sharing_free(struct alert_sharing *s);
/* Records that a sender has posted the alert. Call it before edge_alert_changed. */
void alert_sharing_on_post(struct edge *e, struct alert *a, enum alert_change change,
                           struct now now, struct out *out);
/* Shares the alert until it resolves. Standby calls this for the alerts that it pages or follows up
 * for, because any edge may have to send those messages. */
void alert_sharing_add(struct edge *e, const struct alert *a);
bool alert_sharing_reaches_peers(const struct edge *e);
/* Returns when a peer last started with an empty database, or INT64_MIN. */
int64_t alert_sharing_peer_replaced_mono(const struct edge *e);
/* Keeps the alerts of absent peers from expiring. Returns the next wake-up time. */
int64_t alert_sharing_run(struct edge *e, struct now now, struct out *out);
int64_t alert_sharing_send(struct edge *e, struct now now, struct out *out);
int alert_sharing_receive(struct edge *e, const struct received_part *in, struct out *out);
void alert_sharing_metrics(const struct edge *e, struct metrics *m);
