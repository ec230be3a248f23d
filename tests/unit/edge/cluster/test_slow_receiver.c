/* Tests a cluster with more due groups than the receiver accepts concurrently. A peer that is
 * waiting for a delivery slot keeps its turn. */
#include "tests/unit/edge/cluster_edges.h"

#define GROUPS 600

static void post_groups(struct cluster_net *net, size_t nodes)
{
    struct buf b;

    buf_init(&b, 0);
    for (int i = 0; i < GROUPS; i++)
        buf_add_fmt(&b,
                    "%s{\"labels\":{\"alertname\":\"A%d\"},\"startsAt\":\"2026-01-01T00:00:00Z\","
                    "\"endsAt\":\"2026-02-01T00:00:00Z\"}",
                    i == 0 ? "[" : ",", i);
    buf_add_char(&b, ']');
    post_everywhere(net, nodes, b.p);
    buf_clear(&b);
}

/* Accepts the notifications that are in flight now, but not those that start when these
 * complete. */
static void accept_open(struct driver *d)
{
    uint64_t ids[100];
    size_t n = driver_open_sends(d);

    assert_true(n <= ARRAY_SIZE(ids));
    for (size_t i = 0; i < n; i++)
        ids[i] = driver_open_send(d, i)->id;
    for (size_t i = 0; i < n; i++)
        driver_deliver(d, ids[i], 200);
}

static void peers_waiting_for_a_slow_receiver_keep_their_turn(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("5m"));

    (void)state;
    cluster_net_start_all(net);
    post_groups(net, 2);
    for (int s = 0; s < 120; s++) {
        /* Each edge owns about 300 groups and delivers eight per second. */
        cluster_net_advance(net, MS_PER_S);
        accept_open(cluster_net_node(net, 0));
        accept_open(cluster_net_node(net, 1));
    }
    assert_int_equal(cluster_net_sends(net), GROUPS);
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_waiting_for_a_slow_receiver_keep_their_turn),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
