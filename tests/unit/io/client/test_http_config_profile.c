/* Tests how http_config settings affect requests, using servers on loopback. */
#include "common/core/schema/http_config.h"
#include "common/io/sys/files.h"
#include "common/io/sys/ip_networks.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"
#include "tests/lib/test_client.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

struct fixture {
    struct test_client *asker;
    struct raw_server *server, *other; /* Both servers listen on 127.0.0.1. */
    char *dir;
    struct buf seen, seen_other; /* Concatenated requests received by each server. */
    struct destinations destinations;
    char url[256];
    /* If not 0, the first server redirects every request to /moved on this port. */
    unsigned redirect_port;
};

/* Answers /move/STATUS/URL with a redirect to URL, and /nowhere with a 302 that has no Location
 * header. Returns false for other paths, so that the server handles them as usual. */
static bool reply_with_redirect(struct str request, struct buf *reply)
{
    struct str path = str_sub(request, str_find_char(request, ' ') + 1, request.n);

    path = str_sub(path, 0, str_find_char(path, ' '));
    if (str_eq_c(path, "/nowhere")) {
        buf_add_fmt(reply, "HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n");
        return true;
    }
    if (!str_starts(path, STR("/move/")))
        return false;
    buf_add_fmt(reply,
                "HTTP/1.1 " STR_FMT " Moved\r\nLocation: " STR_FMT "\r\n"
                "Content-Length: 0\r\n\r\n",
                STR_ARG(str_sub(path, 6, 9)), STR_ARG(str_sub(path, 10, path.n)));
    return true;
}

static bool on_request(struct str request, struct buf *reply, void *arg)
{
    struct fixture *f = arg;

    buf_add_str(&f->seen, request);
    if (f->redirect_port != 0)
        buf_add_fmt(reply,
                    "HTTP/1.1 302 Found\r\nLocation: http://localhost:%u/moved/?a=b\r\n"
                    "Content-Length: 0\r\n\r\n",
                    f->redirect_port);
    return f->redirect_port != 0 || reply_with_redirect(request, reply);
}

static bool on_other_request(struct str request, struct buf *reply, void *arg)
{
    buf_add_str(arg, request);
    return reply_with_redirect(request, reply);
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct client_options opt = {.user_agent = "Alertmanager/0.34.0",
                                 .destinations = &f->destinations};

    f->asker = test_client_new(&opt);
    f->dir = temp_dir_new();
    f->server = raw_server_new(loop_base(f->asker->loop), NULL);
    f->other = raw_server_new(loop_base(f->asker->loop), NULL);
    buf_init(&f->seen, 0);
    buf_init(&f->seen_other, 0);
    raw_server_answer(f->server, on_request, f);
    raw_server_answer(f->other, on_other_request, &f->seen_other);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    raw_server_free(f->server);
    raw_server_free(f->other);
    test_client_free(f->asker);
    temp_dir_remove(f->dir);
    buf_clear(&f->seen);
    buf_clear(&f->seen_other);
    destinations_clear(&f->destinations);
    free(f);
    return 0;
}

static struct http_config defaults(void)
{
    return (struct http_config){.follow_redirects = true, .enable_http2 = true};
}

static const struct test_client_result *request_url(struct fixture *f, const char *url,
                                                    const struct http_config *c)
{
    buf_reset(&f->seen);
    buf_reset(&f->seen_other);
    return test_client_request(
        f->asker, (struct client_request){
                      .url = str_from(url), .receiver = true, .http = c, .body = STR("hello")});
}

static const struct test_client_result *request_path(struct fixture *f, const char *path,
                                                     const struct http_config *c)
{
    (void)snprintf(f->url, sizeof(f->url), "http://127.0.0.1:%u%s", raw_server_port(f->server),
                   path);
    return request_url(f, f->url, c);
}

static void write_file(const char *path, const char *text)
{
    struct err err;

    assert_int_equal(file_write_atomic(path, str_from(text), 0600, &err), 0);
}

