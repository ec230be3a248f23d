/* Tests how the HTTP client handles idle connections that the server closes, failed connection
 * attempts and DNS failures. */
#include "common/core/schema/http_config.h"
#include "common/io/client/pool_sockets.h"
#include "tests/lib/certs.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/test.h"
#include "tests/lib/test_client.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <event2/event.h>
#include <netdb.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define BURST 8 /* The maximum number of connections per queue. */

struct fixture {
    struct test_client *asker;
    struct raw_server *servers[2]; /* A plain HTTP server and a TLS server. */
    struct test_cert cert;
};

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

    test_cert_make(&(struct test_cert_options){.san = "IP:127.0.0.1"}, NULL, &f->cert);
    assert_int_equal(SSL_CTX_use_certificate(ctx, f->cert.cert), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey(ctx, f->cert.key), 1);
    f->asker = test_client_new(NULL);
    f->servers[0] = raw_server_new(loop_base(f->asker->loop), NULL);
    f->servers[1] = raw_server_new(loop_base(f->asker->loop), ctx);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(f->servers); i++)
        raw_server_free(f->servers[i]);
    test_client_free(f->asker);
    test_cert_clear(&f->cert);
    free(f);
    return 0;
}

static struct client_request make_request(const struct fixture *f, size_t server, bool receiver,
                                          char url[64])
{
    static const struct http_config skip_verify = {.tls.insecure_skip_verify = true,
                                                   .follow_redirects = true};

    (void)snprintf(url, 64, "http%s://127.0.0.1:%u/ok", server == 1 ? "s" : "",
                   raw_server_port(f->servers[server]));
    return (struct client_request){.url = str_from(url),
                                   .body = STR("{}"),
                                   .receiver = receiver,
                                   .http = receiver ? &skip_verify : NULL};
}

static void send_burst(struct fixture *f, size_t server, bool receiver)
{
    char url[64];

    f->asker->n = 0;
    for (size_t i = 0; i < BURST; i++)
        test_client_send(f->asker, make_request(f, server, receiver, url));
    test_client_wait(f->asker, BURST);
}

/* Covers both kinds of close. The TLS server leaves unread bytes (close_notify) on the connection,
 * and the plain server does not. */
static void idle_connection_closed_by_the_server_causes_no_error(void **state)
{
    static const struct {
        size_t server;
        /* `seen` is true if the event loop runs between the close and the next request. */
        bool receiver, seen;
    } cases[] = {{0, false, false}, {0, false, true}, {0, true, false},
                 {0, true, true},   {1, true, false}, {1, true, true}};
    struct fixture *f = *state;
    char url[64];

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct raw_server *s = f->servers[cases[i].server];
        unsigned before = raw_server_requests(s);
        const struct test_client_result *got;

        send_burst(f, cases[i].server, cases[i].receiver);
        raw_server_hang_up(s);
        if (cases[i].seen)
            loop_step(f->asker->loop);
        for (unsigned n = 1; n <= 3; n++) {
            got = test_client_request(f->asker,
                                      make_request(f, cases[i].server, cases[i].receiver, url));
            assert_string_equal(got->error, "");
            assert_int_equal(got->outcome, CLIENT_OK);
            assert_int_equal(raw_server_requests(s), before + BURST + n);
        }
    }
}

/* A connection that is registered as if libcurl had opened it, together with its server side. */
struct connection {
    CURLM *multi;
    struct client_sockets *set;
    struct client_socket_use use;
    int fd, server_fd;
    uint16_t peer_port, local_port;
};

static void connection_open(struct connection *m, struct loop *loop)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof(at);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    *m = (struct connection){.multi = curl_multi_init(),
                             .fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    m->set = client_sockets_new(loop, m->multi, NULL, NULL);
    client_socket_opened(m->set, m->fd, &m->use);
    assert_int_equal(bind(listener, (struct sockaddr *)&at, n), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &n), 0);
    m->peer_port = ntohs(at.sin_port);
    assert_int_equal(connect(m->fd, (struct sockaddr *)&at, n), 0);
    m->server_fd = accept(listener, NULL, NULL);
    assert_int_equal(getsockname(m->fd, (struct sockaddr *)&at, &n), 0);
    m->local_port = ntohs(at.sin_port);
    close(listener);
}

