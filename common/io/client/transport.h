/* How connections to receivers are made: tls_config, proxy, HTTP/2. Interned and counted: equal
 * settings are one transport, so that a configuration that is loaded again keeps its connections.
 *
 * Files are looked at before every request. A change raises the generation: new connections have
 * the new certificates, old ones end with their request. A file that is not there, or is not
 * usable, fails the request. */
#pragma once

#include "common/io/client/proxy_rules.h"
#include "common/io/sys/file_stamp.h"

struct client_transport;
struct client_transports; /* the set of them; one a client */
struct ssl_ctx_st;

struct client_transports *client_transports_new(void);
void client_transports_free(
    struct client_transports *set); /* no transport may be left; NULL is fine */

/* A reference. Both configurations are copied; NULL is an empty one. */
struct client_transport *client_transport_get(struct client_transports *set,
                                              const struct tls_config *tls,
                                              const struct proxy_config *proxy, bool http2);
struct client_transport *client_transport_ref(struct client_transport *t);
void client_transport_unref(struct client_transport *t); /* NULL is fine */

/* Whether a request can be made now; loads files that are new. Negative errno with words, without
 * secrets. */
MUST_CHECK int client_transport_check(struct client_transport *t, struct err *err);
uint64_t client_transport_generation(const struct client_transport *t);

bool client_transport_http2(const struct client_transport *t);
bool client_transport_verifies(const struct client_transport *t);
struct str client_transport_server_name(const struct client_transport *t); /* "": the URL's host */
const struct proxy_config *client_transport_proxy_config(const struct client_transport *t);
MUST_CHECK int client_transport_proxy(const struct client_transport *t, bool https, struct str host,
                                      unsigned port, struct proxy *ret, struct err *err);

/* Makes a fresh SSL_CTX ours: versions, CA, certificate, server name, verification. 0 or -EPROTO.
 */
MUST_CHECK int client_transport_apply(const struct client_transport *t, struct ssl_ctx_st *ctx);
