/* TLS for cluster connections, configured by the --cluster.tls-config file in Alertmanager's
 * format. Its tls_server_config has the same keys as in web.config.file, and its tls_client_config
 * has the same keys as a receiver's tls_config. Certificates are reloaded when they change, but the
 * file itself is read only at startup.
 *
 * If server_name is not set, the peer's certificate must contain the IP address that was dialed. */
#pragma once

#include "common/base/err.h"
#include "common/core/gossip/gossip.h"
#include "common/io/sys/reload_result.h"

struct bufferevent;
struct event_base;
struct loop;
struct revocations;
struct tls_peer;
struct transport_tls;
struct arena;
struct config_section;
struct tls_server_options;

/* The file's top-level keys and a parser that reads no other files, both used by check-config. */
extern const struct config_section transport_tls_section;
MUST_CHECK int transport_tls_parse(struct str text, struct str base_dir, struct arena *a,
                                   struct tls_server_options *ret, struct error_list *m);

/* Loads the configuration file and the certificates. All errors in the file are added to *m. */
MUST_CHECK int transport_tls_new(struct loop *loop, const char *file, struct transport_tls **ret,
                                 struct error_list *m, struct err *err);
void transport_tls_free(struct transport_tls *t); /* Accepts NULL. */
/* Rejects the peers on this list in both directions. The list must outlive t. */
void transport_tls_set_revocations(struct transport_tls *t, const struct revocations *r);
/* Returns the status of the last attempt to load the server's certificates. */
struct reload_status transport_tls_load_state(const struct transport_tls *t);

/* These two functions wrap `fd` in a TLS bufferevent, as server or as client. They take ownership
 * of `fd` and close it if they fail and return NULL. */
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
/* Sends the TLS close notification. Call it before bufferevent_free. */
void transport_tls_close(struct bufferevent *bev);
/* Writes a readable reason for a failed handshake to `ret`, or "" if there was no TLS error. */
void transport_tls_error_text(struct bufferevent *bev, char *ret, size_t ret_n);
