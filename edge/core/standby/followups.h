/* Sends follow-ups to the receivers that this edge has paged on standby. A receiver is notified
 * once of each of these events:
 *
 * - The incident was acknowledged, at an edge or, after reconnecting, at a global node.
 * - A later page replaced the page, in a service that tracks each page, such as PagerDuty.
 * - The incident was resolved.
 * - The incident is firing again after that (common/core/escalation/reopen.h).
 *
 * Follow-ups continue after the network partition has ended, because the global nodes do not know
 * these receivers. The edge that paged a receiver last is responsible for its follow-ups. This
 * module owns one database row per tracked page, which also records that sending a follow-up has
 * started. */
#pragma once

#include "common/core/notify/outbox.h"

struct edge;
struct metrics;
struct sent_page;
struct standby;
struct standby_incident;
struct standby_recipient;

struct standby_followups {
    struct outbox outbox; /* It has one message for each tracked page, oldest first. */
    struct {
        uint64_t sent[NOTICE_REOPENED + 1], forgotten;
    } count;
};

extern const struct outbox_kind standby_followup_kind;

void standby_followups_restore(struct standby *s, const struct row_op *row, struct now now);
/* Makes a new page continue an earlier page of the incident, if the service is still escalating
 * that page. In that case, fills in `key`, `address` and `repeats_open` in *ret (see
 * global/core/incidents/paging/open_service_pages.h). */
void standby_followups_continue_page(const struct standby_incident *i,
                                     const struct standby_recipient *r,
                                     const struct receiver_integration *to, struct now now,
                                     struct notice_page *ret, struct arena *a);
/* Stops tracking this edge's pages to the receivers of the incident's last step, if another edge
 * has paged them for that step and so sends their follow-ups. Pages that opened an alert in a
 * service stay tracked, because only this edge can close them. */
void standby_followups_yield(struct edge *e, struct standby_incident *i, struct out *out);
bool standby_page_wants_resolved(const struct edge *e, const struct sent_page *p);
/* Queues the follow-ups that the incident owes. Returns the monotonic time of the next review. */
int64_t standby_followups_review(struct edge *e, struct standby_incident *i, struct now now,
                                 struct out *out);
void standby_followups_metrics(const struct standby_followups *t, struct metrics *m);
