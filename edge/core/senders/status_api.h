/* The metrics about senders, and the endpoints with which operators list and resolve their alerts.
 */
#pragma once

#include "common/core/engine/engine.h"

struct edge;
struct metrics;

void sender_alerts_metrics(const struct edge *e, struct metrics *m);
void sender_serve_list(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out);
void sender_serve_resolve(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
