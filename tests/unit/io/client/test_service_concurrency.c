/* Tests the limit on concurrent requests to a service. All requests end at a proxy on loopback. */
#include "common/core/schema/http_config.h"
#include "tests/lib/raw_server.h"
#include "tests/lib/test.h"
#include "tests/lib/test_client.h"

static bool reject_tunnel(struct str request UNUSED, struct buf *reply, void *arg UNUSED)
{
    buf_add_str(reply, STR("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"));
    return true;
}

/* Sends one request for each of five receivers, and returns how many start immediately. */
static size_t concurrent_requests(const char *url)
{
    static const char *const receivers[] = {"ann", "bob", "eve", "kim", "lee"};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct test_client *client = test_client_new(NULL);
    struct raw_server *proxy = raw_server_new(loop_base(client->loop), NULL);
    const struct http_config http = {
        .proxy.url = arena_fmt(a, "http://127.0.0.1:%u", raw_server_port(proxy))};
    struct client_stats stats;

    raw_server_answer(proxy, reject_tunnel, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(receivers); i++)
        test_client_send(client, (struct client_request){.url = str_from(url),
                                                         .queue = str_from(receivers[i]),
                                                         .receiver = true,
                                                         .http = &http});
    test_client_stats(client, &stats);
    test_client_wait(client, ARRAY_SIZE(receivers));
    assert_int_equal(raw_server_requests(proxy), ARRAY_SIZE(receivers));
    raw_server_free(proxy);
    test_client_free(client);
    return stats.in_flight;
}

static void all_receivers_share_two_requests_to_pushover(void **state)
{
    (void)state;
    assert_int_equal(concurrent_requests("https://api.pushover.net/1/messages.json"), 2);
    assert_int_equal(concurrent_requests("https://push.example/1/messages.json"), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_receivers_share_two_requests_to_pushover),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
