/* Implements --escalation, which simulates small installations with a random configuration. See
 * README.md.
 *
 * Each run generates a random plan, executes it, and keeps a record of what users and providers
 * could observe. The checkers read only the plan and the record. All times are in milliseconds of
 * simulation time. */
#pragma once

#include "tests/sim/sim.h"

#define ESC_NEVER (INT64_MAX / 4) /* Small enough that adding a duration cannot overflow. */
#define ESC_WARM_UP_MS MS_PER_MIN
#define ESC_FAULTS_END_MS (30 * MS_PER_MIN)
#define ESC_END_MS (40 * MS_PER_MIN)

#define ESC_ALERTS_PER_SITE 3
#define ESC_ALERTS_MAX (2 * ESC_ALERTS_PER_SITE)

/* ---- The plan (plan.c) ---- */

#define ESC_USERS 8
#define ESC_STEPS_MAX 3
#define ESC_TARGETS_MAX 2
#define ESC_SHIFTS_MAX 5

enum esc_method { ESC_PUSH, ESC_SMS, ESC_CALL, ESC_METHODS };
enum esc_schedule_id { ESC_FRONT, ESC_BACK, ESC_SRE, ESC_SCHEDULES };
enum esc_phase { ESC_OWNER, ESC_ROOT, ESC_PHASES };

struct esc_rule {
    enum esc_method method;
    int64_t after_ms;
};

/* A user has at most one rule for each method, so the method of a page identifies its rule. */
struct esc_user {
    struct esc_rule rules[ESC_METHODS];
    int rules_n;
    unsigned failures_per_10000; /* The share of pages that do not reach this user. */
};

struct esc_schedule {
    struct {
        int64_t from;
        int user;
    } shifts[ESC_SHIFTS_MAX];
    int shifts_n;
};

enum esc_target_kind { ESC_TO_USER, ESC_TO_SCHEDULE, ESC_TO_TEAM };

/* The target of a page. A step names users and schedules. A request for a responder can also name
 * the team "storage", whose policy pages the schedule ESC_BACK. */
struct esc_target {
    enum esc_target_kind kind;
    int index;
};

struct esc_step {
    struct esc_target targets[ESC_TARGETS_MAX];
    int targets_n;
    int64_t delay_ms;
};

struct esc_policy {
    struct esc_step steps[ESC_STEPS_MAX];
    int steps_n, repeat;
};

/* The part of the configuration that a reload changes: the delays and the shifts. */
struct esc_version {
    struct esc_policy policies[ESC_PHASES];
    struct esc_schedule schedules[ESC_SCHEDULES];
};

struct esc_plan {
    struct esc_user users[ESC_USERS];
    struct esc_version versions[2];
    int64_t changed_at;   /* When the second version replaces the first, or ESC_NEVER. */
    bool stop;            /* The policy has `on_exhausted: stop`. */
    bool hold;            /* A rule sets `on_site_silent: hold`. */
    bool standby_timeout; /* The edges' standby configuration sets the same ack_timeout. */
    bool reports; /* The Twilio integration has an answer_url, so it receives delivery reports. */
    /* 0 disables the acknowledgement timeout or standby. */
    int64_t ack_timeout_ms, standby_delay_ms;
    int64_t silent_after_ms;
    unsigned acks_per_10000; /* The share of delivered pages that the recipient acknowledges. */
};

extern const char *const esc_user_names[ESC_USERS];
extern const char *const esc_method_names[ESC_METHODS];
extern const char *const esc_schedule_names[ESC_SCHEDULES];

void esc_plan_draw(struct esc_plan *ret, uint64_t seed);
const struct esc_version *esc_version_at(const struct esc_plan *plan, int64_t t);
/* Returns the users that the target names at any time in [from, to], one bit for each. */
unsigned esc_target_users(const struct esc_plan *plan, struct esc_target target, int64_t from,
                          int64_t to);
