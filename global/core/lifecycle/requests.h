/* The gate for escalating, reassigning and adding a responder. A request either pages someone, or
 * fails and changes nothing. */
#pragma once

#include "common/base/err.h"
#include "global/core/incident/incident.h"

/* Sets d->recipients. Fails if the request would page no one, or if a global node would misread it.
 */
MUST_CHECK int request_check(const struct global *g, const struct incident *i,
                             struct incident_action *d, struct err *err);
/* Records and applies a request that has passed request_check. A retry changes nothing. */
void request_apply(struct global *g, struct incident *i, struct incident_action *d,
                   struct out *out);
