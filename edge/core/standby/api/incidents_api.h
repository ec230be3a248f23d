/* The edge's /api/v1/incidents endpoints, which list standby incidents and accept acknowledgements
 * and notes. They are a subset of the global tier's API. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define STANDBY_ACTION_UNSUPPORTED \
    "an edge can only show, acknowledge, snooze and add notes to incidents; use a global node " \
    "for other actions"

struct edge;
struct engine_request;
struct json_writer;
struct out;
struct standby;
struct standby_incident;

/* Handles a request for /api/v1/incidents or a path below it. Returns false for any other path. */
bool standby_request(struct edge *e, struct standby *s, const struct engine_request *r,
                     struct now now, struct out *out);

/* Returns "triggered", "acknowledged" or "resolved". */
const char *standby_incident_state(const struct standby_incident *i);
struct str standby_incident_team(const struct edge *e, const struct standby_incident *i);
/* Writes the incident as a JSON object, as it appears in a list. */
bool standby_incident_has_site(const struct edge *e, const struct standby_incident *i,
                               struct str site);
void standby_incident_view(struct edge *e, const struct standby_incident *i, struct now now,
                           struct json_writer *w);
