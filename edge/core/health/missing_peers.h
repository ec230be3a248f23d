/* How many edges of this site are in the cluster, of those that the federation file expects. That
 * some are missing keeps this one from nothing, once it has waited for them at its start: it is
 * reported by the readiness page, metrics, the log and an alarm. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct metrics;
struct out;

#define PEERS_HOLD_MS (30 * MS_PER_S)   /* a number is logged once it has stayed so long */
#define PEERS_ALARM_MS (2 * MS_PER_MIN) /* missing for so long: the alarm */

struct edge_peers {
    size_t missing;          /* as of the last step */
    int64_t changed_mono_ms; /* since when that number holds */
    int64_t since_mono_ms;   /* since when it is not 0 */
    size_t logged;           /* the last number logged */
};

/* e->config is new. */
void edge_peers_config(struct edge *e, struct out *out);
/* In every step, after the cluster has run. Returns the next wake-up (mono). */
int64_t edge_peers_run(struct edge *e, struct now now, struct out *out);
void edge_peers_metrics(const struct edge *e, struct metrics *m);
