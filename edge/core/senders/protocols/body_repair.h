/* Salvages a request that the strict JSON parser would reject because of its details. */
#pragma once

#include "common/base/arena.h"
#include "common/base/str.h"

/* Returns the text with NaN and Infinity quoted, control characters in strings escaped, and values
 * that are nested too deeply replaced by an ellipsis. With `shorten`, long strings and large
 * details are truncated too. Other errors are left for the parser to report. */
struct str sender_body_repair(struct str text, bool shorten, struct arena *a);
/* Returns the next string value of a member with this name at any depth, and advances *text past
 * it. Returns false at the end. The text need not be valid JSON. */
bool sender_body_next_value(struct str *text, const char *name, struct str *ret);
