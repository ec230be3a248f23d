/* Follows an example of each team's alerts through the routes, the forwarding settings and the
 * suppressions of this edge. The examples are only label sets, so they cannot page. */
#pragma once

#include "common/base/now.h"
#include "common/core/model/labels.h"

struct edge;

/* Writes the array "paths" for the teams in `request`, which is the response of a global node that
 * asks for a probe. */
void probe_write_paths(struct edge *e, struct str request, struct now now, struct json_writer *w);
