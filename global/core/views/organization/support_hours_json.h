/* Writes a team's support hours as JSON. */
#pragma once

#include "common/base/json/json.h"

struct arena;
struct global;
struct team;

/* Writes the member "support_hours", unless neither the team nor a team above it has any. */
void support_hours_put(struct json_writer *w, const struct global *g, const struct team *t,
                       struct arena *a);
