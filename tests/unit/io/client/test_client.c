/* Tests the HTTP client against a loopback server that misbehaves on demand. */
#include "common/io/client/client.h"

#include "common/base/now.h"
#include "common/io/sys/loop.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <stdlib.h>

#define RESULTS_MAX 256
#define TEST_TIMEOUT_MS 30000

struct result {
    uint64_t id;
    enum client_outcome outcome;
    bool timed_out, unstarted;
    int status;
    int64_t retry_after_ms, took_ms;
    char body[2048], type[64], error[256];
};

struct fixture {
    struct loop *loop;
    struct raw_server *server;
    struct client *client;
    struct result results[RESULTS_MAX];
    size_t n;
    uint64_t follow_up_id; /* If not 0, on_done sends another request with this ID. */
};

static void send_path(struct fixture *f, uint64_t id, const char *path, struct client_request r)
{
    struct buf url;
    struct err err;

    buf_init(&url, 0);
    if (r.url.n == 0)
        buf_add_fmt(&url, "http://127.0.0.1:%u%s", raw_server_port(f->server), path);
    else
        buf_add_str(&url, r.url);
    r.id = id;
    r.url = buf_str(&url);
    if (r.timeout_ms == 0)
        r.timeout_ms = TEST_TIMEOUT_MS;
    if (client_send(f->client, &r, &err) < 0)
        fail_msg("%s", err.text);
    buf_clear(&url); /* This is safe because client_send copies the request. */
}

static void copy(char *to, size_t size, struct str s)
{
    snprintf(to, size, STR_FMT, STR_ARG(s));
}

static void on_done(const struct client_result *r, void *arg)
{
    struct fixture *f = arg;
    struct result *to = &f->results[f->n++];

    assert_true(f->n <= RESULTS_MAX);
    to->id = r->id;
    to->outcome = r->outcome;
    to->timed_out = r->timed_out;
    to->unstarted = r->unstarted;
    to->status = r->status;
    to->retry_after_ms = r->retry_after_ms;
    to->took_ms = r->took_ms;
    copy(to->body, sizeof(to->body), r->body);
    copy(to->type, sizeof(to->type), r->content_type);
    copy(to->error, sizeof(to->error), str_from(r->error));
    if (f->follow_up_id != 0) {
        uint64_t id = f->follow_up_id;

        f->follow_up_id = 0;
        send_path(f, id, "/ok", (struct client_request){0});
    }
}

static void wait_for(struct fixture *f, size_t n)
{
    int64_t start = loop_enter(f->loop).mono_ms;

    while (f->n < n) {
        loop_step(f->loop);
        assert_true(loop_enter(f->loop).mono_ms - start < TEST_TIMEOUT_MS);
    }
    assert_int_equal(f->n, n);
}

static int start(void **state, const struct client_options *opt)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    struct err err;

    assert_int_equal(loop_new(&f->loop), 0);
    loop_enter(f->loop);
    f->server = raw_server_new(loop_base(f->loop), NULL);
    assert_int_equal(client_new(f->loop, opt, &f->client, &err, on_done, f), 0);
    *state = f;
    return 0;
}

static int setup(void **state)
{
    return start(state, NULL);
}

static int setup_one_connection(void **state)
{
    static const struct client_options opt = {
        .user_agent = "Alertmanager/0.34.0", .queue_connections = 1, .queue_max = 4};

    return start(state, &opt);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    client_free(f->client);
    raw_server_free(f->server);
    loop_free(f->loop);
    free(f);
    return 0;
}

static struct result *send_and_wait(struct fixture *f, const char *path, struct client_request r)
{
    f->n = 0;
    send_path(f, 1, path, r);
    assert_int_equal(f->n, 0); /* client_send must not call on_done directly. */
    wait_for(f, 1);
    assert_int_equal(f->results[0].id, 1);
    return &f->results[0];
}

