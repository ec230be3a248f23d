/* Derives an incident's pages and follow-ups from its facts, by the rules in
 * docs/guarantees/rules.md.
 *
 * Every function here is pure, and knows nothing of nodes, leases, clocks or the order in which
 * facts arrived. `decide` returns the state and the next wake-up. The decide_* functions return the
 * new facts and the messages owed, so that a caller computes only the part that it needs.
 *
 * A run is one escalation through the policy. */
#pragma once

#include "common/core/escalation/decide/input.h"
#include "common/core/escalation/facts/new_fact.h"

#define NOT_DUE INT64_MAX
/* Replaces a longer step delay if the step reached no one, because no response can come. */
#define FAILED_STEP_DELAY_MS (30 * MS_PER_S)
/* M2: the wait before a run for new firings, and the doubling interval between such runs. */
#define NEW_ALERTS_WAIT_MS (30 * MS_PER_S)
#define NEW_ALERTS_INTERVAL_MS (5 * MS_PER_MIN)
#define NEW_ALERTS_INTERVAL_MAX_MS (60 * MS_PER_MIN)
/* M2: an alert that has fired for this long without a certain gap does not wait for the spacing. */
#define LASTING_FIRING_MS (4 * MS_PER_MIN)
/* M2: alerts that resolve or are silenced together are reported one by one, and the last of them
 * must not page as an unnamed firing. */
#define ONLY_UNNAMED_WAIT_MS (3 * MS_PER_S)

/* R9: a step's delay starts with its first attempt, but at most this long after the step. */
#define FIRST_TRY_MAX_MS (65 * MS_PER_S)
#define REDIAL_AFTER_MS (30 * MS_PER_S)
/* How long NOTICE_REOPENED is delayed, so that a page can take its place. */
#define REOPENED_NOTICE_WAIT_MS (30 * MS_PER_S)

/* ---- the state and the next wake-up ---- */

enum step_cause {
    CAUSE_POLICY,   /* The policy begins or continues. */
    CAUSE_ASSIGNED, /* A run begins with the assignee. The request sends that page. */
    /* These causes begin a run after an answer or a finished run. */
    CAUSE_ANSWER_ENDED,
    CAUSE_UNCOVERED_FIRING,
    CAUSE_UNNAMED_FIRING,
    /* These causes replace the current run. */
    CAUSE_ASSIGNEE_REMOVED,
    CAUSE_FIRED_AGAIN,
    CAUSE_FIRING_IN_PAUSE,
    CAUSE_LONG_PAUSE,
    CAUSE_URGENCY,
    CAUSE_SUPPORT_HOURS,
    /* These causes repeat the current step. */
    CAUSE_UNTRIED,
    CAUSE_RESUMED,
    CAUSE_REPORTED_RESOLVED,
};

enum run_end { RUN_CONTINUES, RUN_STOPS, RUN_STOPS_AT_LOW_URGENCY };

struct next_step {
    bool exists;
    enum run_end end; /* Why no step exists. */
    enum step_cause cause;
    struct position at;
    int64_t delay_ms;    /* The time between the current step and this step. */
    int64_t due_mono_ms; /* NOT_DUE if no page is owed. Only `decide` sets it. */
};

/* Why the next step waits until a site is reachable again. */
enum run_pause { NOT_PAUSED, PAUSED_BY_RULE, PAUSED_AFTER_ROOT_ROUND };

struct decision {
    struct next_step next;
    enum run_pause pause;
    int64_t wake_ms; /* The earliest of the times in this structure. */
    /* When the answers time out or the snooze ends, and when they end because the incident is
     * firing again (R6). Each may be NOT_DUE. */
    int64_t answers_expire_ms, answers_outlived_ms;
    /* When unnamed firings get a page ahead of the next step (M2), or NOT_DUE. */
    int64_t unnamed_page_ms;
};

struct decision decide(const struct decide_input *in);

/* Returns the step that follows the current one if nothing interrupts the run. */
struct next_step decide_successor(const struct decide_input *in);
/* Returns the first step after the answers have ended. `skip` is the user who ended them, or "". */
struct position decide_restart(const struct decide_input *in, const char *skip);
/* Returns the step that is taken instead of `next` if the user escalates. That is `next` itself if
 * no remaining step pages anyone else. */
struct position decide_escalation(const struct decide_input *in, struct position next,
                                  const char *user);
/* Returns the interval that follows the given number of runs for new firings. */
int64_t decide_spacing_ms(unsigned runs);

/* Returns the time from the beginning of the step until its delay starts (R9). */
int64_t decide_first_try_ms(const struct decide_input *in);
/* Returns whether the current step's delay was still running at that time. */
bool decide_step_was_running(const struct decide_input *in, int64_t ms);
/* Returns whether the policy must start again after the configuration has changed the team. */
bool decide_new_team_restarts(const struct decide_input *in);

/* ---- new facts ---- */

/* The rules that add facts between steps, in the order of their precedence. */
enum decide_rule {
    RULE_MISSED_ANSWER, /* A request ends an earlier answer that its node did not have. */
    RULE_REMOVED_USER,
    RULE_REQUEST_ANSWERED,
    RULE_REQUEST_CANCELS,
    RULE_REMINDERS,
    RULE_REJECTED_PAGE,
    RULE_REQUEST_PAGES,
    RULE_UNDELIVERED_PAGE,
    RULE_SUCCESSORS,
    RULE_REPLACED_RECIPIENT,
    RULE_OFF_CALL,
    RULE_REMOVED_RECEIVER,
    RULE_SEVERITY,
    RULE_THRESHOLD,
    RULE_ANSWERS_OUTLIVED,
    RULE_ANSWERS_EXPIRED,
    RULE_UNNAMED_FIRINGS,
    RULE_STEP, /* Only decide_step applies it. */
};

