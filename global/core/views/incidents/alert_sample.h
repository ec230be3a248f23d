/* Chooses the alerts that describe an incident in the API. */
#pragma once

#include "common/core/api/incident_sample.h"

struct incident;

/* As in a page, unanswered alerts come first, and suppressed or resolved alerts describe the
 * incident only if it has no others (M9). The sample is valid until a report changes. */
void incident_sample_alerts(const struct incident *i, struct incident_sample *ret);
