/* Handles POST /federation/v1/renewals, with which an edge grants a short lease for paging duty.
 * See "Short leases" in docs/formats/federation.md. */
#pragma once

#include "common/core/engine/engine.h"

struct global;
struct out;

void renewal_request(struct global *g, const struct engine_request *r, struct out *out);