static void any_response_status_gives_outcome_ok(void **state)
{
    struct fixture *f = *state;
    struct result *r = send_and_wait(f, "/ok", (struct client_request){.body = STR("x")});

    assert_int_equal(r->outcome, CLIENT_OK);
    assert_int_equal(r->status, 200);
    assert_string_equal(r->body, "hello");
    assert_string_equal(r->type, "text/plain");
    assert_string_equal(r->error, "");
    assert_int_equal(r->retry_after_ms, 0);
    r = send_and_wait(f, "/500", (struct client_request){.body = STR("x")});
    assert_int_equal(r->outcome, CLIENT_OK);
    assert_int_equal(r->status, 500);
    assert_string_equal(r->body, "broken");
    r = send_and_wait(f, "/429", (struct client_request){.body = STR("x")});
    assert_int_equal(r->status, 429);
    assert_int_equal(r->retry_after_ms, 7000);
}

static bool reply_with_long_retry_after(struct str request UNUSED, struct buf *reply,
                                        void *arg UNUSED)
{
    buf_add_str(reply, STR("HTTP/1.1 503 Maintenance\r\nRetry-After: 31536000\r\n"
                           "Content-Length: 0\r\n\r\n"));
    return true;
}

static void retry_after_is_capped_at_six_hours(void **state)
{
    struct fixture *f = *state;

    raw_server_answer(f->server, reply_with_long_retry_after, NULL);
    assert_int_equal(send_and_wait(f, "/", (struct client_request){0})->retry_after_ms,
                     MS_PER_DAY / 4);
}

static void request_has_only_the_given_method_headers_and_body(void **state)
{
    static const struct client_header headers[] = {
        {STR_INIT("Content-Type"), STR_INIT("application/json")},
        {STR_INIT("X-Empty"), STR_INIT("")},
    };
    struct fixture *f = *state;
    struct result *r = send_and_wait(
        f, "/head",
        (struct client_request){.headers = headers, .headers_n = 2, .body = STR("{\"a\":1}")});

    assert_non_null(strstr(r->body, "POST /head HTTP/1.1\r\n"));
    assert_non_null(strstr(r->body, "User-Agent: Alertmanager/0.34.0\r\n"));
    assert_non_null(strstr(r->body, "Content-Type: application/json\r\n"));
    assert_non_null(strstr(r->body, "X-Empty:\r\n"));
    assert_non_null(strstr(r->body, "\r\n\r\n{\"a\":1}"));
    assert_null(strstr(r->body, "Expect"));
    r = send_and_wait(f, "/head", (struct client_request){.body = STR("x"), .method = "PUT"});
    assert_non_null(strstr(r->body, "PUT /head HTTP/1.1\r\n"));
    /* Headers of the previous request must not carry over. */
    assert_null(strstr(r->body, "Content-Type"));
    assert_null(strstr(r->body, "X-Empty"));
    r = send_and_wait(f, "/head", (struct client_request){0});
    assert_non_null(strstr(r->body, "GET /head HTTP/1.1\r\n"));
    assert_null(strstr(r->body, "Content-Length"));
    r = send_and_wait(f, "/head", (struct client_request){.method = "DELETE"});
    assert_non_null(strstr(r->body, "DELETE /head HTTP/1.1\r\n"));
    r = send_and_wait(f, "/ok", (struct client_request){.method = "HEAD"});
    assert_int_equal(r->status, 200);
    assert_string_equal(r->body, "");
    r = send_and_wait(f, "/head", (struct client_request){.method = "POST"});
    assert_non_null(strstr(r->body, "Content-Length: 0\r\n"));
    r = send_and_wait(f, "/head", (struct client_request){0});
    assert_non_null(strstr(r->body, "GET /head HTTP/1.1\r\n"));
}

static void proxy_environment_variable_is_ignored(void **state)
{
    struct fixture *f = *state;

    setenv("http_proxy", "http://127.0.0.1:1", 1);
    assert_int_equal(send_and_wait(f, "/ok", (struct client_request){0})->outcome, CLIENT_OK);
    unsetenv("http_proxy");
}

static void connections_are_reused(void **state)
{
    struct fixture *f = *state;
    struct client_stats stats;

    for (int i = 0; i < 50; i++)
        assert_int_equal(
            send_and_wait(f, "/ok", (struct client_request){.body = STR("x")})->outcome, CLIENT_OK);
    assert_int_equal(raw_server_connections(f->server), 1);
    client_stats_get(f->client, &stats);
    assert_int_equal(stats.connections, 1);
    assert_int_equal(stats.accepted, 50);
    assert_int_equal(stats.done[CLIENT_OK], 50);
}

