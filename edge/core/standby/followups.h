/* Whom this edge has paged while it stood by, and what they hear next, once each: that somebody has
 * acknowledged, at an edge or, after the cut, at a global node; that another page takes the place
 * of theirs, in services that keep each page; that it is resolved; that it is firing again after
 * that (common/core/escalation/reopen.h). This continues after the partition, because no global
 * node knows these receivers.
 *
 * The edge that has paged a receiver last tells it. A row of the store remembers each of them, and
 * that a message was begun. */
#pragma once

#include "common/base/now.h"

struct arena;
struct attempt;
struct edge;
struct engine_delivery;
struct metrics;
struct notice_page;
struct out;
struct rand;
struct receiver;
struct receiver_integration;
struct row_op;
struct standby_incident;
struct standby_told;

struct standby_told *standby_told_new(struct edge *e, struct rand *rand);
void standby_told_free(struct standby_told *t);
bool standby_told_restore(struct standby_told *t, const struct row_op *row, struct now now);
/* Fills in `key`, `address` and `repeats_open` if the service is still escalating an earlier page
 * of this incident (see global/core/paging/open_service_pages.h). */
void standby_told_continue(const struct standby_told *t, const struct standby_incident *i,
                           const struct receiver *r, const struct receiver_integration *to,
                           struct now now, struct notice_page *ret, struct arena *a);
/* A receiver's entry has accepted the page, or may have received it. */
void standby_told_add(struct edge *e, struct standby_told *t, const struct standby_incident *i,
                      const struct receiver *r, const struct attempt *page, struct now now,
                      struct out *out);
/* Another edge has paged the receivers of the incident's last step. */
void standby_told_yield(struct edge *e, struct standby_told *t, const struct standby_incident *i,
                        struct out *out);
/* Returns the next wake-up (mono). */
int64_t standby_told_run(struct edge *e, struct standby_told *t, struct now now, struct out *out);
/* False: the send was none of ours. */
bool standby_told_delivered(struct standby_told *t, const struct engine_delivery *d, struct now now,
                            struct out *out);
void standby_told_metrics(const struct standby_told *t, struct metrics *m);
