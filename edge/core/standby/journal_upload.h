/* Uploads standby records to the global nodes in the uplink's journal. A grant of paging duty
 * waits, for a limited time, until the node has the records, so that it does not page for alerts
 * that were acknowledged on standby. */
#pragma once

#include "edge/core/uplink/uplink.h"

struct standby;

/* Returns the callbacks for uplink_new. They are valid until `s` is freed. */
struct uplink_standby_hooks standby_uplink_hooks(struct standby *s);
