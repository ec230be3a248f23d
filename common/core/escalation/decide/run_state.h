/* The state of the current run, which `decide` derives from its input, and the rules that turn it
 * into the next step. */
#pragma once

#include "common/core/escalation/decide/decide.h"

struct decide_holder {
    bool has_leading_wait; /* The team's policy has a `wait` step, and a step after it. */
    int64_t wait_ms;       /* The delay of that `wait` step. */
    /* The first step that does not page only the user who asked for the new run. */
    int restart_step;
    bool inherits_run; /* A reload has moved a run that has already paged to this team. */
    bool has_assignee;
    bool assignee_was_paged; /* That happened before a reload moved the incident to this team. */
    bool assignee_is_acker;
    bool has_acker;        /* The last acknowledger is a configured user. */
    bool acker_goes_first; /* A run for uncovered firings pages that user before the policy. */
};

/* The delivery status of the current step. */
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
    uint64_t unreached_steps; /* Bit n is set if step n of a `stop` policy has reached no one. */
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

struct run_state {
    const struct shared_incident *facts;
    struct decide_outcome step;
    struct decide_firings firings;
    bool severity_rose;
    struct decide_request request;
    struct decide_policy policy; /* The policy of the current step. */
    struct decide_holder holder;
    struct decide_urgency urgency;
    int64_t reopen_window_ms;
    int64_t configured_ms; /* When the configuration was loaded. */
    int64_t now_ms;
};

/* runs.c */
struct decision rule_next(const struct run_state *in);

/* answers.c */
int64_t rule_answers_expire(const struct run_state *in);
int64_t rule_answers_outlived(const struct run_state *in);

/* steps.c */
void rule_begin_phase(const struct shared_incident *facts, struct position *at, unsigned phase);
struct next_step rule_successor(const struct run_state *in);
struct position rule_restart(const struct run_state *in, const char *skip);
struct next_step rule_new_run(const struct run_state *in, enum step_cause cause);
struct next_step rule_repeat_step(const struct run_state *in, enum step_cause cause);
void rule_skip_wait(const struct run_state *in, struct position *at);
bool rule_may_stop(const struct run_state *in);
