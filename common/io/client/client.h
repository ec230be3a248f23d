/* The client for outgoing HTTP requests and email, used by integrations and the uplink. It runs
 * libcurl's multi-socket API on the event loop, and owns the request queues and the connections.
 * Call it only from the loop's thread. Name resolution runs in libcurl's own threads.
 *
 * Only http and https URLs are allowed, and no Expect header is sent. A non-idempotent request is
 * resent automatically only if the server cannot have read the first attempt. Connections are
 * reused up to an age of CLIENT_CONNECTION_AGE_S, but idle connections to receivers are dropped
 * much sooner.
 *
 * Requests to a receiver use its http_config for TLS, proxy, HTTP/2, credentials, headers and
 * tokens (see http_config_profile.h). The client follows their redirects itself, so that all limits
 * and checks apply to each hop. Requests that are not for a receiver never follow redirects, and
 * use no proxy except the one configured for OAuth 2.0 token requests.
 *
 * Each combination of queue name, scheme, host, port and profile has its own FIFO queue with at
 * most `queue_connections` requests in flight, so a hung receiver does not delay the others. Use
 * queue names to separate receivers that share a host. A request that has no response after
 * `slow_after_ms` stops counting toward that limit, because only one of several servers behind a
 * host name may be hung. At most half of `in_flight_max` requests get this exemption.
 * `in_flight_max` and `queue_max` apply to all queues together, and the queues share the free
 * capacity round-robin. */
#pragma once

#include "common/base/err.h"
#include "common/base/str.h"

struct client;
struct destinations;
struct engine_mail;
struct http_config;
struct loop;
struct tls_client;

#define CLIENT_RESPONSE_BYTES_DEFAULT KIB(64)
#define CLIENT_URL_BYTES_MAX KIB(16)
#define CLIENT_HEADERS_MAX 64
#define CLIENT_CONNECTION_AGE_S 3600L
#define CLIENT_REDIRECTS_MAX 10
#define CLIENT_RECIPIENTS_MAX 1000 /* Maximum number of recipients per email. */
/* Higher IDs are reserved for the client's internal requests. */
#define CLIENT_ID_MAX (UINT64_MAX / 2)

struct client_header {
    struct str name;  /* Must be a token (RFC 9110 §5.6.2). */
    struct str value; /* Must not contain control characters other than tab. */
};

struct client_request {
    uint64_t id;        /* Chosen by the caller. Must be unique among pending requests. */
    const char *method; /* Uppercase. NULL means POST if there is a body, and GET otherwise. */
    /* Must start with http:// or https://. A user:password@ part is sent as basic authentication.
     * For receivers, spaces and non-ASCII characters are percent-encoded. */
    struct str url;
    const struct client_header *headers;
    size_t headers_n;
    struct str body;
    /* Time from client_send to the last byte of the response, including time in the queue. on_done
     * is called no later than that. For receivers, the timeout applies once to the time in the
     * queue and again to the request itself. Must be greater than 0. */
    int64_t timeout_ms;
    int64_t connect_timeout_ms; /* Timeout for DNS, TCP and TLS together. 0 means timeout_ms. */
    /* A larger response body is an error. 0 means CLIENT_RESPONSE_BYTES_DEFAULT. */
    size_t response_bytes_max;
    struct str queue;   /* Queue name. May be empty. */
    bool is_background; /* Background requests share connections only with each other. */

    /* If `tls` is NULL, the server is verified by host name against the system CAs, with TLS 1.2 or
     * later, unless `http` has other settings. With `tls`, the request uses the mutual TLS of
     * common/io/tls/tls_federation_client.h and the URL must be https. `peer` is then the URI SAN
     * that the server must present, for example spiffe://example.org/global/g1. The client keeps
     * its own reference to `tls`. */
    struct tls_client *tls;
    struct str peer;

    /* Set `receiver` for requests to a receiver. They use the settings in `http` (the defaults if
     * NULL) and are restricted by client_options.destinations. Cannot be combined with `tls`. */
    bool receiver;
    const struct http_config *http;
    /* If not NULL, `body` is sent as an email, and method, url and headers are ignored. The result
     * is described at smtp_on_end in smtp.h. Requires `receiver`. */
    const struct engine_mail *mail;
};

