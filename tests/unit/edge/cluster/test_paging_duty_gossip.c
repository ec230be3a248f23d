/* Tests that the edges of a cluster agree on which of them grants paging duty. Each edge talks to
 * separate fake global nodes, and the test gives these the information that a real node would have
 * about the other edges. */
#include "tests/lib/cluster_net.h"
#include "tests/lib/fake_global.h"
#include "tests/lib/test.h"

#include "common/core/gossip/wire/state_parts.h"

#define AM \
    "route: {receiver: team}\n" \
    "receivers: [{name: team, webhook_configs: [{url: 'http://team.example/hook'}]}]\n"
#define FEDERATION(site) \
    "version: 1\nsite: " site "\nuplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}, {name: g2, url: 'https://g2:9195'}]\n"
#define EDGES 3

struct world {
    struct cluster_net *net;
    struct fake_global g[EDGES][2]; /* Each edge has separate fakes of g1 and g2. */
    bool down[EDGES];
    int64_t now_ms;
    /* Number of grants from each edge to each node, and the time of the last one. */
    size_t echoes[EDGES][2];
    int64_t echoed_ms[EDGES][2];
    char streams[EDGES][2][512];
};

/* Sets the status of the other edges that global node k includes in its heartbeat responses to edge
 * i. */
static void update_streams(struct world *w, size_t i, size_t k)
{
    char *text = w->streams[i][k];
    size_t n = 0;

    for (size_t e = 0; e < EDGES; e++) {
        bool grants = w->echoes[e][k] > 0 && w->now_ms - w->echoed_ms[e][k] < 30 * MS_PER_S;

        if (e != i)
            n += (size_t)snprintf(text + n, sizeof(w->streams[i][k]) - n,
                                  "%s{\"node\":\"e%zu\",\"live\":true,\"holder\":\"%s\","
                                  "\"grants\":%s}",
                                  n == 0 ? "[" : ",", e, w->g[e][k].holder,
                                  grants ? "true" : "false");
    }
    (void)snprintf(text + n, sizeof(w->streams[i][k]) - n, "]");
    w->g[i][k].streams = text;
}

static void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= 100) {
        cluster_net_advance(w->net, 100);
        w->now_ms += 100;
        for (size_t i = 0; i < EDGES; i++) {
            for (size_t k = 0; k < 2; k++)
                update_streams(w, i, k);
            if (!w->down[i])
                fake_globals_serve(w->g[i], 2, cluster_net_node(w->net, i));
            for (size_t k = 0; k < 2; k++) {
                if (w->g[i][k].echoes > w->echoes[i][k])
                    w->echoed_ms[i][k] = w->now_ms;
                w->echoes[i][k] = w->g[i][k].echoes;
            }
        }
    }
}

static void setup(struct world *w, const char *site_of_last)
{
    *w = (struct world){.net = cluster_net_new(EDGES, AM)};
    for (size_t i = 0; i < EDGES; i++) {
        fake_global_init(&w->g[i][0], "g1");
        fake_global_init(&w->g[i][1], "g2");
        cluster_net_federate(w->net, i + 1 == EDGES ? site_of_last : FEDERATION("fra1"));
        cluster_net_start(w->net, i);
    }
    /* After its first start, an edge waits for a full term before it grants duty. */
    run(w, 60 * MS_PER_S);
}

static void teardown(struct world *w)
{
    for (size_t i = 0; i < EDGES; i++) {
        fake_global_clear(&w->g[i][0]);
        fake_global_clear(&w->g[i][1]);
    }
    cluster_net_free(w->net);
}

/* Runs for `ms` and returns a bit mask of the edges that granted duty to `node` in that time.
 * Asserts that no edge granted duty to the other node. */
static unsigned granting_edges(struct world *w, int64_t ms, size_t node)
{
    size_t before[EDGES][2];
    unsigned bits = 0;

    for (size_t i = 0; i < EDGES; i++) {
        for (size_t k = 0; k < 2; k++)
            before[i][k] = w->g[i][k].echoes;
    }
    run(w, ms);
    for (size_t i = 0; i < EDGES; i++) {
        if (w->g[i][node].echoes > before[i][node])
            bits |= 1U << i;
        assert_int_equal(w->g[i][1 - node].echoes, before[i][1 - node]);
    }
    return bits;
}

