/* The metrics of the uplink, the spool and the mirror cache. */
#pragma once

#include "common/base/now.h"

struct metrics;
struct uplink;

/* Writes the tocsin_uplink_*, tocsin_spool_* and tocsin_mirrors_* metrics. */
void uplink_metrics(const struct uplink *u, struct metrics *m, struct now now);
