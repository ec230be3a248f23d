/* Handles PagerDuty's v3 webhooks, so that actions in PagerDuty also take effect in tocsin.
 * Webhooks are authenticated by their signature instead of a login.
 *
 * An acknowledgement in PagerDuty acknowledges the incident here, under the user's PagerDuty name.
 * A resolve in PagerDuty also counts as an acknowledgement while alerts are still firing.
 * Unacknowledging, reopening or reassigning the PagerDuty incident revokes the acknowledgements
 * that came from it.
 *
 * A webhook is matched to a page by the page's deduplication key. The key is sometimes set only on
 * the alerts of the PagerDuty incident, and is then fetched from PagerDuty's REST API
 * (pagerduty_lookups.h).
 *
 * PagerDuty retries a webhook after a 5xx response, and disables the subscription after several
 * failed deliveries. Valid, signed webhooks therefore get a 200 even if they are unrelated to
 * tocsin or too old to apply. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/schema/schema.h"

#define PAGERDUTY_WEBHOOK_BYTES_MAX KIB(512) /* PagerDuty sends at most 256 KB. */

struct global;
struct pagerduty_acks;
struct pagerduty_event;

/* The outcome of processing a webhook. */
enum pagerduty_result {
    PAGERDUTY_APPLIED,
    PAGERDUTY_REPEATED,
    /* An irrelevant event type, or an acknowledgement or resolve that no person made. */
    PAGERDUTY_IGNORED,
    PAGERDUTY_UNKNOWN, /* The webhook matches no page of an open incident. */
    PAGERDUTY_OLD,
    /* PagerDuty must retry the webhook, or its REST API lookup was
     * abandoned. */
    PAGERDUTY_FAILED,
    PAGERDUTY_FORGED,
    PAGERDUTY_RESULTS
};

struct pagerduty_acks *pagerduty_acks_new(void);
void pagerduty_acks_free(struct global *g);
/* Counts the outcome of a webhook for the metrics. */
void pagerduty_count(struct global *g, enum pagerduty_result result);

void pagerduty_webhook_post(struct global *g, const struct engine_request *r, struct out *out);
void pagerduty_metrics(const struct global *g, struct metrics *m);

/* Applies the event to the incident that has a page with this deduplication key. */
enum pagerduty_result pagerduty_apply(struct global *g, struct str key,
                                      const struct pagerduty_event *event, struct out *out);
