/* Tests validation and reloading of --web.config.file, and the authentication that it configures
 * for the HTTP server. */
#include "common/io/server/web_config.h"
#include "common/io/server/web_config_parse.h"

#include "tests/lib/certs.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

/* The bcrypt hash of "secret", with cost 4. */
#define SECRET "$2b$04$HBGfGmVgz4o7cZt61MSLVOtoxPy/dndhWel9yVOWFL/dNQ3MYxaxG"
/* The same password with another salt, and another password. */
#define RESALTED "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"
#define CHANGED "$2b$04$abcdefghijklmnopqrstuu5XQl64I3WPWSJw.ftK7xXCrRn1r6QJi"
#define ANN_SECRET "YW5uOnNlY3JldA==" /* Base64 of "ann:secret". */
#define ANN_WRONG "YW5uOndyb25n"      /* Base64 of "ann:wrong". */
#define EVE_SECRET "ZXZlOnNlY3JldA==" /* Base64 of "eve:secret". */
#define USERS "basic_auth_users:\n  ann: " SECRET "\n"

struct fixture {
    struct loop *loop;
    struct http_server *server;
    struct web_config *web;
    struct http_guard guard;
    char *dir, *path;
    uint16_t port;
    unsigned requests;
    struct err err;
};

static void write_file(const char *path, const char *text)
{
    char temporary[4096];
    FILE *file;

    (void)snprintf(temporary, sizeof(temporary), "%s.new", path);
    file = fopen(temporary, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(rename(temporary, path), 0);
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));

    f->dir = temp_dir_new();
    f->path = temp_dir_file(f->dir, "web.yml");
    *state = f;
    return loop_new(&f->loop);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    http_server_free(f->server);
    web_config_free(f->web);
    loop_free(f->loop);
    free(f->path);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

static void on_request(const struct http_request *req, void *arg)
{
    struct fixture *f = arg;
    const struct tls_peer *cert = req->peer.cert;
    char text[600];

    f->requests++;
    (void)snprintf(text, sizeof(text), "user=" STR_FMT ";%s", STR_ARG(req->user),
                   cert != NULL && cert->verified ? cert->common_name : "");
    http_reply_text(req->server, req->id, 200, str_from(text));
}

static void start(struct fixture *f, const char *text)
{
    struct http_listener_options o = {.address = "127.0.0.1:0", .on_request = on_request, .arg = f};
    struct error_list m;

    error_list_init(&m);
    if (text != NULL)
        write_file(f->path, text);
    if (web_config_new(f->loop, text != NULL ? f->path : NULL, &f->web, &m, &f->err) < 0)
        fail_msg("%s", f->err.text);
    error_list_clear(&m);
    o.tls = web_config_tls(f->web);
    f->guard = *web_config_guard(f->web);
    o.guard = &f->guard;
    f->server = http_server_new(f->loop, NULL);
    assert_int_equal(http_server_listen(f->server, &o, &f->port, &f->err), 0);
}

static void on_tick(void *arg UNUSED)
{
}

static void step_loop(struct fixture *f)
{
    struct loop_timer tick;

    loop_timer_init(&tick, f->loop, on_tick, f);
    loop_timer_set(&tick, loop_enter(f->loop).mono_ms + 1);
    loop_step(f->loop);
    loop_timer_cancel(&tick);
}

static int dial(struct fixture *f)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(f->port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    assert_true(fcntl(fd, F_SETFL, O_NONBLOCK) >= 0);
    return fd;
}

static int send_request(struct fixture *f, const char *path, const char *authorization)
{
    const char *value = authorization != NULL ? authorization : "";
    int fd = dial(f), n;
    char text[4096];

    n = snprintf(
        text, sizeof(text), "GET %s HTTP/1.1\r\nHost: h\r\nConnection: close\r\n%s%s%s\r\n", path,
        authorization != NULL ? "Authorization: " : "", value, authorization != NULL ? "\r\n" : "");
    assert_int_equal(send(fd, text, (size_t)n, 0), n);
    return fd;
}

static const char *read_response(struct fixture *f, int fd)
{
    static char text[8192];
    size_t n = 0;

    for (int rounds = 0; rounds < 20000; rounds++) {
        ssize_t got = recv(fd, text + n, sizeof(text) - 1 - n, 0);

        if (got > 0)
            n += (size_t)got;
        else if (got == 0)
            break;
        else
            step_loop(f);
    }
    close(fd);
    text[n] = '\0';
    return text;
}

