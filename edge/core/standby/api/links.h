/* Serves the links in standby pages (standby/messages.h). */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_request;
struct out;

/* Handles a request that comes from a link in a page. Returns false if the path is not a link
 * path. */
bool standby_link_request(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
