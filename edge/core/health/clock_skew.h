/* Compares the system clock with the clocks of the global nodes, corrects the time of each step to
 * match the majority, and raises an alarm for each wrong clock. */
#pragma once

#include "common/base/now.h"

struct edge;
struct edge_clocks;
struct metrics;
struct out;

struct edge_clocks *edge_clocks_new(void);

/* Returns the time for this step: the machine's time plus the correction. If the machine's clock
 * was stepped, the correction is updated first. */
struct now edge_clock_now(struct edge *e, struct now machine);
/* Compares the clocks if that is due. Returns the time of the next comparison (monotonic). */
int64_t edge_clocks_run(struct edge *e, struct now now, struct out *out);
void edge_clocks_metrics(const struct edge *e, struct metrics *m);
