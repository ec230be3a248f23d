/* A transport holds the connection settings for receivers (tls_config, proxy and HTTP/2) and owns
 * the loaded certificates. Transports are reference-counted, and equal settings share one
 * transport, so connections survive a configuration reload.
 *
 * The certificate files are checked before every request. A change increments the generation, so
 * new connections use the new certificates and old ones close after their current request. A
 * missing or invalid file fails the request. */
#pragma once

#include "common/io/client/proxy_rules.h"
#include "common/io/sys/file_stamp.h"

struct client_transport;
struct client_transports; /* The set of all transports of one client. */
struct ssl_ctx_st;

struct client_transports *client_transports_new(void);
/* Frees the set. All of its transports must have been released. Accepts NULL. */
void client_transports_free(struct client_transports *set);

/* Returns a new reference to the transport with these settings, creating it from copies of them if
 * necessary. A NULL configuration is treated as empty. */
struct client_transport *client_transport_get(struct client_transports *set,
                                              const struct tls_config *tls,
                                              const struct proxy_config *proxy, bool http2);
struct client_transport *client_transport_ref(struct client_transport *t);
void client_transport_unref(struct client_transport *t); /* Accepts NULL. */

/* Checks that the transport is usable, and reloads its files if they have changed. On failure,
 * returns a negative errno and an error message without secrets. */
MUST_CHECK int client_transport_check(struct client_transport *t, struct err *err);
uint64_t client_transport_generation(const struct client_transport *t);

bool client_transport_http2(const struct client_transport *t);
bool client_transport_verifies(const struct client_transport *t);
/* Returns the configured server_name, or "" if the URL's host is used. */
struct str client_transport_server_name(const struct client_transport *t);
const struct proxy_config *client_transport_proxy_config(const struct client_transport *t);
MUST_CHECK int client_transport_proxy(const struct client_transport *t, bool https, struct str host,
                                      unsigned port, struct proxy *ret, struct err *err);

/* Configures a new SSL_CTX with the transport's TLS versions, CA, client certificate, server name
 * and verification mode. Returns 0 or -EPROTO. */
MUST_CHECK int client_transport_apply(const struct client_transport *t, struct ssl_ctx_st *ctx);
