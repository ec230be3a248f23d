/* Handles an incident that reopens after its resolved notification was sent.
 *
 * The recipients believe that the problem is gone, and services such as PagerDuty have closed their
 * alert. If the incident is unacknowledged, `decide` begins a new run, or repeats the current step
 * if the firings had not ended. followups.c sends NOTICE_REOPENED to every recipient that gets no
 * such page. From then on the incident counts as flapping, and its resolved notification is delayed
 * by reopen_window. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct sent_page;

/* Returns whether the incident is unacknowledged, has reopened after its resolved notification,
 * and has not paged for that yet. */
bool reopen_page_is_owed(const struct global *g, const struct incident *i);
/* Returns whether a recipient of the current step has the resolved notification, although a site
 * confirms that the incident is firing. */
bool reopen_step_is_misinformed(const struct global *g, const struct incident *i);
/* Records that a step has followed the resolved notifications. */
void reopen_note_step(const struct global *g, struct incident *i);
/* Returns when the recipient of `p` should be sent NOTICE_REOPENED, or TIME_NEVER if that is not
 * needed. */
int64_t reopen_notice_due_mono(const struct global *g, const struct incident *i,
                               const struct sent_page *p);
/* Returns whether NOTICE_REOPENED may be sent now. If it returns false, the caller must check again
 * later, because no event reports that this node has caught up with an edge. */
bool reopen_notice_may_send(struct global *g, struct incident *i, const struct sent_page *p);
bool incident_is_flapping(const struct incident *i);
