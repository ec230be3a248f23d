/* Serves /api/v1/edits, which lists, reads, saves and resets edits of every kind. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void edits_list(struct global *g, const struct engine_request *r, struct out *out);
void edit_get(struct global *g, const struct engine_request *r, struct out *out);
void edit_put(struct global *g, const struct engine_request *r, struct out *out);
void edit_delete(struct global *g, const struct engine_request *r, struct out *out);
