/* Implements GET /api/v1/silences and POST /api/v1/silences/preview, which show the alerts and
 * incidents that a silence affects. */
#pragma once

#include "common/base/base.h"

struct engine_request;
struct global;
struct out;

void global_silences_overview(struct global *g, const struct engine_request *r, struct out *out);
void global_silences_preview(struct global *g, const struct engine_request *r, struct out *out);
