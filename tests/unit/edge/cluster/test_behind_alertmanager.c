/* Tests an edge whose peer position is behind an Alertmanager. The Alertmanager sends each
 * notification unless it does not have the alert. */
#include "tests/unit/edge/cluster_edges.h"

#define T CLUSTER_NET_PEER_TIMEOUT_MS

/* Advances time while keeping the Alertmanager in the cluster. Its name sorts before the edge's. */
static void run_with_alertmanager(struct cluster_net *net, int64_t ms)
{
    for (; ms > 0; ms -= MS_PER_S) {
        cluster_net_introduce(net, 0, "am");
        cluster_net_advance(net, min_i64(ms, MS_PER_S));
    }
}

static struct cluster_net *start_behind_alertmanager(void)
{
    struct cluster_net *net = cluster_net_new(1, CONFIG);

    cluster_net_start_all(net);
    run_with_alertmanager(net, MS_PER_S);
    assert_contains(get_body(net, 0, "/metrics"), "\nalertmanager_peer_position 1\n");
    return net;
}

static int64_t wall_ms(struct cluster_net *net)
{
    return cluster_net_node(net, 0)->now.wall_ms;
}

/* The edge may have missed the gossip about the Alertmanager's notification, so it asks for the
 * Alertmanager's state before it notifies. */
static void edge_asks_the_alertmanager_before_notifying(void **state)
{
    (void)state;
    for (unsigned has_sent = 0; has_sent < 2; has_sent++) {
        struct cluster_net *net = start_behind_alertmanager();

        assert_int_equal(edge_post(cluster_net_node(net, 0), ALERT("Down")), 200);
        run_with_alertmanager(net, T - MS_PER_S - 1);
        assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_gossip_asked_total 0\n");
        run_with_alertmanager(net, 1);
        assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_gossip_asked_total 1\n");
        run_with_alertmanager(net, MS_PER_S - 1);
        assert_int_equal(cluster_net_sends(net), 0);
        if (has_sent)
            gossip_nflog_entry(net, 0, "Down", true, wall_ms(net) - T);
        run_with_alertmanager(net, 1);
        assert_int_equal(cluster_net_sends(net), !has_sent);
        cluster_net_free(net);
    }
}

/* An alert in the same group as ALERT("Down"). */
static const char second_alert[] =
    "[{\"labels\":{\"alertname\":\"Down\",\"instance\":\"a\"},\"startsAt\":"
    "\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}]";

static void post_late_alert(struct cluster_net *net, bool fires)
{
    gossip_nflog_entry(net, 0, "Down", fires, wall_ms(net) - 3 * MS_PER_S);
    assert_int_equal(edge_post(cluster_net_node(net, 0), second_alert), 200);
}

/* The Alertmanager flushes the group in 7 s and every 10 s after that. The edge has just received
 * an old alert of this group, and aligns its flush with the Alertmanager's. */
static void late_alert_follows_the_alertmanager_flush_schedule(void **state)
{
    struct cluster_net *net = start_behind_alertmanager();

    (void)state;
    post_late_alert(net, true);
    run_with_alertmanager(net, 7 * MS_PER_S + T - 1);
    assert_int_equal(cluster_net_sends(net), 0);
    run_with_alertmanager(net, 1);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

static void group_with_no_schedule_to_follow_is_flushed_immediately(void **state)
{
    struct cluster_net *net = start_behind_alertmanager();

    (void)state;
    post_late_alert(net, false);
    run_with_alertmanager(net, T);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
    net = cluster_net_new(1, CONFIG);
    cluster_net_start_all(net);
    post_late_alert(net, true); /* No peer is ahead of the edge in this cluster. */
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

/* Alertmanager also flushes its groups immediately after a reload. */
static void reload_flushes_all_groups_immediately(void **state)
{
    struct cluster_net *net = start_behind_alertmanager();

    (void)state;
    post_late_alert(net, true);
    edge_reconfigure(cluster_net_node(net, 0), CONFIG_WITH("20s"), NULL);
    run_with_alertmanager(net, T);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(edge_asks_the_alertmanager_before_notifying),
        cmocka_unit_test(late_alert_follows_the_alertmanager_flush_schedule),
        cmocka_unit_test(group_with_no_schedule_to_follow_is_flushed_immediately),
        cmocka_unit_test(reload_flushes_all_groups_immediately),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