#define assert_sent(f, text) assert_non_null(strstr((f)->seen.p, (text)))
#define assert_not_sent(f, text) assert_null(strstr((f)->seen.p, (text)))

/* ---- Credentials and headers ---- */

static void default_request_has_no_extra_headers(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(request_path(f, "/ok", NULL)->status, 200);
    assert_sent(f, "User-Agent: Alertmanager/0.34.0\r\n");
    assert_not_sent(f, "Accept");
    assert_not_sent(f, "Authorization");
    assert_not_sent(f, "Expect");
}

static void basic_auth_is_sent(void **state)
{
    struct basic_auth basic = {.username = STR("al"), .password = STR("sesame: open")};
    struct http_config c = defaults();
    struct fixture *f = *state;
    char *file = temp_dir_file(f->dir, "password");

    c.basic_auth = &basic;
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "Authorization: Basic YWw6c2VzYW1lOiBvcGVu\r\n");
    write_file(file, "  x\n");
    basic = (struct basic_auth){.username = STR("al"), .password_file = str_from(file)};
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "Authorization: Basic YWw6eA==\r\n");
    basic = (struct basic_auth){0}; /* Both the username and the password are optional. */
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "Authorization: Basic Og==\r\n");
    free(file);
}

static void credentials_file_is_read_for_each_request(void **state)
{
    struct fixture *f = *state;
    char *file = temp_dir_file(f->dir, "token");
    struct authorization z = {.type = STR("Token"), .credentials_file = str_from(file)};
    struct http_config c = defaults();
    const struct test_client_result *got;

    c.authorization = &z;
    write_file(file, "one\n");
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "Authorization: Token one\r\n");
    write_file(file, "two\n");
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "Authorization: Token two\r\n");
    unlink(file);
    got = request_path(f, "/ok", &c);
    assert_int_equal(got->outcome, CLIENT_FAILED);
    assert_non_null(strstr(got->error, "authorization: credentials_file"));
    assert_int_equal(f->seen.n, 0);
    write_file(file, "evil\r\nX-Injected: 1");
    got = request_path(f, "/ok", &c);
    assert_int_equal(got->outcome, CLIENT_FAILED);
    assert_null(strstr(got->error, "evil")); /* The error must not leak the secret. */
    assert_int_equal(f->seen.n, 0);
    free(file);
}

static void empty_credentials_send_only_the_type(void **state)
{
    struct authorization z = {.type = STR("Bearer")};
    struct http_config c = defaults();
    struct fixture *f = *state;

    c.authorization = &z;
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "Authorization: Bearer\r\n");
}

static void request_credentials_override_http_config(void **state)
{
    static const struct client_header own = {STR_INIT("Authorization"), STR_INIT("GenieKey k")};
    struct authorization z = {.type = STR("Bearer"), .credentials = STR("x")};
    struct http_config c = defaults();
    struct fixture *f = *state;
    char url[64];

    c.authorization = &z;
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/ok", raw_server_port(f->server));
    test_client_request(f->asker, (struct client_request){.url = str_from(url),
                                                          .receiver = true,
                                                          .http = &c,
                                                          .headers = &own,
                                                          .headers_n = 1,
                                                          .body = STR("x")});
    assert_sent(f, "Authorization: GenieKey k\r\n");
    assert_not_sent(f, "Bearer");
    (void)snprintf(url, sizeof(url), "http://a:b@127.0.0.1:%u/ok", raw_server_port(f->server));
    request_url(f, url, &c); /* Credentials in the URL also override http_config. */
    assert_sent(f, "Authorization: Basic YTpi\r\n");
    assert_not_sent(f, "Bearer");
    (void)snprintf(url, sizeof(url), "http://a@x:b@c@127.0.0.1:%u/ok", raw_server_port(f->server));
    request_url(f, url, &c);
    assert_sent(f, "Authorization: Basic YUB4OmJAYw==\r\n");
}

