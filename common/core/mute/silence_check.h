/* Validation that applies to every silence, whether it comes from the API or from a peer. */
#pragma once

#include "common/core/mute/silence.h"

/* Validates a silence and makes a deep copy in the arena with compiled matchers. On failure,
 * returns -EINVAL with Alertmanager's error message, and *ret does not need to be cleared. */
MUST_CHECK int silence_copy_checked(const struct silence *in, bool classic_names, struct arena *a,
                                    struct silence *ret, struct err *err);
void silence_clear(struct silence *s); /* Frees the regexes. */

/* Returns whether both silences have the same matcher sets in the same order. */
bool silence_same_matchers(const struct silence *a, const struct silence *b);
/* Returns whether the sum of regex_size exceeds the limit. Only requests are checked, so that
 * stored and replicated silences keep their effect. */
bool silence_is_too_complex(const struct silence *s, size_t regex_size_max);
