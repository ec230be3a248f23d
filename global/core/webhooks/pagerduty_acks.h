/* What people do at PagerDuty comes back: an ack given there stops the pages here, under the name
 * that PagerDuty has for whoever gave it; a resolve does the same while alerts fire; an
 * unacknowledge, reopening it, or passing it on takes their acks back. PagerDuty tells it by its
 * webhooks (version 3), which have no login but a signature.
 *
 * A page is found by its key. The incident that an event of ours opens at PagerDuty may not have it
 * itself, but its alerts do: then PagerDuty's REST API is asked for them
 * (pagerduty_lookups.h). PagerDuty sends again what it gets a 5xx for,
 * and gives a subscription up after a few that it could not deliver: so what is none of our
 * business, and what would fail each time, is a 200. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics.h"
#include "common/core/schema/schema.h"

struct global;
struct pagerduty_acks;
struct pagerduty_said;

enum pagerduty_result { /* of a webhook */
                        PAGERDUTY_TAKEN,
                        PAGERDUTY_REPEATED,
                        PAGERDUTY_IGNORED, /* another event, or nobody in person did it */
                        PAGERDUTY_UNKNOWN, /* no page of an open incident */
                        PAGERDUTY_OLD,
                        PAGERDUTY_FAILED, /* to be sent again, or its lookup was given up */
                        PAGERDUTY_FORGED,
                        PAGERDUTY_RESULTS
};

struct pagerduty_acks *pagerduty_acks_new(void);
void pagerduty_acks_free(struct global *g);
/* Counts the outcome of a webhook for the metrics. */
void pagerduty_count(struct global *g, enum pagerduty_result result);

void pagerduty_hook(struct global *g, const struct engine_request *r, struct out *out);
void pagerduty_metrics(const struct global *g, struct metrics *m);

/* Applies the webhook to the page with this key. */
enum pagerduty_result pagerduty_apply(struct global *g, struct str key,
                                      const struct pagerduty_said *said, struct out *out);
