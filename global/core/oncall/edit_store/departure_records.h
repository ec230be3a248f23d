/* The records with which the table of edits remembers that a user has left. See
 * docs/formats/edits.md. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

/* Counts the departure, and makes each edit of the user wait for a confirmation. */
void departure_record(struct global *g, struct str user, struct out *out);
/* Returns 0 if no user of this name has left, and otherwise a number that grows with each one. */
uint64_t departure_count(const struct global *g, struct str user, struct arena *a);
