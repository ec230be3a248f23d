/* Internal types of the HTTP server, shared by http_server.c (listeners, limits, shutdown),
 * http_conn.c (the connection state machine), http_reply.c (writing responses) and http_listen.c
 * (listening sockets). */
#pragma once

#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/io/server/http_server.h"
#include "common/io/sys/log_writer.h"

#include <netinet/in.h>

struct event;
struct bufferevent;

enum conn_state {
    CONN_HANDSHAKE, /* The TLS handshake is in progress. CONN_IDLE follows. */
    CONN_IDLE,      /* Waiting for the first byte of the next request. */
    CONN_HEAD,
    CONN_BODY,
    CONN_GUARD, /* Waiting for the guard to authenticate the request. No deadline. */
    CONN_APP,   /* Waiting for the application to reply. No deadline. */
    CONN_REPLY, /* The application has sent part of the reply, and more will follow. */
    CONN_DRAIN, /* The reply is complete but not yet fully written. */
    /* Closing. Input is read and discarded, so that a TCP reset does not destroy the reply before
     * the client has read it. */
    CONN_LINGER,
    CONN_DEAD, /* Closed, and queued in server->deferred to be freed. */
    CONN_STATES
};

TAILQ_HEAD(conn_list, conn);

/* State of one client IP address. Exists while that address has open connections. */
struct http_address {
    UT_hash_handle hh;
    struct in6_addr key; /* IPv4 addresses are stored in IPv4-mapped form. */
    unsigned connections;
    struct conn_list idle; /* Idle keep-alive connections, longest idle first. */
};

struct listener {
    struct http_server *server;
    struct http_listener_options o;
    int fd;
    struct event *event;
    char address[128];
};

struct conn {
    TAILQ_ENTRY(conn) link;      /* Entry in server->conns[state]. */
    TAILQ_ENTRY(conn) idle_link; /* Entry in source->idle. */
    TAILQ_ENTRY(conn) deferred_link;
    UT_hash_handle hh; /* Entry in server->by_id during CONN_GUARD, CONN_APP and CONN_REPLY. */
    struct http_server *server;
    struct listener *listener;
    struct http_address *source; /* NULL for local clients, which have no per-address limit. */
    struct bufferevent *bev;
    int fd;
    bool tls, unix_socket;
    enum conn_state state;
    struct loop_timer deadline;
    unsigned renewals; /* How often the deadline of the current state has started again. */
    int64_t accepted_ms, age_ms;
    uint64_t requests;
    struct http_reader reader;
    struct http_request request; /* request.id is 0 if there is no current request. */
    struct tls_peer *peer;
    char address[INET6_ADDRSTRLEN];
    uint16_t port;
    char *user;
    int64_t body_started_ms;
    size_t lingered;     /* Bytes discarded in CONN_LINGER. */
    size_t body_counted; /* This connection's share of server->stats.body_bytes. */
    bool processing;     /* True while conn_process is running, to prevent reentry. */
    bool is_deferred;
    bool drained;     /* True if a call to on_drain is pending. */
    bool keep_alive;  /* True if the reply headers keep the connection open. */
    bool no_body;     /* True for HEAD requests, whose reply body is discarded. */
    bool chunked;     /* True if the reply uses chunked encoding. */
    bool input_ended; /* True if the client half-closed the connection after its request. */
};

struct http_server {
    struct loop *loop;
    struct http_server_options o;
    struct http_server_stats stats;
    int64_t pause_until_ms; /* Large requests wait until this time. */
    struct {
        struct listener **v;
        size_t n, cap;
    } listeners;
    /* Connections by state, in the order they entered that state. */
    struct conn_list conns[CONN_STATES];
    struct conn_list deferred;
    bool deferred_posted, freed;
    struct conn *by_id;
    struct http_address *addresses;
    uint64_t last_id;
    struct buf scratch;
    struct loop_timer accept_resume, sweep, stop_at;
    struct log_every log_pause, log_rejected, log_handshake;
    bool stopping;
    loop_fn on_stopped;
    void *on_stopped_arg;
    int64_t date_s;
    char date[32];
};

/* ---- http_server.c ---- */
/* Schedules freeing c, or calling on_drain for it, after the current event has been handled. */
void server_defer(struct conn *c);
void server_conn_closed(struct conn *c); /* Removes c from the connection counts. */

/* These functions are in http_listen.c. listening_open and listening_adopt return a file descriptor
 * or a negative errno. listening_adopt closes fd if it is not a listening stream socket. */
int listening_open(const char *address, struct err *err);
int listening_adopt(int fd, struct err *err);
/* Formats the socket's address as "ip:port", "unix:path" or "vsock://cid:port". Returns the TCP
 * port, or 0 for other socket types. */
uint16_t listening_name(int fd, char *ret, size_t n);
/* Returns the length of the accept queue, or 0 if it is unknown. */
size_t listening_queue_length(int fd);
/* Returns true if the client of a newly accepted connection has already disconnected or has waited
 * longer than waited_ms. */
bool listening_is_stale(int fd, int64_t waited_ms);

/* ---- http_conn.c ---- */
void conn_new(struct listener *l, int fd, const struct sockaddr_storage *from,
              struct http_address *source);
void conn_free(struct conn *c);
void conn_enter(struct conn *c, enum conn_state state);
/* Closes the connection, and calls on_close if a request was being answered. */
void conn_close(struct conn *c);
void conn_process(struct conn *c);
bool conn_has_unread_input(const struct conn *c);
void conn_request_release(struct conn *c);
void conn_recheck(struct conn *c); /* Closes c if its client certificate is no longer valid. */

/* ---- http_reply.c ---- */
/* Sends an error response and then closes the connection. */
void conn_fail(struct conn *c, int status, const char *reason);
/* Like conn_fail with status 413, but states the limit, in the format of the requested API. */
void conn_reject_body(struct conn *c);
void conn_continue(struct conn *c); /* Sends "100 Continue". */
void conn_written(struct conn *c);  /* Called when all output has been written to the socket. */
