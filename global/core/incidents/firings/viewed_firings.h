/* An answer from the view of a link also covers the firings that this view listed (M3). */
#pragma once

#include "global/core/incidents/record/incident.h"

/* Returns the token for the unsuppressed firings (firing_token.h), or "". */
struct str viewed_token(const struct global *g, const struct incident *i, struct arena *a);
/* Adds the token's firings to `ret`, except those that are suppressed or unknown to this node. */
void viewed_add(const struct global *g, const struct incident *i, struct str token,
                struct firing_set *ret);
/* Returns whether viewed_add would find any firing. */
bool viewed_has_any(const struct global *g, const struct incident *i, struct str token);
