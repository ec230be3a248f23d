/* The input of `decide`: the facts, what the episodes show, the policy and the time. All times are
 * milliseconds on one scale that the caller chooses. */
#pragma once

#include "common/base/invariant.h"
#include "common/core/escalation/facts/facts.h"

/* ---- the policy ---- */

struct decide_policy {
    int steps_n;
    const int64_t *delays_ms;
    uint64_t backup_steps; /* Bit n is set if step n pages only the parent team or all members. */
    uint64_t repeat;
    int64_t ack_timeout_ms; /* 0 if acknowledgements do not time out. */
    bool waits;             /* The first step is a `wait` step. */
    bool stops;             /* on_exhausted is `stop`. */
    bool is_root;
    bool skips_spacing; /* A run for new firings begins without the waits of M2. */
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

/* The input of a recipient lookup. */
struct addressee {
    enum { TO_STEP, TO_ASSIGNEE, TO_USER, TO_REQUEST } kind;
    unsigned phase;
    int step;
    struct str user;
    const struct incident_action *request;
};

/* A shared receiver, or one notification rule of a user. */
struct contact {
    struct str target;
    struct str user, schedule; /* Each may be "". */
    int64_t after_ms;
    unsigned reminder; /* The number of the user's earlier rules for the same receiver. */
};

struct contacts {
    enum { CONTACTS_ALL, CONTACTS_HIGH_URGENCY, CONTACTS_LOW_URGENCY } rules;
    bool skip_parent; /* Leave out the targets `team: parent`. */
    struct contact *v;
    size_t n, cap;
    /* Each schedule that was looked up, even if no one is on call. */
    struct {
        struct current_shift {
            struct str schedule, users;
        } * v; /* As in struct shift_fact. */
        size_t n, cap;
    } shifts;
    struct arena *strings; /* NULL until it is needed. */
};

void contacts_clear(struct contacts *c);
#define CLEARED_CONTACTS __attribute__((cleanup(contacts_clear)))

enum target_trait {
    TARGET_EXISTS, /* Its receiver is configured and has integrations. */
    TARGET_IS_PERSONAL,
    TARGET_WAKES,
    TARGET_GETS_DIGESTS,
    TARGET_REPORTS_DELIVERY,
    TARGET_IS_FIRST_RULE,
};

enum user_trait { USER_EXISTS, USER_HAS_ACCESS, USER_HAS_LOW_URGENCY_RULE, USER_IS_ABSENT };

enum sent_page_trait {
    SENT_PAGE_WANTS_RESOLVED,
    SENT_PAGE_SHOWS_BUTTON, /* It has an Acknowledge button that a follow-up must remove. */
    SENT_PAGE_WAS_CLOSED,   /* A person has resolved it in the service. */
};

/* Looks up the parts of the input that would be too costly to copy for each decision. These
 * functions change nothing, and their results are constant during a decision. */
struct decide_lookups {
    void (*add_contacts)(const void *of, struct addressee who, struct contacts *ret);
    bool (*target_is)(const void *of, const char *target, enum target_trait trait);
    bool (*user_is)(const void *of, struct str user, enum user_trait trait);
    bool (*sent_page_is)(const void *of, const struct sent_page *p, enum sent_page_trait trait);
    /* Whether the user belongs to the requested team or schedule, even if they are not on call. */
    bool (*is_in_group)(const void *of, const struct incident_action *request, struct str user);
    /* The highest severity of the unsuppressed firings, or `at_least` if that is higher. */
    unsigned (*severity)(const void *of, unsigned at_least);
    const char *(*severity_name)(unsigned severity);
    /* Whether current information from a site shows that an alert is firing. */
    bool (*is_confirmed)(const void *of);
};

/* ---- the episodes ---- */

/* M2: the run has paged, but none of its named firings is still firing and unsuppressed. */
struct only_unnamed {
    bool is_set;
    int64_t since_ms;
    int64_t oldest_ms; /* The start of the oldest unnamed firing that is firing now. */
};

/* M2: a firing has returned from a gap since the last step of a finished run. */
struct relapse {
    bool is_set;
    int64_t since_ms;
};

/* M2: of the firings that wait for the spacing, the one that has had no certain gap for longest. */
struct steady_firing {
    bool is_set;
    int64_t since_ms;
};

struct decide_firings {
    bool is_resolved;
    bool is_suppressed;
    bool are_all_new;           /* No page has named any of the unanswered, unsuppressed firings. */
    bool is_one_problem;        /* `ack_covers: incident` */
    int64_t unnamed_since_ms;   /* Since when an unanswered firing has been in no page, or 0. */
    int64_t resumed_ms;         /* When an interruption of the current step ended, or 0. */
    int64_t pause_ms;           /* The length of the longest suppression of the current step. */
    int64_t gap_ended_ms;       /* The end of the last gap at its site. */
    int64_t reopened_ms;        /* When that end became known. */
    int64_t inhibited_until_ms; /* A source may still inhibit the next step until then, or 0. */
    int64_t group_wait_ends_ms; /* The first page waits for further firings until then, or 0. */
    int64_t group_wait_ms;      /* The configured length of that wait. */
    struct only_unnamed only_unnamed;
    struct relapse relapse;
    struct steady_firing steady;
};

struct decide_sites {
    uint64_t affected;
    const uint64_t *thresholds; /* The numbers of affected sites that page again. */
    size_t thresholds_n;
    bool are_unreachable; /* If false, the remaining members are not used. */
    bool hold;            /* on_site_silent is `hold`. */
    bool were_heard;      /* A site has confirmed the alerts since the current step. */
    int64_t silent_ms;    /* When the sites count as silent, or 0 if no page waits for that. */
};

/* How a resolved incident has ended. */
struct decide_resolve {
    int64_t at_ms;
    int64_t backlog_ms; /* How much of a flapping incident's wait had passed at a site that was cut
                           off. */
    int64_t doubt_until_ms;
    bool is_flapping;
    bool is_recent; /* Follow-ups are still being tried. */
};

struct decide_input {
    const struct incident_facts *facts;
    int64_t step_began_ms, step_known_ms;
    /* What to subtract from the `tried_after_ms` of a request's page, to count it from
     * `step_began_ms`. */
    int64_t request_offset_ms;
    bool run_has_finished;     /* The last review found no next step. */

    struct decide_firings firings;
    struct decide_sites sites;
    struct decide_resolve resolve;
    bool is_alarm; /* The incident is an alarm or was created manually. */

    struct decide_policy policies[2]; /* For each phase: the team's policy and the root team's. */
    struct decide_urgency urgency;
    bool has_assignee; /* The assigned user or schedule is configured. */
    bool lacks_team;   /* The team is no longer configured, and the incident has not moved yet. */
    int64_t reopen_window_ms;
    int64_t configured_ms; /* When the configuration was loaded. */

    const struct decide_lookups *lookups;
    const void *of;
    struct violations *violations; /* Counts violated preconditions. No decision reads it. */
    int64_t now_ms;
};
