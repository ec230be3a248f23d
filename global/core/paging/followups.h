/* Records who has been paged for an incident, and sends them follow-ups when it is acknowledged,
 * reassigned or resolved. Each recipient gets each follow-up once. The module owns the incident's
 * list of sent pages, which is part of the incident's row and mirror.
 *
 * Like escalation steps (escalate.h), the follow-up that is due is computed from the incident's
 * current state, so no queued message can become wrong. The resolved notification is normally sent
 * after RESOLVED_DELAY_MS, and immediately after a forced resolve. reopen_pages.h describes what
 * happens if the incident reopens after that.
 *
 * Services such as PagerDuty keep each page open under its own key. A page with a new reason
 * replaces the previous page, which is then closed (open_service_pages.h).
 *
 * The node that sent a page also sends its follow-ups. If that node is gone, another node sends
 * them and marks them as possible duplicates. */
#pragma once

#include "common/base/json/json_arena_tree.h"
#include "common/core/notify/delivery_attempt.h"
#include "common/core/notify/outbox.h"
#include "global/core/incident/incident.h"

/* Limit per incident. Beyond it, the oldest record of a closed page is dropped, or else the oldest
 * record, which then gets no more follow-ups. */
#define SENT_PAGES_MAX 128
/* How long to wait before sending the follow-ups of another node that may only be partitioned from
 * this one. */
#define FOLLOWUP_TAKEOVER_MS MS_PER_MIN
/* How long a failing follow-up is retried before it is given up. */
#define FOLLOWUP_RETRY_MS MS_PER_H

struct global;
struct page;
struct followup_message;
struct global_followups; /* The module's per-node state. */

struct sent_page {
    char *target;      /* Receiver name or USER/RECEIVER, as in struct mark. */
    char *integration; /* The receiver's integration, such as "webhook[0]". */
    /* Key under which the service keeps the page open, or "" if the integration keeps no pages open
     * and one follow-up covers all of them. */
    char key[DEDUP_KEY_N + 1];
    char by[IDENTITY_NAME_MAX + 1]; /* The node that sent the page. */
    uint64_t page_count;            /* Number of pages that the integration has accepted. */
    uint64_t owner;                 /* Value of incident.owner.n at the last page. */
    /* The last follow-up (an enum notice_event) sent since the last page, or NOTICE_PAGE if there
     * was none. */
    unsigned last_sent;
    /* The page count when the incident last reopened after NOTICE_RESOLVED, or 0 if it never
     * did. */
    uint64_t reopened_n;
    /* Wall time until which plain repeats reuse the open page instead of opening a new one. */
    uint64_t open_until_s;
    /* Sum of the incident's lap and severity when the page was opened. If that sum rises, a new
     * page is opened. */
    uint64_t level;
    /* When the service last ended an acknowledgement of this page, according to the service's
     * clock. */
    int64_t triggered_wall_ms;
    /* Destination of the page as encoded by open_service_pages.c, or NULL if none is stored. */
    char *address;
    /* The recipient's app repeats the page until a follow-up cancels it, or follow-ups update the
     * page in place. Either way, they are not combined into digests. */
    bool self_repeating;
    /* The page count when webhooks/pushover_receipts.c last read the handle. Not stored. */
    uint64_t polled_n;
    /* The page count when another node may have sent NOTICE_RESOLVED, or 0. Not stored. */
    uint64_t maybe_resolved_n;
    int64_t sent_wall_ms;     /* When the last page left, or 0 if that is not known. */
    uint64_t before_reopen_n; /* The page count when this process last reopened the incident. */
    /* The follow-up that is scheduled or in flight, or NULL if there is none. */
    struct followup_message *message;
};

extern const struct outbox_kind followup_kind;

struct global_followups *global_followups_new(void);

/* Records that the integration `to` has accepted a page, or may have accepted it. */
struct sent_page *sent_pages_add(struct global *g, struct incident *i, struct str target,
                                 const struct receiver_integration *to, struct str key,
                                 struct out *out);
/* Works like sent_pages_add for a page that this process has sent, and also records its
 * destination. */
void sent_pages_add_own(struct global *g, const struct page *page, struct out *out);
/* Schedules the follow-ups that are needed, and cancels those that are outdated. Call it after any
 * change to the incident. */
void followups_review(struct global *g, struct incident *i, struct out *out);
/* Keeps the pages open that this node sent during a partition, after the other node's resolved
 * notification. Call it before sent_pages_merge. */
void sent_pages_keep_later(struct global *g, struct incident *i, const struct incident *remote);
/* Merges a list of sent pages from another node or from the database. Returns true if anything
 * changed. */
bool sent_pages_merge(struct incident *i, const struct sent_page_list *incoming);
/* Returns whether a later page to the same integration has replaced `p`. */
bool sent_page_is_replaced(const struct incident *i, const struct sent_page *p);
/* Returns the integration that `p` was sent to, or NULL if it is no longer in the configuration. */
const struct receiver_integration *sent_page_integration(const struct global *g,
                                                         const struct sent_page *p);
/* Returns whether this node sent the page, or stands in for the failed node that sent it. */
bool sent_page_belongs_here(const struct global *g, const struct incident *i,
                            const struct sent_page *p);
bool sent_page_wants_resolved(const struct global *g, const struct sent_page *p);
/* Returns whether any recipient in the list is still waiting for a resolved notification. */
bool sent_pages_await_resolved(const struct global *g, const struct sent_page_list *l);
/* Cancels the incident's follow-ups that are scheduled or in flight. */
void followups_cancel(struct global *g, struct incident *i, struct out *out);
void sent_pages_clear(
    struct sent_page_list *l); /* Frees the list's records. Call followups_cancel first. */

/* Writes the list as the JSON array "paged". Writes nothing if the list is empty. */
void sent_pages_write(struct json_writer *w, const struct sent_page_list *l, bool for_mirror);
void sent_pages_read(const struct json_view *list, struct sent_page_list *ret);
/* Returns whether a recipient of the latest firing's pages has been notified of its resolve. */
bool sent_pages_show_resolved(const struct incident *i);
