/* Salvages a request that the strict JSON parser would reject because of its details. */
#pragma once

#include "common/base/arena.h"
#include "common/base/str.h"

#define SENDER_JSON_VALUES_MAX 200000 /* in one request */

/* Sets *ret to the text with NaN and Infinity quoted, control characters in strings escaped, and
 * values that are nested too deeply replaced by an ellipsis. Other errors are left for the parser
 * to report. If the text exceeds `bytes_max` or SENDER_JSON_VALUES_MAX, long strings and large
 * details are truncated too. `events` is the dotted path of the list of events, which is no detail.
 * Returns false if the text is still too large. */
MUST_CHECK bool sender_body_repair(struct str text, size_t bytes_max, struct str events,
                                   struct arena *a, struct str *ret);
/* Returns the next string value of a member with this name at any depth, and advances *text past
 * it. Returns false at the end. The text need not be valid JSON. */
bool sender_body_next_value(struct str *text, const char *name, struct str *ret);
