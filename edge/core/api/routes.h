/* Dispatches HTTP requests to their handlers, and serves the alert endpoints of API v2. */
#pragma once

#include "common/base/now.h"

struct edge;
struct engine_request;
struct out;

void edge_request(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
/* 503 with Retry-After; json is the body. */
void edge_reply_busy(struct out *out, const struct engine_request *r, const char *json);
