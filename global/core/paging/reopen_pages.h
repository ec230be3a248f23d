/* Handles an incident that reopens after its resolved notification was sent.
 *
 * The recipients believe that the problem is gone, and services such as PagerDuty have closed their
 * alert. If the incident is unacknowledged, the paging node pages the current step again.
 * followups.c sends NOTICE_REOPENED to every recipient that gets no such page. From then on the
 * incident counts as flapping, and its resolved notification is delayed by reopen_window. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct out;
struct sent_page;

/* Returns whether the incident is unacknowledged, has reopened after its resolved notification,
 * and has not paged for that yet. */
bool reopen_page_is_owed(const struct global *g, const struct incident *i);
/* Pages the current step again if that page is owed and this node is the paging node. */
void reopen_pages_review(struct global *g, struct incident *i, struct out *out);
/* Returns when the recipient of `p` should be sent NOTICE_REOPENED, or TIME_NEVER if that is not
 * needed. */
int64_t reopen_notice_due_mono(const struct global *g, const struct incident *i,
                               const struct sent_page *p);
/* Returns whether NOTICE_REOPENED may be sent now. If it returns false, the caller must check again
 * later, because no event reports that this node has caught up with an edge. */
bool reopen_notice_may_send(struct global *g, struct incident *i, const struct sent_page *p,
                            struct out *out);
bool incident_is_flapping(const struct incident *i);
