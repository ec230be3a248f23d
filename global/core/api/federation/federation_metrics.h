/* Owns the counters of the federation endpoints and exports them as metrics. */
#pragma once

#include "common/base/base.h"

struct federation_counts;
struct global;
struct metrics;

struct federation_counts *federation_counts_new(void);

void federation_metrics(const struct global *g, struct metrics *m);
