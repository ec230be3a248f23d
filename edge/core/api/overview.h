/* The endpoints that the web interface uses to list alerts and to complete labels. */
#pragma once

#include "common/base/now.h"

struct edge;
struct edge_overview;
struct engine_request;
struct metrics;
struct out;

/* Creates the state. edge_api_v2(e) must already exist. */
struct edge_overview *edge_overview_new(const struct edge *e);
void edge_overview_free(struct edge_overview *o);
/* Invalidates the cached results after the configuration has changed. */
void edge_overview_config(struct edge *e);
/* Serves /api/tocsin/v1/alerts and /api/tocsin/v1/labels. Returns false if the request is for
 * another path. */
bool edge_overview_request(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out);
/* Continues work on the pending requests. Returns the next wake-up time (monotonic). */
int64_t edge_overview_run(struct edge *e, struct now now, struct out *out);

/* Drops a pending request whose client has disconnected. */
void edge_overview_gone(struct edge *e, uint64_t request_id);

/* Answers the requests that are still waiting, because the edge is stopping. */
void edge_overview_stop(struct edge *e, struct out *out);

void edge_overview_metrics(const struct edge *e, struct metrics *m);
