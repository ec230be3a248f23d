/* Tracks each web request from its arrival until the last byte of the response is passed to the
 * HTTP server. The table is used to limit concurrent GET requests, to enforce --web.timeout, and to
 * record the HTTP histograms in /metrics. Label values come from fixed tables, so clients cannot
 * create arbitrary time series. */
#pragma once

#include "common/base/buf.h"
#include "common/base/map.h"

#define REQUEST_DURATION_BUCKETS 11
#define REQUEST_SIZE_BUCKETS 7

struct http_request;

struct active_request {
    UT_hash_handle hh; /* Keyed by id. Iterates in order of arrival. */
    uint64_t id;
    /* Borrowed. NULL for other listeners than the web listener, and after a disconnect. */
    const struct http_request *req;
    char *audit; /* Owned. The start of an audit entry that waits for the response, or NULL. */
    unsigned handler, method; /* Indexes into the `handlers` and `methods` tables. */
    bool web;       /* True for the web listener, whose requests are limited and measured. */
    bool get;       /* True if the request counts toward the GET limit. */
    bool streaming; /* True once a streamed response has started. */
    int status;
    uint64_t bytes; /* Response body bytes sent so far. */
    int64_t started_us, started_ms;
};

struct request_series {
    unsigned handler, method;
    int status;
    uint64_t n, sum; /* Count and sum of observations, in microseconds or bytes. */
    uint64_t buckets[REQUEST_DURATION_BUCKETS];
};

struct request_series_vec {
    struct request_series *v;
    size_t n, cap;
};

struct active_requests {
    struct active_request *by_id;
    unsigned reads, reads_max; /* Current and maximum number of concurrent GET requests. */
    uint64_t reads_rejected, timed_out, cross_origin;
    struct request_series_vec durations, sizes;
};

/* Initializes the table. If reads_max is 0 or negative, the GET limit is the number of processors,
 * but at least 8. */
void active_requests_init(struct active_requests *x, int64_t reads_max);
void active_requests_clear(struct active_requests *x);

/* Starts tracking a web request. `path` is relative to the route prefix. Returns NULL for a GET
 * that exceeds the concurrency limit. */
struct active_request *active_request_begin(struct active_requests *x, uint64_t id,
                                            struct str method, struct str path);
/* Starts tracking a request from a listener other than the web listener, without limits or
 * metrics. */
struct active_request *active_request_track(struct active_requests *x, uint64_t id);
/* Returns the request with this ID, or NULL if there is none. */
struct active_request *active_request_find(const struct active_requests *x, uint64_t id);
/* Records the metrics for a completed response and frees e. */
void active_request_end(struct active_requests *x, struct active_request *e);
/* Frees e without recording metrics, because the client disconnected or the response was aborted. e
 * may be NULL. */
void active_request_forget(struct active_requests *x, struct active_request *e);

/* Returns the canonical form of a path that has an extra or missing trailing slash or the wrong
 * case, such as "/-/Ready/" or "/api/v2". Returns NULL if the path is unknown or already
 * canonical. */
const char *canonical_request_path(struct str path);

void active_requests_metrics(const struct active_requests *x, struct buf *b);
