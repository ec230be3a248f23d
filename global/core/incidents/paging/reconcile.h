/* The reconciler. It asks `decide` what is owed, records the facts that this node may record, and
 * brings the outboxes (pages.h and followups.h) in line with them. Nothing is queued in between, so
 * an acknowledgement or a resolve leaves no timer behind that could still page.
 *
 * A claim is the record that this node sends a step's pages. A node may claim a step only if it has
 * paging duty for a site where the incident is firing. If several nodes qualify, the one with the
 * highest rendezvous weight for the incident goes first. Another node takes over if it has seen no
 * claim TAKEOVER_MS after the step was due. Paging duty is not required for system incidents
 * (incidents/record/system_alert.h) or at unreachable sites (unreachable_sites.h). */
#pragma once

#include "global/core/incidents/paging/effects.h"

#define TAKEOVER_MS 5000
#define DUTY_RECHECK_MS 500

/* Minimum time for which pages are retried after the last step of a policy that stops. The step's
 * delay applies instead if it is longer. */
#define FINAL_RETRY_MS MS_PER_H

struct reconciler;

struct reconciler *reconciler_new(void);

/* Reviews the incident after any change, and sets the timer for its next wake-up. */
void reconcile(struct global *g, struct incident *i, struct out *out);
/* Only records the facts of these rules. If there are any, a full review follows. */
void reconcile_facts(struct global *g, struct incident *i, unsigned rules, struct out *out);
void reconcile_schedule(struct global *g, struct incident *i);
/* Handles the incident's timer. It ends the answers or claims the next step if that is due. */
void reconcile_wake_up(struct global *g, struct incident *i, struct out *out);
/* Triggers the reviews of incidents whose pages were left to another node. */
void reconciler_tick(struct global *g);
int64_t reconciler_next_ms(const struct global *g);

/* Returns the earliest time for the next step, or 0. After an outage, the grant of paging duty can
 * overtake the edges' backlog, which may resolve the incident. */
int64_t incident_backlog_mono(const struct global *g, const struct incident *i);
/* Sets the timers for a step that was claimed by another node or before a restart. */
void incident_adopt_step(struct global *g, struct incident *i);
/* Returns whether the policy ended so long ago that pages that are still failing should no longer
 * be retried. */
bool incident_retries_expired(const struct global *g, const struct incident *i);
