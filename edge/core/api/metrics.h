/* The GET /metrics endpoint, which collects the metrics of all modules. */
#pragma once

#include "common/base/now.h"

struct edge;
struct edge_counts;
struct engine_request;
struct out;

/* Updates the receiver counts for the new configuration in edge_config(e). */
void edge_metrics_config(struct edge *e, struct edge_counts *counts);
void edge_get_metrics(const struct edge *e, const struct engine_request *r, struct now now,
                      struct out *out);
