/* Runs the escalation policy: computes an incident's next step, and claims that step when it is
 * due. A claim is the record that this node sends the step's pages. This module maintains the
 * incident's position in the policy.
 *
 * The next step is always computed from the incident's current state and is never queued. An
 * acknowledgement or a resolve therefore leaves no timer behind that could still page.
 *
 * A node may claim a step only if it has paging duty for a site where the incident is firing. If
 * several nodes qualify, the one with the highest rendezvous weight for the incident goes first.
 * Another node takes over if it has seen no claim TAKEOVER_MS after the step was due. Paging duty
 * is not required for incidents about tocsin itself (health/system_incidents.c) or at unreachable
 * sites (unreachable_sites.h). */
#pragma once

#include "common/core/escalation/decide.h"
#include "global/core/incident/incident.h"

#define TAKEOVER_MS 5000
#define DUTY_RECHECK_MS 500

/* Minimum time for which pages are retried after the last step of a policy that stops. The step's
 * delay applies instead if it is longer. */
#define FINAL_RETRY_MS MS_PER_H

struct escalate_state;
struct global;
struct policy;
struct team;

struct escalation_counts {
    uint64_t claims, takeovers, terminal, new_alerts_laps, empty_rounds;
};

struct escalate_state *escalate_state_new(void);
const struct escalation_counts *escalation_counts(const struct global *g);

/* Returns the result of `decide`, postponed by this node's waits for inhibiting incidents and for
 * unreachable sites. Unless `ret_paused` is NULL, it is set to why the step waits for a site, or to
 * NULL. */
struct decision escalate_decide(const struct global *g, const struct incident *i,
                                const char **ret_paused);
/* Returns the next step and the time at which it is due. For an acknowledged incident, a step is
 * due only if there are new alerts that no acknowledgement covers, and that step starts a new
 * lap. */
struct next_step escalate_next(const struct global *g, const struct incident *i);
/* Returns the step that follows the current one if the incident stays unacknowledged. */
struct next_step escalate_after(const struct global *g, const struct incident *i);
/* Restarts the policy at step 1, because an acknowledgement has ended. Any node may call this, and
 * the paging node then claims the step. Initial steps that page only the user `skip` are
 * skipped. */
void escalate_restart(struct global *g, struct incident *i, struct str skip);
/* Returns the step at which such a restart begins. */
struct position escalate_restart_position(const struct global *g, const struct incident *i,
                                          struct str skip);
bool escalate_is_restarting(const struct incident *i);
/* Returns whether the current step is about to be repeated, or its firings have ended. */
bool escalate_step_is_interrupted(const struct incident *i);
/* Returns the index of the position's step in the current policy, which may have fewer steps. */
size_t escalate_step_index(const struct global *g, const struct incident *i,
                           const struct position *at);
/* Returns whether a person has requested the next step, either by escalating or through another
 * action such as unacknowledging or reassigning. */
bool escalate_is_requested(const struct incident *i);
/* Returns the policy that runs in a phase. It belongs to the team that escalate_team returns, which
 * is the owning team in phase 0 and the root team in phase 1. */
const struct policy *escalate_policy(const struct global *g, const struct incident *i,
                                     unsigned phase);
const struct team *escalate_team(const struct global *g, const struct incident *i, unsigned phase);

/* Returns whether the policy ended so long ago that pages that are still failing should no longer
 * be retried. */
bool escalate_retries_expired(const struct global *g, const struct incident *i);

void escalate_schedule(struct global *g, struct incident *i);
/* Handles the timer that escalate_schedule has set for the incident. */
void escalate_fire(struct global *g, struct incident *i, struct out *out);
/* Resets the position, so that the next step is the first step of the owning team's policy, in a
 * new round. The lap and the list of notified recipients do not change. */
void escalate_reset_position(struct global *g, struct incident *i, struct out *out);
/* Works like escalate_reset_position, but also starts a new lap and forgets who has been notified.
 */
void escalate_begin_lap(struct global *g, struct incident *i, struct out *out);
/* Handles changes between steps. Pages added responders, reacts to undelivered pages and shift
 * changes, and records whether the policy has ended. Also pages again if the severity has risen or
 * the number of affected sites has crossed a threshold. */
void escalate_review(struct global *g, struct incident *i, struct out *out);

void incident_adopt_step(struct global *g, struct incident *i, struct position at,
                         int64_t step_wall_ms);
