/* A watch follows the firings of one incident through a run, one second at a time. expect.c and
 * time.c derive the expected state, promises.c keeps the messages that are owed, and pages.c judges
 * the messages that arrive. */
#pragma once

#include "tests/sim/oracle/group_wait.h"
#include "tests/sim/oracle/reports.h"

enum {
    SLACK_S = 5,
    EARLY_S = 2, /* Rounding to seconds can make a message look this early. */
    QUIET_AFTER_S = 8,
    DIGEST_S = 60,
    NOTICE_DUE_S = 15,
    NEW_ALERTS_WAIT_S = 30,
    LASTING_S = 240,
    UNCONFIRMED_MAX_S = 600,
};

/* A position in the escalation. ACKNOWLEDGER is the page about new alerts. */
enum level { NO_LEVEL, PRIMARY, SECONDARY, ROOT, ASSIGNEE, ACKNOWLEDGER, LEVELS };
#define ANYONE ((1U << USERS) - 1)

/* A message that is owed. */
struct promise {
    enum rule rule;
    const char *check; /* The name of the failure if the promise is broken. NULL if unused. */
    enum { A_PAGE, A_CALL, A_NOTICE } what;
    unsigned people; /* A message to any of these users keeps it. */
    unsigned senders;
    int made, due;
    int wait;          /* A designed wait that begins when the sender knows of the cause. */
    int spaced_until;  /* M2: The end of the spacing that `due` includes, or 0. */
    int wait_step;     /* The delay of a `wait` step that precedes the message. */
    bool is_optional;  /* The message is allowed, but not owed. */
    bool is_requested; /* The message is for an added responder, whom nothing else stops. */
    const struct event *cause;
    struct event basis; /* The earlier message that the sender must know of. */
    int judge_at;
    bool is_counted;
};

struct snooze {
    int by, ends;
    unsigned alerts;
    bool only_extends; /* It has covered an unanswered firing, so it shortens no earlier snooze. */
};

/* Whether an incident inhibits others at each second. */
struct source {
    uint8_t inhibits[RUN_MAX_S + 2];
    unsigned path, features;
};

struct watch {
    const struct record *record;
    const struct paths *paths;
    struct event declared;
    const struct reports *reports, *cause_reports;
    const struct source *source; /* For KIND_SYMPTOM. */
    struct source *as_source;    /* For KIND_CAUSE. */
    struct wait_survey *survey;  /* NULL if group_wait is 0. */
    struct expected_wait group_wait;
    bool records_wait; /* These readings go into the survey. */
    struct verdict *verdict;
    int now;
    int lost_at; /* When a failure made the expected state useless, or NEVER. */
    unsigned features;
    unsigned notified_by; /* The nodes that have reported the last resolve. */
    /* Where the record allows two readings, a bit of `readings` selects one. */
    uint64_t readings;
    int readings_n;

    /* Sets of alerts. A doubtful alert has resolved, but no edge has accepted that yet. */
    unsigned firing, doubtful, dismissed, audible, members, path;
    unsigned covered, maybe_covered, covered_on_standby;
    /* M9: The alerts that have been suppressed since they joined, or since the last resolve. */
    unsigned bystanders;
    int released_at[ALERTS]; /* When each alert last ceased to be a bystander. */
    struct {
        uint8_t suppressed, audible;
    } history[RUN_MAX_S + 1];
    unsigned named, maybe_named; /* The firings that pages of the global tier have named. */
    const struct event *posts[ALERTS], *end;
    /* M1: When each alert's firing began, and when it ends if its current gap lasts. */
    int firing_began[ALERTS], firing_ends[ALERTS];
    int returned_at[ALERTS]; /* When the firing last returned from a gap, or 0. */
    int gap_ends[ALERTS];    /* `firing_ends` if the resolved notification does not become due. */
    bool dismissed_while_flapping;
    int unseen_gap_at;   /* The end of a gap that an outage has hidden from the nodes, or 0. */
    unsigned missed;     /* The firing alerts that no edge has accepted. */
    int missed_end;      /* When such an alert last resolved, or 0. */
    bool run_has_begun;  /* With `begins_run`, only the page is still waiting for its digest. */
    int renewed_at;      /* When the incident last reopened with new firings. */
    int named_at;        /* The last page of the global tier. */
    int unanswered_at;   /* The last second at which an unanswered alert was firing. */
    int first_firing_at; /* It precedes opened_at if a forced resolve missed an alert. */
    int last_firing_at;  /* The last second at which a sender had a firing alert. */
    bool is_open, is_flapping, resolved_while_suppressed;
    int opened_at, moved_at, resolved_at, notified_at, acknowledged_at, reopened_at, reassigned_at;
    const struct event *cause; /* The event that last changed the state. */

