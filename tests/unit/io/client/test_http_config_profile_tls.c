/* Tests how tls_config settings affect requests, using servers on loopback. */
#include "common/core/schema/http_config.h"
#include "common/io/client/connection_settings.h"
#include "tests/lib/certs.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"
#include "tests/lib/test_client.h"

#include <openssl/pem.h>
#include <stdlib.h>
#include <unistd.h>

struct fixture {
    struct test_client *asker;
    struct raw_server *server; /* Listens on 127.0.0.1. Created by each test. */
    struct test_cert ca, server_cert, client_cert;
    char *dir;
};

static SSL_CTX *server_ctx(struct fixture *f, bool client_certs)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

    assert_int_equal(SSL_CTX_use_certificate(ctx, f->server_cert.cert), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey(ctx, f->server_cert.key), 1);
    if (client_certs) {
        X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), f->ca.cert);
        SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    }
    return ctx;
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct client_options opt = {.user_agent = "Alertmanager/0.34.0"};

    f->asker = test_client_new(&opt);
    f->dir = temp_dir_new();
    test_cert_make(&(struct test_cert_options){.common_name = "ca", .ca = true}, NULL, &f->ca);
    test_cert_make(&(struct test_cert_options){.san = "DNS:hooks.example"}, &f->ca,
                   &f->server_cert);
    test_cert_make(&(struct test_cert_options){.common_name = "us"}, &f->ca, &f->client_cert);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    raw_server_free(f->server);
    test_client_free(f->asker);
    test_cert_clear(&f->ca);
    test_cert_clear(&f->server_cert);
    test_cert_clear(&f->client_cert);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

static struct http_config defaults(void)
{
    return (struct http_config){.follow_redirects = true, .enable_http2 = true};
}

static char *to_pem(X509 *cert, EVP_PKEY *key)
{
    BIO *bio = BIO_new(BIO_s_mem());
    char *p, *text;
    long n;

    if (cert != NULL)
        assert_int_equal(PEM_write_bio_X509(bio, cert), 1);
    if (key != NULL)
        assert_int_equal(PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL), 1);
    n = BIO_get_mem_data(bio, &p);
    text = xstrndup(p, (size_t)n);
    BIO_free(bio);
    return text;
}

static const struct test_client_result *send_and_wait(struct fixture *f,
                                                      const struct http_config *c)
{
    char url[64];

    (void)snprintf(url, sizeof(url), "https://127.0.0.1:%u/ok", raw_server_port(f->server));
    return test_client_request(
        f->asker, (struct client_request){
                      .url = str_from(url), .receiver = true, .http = c, .body = STR("hello")});
}

static void servers_are_verified_by_ca_and_server_name(void **state)
{
    struct fixture *f = *state;
    struct http_config c = defaults();
    char *ca = to_pem(f->ca.cert, NULL);
    const struct test_client_result *got;

    f->server = raw_server_new(loop_base(f->asker->loop), server_ctx(f, false));
    assert_int_equal(send_and_wait(f, &c)->outcome,
                     CLIENT_TLS); /* The system does not trust the test CA. */
    c.tls.ca = str_from(ca);
    got = send_and_wait(f, &c); /* The certificate is not valid for 127.0.0.1. */
    assert_int_equal(got->outcome, CLIENT_TLS);
    assert_null(strstr(got->error, "https://"));
    c.tls.server_name = STR("hooks.example");
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    c.tls.server_name = STR("other.example");
    assert_int_equal(send_and_wait(f, &c)->outcome, CLIENT_TLS);
    c.tls.server_name = STR("127.0.0.1");
    assert_int_equal(send_and_wait(f, &c)->outcome, CLIENT_TLS);
    c.tls = (struct tls_config){.insecure_skip_verify = true};
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    free(ca);
}

/* The system CAs can change, so they are loaded again for each new connection. The test selects
 * them with SSL_CERT_FILE and SSL_CERT_DIR. */
