/* The edge's membership in the cluster of its datacenter's edges and Alertmanagers. This module
 * tracks the peers, and drives the modules that exchange data with them. The gossip protocol itself
 * is in common/core/gossip.
 *
 * Silences and notification log entries use Alertmanager's channels "sil" and "nfl" and its record
 * format. A new record from a peer is stored like a local one and relayed unchanged. Additional
 * channels, which only tocsin edges receive, carry who is notifying which group, inhibition
 * sources, paging duty grants, monitored heartbeats and standby records. Messages on unknown
 * channels are ignored. */
#pragma once

#include "common/base/now.h"

struct api_status;
struct arena;
struct edge;
struct edge_cluster;
struct edge_options;
struct engine_cluster_input;
struct gossip;
struct gossip_part_type;
struct metrics;
struct out;
struct turns;

/* Creates the cluster state. `parts` is the table of gossip parts, and must outlive it. */
struct edge_cluster *edge_cluster_new(const struct edge_options *o,
                                      const struct gossip_part_type *parts, size_t parts_n);
void edge_cluster_free(struct edge_cluster *m);
/* Starts joining the cluster, if one is configured. Called on ENGINE_START. */
void edge_cluster_start(struct edge *e, struct now now, struct out *out);
/* Writes or deletes the database row that records whether this edge has had peers. */
void edge_cluster_put_rows(struct edge *e, struct out *out);
/* Restores the EDGE_ROW_CLUSTER row. The row has no content, and its presence means that this edge
 * has had peers. */
void edge_cluster_restore(struct edge *e);

/* Every step calls edge_cluster_begin, edge_cluster_run and edge_cluster_end, in this order. They
 * have no effect without a cluster. */
void edge_cluster_begin(struct edge *e, struct now now, struct out *out);
/* Runs the cluster's timers and handles its events. Must be called before any flush. */
void edge_cluster_run(struct edge *e, struct now now, struct out *out);
/* Sends the gossip that this step has produced, and returns the next wake-up time. */
int64_t edge_cluster_end(struct edge *e, struct out *out);
void edge_cluster_input(struct edge *e, const struct engine_cluster_input *in, struct out *out);

/* Returns whether the cluster has settled, so that the set of peers is known. No notifications are
 * sent before that. Returns true without a cluster. */
bool edge_cluster_ready(const struct edge *e);
/* Returns the table that decides which peer notifies each group, or NULL without a cluster. */
struct turns *edge_cluster_turns(const struct edge *e);
const struct gossip *edge_cluster_gossip(const struct edge *e); /* NULL without a cluster. */
/* Returns whether the search for peers has found none so far. */
bool edge_cluster_found_no_peers(const struct edge *e);
/* Returns this edge's position among the members of the cluster, or 0 without a cluster. */
size_t edge_cluster_position(const struct edge *e);
/* Returns the number of tocsin edges in the cluster, including this one. */
size_t edge_cluster_edge_count(const struct edge *e);
/* Sets the number of edges that the cluster waits for at startup, until the settle timeout. 0 means
 * any number. */
void edge_cluster_expect(struct edge *e, size_t edges);
/* Returns peers.expected from the federation file, or 0 if it is not set. */
size_t edge_peers_expected(const struct edge *e);
size_t edge_peers_missing(const struct edge *e);
void edge_cluster_status(const struct edge *e, struct arena *a, struct api_status *ret);
void edge_cluster_metrics(const struct edge *e, struct metrics *m, struct arena *a);
