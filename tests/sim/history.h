/* What happened, as the world saw it: the checkers' only evidence. Texts are interned, so equal
 * texts are equal pointers; times are the world's true milliseconds unless a name says mono. */
#pragma once

#include "common/base/map.h"
#include "common/base/vec.h"
#include "common/core/engine/decision_ledger.h"

enum mark_kind {
#define MARK(name, text) MARK_##name,
#include "tests/sim/marks.def"
#undef MARK
    MARKS
};
extern const char *const mark_names[MARKS];

struct text {
    char *p;
    UT_hash_handle hh;
};

/* A ledger row as a node emitted it. */
struct h_ledger {
    int64_t t;
    int node;
    unsigned life, store_life;
    uint64_t txn;   /* the row's effects are in transactions up to this one */
    bool lost;      /* a crash forgot that transaction */
    bool forgotten; /* it was on the disk, and the store lost it: restored from a copy, or wiped */
    enum ledger_verdict verdict;
    uint64_t fp, epoch, seq, ver, generation;
    const char *site, *stream, *peer, *incident, *target, *reason, *cause, *what;
    unsigned phase, round, step;
    int64_t until; /* true time */
};

/* What a ledger row says of one alert, in verdicts.c's worlds. */
struct h_said {
    int64_t t;
    int node;
    uint64_t fp;
    enum ledger_verdict verdict;
    bool firing; /* it is among those that fire */
    const char *target, *cause;
};

/* A page or notification as a receiver got it, or as its sender let it go. */
struct h_page {
    int64_t sent_at, got_at; /* got_at −1: never arrived */
    int node;
    unsigned life;
    bool accepted; /* the receiver took it, whatever the sender learned */
    int status;    /* told to the sender; 0: none */
    bool page;     /* has the member `tocsin` */
    bool cancelled;
    uint64_t send_id;
    const char *receiver, *incident, *target, *reason, *duplicate, *severity, *sites, *team;
    const char *key;     /* dedup key; of a notification, the group's */
    const char *told;    /* " +aid" of what fires, " -aid" of what has ended, and a blank */
    const char *foreign; /* an alert shown under another site than its own; NULL: none */
    uint64_t generation;
    unsigned phase, round, step;
};

/* A critical transition answered 200 by an edge. */
struct h_answer {
    int64_t t, posted_at;
    int node;
    uint64_t fp;
    const char *aid;
    bool firing;
    bool durable; /* the disk said so when the answer left */
};

/* A 200 of a global node to a batch, with what its disk held at that moment. */
struct h_receipt {
    int64_t t;
    int node;
    const char *stream;
    uint64_t epoch, cursor, disk_epoch, disk_cursor;
};

/* A version of a silence: as an edge's disk had it when it was answered, or as an edge shows it at
 * the end. */
struct h_silence {
    int64_t t;
    int node;
    unsigned store_life;
    const char *id, *comment;
    int64_t updated_ms, ends_ms; /* wall */
};

#define H_EDGES_MAX 3 /* a site */

/* An alert begins to fire, or ends, as Prometheus says to all edges of the site. */
struct h_turn {
    int64_t t;
    size_t alert;
    bool firing;
    int64_t heard_at[H_EDGES_MAX]; /* by each edge of the site; 0: not yet */
    int64_t
        known_at[H_EDGES_MAX]; /* the same; an end only once it has passed by that edge's clock */
};

#define H_CLUSTER_MS 3 /* that a packet between edges takes at most, when nothing is wrong */

/* A packet of the cluster that did not arrive, or later than that, without a cut; or a copy of
 * alerts that came late. */
struct h_loss {
    int64_t t;
    int to;
    bool stale_alerts;
};

/* What a person did. */
struct h_act {
    int64_t t;
    int node;
    const char *verb, *incident;
    uint64_t generation;
    int status;
    bool effective;
    int64_t asked_at; /* this and the next of acks in cuts.c only */
    size_t page;      /* that they answer */
};

