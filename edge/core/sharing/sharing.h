/* Sends the edge's snapshot to the global nodes if share.enabled is set.
 *
 * The module only reads the state of the uplink, so a failed request never affects paging duty or
 * reachability. Only one small request is in flight at a time, so that a lease renewal on a slow
 * link never queues behind much data. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct edge_sharing;
struct metrics;

struct edge_sharing *edge_sharing_new(void);
void edge_sharing_free(struct edge_sharing *s);
/* Call it after the uplink has received a new configuration. */
void edge_sharing_config(struct edge *e);
/* Requires a federation. Returns the next wake-up time (monotonic). */
int64_t edge_sharing_run(struct edge *e, struct now now, struct out *out);
/* Returns false if this module did not send the request. */
bool edge_sharing_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                            struct out *out);
void edge_sharing_metrics(const struct edge *e, struct metrics *m);
