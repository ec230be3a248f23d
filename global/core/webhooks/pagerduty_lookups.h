/* PagerDuty webhooks whose page has to be looked up in PagerDuty's REST API.
 *
 * Such a webhook is stored and answered with 202, because PagerDuty waits only 5 seconds and delays
 * all further webhooks after an error. The lookups then run a few at a time and are retried. Those
 * of one PagerDuty incident run in the order of arrival, so an unacknowledge cannot overtake its
 * acknowledgement. */
#pragma once

#include "global/core/webhooks/pagerduty_acks.h"
#include "global/core/webhooks/pagerduty_event.h"

#define PAGERDUTY_ROW_PREFIX "pagerduty/" /* of a key of GLOBAL_ROW_META */
#define PAGERDUTY_LOOKUPS_MAX 5000

/* Returns false if PAGERDUTY_LOOKUPS_MAX webhooks are waiting. */
bool pagerduty_lookup_add(struct global *g, const struct pagerduty_said *said, struct out *out);
bool pagerduty_lookup_restore(struct global *g, struct str row_key, struct json_object *row);
/* Starts the lookups that are due, and returns the next wake-up (mono). */
int64_t pagerduty_lookups_step(struct global *g, struct out *out);

/* Applies the webhook to the page with this key. Defined in pagerduty_acks.c. */
enum pagerduty_result pagerduty_apply(struct global *g, struct str key,
                                      const struct pagerduty_said *said, struct out *out);
