/* Serves simulations (views/simulation/simulation.h) with this node's configuration, schedule
 * overrides and global silences. A simulation runs in slices of one virtual timer each, so that it
 * does not delay pages. It changes nothing on this node. */
#pragma once

#include "common/core/engine/engine.h"

#define SIMULATIONS_MAX 4 /* Maximum number of simulations that run at the same time. */
/* Limits for the overrides and silences that concern one alert, which are loaded in one step. */
#define SIMULATION_OVERRIDES_MAX 500
#define SIMULATION_SILENCES_MAX 100

struct global;
struct metrics;

struct simulations *simulations_new(void);
void simulations_free(struct global *g);

/* Handles POST /api/v1/simulate. */
void simulate_post(struct global *g, const struct engine_request *r, struct out *out);
/* Runs one slice, unless `busy` says that this engine step has other work that the slice would
 * delay. Returns the next wake-up time (monotonic). */
int64_t simulations_run(struct global *g, bool busy, struct out *out);
void simulations_client_gone(struct global *g, uint64_t request_id);
void simulations_metrics(const struct global *g, struct metrics *m);
