/* Routes requests on the federation listener. It checks that the client is authenticated as an edge
 * and calls the handler for the path. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct out;

void federation_request(struct global *g, const struct engine_request *r, struct out *out);
