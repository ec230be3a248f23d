/* Dispatches HTTP requests to their handlers, and serves the alert endpoints of API v2. */
#pragma once

#include "common/base/now.h"

struct edge;
struct edge_routes;
struct engine_request;
struct out;

/* Counters of POST /api/v2/alerts. */
struct alert_post_counts {
    uint64_t received_firing, received_resolved, invalid;
    uint64_t alerts_cut;          /* whose texts were too long */
    uint64_t posts_refused_full;  /* 503: alert table full */
    uint64_t posts_refused_spool; /* 503: no room in the spool */
    uint64_t posts_refused_store; /* 503: the store is failing */
    uint64_t posts_refused_queue; /* 503: no room in the store's queue */
};

struct edge_routes *edge_routes_new(void);
void edge_routes_free(struct edge_routes *routes);

void edge_request(struct edge *e, const struct engine_request *r, struct now now, struct out *out);
/* 503 with Retry-After; json is the body. */
void edge_reply_busy(struct out *out, const struct engine_request *r, const char *json);

struct alert_post_counts edge_post_counts(const struct edge *e);
