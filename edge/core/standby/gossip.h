/* Replicates standby records and deferrals between the edges of a site (docs/formats/gossip.md).
 * Merging a record is idempotent and does not depend on the order of arrival. Each record is sent
 * twice, because a packet may be lost. */
#pragma once

#include "common/base/now.h"

struct edge;
struct out;
struct received_part;
struct standby;

/* Sends changed records and deferrals to the peers. Returns the monotonic time at which to call it
 * again. */
int64_t standby_gossip_send(struct edge *e, struct standby *s, struct now now);
/* Handles a standby message from a peer. Registered in the table of gossip parts. */
int standby_gossip_receive(struct edge *e, const struct received_part *in, struct out *out);