/* Somebody takes over from whoever is on call. */
struct h_override {
    int64_t asked_at, answered_at; /* answered_at −1: not yet */
    int64_t to;                    /* it ends then, by the clock of the one who asked */
    int node, status;              /* status 0: no answer, it may hold or not */
    const char *schedule, *user;
};

struct h_standby { /* an edge begins to stand by, or ends it */
    int64_t t;
    int node;
    bool on;
};

struct h_fault {
    int64_t from, to;
    enum mark_kind kind;
    int node, other; /* −1: all or none */
};

struct h_life {
    int node;
    unsigned life, store_life;
    int64_t from, to; /* to −1: still up */
    int64_t stop_at;  /* told to stop; 0: never */
    bool wiped, regressed;
    const char *uuid;
};

struct violation {
    int64_t t;
    const char *invariant;
    char *text;
};

/* An incident as a global's API shows it at the end. */
struct h_incident {
    int node;
    const char *id, *state, *severity, *team, *sites, *terminal;
    uint64_t generation;
    const char *dedup_key;
};

struct h_story { /* … and its timeline there */
    int node;
    const char *id, *text;
};

struct h_view { /* an alert as a node's API shows it at the end */
    int node;
    const char *site, *aid;
};

#define HISTORY(type, name) \
    struct { \
        struct type *v; \
        size_t n, cap; \
    } name

struct history {
    struct text *texts;
    HISTORY(h_ledger, ledger);
    HISTORY(h_said, said);
    HISTORY(h_page, pages);
    HISTORY(h_answer, answers);
    HISTORY(h_receipt, receipts);
    HISTORY(h_act, acts);
    HISTORY(h_override, overrides);
    HISTORY(h_standby, standby);
    HISTORY(h_fault, faults);
    HISTORY(h_life, lives);
    HISTORY(violation, violations);
    HISTORY(h_incident, incidents);
    HISTORY(h_story, stories);
    HISTORY(h_view, views);
    HISTORY(h_turn, turns);
    HISTORY(h_loss, losses);
    HISTORY(h_silence, silences);      /* answered 200 */
    HISTORY(h_silence, silence_views); /* at the end */
    uint64_t marks[MARKS];
    uint64_t episodes, posts, requests, foreign_sent;
    uint64_t duplicates_flagged, duplicates_excused, pages_accepted;
    uint64_t cluster_packets, notes_accepted, notes_again, notes_at_once;
    int64_t heal_at, end_at;
};

struct sim;
struct sim_node;
struct engine_output;

void history_clear(struct history *h);
const char *history_text(struct history *h, struct str s);
void history_ledger(struct sim *s, struct sim_node *n, const struct engine_output *o);
/* What the node's log says: marks, and whether an edge stands by. */
void history_logs(struct sim *s, const struct sim_node *n, const struct engine_output *o);
struct sim_call;
/* An alert begins to fire, or ends. An edge takes in a POST of alerts: from now on that is the last
 * word it was given. */
void history_turn(struct sim *s, size_t alert, bool firing);
void history_posted(struct sim *s, const struct sim_node *n, const struct sim_call *c);
/* An edge's 200 to a POST of alerts leaves: is what it promises on the disk? */
void history_answer(struct sim *s, struct sim_node *n, const struct sim_call *c);
/* An edge's 200 to a change of a silence leaves. */
void history_silence(struct sim *s, const struct sim_node *n, const struct sim_call *c);
/* A global's 200 to a batch leaves. */
void history_receipt(struct sim *s, struct sim_node *n, struct str body, const struct sim_call *c);
void history_crashed(struct sim *s, struct sim_node *n);
/* The store has just lost what was on it; of the last life's transactions it has those up to
 * kept. */
void history_store_lost(struct sim *s, const struct sim_node *n, uint64_t kept);
void history_mark(struct sim *s, enum mark_kind m);
void history_violation(struct sim *s, int64_t t, const char *invariant, const char *fmt, ...)
    PRINTF_LIKE(4, 5);
