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
#include "global/core/config/config.h"
#include "global/core/incident/actions.h"
#include "global/core/incident/forced_alerts.h"
#include "global/core/incident/throttle.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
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

enum severity {
    SEVERITY_NONE = 0,
    SEVERITY_INFO,
    SEVERITY_WARNING,
    SEVERITY_ERROR,
    SEVERITY_CRITICAL
};

struct position {
    unsigned lap, phase, round;
    int step;             /* -1: nothing was claimed yet */
    unsigned first_round; /* of this phase in this lap; follows from the others */
    bool to_acker;        /* before the policy: whoever has acknowledged is paged (new_alerts.h) */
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

struct paged; /* who was paged, and what they have heard since: paged.h */
struct paged_state;

struct paged_list {
    struct paged **v; /* owned; in the order of their first pages */
    size_t n, cap;
};

struct page;

/* Who claimed the present step, as far as it matters for the pages still owed: those of a step that
 * this process claimed are new, the others may have been sent before. So may those that were due
 * before a crash: pages do not wait for a disk that takes no claim. */
enum claim { CLAIM_OTHER, CLAIM_RESTORED, CLAIM_TAKEN_OVER, CLAIM_HERE, CLAIM_HERE_AGAIN };

#define NOBODY_ALERTNAME "TocsinNobodyOnCall"

/* What a system incident stands for: one about the hierarchy itself, such as a site's silence. With
 * a label `node` it is that node's own affair: no other knows of it, and that one pages. */
struct system_alert {
    struct arena *arena; /* labels and summary lie in it */
    struct labels labels;
    struct str summary;
    bool over;
};

struct incident {
    char id[INCIDENT_ID_N + 1];
    char dedup_key[DEDUP_KEY_N + 1];
    uint64_t generation;
    char *team_name, *rule_name, *title;
    const struct team *team; /* of the present configuration; whoever owns its alerts when the name
                                is gone, else root */
    struct {
        uint64_t n;                     /* how often it has changed: the greater one holds */
        char by[IDENTITY_NAME_MAX + 1]; /* the node that changed it */
        unsigned lap;            /* that somebody began by giving it to the team; 0: nobody */
        char user[129];          /* whom somebody has given it to since; "": nobody */
        uint64_t under;          /* global_config.owners by which it was found last */
        bool linked;             /* other keys lead here */
    } owner;                     /* owner.h */
    const struct rule *rule;     /* NULL when the name is gone and nothing fires */
    struct system_alert *system; /* not NULL: owned; the incident has no members */

    TAILQ_HEAD(, member) members;
    size_t members_n;
    struct {
        char **v;
        size_t n, cap;
    } sites; /* every site that had a member in this generation, sorted */
    struct {
        char **v;
        size_t n, cap;
    } known_as; /* other ids in the pages of edges that stood by */

    bool resolved, forced;
    bool recovered;                   /* over when this process heard of it: recovered.h */
    bool past;                        /* … and nobody is to hear anything of it any more */
    char *forced_by, *forced_comment; /* NULL: nobody, nothing */
    struct forced_alerts forced_alerts;
    int64_t opened_wall_ms, resolved_wall_ms;
    int64_t
        resolved_mono_ms; /* decides whether it reopens: a clock that steps splits no incident */
    int64_t reopened_mono_ms;      /* after its last end; 0: it was not over */
    int64_t begun_mono_ms;         /* opened or reopened by this process; 0: before */
    const struct site *ended_site; /* whose alert was the last to end; NULL: nobody said when */
    int64_t ended_wall_ms;         /* when, by the clock of that site's sources */
    int64_t ended_mono_ms;         /* not before that, by ours */
    struct {
        struct ack *v;
        size_t n, cap;
    } acks;

