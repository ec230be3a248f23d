/* A token carries the firings that the view of a link listed, so that an answer from that view can
 * cover them at any node (M3). It is safe in URLs and JSON strings. It is not signed, so its reader
 * must apply it only to firings that it knows. */
#pragma once

#include "common/core/escalation/firing_set.h"

/* The token must fit into a request line. */
#define FIRING_TOKEN_MAX 4000

/* Returns "" if the set is empty or too large. */
struct str firing_token_write(struct arena *a, const struct firing_set *s);
/* Fills the empty set, which stays empty if the token is malformed. */
void firing_token_read(struct str token, struct firing_set *ret);
