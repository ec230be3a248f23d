/* The endpoints that accept events. They enforce each sender's limits and apply its events. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;

void sender_serve_pagerduty_v2(struct edge *e, const struct engine_request *r, struct now now,
                               struct out *out);
void sender_serve_pagerduty_change(struct edge *e, const struct engine_request *r, struct now now,
                                   struct out *out);
void sender_serve_pagerduty_v1(struct edge *e, const struct engine_request *r, struct now now,
                               struct out *out);
void sender_serve_opsgenie_alerts(struct edge *e, const struct engine_request *r, struct now now,
                                  struct out *out);
void sender_serve_opsgenie_ping(struct edge *e, const struct engine_request *r, struct now now,
                                struct out *out);
void sender_serve_grafana(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out);
void sender_serve_json(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out);
void sender_serve_pagerduty_url(struct edge *e, const struct engine_request *r, struct now now,
                                struct out *out);
/* Rejects an unsupported method in the error format of the path's vendor. */
void sender_reply_not_allowed(const struct engine_request *r, struct str allow, struct out *out);