static void assert_response(struct fixture *f, const char *path, const char *authorization,
                            const char *want)
{
    const char *got = read_response(f, send_request(f, path, authorization));

    if (strstr(got, want) == NULL)
        fail_msg("%s gave \"%s\", wanted \"%s\"", authorization, got, want);
}

static void no_authentication_is_required_without_a_file(void **state)
{
    struct fixture *f = *state;

    start(f, NULL);
    assert_response(f, "/", NULL, "user=;");
    assert_null(web_config_tls(f->web));
    assert_false(web_config_authenticates(f->web));
}

static void basic_auth_requires_a_valid_user_and_password(void **state)
{
    struct fixture *f = *state;
    struct web_config_stats stats;

    start(f, USERS);
    assert_true(web_config_authenticates(f->web));
    assert_response(f, "/", NULL, "HTTP/1.1 401 Unauthorized\r\n");
    assert_response(f, "/", NULL, "\r\nWWW-Authenticate: Basic\r\n");
    assert_response(f, "/", NULL, "\r\n\r\nUnauthorized\n");
    assert_response(f, "/api/v2/alerts", NULL, "\r\n\r\nUnauthorized\n");
    assert_response(f, "/api/v1/sites", NULL, "\r\n\r\n{\"error\":\"Unauthorized\"}");
    assert_response(f, "/prefix/api/v1/sites", "Basic " EVE_SECRET,
                    "\r\nContent-Type: application/json\r\n");
    assert_response(f, "/", "Basic " ANN_WRONG, " 401 ");
    /* eve is not a user, even though the password matches ann's hash. */
    assert_response(f, "/", "Basic " EVE_SECRET, " 401 ");
    assert_int_equal(f->requests, 0);
    assert_response(f, "/", "Basic " ANN_SECRET, "user=ann;");
    assert_response(f, "/", "basic " ANN_SECRET, "user=ann;");
    assert_response(f, "/", "Basic " ANN_WRONG, " 401 ");
    assert_response(f, "/", "Basic " EVE_SECRET, " 401 ");
    web_config_stats_get(f->web, &stats);
    assert_int_equal(stats.logins, 7);
    assert_int_equal(stats.cache_hits, 4);
}

static void malformed_credentials_are_rejected(void **state)
{
    struct fixture *f = *state;
    static const char *const malformed[] = {
        "",
        "Basic",
        "Basic ",
        "Bearer YW5uOnNlY3JldA==",
        "Basic YW5uOnNlY3JldA",    /* Missing padding. */
        "Basic YW5uOnNlY3JldA===", /* Too much padding. */
        "Basic YW5u=nNlY3JldA==",  /* Padding in the middle. */
        "Basic YW5uOnNlY3JldA==,x",
        "Basic YW5uc2VjcmV0",     /* No colon. */
        "Basic YW5uOnNlY3JldAA=", /* "ann:secret" followed by a NUL byte. */
        "Basic Og==",             /* Empty username and password. */
        "Basic YW5uOg==",         /* Empty password. */
    };

    start(f, USERS);
    for (size_t i = 0; i < ARRAY_SIZE(malformed); i++)
        assert_response(f, "/", malformed[i], " 401 ");
    assert_int_equal(f->requests, 0);
}

static void too_many_concurrent_logins_get_429(void **state)
{
    struct fixture *f = *state;
    struct web_config_stats stats;
    int fds[64];
    unsigned busy = 0, wrong = 0;

    start(f, "basic_auth_users:\n" /* Cost 10 makes hashing slower than the arrival of requests. */
             "  ann: $2b$10$HBGfGmVgz4o7cZt61MSLVOtoxPy/dndhWel9yVOWFL/dNQ3MYxaxG\n");
    for (int i = 0; i < 64; i++) {
        char text[64];

        /* Vary the last two base64 characters, so that each request uses a different wrong password
         * for ann. */
        (void)snprintf(text, sizeof(text), "Basic YW5uOmFhYW%c%c", 'A' + i % 8 * 2, 'a' + i / 8);
        fds[i] = send_request(f, "/", text);
    }
    for (int i = 0; i < 64; i++) {
        const char *got = read_response(f, fds[i]);

        busy += strstr(got, "HTTP/1.1 429 Too Many Requests\r\n") != NULL;
        wrong += strstr(got, "HTTP/1.1 401 ") != NULL;
    }
    web_config_stats_get(f->web, &stats);
    assert_int_equal(busy + wrong, 64);
    assert_true(wrong >= WEB_CONFIG_QUEUE_MAX);
    assert_int_equal(stats.queue_full, busy);
    assert_true(busy > 0);
}