static void http_headers_are_added(void **state)
{
    struct fixture *f = *state;
    char *file = temp_dir_file(f->dir, "header");
    struct str values[] = {STR("one"), STR("two")}, secrets[] = {STR("three")},
               files[] = {str_from(file)}, keys[] = {STR("X-Team")};
    struct http_header h = {.values = {values, 2}, .secrets = {secrets, 1}, .files = {files, 1}};
    struct http_config c = defaults();

    c.headers = (struct config_map){.keys = keys, .v = &h, .n = 1};
    write_file(file, "four\n");
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_sent(f, "X-Team: one\r\nX-Team: two\r\nX-Team: three\r\nX-Team: four\r\n");
    free(file);
}

static void secret_reference_fails_the_request(void **state)
{
    struct basic_auth basic = {.password_ref = STR("vault")};
    struct authorization z = {.type = STR("Bearer"), .credentials_ref = STR("vault")};
    struct http_config cs[3] = {defaults(), defaults(), defaults()};
    struct fixture *f = *state;

    cs[0].basic_auth = &basic;
    cs[1].authorization = &z;
    cs[2].tls.ca_ref = STR("vault");
    for (size_t i = 0; i < ARRAY_SIZE(cs); i++) {
        const struct test_client_result *got = request_path(f, "/ok", &cs[i]);

        assert_int_equal(got->outcome, i == 2 ? CLIENT_TLS : CLIENT_FAILED);
        assert_non_null(strstr(got->error, "not supported; use "));
        assert_int_equal(f->seen.n, 0);
    }
}

static void unsafe_characters_in_urls_are_escaped(void **state)
{
    struct client_request r = {
        .id = 1, .receiver = true, .timeout_ms = 1000, .url = STR("http://127.0.0.1/a\r\nX: y")};
    struct fixture *f = *state;
    struct err err;

    assert_int_equal(request_path(f, "/ok Disk \xc3\xbc {\"a\"}?q=a b&p=100%25#x y", NULL)->status,
                     200);
    assert_sent(f, "POST /ok%20Disk%20%C3%BC%20%7B%22a%22%7D?q=a%20b&p=100%25 HTTP/1.1\r\n");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
    r.url = STR("http://127.0.0.1 .example/");
    assert_int_equal(client_send(f->asker->client, &r, &err), -EINVAL);
}

static void international_host_names_use_punycode(void **state)
{
    struct fixture *f = *state;
    char url[80];

    (void)snprintf(url, sizeof(url),
                   "http://B\xc3\x9c"
                   "cher.localhost:%u/ok",
                   raw_server_port(f->server));
    assert_int_equal(test_client_request(
                         f->asker, (struct client_request){.url = str_from(url), .receiver = true})
                         ->status,
                     200);
    assert_sent(f, "Host: xn--bcher-kva.localhost:");
}

/* ---- Connection sharing ---- */

static void equal_settings_share_connections(void **state)
{
    struct authorization a = {.type = STR("Bearer"), .credentials = STR("x")}, b = a;
    struct http_config c = defaults(), d = defaults(), e = defaults();
    struct fixture *f = *state;

    c.authorization = &a;
    d.authorization = &b; /* Equal settings in a different object, as after a reload. */
    for (int i = 0; i < 10; i++) {
        request_path(f, "/ok", &c);
        request_path(f, "/ok", &d);
    }
    assert_int_equal(raw_server_connections(f->server), 1);
    e.enable_http2 = false; /* Different settings need a separate connection. */
    request_path(f, "/ok", &e);
    assert_int_equal(raw_server_connections(f->server), 2);
}

/* ---- Redirects ---- */