static void unsent_and_possibly_delivered_are_distinguished(void **state)
{
    static const struct {
        const char *path, *url, *method;
        enum client_outcome want;
        int status;
        bool timed_out;
    } cases[] = {
        {NULL, "http://127.0.0.1:1/", "POST", CLIENT_CONNECT, 0, false},
        {NULL, "http://name.invalid/", "POST", CLIENT_CONNECT, 0, false},
        {"/hang", NULL, "POST", CLIENT_SENT_UNKNOWN, 0, true},
        {"/close", NULL, "POST", CLIENT_SENT_UNKNOWN, 0, false},
        {"/partial", NULL, "POST", CLIENT_SENT_UNKNOWN, 200, false},
    };
    struct fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct client_request r = {.url = str_from(cases[i].url),
                                   .method = cases[i].method,
                                   .body = STR("x"),
                                   .timeout_ms = cases[i].timed_out ? 50 : 20000};
        struct result *got = send_and_wait(f, cases[i].path, r);

        assert_int_equal(got->outcome, cases[i].want);
        assert_int_equal(got->status, cases[i].status);
        assert_int_equal(got->timed_out, cases[i].timed_out);
        assert_string_not_equal(got->error, "");
    }
}

static void hung_handshake_times_out_as_unsent(void **state)
{
    struct fixture *f = *state;
    struct client_request r = {.timeout_ms = 50, .body = STR("x")};
    struct result *got;
    char url[64];

    snprintf(url, sizeof(url), "https://127.0.0.1:%u/hang", raw_server_port(f->server));
    /* The plain HTTP server never answers the TLS handshake, because it waits for a complete
     * request line. */
    r.url = str_from(url);
    got = send_and_wait(f, NULL, r);
    assert_int_equal(got->outcome, CLIENT_TIMEOUT);
    assert_true(got->timed_out);
}

static void oversized_response_is_an_error(void **state)
{
    struct fixture *f = *state;
    struct result *r = send_and_wait(f, "/big", (struct client_request){0});

    assert_int_equal(r->outcome, CLIENT_TOO_LARGE);
    assert_int_equal(r->status, 200);
    r = send_and_wait(f, "/big", (struct client_request){.response_bytes_max = KIB(100)});
    assert_int_equal(r->outcome, CLIENT_OK);
    r = send_and_wait(f, "/big", (struct client_request){.response_bytes_max = KIB(100) - 1});
    assert_int_equal(r->outcome, CLIENT_TOO_LARGE);
}

static void post_is_not_retried_automatically(void **state)
{
    struct fixture *f = *state;
    struct result *r;

    assert_int_equal(send_and_wait(f, "/once", (struct client_request){.body = STR("x")})->outcome,
                     CLIENT_OK);
    r = send_and_wait(f, "/once", (struct client_request){.body = STR("x")});
    assert_int_equal(r->outcome, CLIENT_SENT_UNKNOWN);
    assert_int_equal(raw_server_requests(f->server), 2);
    /* Unlike a POST, an idempotent GET is retried automatically. */
    assert_int_equal(send_and_wait(f, "/once", (struct client_request){0})->outcome, CLIENT_OK);
    assert_int_equal(send_and_wait(f, "/once", (struct client_request){0})->outcome, CLIENT_OK);
    assert_int_equal(raw_server_requests(f->server), 5);
}

static void hung_receiver_does_not_delay_other_queues(void **state)
{
    struct client_request r = {.body = STR("x"), .queue = STR("slow"), .timeout_ms = 300};
    struct fixture *f = *state;

    /* One request is in flight and two are queued. The first one times out last, because its end
     * would let a queued request start. */
    for (uint64_t id = 1; id <= 3; id++) {
        r.timeout_ms = id == 1 ? 1000 : 300;
        send_path(f, id, "/hang", r);
    }
    send_path(f, 9, "/ok", (struct client_request){.queue = STR("quick")});
    wait_for(f, 1);
    assert_int_equal(f->results[0].id, 9);
    assert_int_equal(f->results[0].outcome, CLIENT_OK);
    wait_for(f, 4);
    for (size_t i = 1; i < 4; i++) {
        /* The timeout starts at client_send, so it includes the time in the queue. */
        assert_true(f->results[i].timed_out);
        assert_true(f->results[i].took_ms >= 300);
        assert_int_equal(f->results[i].outcome,
                         f->results[i].id == 1 ? CLIENT_SENT_UNKNOWN : CLIENT_TIMEOUT);
    }
    assert_int_equal(raw_server_requests(f->server), 2);
}

