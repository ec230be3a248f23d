/* Sends this edge's inhibition sources to its peers. inhibit_internal.h describes the protocol. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct alert;
struct arena;
struct edge;
struct edge_cluster;
struct edge_sources;
struct metrics;
struct out;

void edge_cluster_sources_start(struct edge *e);
void edge_cluster_sources_free(struct edge_sources *s);
/* The rules are others, and inhibition has been fed with our own alerts. */
void edge_cluster_sources_config(struct edge *e);
/* An alert of ours has become a source of some rule, or is none any more. */
void edge_cluster_source_begun(struct edge *e, const struct alert *a, struct arena *scratch);
void edge_cluster_source_ended(struct edge *e, uint64_t fp);

void edge_cluster_sources_metrics(const struct edge_cluster *cluster, struct metrics *m);

/* To one peer: all that we have. */
void edge_sources_answer(struct edge *e, struct str peer, uint64_t question);

void edge_sources_send(struct edge *e, struct str peer, struct str data);

/* The send function of the inhibition row in the table of gossip parts. */
int64_t edge_cluster_send_sources(struct edge *e, struct now now, struct out *out);