static void redirects_are_followed(void **state)
{
    static const struct {
        const char *path, *want;
        bool body;
    } cases[] = {
        {"/head", "POST /head HTTP/1.1\r\n", true},
        {"/move/301//head", "POST /head HTTP/1.1\r\n", true},
        {"/move/302//head", "GET /head HTTP/1.1\r\n", false},
        {"/move/303//head", "GET /head HTTP/1.1\r\n", false},
        {"/move/307//head", "POST /head HTTP/1.1\r\n", true},
        {"/move/308//head", "POST /head HTTP/1.1\r\n", true},
    };
    struct http_config c = defaults();
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct test_client_result *got = request_path(f, cases[i].path, &c);

        assert_int_equal(got->outcome, CLIENT_OK);
        assert_int_equal(got->status, 200);
        assert_non_null(strstr(got->body, cases[i].want));
        assert_int_equal(strstr(got->body, "\r\n\r\nhello") != NULL, cases[i].body);
        assert_int_equal(got->elsewhere, i > 0);
        assert_null(strstr(got->body, "Referer")); /* The original URL may contain a secret. */
    }
}

/* A 302 to the same path on another origin, such as from http to https, means that the message has
 * not been processed, so the client repeats the POST. A 302 to a different path points to the
 * response, and is followed with a GET. */
static void redirect_to_the_same_path_repeats_the_post(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    const struct test_client_result *got;

    f->redirect_port = raw_server_port(f->other);
    got = request_path(f, "/moved?a=b", &c);
    assert_int_equal(got->status, 200);
    assert_false(got->elsewhere);
    assert_non_null(strstr(f->seen_other.p, "POST /moved/?a=b HTTP/1.1\r\n"));
    assert_non_null(strstr(f->seen_other.p, "hello"));
}

static void unfollowed_redirect_is_returned_as_the_response(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;

    assert_int_equal(request_path(f, "/nowhere", &c)->status, 302);
    assert_int_equal(request_path(f, "/move/304//ok", &c)->status, 304);
    c.follow_redirects = false;
    assert_int_equal(request_path(f, "/move/302//ok", &c)->status, 302);
}

static void redirect_loop_stops_after_ten_hops(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    const struct test_client_result *got;
    struct client_stats stats;
    struct buf path;

    buf_init(&path, 0);
    for (int i = 0; i < 11; i++)
        buf_add_fmt(&path, "/move/307/");
    buf_add_fmt(&path, "/ok");
    got = request_path(f, path.p, &c);
    assert_int_equal(got->outcome, CLIENT_SENT_UNKNOWN);
    assert_string_equal(got->error, "stopped after 10 redirects");
    assert_int_equal(raw_server_requests(f->server), 11);
    got = request_path(f, path.p + strlen("/move/307/"), &c); /* Ten redirects are allowed. */
    assert_int_equal(got->status, 200);
    test_client_stats(f->asker, &stats);
    assert_int_equal(stats.redirects, 20);
    buf_clear(&path);
}

static void credentials_are_not_redirected_to_another_host(void **state)
{
    struct str values[] = {STR("open")}, secrets[] = {STR("hidden")}, keys[] = {STR("X-Team")};
    struct http_header h = {.values = {values, 1}, .secrets = {secrets, 1}};
    struct authorization z = {.type = STR("Bearer"), .credentials = STR("sesame")};
    struct http_config c = defaults();
    struct fixture *f = *state;
    char path[128];

    c.authorization = &z;
    c.headers = (struct config_map){.keys = keys, .v = &h, .n = 1};
    (void)snprintf(path, sizeof(path), "/move/307/http://127.0.0.1:%u/ok",
                   raw_server_port(f->other));
    /* Another port on the same host gets the credentials. */
    assert_int_equal(request_path(f, path, &c)->status, 200);
    assert_non_null(strstr(f->seen_other.p, "Bearer sesame"));
    (void)snprintf(path, sizeof(path),
                   "/move/307/http://localhost:%u/move/307/"
                   "http://127.0.0.1:%u/ok",
                   raw_server_port(f->other), raw_server_port(f->other));
    /* After a redirect to another host, credentials are not sent even if a later redirect returns
     * to the original host. */
    assert_int_equal(request_path(f, path, &c)->status, 200);
    assert_non_null(strstr(f->seen_other.p, "POST /ok"));
    assert_null(strstr(f->seen_other.p, "sesame"));
    assert_null(strstr(f->seen_other.p, "hidden"));
    assert_non_null(strstr(f->seen_other.p, "X-Team: open"));
    assert_sent(f, "sesame");
}

