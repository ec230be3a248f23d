/* The endpoints that create and cancel overrides, singly or as a group, and that suggest
 * substitutes for an absence (docs/reference/global-api.md). */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void override_post(struct global *g, const struct engine_request *r, struct out *out);
/* If the override is in a group, cancels every member that has not ended. */
void override_delete(struct global *g, const struct engine_request *r, struct out *out);
void override_group_post(struct global *g, const struct engine_request *r, struct out *out);
void override_group_preview(struct global *g, const struct engine_request *r, struct out *out);
void override_groups_list(struct global *g, const struct engine_request *r, struct out *out);
void substitutes_list(struct global *g, const struct engine_request *r, struct out *out);