static void system_cas_are_located_as_in_go(void **state)
{
    struct fixture *f = *state;
    struct http_config c = defaults();
    char *ca = temp_dir_file(f->dir, "ca.pem"), *dirs = temp_dir_file(f->dir, "none:");
    struct buf list;

    buf_init(&list, 0);
    buf_add_fmt(&list, "%s%s", dirs, f->dir);
    f->server = raw_server_new(loop_base(f->asker->loop), server_ctx(f, false));
    c.tls.server_name = STR("hooks.example");
    test_cert_write(ca, &f->ca);
    assert_int_equal(send_and_wait(f, &c)->outcome, CLIENT_TLS);
    setenv("SSL_CERT_FILE", ca, 1);
    assert_string_equal(send_and_wait(f, &c)->error, "");
    c.enable_http2 = false; /* Changing a setting forces a new connection. */
    setenv("SSL_CERT_FILE", "/nowhere", 1);
    assert_int_equal(send_and_wait(f, &c)->outcome, CLIENT_TLS);
    setenv("SSL_CERT_DIR", list.p, 1);
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    unsetenv("SSL_CERT_FILE");
    unsetenv("SSL_CERT_DIR");
    free(ca);
    free(dirs);
    buf_clear(&list);
}

/* As in Go, the valid certificates in a CA bundle are used even if others cannot be parsed. */
static void corrupt_certificates_in_a_ca_bundle_are_skipped(void **state)
{
    static const char *const damaged[] = {
        "-----BEGIN CERTIFICATE-----\nbm9uc2Vuc2U=\n-----END CERTIFICATE-----\n",
        "-----BEGIN CERTIFICATE-----\n!!!\n-----END CERTIFICATE-----\n",
    };
    struct fixture *f = *state;
    char *ca = to_pem(f->ca.cert, NULL);
    struct arena *a = arena_new(0);

    f->server = raw_server_new(loop_base(f->asker->loop), server_ctx(f, false));
    for (size_t i = 0; i < ARRAY_SIZE(damaged); i++) {
        struct http_config c = defaults();

        c.tls.server_name = STR("hooks.example");
        c.tls.ca = arena_fmt(a, "%s%s", ca, damaged[i]);
        assert_int_equal(send_and_wait(f, &c)->status, 200);
        c.tls.ca = arena_fmt(a, "%s%s", damaged[i], ca);
        assert_int_equal(send_and_wait(f, &c)->status, 200);
    }
    arena_free(a);
    free(ca);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): OpenSSL defines the signature */
static int on_sni(SSL *ssl, int *alert, void *arg)
{
    const char *name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);

    (void)alert;
    buf_add_fmt(arg, "%s;", name != NULL ? name : "-");
    return SSL_TLSEXT_ERR_OK;
}

static int on_alpn(SSL *ssl, const unsigned char **out, unsigned char *out_n,
                   const unsigned char *in, unsigned in_n, void *arg)
{
    static const unsigned char supported[] = "\x08http/1.1";

    (void)ssl;
    buf_add(arg, in, in_n);
    return SSL_select_next_proto(unconst(out), out_n, supported, sizeof(supported) - 1, in, in_n) ==
                   OPENSSL_NPN_NEGOTIATED
               ? SSL_TLSEXT_ERR_OK
               : SSL_TLSEXT_ERR_NOACK;
}

static void client_hello_includes_server_name_and_http2(void **state)
{
    struct fixture *f = *state;
    struct http_config c = defaults();
    SSL_CTX *ctx = server_ctx(f, false);
    struct buf names, protocols;

    buf_init(&names, 0);
    buf_init(&protocols, 0);
    SSL_CTX_set_tlsext_servername_callback(ctx, on_sni);
    SSL_CTX_set_tlsext_servername_arg(ctx, &names);
    SSL_CTX_set_alpn_select_cb(ctx, on_alpn, &protocols);
    f->server = raw_server_new(loop_base(f->asker->loop), ctx);
    c.tls = (struct tls_config){.insecure_skip_verify = true, .server_name = STR("hooks.example")};
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    assert_string_equal(names.p, "hooks.example;");
    assert_true(str_contains(buf_str(&protocols), STR("\x02h2")));
    buf_reset(&protocols);
    c.enable_http2 = false;
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    assert_false(str_contains(buf_str(&protocols), STR("\x02h2")));
    buf_clear(&names);
    buf_clear(&protocols);
}