static void redirects_to_non_http_urls_are_rejected(void **state)
{
    static const char *const targets[] = {"/move/302/file:///etc/passwd",
                                          "/move/302/gopher://127.0.0.1:1/",
                                          "/move/302/ftp://127.0.0.1/"};
    struct http_config c = defaults();
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(targets); i++) {
        const struct test_client_result *got = request_path(f, targets[i], &c);

        assert_int_equal(got->outcome, CLIENT_SENT_UNKNOWN);
        assert_string_equal(
            got->error, "cannot follow the redirect: the URL must start with http:// or https://");
        assert_string_equal(got->body, "");
    }
}

static void failure_after_a_redirect_counts_as_possibly_delivered(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;

    assert_int_equal(request_path(f, "/move/302/http://127.0.0.1:1/", &c)->outcome,
                     CLIENT_SENT_UNKNOWN);
    assert_int_equal(request_path(f, "/move/302//close", &c)->outcome, CLIENT_SENT_UNKNOWN);
}

/* ---- Allowed and denied destinations ---- */

static void destinations_are_checked_at_every_hop(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    const struct test_client_result *got;
    struct client_stats stats;
    struct err err;

    assert_int_equal(networks_parse(&f->destinations.deny, STR("10.0.0.0/8,127.0.0.2/32"), &err),
                     0);
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    got = request_url(f, "http://10.1.2.3:8080/", &c);
    assert_int_equal(got->outcome, CLIENT_CONNECT);
    assert_string_equal(got->error,
                        "the destination 10.1.2.3 is blocked by --receivers.deny-networks");
    got = request_path(f, "/move/307/http://127.0.0.2:1/", &c);
    assert_int_equal(got->outcome, CLIENT_SENT_UNKNOWN);
    assert_string_equal(got->error,
                        "the destination 127.0.0.2 is blocked by --receivers.deny-networks");
    got = request_path(f, "/move/307/http://[::ffff:127.0.0.2]:1/", &c);
    assert_string_equal(got->error,
                        "the destination 127.0.0.2 is blocked by --receivers.deny-networks");
    test_client_stats(f->asker, &stats);
    assert_int_equal(stats.rejected_destinations, 3);
}

static void host_names_are_checked_by_their_resolved_addresses(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    char url[64];
    struct err err;

    assert_int_equal(networks_parse(&f->destinations.deny, STR("127.0.0.0/8, ::1"), &err), 0);
    (void)snprintf(url, sizeof(url), "http://localhost:%u/ok", raw_server_port(f->server));
    assert_int_equal(request_url(f, url, &c)->outcome, CLIENT_CONNECT);
    (void)snprintf(url, sizeof(url), "http://0.0.0.0:%u/ok", raw_server_port(f->server));
    assert_int_equal(request_url(f, url, &c)->outcome, CLIENT_CONNECT);
    assert_int_equal(raw_server_connections(f->server), 0);
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/ok", raw_server_port(f->server));
    assert_int_equal(
        test_client_request(f->asker, (struct client_request){.url = str_from(url)})->status,
        200); /* The deny list applies only to requests to receivers. */
}

static void allow_list_blocks_all_other_destinations(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    struct err err;

    assert_int_equal(networks_parse(&f->destinations.allow, STR("192.0.2.0/24"), &err), 0);
    assert_string_equal(request_path(f, "/ok", &c)->error,
                        "the destination 127.0.0.1 is not allowed by --receivers.allow-networks");
    assert_int_equal(networks_parse(&f->destinations.allow, STR("127.0.0.1"), &err), 0);
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
}

/* ---- Dead connections ---- */

/* Returns the client-side file descriptor of the only connection to the port. */
static int find_connection(unsigned port)
{
    for (int fd = 0; fd < 1024; fd++) {
        struct sockaddr_in peer = {0};
        socklen_t n = sizeof(peer);

        if (getpeername(fd, (struct sockaddr *)&peer, &n) == 0 && peer.sin_family == AF_INET &&
            ntohs(peer.sin_port) == port)
            return fd;
    }
    fail_msg("no connection to port %u", port);
    return -1;
}

