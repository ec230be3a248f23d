/* Sends the pages of a standby step, one to each integration of each recipient in the step. A page
 * waits up to OUTBOX_COMMIT_WAIT_MS for the step to be stored. It is then retried until it is
 * accepted or permanently rejected, the next step is taken, a peer's record brings news of the
 * incident, no alert needs a page anymore, or standby ends. A page that is only waiting for a
 * digest outlasts its step, so that no incident is left out of the digest. */
#pragma once

#include "common/core/notify/outbox.h"

struct alert;
struct edge;
struct out;
struct standby;
struct standby_incident;
struct standby_recipient;

extern const struct outbox_kind standby_page_kind;

/* Queues one page for each integration of each recipient in the incident's last step. */
void standby_page_all(struct edge *e, struct standby_incident *i, const char *duplicate_cause,
                      struct now now, struct out *out);
/* Queues the pages of the first step again, without moving the run (messages.h). */
void standby_page_first_step(struct edge *e, struct standby_incident *i,
                             const char *duplicate_cause, struct now now, struct out *out);
enum standby_pages {
    PAGES_ALL,
    PAGES_UNSENT,     /* All without a request in flight. */
    PAGES_SUPERSEDED, /* All that are not part of a digest, which outlasts its step. */
    PAGES_OF_STEP     /* The pages of the last step. */
};
/* Cancels pending pages. `out` is NULL at shutdown and while restoring from the database. */
void standby_drop_pages(struct edge *e, struct standby_incident *i, enum standby_pages which,
                        struct out *out);
/* Cancels the pages because no alert needs them. A request in flight continues, because follow-ups
 * depend on its result (R12), but it is not retried. */
void standby_withdraw_pages(struct edge *e, struct standby_incident *i, struct out *out);
bool standby_step_has_pages(const struct standby_incident *i);
bool standby_target_has_page(const struct standby_incident *i, const char *target);
/* Returns with which other messages the messages to this integration are combined. */
enum digest_group standby_digest_group(const struct standby_recipient *r,
                                       const struct receiver_integration *to);
/* These functions build the parts that pages and follow-ups share. `id` is a standby ID. */
struct notice_alert standby_notice_alert(const struct edge *e, const struct alert *from,
                                         struct arena *a);
struct notice *standby_notice(const struct edge *e, const char *id, struct notice_page *page,
                              const struct notice_alert *v, size_t n, struct arena *a);
/* Returns the value that distinguishes an alert's incident from others with the same title. */
struct str standby_detail(struct labels labels);
/* Sets how a digest describes the incident, from the fingerprints of its alerts. */
void standby_set_listing(const struct edge *e, struct notice_page *page, const uint64_t *fps,
                         size_t n, struct arena *a);
/* Returns whether a page is in flight whose result the global nodes should learn before they get
 * paging duty. Returns false once standby has been inactive for STANDBY_HAND_OVER_MS. */
bool standby_is_sending(const struct standby *s, struct now now);
/* Marks the current step's pages as possible duplicates, because a peer has paged it too. */
void standby_mark_step_split(struct standby_incident *i);
