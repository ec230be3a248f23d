/* Resolves a sender's alert when a user has resolved its incident at the global tier, so that the
 * next trigger opens a new incident. The incident's mirror lists the alerts that were firing. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;

/* Reads the mirrors that have arrived since the last call. Returns the next wake-up time. */
int64_t sender_manual_resolves_run(struct edge *e, struct now now, struct out *out);
