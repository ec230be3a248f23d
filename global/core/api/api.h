/* What the API keeps between requests; incident_hooks.h has its entry points. */
#pragma once

#include "common/core/engine/engine.h"

struct global;
struct api;

void api_free(struct global *g);
