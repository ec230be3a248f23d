/* Sends the follow-ups that `decide` finds owed, when an incident is acknowledged, reassigned,
 * resolved or reopened. Each review compares them with the outbox, so no queued message can become
 * wrong.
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
#include "global/core/incidents/record/incident.h"

/* How long to wait before sending the follow-ups of another node that may only be partitioned from
 * this one. */
#define FOLLOWUP_TAKEOVER_MS MS_PER_MIN
/* How long a failing follow-up is retried before it is given up. */
#define FOLLOWUP_RETRY_MS MS_PER_H

struct global;
struct page;
struct sent_page_fact;
struct global_followups; /* The module's per-node state. */

extern const struct outbox_kind followup_kind;

struct global_followups *global_followups_new(void);

/* Records that the integration `to` has accepted a page, or may have accepted it. The caller sets
 * only the target, the node and the time of `page`, and whether it repeats itself. */
struct sent_page *sent_pages_add(struct global *g, struct incident *i, struct sent_page_fact page,
                                 const struct receiver_integration *to, struct str key,
                                 struct out *out);
/* Works like sent_pages_add for a page that this process has sent, and also records its
 * destination. */
void sent_pages_add_own(struct global *g, const struct page *page, struct out *out);
/* Schedules the follow-ups that are needed, and cancels those that are outdated. Call it after any
 * change to the incident. */
void followups_review(struct global *g, struct incident *i, struct out *out);
/* Keeps the pages open that this node sent during a partition, after the other node's resolved
 * notification. Call it before facts_merge. */
void sent_pages_keep_later(struct global *g, struct incident *i, const struct incident *remote);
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