static int tcp_option(int fd, int name)
{
    socklen_t n = sizeof(int);
    int ret = 0;

    assert_int_equal(getsockopt(fd, IPPROTO_TCP, name, &ret, &n), 0);
    return ret;
}

/* Checks the socket options that make the kernel detect a dead connection. Without them, a request
 * would wait for its full timeout. */
static void dead_connection_is_detected_within_a_minute(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    int fd;

    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    fd = find_connection(raw_server_port(f->server));
    assert_in_range(tcp_option(fd, TCP_USER_TIMEOUT), 10000, 30000);
    assert_in_range(tcp_option(fd, TCP_KEEPIDLE) + tcp_option(fd, TCP_KEEPINTVL), 10, 30);
}

struct stall {
    unsigned port;
    int user_timeout_ms; /* TCP_USER_TIMEOUT of the connection that carried the request. */
};

static bool record_user_timeout(struct str request UNUSED, struct buf *reply UNUSED, void *arg)
{
    struct stall *s = arg;

    s->user_timeout_ms = tcp_option(find_connection(s->port), TCP_USER_TIMEOUT);
    return false;
}

/* A large request must not use TCP_USER_TIMEOUT, because Linux would then abort the connection to a
 * receiver that is reachable but slow to read. */
static void large_request_waits_for_a_slow_reader(void **state)
{
    static char large[KIB(40)];
    struct http_config c = defaults();
    struct fixture *f = *state;
    struct stall s = {.port = raw_server_port(f->server), .user_timeout_ms = -1};

    memset(large, 'x', sizeof(large));
    raw_server_answer(f->server, record_user_timeout, &s);
    (void)snprintf(f->url, sizeof(f->url), "http://127.0.0.1:%u/ok", s.port);
    for (unsigned i = 1; i <= 2; i++) {
        /* Each large request gets a new connection, because a reused one might be dead. */
        const struct test_client_result *got =
            test_client_request(f->asker, (struct client_request){.url = str_from(f->url),
                                                                  .receiver = true,
                                                                  .http = &c,
                                                                  .body = {large, sizeof(large)}});

        assert_int_equal(got->status, 200);
        assert_int_equal(s.user_timeout_ms, 0);
        assert_int_equal(raw_server_connections(f->server), i);
    }
    /* A small request does not reuse the connection of a large one. */
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_in_range(s.user_timeout_ms, 10000, 30000);
    assert_int_equal(raw_server_connections(f->server), 3);
}

/* ---- Proxies ---- */

static void requests_use_the_configured_proxy(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    char proxy[128];

    (void)snprintf(proxy, sizeof(proxy), "http://user:pass%%20word@127.0.0.1:%u",
                   raw_server_port(f->other));
    c.proxy.url = str_from(proxy);
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_int_equal(f->seen.n, 0);
    assert_non_null(strstr(f->seen_other.p, "POST http://127.0.0.1:"));
    assert_non_null(strstr(f->seen_other.p, "Proxy-Authorization: Basic dXNlcjpwYXNzIHdvcmQ="));
    /* If no_proxy is set, loopback addresses always bypass the proxy. */
    c.proxy.no_proxy = STR("example.org");
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_int_equal(f->seen_other.n, 0);
    assert_sent(f, "POST /ok");
    assert_not_sent(f, "Proxy");
}