static void kill_edge(struct world *w, size_t i)
{
    cluster_net_kill(w->net, i);
    w->down[i] = true;
}

static void one_edge_grants_and_the_next_takes_over(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 0), 1);
    for (size_t i = 0; i < EDGES; i++)
        assert_string_equal(w.g[i][1].holder, "g1"); /* Every edge knows which node holds duty. */
    kill_edge(&w, 0);
    /* e1 takes over before the term ends. */
    assert_int_equal(granting_edges(&w, 10 * MS_PER_S, 0) & 2, 2);
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 0), 2);
    cluster_net_start(w.net, 0);
    w.down[0] = false;
    run(&w, 30 * MS_PER_S);
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 0), 1);
    teardown(&w);
}

/* Only e0 loses its connection to the global nodes. The other edges still reach them. */
static void next_edge_grants_if_the_first_reaches_no_global_node(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    w.g[0][0].mode = w.g[0][1].mode = FAKE_DROPS_REQUESTS;
    assert_int_equal(granting_edges(&w, 20 * MS_PER_S, 0) & 2, 2);
    assert_int_equal(granting_edges(&w, 60 * MS_PER_S, 0), 2);
    w.g[0][1].mode = FAKE_HEALTHY; /* e0 reaches g2 again, but g1 keeps duty. */
    assert_int_equal(granting_edges(&w, 60 * MS_PER_S, 0), 2);
    w.g[0][0].mode = FAKE_HEALTHY;
    run(&w, 10 * MS_PER_S);
    assert_int_equal(granting_edges(&w, 60 * MS_PER_S, 0), 1);
    teardown(&w);
}

static void edges_of_different_sites_grant_independently(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("ams1"));
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 0), 1 | 4);
    teardown(&w);
}

static void partitioned_edges_both_grant_and_then_converge(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    cluster_net_partition(w.net, 0, true);
    w.g[1][0].mode = w.g[2][0].mode = FAKE_DROPS_REQUESTS; /* e1 and e2 reach only g2. */
    run(&w, 90 * MS_PER_S);
    assert_true(w.g[0][0].echoes > 0 && w.g[1][1].echoes > 0);
    cluster_net_partition(w.net, 0, false);
    run(&w, 30 * MS_PER_S);
    assert_int_equal(granting_edges(&w, 60 * MS_PER_S, 0), 1);
    assert_non_null(
        strstr(edge_call_api(cluster_net_node(w.net, 0), "GET", "/metrics", "", "")->body.p,
               "\ntocsin_uplink_duty_splits_total 1\n"));
    teardown(&w);
}

/* e0 does not gossip, like an edge that has no cluster. e1 and e2 still gossip with each other. */
static void edge_that_does_not_gossip_is_followed(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    cluster_net_partition(w.net, 0, true);
    w.g[1][0].mode = w.g[2][0].mode = FAKE_DROPS_REQUESTS; /* e1 and e2 reach only g2. */
    run(&w, 90 * MS_PER_S);
    assert_true(w.g[0][0].echoes > 0 && w.g[1][1].echoes > 0);
    w.g[1][0].mode = w.g[2][0].mode = FAKE_HEALTHY;
    run(&w, 90 * MS_PER_S);
    assert_int_equal(granting_edges(&w, 120 * MS_PER_S, 0) & 3, 3);
    teardown(&w);
}

static void announce_grant(struct world *w, struct str peer, uint64_t seq, struct str edge)
{
    struct buf data, part;

    buf_init(&data, 0);
    pb_put_bytes(&data, 1, peer);
    pb_put_u64(&data, 2, seq);
    pb_put_bytes(&data, 3, STR("fra1"));
    pb_put_bytes(&data, 4, STR("main"));
    pb_put_bytes(&data, 5, edge);
    pb_put_bytes(&data, 6, STR("g1"));
    pb_put_u64(&data, 7, 30000);
    pb_put_u64(&data, 8, 1);
    buf_init(&part, 0);
    part_add(&part, STR(PART_DUTY), buf_str(&data));
    for (size_t k = 0; k < EDGES; k++)
        cluster_net_inject_message(w->net, k, buf_str(&part));
    buf_clear(&part);
    buf_clear(&data);
}

