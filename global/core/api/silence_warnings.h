/* What is wrong with a silence that could be kept as it is, in words for whoever makes it. All
 * texts lie in the arena, and are empty when there is nothing to say. The silence's matchers are
 * compiled.
 */
#pragma once

#include "common/core/mute/silence.h"

struct global;

/* It can hold for some alert, but hardly for those that are meant: nobody knows such a site, no
 * alert has such a label, whether it is asked for or ruled out, or it holds later at a site that is
 * cut off. */
struct str silence_doubt(const struct global *g, const struct silence *s, struct arena *a);
