/* Exports the cluster's Prometheus metrics. Metrics that Alertmanager also has use its names, and
 * the others start with tocsin_. */
#pragma once

#include "common/core/gossip/discovery.h"
#include "common/core/gossip/gossip.h"
#include "common/core/metrics/metrics_writer.h"

void gossip_metrics(struct metrics *m, const struct gossip *g, const struct discovery *p,
                    struct arena *arena);
