/* Tests this node's failed receivers on request (see common/core/monitoring/retest.h). */
#pragma once

struct engine_request;
struct global;
struct out;

/* Handles POST /api/tocsin/v1/receivers/retest. */
void retest_post(struct global *g, const struct engine_request *r, struct out *out);
