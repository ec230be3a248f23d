/* Standby: the site's edges escalate while no global node can. When the last term of paging duty
 * has lapsed and no global node answers, one edge of the site pages those whom `standby.steps`
 * names, step after step and round after round, until the alerts end or a node answers again.
 *
 * An incident here is what fires under one alertname and service. Its record says which step was
 * taken last, when, by which edge, and whether somebody has accepted its page. It is stored before
 * that page leaves, and told to the site's other edges (edge_cluster_standby.c): they wait for each
 * other as they do before they grant duty, and the next one goes on when the step of the one before
 * does not come, or its page is not accepted. Of two records of an incident the one with the later
 * step counts, and no wall clock says which that is: a message tells how long ago the step was. */
#pragma once

#include "common/base/heap.h"
#include "common/base/json/json_view.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/model/standby_id.h"
#include "common/core/notify/attempt.h"
#include "edge/core/config/config.h"

#define STANDBY_INCIDENTS_MAX 20000         /* beyond, alerts join one incident */
#define STANDBY_SILENCE_MS (10 * MS_PER_S)  /* no global node has answered for so long */
#define STANDBY_PATIENCE_MS (60 * MS_PER_S) /* for one that answers to get the duty */
#define STANDBY_GRANT_MS (15 * MS_PER_S)    /* … after the last term: edges take turns to grant */
#define STANDBY_OWED_MS (10 * MS_PER_S)     /* another edge has so long to have its page accepted */
#define STANDBY_REFUSED_MS (30 * MS_PER_S)  /* when all have refused, the next step is due */
#define STANDBY_PAUSE_MS (3 * MS_PER_S)     /* for another edge that is about to grant the duty */
#define STANDBY_PAUSES_MS (10 * MS_PER_S)   /* … and no other pause for so long */
#define STANDBY_LISTEN_MS (2 * MS_PER_S)    /* to the others, before the first step */
#define STANDBY_REVIEW_MS MS_PER_S          /* between two looks at all that fires */
#define STANDBY_REPEATED_MS (2 * MS_PER_MIN) /* Prometheus repeats what fires within */
#define STANDBY_REOPEN_MS (5 * MS_PER_MIN)   /* reopen_window, while no global node has told it */
#define STANDBY_KEPT_MS MS_PER_H             /* records, once a global node has the duty */
#define STANDBY_DELAY_MAX_MS (7 * MS_PER_DAY)
#define STANDBY_TIMEOUT_MAX_MS (3650 * MS_PER_DAY) /* keeps sums of times from overflowing */
#define STANDBY_HAND_OVER_MS (8 * MS_PER_S) /* a page on its way holds up a grant no longer */
#define STANDBY_TOGETHER_MS \
    (3 * MS_PER_S) /* the edges hear of an alert, and of each other, within */
#define STANDBY_POSITION_UNKNOWN UINT64_MAX
#define STANDBY_LONG_AGO (INT64_MIN / 2) /* mono: nothing was done yet */

struct alert;
struct edge;
struct metrics;
struct spool;
struct spool_row;
struct standby_known;
struct standby_refused;
struct standby_told;
struct uplink;

#define STANDBY_COMMENT_MAX 200

#define STANDBY_NOTES_MAX 20 /* of an incident */
#define STANDBY_SEAL_N 64    /* hexadecimal digits */

struct standby_note { /* the same */
    char id[17];
    char by[129], text[1001];
    int64_t at_wall_ms;
};

#define STANDBY_PAGED_MAX 40 /* pages of an incident that are remembered */

struct standby_paged { /* one that left here, and its receiver's last word */
    char id[17];
    char to[129];
    char as[STANDBY_ID_N + 1]; /* the incident's id in its text */
    int64_t at_wall_ms;
    uint64_t step;
    bool refused;
};

struct standby_ack { /* taken by an edge */
    char id[33];     /* "": there is none */
    char by[129], comment[STANDBY_COMMENT_MAX + 1];
    int64_t at_wall_ms;
    int64_t timeout_ms; /* counted from at_wall_ms; 0 if it never times out */
    char stream[37];    /* it covers what this one had told by then */
    uint64_t epoch, seq;
};

