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

/* An announce of struct notifier_options; arg is the edge. */
void edge_cluster_announce(uint64_t turn_group, enum turn_event event, void *arg);
/* An ask of the same. */
void edge_cluster_ask(void *arg);
/* A groups_late; arg is the edge. Behind Alertmanagers we flush a group that they have, too, when
 * they do, in step with what the log says they have sent: else their waits and ours could end at
 * one moment. */
int64_t edge_cluster_late_ms(const struct group *group, struct now now, void *arg);
void edge_cluster_run_turns(struct edge *e, struct now now, struct out *out);
void edge_cluster_turns_metrics(const struct edge_cluster *cluster, struct metrics *m);

/* The functions of this module's row in the table of gossip parts. */
int edge_cluster_take_turns(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_turns(struct edge *e, struct now now, struct out *out);