static void min_and_max_tls_versions_are_enforced(void **state)
{
    static const struct {
        int server_max, server_min;
        const char *min, *max;
        bool works;
    } cases[] = {
        {TLS1_2_VERSION, 0, "", "", true},       {TLS1_2_VERSION, 0, "TLS13", "", false},
        {0, TLS1_3_VERSION, "", "TLS12", false}, {0, TLS1_3_VERSION, "TLS13", "TLS13", true},
        {TLS1_1_VERSION, 0, "", "", false},      {TLS1_1_VERSION, 0, "TLS10", "", true},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct http_config c = defaults();
        SSL_CTX *ctx = server_ctx(f, false);

        SSL_CTX_set_security_level(ctx, 0);
        SSL_CTX_set_min_proto_version(ctx, cases[i].server_min);
        SSL_CTX_set_max_proto_version(ctx, cases[i].server_max);
        raw_server_free(f->server);
        f->server = raw_server_new(loop_base(f->asker->loop), ctx);
        c.tls = (struct tls_config){.insecure_skip_verify = true,
                                    .min_version = str_from(cases[i].min),
                                    .max_version = str_from(cases[i].max)};
        assert_int_equal(send_and_wait(f, &c)->outcome, cases[i].works ? CLIENT_OK : CLIENT_TLS);
    }
}

static void invalid_settings_give_descriptive_errors(void **state)
{
    struct fixture *f = *state;
    char *missing = temp_dir_file(f->dir, "missing"), *key = to_pem(NULL, f->server_cert.key),
         *cert = to_pem(f->client_cert.cert, NULL);
    const struct {
        struct tls_config tls;
        const char *want;
    } cases[] = {
        {{.ca = STR("nonsense")}, "tls_config: cannot load CA (inline): "},
        {{.ca_file = str_from(missing)}, "tls_config: ca_file: "},
        {{.cert = str_from(cert), .key = STR("nonsense")},
         "tls_config: cannot load client key (inline): "},
        {{.cert = str_from(cert), .key = str_from(key)},
         "tls_config: cannot load client key (inline): "},
        {{.min_version = STR("TLS13"), .max_version = STR("TLS12")},
         "tls_config: max_version must not be less than min_version"},
    };

    f->server = raw_server_new(loop_base(f->asker->loop), server_ctx(f, false));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct http_config c = defaults();
        const struct test_client_result *got;

        c.tls = cases[i].tls;
        got = send_and_wait(f, &c);
        assert_int_equal(got->outcome, CLIENT_TLS);
        assert_int_equal(strncmp(got->error, cases[i].want, strlen(cases[i].want)), 0);
    }
    free(missing);
    free(key);
    free(cert);
}

