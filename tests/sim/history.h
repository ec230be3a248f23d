/* The history of a run, which records the events that the checkers examine afterwards.
 *
 * The history owns its strings and interns them, so equal strings can be compared by pointer. Times
 * are in milliseconds of simulation time, not of a node's clock, unless a member is documented
 * otherwise. */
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

/* A ledger row emitted by a node. */
struct h_ledger {
    int64_t t;
    int node;
    unsigned life, store_life;
    uint64_t txn;   /* The row's effects are stored in transactions up to this one. */
    bool lost;      /* A crash lost the row's transaction before it was written. */
    bool forgotten; /* The row was written, but the database was later rolled back or wiped. */
    enum ledger_verdict verdict;
    uint64_t fp, epoch, seq, ver, generation;
    const char *site, *stream, *peer, *incident, *target, *reason, *cause, *what;
    unsigned phase, round, step;
    int64_t until; /* Converted to simulation time. */
};

/* The verdict of a ledger row on one alert. Recorded only with --verdicts. */
struct h_verdict {
    int64_t t;
    int node;
    uint64_t fp;
    enum ledger_verdict verdict;
    bool firing; /* The row lists the alert as firing. */
    const char *target, *cause;
};

/* A page or notification that a node sent to a receiver, and its delivery result. */
struct h_page {
    int64_t sent_at, got_at; /* got_at is -1 if the request never arrived. */
    int node;
    unsigned life;
    bool accepted; /* The receiver accepted it, even if the sender got no response. */
    int status;    /* HTTP status returned to the sender, or 0 if there is none. */
    bool page;     /* True for a page, whose JSON body has a `tocsin` member. */
    bool cancelled;
    uint64_t send_id;
    const char *receiver, *incident, *target, *reason, *duplicate, *severity, *sites;
    const char *key; /* The dedup key of a page, or the group key of a notification. */
    /* The alerts in the message, as " +aid" for each firing alert and " -aid" for each resolved
     * alert, followed by a space. */
    const char *alert_list;
    const char *foreign; /* The first alert that is labeled with the wrong site, or NULL. */
    uint64_t generation;
    unsigned phase, round, step;
};

/* A state change of a forwarded alert that an edge accepted with status 200. */
struct h_answer {
    int64_t t, posted_at;
    int node;
    uint64_t fp;
    const char *aid;
    bool firing;
    bool durable; /* The change was on disk when the response was sent. */
};

/* A global node's 200 response to a batch, with the stream position on its disk at that moment. */
struct h_receipt {
    int64_t t;
    int node;
    const char *stream;
    uint64_t epoch, cursor, disk_epoch, disk_cursor;
};

/* A version of a silence. It is read either from an edge's disk when the edge accepts a change, or
 * from the edge's API at the end of the run. */
struct h_silence {
    int64_t t;
    int node;
    unsigned store_life;
    const char *id, *comment;
    int64_t updated_ms, ends_ms; /* Wall clock times. */
};

#define H_EDGES_MAX 3 /* Maximum number of edges per site. */

/* A transition of an alert in Prometheus, either to firing or to resolved. */
struct h_transition {
    int64_t t;
    size_t alert;
    bool firing;
    /* When each edge of the site received the transition, or 0 if it has not. */
    int64_t received_at[H_EDGES_MAX];
    /* Like received_at, except that a resolve counts only once its end time has passed on the
     * edge's clock. */
    int64_t known_at[H_EDGES_MAX];
};

#define H_CLUSTER_MS 3 /* Maximum latency of a packet between edges when there is no fault. */

/* A gossip packet that was lost or took longer than H_CLUSTER_MS although the link was not
 * partitioned. If stale_alerts is set, it is an outdated POST of alerts that arrived late
 * instead. */
struct h_loss {
    int64_t t;
    int to;
    bool stale_alerts;
};

