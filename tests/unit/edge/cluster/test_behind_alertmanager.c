/* Tests an edge whose peer position is behind an Alertmanager. The Alertmanager sends each
 * notification unless it does not have the alert. */
#include "tests/unit/edge/cluster_edges.h"

#define T CLUSTER_NET_PEER_TIMEOUT_MS

/* Advances time while keeping the Alertmanager in the cluster. Its name sorts before the edge's. */
static void pass(struct cluster_net *net, int64_t ms)
{
    for (; ms > 0; ms -= MS_PER_S) {
        cluster_net_introduce(net, 0, "am");
        cluster_net_advance(net, min_i64(ms, MS_PER_S));
    }
}

static struct cluster_net *behind(void)
{
    struct cluster_net *net = cluster_net_new(1, CONFIG);

    cluster_net_start_all(net);
    pass(net, MS_PER_S);
    assert_contains(ask(net, 0, "/metrics"), "\nalertmanager_peer_position 1\n");
    return net;
}

static int64_t wall_ms(struct cluster_net *net)
{
    return cluster_net_node(net, 0)->now.wall_ms;
}

/* The edge may have missed the gossip about the Alertmanager's notification, so it asks for the
 * Alertmanager's state before it notifies. */
static void it_is_asked_before_we_tell(void **state)
{
    (void)state;
    for (unsigned has_sent = 0; has_sent < 2; has_sent++) {
        struct cluster_net *net = behind();

        assert_int_equal(edge_post(cluster_net_node(net, 0), ALERT("Down")), 200);
        pass(net, T - MS_PER_S - 1);
        assert_contains(ask(net, 0, "/metrics"), "\ntocsin_gossip_asked_total 0\n");
        pass(net, 1);
        assert_contains(ask(net, 0, "/metrics"), "\ntocsin_gossip_asked_total 1\n");
        pass(net, MS_PER_S - 1);
        assert_int_equal(cluster_net_sends(net), 0);
        if (has_sent)
            say_sent(net, 0, "Down", true, wall_ms(net) - T);
        pass(net, 1);
        assert_int_equal(cluster_net_sends(net), !has_sent);
        cluster_net_free(net);
    }
}

/* An alert in the same group as ALERT("Down"). */
static const char another[] =
    "[{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"},\"startsAt\":"
    "\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}]";

static void late_alert(struct cluster_net *net, bool fires)
{
    say_sent(net, 0, "Down", fires, wall_ms(net) - 3 * MS_PER_S);
    assert_int_equal(edge_post(cluster_net_node(net, 0), another), 200);
}

/* The Alertmanager flushes the group in 7 s and every 10 s after that. The edge has just received
 * an old alert of this group, and aligns its flush with the Alertmanager's. */
static void what_we_know_late_is_flushed_with_it(void **state)
{
    struct cluster_net *net = behind();

    (void)state;
    late_alert(net, true);
    pass(net, 7 * MS_PER_S + T - 1);
    assert_int_equal(cluster_net_sends(net), 0);
    pass(net, 1);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

static void a_group_that_it_has_no_more_is_flushed_at_once(void **state)
{
    struct cluster_net *net = behind();

    (void)state;
    late_alert(net, false);
    pass(net, T);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
    net = cluster_net_new(1, CONFIG);
    cluster_net_start_all(net);
    late_alert(net, true); /* No peer is ahead of the edge in this cluster. */
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

/* Alertmanager also flushes its groups immediately after a reload. */
static void after_a_reload_all_is_flushed_at_once(void **state)
{
    struct cluster_net *net = behind();

    (void)state;
    late_alert(net, true);
    edge_reconfigure(cluster_net_node(net, 0), CONFIG_WITH("20s"), NULL);
    pass(net, T);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_asked_before_we_tell),
        cmocka_unit_test(what_we_know_late_is_flushed_with_it),
        cmocka_unit_test(a_group_that_it_has_no_more_is_flushed_at_once),
        cmocka_unit_test(after_a_reload_all_is_flushed_at_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
