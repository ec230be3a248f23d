/* Heartbeats of the global tier (common/core/monitoring/heartbeat_monitors.h): jobs that say over
 * HTTP that they have run. Any node takes their word, and tells the others. Who was not heard of
 * for its interval is an incident, TocsinHeartbeatMissing NAME, on all nodes: one of them pages. */
#pragma once

#include "common/core/engine/engine.h"

struct global;
struct json_object;
struct json_writer;
struct metrics;
struct monitors;

struct monitors *global_monitors_new(void);
void global_monitors_free(struct global *g);

void global_monitors_config(struct global *g); /* a new one is in node_config(g) */
bool global_monitors_restore(struct global *g, const struct row_op *row);
void global_monitors_start(struct global *g);
/* Restarts the deadlines, because this node was unable to receive heartbeats. */
void global_monitors_give_time(struct global *g);
void global_monitors_metrics(const struct global *g, struct metrics *m);
/* In every step, before the incidents' part. Returns the next wake-up (mono). */
int64_t global_monitors_run(struct global *g, struct out *out);

/* What this node has heard is a member of the register that tells the others of itself
 * (global_peers.h), and so reaches them through the edges, too. room: bytes. */
void global_monitors_tell(struct global *g, struct json_writer *w, size_t room);
void global_monitors_take(struct global *g, struct json_object *heartbeats); /* NULL is fine */

/* GET /api/v1/heartbeats, POST /api/v1/heartbeats/NAME */
void global_monitors_list(struct global *g, const struct engine_request *r, struct out *out);
void global_monitor_post(struct global *g, const struct engine_request *r, struct out *out);
