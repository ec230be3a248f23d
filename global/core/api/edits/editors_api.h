/* Serves /api/v1/editors, which supports the rotation editor and the policy editor. It changes
 * nothing. The editors save through /api/v1/edits. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void editor_get(struct global *g, const struct engine_request *r, struct out *out);
void editor_preview(struct global *g, const struct engine_request *r, struct out *out);
