/* Tests which servers the uplink's TLS client accepts, and how it reloads its certificate files. */
#include "common/io/tls/tls_federation_client.h"

#include "common/io/client/client.h"
#include "common/io/sys/files.h"
#include "common/io/sys/loop.h"
#include "common/io/tls/pki.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <openssl/x509_vfy.h>
#include <stdlib.h>
#include <time.h>

#define DOMAIN "example.org"
#define G1 "spiffe://example.org/global/g1"
#define TEST_TIMEOUT_MS 30000

struct fixture {
    char *dir;
    struct loop *loop;
    struct raw_server *server;
    struct client *client;
    struct tls_client *tls;
    bool done;
    enum client_outcome outcome;
    int status;
    char error[256];
};

static int64_t now_ms(void)
{
    return (int64_t)time(NULL) * MS_PER_S;
}

static struct pki_validity days(int64_t from, int64_t until)
{
    return (struct pki_validity){now_ms() + from * MS_PER_DAY, now_ms() + until * MS_PER_DAY};
}

/* ---- Certificates issued by tocsin's CA ---- */

static void make_ca(const char *dir)
{
    struct pki_validity term = days(-30, 3650);
    struct err err;

    if (pki_init(dir, STR(DOMAIN), &term, now_ms() + 30 * MS_PER_DAY, now_ms(), true, &err) < 0)
        fail_msg("%s", err.text);
}

static void issue(struct fixture *f, struct identity identity, struct pki_validity term,
                  const char *name)
{
    struct pki_request r = {.identity = identity, .term = term};
    char *prefix = temp_dir_file(f->dir, name);
    struct pki_entry e;
    struct err err;

    r.out_prefix = prefix;
    if (pki_issue(f->dir, &r, &e, &err) < 0)
        fail_msg("%s", err.text);
    free(e.file);
    free(prefix);
}

static struct identity global(const char *node)
{
    struct identity id = {.kind = IDENTITY_GLOBAL};

    snprintf(id.node, sizeof(id.node), "%s", node);
    return id;
}

static struct identity edge(const char *node)
{
    struct identity id = {.kind = IDENTITY_EDGE, .site = "fra1", .group = "main"};

    snprintf(id.node, sizeof(id.node), "%s", node);
    return id;
}

/* Writes a CRL that expires `end_days` days from now. The value may be negative. */
static void make_crl(struct fixture *f, int64_t end_days)
{
    struct err err;

    /* Backdate the CRL by 30 days, so that its expiration can be in the past. */
    assert_int_equal(
        pki_crl(f->dir, now_ms() - 30 * MS_PER_DAY, now_ms() + end_days * MS_PER_DAY, &err), 0);
}

/* ---- Client and server setup ---- */

static void load(SSL_CTX *ctx, const char *dir, const char *cert, const char *key)
{
    char *cert_file = temp_dir_file(dir, cert), *key_file = temp_dir_file(dir, key);

    assert_int_equal(SSL_CTX_use_certificate_chain_file(ctx, cert_file), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(ctx, key_file, SSL_FILETYPE_PEM), 1);
    free(cert_file);
    free(key_file);
}

/* Starts a server that presents server.pem and requires a client certificate from the test CA. */
static void start_server(struct fixture *f, int version_max)
{
    char *ca_file = temp_dir_file(f->dir, "ca.pem");
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

    load(ctx, f->dir, "server.pem", "server.key");
    assert_int_equal(SSL_CTX_set_max_proto_version(ctx, version_max), 1);
    assert_int_equal(SSL_CTX_load_verify_file(ctx, ca_file), 1);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    free(ca_file);
    raw_server_free(f->server);
    f->server = raw_server_new(loop_base(f->loop), ctx);
}

static int make_tls(struct fixture *f, const char *ca_dir, bool crl, struct err *err)
{
    char *cert = temp_dir_file(f->dir, "edge.pem"), *key = temp_dir_file(f->dir, "edge.key"),
         *ca = temp_dir_file(ca_dir, "ca.pem"), *crl_file = temp_dir_file(f->dir, "ca.crl");
    struct tls_client_files files = {.trust_domain = DOMAIN,
                                     .cert_file = cert,
                                     .key_file = key,
                                     .ca_file = ca,
                                     .crl_file = crl ? crl_file : NULL};
    int rc;

    tls_client_free(f->tls);
    f->tls = NULL;
    rc = tls_client_new(f->loop, &files, &f->tls, err, NULL, NULL);
    free(cert);
    free(key);
    free(ca);
    free(crl_file);
    return rc;
}

