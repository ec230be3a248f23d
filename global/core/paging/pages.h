/* Pages under way from this node: one for each integration of each receiver that the incident's
 * present step names.
 *
 *   owed ──▶ due ──▶ waiting ──▶ under way ──▶ accepted    the mark is done
 *             ▲                    │    │
 *             └── after a backoff ─┘    └────▶ given up    the mark has failed
 *
 *   owed       the step was claimed, and the receiver has a mark without page (pages_review)
 *   due        this node has paging duty, and no other one comes first
 *   waiting    for the claim to be stored, COMMIT_WAIT_MS at most, then for a slot at the receiver
 *   under way  it has left; its answer decides
 *   dropped    out of any state: acknowledged, resolved, suppressed, or the next step was claimed
 *
 * Nothing of it is stored: after a restart the marks say what is still owed. A page that may have
 * been sent before says so (`cause`). How a message is sent: common/core/notify/attempt.h. */
#pragma once

#include "common/core/notify/attempt.h"
#include "global/core/incident/incident.h"
#include "global/core/paging/escalate.h"

/* A page that another node owes leaves here so long after its step was heard of. */
#define OWED_WAIT_MS TAKEOVER_MS
/* For an answer, when the receiver has no `timeout` of its own. It may pass the end of the term:
 * what is on its way then is not cut off, for a second sending would double it. */
#define PAGE_ANSWER_MS (30 * MS_PER_S)
#define COMMIT_WAIT_MS (3 * MS_PER_S) /* a disk that hangs must not hold a page */

struct global;
struct global_config;
struct pages;

struct page {
    struct incident *incident;
    uint64_t generation;
    struct position at;
    char *target, *reason;
    size_t integration; /* index in the receiver */
    char dedup_key[DEDUP_KEY_N + 1];
    const char *cause;   /* possible duplicate: "" restart takeover site_silent … */
    int64_t due_mono_ms; /* by a user's own rules, not before; 0: at once */
    uint64_t txn;        /* its first attempt waits for the claim's commit; 0: not reached yet */
    bool waiting;        /* in pages.waiting */
    struct global_config *config; /* counted: the receiver's settings lie in it */
    struct integration_env env;
    struct integration_call call; /* of the present attempt, all of it in its arena */
    struct attempt attempt;
    char *entry; /* the attempt's */
    struct heap_node next;
    TAILQ_ENTRY(page) link, waiting_link;
};

struct pages *pages_new(uint64_t seed);
void pages_free(struct global *g);
/* The key of a page of the present step: the same on every attempt and from every node. */
void page_key(const struct incident *i, const struct mark *m, size_t integration, struct arena *a,
              char ret[DEDUP_KEY_N + 1]);
/* Makes the pages that the marks still owe, if this node is to page; drops those that no longer
 * are. */
void pages_review(struct global *g, struct incident *i, struct out *out);
/* After a reload: who has accepted counts on where the receiver is as it was. */
void pages_on_config(const struct global *g, struct incident *i, const struct global_config *old);
void pages_drop(struct global *g, struct incident *i, const char *cause, struct out *out);
/* Those without a mark that still owes them. */
void pages_drop_done(struct global *g, struct incident *i, struct out *out);
/* Leaves those alone that are on their way: their answer says whether the page is still owed should
 * the incident reopen. Without it a page would come twice though nothing failed. */
void pages_drop_waiting(struct global *g, struct incident *i, const char *cause, struct out *out);
int64_t pages_tick(struct global *g, struct out *out); /* sends what is due; next time */

/* Returns false if the result does not belong to a page. */
bool pages_on_delivered(struct global *g, const struct engine_delivery *d, struct out *out);

/* Makes a page due immediately, whatever the notification rules of its recipient say. */
void page_make_due(struct global *g, struct page *p);
/* Returns whether a page has been sent and still awaits the receiver's response. */
bool pages_in_flight(const struct global *g);
/* See slots_reach_nobody. */
bool pages_reach_nobody(const struct global *g);
void pages_metrics(const struct global *g, struct metrics *m);
