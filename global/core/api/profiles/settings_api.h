/* Serves a user's editable settings, with the choices that a form needs. */
#pragma once

#include "common/core/engine/engine.h"

struct global;

/* Handles GET /api/v1/users/NAME/profile. */
void profile_settings_get(struct global *g, const struct engine_request *r, struct out *out);
