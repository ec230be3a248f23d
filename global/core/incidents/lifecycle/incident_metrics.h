/* Exports the metrics about incidents, their escalation and their acknowledgements. */
#pragma once

#include "common/base/base.h"

struct global;
struct metrics;

void incident_metrics(const struct global *g, struct metrics *m);