/* An action that a user requested, such as an acknowledgement, and the response status. */
struct h_action {
    int64_t t;
    int node;
    const char *verb, *incident;
    uint64_t generation;
    int status;
    bool effective;
    int64_t asked_at; /* When the request was sent. Set only with --cuts. */
    size_t page;      /* Index of the page that the user responded to. Set only with --cuts. */
};

/* An edge entered or left standby. */
struct h_standby {
    int64_t t;
    int node;
    bool on;
};

struct h_fault {
    int64_t from, to;
    enum mark_kind kind;
    int node, other; /* -1 if the fault applies to all nodes or to none. */
};

struct h_life {
    int node;
    unsigned life, store_life;
    int64_t from, to; /* `to` is -1 while the process is running. */
    int64_t stop_at;  /* When a shutdown was requested, or 0 if it never was. */
    bool wiped, regressed;
    const char *uuid;
};

struct violation {
    int64_t t;
    const char *invariant;
    char *text;
};

/* An incident as returned by a global node's API at the end of the run. */
struct h_incident {
    int node;
    const char *id, *state, *severity, *team, *sites, *terminal;
    uint64_t generation;
    const char *dedup_key;
};

/* An incident's timeline as returned by a global node's API at the end of the run. */
struct h_timeline {
    int node;
    const char *id, *text;
};

/* An alert as returned by a node's API at the end of the run. */
struct h_view {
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
    HISTORY(h_verdict, alert_verdicts);
    HISTORY(h_page, pages);
    HISTORY(h_answer, answers);
    HISTORY(h_receipt, receipts);
    HISTORY(h_action, user_actions);
    HISTORY(h_standby, standby);
    HISTORY(h_fault, faults);
    HISTORY(h_life, lives);
    HISTORY(violation, violations);
    HISTORY(h_incident, incidents);
    HISTORY(h_timeline, timelines);
    HISTORY(h_view, views);
    HISTORY(h_transition, transitions);
    HISTORY(h_loss, losses);
    HISTORY(h_silence, silences);      /* Versions that an edge accepted with status 200. */
    HISTORY(h_silence, silence_views); /* Versions that the edges return at the end of the run. */
    uint64_t marks[MARKS];
    uint64_t episodes, posts, requests, foreign_sent;
    uint64_t duplicates_flagged, duplicates_excused, pages_accepted;
    uint64_t cluster_packets, notifications_accepted, notifications_repeated,
        notifications_concurrent;
    int64_t heal_at, end_at;
};

struct sim;
struct sim_node;
struct engine_output;

void history_clear(struct history *h);
const char *history_text(struct history *h, struct str s);
void history_ledger(struct sim *s, struct sim_node *n, const struct engine_output *o);
/* Records coverage marks and standby transitions from the node's log messages. */
void history_logs(struct sim *s, const struct sim_node *n, const struct engine_output *o);
struct sim_call;
/* Records that an alert fires or resolves in Prometheus. */
void history_transition(struct sim *s, size_t alert, bool firing);
/* Records that an edge received a POST of alerts, which becomes its latest state for each alert. */
void history_posted(struct sim *s, const struct sim_node *n, const struct sim_call *c);
/* Records an edge's response to a POST of alerts, and whether the accepted alerts are on disk at
 * that moment. */
void history_answer(struct sim *s, struct sim_node *n, const struct sim_call *c);
/* Records the stored version of a silence when an edge accepts a change to it with status 200. */
void history_silence(struct sim *s, const struct sim_node *n, const struct sim_call *c);
/* Records a global node's 200 response to a batch, with the stream position on its disk. */
void history_receipt(struct sim *s, struct sim_node *n, struct str body, const struct sim_call *c);
void history_crashed(struct sim *s, struct sim_node *n);
/* Flags the ledger rows that the node's database has just lost. `kept` is the newest surviving
 * transaction of the node's last process. */
void history_store_lost(struct sim *s, const struct sim_node *n, uint64_t kept);
void history_mark(struct sim *s, enum mark_kind m);
void history_violation(struct sim *s, int64_t t, const char *invariant, const char *fmt, ...)
    PRINTF_LIKE(4, 5);