/* An edge announces grants that the global node never receives. The other edges must not rely on
 * it. */
static void unconfirmed_announcement_does_not_block_granting(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    for (unsigned i = 0; i < 20; i++) {
        announce_grant(&w, STR("e2"), UINT64_MAX - 100 + i, STR("a0"));
        if (i >= 2)
            assert_int_equal(granting_edges(&w, 10 * MS_PER_S, 0) & 1, 1);
        else
            run(&w, 10 * MS_PER_S);
    }
    teardown(&w);
}

/* An edge derives its sequence numbers from its start time. The clock of e0's previous process was
 * one hour ahead, so its current numbers are lower. */
static void messages_are_accepted_after_the_sender_clock_went_back(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    announce_grant(&w, STR("e0"), (uint64_t)(DRIVER_WALL_START + MS_PER_H) << 20, STR("e0"));
    run(&w, 60 * MS_PER_S);
    assert_int_equal(granting_edges(&w, 60 * MS_PER_S, 0), 1);
    teardown(&w);
}

static void malformed_duty_messages_are_ignored(void **state)
{
    static const char *const malformed[] = {"", "\x0a",
                                            "\x2a\x02"
                                            "e0",
                                            "\x2a\x02"
                                            "E0\x32\x02"
                                            "g1",
                                            "\x2a\x02"
                                            "e0\x32\x02"
                                            "g9\x38\xff\xff\xff\xff\x0f"};
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    for (size_t i = 0; i < ARRAY_SIZE(malformed); i++) {
        struct buf part;

        buf_init(&part, 0);
        part_add(&part, STR(PART_DUTY), str_from(malformed[i]));
        cluster_net_inject_message(w.net, 0, buf_str(&part));
        buf_clear(&part);
    }
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 0), 1);
    teardown(&w);
}

/* Makes g1 reject the rows of the first n edges while it still answers heartbeats, and posts a
 * critical alert to every edge. */
static void reject_rows(struct world *w, size_t n)
{
    for (size_t i = 0; i < EDGES; i++) {
        w->g[i][0].mode = i < n ? FAKE_FULL : FAKE_HEALTHY;
        assert_int_equal(
            edge_post(cluster_net_node(w->net, i),
                      "[{\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\"}}]"),
            200);
    }
}

static bool has_alarm(struct world *w, size_t i)
{
    struct driver *d = cluster_net_node(w->net, i);
    uint64_t id = driver_request(d, "GET", "/api/v2/alerts", "", "");

    driver_more(d, id);
    return strstr(driver_reply(d, id)->body.p, "TocsinUplinkDown") != NULL;
}

static void duty_leaves_a_node_that_rejects_rows(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    reject_rows(&w, EDGES);
    run(&w, 110 * MS_PER_S);
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 1), 1);
    for (size_t i = 0; i < EDGES; i++)
        assert_false(has_alarm(&w, i));
    teardown(&w);
}

static void duty_stays_if_the_node_accepts_the_rows_of_another_edge(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FEDERATION("fra1"));
    reject_rows(&w, 1);
    (void)granting_edges(&w, 110 * MS_PER_S, 0); /* This call asserts that g2 never gets a grant. */
    assert_int_equal(granting_edges(&w, 30 * MS_PER_S, 0), 2);
    /* e0 raises the alarm, because an alert that only e0 receives would not be paged. */
    assert_true(has_alarm(&w, 0));
    assert_false(has_alarm(&w, 1));
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_edge_grants_and_the_next_takes_over),
        cmocka_unit_test(next_edge_grants_if_the_first_reaches_no_global_node),
        cmocka_unit_test(edges_of_different_sites_grant_independently),
        cmocka_unit_test(partitioned_edges_both_grant_and_then_converge),
        cmocka_unit_test(edge_that_does_not_gossip_is_followed),
        cmocka_unit_test(unconfirmed_announcement_does_not_block_granting),
        cmocka_unit_test(messages_are_accepted_after_the_sender_clock_went_back),
        cmocka_unit_test(malformed_duty_messages_are_ignored),
        cmocka_unit_test(duty_leaves_a_node_that_rejects_rows),
        cmocka_unit_test(duty_stays_if_the_node_accepts_the_rows_of_another_edge),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
