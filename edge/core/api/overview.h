/* The endpoints that the web interface uses to list alerts and to complete label names and values.
 */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_request;
struct out;

void edge_overview_init(struct edge *e);
/* False when the path is another's. */
bool edge_overview_request(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out);
int64_t edge_overview_run(struct edge *e, struct now now, struct out *out); /* next time, mono */