/* Time spent waiting for a free connection does not reduce the time that a receiver has to
 * respond. */
static void receiver_timeout_restarts_when_the_request_is_sent(void **state)
{
    struct client_request r = {.body = STR("x"), .receiver = true, .timeout_ms = 100};
    struct fixture *f = *state;

    send_path(f, 1, "/hang", r);
    r.timeout_ms = 1000;
    send_path(f, 2, "/hang", r); /* Request 2 is sent after request 1 times out. */
    wait_for(f, 1);
    r.timeout_ms = 50;
    send_path(f, 3, "/hang", r);
    wait_for(f, 2);
    assert_int_equal(f->results[1].id, 3);
    assert_int_equal(f->results[1].outcome, CLIENT_TIMEOUT);
    assert_true(f->results[1].unstarted);
    wait_for(f, 3);
    assert_int_equal(f->results[2].outcome, CLIENT_SENT_UNKNOWN);
    assert_false(f->results[2].unstarted);
    assert_true(f->results[2].took_ms >= 1100);
}

static int setup_short_patience(void **state)
{
    static const struct client_options opt = {
        .queue_connections = 1, .slow_after_ms = 50, .in_flight_max = 4};

    return start(state, &opt);
}

/* Slow requests stop counting toward the connection limit of their queue. Only two get this
 * exemption, because half of in_flight_max is reserved for responsive servers. */
static void slow_requests_stop_blocking_their_queue(void **state)
{
    struct fixture *f = *state;
    struct client_stats stats;

    send_path(f, 1, "/hang", (struct client_request){0});
    send_path(f, 2, "/hang", (struct client_request){0});
    send_path(f, 3, "/ok", (struct client_request){0});
    wait_for(f, 1);
    assert_int_equal(f->results[0].id, 3);
    send_path(f, 4, "/hang", (struct client_request){0});
    send_path(f, 5, "/ok", (struct client_request){.queue = STR("other")});
    wait_for(f, 2);
    assert_int_equal(f->results[1].id, 5);
    send_path(f, 6, "/ok", (struct client_request){.timeout_ms = 300});
    wait_for(f, 3);
    assert_int_equal(f->results[2].outcome, CLIENT_TIMEOUT);
    assert_true(client_cancel(f->client, 1)); /* Request 4 inherits the exemption. */
    send_path(f, 7, "/ok", (struct client_request){0});
    wait_for(f, 4);
    assert_int_equal(f->results[3].id, 7);
    client_stats_get(f->client, &stats);
    assert_int_equal(stats.in_flight, 2);
}

static bool reply_with_partial_body(struct str request UNUSED, struct buf *reply, void *arg UNUSED)
{
    buf_add_str(reply, STR("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhello"));
    return true;
}

static void stalled_response_body_times_out_early(void **state)
{
    struct fixture *f = *state;
    struct result *r;

    raw_server_answer(f->server, reply_with_partial_body, NULL);
    r = send_and_wait(f, "/", (struct client_request){.body = STR("x"), .receiver = true});
    assert_int_equal(r->outcome, CLIENT_SENT_UNKNOWN);
    assert_int_equal(r->status, 200);
    assert_true(r->took_ms < TEST_TIMEOUT_MS);
    raw_server_answer(f->server, NULL, NULL);
    r = send_and_wait(f, "/ok", (struct client_request){.body = STR("x"), .receiver = true});
    assert_int_equal(r->outcome, CLIENT_OK);
}

