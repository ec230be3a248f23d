/* What follows when a page reaches nobody. The person's next contact method is used immediately, a
 * busy line is called once more, and a step that reached nobody does not wait for its full delay.
 * The facts that this is based on are in deliveries.h. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#include <stdbool.h>

#define REDIAL ":redial" /* part of the reason of the second call to a busy line */
#define REDIAL_AFTER_MS (30 * MS_PER_S)

struct global;
struct incident;
struct out;

/* A provider's report that a page reached nobody. */
struct undelivered {
    char incident[25];
    char target[257], reason[65]; /* as a mark's */
    char page[33];                /* its key */
    char why[161];
    bool rang; /* the call was placed; only nodes of older releases read this */
    bool busy;
};

/* Records a report, whether it arrived at this node or at another. */
void undelivered_take(struct global *g, const struct undelivered *u, struct out *out);
/* At the paging node, reacts to each recorded failure that no node has reacted to yet. */
void undelivered_review(struct global *g, struct incident *i, struct out *out);
/* True if every contact method that the current step could try has failed. */
bool step_reached_nobody(const struct global *g, const struct incident *i);
/* True if the current round has reached someone. An outdated delivery counts only until the current
 * step has failed, so that the page that replaces it has time to arrive. */
bool round_reached_someone(const struct global *g, const struct incident *i);
/* After a failed page, makes the person's next contact method due, unless another method that can
 * wake them is already in use. It does nothing for a shared receiver. */
void person_hurry(struct global *g, struct incident *i, struct str target, struct str reason);
