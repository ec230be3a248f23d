/* Writes incidents as JSON for the API (docs/reference/global-api.md). */
#pragma once

#include "common/base/str.h"

#include "common/base/base.h"

struct global;
struct incident;
struct json_writer;

/* Writes the fields shown in incident lists to a JSON object that the caller has opened. */
void incident_view_fields(struct json_writer *w, const struct global *g, const struct incident *i);
/* Writes the details of one incident, such as its alerts, pages and timeline, to an open object. */
void incident_view_details(struct json_writer *w, const struct global *g, const struct incident *i,
                           struct str user);
