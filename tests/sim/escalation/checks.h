/* The checkers for --escalation, and the queries that they use to examine a finished run.
 *
 * They follow the documentation, not the implementation. If the record is ambiguous, for example
 * about whether a request without a response arrived, they require only what is true in either
 * case. */
#pragma once

#include "tests/sim/escalation/escalation.h"

/* Allowed lateness of a page: 5 s for a takeover, 4 s of clock skew, and network latency. */
#define ESC_SLACK_MS (12 * MS_PER_S)
/* Recovery time after a node or link changes: a term of paging duty, a heartbeat and a round
 * trip. */
#define ESC_DUTY_MS (45 * MS_PER_S)
#define ESC_RESEND_MS MS_PER_MIN /* Interval at which Prometheus resends its alerts. */
/* Delay from a step that reached no user to the next step. */
#define ESC_FAILED_STEP_MS (30 * MS_PER_S)
#define ESC_REDIAL_MS (30 * MS_PER_S) /* Delay from a busy line to the second call. */

struct esc_incident {
    struct sim *s;
    const struct esc_plan *plan;
    const char *name;
    int site;
    unsigned edges, globals;
    int64_t fired_at, ended_at;         /* ended_at is when the alert resolves or the run ends. */
    int64_t received_at[SIM_NODES_MAX]; /* When each node stored the alert, or ESC_NEVER. */
    HISTORY(esc_page, pages);
    HISTORY(esc_action, actions);
};

void esc_check(struct sim *s);
void esc_check_due(const struct esc_incident *i);     /* Checks I13. */
void esc_check_answers(const struct esc_incident *i); /* Checks I15. */
void esc_check_acks(const struct esc_incident *i);
void esc_check_rules(const struct esc_incident *i);
void esc_check_silent(const struct esc_incident *i);
/* Replaces the other checkers with --inhibition. `incidents` is indexed by alert. */
void esc_check_inhibition(const struct esc_incident *incidents, size_t n);

/* Returns when the page's step ends at the latest. */
int64_t esc_step_ends_at(const struct esc_incident *i, const struct esc_page *p, int64_t t);
/* Returns the time since which a page from the global tier is overdue, or ESC_NEVER. */
int64_t esc_global_overdue(const struct esc_incident *i, int64_t t);

static inline double esc_seconds(int64_t ms)
{
    return (double)ms / MS_PER_S;
}

/* ---- Nodes and links (reachability.c) ---- */

unsigned esc_running(const struct esc_incident *i, unsigned nodes, int64_t t);
/* Returns the running edges of the site that reach a global node. */
unsigned esc_connected(const struct esc_incident *i, int64_t t);
/* Returns the last time up to t at which the site was connected. */
int64_t esc_last_connected(const struct esc_incident *i, int64_t t);
/* Returns whether the site is connected at time t, but only to nodes that cannot have received a
 * record of the page. */
bool esc_is_isolated_page(const struct esc_incident *i, const struct esc_page *p, int64_t t);
/* Returns the time of the last change up to t to the site's edges, the global nodes or their
 * links. */
int64_t esc_last_change(const struct esc_incident *i, int64_t t);
/* Returns when the first of the nodes received the alert, or ESC_NEVER. */
int64_t esc_received_at(const struct esc_incident *i, unsigned nodes);
/* Returns the time by which a change that the node `from` stored at time t must have been
 * replicated to all of the nodes. */
int64_t esc_known_at(const struct esc_incident *i, int from, int64_t t, unsigned nodes);

/* The reason for a page. After a failure, the global tier needs longer to continue a policy
 * (ESC_POLICY) than to send a requested page or continue a notification rule (ESC_REQUEST).
 * `on_site_silent: hold` pauses only the policy. */
enum esc_duty { ESC_POLICY, ESC_REQUEST };

/* Returns whether the global tier has had time to recover from the last node or link change, so
 * that it must page at time t. */
bool esc_must_page(const struct esc_incident *i, enum esc_duty duty, int64_t t);
/* Returns the deadline for a page that is due at `due` because of a change that `node` stored at
 * `stored_at`. Returns ESC_NEVER if the incident resolves or the run ends first. */
int64_t esc_deadline(const struct esc_incident *i, enum esc_duty duty, int node, int64_t stored_at,
                     int64_t due);

/* ---- Acknowledgements and steps (incident.c) ---- */

static inline bool esc_accepted(const struct esc_action *a)
{
    return a->status == 200 || a->status == 202;
}

static inline bool esc_may_apply(const struct esc_action *a, enum esc_verb verb)
{
    return a->verb == verb && (esc_accepted(a) || a->status == 0);
}

/* Returns whether p is the first page that an escalation step sends to one of its users. */
static inline bool esc_is_step(const struct esc_page *p)
{
    return p->user >= 0 && p->rule == 0 && !p->redial && !p->responder && !p->shift_change;
}

static inline bool esc_same_round(const struct esc_page *a, const struct esc_page *b)
{
    return a->restarts == b->restarts && a->phase == b->phase && a->round == b->round;
}

static inline bool esc_same_step(const struct esc_page *a, const struct esc_page *b)
{
    return esc_same_round(a, b) && a->step == b->step;
}

/* Returns the time by which the acknowledgement has definitely ended at all of the nodes. */
int64_t esc_ack_ended_at(const struct esc_incident *i, const struct esc_action *ack,
                         unsigned nodes);
/* Returns whether an acknowledgement other than `except` may be active at any time in [from,
 * to]. */
bool esc_may_be_acked(const struct esc_incident *i, int64_t from, int64_t to,
                      const struct esc_action *except);
/* Returns whether one of the users may have requested the action in [from, to]. */
bool esc_may_have_acted(const struct esc_incident *i, enum esc_verb verb, unsigned users,
                        int64_t from, int64_t to);
/* Returns the users whose acknowledgement may satisfy a request to add the responder. */
unsigned esc_answerers(const struct esc_incident *i, struct esc_target responder);

const struct esc_step *esc_step_of(const struct esc_incident *i, const struct esc_page *p);
unsigned esc_step_users(const struct esc_incident *i, const struct esc_step *step, int64_t from,
                        int64_t to);
/* Returns the last page up to t for which esc_is_step is true, or NULL. */
const struct esc_page *esc_last_step(const struct esc_incident *i, int64_t t);
/* Returns the page of the step that ended a policy with `on_exhausted: stop` by t, or NULL if the
 * policy has not ended or has to start again. */
const struct esc_page *esc_final_step(const struct esc_incident *i, int64_t t);
/* Returns whether the escalation for a silent site has finished its round of root's policy by time
 * t. */
bool esc_silent_round_ended(const struct esc_incident *i, int64_t t);
/* Returns when all running global nodes must know that the page failed, or ESC_NEVER. */
int64_t esc_failure_known_at(const struct esc_incident *i, const struct esc_page *p, int64_t t);
