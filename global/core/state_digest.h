/* Computes a hash of the node's streams, reports, mirrors and incidents, for engine_digest. */
#pragma once

#include "common/base/base.h"

struct global;

uint64_t global_digest(const struct global *g);
/* Returns a hash of only the streams and their reports. */
uint64_t global_digest_alerts(const struct global *g);
