/* The cluster section of GET /api/v2/status, for both tiers. */
#pragma once

#include "common/core/api/api_v2_common.h"
#include "common/core/engine/cluster_driver.h"

/* Fills in the cluster name and the peers. Without a cluster, *ret is left unchanged. */
void cluster_status(const struct cluster *m, struct arena *a, struct api_status *ret);
