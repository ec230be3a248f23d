/* Detects silences that are valid but probably do not do what their author intended. */
#pragma once

#include "common/core/mute/silence.h"

struct global;
struct local_matches;

/* Returns a warning for the author of the silence, allocated in the arena, or an empty string. The
 * silence's matchers must be compiled.
 *
 * There is a warning if the silence names an unknown site, uses a site name as the alertname, or
 * matches on a label that no known alert has (positively or negatively). There is also a warning if
 * it matches alerts at a silent site, where it takes effect only after the site reconnects.
 * A silence that is very broad or long, or that ends an inhibition, gets a warning too. */
struct str silence_match_warning(const struct global *g, const struct silence *s,
                                 const struct local_matches *local, struct arena *a);
/* Joins two warnings, either of which may be empty. */
struct str join_warnings(struct str first, struct str second, struct arena *a);
