/* Tests how the HTTP client handles idle connections that the server closes, failed connection
 * attempts and DNS failures. */
#include "common/core/schema/http_config.h"
#include "common/io/client/sockets.h"
#include "tests/lib/asker.h"
#include "tests/lib/certs.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/test.h"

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
    struct asker *asker;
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
    f->asker = asker_new(NULL);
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
    asker_free(f->asker);
    test_cert_clear(&f->cert);
    free(f);
    return 0;
}

static struct client_request page(const struct fixture *f, size_t server, bool receiver,
                                  char url[64])
{
    static const struct http_config anyone = {.tls.insecure_skip_verify = true,
                                              .follow_redirects = true};

    (void)snprintf(url, 64, "http%s://127.0.0.1:%u/ok", server == 1 ? "s" : "",
                   raw_server_port(f->servers[server]));
    return (struct client_request){.url = str_from(url),
                                   .body = STR("{}"),
                                   .receiver = receiver,
                                   .http = receiver ? &anyone : NULL};
}

static void burst(struct fixture *f, size_t server, bool receiver)
{
    char url[64];

    f->asker->n = 0;
    for (size_t i = 0; i < BURST; i++)
        asker_send(f->asker, page(f, server, receiver, url));
    asker_wait(f->asker, BURST);
}

/* Covers both kinds of close. The TLS server leaves unread bytes (close_notify) on the connection,
 * and the plain server does not. */
static void what_died_while_idle_costs_nothing(void **state)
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
        const struct asked *got;

        burst(f, cases[i].server, cases[i].receiver);
        raw_server_hang_up(s);
        if (cases[i].seen)
            loop_step(f->asker->loop);
        for (unsigned n = 1; n <= 3; n++) {
            got = asker_ask(f->asker, page(f, cases[i].server, cases[i].receiver, url));
            assert_string_equal(got->error, "");
            assert_int_equal(got->outcome, CLIENT_OK);
            assert_int_equal(raw_server_requests(s), before + BURST + n);
        }
    }
}

/* A connection that is registered as if libcurl had opened it, together with its server side. */
struct made {
    CURLM *multi;
    struct client_sockets *set;
    struct client_socket_use use;
    int fd, far;
    uint16_t peer_port, our_port;
};

static void make(struct made *m, struct loop *loop)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof(at);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    *m = (struct made){.multi = curl_multi_init(),
                       .fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    m->set = client_sockets_new(loop, m->multi, NULL, NULL);
    client_socket_opened(m->set, m->fd, &m->use);
    assert_int_equal(bind(listener, (struct sockaddr *)&at, n), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &n), 0);
    m->peer_port = ntohs(at.sin_port);
    assert_int_equal(connect(m->fd, (struct sockaddr *)&at, n), 0);
    m->far = accept(listener, NULL, NULL);
    assert_int_equal(getsockname(m->fd, (struct sockaddr *)&at, &n), 0);
    m->our_port = ntohs(at.sin_port);
    close(listener);
}

static bool begin(struct made *m, struct client_socket_use *use)
{
    return client_socket_begin(m->set, use, "127.0.0.1", m->peer_port, m->our_port);
}

static void unmake(struct made *m)
{
    curl_multi_cleanup(m->multi);
    client_sockets_free(m->set);
    close(m->far);
}

/* libcurl can assign a connection to the next request before it reports that the previous request
 * has finished. */
static void a_connection_has_one_request_at_a_time(void **state)
{
    struct fixture *f = *state;
    struct client_socket_use next = {0};
    struct made m;

    make(&m, f->asker->loop);
    assert_true(begin(&m, &m.use));
    assert_true(begin(&m, &next));
    assert_null(m.use.socket);
    client_socket_end(&m.use, false);
    assert_non_null(next.socket);
    assert_true(next.reused);
    client_socket_close(m.set, m.fd);
    assert_null(next.socket);
    client_socket_end(&next, false);
    unmake(&m);
}

/* libcurl closes a socket as soon as it reads a TLS close_notify, which can arrive before the TCP
 * close. The request must still count as unread by the server. */
static void a_close_that_was_only_announced_was_before_the_request(void **state)
{
    struct fixture *f = *state;

    for (int announced = 0; announced < 2; announced++) {
        struct made m;
        char c;

        make(&m, f->asker->loop);
        assert_int_equal(write(m.fd, "handshake", 9), 9);
        /* The data has arrived, so TCP has acknowledged it. */
        assert_int_equal(recv(m.far, &c, 1, 0), 1);
        assert_true(begin(&m, &m.use));
        if (announced == 1) {
            assert_int_equal(write(m.far, "!", 1), 1);
            assert_int_equal(recv(m.fd, &c, 1, 0), 1);
        }
        client_socket_close(m.set, m.fd);
        assert_int_equal(m.use.unread, announced);
        client_socket_end(&m.use, false);
        unmake(&m);
    }
}