    const struct event *ack, *request, *reassignment;
    const struct event *responder;    /* A request for a responder that nothing has ended. */
    const struct event *changing_ack; /* The last answer that was not a mere repetition. */
    const struct event *acks[USERS];  /* Each user's part of `ack` and of `covered`. */
    struct snooze snoozes[16];        /* In order of time. */
    size_t snoozes_n;
    unsigned last_answered; /* The alerts of the newest answer. */
    unsigned covered_by[USERS], maybe_covered_by[USERS];
    int ack_ends, reopened_ack_ends; /* They apply to the firings that are not snoozed. */
    int new_alerts_at, new_alerts_interval;
    bool is_snoozed;
    /* An acknowledgement that new alerts have ended. It may apply again if they resolve. */
    struct {
        const struct event *ack;
        unsigned covered;
        bool is_snoozed;
    } aside;
    int team, assignee, primary, former_primary, primary_since;
    bool is_reassigned, outranks, is_low, is_waiting;
    enum answer inhibited, suppressed, paging;
    int high_at; /* The last second at which a text or a call was allowed. */
    /* The last second at which paging was allowed, at each site's edges and at the global tier. */
    int loud_at[SITES + 1], held_since;
    int inhibited_at; /* The last second at which an inhibition may have applied. */
    int paused_at;    /* When the last suppression began, or may have begun. */
    int resumed_at;   /* When the end of a suppression last resumed the run. */
    enum outcome quiet;

    /* The escalation. `step` is the next page of the policy, to one of the levels in `next`. */
    enum level level, policy_level; /* They differ while an assignee is paged. */
    int begins;                     /* The earliest time at which the next step can begin. */
    bool has_diverged;     /* A node that could not know better has taken steps of its own. */
    bool has_separate_run; /* Such a node has paged, and its run may not have merged yet. */
    bool has_new_primary;  /* The primary has changed while no one had to answer. */
    int round, level_at, not_before, next_standby_step;
    unsigned next;
    struct promise step, promises[32];
    struct promise extra_page; /* M2: The page for unnamed firings that precedes `step`. */
    struct promise first_page; /* M2: The page to the first level that accompanies `step`. */
    bool is_stranded;          /* The run has only unnamed firings. */
    bool is_surely_stranded;   /* With `is_stranded`, no other reading is possible. */
    bool has_named;            /* Before the pages of this second, the run had a named firing. */
    int step_began;            /* The earliest time at which the current step can have begun. */
    struct event step_page;    /* When and where the current level was paged. */
    bool may_repeat, repeat_restarts_delay; /* The current level may be paged again. */
    bool begins_run; /* M2: The policy has finished, and `step` starts it again. */
    bool reached, reached_in_round, goes_to_root;
    /* The users who were paged since the policy started, and those whom a call or a request has
     * reached. */
    unsigned paged, called;
    /* M4: The users whom the run has reached, and the last level that it has retried. */
    unsigned reached_users;
    enum level retried;
    bool is_retry; /* `step` retries a level that has reached no one. */
    const struct message *unconfirmed_notice[USERS];
    /* M6: Standby sees only its own site, so it judges for itself whether the incident flaps. */
    int standby_notified_at[SITES];
    bool standby_flaps[SITES];
    const struct message *last_page[2][USERS]; /* Unresolved pages, global and on standby. */
};

