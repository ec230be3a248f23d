/* Renders the labels of a route. Their values are templates that are evaluated against the group's
 * notice. */
#pragma once

#include "common/core/integrations/integration.h"

/* Returns true if at least one label value is a template. */
bool route_labels_are_templates(struct labels l);

/* Renders the labels into the arena and omits any label whose template fails. Returns `l` itself if
 * no value is a template. Only the members `templates`, `now` and `zones` of `env` are used. */
struct labels route_labels_render(struct labels l, const struct notice *n,
                                  const struct integration_env *env, struct arena *a);
