/* Determines who may edit a user, a schedule or a team. Only the files decide, so no edit can gain
 * a permission. */
#pragma once

#include "common/core/engine/engine.h"
#include "global/core/config/edit_overlay/edit.h"

struct global;

/* Returns why the client may not save edits of the object, or "" if it may. */
struct str edit_denial(const struct global *g, const struct engine_request *r, enum edit_kind kind,
                       struct str name, struct arena *a);
/* The same for resets, which also work for dormant edits, and with a root admin's token. */
struct str edit_reset_denial(const struct global *g, const struct engine_request *r,
                             enum edit_kind kind, struct str name, struct arena *a);
/* Returns whether the client may read the setting's values. Only contacts are restricted. */
bool edit_is_readable(const struct global *g, const struct engine_request *r, struct edit_key key);
