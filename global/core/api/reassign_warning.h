/* Names the silences that stop applying when an incident moves to a team that they do not cover. */
#pragma once

#include "common/base/str.h"

struct arena;
struct global;
struct incident;
struct incident_action;

/* Returns a warning for the user, allocated in the arena, or an empty string. Call it before the
 * action is applied. */
struct str reassign_warning(const struct global *g, const struct incident *i,
                            const struct incident_action *d, struct arena *a);
