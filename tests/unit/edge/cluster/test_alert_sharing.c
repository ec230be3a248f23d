/* Tests how edges share the critical alerts that no global node has confirmed. */
#include "tests/unit/edge/senders/sender_site.h"

#define FIRING ""
#define RESOLVED ",\"endsAt\":\"2020-01-01T00:10:00Z\""

static struct cluster_net *setup(void)
{
    struct cluster_net *net = cluster_net_new(2, AM);

    cluster_net_federate(net, SITE);
    cluster_net_start_all(net);
    cluster_net_advance(net, 5 * MS_PER_S);
    return net;
}

static void post(struct cluster_net *net, size_t edge, size_t key, const char *severity,
                 const char *state)
{
    char body[256];

    (void)snprintf(body, sizeof(body),
                   "[{\"labels\":{\"alertname\":\"A\",\"dedup_key\":\"%zu\",\"severity\":\"%s\"},"
                   "\"startsAt\":\"2020-01-01T00:00:00Z\"%s}]",
                   key, severity, state);
    (void)driver_request(cluster_net_node(net, edge), "POST", "/api/v2/alerts", "", body);
    cluster_net_advance(net, 2 * MS_PER_S);
}

static void only_critical_alerts_are_shared(void **state UNUSED)
{
    struct cluster_net *net = setup();

    post(net, 0, 1, "critical", FIRING);
    post(net, 0, 2, "warning", FIRING);
    assert_non_null(firing(cluster_net_node(net, 1), 1));
    assert_null(firing(cluster_net_node(net, 1), 2));
    post(net, 0, 1, "critical", RESOLVED);
    assert_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

static void a_restarted_edge_receives_the_resolve_that_it_missed(void **state UNUSED)
{
    struct cluster_net *net = setup();

    post(net, 0, 1, "critical", FIRING);
    post(net, 1, 1, "critical", FIRING);
    cluster_net_kill(net, 1);
    post(net, 0, 1, "critical", RESOLVED);
    cluster_net_node(net, 1)->boot = "00000000000000bb";
    cluster_net_start(net, 1);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_null(firing(cluster_net_node(net, 0), 1));
    assert_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

static void a_copy_expires_with_its_original(void **state UNUSED)
{
    struct cluster_net *net = setup();

    post(net, 0, 1, "critical", FIRING);
    cluster_net_advance(net, 4 * MS_PER_MIN);
    assert_non_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_advance(net, 2 * MS_PER_MIN);
    assert_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

static void a_copy_outlives_its_edge_by_an_hour(void **state UNUSED)
{
    struct cluster_net *net = setup();

    post(net, 0, 1, "critical", FIRING);
    cluster_net_kill(net, 0);
    cluster_net_advance(net, 59 * MS_PER_MIN);
    assert_non_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_advance(net, 5 * MS_PER_MIN);
    assert_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

static void a_resolve_does_not_end_the_firing_of_another_sender(void **state UNUSED)
{
    struct cluster_net *net = setup();

    (void)driver_request(cluster_net_node(net, 1), "POST", "/api/v2/alerts", "",
                         "[{\"labels\":{\"alertname\":\"A\",\"dedup_key\":\"1\",\"severity\":"
                         "\"critical\"},\"startsAt\":\"2019-01-01T00:00:00Z\"}]");
    post(net, 0, 1, "critical", FIRING);
    cluster_net_advance(net, MS_PER_MIN);
    post(net, 0, 1, "critical", FIRING);
    post(net, 0, 1, "critical", RESOLVED);
    assert_non_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

static void a_copy_does_not_undo_a_resolve_from_before_a_crash(void **state UNUSED)
{
    struct cluster_net *net = setup();

    post(net, 0, 1, "critical", FIRING);
    cluster_net_partition(net, 0, true);
    post(net, 0, 1, "critical", RESOLVED);
    cluster_net_kill(net, 0);
    cluster_net_partition(net, 0, false);
    cluster_net_node(net, 0)->boot = "00000000000000bb";
    cluster_net_start(net, 0);
    cluster_net_advance(net, 20 * MS_PER_S);
    assert_null(firing(cluster_net_node(net, 0), 1));
    assert_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

static void a_copy_without_a_start_time_resolves_with_its_original(void **state UNUSED)
{
    struct cluster_net *net = setup();

    (void)driver_request(cluster_net_node(net, 0), "POST", "/api/v2/alerts", "",
                         "[{\"labels\":{\"alertname\":\"A\",\"dedup_key\":\"1\",\"severity\":"
                         "\"critical\"},\"endsAt\":\"2026-01-01T01:00:00Z\"}]");
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_non_null(firing(cluster_net_node(net, 1), 1));
    post(net, 0, 1, "critical", RESOLVED);
    assert_null(firing(cluster_net_node(net, 1), 1));
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_critical_alerts_are_shared),
        cmocka_unit_test(a_restarted_edge_receives_the_resolve_that_it_missed),
        cmocka_unit_test(a_copy_expires_with_its_original),
        cmocka_unit_test(a_copy_outlives_its_edge_by_an_hour),
        cmocka_unit_test(a_resolve_does_not_end_the_firing_of_another_sender),
        cmocka_unit_test(a_copy_does_not_undo_a_resolve_from_before_a_crash),
        cmocka_unit_test(a_copy_without_a_start_time_resolves_with_its_original),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
