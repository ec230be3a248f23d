/* The cluster's TLS, by the file of --cluster.tls-config: Alertmanager's tls_server_config, which
 * is that of a web.config.file, and tls_client_config, a receiver's tls_config. Certificates are
 * read again when they change; the file itself is read at the start.
 *
 * Without a server_name the address that is dialled must be among the certificate's. */
#pragma once

#include "common/base/err.h"
#include "common/core/gossip/gossip.h"
#include "common/io/sys/reload_status.h"

struct bufferevent;
struct event_base;
struct loop;
struct revocations;
struct tls_peer;
struct transport_tls;
struct arena;
struct config_section;
struct tls_server_options;

/* For check-config: the file's top-level keys, and a parser that reads no other file. */
extern const struct config_section transport_tls_section;
MUST_CHECK int transport_tls_parse(struct str text, struct str base_dir, struct arena *a,
                                   struct tls_server_options *ret, struct mistakes *m);

/* *m has every mistake of the file. */
MUST_CHECK int transport_tls_new(struct loop *loop, const char *file, struct transport_tls **ret,
                                 struct mistakes *m, struct err *err);
void transport_tls_free(struct transport_tls *t); /* NULL is fine */
/* Rejects the peers on this list in both directions. The list must outlive t. */
void transport_tls_set_revocations(struct transport_tls *t, const struct revocations *r);
/* Whether the certificate that we show to those who dial is the files'. */
struct load_state transport_tls_load(const struct transport_tls *t);

/* Both take fd, closed with the bufferevent, and on failure (NULL), too. */
struct bufferevent *transport_tls_accept(struct transport_tls *t, struct event_base *base, int fd);
struct bufferevent *transport_tls_dial(struct transport_tls *t, struct event_base *base, int fd,
                                       const struct gossip_address *to, struct err *err);
/* Checks the client of an accepted connection after the handshake. The caller frees *ret, which is
 * NULL if the client has no certificate. */
MUST_CHECK int transport_tls_admit(struct transport_tls *t, struct bufferevent *bev,
                                   struct tls_peer **ret, struct err *err);
/* Checks that the other end of an established connection is still allowed. client is the result of
 * transport_tls_admit, and is ignored for a connection that this node dialed. */
MUST_CHECK int transport_tls_check(struct transport_tls *t, struct bufferevent *bev,
                                   struct tls_peer *client, struct err *err);
void transport_tls_close(struct bufferevent *bev); /* says goodbye; before bufferevent_free */
/* Why the handshake failed, for a person; "" when it did not. */
void transport_tls_why(struct bufferevent *bev, char *ret, size_t ret_n);
