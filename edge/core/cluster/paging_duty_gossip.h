/* Shares paging duty grants between the edges of a site. See uplink/paging_duty_grant.h for the
 * rules. */
#pragma once

#include "common/base/now.h"

struct edge;
struct metrics;
struct out;
struct received_part;

/* Updates the paging duty state from the cluster's membership. Must run before the uplink in each
 * step. */
void edge_cluster_run_duty(struct edge *e, struct out *out);
void edge_cluster_duty_metrics(const struct edge *e, struct metrics *m);

/* The receive and send callbacks for the paging duty gossip part (see gossip_dispatch.h). */
int edge_cluster_receive_duty(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_duty(struct edge *e, struct now now, struct out *out);
