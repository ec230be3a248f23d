/* Decides an incident's next escalation step and the end of its answers (rules M2 to M4 in
 * docs/guarantees/rules.md).
 *
 * The decision is a pure function of its input. It knows nothing of nodes, leases or clocks, and
 * all times are milliseconds on one scale that the caller chooses. A run is one escalation through
 * the policy, and has the number `lap` in a position. */
#pragma once

#include "common/core/escalation/shared_incident.h"

#define NOT_DUE INT64_MAX
/* Replaces a longer step delay if the step reached no one, because no response can come. */
#define FAILED_STEP_DELAY_MS (30 * MS_PER_S)
/* M2: the wait before a run for new firings, and the doubling interval between such runs. */
#define NEW_ALERTS_WAIT_MS (30 * MS_PER_S)
#define NEW_ALERTS_INTERVAL_MS (5 * MS_PER_MIN)
#define NEW_ALERTS_INTERVAL_MAX_MS (60 * MS_PER_MIN)

/* ---- the input ---- */

/* The policy of the current step, which is the root team's after the fallback. */
struct decide_policy {
    int steps_n;
    const int64_t *delays_ms;
    uint64_t parent_steps; /* Bit n is set if step n pages only the parent team. */
    uint64_t repeat;
    int64_t ack_timeout_ms; /* 0 if acknowledgements do not time out. */
    bool waits;             /* The first step is a `wait` step. */
    bool stops;             /* on_exhausted is `stop`. */
    bool is_root;
};

struct decide_holder {
    bool has_leading_wait; /* The team's policy has a `wait` step, and a step after it. */
    /* The first step that does not page only the user who asked for the new run. */
    int restart_step;
    bool has_assignee;
    bool assignee_was_paged; /* That happened before a reload moved the incident to this team. */
    bool assignee_is_acker;
    bool has_acker; /* The last acknowledger is a configured user. */
    bool acker_is_on_call;
};

/* What has become of the messages of the current step. */
struct decide_outcome {
    int64_t began_ms;
    int64_t first_try_ms; /* The time from `began_ms` to the first attempt (R9). */
    bool failed;          /* All pages have failed. */
    bool woke_no_one;     /* No one was on call, and the other recipients cannot wake anyone. */
    bool is_abandoned;    /* The step was for one person, who is no longer paged. */
    bool is_untried;
    bool was_reported_resolved; /* A recipient's last message is the resolved notification. */
    bool has_pages_left;
    bool round_reached, run_reached; /* A page of this round, or of this run, has arrived. */
};

struct decide_firings {
    bool is_resolved;
    bool is_suppressed;
    bool severity_rose;
    bool are_all_new;         /* No page has named any of the unanswered, unsuppressed firings. */
    bool is_one_problem;      /* `ack_covers: incident` */
    int64_t unnamed_since_ms; /* Since when an unanswered firing has been in no page, or 0. */
    int64_t resumed_ms;       /* When an interruption of the current step ended, or 0. */
    int64_t gap_ended_ms;     /* The end of the last gap at its site. */
    int64_t reopened_ms;      /* When that end became known. */
};

/* The request that a user has made during the current step. */
struct decide_request {
    enum {
        REQUEST_NONE,
        REQUEST_ESCALATION,
        REQUEST_NEW_ASSIGNEE, /* The assignee's run has not begun. */
        REQUEST_ASSIGNMENT,   /* The current step waits for the assignee. */
    } kind;
    int64_t after_ms; /* The time from the beginning of the step until it took effect. */
    bool is_open;     /* No one has answered it. */
    bool raises_urgency;
    const char *by; /* The user who raised it. */
    bool has_replaced_recipients;
    bool failed;          /* All pages to the assignee have failed. */
    bool must_reach_root; /* This or an earlier request keeps the policy from stopping (R7). */
    bool is_awaited;      /* A person has asked for the next step. */
};

struct decide_urgency {
    bool is_low;
    /* When support hours begin again after the current step, or NOT_DUE. The second time applies
     * to a finished run, and is set only if its last step was outside support hours. */
    int64_t hours_begin_ms, finished_hours_begin_ms;
    /* Returns the first time from `ms` on at which support hours allow a page. May be NULL. */
    int64_t (*defer)(const void *calendar, int64_t ms);
    const void *calendar;
};

struct decide_input {
    const struct shared_incident *facts;
    struct decide_outcome step;
    struct decide_firings firings;
    struct decide_request request;
    struct decide_policy policy;
    struct decide_holder holder;
    struct decide_urgency urgency;
    int64_t reopen_window_ms;
    int64_t configured_ms; /* When the configuration was loaded. */
    int64_t now_ms;
};

/* ---- the result ---- */

enum step_cause {
    CAUSE_POLICY,   /* The policy begins or continues. */
    CAUSE_ASSIGNED, /* A run begins with the assignee, whom the request itself pages. */
    /* These causes begin a run after an answer or a finished run. */
    CAUSE_ANSWER_ENDED,
    CAUSE_UNCOVERED_FIRING,
    CAUSE_UNNAMED_FIRING,
    /* These causes replace the current run. */
    CAUSE_ASSIGNEE_REMOVED,
    CAUSE_FIRED_AGAIN,
    CAUSE_FIRING_IN_PAUSE,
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

struct decision {
    struct next_step next;
    /* When the answers time out or the snooze ends, and when they end because the incident is
     * firing again (R6). Each may be NOT_DUE. */
    int64_t answers_expire_ms, answers_outlived_ms;
};

struct decision decide(const struct decide_input *in);

/* Returns the step that follows the current one if nothing interrupts the run. */
struct next_step decide_successor(const struct decide_input *in);
/* Returns the first step after the answers have ended. `skip` is the user who ended them, or "". */
struct position decide_restart(const struct decide_input *in, const char *skip);
/* Returns the interval that follows the given number of runs for new firings. */
int64_t decide_spacing_ms(unsigned runs);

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

/* Returns whether any answer is in effect. */
bool answers_exist(const struct shared_incident *facts);
/* Returns whether an answer has ended the current run, or covers everything that is firing. */
bool answers_stop_run(const struct shared_incident *facts);
/* Return whether there are answers, none of them is a snooze, and each is older than the last gap,
 * or than the last gap that ended the firings. */
bool answers_precede_gap(const struct shared_incident *facts);
bool answers_precede_end(const struct shared_incident *facts);