struct standby_record {
    char id[STANDBY_ID_N + 1];
    uint64_t generation;            /* it has ended and begun anew so often */
    uint64_t steps;                 /* taken so far, all rounds together */
    int64_t step_wall_ms;           /* for the store: a restart knows no other clock */
    int64_t next_ms;                /* from then until the next one */
    char by[IDENTITY_NAME_MAX + 1]; /* the edge that took the last one */
    bool paged;                     /* and somebody has accepted its page */
    struct standby_ack ack;         /* the newest */
    int64_t covered_wall_ms; /* an edge took one then, for all that fired there; 0: none has */
};

struct standby_names { /* alerts of an incident, oldest first; standby_names.c's own */
    struct standby_name {
        uint64_t name; /* of one firing */
        bool alert;    /* else: the fingerprint, for all firings while the incident goes on. The
                          others are not told: they would not know of which incident it was said */
        int64_t heard_mono_ms; /* when it was added */
        int64_t since_mono_ms; /* when it began to fire here; STANDBY_LONG_AGO: it has not yet */
    } * v;
    size_t n, cap;
};

struct standby_page;

struct standby_incident {
    struct standby_record r;
    char *title;
    struct {
        uint64_t *v;
        size_t n, cap;
    } firing; /* alerts, as of the last review */
    size_t unsuppressed;
    int64_t oldest_mono_ms; /* when the first of them began */
    bool covers;            /* an ack does, one of them at least */
    bool was_due;           /* some of them, while a global node may have had the duty */
    bool covers_more;       /* … than the others know, as of the last review */
    const struct standby_known_ack *global_ack; /* that tier's, for some of it; NULL */
    bool resumed;                               /* not reviewed since a global node had the duty */
    uint64_t position;   /* where the global nodes were with it before that, if this life knows */
    int64_t ack_mono_ms; /* when r.ack was given */
    bool ack_timed_out;  /* As of the last review, r.ack covers nothing. */
    int64_t covered_mono_ms;      /* r.covered_wall_ms by this clock, or STANDBY_LONG_AGO */
    struct standby_names covered; /* somebody has acknowledged these, whenever they were heard */
    struct standby_names held;    /* of these a global node has paged */
    int64_t held_until_mono_ms;   /* … and is to take its next step then */
    unsigned held_told;           /* times that the other edges have been sent that */
    int64_t anew_mono_ms;         /* what was done by then is of a former generation */
    int64_t due_mono_ms;   /* when a global node would take its next step; the past: at once */
    int64_t since_mono_ms; /* that it is due here; 0: there is nothing unsuppressed */
    char known_as[STANDBY_ID_N + 1]; /* the global nodes' name for it; "" when it has none */
    bool known;                      /* … of what fires, as of the last review */
    int64_t over_mono_ms;            /* since when nothing fires; 0: something does */
    int64_t again_mono_ms;           /* … and does again, after all acks; 0: it was not over */
    bool restored;                   /* … and nothing has, in this life */
    int64_t step_mono_ms;            /* r.step_wall_ms by our clock */
    int64_t heard_mono_ms;           /* when we learned of that step */
    const char *cause;               /* why its pages may be repetitions; "" */
    bool refused;                    /* all whom the step names have refused for good */
    unsigned told;                   /* times that the other edges have been sent this record */
    unsigned receipts;               /* BIT(node): that global node has this record */
    unsigned under_way;              /* BIT(node): it is in a journal on its way there */
    uint64_t txn;                    /* of its row */
    struct {
        struct standby_note *v;
        size_t n, cap;
    } notes; /* oldest first */
    struct {
        struct standby_paged *v;
        size_t n, cap;
    } paged; /* the same */
    TAILQ_HEAD(, standby_page) pages;
    TAILQ_ENTRY(standby_incident) link;
    UT_hash_handle hh;
};

