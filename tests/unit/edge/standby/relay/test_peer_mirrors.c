/* Tests how an edge gets the mirrors of an unreachable global node from its peer. */
#include "tests/unit/edge/standby_world.h"

#include "edge/core/standby/relay/peer_mirrors.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/mirror_relay.h"

#define DETECTION_MS (15 * MS_PER_S)

static const struct uplink *uplink_at(struct world *w, size_t i)
{
    return edge_uplink((const struct edge *)cluster_net_node(w->net, i)->engine);
}

/* Disconnects edge 0, and makes g1 send edge 1 that many mirrors of about 10 KiB. */
static void publish_to_peer(struct world *w, size_t n)
{
    struct buf b CLEARED = BUF_EMPTY;

    w->g[0].mode = FAKE_DROPS_REQUESTS;
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(
            &b,
            "%c{\"incident\":\"i%zu\",\"origin\":\"g1\",\"epoch\":1,\"ver\":%lu,\"mac\":\"%064d\","
            "\"body\":\"{\\\"title\\\":\\\"%010240d\\\"}\",\"hint\":\"{\\\"next_ms\\\":7}\"}",
            i == 0 ? '[' : ',', i, ++w->g[1].mirrors_upto, 0, 0);
    buf_add_char(&b, ']');
    free(w->g[1].mirrors);
    w->g[1].mirrors = xstrdup(b.p);
}

static void note_time(struct str incident UNUSED, struct str body, int64_t taken_mono_ms, void *ret)
{
    assert_true(str_contains(body, STR("\"next_ms\":7")));
    *(int64_t *)ret = taken_mono_ms;
}

static void a_relayed_mirror_keeps_its_age_and_survives_a_restart(void **state UNUSED)
{
    struct world w;
    int64_t published_ms, taken_ms = 0;

    setup(&w, 2, FEDERATION STANDBY);
    published_ms = cluster_net_node(w.net, 0)->now.mono_ms;
    publish_to_peer(&w, 1);
    run(&w, DETECTION_MS);
    uplink_each_mirror(uplink_at(&w, 0), published_ms + 2 * MS_PER_S, note_time, &taken_ms);
    assert_in_range(taken_ms, published_ms, published_ms + 1500);
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    assert_int_equal(edge_mirrors_newest(relay_cache(uplink_at(&w, 0)), STR("g1")).ver,
                     w.g[1].mirrors_upto);
    teardown(&w);
}

static void a_backlog_arrives_in_limited_responses(void **state UNUSED)
{
    struct world w;
    uint64_t received = 0;

    setup(&w, 2, FEDERATION STANDBY);
    publish_to_peer(&w, 120);
    for (int64_t ms = 0; ms < 2 * DETECTION_MS; ms += 100) {
        run(&w, 100);
        assert_in_range(uplink_mirrors_received(uplink_at(&w, 0)) - received, 0,
                        PEER_MIRRORS_RESPONSE_BYTES / KIB(10) + 1);
        received = uplink_mirrors_received(uplink_at(&w, 0));
    }
    assert_int_equal(received, 120);
    teardown(&w);
}

static void nothing_is_relayed_to_a_connected_edge(void **state UNUSED)
{
    struct world w;

    setup(&w, 2, FEDERATION STANDBY);
    send_mirror_to(&w, 1, "");
    run(&w, DETECTION_MS);
    assert_int_equal(uplink_mirrors_received(uplink_at(&w, 0)), 0);
    teardown(&w);
}

static void nothing_is_relayed_without_the_same_key(void **state UNUSED)
{
    static const char *const keys[][2] = {{SITE_KEY("a"), SITE_KEY("b")}, {"[]", "[]"}};

    for (size_t n = 0; n < ARRAY_SIZE(keys); n++) {
        struct world w;

        setup_keys(&w, 2, FEDERATION STANDBY, keys[n]);
        publish_to_peer(&w, 1);
        run(&w, DETECTION_MS);
        assert_int_equal(uplink_mirrors_received(uplink_at(&w, 1)), 1);
        assert_int_equal(uplink_mirrors_received(uplink_at(&w, 0)), 0);
        teardown(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_relayed_mirror_keeps_its_age_and_survives_a_restart),
        cmocka_unit_test(a_backlog_arrives_in_limited_responses),
        cmocka_unit_test(nothing_is_relayed_to_a_connected_edge),
        cmocka_unit_test(nothing_is_relayed_without_the_same_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
