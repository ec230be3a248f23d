/* TLS of a mail's connection, by the transport's options; the smarthost's name is the one that is
 * verified unless they have another. */
#pragma once

#include "common/io/client/transport.h"

struct bufferevent;
struct event_base;

/* Begins the handshake. Takes fd, closed with the bufferevent; also on failure (NULL). */
struct bufferevent *smtp_tls_new(struct event_base *base, int fd,
                                 const struct client_transport *transport, struct str host,
                                 struct err *err);
/* Whether it was TLS that failed, and why, for a person. */
bool smtp_tls_failed(struct bufferevent *bev, char *ret, size_t ret_n);