struct standby {
    bool started, on;
    bool by_link; /* the request that is being answered has the key of a page's link */
    char key[STANDBY_SEAL_N + 1];    /* the site's; "": no global node has given one */
    int64_t reopen_ms;               /* what fires again within is the same incident */
    bool answered;                   /* some global node is there to be granted the duty */
    int64_t turned_mono_ms;          /* since when that holds */
    int64_t begun_mono_ms;           /* … `on` */
    int64_t paused_until_mono_ms;    /* no step before: another edge is about to grant the duty */
    int64_t ended_mono_ms;           /* when it was `on` last */
    int64_t lapsed_mono_ms;          /* when the last term had ended by then */
    int64_t handed_mono_ms;          /* a global node has had the duty since; 0: none */
    struct standby_known *known;     /* while `on` */
    struct standby_refused *refused; /* … alerts for which the spool has no room */
    struct standby_told *told;       /* standby_told.h */
    struct standby_incident *by_id;
    TAILQ_HEAD(, standby_incident) incidents; /* oldest first */
    uint64_t reviewed_high;                   /* of the spool; 0: everything is to be looked at */
    int64_t review_mono_ms;                   /* not before */
    int64_t acks_end_mono_ms;                 /* … and then at the latest */
    int64_t due_mono_ms;                      /* when the next step of any incident is */
    bool untold;                              /* the other edges are to be sent some record */
    unsigned asked; /* times that they were asked for theirs, since the start, or since `on` */
    int64_t tell_mono_ms; /* … and once more then */
    size_t peers_n;       /* of them, this one included */
    struct attempts attempts;
    struct rand rand;
    struct heap next;                   /* pages that wait for their time */
    TAILQ_HEAD(, standby_page) waiting; /* … for their record to be stored; by txn */
    const struct edge_config *config;   /* that receivers' answers are remembered of */
    struct {
        uint64_t acks, notes, begun, steps, takeovers, sent, accepted, refused, records_bad, forged;
        uint64_t links_refused;
    } count;
};

/* What people call it: by its name at the global nodes, if it has one. */
static inline const char *standby_called(const struct standby_incident *i)
{
    return i->known_as[0] != '\0' ? i->known_as : i->r.id;
}

struct standby *standby_new(void);
void standby_free(struct edge *e, struct standby *s);
/* A row of the store; before the start. False: it cannot be read. */
bool standby_restore(struct edge *e, struct standby *s, const struct row_op *row, struct now now);
void standby_start(struct standby *s, uint64_t seed, struct now now);
/* In each step, after the uplink. Returns the next wake-up (mono). */
int64_t standby_run(struct edge *e, struct standby *s, struct now now, struct out *out);
/* When it will begin, if nothing changes until then. */
int64_t standby_begins_mono(const struct edge *e, const struct standby *s);
/* False: the send was none of ours. */
bool standby_delivered(struct edge *e, struct standby *s, const struct engine_delivery *d,
                       struct now now, struct out *out);
/* Other edges do the same, and heed this one's word. */
bool standby_is_shared(const struct edge *e, const struct standby *s);
void standby_metrics(const struct standby *s, struct metrics *m);
uint64_t standby_digest(const struct standby *s);

/* ---- what the global nodes have done: standby_known.c ---- */

struct standby_known_ack {
    struct str id, by, comment;
    int64_t at_wall_ms;
    int64_t ends_mono_ms; /* when it times out, or TIME_NEVER */
};

struct standby_known *standby_known_new(const struct edge *e, struct now now);
void standby_known_free(struct standby_known *k);
/* When the alert, which global nodes have, is to be paged next, or was, by what they have said;
 * TIME_NEVER: it is acknowledged, or nobody can tell. What they have not said stays as it is. All
 * is lent. */
void standby_known_due(const struct standby_known *k, const char *id, const struct spool *spool,
                       const struct spool_row *row, struct now now, int64_t *ret_mono_ms,
                       const struct standby_known_ack **ret_ack, struct str *ret_incident);
/* Returns whether a person has resolved this firing by force. It identifies the alert by name,
 * which still works after the edge was restored from a backup. */
bool standby_known_is_forced(const struct standby_known *k, struct str site, const struct alert *a);
/* The same of an alert that has ended and fires again, which they have not heard of. False:
 * somebody has acknowledged, or nobody was paged. */
bool standby_known_goes_on(const struct standby_known *k, const char *id, int64_t *ret_mono_ms);
/* Returns the shortest ack_timeout among the policies of the incidents with this name: 0 if they
 * have none, and -1 if no global node has reported it. */