enum client_outcome {
    CLIENT_OK,        /* A response was received, with any status. */
    CLIENT_CONNECT,   /* DNS lookup or connection failed. Nothing was sent. */
    CLIENT_TIMEOUT,   /* Timed out before any part of the request was sent. */
    CLIENT_TLS,       /* The handshake or the server verification failed. Nothing was sent. */
    CLIENT_TOO_LARGE, /* The response body exceeded response_bytes_max. `status` is set. */
    /* Data was sent but no complete response arrived, so the request may have been delivered. */
    CLIENT_SENT_UNKNOWN,
    /* Any other error, such as a bug or running out of memory or sockets. Nothing was sent. */
    CLIENT_FAILED,
    CLIENT_OUTCOMES
};

/* Returns a short name such as "ok", "timeout" or "too_large". */
const char *client_outcome_name(enum client_outcome o);

struct client_result { /* Valid only during the on_done callback. */
    uint64_t id;
    enum client_outcome outcome;
    /* True if a timeout caused the CLIENT_TIMEOUT or CLIENT_SENT_UNKNOWN outcome. */
    bool timed_out;
    /* With CLIENT_TIMEOUT, true if the request never got a connection slot and was not
     * attempted. */
    bool unstarted;
    int status; /* 0 if no status line was received. */
    /* True if redirects turned the request into a GET or led to a different path or query. A
     * different host alone does not count. */
    bool other_resource;
    /* Complete only with CLIENT_OK. Otherwise it holds whatever arrived before the size limit or
     * the error. */
    struct str body;
    struct str content_type; /* Value of the Content-Type header, or empty. */
    int64_t retry_after_ms;  /* Delay from the Retry-After header (seconds or a date), or 0. */
    int64_t took_ms;         /* Time since client_send. */
    /* User-facing error message, or "" with CLIENT_OK. Never contains the URL or secrets. */
    char error[256];
};

/* Called exactly once for each request that client_send accepted, unless it was canceled. Runs from
 * the loop, never inside client_send. It may send and cancel requests, but must not free the
 * client. */
typedef void (*client_on_done)(const struct client_result *r, void *arg);

struct client_options {
    const char *user_agent; /* NULL means "tocsin/VERSION". The edge identifies as Alertmanager. */
    size_t queue_connections; /* Maximum requests in flight per queue. 0 means 8. */
    /* Time after which a request counts as slow, and timeout for a receiver's stalled response
     * body. 0 means 10 s. */
    int64_t slow_after_ms;
    /* A connection to a receiver is considered dead if sent data stays unacknowledged for this
     * long, for example after a network failover. A slow receiver is not affected, because its TCP
     * stack still acknowledges the data. 0 means 20 s. */
    int64_t unacknowledged_ms;
    size_t in_flight_max; /* Maximum requests in flight in total. 0 means 1024. */
    size_t queue_max; /* Maximum queued requests, not counting those in flight. 0 means 16,384. */
    /* Maximum total size of queued requests. 0 means 256 MiB. A single queue may use at most half
     * of this limit and half of queue_max. */
    size_t queue_bytes_max;
    /* Allowed destinations for receivers, or NULL to allow all. Must outlive the client. */
    const struct destinations *destinations;
};

struct client_stats {
    size_t in_flight, queued;
    size_t queued_bytes;
    uint64_t accepted;      /* Requests accepted by client_send. */
    uint64_t rejected_full; /* Requests rejected because a queue limit was reached. */
    uint64_t cancelled;
    uint64_t done[CLIENT_OUTCOMES];
    uint64_t connections; /* Connections opened, for computing the reuse ratio. */
    uint64_t redirects;   /* Redirects followed. */
    uint64_t rejected_destinations;
    /* Successful and failed OAuth 2.0 token fetches. Not included in `accepted` and `done`. */
    uint64_t tokens, tokens_failed;
};

MUST_CHECK int client_new(struct loop *loop, const struct client_options *opt /* may be NULL */,
                          struct client **ret, struct err *err, client_on_done on_done, void *arg);

/* Frees the client, dropping queued and in-flight requests without calling on_done. Accepts
 * NULL. */
void client_free(struct client *c);

/* Copies the request and queues it. Returns -EINVAL if it is invalid (for example a bad URL, method
 * or header, or an ID in use) and -ENOSPC if a queue limit is reached. */
MUST_CHECK int client_send(struct client *c, const struct client_request *r, struct err *err);

/* Cancels a request, so that on_done is not called for it. Returns true if it was queued or in
 * flight. A request that was in flight may already have been delivered. */
bool client_cancel(struct client *c, uint64_t id);

/* Sends a newly started request immediately if a connection is open, instead of waiting for the
 * next loop iteration. May call on_done. */
void client_flush(struct client *c);

void client_stats_get(const struct client *c, struct client_stats *ret);
