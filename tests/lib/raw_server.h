/* A loopback HTTP server that misbehaves on demand, for testing HTTP clients. The request path
 * selects the behavior:
 *     /ok       responds with 200
 *     /500      responds with 500
 *     /429      responds with 429 and Retry-After: 7
 *     /big      responds with a body of 100 KiB
 *     /hang     never responds
 *     /close    closes the connection instead of responding
 *     /partial  sends 10 of 100 bytes, then closes the connection
 *     /head     echoes the request
 *     /once     responds once, then closes the connection when a second request arrives on it */
#pragma once

#include "common/base/buf.h"

#include <event2/event.h>
#include <openssl/ssl.h>

struct raw_server;

/* A custom handler, which appends the raw response to *reply. If it appends nothing and returns
 * true, the connection hangs. If it returns false, the request path selects the response. */
typedef bool (*raw_server_fn)(struct str request, struct buf *reply, void *arg);

struct raw_server *raw_server_new(struct event_base *base, SSL_CTX *tls /* NULL for plain HTTP. */);
void raw_server_free(struct raw_server *s);
void raw_server_answer(struct raw_server *s, raw_server_fn fn, void *arg);
/* Closes all connections, as a server does with idle ones. TLS connections get a close_notify. */
void raw_server_hang_up(struct raw_server *s);
unsigned raw_server_port(const struct raw_server *s);
/* Returns the number of connections accepted so far. */
unsigned raw_server_connections(const struct raw_server *s);
/* Returns the number of complete requests received so far. */
unsigned raw_server_requests(const struct raw_server *s);
