/* Reports the state of the uplink, for alarms and for the status API. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

struct api_status;
struct arena;
struct uplink;

/* Some global node has the row with that number, as far as it has said so to this process. */
bool uplink_is_known(const struct uplink *u, uint64_t seq);

/* Alarms that the edge raises about its uplink; it polls them after every step. */
/* Rows wait, and no node has taken them for 60 s; or none has answered at all for 5 min. */
bool uplink_is_down(const struct uplink *u, struct now now);
bool uplink_is_heard(const struct uplink *u); /* some node has answered our newest request */
/* What is wrong, node by node; "" when nothing is known to be. */
struct str uplink_why(const struct uplink *u, struct arena *a);
void uplink_status(const struct uplink *u, struct arena *a, struct api_status *ret);

bool uplink_spool_full(const struct uplink *u);
/* The node that holds duty for this site, as far as this edge knows; "" for none. */
struct str uplink_holder(const struct uplink *u, struct now now);

/* When the path counts as down, if nothing changes until then. */
int64_t uplink_down_ms(const struct uplink *u);
