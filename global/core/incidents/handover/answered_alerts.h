/* Finds the alerts that are still firing, but page no one because a user has answered them. */
#pragma once

#include "common/base/now.h"

struct global;
struct incident;

/* Returns for how long the oldest unsuppressed alert of the incident that is acknowledged, snoozed
 * or resolved by force has been firing, or -1 if there is no such alert. */
int64_t answered_alerts_age_ms(const struct global *g, const struct incident *i);
