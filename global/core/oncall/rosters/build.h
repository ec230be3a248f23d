/* Computes a site's roster from the configuration and the overrides. */
#pragma once

#include "common/core/roster/roster.h"

struct global;

/* Returns the encoded roster, which may exceed ROSTER_BYTES_MAX. Its period consists of whole UTC
 * days, so all nodes get the same text, and it changes by itself only once a day. */
struct str roster_build(const struct global *g, struct str site, struct arena *a);
