/* Tracks changes that are already applied in memory, but whose request cannot be answered yet. An
 * entry first waits for its transaction, then optionally for a confirmation (for example from the
 * paging node), and is then answered with 200, 202 or 503.
 *
 * This module owns the entries. An entry is never confirmed or answered with success before its
 * transaction is committed. If the database fails first, the entry is answered with 503 and undone,
 * newest first, because changes may build on each other. */
#pragma once

#include "common/base/base.h"
#include "common/base/queue.h"

struct engine_request;
struct global;
struct out;
struct pending_write;
struct pending_writes;

enum write_outcome {
    WRITE_WAITING,    /* The outcome is not known yet. */
    WRITE_CONFIRMED,  /* Answered with 200. */
    WRITE_IN_TRANSIT, /* Answered with 202. The change is stored on this node, but not confirmed. */
    WRITE_NOT_STORED, /* Answered with 503. */
};

/* Every callback is optional. A callback may add entries, but must not call the other functions
 * that change the list. */
struct pending_write_ops {
    /* Checks whether the change is confirmed. It is called after the commit, at least once per
     * engine step, until the result is not WRITE_WAITING. `late` is set once the entry's deadline
     * has passed. Without this callback, the commit alone confirms the entry. */
    enum write_outcome (*confirmed)(struct global *g, struct pending_write *w, bool late,
                                    struct out *out);
    /* Reverts the change, because its transaction has failed. */
    void (*undo)(struct global *g, const struct pending_write *w, struct out *out);
    /* Sends the response. This callback is required if the entry has a request. */
    void (*answer)(struct global *g, const struct pending_write *w, enum write_outcome outcome,
                   struct out *out);
};

/* A change that waits for its commit or confirmation. A module that needs more fields embeds this
 * as the first member of its own struct. */
struct pending_write {
    const struct pending_write_ops *ops;
    uint64_t txn;          /* The transaction to wait for, or 0 if there is none left. */
    uint64_t request_id;   /* The request to answer, or 0 if no client is waiting. */
    int64_t until_mono_ms; /* Deadline for the confirmation. */
    TAILQ_ENTRY(pending_write) link;
};

struct pending_writes *pending_writes_new(void);
void pending_writes_free(struct global *g);

/* Returns whether a change can be accepted. While the database is failing, it answers the request
 * with 503 and returns false. */
bool pending_write_may_begin(struct global *g, const struct engine_request *r, struct out *out);

/* Appends an entry and takes ownership of it. It must have been allocated with xcalloc. */
void pending_write_add(struct global *g, struct pending_write *w);
/* Iterates over the entries that have these callbacks, oldest first. Start with `after` NULL. */
struct pending_write *pending_write_next(const struct global *g,
                                         const struct pending_write_ops *ops,
                                         const struct pending_write *after);
size_t pending_writes_count(const struct global *g);

/* Applies the results of finished transactions. Call it in every engine step before any page is
 * decided and before incidents are written, because undoing a change modifies its incident. */
void pending_writes_settle(struct global *g, struct out *out);
/* Answers the committed entries whose outcome is known. Returns the next wake-up time on the
 * monotonic clock. */
int64_t pending_writes_confirm(struct global *g, struct out *out);
/* Handles a client that has disconnected. Its change stays in effect, and is still undone if the
 * transaction fails. */
void pending_writes_client_gone(struct global *g, uint64_t request_id);
