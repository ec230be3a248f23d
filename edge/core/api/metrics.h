/* The GET /metrics endpoint, which collects the metrics of all modules. */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_request;
struct out;

void edge_metrics_config(struct edge *e); /* another configuration is in e->config */
void edge_get_metrics(const struct edge *e, const struct engine_request *r, struct now now,
                      struct out *out);