static void on_done(const struct client_result *r, void *arg)
{
    struct fixture *f = arg;

    f->done = true;
    f->outcome = r->outcome;
    f->status = r->status;
    snprintf(f->error, sizeof(f->error), "%s", r->error);
}

static void send_and_wait(struct fixture *f, const char *peer, struct tls_client *tls)
{
    struct client_request r = {.id = 1,
                               .body = STR("x"),
                               .timeout_ms = TEST_TIMEOUT_MS,
                               .tls = tls,
                               .peer = str_from(peer)};
    struct err err;
    char url[64];

    snprintf(url, sizeof(url), "https://127.0.0.1:%u/ok", raw_server_port(f->server));
    r.url = str_from(url);
    f->done = false;
    loop_enter(f->loop);
    if (client_send(f->client, &r, &err) < 0)
        fail_msg("%s", err.text);
    while (!f->done) /* The request timeout guarantees that this loop ends. */
        loop_step(f->loop);
}

static void assert_rejected(struct fixture *f, const char *peer, const char *why)
{
    send_and_wait(f, peer, f->tls);
    if (f->outcome != CLIENT_TLS || strstr(f->error, why) == NULL)
        fail_msg("outcome %s, error \"%s\", expected \"%s\"", client_outcome_name(f->outcome),
                 f->error, why);
    assert_int_equal(raw_server_requests(f->server), 0);
}

