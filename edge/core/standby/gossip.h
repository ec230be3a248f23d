/* Replicates standby records between the edges of a site. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct edge;
struct out;
struct standby;

/* What has changed. Returns when to come again (mono). */
int64_t edge_cluster_send_standby(struct edge *e, struct standby *s, struct now now);
void edge_cluster_take_standby(struct edge *e, struct str data, struct out *out);
