/* Sets up TLS on an SMTP connection using the transport's settings. The server is verified against
 * the smarthost's name unless server_name is configured. */
#pragma once

#include "common/io/client/connection_settings.h"

struct bufferevent;
struct event_base;

/* Starts the TLS handshake and returns its bufferevent, or NULL on failure. Always takes ownership
 * of fd, which is closed with the bufferevent or on failure. */
struct bufferevent *smtp_tls_new(struct event_base *base, int fd,
                                 const struct client_transport *transport, struct str host,
                                 struct err *err);
/* Returns true if the connection failed because of a TLS error, and writes a user-facing message to
 * ret. */
bool smtp_tls_failed(struct bufferevent *bev, char *ret, size_t ret_n);