    struct position at;
    unsigned rounds;             /* the highest so far, in either phase */
    int64_t step_wall_ms;        /* when that step was claimed, by the claimer's clock; 0 before */
    int64_t step_mono_ms;        /* the same on ours */
    int64_t heard_mono_ms;       /* when this node learned of that step; never from a wall clock */
    int64_t other_since_mono_ms; /* since when something is due that another node comes first for;
                                    0: nothing is */
    struct {
        struct mark *v;
        size_t n, cap;
    } marks;
    struct notified notified;
    struct paged_list paged;
    struct deliveries deliveries;
    unsigned in_vain;            /* steps in a row that have found nobody, up to the present one */
    struct known notified_known; /* what those who claimed steps knew then: people know of it */
    struct {
        size_t n;              /* members that fire and that no ack covers, while there are acks */
        int64_t since_mono_ms; /* that there are any; 0: there are none */
        unsigned rounds;       /* how often such have begun a lap */
        int64_t wall_ms;       /* when they did so last, by the claimer's clock */
        int64_t mono_ms;       /* the same on ours */
    } new_alerts;
    struct {          /* An acknowledgement has ended, so the policy must start again. */
        unsigned lap; /* The restart is pending until `at.lap` reaches this lap. */
        char skip[ACK_USER_MAX + 1]; /* The user who unacknowledged, or "" after a timeout. */
        int64_t mono_ms;             /* When this node learned of it. */
    } restart;
    bool
        last_silent_round; /* This round of root's policy began while the sites were unreachable. */
    int64_t mirrored_ack_timeout_ms; /* as last sent, so that a reload updates the edges */
    bool review_later; /* A page is left to another node for now: responders_review_later. */
    enum claim claim;
    bool split; /* at the claim another node may have had duty too: it may have claimed as well */
    unsigned severity_paged; /* of the last page */
    uint64_t sites_paged;
    bool page_accepted; /* somebody has accepted a page of this generation */
    char *terminal;     /* why there is no next step; NULL: there is one */

    struct heap_node due; /* in incidents.due */
    TAILQ_HEAD(, page) pages;
    struct timeline timeline;
    struct deeds deeds;
    struct pace pace;
    uint64_t reviewed; /* stamp of the last walk that saw it */
    bool dirty;        /* row and mirror are to be written at the end of the step */
    bool as_restored;  /* nothing has changed since the start read it: writing it can wait */
    uint64_t row_hash; /* of what the store has; 0: it is to be written, whatever it says */
    TAILQ_ENTRY(incident) dirty_link, list_link; /* the former: in `dirty`, or else in `restored` */
    UT_hash_handle hh;

