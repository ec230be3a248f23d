#include "common/io/cluster/transport_tls.h"

#include "common/core/schema/http_config.h"
#include "common/io/client/connection_settings.h"
#include "common/io/server/web_config_parse.h"
#include "common/io/sys/files.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/revocations.h"
#include "common/io/tls/tls_server.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#define FILE_BYTES_MAX MIB(1)

struct transport_tls {
    struct loop *loop;
    struct tls_server *server;
    struct client_transports *clients;
    struct client_transport *client;
    const struct revocations *revocations; /* Borrowed, and may be NULL. */
};

/* ---- Configuration file ---- */

struct raw {
    const struct yaml_node *server, *client;
};

#define KEYS_OF struct raw
static const struct config_field fields[] = {
    KEY_AT(tls_server_config, server, NODE, ""),
    KEY_AT(tls_client_config, client, NODE, ""),
};
const struct config_section transport_tls_section = {"cluster TLS configuration", KEYS(fields)};

static void join(struct arena *a, struct str base_dir, struct str *file)
{
    if (file->n > 0 && file->p[0] != '/' && base_dir.n > 0)
        *file = arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(base_dir), STR_ARG(*file));
}

static int parse(struct str text, struct str base_dir, struct arena *a,
                 struct tls_server_options *ret_server, struct tls_config *ret_client,
                 struct error_list *m)
{
    struct config_loader l = {.arena = a, .errors = m};
    struct raw raw = {0};
    struct yaml_node *top;
    size_t before = m->n;
    int r = yaml_parse(text, a, &top, m);

    if (r < 0)
        return r;
    config_load(&l, top, &transport_tls_section, &raw);
    if (raw.server == NULL || raw.server->kind != YAML_MAP)
        error_list_add(m, top->line, "tls_server_config is required and must be a map");
    else
        web_file_tls_load(raw.server, base_dir, a, ret_server, m);
    if (raw.client != NULL && raw.client->kind != YAML_MAP)
        error_list_add(m, raw.client->line, "tls_client_config must be a map");
    else if (raw.client != NULL)
        config_load(&l, raw.client, &tls_config_section, ret_client);
    join(a, base_dir, &ret_client->ca_file);
    join(a, base_dir, &ret_client->cert_file);
    join(a, base_dir, &ret_client->key_file);
    return m->n > before ? -EINVAL : 0;
}

int transport_tls_parse(struct str text, struct str base_dir, struct arena *a,
                        struct tls_server_options *ret, struct error_list *m)
{
    struct tls_config client = {0};

    return parse(text, base_dir, a, ret, &client, m);
}

static struct str directory_of(const char *file)
{
    const char *slash = strrchr(file, '/');

    return slash == NULL ? STR_EMPTY : (struct str){.p = file, .n = (size_t)(slash - file)};
}

int transport_tls_new(struct loop *loop, const char *file, struct transport_tls **ret,
                      struct error_list *m, struct err *err)
{
    struct transport_tls *t = xcalloc(1, sizeof(*t));
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct tls_server_options server = {0};
    struct tls_config client = {0};
    struct buf text CLEARED = BUF_UP_TO(FILE_BYTES_MAX);
    int r;

    t->loop = loop;
    r = file_read(file, FILE_BYTES_MAX, &text, err);
    if (r == 0 && parse(buf_str(&text), directory_of(file), a, &server, &client, m) < 0)
        r = err_set(err, -EINVAL, "invalid cluster TLS configuration in %s", file);
    if (r == 0)
        r = tls_server_new(loop, &server, &t->server, err);
    if (r == 0) {
        t->clients = client_transports_new();
        t->client = client_transport_get(t->clients, &client, NULL, false);
        r = client_transport_check(t->client, err);
    }
    if (r == 0)
        *ret = t;
    else
        transport_tls_free(t);
    return r;
}

void transport_tls_free(struct transport_tls *t)
{
    if (t == NULL)
        return;
    client_transport_unref(t->client);
    client_transports_free(t->clients);
    tls_server_free(t->server);
    free(t);
}

void transport_tls_set_revocations(struct transport_tls *t, const struct revocations *r)
{
    t->revocations = r;
    tls_server_set_revocations(t->server, r);
}