static bool begin_request(struct connection *m, struct client_socket_use *use)
{
    return client_socket_begin(m->set, use, "127.0.0.1", m->peer_port, m->local_port);
}

static void connection_free(struct connection *m)
{
    curl_multi_cleanup(m->multi);
    client_sockets_free(m->set);
    close(m->server_fd);
}

/* libcurl can assign a connection to the next request before it reports that the previous request
 * has finished. */
static void connection_has_one_request_at_a_time(void **state)
{
    struct fixture *f = *state;
    struct client_socket_use next = {0};
    struct connection m;

    connection_open(&m, f->asker->loop);
    assert_true(begin_request(&m, &m.use));
    assert_true(begin_request(&m, &next));
    assert_null(m.use.socket);
    client_socket_end(&m.use, false);
    assert_non_null(next.socket);
    assert_true(next.reused);
    client_socket_close(m.set, m.fd);
    assert_null(next.socket);
    client_socket_end(&next, false);
    connection_free(&m);
}

/* libcurl closes a socket as soon as it reads a TLS close_notify, which can arrive before the TCP
 * close. The request must still count as unread by the server. */
static void close_notify_before_the_request_marks_it_unread(void **state)
{
    struct fixture *f = *state;

    for (int announced = 0; announced < 2; announced++) {
        struct connection m;
        char c;

        connection_open(&m, f->asker->loop);
        assert_int_equal(write(m.fd, "handshake", 9), 9);
        /* The data has arrived, so TCP has acknowledged it. */
        assert_int_equal(recv(m.server_fd, &c, 1, 0), 1);
        assert_true(begin_request(&m, &m.use));
        if (announced == 1) {
            assert_int_equal(write(m.server_fd, "!", 1), 1);
            assert_int_equal(recv(m.fd, &c, 1, 0), 1);
        }
        client_socket_close(m.set, m.fd);
        assert_int_equal(m.use.unread, announced);
        client_socket_end(&m.use, false);
        connection_free(&m);
    }
}

static unsigned warnings;

static void on_event_log(int severity, const char *text)
{
    if (severity >= EVENT_LOG_WARN) {
        warnings++;
        print_message("%s\n", text);
    }
}

/* libcurl closes the sockets of failed connection attempts without notifying the client, and their
 * descriptors are then reused. This must not leave stale libevent registrations. */
static void failed_connections_leave_no_stale_events(void **state)
{
    struct fixture *f = *state;
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int full = socket(AF_INET, SOCK_STREAM, 0), waiting[4];
    socklen_t n = sizeof(at);
    char url[64];

    assert_int_equal(bind(full, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(full, 0), 0);
    assert_int_equal(getsockname(full, (struct sockaddr *)&at, &n), 0);
    for (size_t i = 0; i < ARRAY_SIZE(waiting); i++) {
        waiting[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        (void)connect(waiting[i], (struct sockaddr *)&at, sizeof(at));
    }
    event_set_log_callback(on_event_log);
    for (int i = 0; i < 3; i++) {
        struct client_request r = {.receiver = true, .timeout_ms = 50};

        (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/", ntohs(at.sin_port));
        r.url = str_from(url);
        assert_int_equal(test_client_request(f->asker, r)->outcome, CLIENT_TIMEOUT);
        /* If "localhost" also resolves to ::1, that connection attempt is refused. */
        r.timeout_ms = 0;
        (void)snprintf(url, sizeof(url), "http://localhost:%u/close",
                       raw_server_port(f->servers[0]));
        r.url = str_from(url);
        r.body = STR("x");
        assert_int_equal(test_client_request(f->asker, r)->outcome, CLIENT_SENT_UNKNOWN);
    }
    event_set_log_callback(NULL);
    assert_int_equal(warnings, 0);
    for (size_t i = 0; i < ARRAY_SIZE(waiting); i++)
        close(waiting[i]);
    close(full);
}

/* Host names known to the getaddrinfo below, which overrides the C library's for libcurl. TWO
 * resolves to an unreachable address followed by a working one, and ONE to the working one. */
#define TWO "two.example"
#define ONE "one.example"

static bool dns_down; /* If true, lookups of ONE fail as in a DNS outage. */

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
                struct addrinfo **pai)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    int r;

    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name != NULL && strcmp(name, ONE) == 0)
        return dns_down ? EAI_AGAIN : real("127.0.0.1", service, req, pai);
    if (name == NULL || strcmp(name, TWO) != 0)
        return real(name, service, req, pai);
    r = real("127.0.0.2", service, req, pai);
    return r != 0 ? r : real("127.0.0.1", service, req, &(*pai)->ai_next);
}

