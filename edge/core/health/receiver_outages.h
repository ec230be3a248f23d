/* Raises an alarm for each integration of a receiver that has been failing for several minutes, up
 * to a limit on the number of alarms. */
#pragma once

#include "common/base/now.h"

struct edge;
struct edge_receivers;
struct out;

struct edge_receivers *edge_receivers_new(void);

/* Raises and resolves the alarms for failing receivers. Returns the time of the next check
 * (monotonic). */
int64_t edge_receivers_run(struct edge *e, struct now now, struct out *out);