static void full_queue_rejects_only_requests_that_must_wait(void **state)
{
    struct client_request r = {.id = 4, .url = STR("http://127.0.0.1:1/"), .timeout_ms = 1000};
    struct client_request slow = {.queue = STR("slow")};
    struct fixture *f = *state;
    struct client_stats stats;
    struct buf url;
    struct err err;

    /* queue_max is 4, so each queue can hold 2 waiting requests. */
    for (uint64_t id = 1; id <= 3; id++)
        send_path(f, id, "/hang", slow);
    buf_init(&url, 0);
    buf_add_fmt(&url, "http://127.0.0.1:%u/hang", raw_server_port(f->server));
    r.url = buf_str(&url);
    r.queue = STR("slow");
    assert_int_equal(client_send(f->client, &r, &err), -ENOSPC);
    buf_clear(&url);
    slow.queue = STR("slow as well");
    for (uint64_t id = 11; id <= 13; id++)
        send_path(f, id, "/hang", slow);
    client_stats_get(f->client, &stats);
    assert_int_equal(stats.queued, 4);
    assert_int_equal(stats.in_flight, 2);
    assert_int_equal(stats.rejected_full, 1);
    send_path(f, 20, "/ok", (struct client_request){0});
    wait_for(f, 1);
    assert_int_equal(f->results[0].id, 20);
}

static int setup_small_queue(void **state)
{
    static const struct client_options opt = {.queue_connections = 1, .queue_bytes_max = KIB(64)};

    return start(state, &opt);
}

static void queued_bytes_are_limited(void **state)
{
    static char body[KIB(20)];
    struct client_request r = {.body = {.p = body, .n = sizeof(body)}};
    struct fixture *f = *state;
    struct client_stats stats;
    struct err err;
    char url[64];

    memset(body, 'x', sizeof(body));
    send_path(f, 1, "/hang", r); /* Request 1 is in flight, so it does not count as queued. */
    send_path(f, 2, "/hang", r);
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/hang", raw_server_port(f->server));
    r.id = 3;
    r.url = str_from(url);
    r.timeout_ms = 1000;
    /* One queue may use only half of queue_bytes_max. */
    assert_int_equal(client_send(f->client, &r, &err), -ENOSPC);
    assert_true(client_cancel(f->client, 2));
    client_stats_get(f->client, &stats);
    assert_int_equal(stats.queued_bytes, 0);
    assert_int_equal(client_send(f->client, &r, &err), 0);
}

static void canceled_request_does_not_call_on_done(void **state)
{
    struct fixture *f = *state;
    struct client_stats stats;

    send_path(f, 1, "/hang", (struct client_request){0});
    send_path(f, 2, "/ok", (struct client_request){0}); /* Queued behind request 1. */
    send_path(f, 3, "/ok", (struct client_request){0});
    while (raw_server_requests(f->server) == 0)
        loop_step(f->loop);
    assert_true(client_cancel(f->client, 2));
    assert_false(client_cancel(f->client, 2));
    assert_true(client_cancel(f->client, 1));
    wait_for(f, 1);
    assert_int_equal(f->results[0].id, 3);
    assert_false(client_cancel(f->client, 3));
    client_stats_get(f->client, &stats);
    assert_int_equal(stats.cancelled, 2);
    assert_int_equal(stats.in_flight + stats.queued, 0);
}

static void on_done_can_send_another_request(void **state)
{
    struct fixture *f = *state;

    f->follow_up_id = 2;
    send_path(f, 1, "/ok", (struct client_request){0});
    wait_for(f, 2);
    assert_int_equal(f->results[1].id, 2);
    assert_int_equal(f->results[1].outcome, CLIENT_OK);
}