static void https_uses_a_connect_tunnel(void **state)
{
    struct str values[] = {STR("k1"), STR("k2")}, keys[] = {STR("x-ProxyKey")};
    struct str_list lists[] = {{values, 2}};
    struct http_config c = defaults();
    struct fixture *f = *state;
    const struct test_client_result *got;
    char proxy[64];

    (void)snprintf(proxy, sizeof(proxy), "http://127.0.0.1:%u", raw_server_port(f->other));
    c.proxy.url = str_from(proxy);
    c.proxy.connect_header = (struct config_map){.keys = keys, .v = lists, .n = 1};
    /* The mock proxy replies with plain text instead of TLS, so the request fails. */
    got = request_url(f, "https://hooks.example/secret-path", &c);
    assert_true(got->outcome == CLIENT_TLS || got->outcome == CLIENT_CONNECT);
    assert_int_equal(got->status, 0);
    assert_non_null(strstr(f->seen_other.p, "CONNECT hooks.example:443 HTTP/1.1\r\n"));
    assert_non_null(strstr(f->seen_other.p, "x-ProxyKey: k1\r\nx-ProxyKey: k2\r\n"));
    assert_null(strstr(f->seen_other.p, "secret-path"));
    assert_int_equal(request_path(f, "/ok", &c)->status, 200);
    assert_null(strstr(f->seen_other.p, "x-ProxyKey")); /* The header is sent only with CONNECT. */
}

static bool reply_with_text(struct str request, struct buf *reply, void *arg)
{
    (void)request;
    buf_add_str(reply, str_from(arg));
    return true;
}

static void proxy_rejection_counts_as_unsent(void **state)
{
    static char auth_required[] = "HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n";
    static char garbage[] = "\x16\x03\x01 what?\r\n\r\n\r\n\r\nSSH-2.0\r\n";
    struct http_config c = defaults();
    struct fixture *f = *state;
    const struct test_client_result *got;
    char proxy[64];

    (void)snprintf(proxy, sizeof(proxy), "http://127.0.0.1:%u", raw_server_port(f->other));
    c.proxy.url = str_from(proxy);
    raw_server_answer(f->other, reply_with_text, auth_required);
    got = request_url(f, "https://hooks.example/", &c);
    assert_int_equal(got->outcome, CLIENT_CONNECT);
    assert_int_equal(got->status, 0);
    raw_server_answer(f->other, reply_with_text, garbage);
    got =
        test_client_request(f->asker, (struct client_request){.url = STR("https://hooks.example/"),
                                                              .receiver = true,
                                                              .http = &c,
                                                              .timeout_ms = 300,
                                                              .body = STR("x")});
    assert_true(got->outcome != CLIENT_OK && got->outcome != CLIENT_SENT_UNKNOWN);
}

static void proxy_does_not_bypass_the_deny_list(void **state)
{
    static const char *const urls[] = {"http://10.0.0.1/", "http://167772161/",
                                       "http://0xa000001/"};
    struct http_config c = defaults();
    struct fixture *f = *state;
    struct err err;
    char proxy[64];

    assert_int_equal(networks_parse(&f->destinations.deny, STR("10.0.0.0/8"), &err), 0);
    (void)snprintf(proxy, sizeof(proxy), "http://127.0.0.1:%u", raw_server_port(f->other));
    c.proxy.url = str_from(proxy);
    for (size_t i = 0; i < ARRAY_SIZE(urls); i++) {
        assert_string_equal(request_url(f, urls[i], &c)->error,
                            "the destination 10.0.0.1 is blocked by --receivers.deny-networks");
        assert_int_equal(f->seen_other.n, 0);
    }
    c.proxy.url = STR("http://10.0.0.9:3128"); /* The deny list also applies to the proxy itself. */
    assert_string_equal(request_path(f, "/ok", &c)->error,
                        "the destination 10.0.0.9 is blocked by --receivers.deny-networks");
}

static void unsupported_proxy_scheme_is_rejected(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;

    c.proxy.url = STR("ftp://user:pass@127.0.0.1:1");
    assert_string_equal(request_path(f, "/ok", &c)->error,
                        "unsupported proxy URL scheme; use http, https, socks5 or socks5h");
}

/* ---- Limits ---- */

static bool reply_with_endless_headers(struct str request, struct buf *reply, void *arg)
{
    (void)request;
    (void)arg;
    buf_add_fmt(reply, "HTTP/1.1 200 OK\r\n");
    for (int i = 0; i < 20000; i++)
        buf_add_fmt(reply, "X-More: and more of what never ends\r\n");
    return true;
}

