/* Replicates standby records between the edges of a site. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;
struct received_part;
struct standby;

/* What has changed. Returns when to come again (mono). */
int64_t standby_gossip_send(struct edge *e, struct standby *s, struct now now);
/* The receive function of the standby row in the table of gossip parts. */
int standby_gossip_receive(struct edge *e, const struct received_part *in, struct out *out);
