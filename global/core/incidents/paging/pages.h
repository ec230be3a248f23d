/* Sends this node's pages. For each pending step page (facts/step_pages.h), this module creates and
 * owns one struct page per integration of the target's receiver.
 *
 *   owed ──▶ due ──▶ waiting ──▶ in flight ──▶ accepted    the step page is done
 *             ▲                    │    │
 *             └── after a backoff ─┘    └────▶ given up    the step page has failed
 *
 *   owed       the step is claimed, and the step page has no struct page yet (pages_review)
 *   due        this node may send (paging_node_selection.h), and waits for no other node
 *   waiting    for the claim to be stored (with a timeout), for the recipient's next digest,
 *              and for a send slot
 *   in flight  the request has been sent, and the response determines the next state
 *
 * A page is dropped if the incident is acknowledged, resolved or suppressed, or if the next step
 * does not carry it over. The pages of open requests survive an acknowledgement, a suppression and
 * a new step.
 *
 * Only the step pages are stored, and the pages are recreated from them after a restart. A page
 * that may have been sent before is marked as a possible duplicate. See common/core/notify/outbox.h
 * for how messages are sent. */
#pragma once

#include "common/core/notify/outbox.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/incident.h"

/* If another node claimed the step, this node waits this long after learning of the step before it
 * sends a page that is still outstanding. */
#define PAGE_TAKEOVER_WAIT_MS TAKEOVER_MS

struct global;
struct global_config;

struct page {
    struct incident *incident;
    struct position at;
    char *target;
    struct reason reason;
    size_t integration; /* Index of the integration in the receiver. */
    char dedup_key[DEDUP_KEY_N + 1];
    /* Earliest send time under the user's notification rules, or 0 to send immediately. */
    int64_t due_mono_ms;
    int64_t held_mono_ms; /* When the page last had to wait for paging duty, or 0. */
    /* The transaction that stores the claim, which the first attempt waits for. It is 0 until the
     * page is otherwise ready to be sent. */
    uint64_t txn;
    struct timeline_place sent; /* When the last attempt began. */
    uint64_t message_clock;     /* The clock of that attempt's Message fact, or 0. */
    bool is_abandoned;          /* A shutdown has recorded that the page may have arrived. */
    struct outbox_message outgoing;
    TAILQ_ENTRY(page) link;
};

/* The outbox callbacks for pages. A request in flight is not canceled when this node's paging duty
 * ends, because the next node would then send a duplicate. */
extern const struct outbox_kind page_kind;

/* Creates the pages that the incident's step pages require, if this node may have to send them, and
 * drops the pages that are no longer needed. */
void pages_review(struct global *g, struct incident *i, struct out *out);
/* Updates the step pages after a reload. If a receiver's settings have changed, its step pages
 * forget which of its integrations have accepted the page. */
void pages_on_config(const struct global *g, const struct global_config *old);
void pages_drop(struct global *g, struct incident *i, const char *cause, struct out *out);
/* Updates the pages for a fact that is about to be recorded. */
void pages_before_fact(struct global *g, struct incident *i, const struct new_fact *fact,
                       struct out *out);
/* Drops the pages that end with the current step. `carried` is as in struct step_fact. */
void pages_leave_step(struct global *g, struct incident *i, const bool *carried, struct out *out);
/* Drops the pages that are no longer wanted, except for those in flight. Their responses determine
 * whether they must be sent again if the incident reopens, so canceling them could cause a needless
 * duplicate. */
void pages_drop_waiting(struct global *g, struct incident *i, const char *cause, struct out *out);
/* Iterates over the pages that were created for the step page. Pass NULL as `after` to start. */
struct page *pages_next_of(const struct incident *i, const struct step_page *step_page,
                           const struct page *after);
/* Returns whether the step page is still to be sent, and the incident's state allows it. */
bool page_is_owed(const struct global *g, const struct incident *i,
                  const struct step_page *step_page);
/* Returns whether this node may be sending the step page, so that a crash would interrupt it. */
bool page_is_sent_from_here(const struct incident *i, const struct step_page *step_page);
/* Call this when the pages are no longer needed. If a crash interrupted a page, it may have been
 * delivered, so it is recorded as sent and its recipient gets the follow-ups. */
void pages_record_interrupted(struct global *g, struct incident *i, struct out *out);

/* Returns with which other messages the incident's messages to this integration are combined. */
enum digest_group digest_group_of(const struct global *g, const struct incident *i,
                                  const char *target, const struct receiver_integration *to);
/* Returns whether any page has been sent and is still waiting for the receiver's response. */
bool pages_in_flight(const struct global *g);
/* Returns whether an outage has kept a page of the step from its first attempt, and that page is
 * now about to leave. The next step must not overtake it. */
bool pages_are_catching_up(const struct global *g, const struct incident *i);
/* Returns whether all integrations appear to be down, as defined by slots_all_down. */
bool pages_all_integrations_down(const struct global *g);
