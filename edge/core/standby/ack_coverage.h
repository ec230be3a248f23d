/* Decides which alerts an acknowledgement covers on standby, and when the acknowledgement times
 * out.
 *
 * An acknowledgement at an edge covers the alerts that are firing there at that moment. An
 * acknowledgement at the global tier covers the alerts that the global node knew of. The site's
 * other edges receive both the time and the firing IDs of the covered alerts. An alert that
 * resolves and fires again stays covered according to the rules in
 * common/core/escalation/reopen.h. */
#pragma once

#include "common/base/now.h"

struct alert;
struct edge;
struct standby;
struct standby_incident;

/* Returns whether the incident's acknowledgement covers the alert. since_mono_ms is when this edge
 * first saw the alert firing. */
bool standby_ack_covers(struct standby_incident *i, const struct alert *a, int64_t since_mono_ms);
/* Makes a new acknowledgement cover the firing alerts. With `only_paged`, it leaves out those that
 * began after the last page. Returns whether it covers all of them. */
bool standby_ack_cover(const struct edge *e, struct standby_incident *i, bool only_paged,
                       struct now now);
/* Removes the incident's acknowledgement, so that no alert is covered. */
void standby_ack_clear(struct standby_incident *i);
/* Returns when the incident's acknowledgement times out, or TIME_NEVER. The timeout does not modify
 * the record. Each edge computes it instead, so that a peer's copy of the record cannot make the
 * acknowledgement active again. */
int64_t standby_ack_ends_mono(const struct standby_incident *i);
/* Returns whether the escalation must restart at the first step, because the acknowledgement has
 * timed out and no edge has taken a step since. */
bool standby_is_restarting(const struct standby_incident *i);
/* Returns the timeout for a new acknowledgement of the incident, or 0 if it has none. */
int64_t standby_ack_timeout_ms(const struct edge *e, const struct standby *s, const char *id);
/* Makes the incident's acknowledgement end with the global tier's snooze, if one applies to it. */
void standby_ack_follow_global_snooze(const struct standby *s, struct standby_incident *i);
