/* Owns the queue of PagerDuty webhooks whose page must be looked up in PagerDuty's REST API.
 *
 * Such a webhook is stored in the database and answered with 202, because PagerDuty waits only 5
 * seconds for a response and delays all further webhooks after an error. The lookups then run a few
 * at a time and are retried if they fail. Lookups for the same PagerDuty incident run in order of
 * arrival, so an unacknowledge cannot overtake the acknowledgement that it revokes. */
#pragma once

#include "common/base/str.h"

/* Key prefix of the GLOBAL_ROW_META rows that store queued webhooks. */
#define PAGERDUTY_ROW_PREFIX "pagerduty/"
#define PAGERDUTY_LOOKUPS_MAX 5000

struct engine_delivery;
struct global;
struct json_view;
struct out;
struct pagerduty_lookups;
struct pagerduty_event;

struct pagerduty_lookups *pagerduty_lookups_new(void);
void pagerduty_lookups_free(struct global *g);

/* Queues and stores a webhook for lookup. Returns false if PAGERDUTY_LOOKUPS_MAX webhooks are
 * already queued. */
bool pagerduty_lookup_add(struct global *g, const struct pagerduty_event *event, struct out *out);
bool pagerduty_lookup_restore(struct global *g, struct str row_key, const struct json_view *row);
size_t pagerduty_lookup_count(const struct global *g);
/* Starts the lookups that are due. Returns the next wake-up time on the monotonic clock. */
int64_t pagerduty_lookups_step(struct global *g, struct out *out);

/* Handles the result of an outgoing request. Returns false if the request does not belong to a
 * lookup. */
bool pagerduty_lookup_on_response(struct global *g, const struct engine_delivery *d,
                                  struct out *out);