static void client_can_disconnect_during_the_password_check(void **state)
{
    struct fixture *f = *state;
    int fd;

    start(f, USERS);
    fd = send_request(f, "/", "Basic " ANN_SECRET);
    while (http_server_stats(f->server)->requests == 0)
        step_loop(f);
    close(fd);
    /* Freeing the server during the password check must also be safe. */
    http_server_free(f->server);
    f->server = NULL;
    for (int i = 0; i < 20; i++)
        step_loop(f);
    assert_int_equal(f->requests, 0);
}

static void authenticate_and_reload(const struct http_request *req, void *web)
{
    struct err err;

    web_config_guard(web)->authenticate(req, web);
    assert_int_equal(web_config_reload(web, &err), 0);
}

/* Returns the response to a login of ann, during which the file is reloaded with this text. */
static const char *log_in_during_reload(struct fixture *f, const char *text)
{
    start(f, USERS);
    f->guard.authenticate = authenticate_and_reload;
    write_file(f->path, text);
    return read_response(f, send_request(f, "/", "Basic " ANN_SECRET));
}

static void a_new_hash_of_the_same_password_does_not_interrupt_a_login(void **state)
{
    assert_contains(log_in_during_reload(*state, "basic_auth_users:\n  ann: " RESALTED "\n"),
                    "user=ann;");
}

static void a_password_that_changes_during_a_login_is_rejected(void **state)
{
    assert_contains(log_in_during_reload(*state, "basic_auth_users:\n  ann: " CHANGED "\n"),
                    " 401 ");
}

static void a_user_who_is_removed_during_a_login_is_rejected(void **state)
{
    assert_contains(log_in_during_reload(*state, "basic_auth_users:\n  eve: " SECRET "\n"),
                    " 401 ");
}

static void reload_applies_valid_files_and_ignores_invalid_ones(void **state)
{
    struct fixture *f = *state;

    start(f, USERS);
    assert_response(f, "/", "Basic " ANN_SECRET, "user=ann;");
    write_file(f->path, "basic_auth_users:\n  eve: " SECRET "\n");
    assert_int_equal(web_config_reload(f->web, &f->err), 0);
    assert_response(f, "/", "Basic " ANN_SECRET, " 401 ");
    assert_response(f, "/", "Basic " EVE_SECRET, "user=eve;");
    write_file(f->path, "basic_auth_users: [x]\n");
    assert_true(web_config_reload(f->web, &f->err) < 0);
    /* An invalid file keeps the previous users active, so a typo does not block alerts. */
    assert_response(f, "/", "Basic " EVE_SECRET, "user=eve;");
    write_file(f->path, "# nothing\n");
    assert_true(web_config_reload(f->web, &f->err) < 0);
    assert_response(f, "/", NULL, " 401 ");
    unlink(f->path);
    assert_true(web_config_reload(f->web, &f->err) < 0);
    assert_response(f, "/", NULL, " 401 "); /* A missing file does not turn off authentication. */
    assert_response(f, "/", "Basic " EVE_SECRET, "user=eve;");
    write_file(f->path, USERS);
    assert_int_equal(web_config_reload(f->web, &f->err), 0);
    assert_response(f, "/", "Basic " ANN_SECRET, "user=ann;");
}

static void headers_are_added_to_every_response(void **state)
{
    struct fixture *f = *state;

    start(f,
          USERS "http_server_config:\n  http2: false\n  headers:\n"
                "    X-Frame-Options: deny\n    Content-Security-Policy: \"default-src 'none'\"\n"
                "    Strict-Transport-Security: ''\n");
    assert_response(f, "/", NULL, "\r\nX-Frame-Options: deny\r\n");
    assert_response(f, "/", "Basic " ANN_SECRET,
                    "\r\nContent-Security-Policy: default-src 'none'\r\n");
    assert_null(strstr(read_response(f, send_request(f, "/", NULL)), "Strict-Transport"));
}

