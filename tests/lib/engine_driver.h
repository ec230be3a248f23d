/* Runs an engine in virtual time and records its output. The driver keeps the written rows in a
 * table that acts as the disk, so that another engine can be started from them. */
#pragma once

#include "common/core/engine/engine.h"

struct driver_text { /* An owned, NUL-terminated string. */
    char *p;
    size_t n;
};

struct driver_reply {
    uint64_t request_id;
    int status;
    struct driver_text body;    /* All parts of the body received so far. */
    struct driver_text headers; /* One "Name: value\n" line per header. */
    bool more;
};

struct driver_send {
    uint64_t id;
    enum send_kind way;
    struct driver_text url, body, peer;
    struct driver_text headers;
    int64_t timeout_ms;
    int64_t at_mono_ms; /* When the request was sent. */
    bool cancelled;
    bool done; /* The test has reported the result with driver_deliver. */
};

struct driver_row {
    uint32_t kind;
    struct driver_text key, value;
};

struct driver_txn { /* A transaction in the queue of a slow database. */
    uint64_t txn;
    size_t bytes;
    struct driver_row *v; /* The rows. A NULL value.p means a deletion. */
    size_t n;
};

struct driver_ledger {
    enum ledger_verdict verdict;
    uint64_t fp;
    struct driver_text target, what, cause, reason, node;
    size_t firing_n;
    unsigned tries;
};

struct driver {
    struct engine *engine;
    struct arena *arena;
    struct now now;
    int64_t wake_mono_ms;
    uint64_t next_request;
    /* Receives the engine's cluster output, which is valid only during the call. May be NULL. */
    void (*on_cluster)(struct driver *d, const struct engine_cluster *cluster, void *arg);
    void *cluster_arg;
    /* Receives each log record, which is valid only during the call. May be NULL. */
    void (*on_log)(const struct log_record *r, void *arg);
    void *log_arg;
    /* Receives each engine event, which is valid only during the call. May be NULL. */
    void (*on_event)(const struct engine_event *event, void *arg);
    void *event_arg;
    bool crashed;            /* The next start reports an unclean shutdown. */
    bool regressed;          /* The next start reports that the database has lost rows. */
    const char *boot;        /* Boot id for the next start, or NULL for a fixed default. */
    bool manual_store;       /* The test sends ENGINE_STORED itself. */
    uint64_t txn;            /* The engine's most recent transaction. */
    unsigned txns_delayable; /* Number of transactions whose commit was allowed to be delayed. */
    /* If not 0, simulates a slow database that commits only in driver_commit. Transactions are
     * rejected if the queue would exceed this many bytes. */
    size_t queue_max;
    size_t queue_bytes, queue_peak, rejected;
    uint64_t rejected_txn; /* The most recently rejected transaction. */
    uint64_t stored_txn;   /* The last transaction that was reported as stored. */
    /* A transaction was rejected, so the next commit reports recovery even if the queue is
     * empty. */
    bool recovery_pending;
    struct {
        struct driver_txn *v;
        size_t n, cap;
    } queue; /* Uncommitted transactions, which a restart discards. */
    struct {
        struct driver_reply *v;
        size_t n, cap;
    } replies;
    struct {
        struct driver_send *v;
        size_t n, cap;
    } sends;
    struct {
        struct driver_row *v;
        size_t n, cap;
    } rows; /* The simulated disk, sorted by kind and key. */
    struct {
        struct driver_ledger *v;
        size_t n, cap;
    } ledger;
};

#define DRIVER_WALL_START INT64_C(1767225600000) /* 2026-01-01T00:00:00Z */
#define DRIVER_MONO_START INT64_C(1000000)

void driver_init(struct driver *d, struct engine *engine); /* Takes ownership of the engine. */
void driver_clear(struct driver *d);
/* Replaces the engine but keeps the disk. Frees the old engine and discards the recorded replies
 * and sends. */
void driver_restart(struct driver *d, struct engine *engine);

/* Sets in->now, runs one engine step and records the output. */
void driver_step(struct driver *d, struct engine_input *in);
/* Restores the rows from the disk and starts the engine. Call it after the first ENGINE_CONFIG. */
void driver_restore_and_start(struct driver *d);
/* Advances time by `ms`, and sends a tick at each wake-up time that the engine requests. */
void driver_advance(struct driver *d, int64_t ms);
/* Sends ticks until nothing more is due at the current time. */
void driver_settle(struct driver *d);

/* Sends a request with a JSON body and returns its id. */
uint64_t driver_request(struct driver *d, const char *method, const char *path, const char *query,
                        const char *body);
/* Fetches the remaining parts of a response until it is complete. */
void driver_more(struct driver *d, uint64_t request_id);
/* Returns the response to the request, or NULL if there is none yet. */
const struct driver_reply *driver_reply(const struct driver *d, uint64_t request_id);

/* Reports the result of a send to the engine. */
void driver_deliver(struct driver *d, uint64_t send_id, int status);
void driver_deliver_full(struct driver *d, const struct engine_delivery *delivery);
void driver_stored(struct driver *d, uint64_t txn, enum store_result result);
/* Commits the queue of the slow database and reports the commit to the engine. Returns false if
 * there was nothing to report. */
bool driver_commit(struct driver *d);
/* These functions count and return the sends to receivers that have no result yet, in the order in
 * which they were sent. */
size_t driver_open_sends(const struct driver *d);
const struct driver_send *driver_open_send(const struct driver *d, size_t i);
/* Returns the newest ledger row with this verdict, or NULL. */
const struct driver_ledger *driver_ledger_last(const struct driver *d, enum ledger_verdict verdict);
size_t driver_ledger_count(const struct driver *d, enum ledger_verdict verdict);
