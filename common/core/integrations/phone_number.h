/* Validates phone numbers and converts them from the ways people write them to the format that
 * services expect. */
#pragma once

#include "common/base/arena.h"

/* Normalizes a phone number to E.164. For example, "+49 (0)171 555-01 00" and "0049 171 5550100"
 * both become +491715550100. A number without a country code is reduced to its digits. A string
 * that is not a number, such as a sender name or "whatsapp:+49…", is only trimmed. */
struct str phone_number(struct str written, struct arena *a);
/* Returns NULL if the number can be dialed. Otherwise returns the reason as a phrase without a
 * subject, such as "has more than 15 digits". */
const char *phone_number_error(struct str written, struct arena *a);
/* Returns the normalized number without its "+", which some gateways omit. */
struct str phone_number_digits(struct str written, struct arena *a);
/* Returns whether both strings name the same phone. An empty string matches nothing. */
bool phone_numbers_match(struct str x, struct str y, struct arena *a);
