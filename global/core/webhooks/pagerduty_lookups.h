/* PagerDuty webhooks whose page has to be looked up in PagerDuty's REST API.
 *
 * Such a webhook is stored and answered with 202, because PagerDuty waits only 5 seconds and delays
 * all further webhooks after an error. The lookups then run a few at a time and are retried. Those
 * of one PagerDuty incident run in the order of arrival, so an unacknowledge cannot overtake its
 * acknowledgement. */
#pragma once

#include "common/base/str.h"

#define PAGERDUTY_ROW_PREFIX "pagerduty/" /* of a key of GLOBAL_ROW_META */
#define PAGERDUTY_LOOKUPS_MAX 5000

struct engine_delivery;
struct global;
struct json_object;
struct out;
struct pagerduty_lookups;
struct pagerduty_said;

struct pagerduty_lookups *pagerduty_lookups_new(void);
void pagerduty_lookups_free(struct global *g);

/* Returns false if PAGERDUTY_LOOKUPS_MAX webhooks are waiting. */
bool pagerduty_lookup_add(struct global *g, const struct pagerduty_said *said, struct out *out);
bool pagerduty_lookup_restore(struct global *g, struct str row_key, struct json_object *row);
size_t pagerduty_lookup_count(const struct global *g);
/* Starts the lookups that are due, and returns the next wake-up (mono). */
int64_t pagerduty_lookups_step(struct global *g, struct out *out);

/* False: it is no answer of the REST API. */
bool pagerduty_delivered(struct global *g, const struct engine_delivery *d, struct out *out);
