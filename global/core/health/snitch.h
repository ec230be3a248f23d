/* Sends a global node's pings to an external dead man's switch, or snitch (see
 * common/core/monitoring/snitch.h). Pings are not sent if the node is stopping, the database is
 * failing, all integrations are down, or no node has paging duty for a live site. */
#pragma once

#include "common/core/engine/engine.h"

struct global;
struct metrics;
struct snitch;

struct snitch *global_snitch_new(void);
void global_snitch_free(struct global *g);

int64_t global_snitch_run(struct global *g, struct out *out);
bool global_snitch_delivered(struct global *g, const struct engine_delivery *d, struct out *out);

void global_snitch_metrics(const struct global *g, struct metrics *m);
