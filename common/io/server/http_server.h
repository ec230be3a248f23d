/* An HTTP/1.1 server with optional TLS, built on libevent's bufferevents and the parser in
 * common/io/server/http_reader.h. It owns the listeners and their connections, and runs entirely on
 * the loop's thread.
 *
 * The server protects itself against slow and excessive clients. Every client action has an
 * absolute deadline. There are limits on connections, header size, body size and the total memory
 * for bodies, and accepting pauses when file descriptors run out. The server does not limit how
 * long the application takes to reply.
 *
 * Each connection handles one request at a time, so pipelined requests wait. Requests are
 * identified by ID. A reply for a client that has disconnected is ignored, so the application needs
 * no bookkeeping for late replies. */
#pragma once

#include "common/base/err.h"
#include "common/io/server/http_reader.h"
#include "common/io/sys/loop.h"

struct http_server;
struct tls_server; /* Defined in common/io/tls. */
struct tls_peer;   /* Defined in common/io/tls/tls_server.h. */

struct http_peer {
    struct str address; /* Numeric address without the port, or "local" for a non-IP socket. */
    uint16_t port;
    bool tls;                    /* True if the connection is encrypted. */
    bool unix_socket;            /* True if the client connected locally through a Unix socket. */
    const struct tls_peer *cert; /* The client's certificate, or NULL if it sent none. */
};

/* A request is valid until the last part of its reply is submitted, or until on_close is called. */
struct http_request {
    uint64_t id; /* Never 0 and never reused. */
    struct http_server *server;
    struct str method, path, query, body, target;
    const struct http_header *headers;
    size_t headers_n;
    struct http_peer peer;
    struct str user; /* User name passed to http_admit. Empty if no user was authenticated. */
    int minor;
};

/* Returns the value of the first header with that name. p is NULL if there is none. */
struct str http_request_header(const struct http_request *req, const char *name);

typedef void (*http_on_request)(const struct http_request *req, void *arg);
/* Type of on_close and on_drain. on_close is called if the connection closes before the last part
 * of the reply. on_drain is called when a part with `more` set has been written to the socket, and
 * the application should then send the next part. */
typedef void (*http_on_id)(struct http_server *server, uint64_t id, void *arg);

/* Authenticates requests before they reach on_request. `authenticate` must call http_admit or
 * http_reply for the request, immediately or later. `headers` returns header lines in the form
 * "Name: value\r\n" to add to every reply, and may be NULL. */
struct http_guard {
    void (*authenticate)(const struct http_request *req, void *arg);
    struct str (*headers)(void *arg);
    http_on_id
        on_client_gone; /* Called if the client disconnects during authentication. May be NULL. */
    void *arg;
};

struct http_listener_options {
    /* "host:port", "[v6]:port", ":port" or "vsock://:port". Port 0 selects any free port. */
    const char *address;
    /* If greater than 0, an existing listening socket to use instead of `address`. The server takes
     * ownership of it. */
    int fd;
    http_on_request on_request;
    http_on_id on_close, on_drain; /* Both may be NULL. */
    void *arg;
    struct tls_server *tls; /* NULL for plain HTTP. Borrowed, and must outlive the server. */
    /* NULL to allow all requests. Borrowed, and must outlive the server. */
    const struct http_guard *guard;
    size_t body_bytes_max; /* 0 means HTTP_BODY_BYTES_DEFAULT. */
    /* Returns the limit for one request's body, in place of body_bytes_max. May be NULL. */
    size_t (*body_limit)(struct str method, struct str path, void *arg);
    /* Set if clients abandon a handshake after handshake_ms and retry. Under overload, the server
     * then drops connections that have waited too long. */
    bool drop_stale_handshakes;
    /* If set, a large request that took long is followed by a pause before the next large one, so
     * that several of them do not block the loop in a row. */
    bool paces_large_requests;
};