int64_t standby_known_ack_timeout_ms(const struct standby_known *k, const char *id);
/* Whose the alerts are, by the global nodes' word; "": they have not said. Lent. */
struct str standby_known_team(const struct standby_known *k, const char *id);
/* Another one after each step that a global node has taken for what is called so here. */
uint64_t standby_known_position(const struct standby_known *k, const char *id);
/* When they took the last one; STANDBY_LONG_AGO. */
int64_t standby_known_stepped_mono(const struct standby_known *k, const char *id);
/* They have taken the ack back. */
bool standby_known_revoked(const struct standby_known *k, const char *id, struct str ack);

/* ---- what a full spool has refused: standby_refused.c ---- */

/* It fires, is to be forwarded, and has no row. */
void standby_note_refused(const struct edge *e, struct standby *s, const struct alert *a,
                          struct now now);
void standby_find_refused(const struct edge *e, struct standby *s, struct now now); /* all such */
/* Those that are so still; the others are forgotten. */
void standby_each_refused(const struct edge *e, struct standby *s,
                          void (*fn)(const struct alert *a, int64_t since_mono_ms, void *arg),
                          void *arg);
void standby_forget_refused(struct standby *s);

/* ---- what fires: standby_review.c ---- */

void standby_review(struct edge *e, struct standby *s, struct now now, struct out *out);
/* What was done by that time counts no more. */
void standby_begin_anew(struct standby_incident *i, int64_t by_mono_ms);

/* When its next step is due here, without the wait for edges that come first. */
int64_t standby_next_mono(const struct edge *e, const struct standby_incident *i);

/* ---- alerts that others know of: standby_names.c ---- */

bool standby_names_add(struct standby_names *l, const struct alert *a,
                       struct now now); /* false: it is there, or there is no room */
/* since_mono_ms: when we first heard of it. */
bool standby_names_have(struct standby_names *l, const struct alert *a, int64_t since_mono_ms);
/* An earlier firing of it is among them. */
bool standby_names_have_again(const struct standby_names *l, const struct alert *a);
void standby_names_forget_again(struct standby_names *l); /* each firing counts for itself */
void standby_names_write(struct json_writer *w, const char *key, const struct standby_names *l);
/* False: all are known. */
bool standby_names_take(struct standby_names *l, struct json_object *o, const char *key,
                        struct now now);

/* ---- what is acknowledged: standby_covers.c ---- */

bool standby_covers(struct standby_incident *i, const struct alert *a, int64_t since_mono_ms);
void standby_cover_all(const struct edge *e, struct standby_incident *i, struct now now);
void standby_uncover(struct standby_incident *i); /* no ack holds any more */
/* Returns when the record's acknowledgement times out, or TIME_NEVER. Each edge derives the timeout
 * from the record, which stays unchanged, so that a peer's copy cannot make it active again. */
int64_t standby_ack_ends_mono(const struct standby_incident *i);
/* Returns whether the acknowledgement has timed out and no edge has taken a step since. */
bool standby_is_restarting(const struct standby_incident *i);

/* ---- what a global node had paged: standby_held.c ---- */

void standby_hold(struct standby *s, struct standby_incident *i, const struct alert *a,
                  int64_t due_mono_ms, struct now now);
/* The alert is not to be paged before; STANDBY_LONG_AGO. */
int64_t standby_held_mono(struct standby_incident *i, const struct alert *a, int64_t since_mono_ms);
/* `"held":[…]`; returns how many. */
size_t standby_write_held(struct standby *s, struct now now, struct json_writer *w);
void standby_take_held(struct standby *s, struct json_object *list, struct now now);

/* ---- standby_api.c ---- */

/* False: the path is none of its own. */
bool standby_request(struct edge *e, struct standby *s, const struct engine_request *r,
                     struct now now, struct out *out);

/* ---- links in pages: standby_link.c ---- */

/* To the incident's page, for whoever reads what the receiver gets. */
struct str standby_link(const struct edge *e, const struct edge_config *c,
                        const struct receiver *to, struct str incident, struct now now,
                        struct arena *a);
/* False: the path is none that such a link leads to. */
bool standby_link_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
/* What is written with an act, in at most so many bytes: it says so when it was done by link. */
struct str standby_comment(const struct standby *s, struct str comment, size_t max,
                           struct out *out);

