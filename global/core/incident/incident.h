/* Incidents: what people are notified of. One for each (owning team, rule, values of the rule's
 * labels), over all sites, in generations.
 *
 *   opened ──▶ triggered ─────────────── ack ──────────────▶ acknowledged
 *               │      ▲                                      │       │
 *               │      └── un-ack, ack_timeout, fires again ──┘       │
 *               │          for reopen_window, or new alerts           │
 *               └──── nothing fires, or by hand ──▶ resolved ◀────────┘
 *
 * A resolved one goes on as it was when an alert of its key fires within reopen_window. After that,
 * or when a person has resolved it, a new incident is opened: the next generation of the key.
 *
 * The state is derived, never queued: resolved is what no member holds open; acknowledged, what has
 * an ack that is not revoked. New alerts, which no ack covers, end that once somebody is paged for
 * them, and until they are over (new_alerts.h).
 *
 * Position is the last step that was claimed, by whichever node: (lap, phase, round, step), phase 0
 * the owner's policy and phase 1 root's. A lap begins when the policy is begun anew; rounds are
 * counted on over laps, so that no two pages are of one name. What is due next follows from it
 * (escalate.h); a mirror carries it to the other nodes (incident_mirror.c). Marks are the pages of
 * that step and whether each was accepted. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/escalation/position.h"
#include "global/core/incident/actions.h"
#include "global/core/incident/delivery.h"
#include "global/core/incident/forced_alerts.h"
#include "global/core/incident/throttle.h"
#include "global/core/incident/timeline.h"
#include "global/core/sites/stream_cursors.h"

#define INCIDENT_ID_N 24
#define DEDUP_KEY_N 32
#define INCIDENT_ACKS_MAX 64 /* beyond, a revoked one is forgotten, else the oldest */
#define ACK_USER_MAX 128
#define MIRROR_COMMENT_MAX 200 /* of a comment that the other nodes are sent */
#define INCIDENT_MARKS_MAX 256
#define NOTIFIED_MAX 256 /* beyond, they are not remembered, and perhaps notified again */
#define INCIDENT_SITES_MAX 4096
#define INCIDENT_NAMES_MAX 64

struct global;
struct member;
struct paged; /* who was paged, and what they have heard since: paged.h */
struct rule;
struct system_alert;
struct team;

enum severity {
    SEVERITY_NONE = 0,
    SEVERITY_INFO,
    SEVERITY_WARNING,
    SEVERITY_ERROR,
    SEVERITY_CRITICAL
};

/* One page of the present step. */
struct mark {
    char *target; /* receiver, or USER/RECEIVER (targets.h) */
    char *reason; /* step, reopened, owner, new_alerts:K, threshold, severity */
    bool done;    /* its receiver accepted it */
    bool failed;  /* every integration of the receiver refused finally */
    bool own;     /* this process made it: nobody can have sent it before */
    bool some;    /* one of the receiver's integrations accepted it (this process only) */
    uint64_t by;  /* … which ones, a bit each for the first 64 */
    bool unsure;  /* a send was called off on its way, it may have arrived; not stored */
    int64_t due_wall_ms, due_mono_ms; /* by a user's own rules, not before; 0: at once */
};

/* The receivers that the steps have named since the lap began, whoever owned the incident then, and
 * which of them have accepted a page. An owner that comes later tells the others. */
struct notified {
    struct notified_receiver {
        char *name;
        bool accepted;
    } * v;
    size_t n, cap;
};

struct ack {
    char id[33];
    char *user;
    char *comment; /* NULL: none */
    int64_t at_wall_ms;
    int64_t at_mono_ms; /* the same on our clock, as far as it is known */
    bool revoked;
    bool outlived;      /* the incident was over since, and has reopened */
    bool bounded;       /* it covers what was known, else everything: a released node's */
    struct known known; /* … by the node that took it, then */
    unsigned lap;       /* in which it was given */
};

struct paged_list {
    struct paged **v; /* owned; in the order of their first pages */
    size_t n, cap;
};

