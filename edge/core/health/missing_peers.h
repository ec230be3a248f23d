/* How many edges of this site are in the cluster, of those that the federation file expects. That
 * some are missing keeps this one from nothing, once it has waited for them at its start: it is
 * reported by the readiness page, metrics, the log and an alarm. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct edge_peers;
struct metrics;
struct out;

struct edge_peers *edge_peers_new(void);
void edge_peers_free(struct edge_peers *peers);

/* edge_config(e) is new. */
void edge_peers_config(struct edge *e, struct out *out);
/* In every step, after the cluster has run. Returns the next wake-up (mono). */
int64_t edge_peers_run(struct edge *e, struct now now, struct out *out);
void edge_peers_metrics(const struct edge *e, struct metrics *m);