/* ---- records: standby_row.c ---- */

/* Something was done about it: there is a row. */
static inline bool standby_is_kept(const struct standby_incident *i)
{
    return i->r.steps > 0 || i->r.ack.id[0] != '\0' || i->notes.n > 0;
}

bool standby_id_valid(struct str id);
/* For others: the text of the store, and how long ago it was. Read, its times are by our clock.
 * paged: with the pages, for global nodes. */
void standby_write(struct json_writer *w, const struct standby_incident *i, bool paged,
                   struct now now);
MUST_CHECK int standby_read(struct json_object *o, struct now now, struct standby_record *ret,
                            struct str *ret_title, struct err *err);
void standby_put(struct standby_incident *i, struct out *out);
/* Of this edge's doing: stored, and told to the others. */
void standby_changed(struct standby *s, struct standby_incident *i, struct out *out);
/* What another edge, or the store, says. False: it is no news. */
bool standby_merge(struct edge *e, struct standby *s, const struct standby_record *r,
                   struct str title, struct now now, struct out *out);
struct standby_incident *standby_find(const struct standby *s, struct str id); /* NULL */
struct standby_incident *standby_make(struct standby *s, struct str id, struct str title);

/* ---- the site's key: standby_key.c ---- */

/* An answer to a poll for directives may have it, and reopen_window. */
void standby_take_key(struct standby *s, const struct json_view *answer, struct out *out);
bool standby_restore_key(struct standby *s, const struct row_op *row); /* false: it is neither */
void standby_seal(const struct standby *s, struct str text, char ret[STANDBY_SEAL_N + 1]);
bool standby_seal_holds(const struct standby *s, struct str text, struct str seal);

/* ---- notes: standby_notes.c ---- */

void standby_add_note(struct standby *s, struct standby_incident *i, struct str by, struct str text,
                      struct now now);
void standby_write_notes(struct json_writer *w, const struct standby_incident *i);
bool standby_has_notes(struct json_object *record);
/* Those of a record. False: all are known. */
bool standby_take_notes(struct standby_incident *i, struct json_object *record);

/* ---- who was paged: standby_paged.c ---- */

void standby_note_page(struct standby *s, struct standby_incident *i, struct str to, bool refused,
                       struct now now);
void standby_write_paged(struct json_writer *w, const struct standby_incident *i);
void standby_restore_paged(struct standby_incident *i, struct json_object *record);

/* `"timeline":[…]`: standby_timeline.c */
void standby_write_timeline(struct json_writer *w, const struct standby_incident *i,
                            struct arena *a);

/* ---- the journal for the global nodes: standby_journal.c ---- */

bool standby_is_lacked(const struct standby *s, size_t node); /* some record, by that one */
/* `"standby":[…]` of such records; nothing when there are none. */
void standby_write_journal(struct standby *s, size_t node, struct now now, struct json_writer *w);
void standby_journal_done(struct standby *s, size_t node, bool ok); /* its fate */
void standby_forget_receipts(struct standby *s, unsigned nodes);    /* BIT(node) each */

/* ---- pages: standby_pages.c ---- */

/* One for each integration of each receiver that the incident's last step names. */
void standby_page_all(struct edge *e, struct standby *s, struct standby_incident *i, struct now now,
                      struct out *out);
/* out NULL: the engine ends. */
void standby_drop_pages(struct edge *e, struct standby *s, struct standby_incident *i,
                        struct out *out);
/* Those that have not left yet. */
void standby_drop_unsent(struct edge *e, struct standby *s, struct standby_incident *i,
                         struct out *out);
int64_t standby_run_pages(struct edge *e, struct standby *s, struct now now, struct out *out);
/* What a message of that configuration is written with. */
struct integration_env standby_env(const struct edge *e, const struct edge_config *config);
/* What receivers' answers have taught is forgotten when the configuration, *config, or a secret
 * has changed. */
void standby_note_changes(const struct edge *e, const struct edge_config **config,
                          struct attempts *a);
/* A page is on its way, and the global nodes are to be told whether it has arrived. */
bool standby_is_sending(const struct standby *s, struct now now);