static void oversized_response_headers_are_rejected(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    const struct test_client_result *got;

    raw_server_answer(f->server, reply_with_endless_headers, NULL);
    got = request_path(f, "/ok", &c);
    assert_int_equal(got->outcome, CLIENT_TOO_LARGE);
    assert_string_equal(got->error, "the response headers are too large");
}

static bool reply_with_partial_body(struct str request, struct buf *reply, void *arg)
{
    (void)request;
    (void)arg;
    buf_add_fmt(reply, "HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nand so on");
    return true;
}

static void incomplete_response_times_out(void **state)
{
    struct fixture *f = *state;
    const struct test_client_result *got;

    raw_server_answer(f->server, reply_with_partial_body, NULL);
    (void)snprintf(f->url, sizeof(f->url), "http://127.0.0.1:%u/", raw_server_port(f->server));
    got = test_client_request(f->asker, (struct client_request){.url = str_from(f->url),
                                                                .receiver = true,
                                                                .timeout_ms = 1000,
                                                                .body = STR("x")});
    assert_int_equal(got->outcome, CLIENT_SENT_UNKNOWN);
    assert_true(got->timed_out);
}

static void hung_receiver_does_not_delay_other_receivers(void **state)
{
    struct http_config c = defaults();
    struct fixture *f = *state;
    char hung[64], fine[64];

    (void)snprintf(hung, sizeof(hung), "http://127.0.0.1:%u/hang", raw_server_port(f->server));
    (void)snprintf(fine, sizeof(fine), "http://127.0.0.1:%u/ok", raw_server_port(f->server));
    for (int i = 0; i < 40; i++)
        test_client_send(f->asker, (struct client_request){.url = str_from(hung),
                                                           .receiver = true,
                                                           .http = &c,
                                                           .queue = STR("hung"),
                                                           .body = STR("x")});
    for (int i = 0; i < 3; i++) {
        /* These requests use the same host and settings as the hung ones, but a different queue. */
        test_client_send(f->asker, (struct client_request){.url = str_from(fine),
                                                           .receiver = true,
                                                           .http = &c,
                                                           .queue = STR("fine"),
                                                           .body = STR("x")});
        test_client_wait(f->asker, (size_t)i + 1);
        assert_int_equal(f->asker->results[i].status, 200);
    }
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(default_request_has_no_extra_headers),
        TEST(basic_auth_is_sent),
        TEST(credentials_file_is_read_for_each_request),
        TEST(empty_credentials_send_only_the_type),
        TEST(request_credentials_override_http_config),
        TEST(http_headers_are_added),
        TEST(secret_reference_fails_the_request),
        TEST(unsafe_characters_in_urls_are_escaped),
        TEST(international_host_names_use_punycode),
        TEST(equal_settings_share_connections),
        TEST(redirects_are_followed),
        TEST(redirect_to_the_same_path_repeats_the_post),
        TEST(unfollowed_redirect_is_returned_as_the_response),
        TEST(redirect_loop_stops_after_ten_hops),
        TEST(credentials_are_not_redirected_to_another_host),
        TEST(redirects_to_non_http_urls_are_rejected),
        TEST(failure_after_a_redirect_counts_as_possibly_delivered),
        TEST(destinations_are_checked_at_every_hop),
        TEST(host_names_are_checked_by_their_resolved_addresses),
        TEST(allow_list_blocks_all_other_destinations),
        TEST(dead_connection_is_detected_within_a_minute),
        TEST(large_request_waits_for_a_slow_reader),
        TEST(requests_use_the_configured_proxy),
        TEST(https_uses_a_connect_tunnel),
        TEST(proxy_rejection_counts_as_unsent),
        TEST(proxy_does_not_bypass_the_deny_list),
        TEST(unsupported_proxy_scheme_is_rejected),
        TEST(oversized_response_headers_are_rejected),
        TEST(incomplete_response_times_out),
        TEST(hung_receiver_does_not_delay_other_receivers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