static void certificates_are_reloaded_when_they_change(void **state)
{
    struct fixture *f = *state;
    struct http_config c = defaults();
    char *cert = temp_dir_file(f->dir, "c.pem"), *key = temp_dir_file(f->dir, "c.key");
    struct test_cert untrusted;

    test_cert_make(&(struct test_cert_options){.common_name = "stranger"}, NULL, &untrusted);
    f->server = raw_server_new(loop_base(f->asker->loop), server_ctx(f, true));
    /* In TLS 1.2, a rejected client certificate fails the handshake itself. */
    c.tls = (struct tls_config){.insecure_skip_verify = true,
                                .max_version = STR("TLS12"),
                                .cert_file = str_from(cert),
                                .key_file = str_from(key)};
    test_cert_write(cert, &f->client_cert);
    test_key_write(key, &f->client_cert);
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    assert_int_equal(raw_server_connections(f->server), 1);
    test_cert_write(cert, &untrusted);
    test_key_write(key, &untrusted);
    assert_int_equal(send_and_wait(f, &c)->outcome, CLIENT_TLS);
    test_cert_write(cert, &f->client_cert);
    test_key_write(key, &f->client_cert);
    assert_int_equal(send_and_wait(f, &c)->status, 200);
    unlink(key);
    /* A missing key file fails the request even though a connection is still open. */
    assert_int_equal(send_and_wait(f, &c)->outcome, CLIENT_TLS);
    test_cert_clear(&untrusted);
    free(cert);
    free(key);
}

/* Checks only the TLS options, because OpenSSL, unlike GnuTLS, cannot run a server without secure
 * renegotiation (RFC 5746). */
static void servers_without_secure_renegotiation_are_allowed(void **state UNUSED)
{
    struct client_transports *set = client_transports_new();
    struct client_transport *t = client_transport_get(set, NULL, NULL, false);
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    uint64_t want = SSL_OP_LEGACY_SERVER_CONNECT | SSL_OP_NO_RENEGOTIATION;
    struct err err;

    assert_int_equal(client_transport_check(t, &err), 0);
    assert_int_equal(client_transport_apply(t, ctx), 0);
    assert_int_equal(SSL_CTX_get_options(ctx) & want, want);
    SSL_CTX_free(ctx);
    client_transport_unref(t);
    client_transports_free(set);
}

static int select_http2_only(SSL *ssl UNUSED, const unsigned char **out, unsigned char *out_n,
                             const unsigned char *in, unsigned in_n, void *arg)
{
    static const unsigned char http2[] = "\2h2";
    unsigned *rejected = arg;

    if (SSL_select_next_proto(unconst(out), out_n, http2, sizeof(http2) - 1, in, in_n) ==
        OPENSSL_NPN_NEGOTIATED)
        return SSL_TLSEXT_ERR_OK;
    ++*rejected;
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* The client sends large bodies over HTTP/1.1, but falls back to HTTP/2 if the receiver supports
 * nothing else. */
static void large_body_falls_back_to_http2_if_required(void **state)
{
    struct fixture *f = *state;
    struct http_config c = defaults();
    SSL_CTX *ctx = server_ctx(f, false);
    char *body = xcalloc(1, KIB(100));
    char url[64];
    unsigned rejected = 0;

    memset(body, 'x', KIB(100));
    SSL_CTX_set_alpn_select_cb(ctx, select_http2_only, &rejected);
    f->server = raw_server_new(loop_base(f->asker->loop), ctx);
    c.tls.insecure_skip_verify = true;
    (void)snprintf(url, sizeof(url), "https://127.0.0.1:%u/ok", raw_server_port(f->server));
    test_client_request(f->asker, (struct client_request){.url = str_from(url),
                                                          .receiver = true,
                                                          .http = &c,
                                                          .body = {.p = body, .n = KIB(100)}});
    assert_int_equal(rejected, 1);
    assert_int_equal(raw_server_connections(f->server), 2);
    /* The HTTP/2 request arrives, although the mock server cannot parse it. */
    assert_true(raw_server_requests(f->server) > 0);
    free(body);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(servers_are_verified_by_ca_and_server_name),
        TEST(system_cas_are_located_as_in_go),
        TEST(corrupt_certificates_in_a_ca_bundle_are_skipped),
        TEST(client_hello_includes_server_name_and_http2),
        TEST(min_and_max_tls_versions_are_enforced),
        cmocka_unit_test(servers_without_secure_renegotiation_are_allowed),
        TEST(large_body_falls_back_to_http2_if_required),
        TEST(invalid_settings_give_descriptive_errors),
        TEST(certificates_are_reloaded_when_they_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
