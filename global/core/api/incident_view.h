/* Incidents as the API shows them (docs/formats/global-api.md). */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct json_writer;

/* Into an open object: what a list says of each, and the rest that a page about one has. */
void incident_view_fields(struct json_writer *w, const struct global *g, const struct incident *i);
void incident_view_parts(struct json_writer *w, const struct global *g, const struct incident *i);
