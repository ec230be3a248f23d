/* The sockets of a pool's connections. While libcurl uses one, it is watched for libcurl; while it
 * is idle, for ourselves: whatever comes then (the far end's close, TLS's close_notify, an HTTP/2
 * GOAWAY) ends the connection at once. libcurl 7.88 would take one with bytes waiting for alive.
 *
 * Of a connection that dies under a request they say whether the request can have been read. It
 * can't when the far end's system had acknowledged none of its bytes as it closed. */
#pragma once

#include "common/base/base.h"

#include <curl/curl.h>

struct client_socket;
struct client_sockets; /* those of one multi handle */
struct loop;

/* A request's hold on its connection. Zeroed: none. */
struct client_socket_use {
    struct client_socket *socket; /* NULL: not known, or closed */
    bool reused;                  /* it had carried a request before */
    bool unread;                  /* what came last was said before any of the request was there */
};

/* From libevent's callbacks. what: CURL_CSELECT_… */
typedef void (*client_socket_fn)(curl_socket_t fd, int what, void *arg);

/* Has itself called by the multi handle. */
struct client_sockets *client_sockets_new(struct loop *loop, CURLM *multi,
                                          client_socket_fn on_ready, void *arg);
void client_sockets_free(struct client_sockets *set); /* after curl_multi_cleanup */

/* A connection will be made on fd, for the request of use. */
void client_socket_opened(struct client_sockets *set, int fd, const struct client_socket_use *use);
int client_socket_close(void *set, curl_socket_t fd); /* for CURLOPT_CLOSESOCKETFUNCTION */
/* Whether an attempt to connect has ended without a connection since this was last asked. */
bool client_sockets_take_missed(struct client_sockets *set);

/* The request is about to be written on the connection with these ends, as libcurl names them.
 * False: nothing may be written, for the far end has closed it or speaks unasked; unread is set. */
MUST_CHECK bool client_socket_begin(struct client_sockets *set, struct client_socket_use *use,
                                    const char *peer_ip, int peer_port, int our_port);

/* The request is over; the connection stays open for others only if it was answered. Settles
 * use->unread. */
void client_socket_end(struct client_socket_use *use, bool answered);