/* Who claimed the present step, as far as it matters for the pages still owed: those of a step that
 * this process claimed are new, the others may have been sent before. So may those that were due
 * before a crash: pages do not wait for a disk that takes no claim. */
enum claim { CLAIM_OTHER, CLAIM_RESTORED, CLAIM_TAKEN_OVER, CLAIM_HERE, CLAIM_HERE_AGAIN };

/* The members are grouped by the file that maintains them. Restoring a row and merging a mirror
 * (lifecycle/) write to most groups. */
struct incident {
    /* incident/incident_table.c: the identity, the indexes and the queues */
    char id[INCIDENT_ID_N + 1];
    char dedup_key[DEDUP_KEY_N + 1];
    uint64_t generation;
    struct heap_node due; /* in incidents.due */
    bool dirty;           /* row and mirror are to be written at the end of the step */
    bool as_restored;     /* nothing has changed since the start read it: writing it can wait */
    TAILQ_ENTRY(incident) dirty_link, list_link; /* the former: in `dirty`, or else in `restored` */
    UT_hash_handle hh;

    /* incident/incident.c: the affected sites and the links to the configuration */
    const struct team *team; /* of the present configuration; whoever owns its alerts when the name
                                is gone, else root */
    const struct rule *rule; /* NULL when the name is gone and nothing fires */
    struct {
        char **v;
        size_t n, cap;
    } sites; /* every site that had a member in this generation, sorted */

    /* incident/firing_index.c: an index, so that resolving an alert does not scan all members */
    TAILQ_HEAD(, member) holding; /* those that hold it open, by site: holding.h */
    struct {
        struct first_holding {
            const struct site *site;
            struct member *member;
        } * v;
        size_t n, cap;
    } firsts; /* of each site there, by its name */

    /* incident/refire.c: when the last alert was resolved */
    const struct site *ended_site; /* whose alert was the last to end; NULL: nobody said when */
    int64_t ended_wall_ms;         /* when, by the clock of that site's sources */
    int64_t ended_mono_ms;         /* not before that, by ours */

    /* incident/acks.c and incident/ack_coverage.c */
    struct {
        struct ack *v;
        size_t n, cap;
    } acks;
    struct {
        size_t n;              /* members that fire and that no ack covers, while there are acks */
        int64_t since_mono_ms; /* that there are any; 0: there are none */
        unsigned rounds;       /* how often such have begun a lap */
        int64_t wall_ms;       /* when they did so last, by the claimer's clock */
        int64_t mono_ms;       /* the same on ours */
    } new_alerts;

    /* incident/timeline.c, incident/actions.c and incident/throttle.c */
    struct timeline timeline;
    struct deeds deeds;
    struct pace pace;

    /* paging/escalate.c: the position in the escalation policy */
    struct position at;
    unsigned rounds;             /* the highest so far, in either phase */
    int64_t step_wall_ms;        /* when that step was claimed, by the claimer's clock; 0 before */
    int64_t step_mono_ms;        /* the same on ours */
    int64_t heard_mono_ms;       /* when this node learned of that step; never from a wall clock */
    int64_t other_since_mono_ms; /* since when something is due that another node comes first for;
                                    0: nothing is */
    enum claim claim;
    bool split; /* at the claim another node may have had duty too: it may have claimed as well */
    struct known notified_known; /* what those who claimed steps knew then: people know of it */
    struct {                     /* An acknowledgement has ended, so the policy must start again. */
        unsigned lap;            /* The restart is pending until `at.lap` reaches this lap. */
        char skip[ACK_USER_MAX + 1]; /* The user who unacknowledged, or "" after a timeout. */
        int64_t mono_ms;             /* When this node learned of it. */
    } restart;
    bool
        last_silent_round; /* This round of root's policy began while the sites were unreachable. */
    unsigned severity_paged; /* of the last page */
    uint64_t sites_paged;
    char *terminal; /* why there is no next step; NULL: there is one */

    /* paging/targets.c: the recipients of the current step and of earlier steps */
    struct {
        struct mark *v;
        size_t n, cap;
    } marks;
    struct notified notified;
    unsigned in_vain; /* steps in a row that have found nobody, up to the present one */

