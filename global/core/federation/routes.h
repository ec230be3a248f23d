/* The federation listener: authenticates the edge and dispatches its request. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct out;

void federation_request(struct global *g, const struct engine_request *r, struct out *out);
