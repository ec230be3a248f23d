/* Decides for how long edges on standby hold back an incident's alerts. Standby knows no rules, so
 * the incident's mirror states the times. */
#pragma once

#include "common/core/escalation/stale_state.h"

struct global;
struct incident;

struct standby_hold standby_hold_of(const struct global *g, const struct incident *i);
/* Returns whether the edges need a new mirror because of the incident's hold. */
bool standby_hold_has_changed(const struct global *g, const struct incident *i);
