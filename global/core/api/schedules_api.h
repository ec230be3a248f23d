/* The endpoints that show schedules and who is on call, and that create and cancel overrides
 * (docs/reference/global-api.md). */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void on_call_list(struct global *g, const struct engine_request *r, struct out *out);
void schedules_list(struct global *g, const struct engine_request *r, struct out *out);
void schedule_show(struct global *g, const struct engine_request *r, struct out *out);
void override_post(struct global *g, const struct engine_request *r, struct out *out);
void override_delete(struct global *g, const struct engine_request *r, struct out *out);
