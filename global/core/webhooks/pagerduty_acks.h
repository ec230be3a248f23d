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
struct incident;

struct pagerduty_acks_config {
    struct str_list secrets; /* none: there are no webhooks */
    struct str api_key, api_url;
};
extern const struct config_section pagerduty_acks_section;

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

struct pagerduty_lookup;

struct pagerduty_acks {
    struct {
        struct pagerduty_lookup *v; /* in the order of arrival */
        size_t n, cap;
    } lookups;
    size_t running; /* requests to the REST API */
    uint64_t last_seq;
    int64_t look_mono_ms;         /* no lookup can start before this */
    int64_t paused_until_mono_ms; /* after a 429 */
    uint64_t results[PAGERDUTY_RESULTS];
};

void pagerduty_hook(struct global *g, const struct engine_request *r, struct out *out);
/* False: it is no answer of the REST API. */
bool pagerduty_delivered(struct global *g, const struct engine_delivery *d, struct out *out);
/* Whether the incident is acknowledged because a person resolved this page in PagerDuty. Released
 * nodes record such a page as NOTICE_RESOLVED. */
bool pagerduty_was_resolved_there(const struct incident *i, struct str key);
void pagerduty_clear(struct global *g);
void pagerduty_metrics(const struct global *g, struct metrics *m);
