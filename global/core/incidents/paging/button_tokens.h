/* Creates and verifies the token that the buttons of a message send back. All nodes that share the
 * cluster secret accept the same tokens.
 *
 * A token names an incident or a digest, and records the incident's epoch. The epoch rises whenever
 * an acknowledgement ends or the policy starts again, which invalidates the buttons of all earlier
 * messages. It is derived from stored and replicated state, and does not depend on a clock. The
 * epochs for a digest are in the digest records of its incidents. */
#pragma once

#include "common/core/notify/outbox.h"

#define BUTTON_LIFETIME_MS (7 * MS_PER_DAY)

struct global;
struct incident;

struct button_token {
    struct str subject; /* The ID of the incident or digest. */
    unsigned epoch;
    int64_t sent_wall_ms;
};

unsigned incident_button_epoch(const struct incident *i);

/* Returns the buttons for call->notice, which is about `i` or is a digest that contains it. */
struct message_buttons buttons_for_message(const struct global *g, const struct incident *i,
                                           const struct receiver_integration *to,
                                           const struct integration_call *call);
/* Verifies a token's signature. `holder` is the user to whom the token was issued, or "" if the
 * service identifies the user. *ret borrows from `text`. */
MUST_CHECK bool button_token_read(const struct global *g, struct str text, struct str holder,
                                  struct arena *a, struct button_token *ret);