static void invalid_requests_are_rejected_immediately(void **state)
{
    static const struct client_header split = {STR_INIT("X"), STR_INIT("a\r\nY: b")};
    static const struct client_header name = {STR_INIT("X Y"), STR_INIT("a")};
    static const struct client_header reserved = {STR_INIT("content-length"), STR_INIT("1")};
    static const struct client_request cases[] = {
        {.url = STR_INIT("ftp://a/"), .timeout_ms = 1},
        {.url = STR_INIT("file:///etc/passwd"), .timeout_ms = 1},
        {.url = STR_INIT("http://"), .timeout_ms = 1},
        {.url = STR_INIT("http://user@/"), .timeout_ms = 1},
        {.url = STR_INIT("http://a/ b"), .timeout_ms = 1},
        {.url = STR_INIT("http://a/\r\nX: y"), .timeout_ms = 1},
        {.url = STR_INIT(""), .timeout_ms = 1},
        {.url = STR_INIT("http://a/"), .timeout_ms = 0},
        {.url = STR_INIT("https://a/"), .timeout_ms = 1, .peer = STR_INIT("spiffe://a/global/g")},
        {.url = STR_INIT("http://a/"), .timeout_ms = 1, .method = "GE T"},
        {.url = STR_INIT("http://a/"), .timeout_ms = 1, .headers = &split, .headers_n = 1},
        {.url = STR_INIT("http://a/"), .timeout_ms = 1, .headers = &name, .headers_n = 1},
        {.url = STR_INIT("http://a/"), .timeout_ms = 1, .headers = &reserved, .headers_n = 1},
    };
    struct client_request twice = {.id = 7, .url = STR("http://127.0.0.1:1/"), .timeout_ms = 1000};
    struct fixture *f = *state;
    struct client_stats stats;
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(client_send(f->client, &cases[i], &err), -EINVAL);
    assert_int_equal(client_send(f->client, &twice, &err), 0);
    assert_int_equal(client_send(f->client, &twice, &err), -EINVAL);
    client_stats_get(f->client, &stats);
    assert_int_equal(stats.accepted, 1);
}

static void freeing_the_client_drops_pending_requests(void **state)
{
    struct fixture *f = *state;
    size_t before;

    for (uint64_t id = 1; id <= 3; id++)
        send_path(f, id, "/hang", (struct client_request){0});
    send_path(f, 4, NULL, (struct client_request){.url = STR("http://name.invalid/")});
    while (raw_server_requests(f->server) == 0)
        loop_step(f->loop);
    /* The name lookup for request 4 may have failed already. The other requests are still
     * pending. */
    before = f->n;
    assert_true(before == 0 || (before == 1 && f->results[0].id == 4));
    client_free(f->client);
    f->client = NULL;
    assert_int_equal(f->n, before);
}

static void many_concurrent_requests_all_complete(void **state)
{
    struct fixture *f = *state;

    for (uint64_t id = 1; id <= 200; id++)
        send_path(f, id, id % 10 == 0 ? "/close" : "/ok",
                  (struct client_request){.body = STR("x")});
    wait_for(f, 200);
    for (size_t i = 0; i < 200; i++)
        assert_int_equal(f->results[i].outcome,
                         f->results[i].id % 10 == 0 ? CLIENT_SENT_UNKNOWN : CLIENT_OK);
    assert_int_equal(raw_server_requests(f->server), 200);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
#define ONE_CONNECTION(f) cmocka_unit_test_setup_teardown(f, setup_one_connection, teardown)
    const struct CMUnitTest tests[] = {
        TEST(any_response_status_gives_outcome_ok),
        TEST(retry_after_is_capped_at_six_hours),
        ONE_CONNECTION(request_has_only_the_given_method_headers_and_body),
        TEST(proxy_environment_variable_is_ignored),
        TEST(connections_are_reused),
        TEST(unsent_and_possibly_delivered_are_distinguished),
        TEST(hung_handshake_times_out_as_unsent),
        TEST(oversized_response_is_an_error),
        ONE_CONNECTION(post_is_not_retried_automatically),
        ONE_CONNECTION(hung_receiver_does_not_delay_other_queues),
        ONE_CONNECTION(receiver_timeout_restarts_when_the_request_is_sent),
        cmocka_unit_test_setup_teardown(slow_requests_stop_blocking_their_queue,
                                        setup_short_patience, teardown),
        cmocka_unit_test_setup_teardown(stalled_response_body_times_out_early, setup_short_patience,
                                        teardown),
        ONE_CONNECTION(full_queue_rejects_only_requests_that_must_wait),
        cmocka_unit_test_setup_teardown(queued_bytes_are_limited, setup_small_queue, teardown),
        ONE_CONNECTION(canceled_request_does_not_call_on_done),
        TEST(on_done_can_send_another_request),
        TEST(invalid_requests_are_rejected_immediately),
        ONE_CONNECTION(freeing_the_client_drops_pending_requests),
        TEST(many_concurrent_requests_all_complete),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