static unsigned complaints;

static void on_event_log(int severity, const char *text)
{
    if (severity >= EVENT_LOG_WARN) {
        complaints++;
        print_message("%s\n", text);
    }
}

/* libcurl closes the sockets of failed connection attempts without notifying the client, and their
 * descriptors are then reused. This must not leave stale libevent registrations. */
static void connections_that_come_to_nothing_leave_nothing_behind(void **state)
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
        assert_int_equal(asker_ask(f->asker, r)->outcome, CLIENT_TIMEOUT);
        /* If "localhost" also resolves to ::1, that connection attempt is refused. */
        r.timeout_ms = 0;
        (void)snprintf(url, sizeof(url), "http://localhost:%u/close",
                       raw_server_port(f->servers[0]));
        r.url = str_from(url);
        r.body = STR("x");
        assert_int_equal(asker_ask(f->asker, r)->outcome, CLIENT_SENT_UNKNOWN);
    }
    event_set_log_callback(NULL);
    assert_int_equal(complaints, 0);
    for (size_t i = 0; i < ARRAY_SIZE(waiting); i++)
        close(waiting[i]);
    close(full);
}

/* Host names known to the getaddrinfo below, which overrides the C library's for libcurl. TWO
 * resolves to an unreachable address followed by a working one, and ONE to the working one. */
#define TWO "two.example"
#define ONE "one.example"

static bool no_names; /* If true, lookups of ONE fail as in a DNS outage. */

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    int r;

    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name != NULL && strcmp(name, ONE) == 0)
        return no_names ? EAI_AGAIN : real("127.0.0.1", service, hints, ret);
    if (name == NULL || strcmp(name, TWO) != 0)
        return real(name, service, hints, ret);
    r = real("127.0.0.2", service, hints, ret);
    return r != 0 ? r : real("127.0.0.1", service, hints, &(*ret)->ai_next);
}

/* Returns true if a connection attempt to this port on 127.0.0.2 is pending. */
static bool somebody_waits(unsigned port)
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
static void a_dead_address_is_left_for_the_next(void **state)
{
    struct fixture *f = *state;
    unsigned port = raw_server_port(f->servers[0]);
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
    int full = socket(AF_INET, SOCK_STREAM, 0), taken = socket(AF_INET, SOCK_STREAM, 0);
    struct client_request r = {
        .receiver = true, .timeout_ms = 3 * ASKER_PATIENCE_MS, .body = STR("x")};
    char url[64];

    assert_int_equal(bind(full, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(full, 0), 0);
    assert_int_equal(connect(taken, (struct sockaddr *)&at, sizeof(at)), 0);
    (void)snprintf(url, sizeof(url), "http://" TWO ":%u/ok", port);
    r.url = str_from(url);
    f->asker->n = 0;
    asker_send(f->asker, r);
    while (!somebody_waits(port))
        loop_step(f->asker->loop);
    close(full); /* The SYN retransmission one second later is now refused. */
    asker_wait(f->asker, 1);
    assert_string_equal(f->asker->results[0].error, "");
    assert_int_equal(f->asker->results[0].status, 200);
    close(taken);
}

static void a_lost_name_is_reached_where_it_was(void **state)
{
    /* Different settings force a new DNS lookup. */
    static const struct http_config other = {.follow_redirects = true};
    struct fixture *f = *state;
    struct client_request r;
    char url[64];

    no_names = false;
    r = page(f, 0, true, url);
    (void)snprintf(url, sizeof(url), "http://" ONE ":%u/ok", raw_server_port(f->servers[0]));
    r.url = str_from(url);
    assert_int_equal(asker_ask(f->asker, r)->status, 200);
    no_names = true;
    r.http = &other;
    for (int i = 0; i < 2; i++)
        assert_int_equal(asker_ask(f->asker, r)->status, 200);
    r.url = STR("http://" ONE ":1/"); /* No server listens on this port. */
    assert_int_equal(asker_ask(f->asker, r)->outcome, CLIENT_CONNECT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_dead_address_is_left_for_the_next, setup, teardown),
        cmocka_unit_test_setup_teardown(a_lost_name_is_reached_where_it_was, setup, teardown),
        cmocka_unit_test_setup_teardown(what_died_while_idle_costs_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(a_connection_has_one_request_at_a_time, setup, teardown),
        cmocka_unit_test_setup_teardown(a_close_that_was_only_announced_was_before_the_request,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(connections_that_come_to_nothing_leave_nothing_behind,
                                        setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