/* A zero member selects its default. Timeouts apply to a whole phase, not to each read. */
struct http_server_options {
    size_t line_bytes_max, head_bytes_max, headers_max;
    /* Memory limit for all requests being read or answered. Default 512 MiB. */
    size_t body_total_bytes_max;
    unsigned connections_max; /* Defaults to RLIMIT_NOFILE - 128, but at least 16. */
    /* Limit per client address, except loopback. Defaults to half of connections_max. */
    unsigned connections_ip_max;
    int64_t handshake_ms; /* Timeout for the TLS handshake. Default 5 s. */
    /* Timeout for the request headers, counted from their first byte. Also limits how long a new
     * connection may send nothing. Default 5 s. */
    int64_t head_ms;
    /* Timeout for the request body, extended by its size divided by body_bytes_s. Default 10 s. */
    int64_t body_ms;
    /* Minimum transfer rate. The deadline of a chunked body is extended as its data arrives.
     * Default 16 KiB/s. */
    int64_t body_bytes_s;
    /* Timeout for the client to read a reply or one part of it, extended by its size divided by
     * body_bytes_s. Default 30 s. */
    int64_t drain_ms;
    int64_t idle_ms; /* Timeout between requests. Default 10 min. */
    /* Maximum connection age, after which the next reply closes the connection. Default 1 h. */
    int64_t age_ms;
    uint64_t requests_max;   /* Maximum number of requests per connection. Default 100,000. */
    int64_t accept_pause_ms; /* How long to stop accepting after EMFILE. Default 100 ms. */
};

/* All members are monotonic counters, except those marked as gauges. */
struct http_server_stats {
    uint64_t connections_open; /* Gauge. */
    uint64_t connections_accepted;
    uint64_t refused_total_cap, refused_ip_cap, refused_body_memory, refused_revoked;
    uint64_t accept_pauses;
    uint64_t handshake_failures;
    /* TLS connections dropped after waiting too long in a busy accept queue. */
    uint64_t dropped_stale;
    uint64_t requests;
    uint64_t bad_requests; /* Requests that were malformed or exceeded a size limit. */
    uint64_t unauthorized; /* Requests rejected by a guard, for example with 401 or 429. */
    uint64_t timeouts_handshake, timeouts_head, timeouts_body, timeouts_drain, timeouts_idle;
    uint64_t closed_age;
    uint64_t clients_gone; /* Connections closed before the reply was submitted in full. */
    uint64_t body_bytes;   /* Gauge of the memory held by request bodies and headers. */
};

struct http_server *http_server_new(struct loop *loop, const struct http_server_options *options);
/* Closes all listeners and connections immediately, and calls on_close for pending requests. */
void http_server_free(struct http_server *server);

/* Adds a listener and stores the bound port in *ret_port. Returns the listener's index, which can
 * be passed to http_listener_address for logging, or a negative errno. */
MUST_CHECK int http_server_listen(struct http_server *server,
                                  const struct http_listener_options *options, uint16_t *ret_port,
                                  struct err *err);
/* Returns the bound address, for example "ip:port". */
struct str http_listener_address(const struct http_server *server, int listener);

/* Starts a graceful shutdown. Stops accepting, closes idle connections and lets active requests
 * finish. Connections still open at deadline_mono_ms are closed. `done` is called once, on the
 * loop, when no connections remain. */
void http_server_stop(struct http_server *server, int64_t deadline_mono_ms, loop_fn done,
                      void *arg);

struct http_reply {
    int status;
    struct str content_type; /* If empty, no Content-Type header is sent. */
    const struct http_header *headers;
    size_t headers_n;
    struct str body;
    /* True if more body parts follow. They are chunked, except on HTTP/1.0, where closing the
     * connection ends the body. */
    bool more;
    bool close; /* If true, the connection is closed after the reply. */
};

/* http_reply sends a reply or its first part, and http_reply_part sends the following parts. Both
 * copy the data. */
void http_reply(struct http_server *server, uint64_t id, const struct http_reply *reply);
void http_reply_part(struct http_server *server, uint64_t id, struct str body, bool more);
/* Builds an error reply in the format of the requested API. tocsin's own API under /api/v1/ gets
 * JSON with an "error" key. Other paths get plain text, as in Alertmanager. `text` is one line
 * including its newline. The body is stored in b. */
struct http_reply http_error(const struct http_request *req, int status, struct str text,
                             struct buf *b);
/* Sends a reply with the content type "text/plain; charset=utf-8". */
void http_reply_text(struct http_server *server, uint64_t id, int status, struct str text);
/* Called by a guard to accept the request and pass it to on_request. */
void http_admit(struct http_server *server, uint64_t id, struct str user);
/* Closes the connection when a reply cannot be completed. Does not call on_close. */
void http_abort(struct http_server *server, uint64_t id);

const struct http_server_stats *http_server_stats(const struct http_server *server);
