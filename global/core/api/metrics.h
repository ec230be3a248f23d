/* Collects the Prometheus metrics of a global node from its modules and serves GET /metrics. */
#pragma once

#include "common/base/base.h"

struct buf;
struct engine_request;
struct global;
struct out;

void metrics_show(struct global *g, const struct engine_request *r, struct out *out);

/* Appends all metrics of the engine in the Prometheus text format. */
void global_metrics(const struct global *g, struct buf *b);
