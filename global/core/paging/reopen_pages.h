/* An incident that reopens after its resolved notification was sent.
 *
 * The recipients believe that the problem is gone, and services such as PagerDuty have closed their
 * alert. If the incident is unacknowledged, the node that pages sends the current step again. Every
 * recipient that gets no such page is sent NOTICE_REOPENED by paged.c. From then on the incident is
 * flapping, and its resolved notification waits for reopen_window. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct out;
struct paged;

/* Pages the current step again if that is needed and this node pages the incident. */
void firing_again_review(struct global *g, struct incident *i, struct out *out);
/* When `p` is due a NOTICE_REOPENED, or TIME_NEVER if it needs none. */
int64_t firing_again_notice_mono(const struct global *g, const struct incident *i,
                                 const struct paged *p);
/* The last check before that notice is sent. If it fails, ask again later, because no event reports
 * that this node has caught up with an edge. */
bool firing_again_may_notify(struct global *g, struct incident *i, const struct paged *p,
                             struct out *out);
bool incident_is_flapping(const struct incident *i);
