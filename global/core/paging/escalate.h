/* Escalation: what is due next is a function of the incident's state, so an ack or a resolve leaves
 * nothing behind that could still fire. Only the node that holds paging duty for a live member's
 * site claims a step; of several, the one with the highest rendezvous weight for the incident; the
 * next takes over TAKEOVER_MS after due if it has seen no claim. Incidents about tocsin itself
 * (system.c) need no duty. */
#pragma once

#include "global/core/incident/incident.h"

#define TAKEOVER_MS 5000
#define DUTY_RECHECK_MS 500
#define FAILED_STEP_DELAY_MS \
    (30 * MS_PER_S) /* all targets of a step refused finally: do not wait its whole delay */

#define OWED_LAST_MS MS_PER_H /* after the last step of a policy that stops, or its whole delay */

struct escalate_state;
struct global;
struct policy;
struct team;

struct next_step {
    bool exists;
    const char *terminal; /* when it does not: the reason to record */
    const char *paused;   /* escalate_next only: why it waits for a site to reconnect, or NULL */
    struct position at;
    int64_t delay_ms;    /* after the present one */
    int64_t due_mono_ms; /* escalate_next only; TIME_NEVER: nobody is to be paged */
};

struct escalation_counts {
    uint64_t claims, takeovers, terminal, new_alerts_laps, in_vain;
};

struct escalate_state *escalate_state_new(void);
void escalate_state_free(struct global *g);
const struct escalation_counts *escalation_counts(const struct global *g);

/* For what is new in an acknowledged incident the policy begins anew. */
struct next_step escalate_next(const struct global *g, const struct incident *i);
/* What follows the present step while nobody has acknowledged. */
struct next_step escalate_after(const struct global *g, const struct incident *i);
/* Starts the policy again at step 1, because an acknowledgement has ended. Any node may call this,
 * and the paging node claims the step. Leading steps that page only the user `skip` are skipped. */
void escalate_restart(struct global *g, struct incident *i, struct str skip);
bool escalate_is_restarting(const struct incident *i);
/* Returns when the incident's acknowledgements time out, or TIME_NEVER. */
int64_t escalate_ack_ends_mono(const struct global *g, const struct incident *i);
/* Returns whether a person has asked for the next step, directly or by another action. */
bool escalate_is_requested(const struct incident *i);
/* The policy and team that the phase goes by. */
const struct policy *escalate_policy(const struct global *g, const struct incident *i,
                                     unsigned phase);
const struct team *escalate_team(const struct global *g, const struct incident *i, unsigned phase);

/* Has the policy ended long ago? What nobody has accepted since is not tried for ever. */
bool escalate_is_long_over(const struct global *g, const struct incident *i);

void escalate_schedule(struct global *g, struct incident *i);
void escalate_fire(struct global *g, struct incident *i,
                   struct out *out); /* its wake-up has come */
/* The next step is the policy's first one, under a round of its own. */
void escalate_begin_anew(struct global *g, struct incident *i, struct out *out);
/* … and for the whole incident, as if nobody had been notified. */
void escalate_begin_lap(struct global *g, struct incident *i, struct out *out);
/* What has changed but for the steps: whether the policy has ended, and who is owed a
 * page for a higher severity or a crossed threshold of sites. */
void escalate_review(struct global *g, struct incident *i, struct out *out);

void incident_adopt_step(struct global *g, struct incident *i, struct position at,
                         int64_t step_wall_ms);
