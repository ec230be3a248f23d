/* Announces to the peers which groups this edge is notifying, so that only one of them sends each
 * notification. */
#pragma once

#include "common/core/notify/peer_turns.h"

struct edge;
struct edge_cluster;
struct group;
struct metrics;
struct out;
struct received_part;

/* Queues an announcement, which is sent at the end of the step. This is the
 * notifier_options.announce callback, and `arg` is the edge. */
void edge_cluster_announce(uint64_t turn_group, enum turn_event event, void *arg);
/* Requests the full state from some Alertmanager peers, to learn whether they have already sent a
 * notification. This is the notifier_options.ask callback, and `arg` is the edge. */
void edge_cluster_request_state(void *arg);
/* Returns how long to delay the first flush of a group, in order to align it with the Alertmanagers
 * that are ahead of this edge in the sending order. Their schedule is derived from the notification
 * log. Without this, their wait and this edge's wait could end at the same moment, and both would
 * notify. This is the callback for groups_set_late, and `arg` is the edge. */
int64_t edge_cluster_flush_delay_ms(const struct group *group, struct now now, void *arg);
void edge_cluster_run_turns(struct edge *e, struct now now, struct out *out);
void edge_cluster_turns_metrics(const struct edge_cluster *cluster, struct metrics *m);

/* The receive and send callbacks for the gossip part with turn announcements (see
 * gossip_dispatch.h). */
int edge_cluster_receive_turns(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_turns(struct edge *e, struct now now, struct out *out);