static void requests_are_rate_limited(void **state)
{
    struct fixture *f = *state;
    unsigned good = 0;

    start(f, "rate_limit: {interval: 1h, burst: 3}\n");
    for (int i = 0; i < 10; i++)
        good += strstr(read_response(f, send_request(f, "/", NULL)), "user=;") != NULL;
    assert_int_equal(good, 3);
    assert_response(f, "/", NULL, "HTTP/1.1 429 Too Many Requests\r\n");
}

static void tls_paths_are_relative_to_the_config_file(void **state)
{
    struct fixture *f = *state;
    struct test_cert own;
    struct error_list m;
    char *cert = temp_dir_file(f->dir, "c.pem"), *key = temp_dir_file(f->dir, "c.key");

    error_list_init(&m);
    write_file(f->path, "tls_server_config: {cert_file: c.pem, key_file: c.key}\n");
    /* The certificate files do not exist yet. */
    assert_true(web_config_new(f->loop, f->path, &f->web, &m, &f->err) < 0);
    test_cert_make(&(struct test_cert_options){.san = "DNS:localhost"}, NULL, &own);
    test_cert_write(cert, &own);
    test_key_write(key, &own);
    assert_int_equal(web_config_new(f->loop, f->path, &f->web, &m, &f->err), 0);
    assert_non_null(web_config_tls(f->web));
    assert_int_equal(m.n, 0);
    test_cert_clear(&own);
    error_list_clear(&m);
    free(cert);
    free(key);
}

/* The server passes a verified client certificate to the application, which decides what its
 * subject may do. */
static void client_certificate_is_passed_to_the_handler(void **state)
{
    struct fixture *f = *state;
    struct test_cert ca, own, ann;
    char *files[] = {temp_dir_file(f->dir, "c.pem"), temp_dir_file(f->dir, "c.key"),
                     temp_dir_file(f->dir, "ca.pem")};
    static const char get[] = "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    char got[4096] = "";
    size_t n = 0;
    SSL *ssl;
    int fd, r = 0;

    test_cert_make(&(struct test_cert_options){.common_name = "ca", .ca = true}, NULL, &ca);
    test_cert_make(&(struct test_cert_options){.san = "DNS:localhost"}, &ca, &own);
    test_cert_make(&(struct test_cert_options){.common_name = "ann"}, &ca, &ann);
    test_cert_write(files[0], &own);
    test_key_write(files[1], &own);
    test_cert_write(files[2], &ca);
    start(f, "tls_server_config: {cert_file: c.pem, key_file: c.key, client_ca_file: ca.pem,\n"
             "  client_auth_type: RequireAndVerifyClientCert}\n");
    assert_true(web_config_authenticates(f->web));
    SSL_CTX_use_certificate(ctx, ann.cert);
    SSL_CTX_use_PrivateKey(ctx, ann.key);
    fd = dial(f);
    ssl = SSL_new(ctx);
    SSL_set_fd(ssl, fd);
    while (SSL_connect(ssl) != 1)
        step_loop(f);
    assert_int_equal(SSL_write(ssl, get, sizeof(get) - 1), sizeof(get) - 1);
    while ((r = SSL_read(ssl, got + n, (int)(sizeof(got) - 1 - n))) > 0 ||
           SSL_get_error(ssl, r) == SSL_ERROR_WANT_READ) {
        n += r > 0 ? (size_t)r : 0;
        step_loop(f);
    }
    assert_non_null(strstr(got, "user=;ann"));
    SSL_free(ssl);
    SSL_CTX_free(ctx);
    close(fd);
    test_cert_clear(&ca);
    test_cert_clear(&own);
    test_cert_clear(&ann);
    for (size_t i = 0; i < ARRAY_SIZE(files); i++)
        free(files[i]);
}

