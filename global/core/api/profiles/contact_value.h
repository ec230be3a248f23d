/* Validates the value that a user enters for a contact. Templates may insert a contact into a URL,
 * a header or JSON without escaping it, so a value has none of the characters that separate fields
 * there. */
#pragma once

#include "global/core/api/profiles/contact_usage.h"

#define CONTACT_VALUE_MAX 254

/* Returns the normalized value, or an error for the user. */
MUST_CHECK int contact_value_parse(const struct profiles_config *allowed, enum contact_kind kind,
                                   struct str text, struct arena *a, struct str *ret,
                                   struct err *err);
/* Returns whether two values are spellings of the same address. */
bool contact_values_match(struct str x, struct str y, struct arena *a);
/* Returns whether anyone but `user` has the value. Replies are matched with all of a user's
 * contacts, so the key does not matter. */
bool contact_value_is_taken(const struct global_config *c, struct str user, struct str value);
