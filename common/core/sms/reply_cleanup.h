/* Rewrites the ways in which people copy a gateway's code to the form that reply.h parses. Only
 * codes with the gateway's own prefix count, because a reply such as "code 12345678" would
 * otherwise look like another tier's code and get no response. */
#pragma once

#include "common/base/arena.h"

/* Turns "G 1234-5678" into "G12345678". */
struct str sms_join_code(struct str text, struct str prefix, struct arena *a);
