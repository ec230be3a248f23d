/* Computes an incident's next escalation step and its due time. This header has the functions that
 * only escalate.c needs, and escalate.h has the others. */
#pragma once

#include "global/core/paging/escalate.h"

/* Returns whether every step of the round that has just finished had no one to page. */
bool escalate_round_found_nobody(const struct incident *i, const struct policy *p);
/* Returns when the acknowledgements from before the incident reopened expire, or TIME_NEVER. */
int64_t escalate_reopened_ack_expiry_mono(const struct global *g, const struct incident *i);
bool escalate_is_last_silent_round(const struct global *g, const struct incident *i,
                                   const struct position *at);
/* Returns the unanswered assignment that was made during the current step, or NULL. */
const struct incident_action *escalate_assignment(const struct incident *i);