/* oracle.c */
/* Records an outcome at the current time. A failure is named by `check`. */
void judge(struct watch *w, enum rule rule, const char *check, int user, enum outcome outcome);
/* Returns whether to take the second of two possible readings. */
#define other_reading(w) other_reading_at(w, __func__, __LINE__)
bool other_reading_at(struct watch *w, const char *function, int line);

/* expect.c */
void expect_event(struct watch *w, const struct event *e);
void uses(struct watch *w, enum feature f);
void allow_page(struct watch *w, unsigned levels);
void count_unsent_run(struct watch *w);
void set_acknowledgement_aside(struct watch *w);
void restart(struct watch *w, enum rule rule, const char *check);
void continue_on_standby(struct watch *w);
void follow_bystanders(struct watch *w);
/* M9: Returns the suppressed firings that a requested page at `t` names because there are no
 * others. */
unsigned named_by_request(const struct watch *w, int t);
void follow_doubt(struct watch *w);

/* time.c */
void expect_second(struct watch *w);
/* M3: Begins a run for the alerts of `covered` whose answers have run out. */
void end_answer(struct watch *w, unsigned covered);
/* M9: Returns the alerts to which a silence or an edge's inhibition applies. */
unsigned suppressed_alerts(struct watch *w);
int new_firing_wait(const struct watch *w);
/* M2: Promises a run for a firing that is new in this second. */
void promise_spaced_run(struct watch *w, const char *check, unsigned levels);
/* Returns when the oldest firing of these alerts began. */
int first_start(const struct watch *w, unsigned alerts);
unsigned people_at(const struct watch *w, unsigned levels);
enum level first_level(const struct watch *w);
bool is_removed(const struct watch *w, int user);

/* unnamed.c */
/* M2: Returns when these firings stop waiting for the spacing, unless they have a gap. */
int spacing_ends(const struct watch *w, unsigned alerts);
void follow_unnamed(struct watch *w);
/* M2: Call it when the page of a step has arrived. */
void expect_first_page(struct watch *w, const struct message *m, bool is_repeat);
/* Keeps `first_page` if the message is that page, and returns whether it is. */
bool take_first_page(struct watch *w, const struct message *m);
/* Keeps `extra_page` if the message is that page, and returns whether it is. */
bool take_extra_page(struct watch *w, const struct message *m);

/* snoozes.c */
unsigned snoozed_alerts(const struct watch *w);
bool has_snooze_just_ended(const struct watch *w);
/* Call it before the answer is added to `covered`. */
void snoozes_note_answer(struct watch *w, const struct event *e, unsigned alerts);
/* Removes the alerts from all snoozes. */
void snoozes_forget(struct watch *w, unsigned alerts);
/* Ends the snoozes that cover any of the alerts, and those of removed users. */
void snoozes_end(struct watch *w, unsigned alerts);
/* Returns the alerts of the set whose snooze or acknowledgement has run out. */
unsigned expired_alerts(const struct watch *w, unsigned alerts);
bool has_answer_ended(const struct watch *w);

/* promises.c */
struct promise *promise(struct watch *w, enum rule rule, const char *check, unsigned people,
                        int due);
void promise_step(struct watch *w, enum rule rule, const char *check, unsigned levels, int due);
void promise_kept(struct watch *w, struct promise *p);
void promises_check(struct watch *w);
/* Returns the first time at which the node can know that all of its alerts have resolved. */
int resolve_known_at(const struct watch *w, int node);
/* Returns whether the node may have missed a change of the incident, 8 s ago. */
bool is_unaware(const struct watch *w, int node);

/* pages.c */
unsigned next_levels(const struct watch *w);
void count_spaced_run(struct watch *w);
/* Withdraws the retry of a step whose recipient has been reached in the meantime. */
void follow_retry(struct watch *w);
void pages_judge(struct watch *w, const struct message *m);

/* messages.c */
void messages_judge(const struct paths *p, struct verdict *v);