    /* Of thousands of members that end one after the other, none is looked at again. */
    TAILQ_HEAD(, member) holding; /* those that hold it open, by site: holding.h */
    struct {
        struct first_holding {
            const struct site *site;
            struct member *member;
        } * v;
        size_t n, cap;
    } firsts;                /* of each site there, by its name */
    int64_t started_wall_ms; /* none has begun later, by its source's clock */
};

/* What is known of a dedup key beyond its present incident. */
struct dedup {
    char key[DEDUP_KEY_N + 1];
    size_t incidents_n;         /* that are kept here */
    int64_t idle_mono_ms;       /* since when it is none */
    struct incident *last;      /* the newest generation here; NULL: none yet */
    uint64_t generation;        /* of that */
    uint64_t mirror_generation; /* the newest that another node reported */
    bool mirror_open, mirror_forced;
    char leads_to[DEDUP_KEY_N + 1];  /* the key under which its alerts have an incident open; "" */
    bool mirror_own;                 /* only this node reported it, before it lost its store */
    int64_t mirror_resolved_wall_ms; /* by its node's clock */
    UT_hash_handle hh;
};

struct incidents {
    struct incident *by_id;
    struct dedup *by_key;
    TAILQ_HEAD(incident_list, incident) list; /* oldest first */
    TAILQ_HEAD(, incident) dirty, restored;
    struct heap due, paced;
    size_t n, open_n;
    size_t full_n;          /* up to so many there is no use in looking for room; 0: there is */
    uint64_t members_order; /* of the last change when a look for members to forget was in vain */
    uint64_t ack_count, walk;
    uint64_t owners_agreed; /* global_config.owners that all live nodes had */
    int64_t owners_look_mono_ms;
    int64_t purge_mono_ms;
    int64_t evicted_wall_ms;     /* the latest opening time of an incident deleted for room, or 0 */
    int64_t evicted_log_mono_ms; /* when the next warning about that may be logged */
    struct former *former;       /* former.h */
    struct {
        struct lost_incident { /* recovered.h */
            char id[INCIDENT_ID_N + 1];
            char *body;
        } * v;
        size_t n, cap, bytes;
        int64_t look_mono_ms;
    } lost;
    int64_t responders_mono_ms; /* when to look for some whom nobody pages; 0: there are none */
    struct paged_state *paged;
    struct shift_changes *shift_changes; /* NULL until the node has started */
    struct {
        uint64_t opened, resolved, reopened, claims, takeovers, acks, acks_in_transit, terminal,
            refused, mirrors_cut, superseded, members_forgotten, new_alerts_laps, owners_changed,
            in_vain, deeds[DEED_KINDS];
    } counts;
};

/* ---- system.c ---- */

struct system_alert *system_alert_new(struct labels labels, struct str summary); /* copies */
void system_alert_free(struct system_alert *s);
bool system_alert_local(const struct system_alert *s); /* this node's own affair */
/* Whose it is: the team that it speaks of, else whoever owns these labels. */
const struct team *system_alert_team(const struct global_config *c, struct labels labels);

/* ---- incident.c ---- */

struct incident *incident_find(const struct global *g,
                               struct str id); /* or an unambiguous prefix of ≥ 6, or the newest of
                                                  another name; NULL */
struct incident *incident_get(const struct global *g, struct str id); /* exact; NULL */
/* The same on all nodes; dedup_key has DEDUP_KEY_N bytes. */
void incident_make_id(char ret[INCIDENT_ID_N + 1], struct str dedup_key, uint64_t generation);
struct incident *incident_new(struct global *g, struct dedup *d, uint64_t generation);
void incident_changed(
    struct global *g,
    struct incident *i); /* row, mirror and due are brought up to date at the step's end */
/* The same, when no more than its alerts and their sites are otherwise: it may wait (pace.h). */
void incident_alerts_changed(struct global *g, struct incident *i);
bool incident_acked(const struct incident *i);   /* nobody is to be paged */
bool incident_has_ack(const struct incident *i); /* … but for alerts that it does not cover */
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
void incident_due(struct global *g, struct incident *i,
                  int64_t at_mono_ms);                           /* TIME_NEVER: not at all */
void incident_count_rounds(struct incident *i, uint64_t rounds); /* there were as many */
void incident_adopt_step(struct global *g, struct incident *i, struct position at,
                         int64_t step_wall_ms);

/* What this node has of the streams with a member in the incident: of some of its alerts the rows
 * before them may still wait. */
void incident_note_known(const struct incident *i, struct known *k);

struct dedup *dedup_find(const struct global *g, struct str key); /* NULL when unknown */
struct dedup *dedup_get(struct global *g, struct str key);        /* made when unknown */
/* Alerts of `key` belong to the incident of `to` while that is open, or may reopen. False: it is
 * the same key. */
bool dedup_link(struct global *g, struct str key, struct str to);
struct dedup *dedup_lead(struct global *g, struct str key); /* there, else the key's own */
void dedups_purge(struct global *g); /* those of which nothing is left to be known */

/* m is news: does anything of the incident fire, or when did the last one end? */
void incident_note_end(const struct global *g, struct incident *i, const struct member *m);
/* The same of an end that is reported after the alert fires again. */
void incident_note_past_end(const struct global *g, struct incident *i, const struct site *site,
                            int64_t ended_wall_ms);
/* Has anybody been paged for the present firing of m, or acknowledged it, as part of i? */
bool incident_is_told(const struct incident *i, const struct member *m);
/* How long nothing of the incident fired before the episode of m, as far as the sources say both;
 * at most reopen_window. Of two sites, no longer than ours can have been without word of the end.
 */
int64_t incident_pause_ms(const struct global *g, const struct incident *i, const struct member *m);
/* May that be so long, more than 0, for any of its alerts? */
bool incident_may_pause(const struct incident *i, int64_t ms);
/* The alert of m fires anew after a whole reopen_window, and only what other edges have not sent
 * yet keeps the incident open. */
bool incident_was_over(const struct global *g, const struct incident *i, const struct member *m);
/* An end was reported that late: all that fires began a whole reopen_window after it, and nobody
 * has been notified or has acknowledged since. */
bool incident_began_anew(const struct global *g, const struct incident *i);

/* ---- acts.c: acks ---- */

struct ack *ack_find(struct incident *i, struct str id);
struct ack *ack_add(const struct global *g, struct incident *i, struct str id, struct str user,
                    int64_t at_wall_ms); /* NULL: no room, or no id */
void ack_clear(struct ack *a);
/* Which was given first, as all nodes have it. */
int ack_cmp(int64_t at_wall_ms, struct str id, const struct ack *b);
/* What people say, as it is kept and sent; the old text goes. */
void comment_set(char **to, struct str comment);
void incident_take_ack(struct global *g, struct incident *i, struct str user, struct str comment,
                       struct out *out);
/* One that was given elsewhere, and has its id from there. */
struct foreign_ack {
    struct str id, user, comment;
    int64_t at_wall_ms;
    bool late; /* it covers what people had been paged for, not what is known by now */
};
void incident_take_foreign_ack(struct global *g, struct incident *i, const struct foreign_ack *f,
                               struct out *out);
/* Those whose id begins so, given before that time. False: there is none that holds. */
bool incident_revoke_foreign_acks(struct global *g, struct incident *i, struct str prefix,
                                  int64_t before_wall_ms, struct str who, const char *why,
                                  struct out *out);
/* The store did not take it: it has never held. */
void incident_drop_ack(struct global *g, struct incident *i, struct str id, struct out *out);
void incident_revoke_acks(struct global *g, struct incident *i, struct str who, const char *why,
                          struct out *out);

/* ---- incidents.c ---- */

/* m is over, and has no incident: the one that it would have belonged to, perhaps a new one that is
 * over, too. */
struct incident *incident_of_past(struct global *g, struct member *m, struct out *out);

/* The state of what key_text names: opens the incident, raises its severity, ends it. Nothing
 * happens while it stays as it was, also after a person has resolved it by hand. */
struct incident *incident_system(struct global *g, struct str key_text,
                                 const struct system_alert *alert, struct str rule,
                                 struct str title, const char *over_cause, struct out *out);
void incident_review(struct global *g, struct incident *i, const char *cause,
                     struct out *out); /* resolved or not? */
void incident_force(struct global *g, struct incident *i, struct str user, struct str comment,
                    struct out *out);
/* What fires and was not known to the node that closed it goes over to the next generation; known
 * NULL: what began after since_wall_ms. */
void incident_leave_forced(struct global *g, struct incident *i, const struct known *known,
                           int64_t since_wall_ms, struct out *out);
/* Moves the alerts that i was resolved for out of an earlier generation that is still open. */
void incident_take_forced(struct global *g, struct incident *i, struct incident *earlier,
                          struct out *out);
/* The store did not take that: what fires is open again. */
void incident_unforce(struct global *g, struct incident *i, struct out *out);
/* Another node has a later generation of the key open while ours is: its members go over, so that
 * all nodes speak of one incident again. */
void incident_follow(struct global *g, struct dedup *d, struct out *out);

/* The dedup key of m by the present configuration; in the arena. */
struct str incident_key_of(const struct global *g, const struct member *m, struct arena *a);
void incident_unfile(struct member *m); /* it has no incident then */
/* A site has a member in the incident, by this node's word or another's. */
void incident_affect_site(struct global *g, struct incident *i, struct str site, struct out *out);

/* ---- incident_rows.c ---- */

/* Its row, and its mirror for the other nodes, which leaves once that is stored. */
void incident_put(struct global *g, struct incident *i, struct out *out);
void incident_put_row(struct incident *i, struct out *out); /* the row alone */
void incident_forget(struct global *g, struct incident *i,
                     struct out *out);                      /* purge: rows, members, mirrors */
int64_t incidents_purge(struct global *g, struct out *out); /* past retention; next time, mono */
void incident_free(struct incident *i);
/* The configured retention, or less if the limit on the number of incidents has shortened it. */
int64_t incidents_retention_ms(const struct global *g);

/* ---- incident_mirror.c ---- */

void incident_send_mirror(struct global *g, struct incident *i, struct out *out);
void incident_merge_mirrors(struct global *g, struct incident *i,
                            struct out *out); /* what others told before it existed here */
