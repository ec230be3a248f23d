/* Compares the number of edges in the cluster with the number that the federation file expects,
 * and reports edges of other sites.
 * After the initial wait at startup, missing peers do not restrict this edge in any way. They are
 * only reported, by /-/ready, in metrics, in the log and with an alarm. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct edge_peers;
struct metrics;
struct out;

struct edge_peers *edge_peers_new(void);

/* Applies the new configuration in edge_config(e). */
void edge_peers_config(struct edge *e, struct out *out);
/* Updates the log and the alarm. Called in every step, after the cluster has run. Returns the next
 * wake-up time (monotonic). */
int64_t edge_peers_run(struct edge *e, struct now now, struct out *out);
void edge_peers_metrics(const struct edge *e, struct metrics *m);