#define TLS "tls_server_config: {cert_file: c.pem, key_file: c.key"
#define CLIENTS(type) TLS ", client_ca_file: c.pem, client_auth_type: " type "}\n"
#define REQUIRED CLIENTS("RequireAndVerifyClientCert")
#define OPTIONAL CLIENTS("VerifyClientCertIfGiven")
#define PROXY "auth_proxy: {networks: [10.0.0.5], user_header: X-Forwarded-User}\n"
#define HEADERS "http_server_config: {headers: {X-Frame-Options: deny}}\n"

static void write_server_certificate(const struct fixture *f)
{
    char *cert = temp_dir_file(f->dir, "c.pem"), *key = temp_dir_file(f->dir, "c.key");
    struct test_cert own;

    test_cert_make(&(struct test_cert_options){.san = "DNS:localhost"}, NULL, &own);
    test_cert_write(cert, &own);
    test_key_write(key, &own);
    test_cert_clear(&own);
    free(cert);
    free(key);
}

static void a_reload_cannot_turn_off_authentication(void **state)
{
    static const struct {
        const char *before, *after;
        bool edge_accepts, global_accepts;
    } cases[] = {
        {USERS HEADERS, "basic_auth_users:\n#  ann: x\n" HEADERS, false, false},
        {USERS TLS "}\n", TLS "}\n", false, false},
        {USERS TLS "}\n", CLIENTS("RequireAnyClientCert"), false, false},
        {USERS, REQUIRED, false, false}, /* TLS stays off until a restart. */
        {USERS TLS "}\n",
         TLS ", client_ca_file: missing.pem, client_auth_type: RequireAndVerifyClientCert}\n",
         false, false},
        {REQUIRED, TLS "}\n", false, false},
        {PROXY HEADERS, HEADERS, false, false},
        {USERS PROXY, PROXY, false, true},
        {USERS OPTIONAL, OPTIONAL, false, true},
        {REQUIRED, OPTIONAL, false, true},
        {USERS TLS "}\n", REQUIRED, true, true},
        {REQUIRED, USERS TLS "}\n", true, true},
        {USERS REQUIRED, HEADERS, true, true}, /* TLS stays on until a restart. */
        {HEADERS, "", true, true},
    };
    struct fixture *f = *state;

    write_server_certificate(f);
    for (size_t i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
        bool global = i % 2 == 1;
        bool accepts = global ? cases[i / 2].global_accepts : cases[i / 2].edge_accepts;
        struct web_config_stats stats;

        http_server_free(f->server);
        web_config_free(f->web);
        start(f, cases[i / 2].before);
        web_config_set_anonymous_rejected(f->web, global);
        write_file(f->path, cases[i / 2].after);
        if ((web_config_reload(f->web, &f->err) == 0) != accepts)
            fail_msg("case %zu, global: %d", i / 2, global);
        web_config_stats_get(f->web, &stats);
        assert_int_equal(stats.authentication_removed, !accepts);
        assert_true(accepts || web_config_authenticates(f->web));
        write_file(f->path, cases[i / 2].before);
        assert_int_equal(web_config_reload(f->web, &f->err), 0);
        web_config_stats_get(f->web, &stats);
        assert_false(stats.authentication_removed);
    }
}

#define T "tls_server_config:\n  cert_file: c\n  key_file: k\n"

static void all_settings_are_parsed(void **state UNUSED)
{
    static const char text[] =
        T "  client_ca_file: /abs/ca\n  client_auth_type: RequireAndVerifyClientCert\n"
          "  client_allowed_sans: [a.example.org]\n  min_version: TLS10\n  max_version: TLS13\n"
          "  cipher_suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_AES_128_GCM_SHA256]\n"
          "  curve_preferences: [CurveP256, X25519]\n  prefer_server_cipher_suites: false\n"
          "http_server_config: {http2: true, headers: {X-Content-Type-Options: nosniff}}\n"
          "basic_auth_users: {ann: " SECRET "}\n"
          "rate_limit: {interval: 1s, burst: 20}\n";
    struct arena *a = arena_new(0);
    struct error_list m;
    struct web_file file;

    error_list_init(&m);
    if (web_file_parse(str_from(text), STR("/etc/x"), a, &file, &m) < 0)
        fail_msg("%d: %s", m.v[0].line, m.v[0].text);
    assert_true(file.has_tls);
    assert_string_equal(file.tls.cert_file, "/etc/x/c");
    assert_string_equal(file.tls.ca_file, "/abs/ca");
    assert_int_equal(file.tls.client_auth, TLS_REQUIRE_AND_VERIFY_CLIENT_CERT);
    assert_int_equal(file.tls.version_min, TLS1_2_VERSION);
    assert_int_equal(file.tls.version_max, TLS1_3_VERSION);
    assert_string_equal(file.tls.ciphers, "ECDHE-RSA-AES128-GCM-SHA256");
    assert_string_equal(file.tls.groups, "P-256:X25519");
    assert_string_equal(file.tls.allowed_sans[0], "a.example.org");
    assert_int_equal(file.users_n, 1);
    assert_int_equal(file.rate_interval_us, 1000000);
    assert_int_equal(file.rate_burst, 20);
    assert_str_eq(file.headers, "X-Content-Type-Options: nosniff\r\n");
    error_list_clear(&m);
    arena_free(a);
}

