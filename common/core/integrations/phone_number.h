/* Phone numbers as people write them, and as services want them. */
#pragma once

#include "common/base/arena.h"

/* "+49 (0)171 555-01 00" and "0049 171 5550100" are +491715550100 (E.164). A number without its
 * country keeps its digits; what is none at all (a sender's name, "whatsapp:+49…") is trimmed. */
struct str phone_number(struct str written, struct arena *a);
/* Why the text cannot be dialed, as the predicate of a sentence about it, or NULL if it can. */
const char *phone_number_error(struct str written, struct arena *a);
