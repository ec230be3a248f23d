/* Shares paging duty grants between the edges of a site. See uplink/paging_duty.h for the rules. */
#pragma once

#include "common/base/now.h"

struct edge;
struct metrics;
struct out;
struct received_part;

void edge_cluster_run_duty(struct edge *e, struct out *out); /* before the uplink */
void edge_cluster_duty_metrics(const struct edge *e, struct metrics *m);

/* The functions of this module's row in the table of gossip parts. */
int edge_cluster_take_duty(struct edge *e, const struct received_part *in, struct out *out);
int64_t edge_cluster_send_duty(struct edge *e, struct now now, struct out *out);
