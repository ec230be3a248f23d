/* Shares paging duty grants between the edges of a site. See uplink/paging_duty.h for the rules. */
#pragma once

#include "common/base/str.h"

struct edge;
struct metrics;
struct out;

void edge_cluster_send_duty(struct edge *e); /* at the end of a step */
void edge_cluster_take_duty(struct edge *e, struct str data);
void edge_cluster_run_duty(struct edge *e, struct out *out); /* before the uplink */
void edge_cluster_duty_metrics(const struct edge *e, struct metrics *m);
