/* Hands standby records over to the global nodes before one of them gets the paging duty back. */
#pragma once

#include "edge/core/uplink/uplink.h"

struct standby;

/* Returns the callbacks for uplink_new. They are valid until `s` is freed. */
struct uplink_standby_hooks standby_uplink_hooks(struct standby *s);
