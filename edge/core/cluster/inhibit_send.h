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
/* Updates the shared sources after a reload. Call it after edge_mute_config has rebuilt the
 * inhibition state from the local alerts. */
void edge_cluster_sources_config(struct edge *e);
/* These functions record that a local alert has become an inhibition source, or has stopped being
 * one. */
void edge_cluster_source_begun(struct edge *e, const struct alert *a, struct arena *scratch);
void edge_cluster_source_ended(struct edge *e, uint64_t fp);

void edge_cluster_sources_metrics(const struct edge_cluster *cluster, struct metrics *m);

/* Sends the full set of local sources to one peer, in response to its request `question`. */
void edge_sources_answer(struct edge *e, struct str peer, uint64_t question);

void edge_sources_send(struct edge *e, struct str peer, struct str data);

/* The send callback for the gossip part with inhibition sources (see gossip_dispatch.h). */
int64_t edge_cluster_send_sources(struct edge *e, struct now now, struct out *out);
