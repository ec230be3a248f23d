/* Owns the global tier's heartbeat monitors (see common/core/monitoring/heartbeat_monitors.h). A
 * job reports each run with an HTTP request to any global node, which replicates the heartbeat to
 * the others. If a job sends no heartbeat in time, all nodes open the incident
 * "TocsinHeartbeatMissing NAME", and one of them pages. If a job reports a failure, they open
 * "TocsinJobFailed NAME" instead (see common/core/monitoring/job_failure.h). */
#pragma once

#include "common/core/engine/engine.h"

struct global;
struct json_view;
struct json_writer;
struct metrics;
struct monitors;

struct monitors *job_heartbeats_new(void);
void job_heartbeats_free(struct global *g);

/* Applies the new configuration in node_config(g). */
void job_heartbeats_config(struct global *g);
bool job_heartbeats_restore(struct global *g, const struct row_op *row);
void job_heartbeats_start(struct global *g);
/* Restarts the deadlines of all monitors. Call it after this node was unable to receive
 * heartbeats. */
void job_heartbeats_restart_timers(struct global *g);
void job_heartbeats_metrics(const struct global *g, struct metrics *m);
/* Opens and resolves the incidents of the monitors. Call it in every step, before incidents
 * are escalated. Returns the next wake-up time (monotonic). */
int64_t job_heartbeats_run(struct global *g, struct out *out);

/* Writes the heartbeats and failures that this node knows into its status mirror
 * (replication/node_status.h), which reaches the other nodes over the cluster and through the
 * edges. Writes at most `room` bytes. */
void job_heartbeats_write(struct global *g, struct json_writer *w, size_t room);
/* Merges the heartbeats and failures from another node's status mirror. */
void job_heartbeats_merge(struct global *g, const struct json_view *status);

/* Handle GET /api/v1/heartbeats and POST /api/v1/heartbeats/NAME. */
void job_heartbeats_list(struct global *g, const struct engine_request *r, struct out *out);
void job_heartbeats_post(struct global *g, const struct engine_request *r, struct out *out);
/* Handles POST /api/v1/heartbeats/NAME/fail. */
void job_heartbeats_post_failure(struct global *g, const struct engine_request *r, struct out *out);