    /* paging/pages.c */
    TAILQ_HEAD(, page) pages;
    bool page_accepted; /* somebody has accepted a page of this generation */

    /* paging/deliveries.c, paging/followups.c and paging/responders.c */
    struct deliveries deliveries;
    struct paged_list paged;
    bool review_later; /* A page is left to another node for now: responders_review_later. */

    /* lifecycle/lifecycle.c: the subject, the members and the state */
    char *team_name, *rule_name, *title;
    struct system_alert *system; /* not NULL: owned; the incident has no members */
    TAILQ_HEAD(, member) members;
    size_t members_n;
    int64_t started_wall_ms; /* none has begun later, by its source's clock */
    bool resolved;
    int64_t opened_wall_ms, resolved_wall_ms;
    int64_t
        resolved_mono_ms; /* decides whether it reopens: a clock that steps splits no incident */
    int64_t reopened_mono_ms; /* after its last end; 0: it was not over */
    int64_t begun_mono_ms;    /* opened or reopened by this process; 0: before */

    /* lifecycle/force_resolve.c and incident/forced_alerts.c */
    bool forced;
    char *forced_by, *forced_comment; /* NULL: nobody, nothing */
    struct forced_alerts forced_alerts;

    /* lifecycle/reassign.c */
    struct {
        uint64_t n;                     /* how often it has changed: the greater one holds */
        char by[IDENTITY_NAME_MAX + 1]; /* the node that changed it */
        unsigned lap;   /* that somebody began by giving it to the team; 0: nobody */
        char user[129]; /* whom somebody has given it to since; "": nobody */
        uint64_t under; /* global_config.ownership_hash by which it was found last */
        bool linked;    /* other keys lead here */
    } owner;            /* owner.h */

    /* lifecycle/recovery.c */
    bool recovered; /* over when this process heard of it: recovered.h */
    bool past;      /* … and nobody is to hear anything of it any more */

    /* lifecycle/review.c, lifecycle/incident_rows.c and lifecycle/incident_mirror.c */
    uint64_t reviewed; /* stamp of the last walk that saw it */
    uint64_t row_hash; /* of what the store has; 0: it is to be written, whatever it says */
    int64_t mirrored_ack_timeout_ms; /* as last sent, so that a reload updates the edges */

    /* standby/journal_timeline.c */
    struct {
        char **v;
        size_t n, cap;
    } known_as; /* other ids in the pages of edges that stood by */
};

/* The same on all nodes; dedup_key has DEDUP_KEY_N bytes. */
void incident_make_id(char ret[INCIDENT_ID_N + 1], struct str dedup_key, uint64_t generation);
struct str incident_id(const struct incident *i); /* lent; "" for NULL */
bool incident_acked(const struct incident *i);    /* nobody is to be paged */
bool incident_has_ack(const struct incident *i);  /* … but for alerts that it does not cover */
const char *incident_state(const struct incident *i); /* triggered acknowledged resolved */
unsigned incident_severity(const struct global *g,
                           const struct incident *i); /* of its unsuppressed members */
unsigned severity_of(struct str label);
const char *severity_name(unsigned severity);
bool incident_suppressed(const struct global *g,
                         const struct incident *i); /* every holding member is */
bool incident_has_site(const struct incident *i, struct str site);
bool incident_add_site(struct incident *i, struct str site); /* true: it is new */
void incident_bind(struct global *g, struct incident *i); /* names to the configuration's structs */
void incident_log(struct global *g, const struct incident *i, struct out *out, const char *cause);
void incident_count_rounds(struct incident *i, uint64_t rounds); /* there were as many */

/* What this node has of the streams with a member in the incident: of some of its alerts the rows
 * before them may still wait. */
void incident_note_known(const struct incident *i, struct known *k);

/* By the present configuration: the team that it has while any alert is still that one's; else
 * whoever owns them all, or the nearest team above those that do. NULL: nothing fires. */
const struct team *owner_wanted(const struct global *g, const struct incident *i);
