/* The gate for escalating, reassigning, adding a responder and creating an incident. A request
 * either pages someone, or fails and changes nothing. */
#pragma once

#include "common/base/err.h"
#include "global/core/incidents/record/incident.h"

/* Sets d->recipients. Fails if the request would page no one or a global node would misread it. */
MUST_CHECK int request_check(const struct global *g, const struct incident *i,
                             struct incident_action *d, struct err *err);
/* Checks a manual incident as if it were being reassigned to its recipient. */
MUST_CHECK int request_check_creation(const struct global *g, const struct system_alert *alert,
                                      struct incident_action *ret, struct err *err);
/* Records and applies a request that has passed request_check. A retry changes nothing. */
void request_apply(struct global *g, struct incident *i, struct incident_action *d,
                   struct out *out);
