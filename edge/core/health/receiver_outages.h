/* Raises an alarm for each receiver that has not accepted notifications for several minutes. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;

/* Raises alarms of receivers that accept nothing; the next look (mono). */
int64_t edge_receivers_run(struct edge *e, struct now now, struct out *out);