static void assert_accepted(struct fixture *f, const char *peer)
{
    send_and_wait(f, peer, f->tls);
    if (f->outcome != CLIENT_OK)
        fail_msg("outcome %s, error \"%s\"", client_outcome_name(f->outcome), f->error);
    assert_int_equal(f->status, 200);
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct err err;

    f->dir = temp_dir_new();
    make_ca(f->dir);
    issue(f, edge("e1"), days(-1, 30), "edge");
    issue(f, global("g1"), days(-1, 30), "server");
    assert_int_equal(loop_new(&f->loop), 0);
    loop_enter(f->loop);
    start_server(f, TLS1_3_VERSION);
    assert_int_equal(client_new(f->loop, NULL, &f->client, &err, on_done, f), 0);
    if (make_tls(f, f->dir, true, &err) < 0)
        fail_msg("%s", err.text);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    client_free(f->client);
    tls_client_free(f->tls);
    raw_server_free(f->server);
    loop_free(f->loop);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

/* ---- Server verification ---- */

static void expected_identity_is_accepted(void **state)
{
    struct fixture *f = *state;

    assert_accepted(f, G1);
    assert_accepted(f, G1);
    assert_int_equal(raw_server_connections(f->server), 1);
}

static void unexpected_identity_is_rejected(void **state)
{
    struct fixture *f = *state;

    assert_rejected(f, "spiffe://example.org/global/g2",
                    ", expected spiffe://example.org/global/g2");
    assert_rejected(f, "spiffe://other.org/global/g1", "trust domain");
    assert_rejected(f, "spiffe://example.org/site/fra1/edge/g1", ", expected ");
}

static void connection_is_not_reused_for_another_identity(void **state)
{
    struct fixture *f = *state;

    assert_accepted(f, G1);
    send_and_wait(f, "spiffe://example.org/global/g2", f->tls);
    assert_int_equal(f->outcome, CLIENT_TLS);
    /* Without a tls_client, the server is verified against the system CAs. */
    send_and_wait(f, "", NULL);
    assert_int_equal(f->outcome, CLIENT_TLS);
    assert_int_equal(raw_server_requests(f->server), 1);
}

static void requests_that_cannot_verify_the_identity_are_rejected(void **state)
{
    struct fixture *f = *state;
    struct client_request r = {
        .url = STR("http://127.0.0.1:1/"), .timeout_ms = 1, .tls = f->tls, .peer = STR(G1)};
    struct err err;

    /* An identity cannot be verified over plain HTTP. */
    assert_int_equal(client_send(f->client, &r, &err), -EINVAL);
    r.url = STR("https://127.0.0.1:1/");
    r.peer = STR_EMPTY;
    assert_int_equal(client_send(f->client, &r, &err), -EINVAL);
    r.tls = NULL;
    r.peer = STR(G1);
    assert_int_equal(client_send(f->client, &r, &err), -EINVAL);
}

static void edge_certificate_is_rejected_as_a_server_certificate(void **state)
{
    struct fixture *f = *state;

    issue(f, edge("e2"), days(-1, 30), "server");
    start_server(f, TLS1_3_VERSION);
    assert_rejected(f, "spiffe://example.org/site/fra1/edge/e2", "purpose");
}

static void expired_or_not_yet_valid_server_is_rejected(void **state)
{
    struct fixture *f = *state;

    issue(f, global("g1"), days(-3, -2), "server");
    start_server(f, TLS1_3_VERSION);
    assert_rejected(f, G1, "expired");
    issue(f, global("g1"), days(2, 3), "server");
    start_server(f, TLS1_3_VERSION);
    assert_rejected(f, G1, "not yet valid");
}

static void server_from_another_ca_is_rejected(void **state)
{
    struct fixture *f = *state;
    char *other = temp_dir_new();
    struct err err;

    make_ca(other); /* This CA has the same name but a different key. */
    assert_int_equal(make_tls(f, other, false, &err), 0);
    assert_rejected(f, G1, "certificate");
    temp_dir_remove(other);
}

static void revoked_server_is_rejected_after_the_crl_is_reloaded(void **state)
{
    struct fixture *f = *state;
    struct err err;
    size_t n;

    assert_accepted(f, G1);
    assert_int_equal(
        pki_revoke(f->dir, STR("global/g1"), now_ms(), now_ms() + MS_PER_DAY, &n, &err), 0);
    assert_int_equal(tls_client_reload(f->tls, &err), 0);
    send_and_wait(f, G1, f->tls); /* The existing connection must not be reused. */
    assert_int_equal(f->outcome, CLIENT_TLS);
    assert_non_null(strstr(f->error, "revoked"));
    assert_int_equal(raw_server_requests(f->server), 1);
}

static void expired_crl_is_accepted_for_one_week(void **state)
{
    struct fixture *f = *state;
    struct tls_client_info info;
    struct err err;

    make_crl(f, -6);
    assert_int_equal(tls_client_reload(f->tls, &err), 0);
    assert_accepted(f, G1);
    tls_client_info_get(f->tls, &info);
    assert_true(info.crl_ends_wall_ms < now_ms());
    make_crl(f, -8);
    assert_int_equal(tls_client_reload(f->tls, &err), 0);
    send_and_wait(f, G1, f->tls);
    assert_int_equal(f->outcome, CLIENT_TLS);
    assert_non_null(strstr(f->error, "CRL has expired"));
}

static void tls_1_2_server_is_rejected(void **state)
{
    struct fixture *f = *state;

    start_server(f, TLS1_2_VERSION);
    send_and_wait(f, G1, f->tls);
    assert_int_equal(f->outcome, CLIENT_TLS);
    assert_int_equal(raw_server_requests(f->server), 0);
}

/* ---- Reloading certificate files ---- */

static void reload_forces_new_connections(void **state)
{
    struct fixture *f = *state;
    struct tls_client_info info;
    struct err err;

    assert_accepted(f, G1);
    issue(f, edge("e9"), days(-1, 60), "edge");
    assert_int_equal(tls_client_reload(f->tls, &err), 0);
    tls_client_info_get(f->tls, &info);
    assert_int_equal(info.generation, 2);
    assert_string_equal(info.identity.node, "e9");
    assert_string_equal(info.identity.site, "fra1");
    assert_true(info.cert_ends_wall_ms > now_ms() + 59 * MS_PER_DAY);
    assert_true(info.ca_ends_wall_ms > now_ms() + 3600 * MS_PER_DAY);
    assert_accepted(f, G1);
    assert_int_equal(raw_server_connections(f->server), 2);
}

static void reload_of_unchanged_files_keeps_the_connections(void **state)
{
    struct fixture *f = *state;
    struct err err;

    assert_accepted(f, G1);
    assert_int_equal(tls_client_reload(f->tls, &err), 0);
    assert_accepted(f, G1);
    assert_int_equal(raw_server_connections(f->server), 1);
}

static void write_file(struct fixture *f, const char *name, struct str content)
{
    char *path = temp_dir_file(f->dir, name);
    struct err err;

    assert_int_equal(file_write_atomic(path, content, 0600, &err), 0);
    free(path);
}

static void failed_reload_keeps_the_previous_certificates(void **state)
{
    struct fixture *f = *state;
    struct tls_client_info info;
    struct err err;

    issue(f, edge("e2"), days(-1, 30), "other");
    for (int i = 0; i < 4; i++) {
        static const char *const files[] = {"edge.pem", "edge.key", "ca.pem", "ca.crl"};
        struct buf before;
        char *path = temp_dir_file(f->dir, files[i]);

        buf_init(&before, 0);
        assert_int_equal(file_read(path, MIB(1), &before, &err), 0);
        write_file(f, files[i],
                   STR("-----BEGIN CERTIFICATE-----\nno\n-----END CERTIFICATE-----\n"));
        assert_true(tls_client_reload(f->tls, &err) < 0);
        assert_non_null(strstr(err.text, files[i]));
        write_file(f, files[i], str_sub(buf_str(&before), 0, before.n / 2));
        assert_true(tls_client_reload(f->tls, &err) < 0);
        write_file(f, files[i], buf_str(&before));
        buf_clear(&before);
        free(path);
    }
    issue(f, edge("e2"), days(-3, -2), "edge"); /* The certificate is well-formed but expired. */
    assert_int_equal(tls_client_reload(f->tls, &err), -EKEYEXPIRED);
    tls_client_info_get(f->tls, &info);
    assert_int_equal(info.generation, 1);
    assert_int_equal(info.reloads_failed, 9);
    assert_true(reload_status_is_failing(&info.load));
    assert_non_null(strstr(info.load.reason, "expired"));
    assert_string_equal(info.identity.node, "e1");
    assert_accepted(f, G1);
}

static void key_that_does_not_match_the_certificate_is_rejected(void **state)
{
    struct fixture *f = *state;
    struct buf key;
    struct err err;
    char *path;

    issue(f, edge("e2"), days(-1, 30), "other");
    path = temp_dir_file(f->dir, "other.key");
    buf_init(&key, 0);
    assert_int_equal(file_read(path, MIB(1), &key, &err), 0);
    write_file(f, "edge.key", buf_str(&key));
    assert_true(tls_client_reload(f->tls, &err) < 0);
    assert_non_null(strstr(err.text, "edge.key"));
    buf_clear(&key);
    free(path);
}

static void poll_reloads_once_per_file_change(void **state)
{
    struct fixture *f = *state;
    struct tls_client_info info;
    struct err err;

    assert_int_equal(tls_client_poll(f->tls, 0, &err), 0);
    issue(f, edge("e2"), days(-1, 30), "edge");
    assert_int_equal(tls_client_poll(f->tls, 0, &err), 1);
    assert_int_equal(tls_client_poll(f->tls, MS_PER_DAY, &err), 0);
    write_file(f, "edge.key", STR("broken"));
    assert_true(tls_client_poll(f->tls, 0, &err) < 0);
    assert_int_equal(tls_client_poll(f->tls, TLS_CLIENT_RETRY_MS - 1, &err), 0);
    tls_client_info_get(f->tls, &info);
    assert_int_equal(info.reloads, 1);
    assert_int_equal(info.reloads_failed, 1);
}

/* A failed reload is retried even if no file changes, because a certificate that is not yet valid
 * becomes valid over time. */
static void failed_reload_is_retried(void **state)
{
    struct fixture *f = *state;
    int64_t at_ms = 0;
    struct err err;
    int r;

    issue(f, edge("e2"), (struct pki_validity){now_ms() + 2 * MS_PER_S, now_ms() + MS_PER_DAY},
          "edge");
    r = tls_client_poll(f->tls, at_ms, &err);
    assert_true(r < 0);
    assert_non_null(strstr(err.text, "not yet valid"));
    while (r < 0)
        r = tls_client_poll(f->tls, at_ms += TLS_CLIENT_RETRY_MS, &err);
    assert_int_equal(r, 1);
}

static void startup_succeeds_with_an_expired_certificate(void **state)
{
    struct fixture *f = *state;
    struct tls_client_info info;
    struct err err;

    issue(f, edge("e1"), days(-3, -2), "edge");
    assert_int_equal(make_tls(f, f->dir, true, &err), 0);
    tls_client_info_get(f->tls, &info);
    assert_true(info.cert_ends_wall_ms < now_ms());
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(expected_identity_is_accepted),
        TEST(unexpected_identity_is_rejected),
        TEST(connection_is_not_reused_for_another_identity),
        TEST(requests_that_cannot_verify_the_identity_are_rejected),
        TEST(edge_certificate_is_rejected_as_a_server_certificate),
        TEST(expired_or_not_yet_valid_server_is_rejected),
        TEST(server_from_another_ca_is_rejected),
        TEST(revoked_server_is_rejected_after_the_crl_is_reloaded),
        TEST(expired_crl_is_accepted_for_one_week),
        TEST(tls_1_2_server_is_rejected),
        TEST(reload_forces_new_connections),
        TEST(reload_of_unchanged_files_keeps_the_connections),
        TEST(failed_reload_keeps_the_previous_certificates),
        TEST(key_that_does_not_match_the_certificate_is_rejected),
        TEST(poll_reloads_once_per_file_change),
        TEST(failed_reload_is_retried),
        TEST(startup_succeeds_with_an_expired_certificate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
