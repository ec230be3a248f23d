/* Paces the requests to each provider account. All outboxes of a node share one pacer.
 *
 * For each account, the pacer keeps the time at which the provider will have processed the requests
 * sent so far. A page may be sent while that backlog is shorter than the account's burst. Other
 * messages may use only half of the burst, so they are not sent while any page is waiting. */
#pragma once

#include "common/base/now.h"
#include "common/core/receivers/message_limits.h"

struct pacer { /* A zeroed struct is empty. */
    struct paced_account *accounts;
    int64_t purged_mono_ms;
};

void pacer_clear(struct pacer *p);
/* Returns the earliest time for the next request to `recipient` (mono). It may be in the past. */
int64_t pacer_next_ms(const struct pacer *p, const struct account_rate *rate, struct str recipient,
                      bool is_page);
void pacer_count_request(struct pacer *p, const struct account_rate *rate, struct str recipient,
                         struct now now);
/* Holds the account's messages other than pages for `wait_ms`. They then resume without a burst. */
void pacer_hold(struct pacer *p, const struct account_rate *rate, struct str recipient,
                int64_t wait_ms, struct now now);
