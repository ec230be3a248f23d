/* The libcurl half of io/client: one pool is one multi handle, hence one set of connections, for
 * one TLS profile or one transport in one generation. libcurl does not compare client certificates
 * given through CURLOPT_SSL_CTX_FUNCTION when it looks for a connection to reuse; separate pools
 * see to it that a connection checked for one peer, or with old certificates, never serves another.
 */
#pragma once

#include "common/base/buf.h"
#include "common/io/client/client.h"
#include "common/io/client/transport.h"
#include "common/io/sys/ip_networks.h"
#include "common/io/sys/loop.h"

#define CLIENT_ANSWER_HEADER_BYTES_MAX KIB(256) /* of all headers of an answer */

struct client_pool;
struct client_transfer; /* a request in flight: an easy handle and its buffers, reused */

/* What a request asks of its connection. */
enum client_way {
    CLIENT_WAY_ANY,
    CLIENT_WAY_FRESH, /* one that has carried nothing yet */
    CLIENT_WAY_HTTP2, /* HTTP/2 if it is switched on, whatever the body's length */
};

/* What a transfer needs of a request. The body is lent until the transfer ended or is aborted, all
 * else for the call. */
struct client_call_spec {
    const char *method, *url; /* NUL-terminated, checked */
    struct str body;
    const struct client_header *headers;
    size_t headers_n;
    int64_t timeout_ms, connect_timeout_ms; /* > 0 */
    size_t response_bytes_max;
    struct proxy proxy; /* url NULL: none */
    enum client_way way;
    const char *address; /* where the host is; NULL: its name is looked up */
    bool connect_only;   /* nothing is sent: client_transfer_take_socket has the connection */
    void *arg;           /* for on_end */
};

/* Called from libevent's callbacks, when libcurl is not on the stack. t and r are lent; r->id and
 * r->took_ms are the caller's to fill in. May start and abort other transfers of the pool. */
typedef void (*client_on_end)(void *call_arg, struct client_transfer *t, struct client_result *r,
                              void *arg);

/* From within client_on_end. Where the answer redirects to, absolute, or NULL; lent. */
const char *client_transfer_redirect(const struct client_transfer *t);
/* How the same request goes again at once, for it has got nowhere yet: its connection was an old
 * one that closed before, or the receiver speaks HTTP/2 only. CLIENT_WAY_ANY: it does not. */
enum client_way client_transfer_again(const struct client_transfer *t);
/* Where it was connected to; "" when it was not. Lent. */
const char *client_transfer_address(const struct client_transfer *t);
bool client_transfer_unresolved(
    const struct client_transfer *t);                          /* its host's name was not found */
bool client_transfer_refused(const struct client_transfer *t); /* its destination is not allowed */
int client_transfer_take_socket(struct client_transfer *t);    /* of connect_only; or -1 */

struct client_pool_options {
    struct loop *loop;
    struct tls_client *tls; /* or NULL. The pool keeps a reference */
    struct str peer;
    struct client_transport *transport; /* or NULL, checked. With neither: system CAs. Likewise */
    const struct destinations *destinations; /* of a pool with a transport; lives as long */
    const char *user_agent;
    size_t idle_max;     /* idle connections kept */
    int64_t patience_ms; /* with a receiver's answer that has begun and does not go on */
    client_on_end on_end;
    void (*on_idle)(void *arg); /* after each dispatch: the place to free pools */
    void *arg;
};

MUST_CHECK int client_pool_new(const struct client_pool_options *opt, struct client_pool **ret,
                               struct err *err);
void client_pool_free(struct client_pool *p); /* aborts what is in flight; not from on_end */

bool client_pool_fits(const struct client_pool *p, const struct tls_client *tls, struct str peer,
                      const struct client_transport *transport);
bool client_pool_stale(const struct client_pool *p); /* its certificates are no longer current */
size_t client_pool_busy(const struct client_pool *p);
int64_t client_pool_kept_until_mono_ms(const struct client_pool *p); /* unless it is used again */
uint64_t client_pool_connections(const struct client_pool *p);       /* opened so far */

MUST_CHECK int client_pool_start(struct client_pool *p, const struct client_call_spec *spec,
                                 struct client_transfer **ret, struct err *err);
void client_pool_abort(struct client_pool *p, struct client_transfer *t); /* no on_end */
/* Does now what the loop would have it do next, if anything; then any pool may be gone. */
bool client_pool_hurry(struct client_pool *p);
