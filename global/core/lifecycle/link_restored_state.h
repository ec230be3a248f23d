/* Links the restored incidents, members and mirrors when the node starts. */
#pragma once

#include "common/base/base.h"

struct global;
struct out;

/* Handles ENGINE_START, after all rows have been restored. Links each member to the incident named
 * in its `restored_incident`, replays the mirrors of other nodes (replication/mirrors.h), and opens
 * incidents for firing members that have none. */
void incident_start(struct global *g, struct out *out);
