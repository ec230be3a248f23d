/* GET /api/tocsin/v1/alerts and …/labels: the members that fire, as the web page asks for them. */
#pragma once

#include "common/core/engine/engine.h"

struct alerts_view;
struct global;
struct metrics;

struct alerts_view *alerts_view_new(void);
void alerts_view_free(struct global *g);

/* Answers the web listener. A page that asks again for a view in which nothing has changed gets a
 * 304, and nothing is written for it. */
void global_polled_request(struct global *g, const struct engine_request *r, struct out *out);
void overview_members_gone(struct global *g, uint64_t request_id);
void overview_members_stop(struct global *g, struct out *out);
int64_t overview_members_run(struct global *g, struct out *out); /* the next time */

void overview_members_metrics(const struct global *g, struct metrics *m);
