/* Serves the tree of teams with the people who are on call, and the details of one team. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

void team_tree_get(struct global *g, const struct engine_request *r, struct out *out);
void team_show(struct global *g, const struct engine_request *r, struct out *out);
