/* Builds the IDs of acknowledgements that were given in PagerDuty. An ID starts with a hash of the
 * page's key and ends with a hash of the webhook event. */
#pragma once

#include "common/base/str.h"

#define PAGERDUTY_ACK_PREFIX_N 11 /* Length of "pd-" plus the hash of the page's key. */
#define PAGERDUTY_RESOLVED_COMMENT "resolved at PagerDuty"

struct incident;

void pagerduty_ack_id(struct str key, const char *event, char ret[PAGERDUTY_ACK_PREFIX_N + 17]);

/* Returns whether the incident is acknowledged because a person resolved this page in PagerDuty. */
bool pagerduty_page_was_resolved(const struct incident *i, struct str key);
