/* An edge's heartbeat monitors (common/core/monitoring/heartbeat_monitors.h): alerts that must keep
 * coming, such as a Watchdog. When none that matches has been refreshed for its interval, an alert
 * takes the ordinary way: routes, and up when forward.matchers say so.
 *
 *   TocsinHeartbeatMissing {name, severity, site}, and the labels of the configuration
 *
 * All edges of a cluster hear what one hears, and raise the same alert: one of them notifies. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/model/labels.h"

struct edge;
struct edge_monitors;
struct metrics;
struct out;
struct received_part;

struct edge_monitors *edge_monitors_new(void);
void edge_monitors_free(struct edge_monitors *monitors);

/* A new configuration is in edge_config(e), and alerts are in their groups. */
void edge_monitors_config(struct edge *e, struct now now, struct out *out);
/* Restores a row of kind EDGE_ROW_MONITOR. */
MUST_CHECK int edge_monitors_restore(struct edge *e, struct str key, struct str value,
                                     struct now now, struct err *err);
void edge_monitors_start(struct edge *e, struct now now, struct out *out);
/* Restarts the interval of every monitor, after the edge was stopped or suspended. */
void edge_monitors_give_time(struct edge *e, struct now now);
/* A source says that an alert with these labels fires. */
void edge_monitors_refreshed(struct edge *e, struct labels labels, struct now now);
/* In every step, before the uplink. Returns the next wake-up (mono). */
int64_t edge_monitors_run(struct edge *e, struct now now, struct out *out);

/* GET /api/tocsin/v1/heartbeats; false when that is not the path. */
bool edge_monitors_request(struct edge *e, const struct engine_request *r, struct out *out);

/* The functions of this module's row in the table of gossip parts. */
int edge_monitors_take(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_monitors_send(struct edge *e, struct now now, struct out *out);

void edge_monitors_metrics(const struct edge *e, struct metrics *m);
