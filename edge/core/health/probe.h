/* Answers the global nodes' requests for a probe. A probe is a spool row, so it is stored and sent
 * like an alert. It carries this edge's findings for `tocsinctl status`. Its kind of row is never
 * sent to a global node that does not support it. */
#pragma once

#include "common/base/now.h"

#define PROBE_FP UINT64_C(0x70726f6265) /* "probe" in ASCII. */

struct edge;
struct out;

struct edge_probe *edge_probe_new(void);
void edge_probe_free(struct edge_probe *p);

/* Appends a probe if a global node has asked for one. Withdraws the previous probe after a few
 * seconds, so that it cannot raise the alarm for rows that wait too long. Returns the next wake-up
 * time. */
int64_t edge_probe_run(struct edge *e, struct now now, struct out *out);
