#include "common/io/client/smtp_tls_setup.h"

#include "common/io/sys/ip_networks.h"

#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

static bool expect_host(SSL *ssl, struct str host)
{
    struct ip ip;

    SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    if (ip_from_text(&ip, host))
        return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.p) == 1;
    /* The OpenSSL macro takes a non-const pointer but does not modify the name. */
    return SSL_set_tlsext_host_name(ssl, unconst(host.p)) == 1 && SSL_set1_host(ssl, host.p) == 1;
}

static SSL *new_ssl(const struct client_transport *transport, struct str host)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    SSL *ssl = NULL;

    if (ctx != NULL && client_transport_apply(transport, ctx) == 0)
        ssl = SSL_new(ctx);
    SSL_CTX_free(ctx); /* ssl holds its own reference. */
    if (ssl != NULL && client_transport_server_name(transport).n == 0 && !expect_host(ssl, host)) {
        SSL_free(ssl);
        ssl = NULL;
    }
    ERR_clear_error();
    return ssl;
}

struct bufferevent *smtp_tls_new(struct event_base *base, int fd,
                                 const struct client_transport *transport, struct str host,
                                 struct err *err)
{
    SSL *ssl = new_ssl(transport, host);
    struct bufferevent *bev = NULL;

    if (ssl != NULL)
        bev = bufferevent_openssl_socket_new(base, fd, ssl, BUFFEREVENT_SSL_CONNECTING,
                                             BEV_OPT_CLOSE_ON_FREE);
    if (bev == NULL) {
        SSL_free(ssl);
        close(fd);
        err_set(err, -EIO, "smtp: failed to set up TLS");
        return NULL;
    }
    bufferevent_openssl_set_allow_dirty_shutdown(bev, 1);
    return bev;
}

bool smtp_tls_failed(struct bufferevent *bev, char *ret, size_t ret_n)
{
    SSL *ssl = bufferevent_openssl_get_ssl(bev);
    long verified = ssl != NULL ? SSL_get_verify_result(ssl) : X509_V_OK;
    unsigned long code = bufferevent_get_openssl_error(bev);
    const char *why = code != 0 ? ERR_reason_error_string(code) : NULL;

    ERR_clear_error();
    if (verified != X509_V_OK && SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE) {
        (void)snprintf(ret, ret_n, "smtp: cannot verify the server's certificate: %s",
                       X509_verify_cert_error_string(verified));
        return true;
    }
    if (code == 0)
        return false;
    (void)snprintf(ret, ret_n, "smtp: TLS error: %s", why != NULL ? why : "unknown error");
    return true;
}
