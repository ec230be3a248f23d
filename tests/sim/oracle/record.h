/* The record of one run, which is the oracle's only input. It has the generated organization, what
 * senders and users did, the responses that they got, the injected faults, and the messages that
 * providers received. Times are whole seconds since the start of the run.
 *
 * A set of nodes, alerts, users or incidents is a bit mask. */
#pragma once

#include "common/base/vec.h"

#define RUN_MAX_S 3000
#define NEVER (2 * RUN_MAX_S)
#define REOPEN_WINDOW_S 180
#define SILENT_AFTER_S 90
#define GROUP_WAIT_MAX_S 120
#define EXPIRES_S 240 /* An alert from Prometheus expires this long after its last post. */

#define ONE(i) (1U << (i))
#define HAS(set, i) (((set) >> (i)) & 1U)
#define EACH_IN(set, i) \
    for (unsigned rest_##i = (set), i; rest_##i != 0 && (i = __builtin_ctz(rest_##i), 1); \
         rest_##i &= rest_##i - 1)

/* Each site has up to two edges, and up to two alerts of each incident. The same bits therefore
 * select a site's edges from a set of nodes and its alerts from a set of alerts. */
enum node { AMS_E1, AMS_E2, FRA_E1, FRA_E2, G1, G2, G3, NODES };
#define SITES 2
#define ALERTS 4
#define REPLICAS 2
#define OF_SITE(site) (3U << 2 * (site))
#define EDGES 0x0fU
#define GLOBALS 0x70U
#define INCIDENTS 32 /* Incidents are numbered from 1. */

/* A team has two users who take turns as its primary, and a secondary. Sam and Tess are in no
 * policy, and Uli works at the sites. */
enum user { NOBODY, ANN, BOB, CLEO, DAN, EVE, FINN, RITA, SAM, TESS, ULI, USERS };
/* TEAM_WEB is only a label. Its alerts belong to db until a reload moves them to net. */
enum team { NO_TEAM, TEAM_DB, TEAM_NET, TEAM_ROOT, TEAM_WEB, TEAMS };
#define FIRST_MEMBER(team) (ANN + 3 * ((int)(team)-TEAM_DB))

/* The label `kind` selects the rules in global.yml. A reload can lower the urgency of KIND_NOISY,
 * KIND_OFFICE waits for support hours, and KIND_CAUSE inhibits both kinds of symptom. */
enum kind {
    KIND_PLAIN,
    KIND_LOW,
    KIND_NOISY,
    KIND_OFFICE,
    KIND_CAUSE,
    KIND_SYMPTOM,
    KIND_LOW_SYMPTOM,
    KINDS
};

enum feature {
    FEATURE_STANDBY,
    FEATURE_SCHEDULES,
    FEATURE_OVERRIDES,
    FEATURE_DIGESTS,
    FEATURE_REPLIES,
    FEATURE_URGENCY,
    FEATURE_INHIBITION,
    FEATURE_EDGE_SILENCES,
    FEATURE_GLOBAL_SILENCES,
    FEATURE_SNOOZES,
    FEATURE_REASSIGNMENT,
    FEATURE_RESPONDERS,
    FEATURE_MANUAL,
    FEATURE_SENDERS,
    FEATURE_ONE_EDGE,
    FEATURE_RELOADS,
    FEATURES
};

struct organization {
    unsigned nodes;
    unsigned digests;        /* 1 if messages are combined into digests. */
    int delay[TEAMS];        /* The delay of every step of the team's policy. */
    unsigned repeats, stops; /* The teams with `repeat: 1`, and those with `on_exhausted: stop`. */
    int ack_timeout;         /* 0 if acknowledgements do not time out. */
    int call_after;          /* The delay of each user's second notification rule, or 0. */
    int handoff;             /* When the second user's shift begins in both schedules, or 0. */
    int support_begins;
    int group_wait;
    int standby_user, standby_delay; /* NOBODY if the sites have no standby steps. */
    int wait[TEAMS]; /* The delay of the `wait` step that begins the team's policy, or 0. */
    unsigned
        edge_inhibition;    /* 1 if the inhibition rule is at the edges instead of in global.yml. */
    unsigned ahead, behind; /* The nodes whose clocks are wrong by `skew` seconds. */
    int skew;
    int skew_ms;                /* Is added to `skew`. */
    int mute_begins, mute_ends; /* When the time intervals suppress their alerts. */
    unsigned show_alerts;       /* 1 if the trace lists the alerts that each page names. */
    unsigned rosters; /* 1 if standby first pages the primary of db in ams1, and of net in fra1. */
};

enum verb {
    /* Senders. An alert comes from Prometheus unless the incident is declared with `once`. */
    DECLARE,
    FIRE,
    RESOLVE,
    /* A replica resolves its alerts for some time or permanently, or forgets them for some time.
       The record has only the resulting posts. */
    MISS_SCRAPE,
    LOSE_TARGET,
    RESTART_REPLICA,
    /* Users. ANSWER acknowledges a message through its link, or with a key press during a call.
     * With a duration, it snoozes through the link. */
    ACK,
    ANSWER,
    SNOOZE,
    UNACK,
    ESCALATE,
    REASSIGN,
    RESPONDER,
    FORCE_RESOLVE,
    CREATE,
    LOOK,
    SILENCE,
    OVERRIDE,
    /* Reloads. */
    SET_PRIMARY,
    REMOVE_USER,
    LOWER_URGENCY,
    MOVE_WEB,
    RELOAD, /* It changes nothing, so it is not recorded. */
    /* Faults of nodes and links. WIPE kills a node and empties its data directory. */
    KILL,
    STOP,
    FREEZE,
    WIPE,
    CUT,
    CONGEST,
    /* Faults of providers. They respond with 503, respond late, lose their responses, or cannot
     * reach one user. */
    PROVIDER_DOWN,
    PROVIDER_SLOW,
    PROVIDER_MUTE,
    UNREACHABLE,
    VERBS
};

enum response { NO_RESPONSE, ACCEPTED, REJECTED, CONFLICT };
enum shown_state { SHOWN_CLOSED, SHOWN_TRIGGERED, SHOWN_ACKNOWLEDGED };

struct event {
    int t, verb;
    int incident;
    unsigned alerts;
    unsigned nodes, others; /* Where it happens, and the other ends of the affected links. */
    int user, team;         /* The target. For a silence, the team of its author. */
    int by;
    int span; /* The duration of a fault, snooze, silence or override. */
    /* For DECLARE. Twins belong to different teams, but both have the alertname of incident `twin`.
     */
    int kind, twin;
    int joins; /* The alerts are further hosts of this incident, which needs the same team. */
    /* The alerts that have KIND_SYMPTOM, a mute time interval, and an active time interval. */
    unsigned symptoms, muted, inactive;
    unsigned once;
    unsigned
        pair; /* 1 if two replicas send the alerts. The second evaluates `lag` seconds later. */
    int lag;
    unsigned churn;   /* 1 if an alert has new labels each time it fires. */
    unsigned by_call; /* For ANSWER. */
    unsigned
        direct; /* 1 if the user takes the ID from a page, instead of listing the open incidents. */
    unsigned replicas; /* The Prometheus replicas that post, or that are affected. */
    unsigned reboot;   /* For KILL and STOP, 1 if the monotonic clock starts again. */

    /* The remaining members are results. After the run, `nodes` has the nodes that were asked. */
    enum response response;
    int starts;             /* For a post, its startsAt. */
    size_t message;         /* For ANSWER, the index of the answered message. */
    enum shown_state shown; /* For LOOK, the state of the incident. */
    int next_step;          /* For LOOK, the announced time of the next step, or 0. */
};

enum method { BY_TEXT, BY_CALL, BY_MAIL, BY_STANDBY };
enum delivery { DELIVERED, UNDELIVERED, TO_BE_RETRIED };
enum mark { UNMARKED, MARKED_AMBIGUOUS_SEND, MARKED_RESTART, MARKED_SITE_SILENT, MARKED_OTHER };

struct message {
    int t, node;
    enum user to;
    enum method method; /* BY_MAIL is the rule for low urgency. */
    enum delivery delivery;
    enum mark mark;
    bool is_digest, is_page;
    bool reports_no_answer;    /* It notifies a user that their added responder has not answered. */
    bool is_unconfirmed;       /* The provider's response was lost. */
    unsigned incidents;        /* The incidents that it pages for, or reports as resolved. */
    unsigned subjects;         /* Also the incidents about which it has other news. */
    unsigned earlier;          /* The incident that a digest lists as still unacknowledged. */
    uint8_t alerts[INCIDENTS]; /* The firing alerts that it names. A digest names none. */
    uint8_t sites[INCIDENTS];  /* The affected sites that it names. */
    uint64_t keys[INCIDENTS];  /* The deduplication keys. A call has none. */
    /* For each alert whose labels keep changing, the start of the latest one that it names. */
    uint16_t starts[INCIDENTS][ALERTS];
    /* The alarms that it pages for, as the nodes that they report as unreachable. */
    unsigned alarms, missing_edges;
    bool has_missed_alarm, has_other_alarm;
    unsigned not_paged; /* The incidents for which it pages with TocsinAlertNotPaged. */
    /* When the sender's roster last had the recipient on call, or no one for a fixed recipient. */
    int on_call_at;
};

struct record {
    struct organization org;
    int end;
    bool skips_oracle; /* Only the promise checker judges the run. */
    struct {
        struct event *v;
        size_t n, cap;
    } events; /* In order of time. */
    struct {
        struct message *v;
        size_t n, cap;
    } messages;
};

extern const char *const node_names[NODES], *const user_names[USERS];
