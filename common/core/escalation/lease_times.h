/* The lengths of the paging duty leases, on which edges and global nodes must agree. Both are
 * measured from the moment at which the global node issued the token. */
#pragma once

#include "common/base/now.h"

#define DUTY_LEASE_MS (30 * MS_PER_S) /* Granted by a heartbeat. */
#define DUTY_SHORT_LEASE_MS 6500      /* Granted by a renewal request. */
