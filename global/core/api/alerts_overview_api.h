/* Serves the list of firing alerts (GET /api/tocsin/v1/alerts) and label completion (GET
 * /api/tocsin/v1/labels) for the web interface, and adds ETags to the other endpoints that the web
 * interface polls. The module owns the overview state (common/core/api/overview), which it creates
 * on the first request. */
#pragma once

#include "common/core/engine/engine.h"

struct alerts_view;
struct global;
struct metrics;

struct alerts_view *alerts_view_new(void);
void alerts_view_free(struct global *g);

/* Handles a request from the web listener, passing it on to routes.c unless this module serves it.
 * If a client polls a view that has not changed, responds with 304 without building the body. */
void global_web_request(struct global *g, const struct engine_request *r, struct out *out);
void alerts_view_client_gone(struct global *g, uint64_t request_id);
void alerts_view_stop(struct global *g, struct out *out);
/* Continues the pending alert list requests. Returns the next wake-up time, or TIME_NEVER. */
int64_t alerts_view_run(struct global *g, struct out *out);

void alerts_view_metrics(const struct global *g, struct metrics *m);