struct reload_status transport_tls_load_state(const struct transport_tls *t)
{
    struct tls_server_info info;

    tls_server_info_get(t->server, &info);
    return info.load;
}

/* ---- Connections ---- */

static struct bufferevent *wrap(struct event_base *base, int fd, SSL *ssl,
                                enum bufferevent_ssl_state state)
{
    struct bufferevent *bev =
        ssl == NULL ? NULL
                    : bufferevent_openssl_socket_new(base, fd, ssl, state, BEV_OPT_CLOSE_ON_FREE);

    if (bev == NULL) {
        SSL_free(ssl);
        close(fd);
        return NULL;
    }
    /* Truncation is detected anyway, because messages include their length. */
    (void)SSL_set_options(ssl, SSL_OP_IGNORE_UNEXPECTED_EOF);
    bufferevent_openssl_set_allow_dirty_shutdown(bev, 1);
    return bev;
}

struct bufferevent *transport_tls_accept(struct transport_tls *t, struct event_base *base, int fd)
{
    return wrap(base, fd, tls_server_accept(t->server), BUFFEREVENT_SSL_ACCEPTING);
}

static bool expect_address(SSL *ssl, const struct gossip_address *to)
{
    return X509_VERIFY_PARAM_set1_ip(SSL_get0_param(ssl), to->bytes, to->n) == 1;
}

static SSL *new_ssl(const struct client_transport *c, const struct gossip_address *to)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *ssl = NULL;

    if (ctx != NULL && client_transport_apply(c, ctx) == 0)
        ssl = SSL_new(ctx);
    SSL_CTX_free(ctx); /* `ssl` holds a reference to the context. */
    if (ssl != NULL && client_transport_server_name(c).n == 0 && !expect_address(ssl, to)) {
        SSL_free(ssl);
        ssl = NULL;
    }
    ERR_clear_error();
    return ssl;
}

struct bufferevent *transport_tls_dial(struct transport_tls *t, struct event_base *base, int fd,
                                       const struct gossip_address *to, struct err *err)
{
    struct bufferevent *bev;

    if (client_transport_check(t->client, err) < 0) {
        close(fd);
        return NULL;
    }
    bev = wrap(base, fd, new_ssl(t->client, to), BUFFEREVENT_SSL_CONNECTING);
    if (bev == NULL)
        err_set(err, -EPROTO, "failed to initialize the TLS connection");
    return bev;
}

int transport_tls_admit(struct transport_tls *t, struct bufferevent *bev, struct tls_peer **ret,
                        struct err *err)
{
    return tls_peer_new(t->server, bufferevent_openssl_get_ssl(bev), loop_now(t->loop).wall_ms, ret,
                        err);
}

int transport_tls_check(struct transport_tls *t, struct bufferevent *bev, struct tls_peer *client,
                        struct err *err)
{
    SSL *ssl = bufferevent_openssl_get_ssl(bev);
    X509 *server = SSL_get0_peer_certificate(ssl);

    if (SSL_is_server(ssl) == 1)
        return tls_peer_check(t->server, client, loop_now(t->loop).wall_ms, err);
    if (server == NULL)
        return 0;
    return revocations_check(t->revocations, server, SSL_get_peer_cert_chain(ssl), err);
}

void transport_tls_close(struct bufferevent *bev)
{
    SSL *ssl = bufferevent_openssl_get_ssl(bev);

    if (ssl != NULL && SSL_is_init_finished(ssl) == 1)
        (void)SSL_shutdown(ssl);
    ERR_clear_error();
}

void transport_tls_error_text(struct bufferevent *bev, char *ret, size_t ret_n)
{
    SSL *ssl = bufferevent_openssl_get_ssl(bev);
    long verified = ssl != NULL ? SSL_get_verify_result(ssl) : X509_V_OK;
    unsigned long code = bufferevent_get_openssl_error(bev);
    const char *why = code != 0 ? ERR_reason_error_string(code) : NULL;

    ERR_clear_error();
    ret[0] = '\0';
    if (verified != X509_V_OK && SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE)
        (void)snprintf(ret, ret_n, "certificate verification failed: %s",
                       X509_verify_cert_error_string(verified));
    else if (code != 0)
        (void)snprintf(ret, ret_n, "TLS error: %s", why != NULL ? why : "unknown error");
}