/* Returns true if a connection attempt to this port on 127.0.0.2 is pending. */
static bool connect_is_pending(unsigned port)
{
    FILE *f = fopen("/proc/net/tcp", "re");
    char line[256], want[32];
    bool found = false;

    assert_non_null(f);
    (void)snprintf(want, sizeof(want), " 0200007F:%04X 02 ", port); /* State 02 is SYN_SENT. */
    while (!found && fgets(line, sizeof(line), f) != NULL)
        found = strstr(line, want) != NULL;
    (void)fclose(f);
    return found;
}

/* The client must try the next address as soon as the first one fails, however long that takes. */
static void next_address_is_tried_when_the_first_fails(void **state)
{
    struct fixture *f = *state;
    unsigned port = raw_server_port(f->servers[0]);
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
    int full = socket(AF_INET, SOCK_STREAM, 0), backlog_filler = socket(AF_INET, SOCK_STREAM, 0);
    struct client_request r = {
        .receiver = true, .timeout_ms = INT64_C(3) * TEST_CLIENT_TIMEOUT_MS, .body = STR("x")};
    char url[64];

    assert_int_equal(bind(full, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(full, 0), 0);
    assert_int_equal(connect(backlog_filler, (struct sockaddr *)&at, sizeof(at)), 0);
    (void)snprintf(url, sizeof(url), "http://" TWO ":%u/ok", port);
    r.url = str_from(url);
    f->asker->n = 0;
    test_client_send(f->asker, r);
    while (!connect_is_pending(port))
        loop_step(f->asker->loop);
    close(full); /* The SYN retransmission one second later is now refused. */
    test_client_wait(f->asker, 1);
    assert_string_equal(f->asker->results[0].error, "");
    assert_int_equal(f->asker->results[0].status, 200);
    close(backlog_filler);
}

static void last_known_address_is_used_when_dns_fails(void **state)
{
    /* Different settings force a new DNS lookup. */
    static const struct http_config other = {.follow_redirects = true};
    struct fixture *f = *state;
    struct client_request r;
    char url[64];

    dns_down = false;
    r = make_request(f, 0, true, url);
    (void)snprintf(url, sizeof(url), "http://" ONE ":%u/ok", raw_server_port(f->servers[0]));
    r.url = str_from(url);
    assert_int_equal(test_client_request(f->asker, r)->status, 200);
    dns_down = true;
    r.http = &other;
    for (int i = 0; i < 2; i++)
        assert_int_equal(test_client_request(f->asker, r)->status, 200);
    r.url = STR("http://" ONE ":1/"); /* No server listens on this port. */
    assert_int_equal(test_client_request(f->asker, r)->outcome, CLIENT_CONNECT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(next_address_is_tried_when_the_first_fails, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(last_known_address_is_used_when_dns_fails, setup, teardown),
        cmocka_unit_test_setup_teardown(idle_connection_closed_by_the_server_causes_no_error, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(connection_has_one_request_at_a_time, setup, teardown),
        cmocka_unit_test_setup_teardown(close_notify_before_the_request_marks_it_unread, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(failed_connections_leave_no_stale_events, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
