/* Reports to the edge's snitch, an external dead man's switch (see
 * common/core/monitoring/snitch.h). Reports stop while the database is failing, all receivers are
 * failing, or the uplink (if there is one) is down. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct edge_snitch;
struct metrics;
struct out;

struct edge_snitch *edge_snitch_new(void);

int64_t edge_snitch_run(struct edge *e, struct now now, struct out *out);
bool edge_snitch_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                           struct out *out);

void edge_snitch_metrics(const struct edge *e, struct metrics *m);
