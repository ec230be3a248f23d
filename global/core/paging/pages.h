/* Pages under way from this node: one for each integration of each receiver that the incident's
 * present step names.
 *
 *   owed ──▶ due ──▶ waiting ──▶ under way ──▶ accepted    the mark is done
 *             ▲                    │    │
 *             └── after a backoff ─┘    └────▶ given up    the mark has failed
 *
 *   owed       the step was claimed, and the receiver has a mark without page (pages_review)
 *   due        this node has paging duty, and no other one comes first
 *   waiting    for the claim to be stored, for a limited time, then for a slot at the receiver
 *   under way  it has left; its answer decides
 *   dropped    out of any state: acknowledged, resolved, suppressed, or the next step was claimed
 *
 * Nothing of it is stored: after a restart the marks say what is still owed. A page that may have
 * been sent before says so. How a message is sent: common/core/notify/outbox.h. */
#pragma once

#include "common/core/notify/outbox.h"
#include "global/core/incident/incident.h"
#include "global/core/paging/escalate.h"

/* A page that another node owes leaves here so long after its step was heard of. */
#define OWED_WAIT_MS TAKEOVER_MS

struct global;
struct global_config;

struct page {
    struct incident *incident;
    uint64_t generation;
    struct position at;
    char *target, *reason;
    size_t integration; /* index in the receiver */
    char dedup_key[DEDUP_KEY_N + 1];
    int64_t due_mono_ms; /* by a user's own rules, not before; 0: at once */
    uint64_t txn;        /* its first attempt waits for the claim's commit; 0: not reached yet */
    struct outbox_message outgoing;
    TAILQ_ENTRY(page) link;
};

/* A request may outlast this node's paging duty. It is not canceled then, because the next node
 * would send a duplicate. */
extern const struct outbox_kind page_kind;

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

/* Makes a page due immediately, whatever the notification rules of its recipient say. */
void page_make_due(struct global *g, struct page *p);
/* Returns whether a page has been sent and still awaits the receiver's response. */
bool pages_in_flight(const struct global *g);
/* See slots_all_down. */
bool pages_reach_nobody(const struct global *g);
