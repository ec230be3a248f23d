/* The edge's place among its datacenter's other edges and Alertmanagers: who is there, what they
 * and we send each other about silences and notifications, and how long a notification of ours
 * waits for those who stand before us. The protocol itself is common/core/gossip.
 *
 * Channels are Alertmanager's: "sil" and "nfl", runs of its records. What is merged as news from a
 * peer is stored like our own, and passed on as it came. Channels of our own, to peers of ours
 * only, say who is notifying which group, which alerts are sources of inhibition, and who grants
 * paging duty. Parts of other channels are ignored. */
#pragma once

#include "common/base/now.h"

struct api_status;
struct arena;
struct edge;
struct edge_cluster;
struct edge_options;
struct engine_cluster_input;
struct gossip_part_type;
struct metrics;
struct out;
struct turns;

/* `parts` must outlive the cluster. */
struct edge_cluster *edge_cluster_new(const struct edge_options *o,
                                      const struct gossip_part_type *parts, size_t parts_n);
void edge_cluster_free(struct edge_cluster *m);
void edge_cluster_start(struct edge *e, struct now now, struct out *out); /* with ENGINE_START */
void edge_cluster_put_rows(struct edge *e, struct out *out);              /* every row again */
/* Restores the row of kind EDGE_ROW_CLUSTER, whose presence is all that it records. */
void edge_cluster_restore(struct edge *e);

/* At the beginning of every step, with what is due; and at its end, when what the step has to say
 * goes out. All of them do nothing without a cluster. */
void edge_cluster_begin(struct edge *e, struct now now, struct out *out);
void edge_cluster_run(struct edge *e, struct now now, struct out *out); /* before any flush */
int64_t edge_cluster_end(struct edge *e, struct out *out);              /* the next wake-up */
void edge_cluster_input(struct edge *e, const struct engine_cluster_input *in, struct out *out);

/* Whether it is known who is there; before, nobody is notified. True without a cluster. */
bool edge_cluster_ready(const struct edge *e);
/* Returns the table that decides which peer notifies each group, or NULL without a cluster. */
struct turns *edge_cluster_turns(const struct edge *e);
/* Returns whether the search for peers has found none so far. */
bool edge_cluster_found_nobody(const struct edge *e);
/* Returns this edge's position among the members of the cluster, or 0 without a cluster. */
size_t edge_cluster_position(const struct edge *e);
size_t edge_cluster_ours(const struct edge *e); /* edges present, this one included */
/* So many of them are waited for until it has settled; 0: any number. */
void edge_cluster_expect(struct edge *e, size_t ours);
size_t edge_peers_expected(const struct edge *e); /* 0 if the federation file does not say */
size_t edge_peers_missing(const struct edge *e);
void edge_cluster_status(const struct edge *e, struct arena *a, struct api_status *ret);
void edge_cluster_metrics(const struct edge *e, struct metrics *m, struct arena *a);
