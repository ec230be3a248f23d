/* Reacts to pages that did not reach their recipient. The person's next contact method is used
 * immediately, a busy line is called once more, and a step that reached no one does not wait for
 * its full delay. These decisions are based on the delivery records in deliveries.h. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#include <stdbool.h>

#define REDIAL_SUFFIX ":redial" /* Added to the page reason of the second call to a busy line. */
#define REDIAL_AFTER_MS (30 * MS_PER_S)

struct global;
struct incident;
struct out;

/* A provider's report that a page was not delivered. */
struct undelivered {
    char incident[25]; /* ID of the incident, or of the digest that carried several pages. */
    char target[257], reason[65]; /* Target and reason of the page's mark. */
    char page[33];                /* The page's deduplication key. */
    char why[161];
    bool rang; /* The call was placed. Only older releases read this field. */
    bool busy;
};

/* Records a report of an undelivered page, which either this node or another node has received. */
void undelivered_record(struct global *g, const struct undelivered *u, struct out *out);
/* Reacts to each recorded delivery failure that no node has handled yet. Only the paging node
 * reacts. */
void undelivered_review(struct global *g, struct incident *i, struct out *out);
/* Returns whether every contact method that the current step could try has failed. */
bool step_reached_nobody(const struct global *g, const struct incident *i);
/* Returns whether the current round has reached someone. An outdated delivery (deliveries.h) still
 * counts until the current step has failed, so that the page that replaces it has time to
 * arrive. */
bool round_reached_someone(const struct global *g, const struct incident *i);
/* Makes the person's next contact method due after a page has failed, unless another method that
 * can wake them is already in use. Does nothing for a shared receiver. */
void person_use_next_method(struct global *g, struct incident *i, struct str target,
                            struct str reason);
/* Notifies the user in another way after a call was skipped because the incident has low urgency.
 * It may move the incident's marks. */
void person_avoid_call(struct global *g, struct incident *i, struct str target, struct str reason);