/* Returns the index of the user's rule for the method, or -1. */
int esc_rule_of(const struct esc_user *user, enum esc_method method);
void esc_add_global_yml(struct buf *b, const struct sim *s);
void esc_add_standby_yml(struct buf *b, const struct sim *s);

/* ---- The record ---- */

enum esc_outcome {
    ESC_DELIVERED,
    ESC_REJECTED, /* The provider responds with status 400. */
    ESC_UNDELIVERED,
    ESC_BUSY,
    ESC_BUSY_AGAIN,
    ESC_NO_ANSWER,
    ESC_VOICEMAIL
};

struct esc_page {
    int64_t t;
    int node;
    int alert; /* Index of the alert, which also identifies the incident. */
    int user;  /* The paged user, or -1 if an edge sent the page. */
    int rule;  /* The index of the user's notification rule. */
    int phase, round, step;
    /* Number of policy restarts before this page. Rounds count from 0 after each restart. */
    int restarts;
    bool responder;
    bool shift_change; /* The page goes to a user who came on call during the escalation. */
    bool redial;       /* The second call after a busy line. */
    const char *incident, *reason, *duplicate;
    enum esc_outcome outcome;
    int64_t reported_at; /* When a node accepted the report of a failed delivery, or ESC_NEVER. */
    int reported_to;
};

enum esc_verb { ESC_ACK, ESC_UNACK, ESC_ESCALATE, ESC_ADD_RESPONDER, ESC_SHOW };

struct esc_action {
    enum esc_verb verb;
    int alert, node, user;
    struct esc_target target; /* The requested responder. */
    int64_t snooze_ms;        /* The duration of an ESC_ACK that is a snooze, or 0. */
    int64_t asked_at, answered_at;
    int status;           /* HTTP status, or 0 if no response arrived. */
    int64_t next_step_at; /* The time of the next step in the response to ESC_SHOW, or ESC_NEVER. */
};

/* The running nodes and working links in the period between two changes. */
struct esc_topology {
    int64_t from;
    unsigned changed; /* Bit mask of the nodes affected by the change. */
    unsigned up;
    unsigned links[SIM_NODES_MAX]; /* For each running node, the running nodes that it reaches. */
};

/* The open incidents in a response of a global node, as bit masks of alerts. */
struct esc_view {
    int64_t asked_at, answered_at;
    int node;
    unsigned open, inhibited;
    unsigned sources[ESC_ALERTS_MAX]; /* For each alert, the incidents that inhibit it. */
};

struct escalation {
    struct esc_plan plan;
    HISTORY(esc_page, pages);
    HISTORY(esc_action, actions);
    HISTORY(esc_topology, topologies);
    HISTORY(esc_view, views);        /* Recorded only with --inhibition. */
    unsigned outages[SIM_NODES_MAX]; /* The number of faults that keep each node down. */
};

/* ---- The simulation (world.c, providers.c, users.c) ---- */

extern const char *const esc_alert_names[ESC_ALERTS_PER_SITE];

struct sim *escalation_run(const struct sim_options *o);
struct escalation *escalation_new(uint64_t seed);
void escalation_free(struct escalation *x);
/* Returns a random running node from the bit mask, or -1 if none is running. */
int esc_pick_node(struct sim *s, unsigned nodes);
unsigned esc_globals(const struct sim *s);
unsigned esc_edges(const struct sim *s, int site);

void esc_provider_receive(struct sim *s, struct sim_node *from, const struct engine_send *send);

void esc_users_start(struct sim *s);
void esc_user_reads(struct sim *s, size_t page);
/* Records an action, and completes the record when the response to the call arrives. */
void esc_action_track(struct sim *s, struct sim_call *c, struct esc_action action);

/* ---- Inhibition across sites (inhibition.c) ---- */

void esc_add_inhibit_rules(struct buf *b, const struct sim *s);
/* Returns whether a rule lets the first alert inhibit the second. */
bool esc_inhibits(const struct sim *s, int source, int target);
void esc_inhibition_start(struct sim *s);
