/* Links the restored incidents, members and mirrors when the node starts. */
#pragma once

#include "common/base/base.h"

struct global;
struct out;

/* ENGINE_START: all rows were given. Members carry the id of their incident in restored_incident;
 * mirrors of other nodes can be walked (mirrors.h). */
void incident_start(struct global *g, struct out *out);