static void invalid_settings_are_rejected(void **state UNUSED)
{
    static const char *const bad[] = {
        "x: 1\n",
        "[1]\n",
        "tls_server_config: {cert_file: c}\n",
        "tls_server_config: {key_file: c}\n",
        "tls_server_config: {client_ca_file: c}\n",
        "tls_server_config: x\n",
        T "  cert: x\n",
        T "  nope: x\n",
        T "  client_auth_type: Sometimes\n",
        T "  client_ca_file: x\n",
        T "  client_auth_type: RequireAndVerifyClientCert\n",
        T "  client_allowed_sans: [x]\n",
        T "  min_version: SSL30\n",
        T "  cipher_suites: [NONE]\n",
        T "  curve_preferences: [P-256]\n",
        "basic_auth_users: {ann: secret}\n",
        "basic_auth_users: {ann: $1$x$y}\n",
        "basic_auth_users: {ann: }\n",
        "basic_auth_users: [ann]\n",
        "basic_auth_users: {ann: $2b$04$HBGfGmVgz4o7cZt61MSLVOtoxPy/dndhWel9yVOWFL}\n",
        "http_server_config: {headers: {X-Powered-By: x}}\n",
        "http_server_config: {headers: {X-Frame-Options: maybe}}\n",
        "http_server_config: {headers: {Content-Security-Policy: \"a\\r\\nSet-Cookie: b\"}}\n",
        "http_server_config: {headers: [x]}\n",
        "rate_limit: {interval: often}\n",
        "rate_limit: {burst: -1}\n",
    };

    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        struct error_list m;
        bool users;

        error_list_init(&m);
        if (web_config_check(str_from(bad[i]), &users, &m) >= 0 || m.n == 0)
            fail_msg("accepted: %s", bad[i]);
        for (size_t k = 0; k < m.n; k++)
            assert_null(strstr(m.v[k].text, "secret"));
        error_list_clear(&m);
    }
}

static void empty_file_is_valid(void **state UNUSED)
{
    struct error_list m;
    bool users = true;

    error_list_init(&m);
    assert_int_equal(web_config_check(STR(""), &users, &m), 0);
    assert_false(users);
    assert_int_equal(
        web_config_check(STR("tls_server_config: {}\nbasic_auth_users: {}\n"), &users, &m), 0);
    error_list_clear(&m);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_authentication_is_required_without_a_file),
        TEST(basic_auth_requires_a_valid_user_and_password),
        TEST(malformed_credentials_are_rejected),
        TEST(too_many_concurrent_logins_get_429),
        TEST(client_can_disconnect_during_the_password_check),
        TEST(a_new_hash_of_the_same_password_does_not_interrupt_a_login),
        TEST(a_password_that_changes_during_a_login_is_rejected),
        TEST(a_user_who_is_removed_during_a_login_is_rejected),
        TEST(reload_applies_valid_files_and_ignores_invalid_ones),
        TEST(headers_are_added_to_every_response),
        TEST(requests_are_rate_limited),
        TEST(tls_paths_are_relative_to_the_config_file),
        TEST(client_certificate_is_passed_to_the_handler),
        cmocka_unit_test(all_settings_are_parsed),
        cmocka_unit_test(invalid_settings_are_rejected),
        cmocka_unit_test(empty_file_is_valid),
        TEST(a_reload_cannot_turn_off_authentication),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
