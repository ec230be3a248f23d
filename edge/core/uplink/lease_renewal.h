/* Sends POST /federation/v1/renewals, the small request that grants a short lease to the holder of
 * paging duty. fast_failover.h decides when short leases are used. */
#pragma once

#include "common/core/engine/engine.h"

struct channel;
struct out;
struct uplink;
struct uplink_node;

/* Sends a renewal to the node if one is due. Returns the next wake-up time. */
int64_t renewal_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out);
void renewal_delivered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                       const struct engine_delivery *d, struct now now, struct out *out);
