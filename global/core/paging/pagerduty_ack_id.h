/* The IDs of acknowledgements that were given in PagerDuty. An ID starts with a hash of the page
 * and ends with a hash of the webhook event. */
#pragma once

#include "common/base/str.h"

#define PAGERDUTY_ACK_PREFIX_N 11 /* pd-, and what stands for the page */
#define PAGERDUTY_RESOLVED_THERE "resolved at PagerDuty"

struct incident;

void pagerduty_ack_id(struct str key, const char *event, char ret[PAGERDUTY_ACK_PREFIX_N + 17]);

/* Whether the incident is acknowledged because a person resolved this page in PagerDuty. Released
 * nodes record such a page as NOTICE_RESOLVED. */
bool pagerduty_was_resolved_there(const struct incident *i, struct str key);