#define RULE_BIT(rule) (1U << (rule))
/* These rules cause pages, so only one sender should record their facts. */
#define RULES_THAT_PAGE \
    (RULE_BIT(RULE_REQUEST_PAGES) | RULE_BIT(RULE_UNDELIVERED_PAGE) | RULE_BIT(RULE_SUCCESSORS) | \
     RULE_BIT(RULE_REPLACED_RECIPIENT) | RULE_BIT(RULE_REMOVED_RECEIVER) | \
     RULE_BIT(RULE_SEVERITY) | RULE_BIT(RULE_THRESHOLD))
/* These rules become due at a wake-up, and so does RULE_UNNAMED_FIRINGS, which is claimed like a
 * step. All others apply after each change. */
#define RULES_AT_WAKE_UP (RULE_BIT(RULE_ANSWERS_OUTLIVED) | RULE_BIT(RULE_ANSWERS_EXPIRED))
#define RULES_AFTER_CHANGE (~(RULES_AT_WAKE_UP | RULE_BIT(RULE_UNNAMED_FIRINGS)))

struct new_facts {
    enum decide_rule rule;
    struct new_fact *v; /* They must be recorded in this order. */
    size_t n, cap;
    struct arena *strings; /* NULL until it is needed. */
};

void new_facts_clear(struct new_facts *l);
#define CLEARED_FACTS __attribute__((cleanup(new_facts_clear)))
bool new_facts_have(const struct new_facts *l, enum fact_kind kind);

/* Returns the facts of the first of `rules` that has any. After recording them, call it again until
 * it returns none. */
struct new_facts decide_facts(const struct decide_input *in, unsigned rules);
/* Returns the facts that take the step now, including its pages. */
struct new_facts decide_step(const struct decide_input *in, const struct next_step *next);
/* Returns the pages of a request as announcements, for a sender that does not know requests. */
struct new_facts decide_announcement(const struct decide_input *in,
                                     const struct incident_action *request);
/* Returns the facts that undo an answer that could not be stored. */
struct new_facts decide_lost_answer(const struct decide_input *in, const struct ack *a);

/* ---- the messages owed ---- */

/* Returns whether a pending page with this reason is owed. `is_held` means that a suppression, an
 * interruption or the support hours stop the pages of the policy. */
bool decide_owes_page(const struct incident_facts *f, const struct reason *reason, bool is_held);

struct followup {
    enum notice_event event; /* NOTICE_PAGE if no follow-up is due. due_mono_ms is then 0. */
    int64_t due_mono_ms;     /* May be in the past. */
};

/* At most one follow-up is due at a time, and it depends only on the current state, so a tier never
 * has to queue a message that could become outdated. */
struct followup decide_followup(const struct decide_input *in, const struct sent_page *p);
/* Returns whether the incident is unacknowledged, has reopened after its resolved notification, and
 * has not paged for that yet. */
bool decide_owes_reopening(const struct decide_input *in);
/* These functions return the current recipients of a step or a request. */
struct contacts decide_recipients(const struct decide_input *in, const struct position *at);
struct contacts decide_request_recipients(const struct decide_input *in,
                                          const struct incident_action *request);
/* Adds the further recipients that a step gets if it is only about unnamed firings (M2). `ret` has
 * the step's own recipients. */
void decide_add_first_recipients(const struct decide_input *in, const struct next_step *next,
                                 struct contacts *ret);
/* Returns the recipients of a page for unnamed firings, which are the assignee or the first paging
 * step. */
struct contacts decide_first_recipients(const struct decide_input *in);
/* Returns the recipients of the decision's next page, which may come before its next step. */
struct contacts decide_next_recipients(const struct decide_input *in, const struct decision *d);
/* Returns whether the running policy includes the target, based on who is on call now. */
bool decide_policy_includes(const struct decide_input *in, const char *target);

/* ---- properties of the facts ---- */

/* Returns the unanswered assignment for which the current step waits, or NULL. */
const struct incident_action *run_assignment(const struct incident_facts *f);
/* Returns whether a person has asked for the next step, for example by escalating or
 * unacknowledging. */
bool run_step_is_requested(const struct incident_facts *f);
/* Returns whether the step's pages are known to have had no attempt. */
bool run_step_is_untried(const struct incident_facts *f);

/* Returns whether a step with this cause cuts the current step short. */
static inline bool cause_interrupts(enum step_cause cause)
{
    return cause >= CAUSE_ASSIGNEE_REMOVED;
}

/* M4: a run ends when all its firings have ended. */
static inline bool run_has_lost_firings(const struct shared_incident *facts)
{
    return facts->ends.notified > facts->ends.before_run;
}

/* Returns whether the answers have ended, and the next run has not begun yet. */
bool restart_is_pending(const struct shared_incident *facts);
/* Returns whether any answer is in effect. */
bool answers_exist(const struct shared_incident *facts);
/* Returns whether an answer has ended the current run, or covers everything that is firing. */
bool answers_stop_run(const struct shared_incident *facts);
/* Return whether there are answers, none of them is a snooze, and each is older than the last gap,
 * or than the last gap that ended the firings. */
bool answers_precede_gap(const struct shared_incident *facts);
bool answers_precede_end(const struct shared_incident *facts);
/* Returns whether a new run is due after some answers have ended. `had_stopped` is the earlier
 * result of answers_stop_run. */
bool answers_leave_no_run(const struct shared_incident *facts, bool had_stopped);
