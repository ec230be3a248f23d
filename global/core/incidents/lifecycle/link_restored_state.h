/* Links the restored incidents, reports and mirrors when the node starts. */
#pragma once

#include "common/base/base.h"

struct global;
struct out;

/* Handles ENGINE_START, after all rows have been restored. Links each report to the incident named
 * in its `restored_incident`, replays the mirrors of other nodes (replication/mirrors.h), and opens
 * incidents for firing reports that have none. */
void incident_start(struct global *g, struct out *out);
