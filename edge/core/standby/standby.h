/* Standby: the site's edges escalate while no global node can. When the last term of paging duty
 * has lapsed and no global node answers, one edge of the site pages those whom `standby.steps`
 * names, step after step and round after round, until the alerts end or a node answers again.
 *
 * An incident here is what fires under one alertname and service. Its record says which step was
 * taken last, when, by which edge, and whether somebody has accepted its page. It is stored before
 * that page leaves, and told to the site's other edges (edge_cluster_standby.c): they wait for each
 * other as they do before they grant duty, and the next one goes on when the step of the one before
 * does not come, or its page is not accepted. Of two records of an incident the one with the later
 * step counts, and no wall clock says which that is: a message tells how long ago the step was. */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_delivery;
struct metrics;
struct out;
struct row_op;
struct standby;

struct standby *standby_new(struct edge *e);
void standby_free(struct edge *e, struct standby *s);
void standby_start(struct standby *s, uint64_t seed, struct now now);
/* Restores a row of kind EDGE_ROW_STANDBY or EDGE_ROW_TOLD. An unreadable row is skipped. */
void standby_restore(struct edge *e, struct standby *s, const struct row_op *row, struct now now);
/* Returns false if the send was neither a standby page nor a follow-up message. */
bool standby_delivered(struct standby *s, const struct engine_delivery *d, struct now now,
                       struct out *out);
/* In each step, after the uplink. Returns the next wake-up (mono). */
int64_t standby_run(struct edge *e, struct standby *s, struct now now, struct out *out);
/* Tells the paging duty whether the site's other edges may be on standby, in which case they are
 * asked to pause before a grant. Call it in each step, after the cluster has run. */
void standby_update_duty(struct edge *e, const struct standby *s);
void standby_metrics(const struct standby *s, struct metrics *m);
uint64_t standby_digest(const struct standby *s);
