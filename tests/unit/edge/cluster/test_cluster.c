/* Tests cluster membership, the detection of missing peers and the handling of unknown gossip
 * messages. */
#include "tests/unit/edge/cluster_edges.h"

#include "common/core/gossip/wire/state_parts.h"

/* ---- Membership ---- */

static void peers_find_each_other_and_settle(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    for (size_t i = 0; i < 3; i++)
        cluster_net_start(net, i);
    cluster_net_advance(net, MS_PER_S);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(edge_call_api(cluster_net_node(net, i), "GET", "/-/ready", "", "")->status,
                         503);
        assert_contains(get_body(net, i, "/api/v2/status"), "\"status\":\"settling\"");
    }
    cluster_net_advance(net, 11 * MS_PER_S);
    for (size_t i = 0; i < 3; i++) {
        const char *status = get_body(net, i, "/api/v2/status");

        assert_contains(status, "\"status\":\"ready\"");
        /* The expected number of peers is unknown without a federation file. */
        assert_lacks(status, "peersExpected");
        assert_contains(status, "{\"address\":\"10.0.0.1:9094\",\"name\":\"e0\"},"
                                "{\"address\":\"10.0.0.2:9094\",\"name\":\"e1\"},"
                                "{\"address\":\"10.0.0.3:9094\",\"name\":\"e2\"}");
        assert_int_equal(edge_call_api(cluster_net_node(net, i), "GET", "/-/ready", "", "")->status,
                         200);
        assert_contains(get_body(net, i, "/metrics"), "\nalertmanager_cluster_members 3\n");
    }
    assert_contains(get_body(net, 2, "/metrics"), "\nalertmanager_peer_position 2\n");
    cluster_net_free(net);
}

static void notifications_wait_until_the_cluster_has_settled(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start(net, 0);
    cluster_net_start(net, 1);
    post_everywhere(net, 2, ALERT("Down"));
    cluster_net_advance(net, 9 * MS_PER_S);
    assert_int_equal(cluster_net_sends(net), 0);
    cluster_net_advance(net, 3 * MS_PER_S);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

static int ready_status(struct cluster_net *net, size_t i)
{
    return edge_call_api(cluster_net_node(net, i), "GET", "/-/ready", "", "")->status;
}

/* The peer name resolves only to ready edges, as with a headless service in Kubernetes. */
static void peers_find_each_other_if_dns_lists_only_ready_nodes(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_resolve_ready_only(net);
    for (size_t i = 0; i < 3; i++)
        cluster_net_start(net, i);
    post_everywhere(net, 3, ALERT("Down"));
    assert_int_equal(ready_status(net, 0), 503);
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(ready_status(net, 0), 200);
    assert_contains(get_body(net, 0, "/api/v2/status"), "\"status\":\"settling\"");
    cluster_net_advance(net, 19 * MS_PER_S);
    assert_contains(get_body(net, 0, "/api/v2/status"), "\"status\":\"ready\"");
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

/* e0 has no configured peers, but e1 is configured with e0. After a restart, e0 waits for e1 to
 * reconnect, because e1 knows which notifications were sent in the meantime. */
static void edge_without_configured_peers_waits_for_former_peers(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_set_no_peers(net, 0);
    cluster_net_start(net, 0);
    /* e0 has never had a peer, so it is ready immediately. */
    assert_int_equal(ready_status(net, 0), 200);
    cluster_net_start(net, 1);
    cluster_net_advance(net, 12 * MS_PER_S);
    cluster_net_kill(net, 0);
    cluster_net_advance(net, 20 * MS_PER_S);
    assert_int_equal(edge_post(cluster_net_node(net, 1), ALERT("Down")), 200);
    cluster_net_advance(net, 5 * MS_PER_S);
    assert_int_equal(cluster_net_sends(net), 1);
    driver_deliver(cluster_net_node(net, 1), driver_open_send(cluster_net_node(net, 1), 0)->id,
                   200);
    cluster_net_start(net, 0);
    assert_int_equal(ready_status(net, 0), 503);
    assert_int_equal(edge_post(cluster_net_node(net, 0), ALERT("Down")), 200);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(ready_status(net, 0), 200);
    assert_int_equal(cluster_net_sends(net), 1);

    cluster_net_kill(net, 1);
    cluster_net_kill(net, 0);
    /* e0 is alone from here on, and it remembers this for its next start. */
    cluster_net_start(net, 0);
    assert_int_equal(ready_status(net, 0), 503);
    cluster_net_advance(net, 12 * MS_PER_S);
    assert_int_equal(ready_status(net, 0), 200);
    cluster_net_kill(net, 0);
    cluster_net_start(net, 0);
    assert_int_equal(ready_status(net, 0), 200);
    cluster_net_free(net);
}

/* e0 restarts before e1 notices that it was down, so e1 does not try to reconnect. */
static void edge_without_configured_peers_rejoins_after_a_quick_restart(void **state)
{
    static const char *const alerts[] = {ALERT("A"), ALERT("B"), ALERT("C"), ALERT("D")};
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_set_no_peers(net, 0);
    cluster_net_start(net, 0);
    cluster_net_start(net, 1);
    /* Time the restart so that no periodic state exchange happens during the rest of the test. */
    cluster_net_advance(net, 25 * MS_PER_S);
    cluster_net_kill(net, 0);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_start(net, 0);
    cluster_net_advance(net, 12 * MS_PER_S);
    assert_int_equal(ready_status(net, 0), 200);
    for (size_t i = 0; i < ARRAY_SIZE(alerts); i++)
        post_everywhere(net, 2, alerts[i]);
    cluster_net_advance(net, 5 * MS_PER_S);
    assert_int_equal(cluster_net_sends(net), ARRAY_SIZE(alerts));
    cluster_net_free(net);
}

static void leaving_peer_is_removed_immediately(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_stop(net, 0);
    assert_false(cluster_net_left(net, 0));
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_true(cluster_net_left(net, 0));
    for (size_t i = 1; i < 3; i++)
        assert_lacks(get_body(net, i, "/api/v2/status"), "\"name\":\"e0\"");
    assert_contains(get_body(net, 1, "/metrics"), "\nalertmanager_peer_position 0\n");
    cluster_net_free(net);
}

/* ---- Expected peers ---- */

#define FEDERATION(n) \
    "version: 1\nsite: fra1\nuplink: {trust_domain: example.org, tls: {cert_file: e.pem, " \
    "key_file: e.key, ca_file: ca.pem}, globals: [{name: g1, url: 'https://g1:9195'}]}\n" \
    "peers: {expected: " n "}\n"

static void assert_ready(struct cluster_net *net, size_t i, int status, const char *body)
{
    const struct driver_reply *r =
        edge_call_api(cluster_net_node(net, i), "GET", "/-/ready", "", "");

    assert_string_equal(r->body.p, body);
    assert_int_equal(r->status, status);
}

static bool has_alarm(struct cluster_net *net, size_t i)
{
    return strstr(
               edge_call_api(cluster_net_node(net, i), "GET", "/api/v2/alerts", "active=true", "")
                   ->body.p,
               "\"TocsinPeersMissing\"") != NULL;
}

static void wait_for_expected_peers_has_a_timeout(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_federate(net, FEDERATION("3"));
    cluster_net_start(net, 0);
    cluster_net_start(net, 1);
    cluster_net_advance(net, 59 * MS_PER_S);
    assert_ready(net, 0, 503,
                 "waiting for the cluster to settle: 2 of 3 expected edges are in the cluster\n");
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_ready(net, 0, 200, "OK, degraded: 2 of 3 expected edges are in the cluster\n");
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_cluster_peers_expected 3\n");
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_cluster_peers_missing 1\n");
    assert_contains(get_body(net, 0, "/api/v2/status"), "\"peersExpected\":3,\"peersMissing\":1,");
    cluster_net_start(net, 2);
    /* All peers are present, so the new edge does not wait for the timeout. */
    cluster_net_advance(net, 12 * MS_PER_S);
    for (size_t i = 0; i < 3; i++)
        assert_ready(net, i, 200, "OK");
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_cluster_peers_missing 0\n");
    cluster_net_free(net);
}

static void missing_peer_raises_an_alarm_until_it_returns(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_federate(net, FEDERATION("3"));
    cluster_net_start_all(net);
    cluster_net_advance(net, 3 * MS_PER_MIN);
    assert_false(has_alarm(net, 0));
    cluster_net_kill(net, 2); /* A short restart must not raise the alarm. */
    cluster_net_advance(net, 100 * MS_PER_S);
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_cluster_peers_missing 1\n");
    cluster_net_start(net, 2);
    cluster_net_advance(net, 110 * MS_PER_S);
    for (size_t i = 0; i < 3; i++)
        assert_false(has_alarm(net, i));
    cluster_net_kill(net, 2);
    cluster_net_advance(net, 115 * MS_PER_S);
    assert_false(has_alarm(net, 0));
    /* The alarm is due by now, because the failure was detected within seconds. */
    cluster_net_advance(net, 25 * MS_PER_S);
    for (size_t i = 0; i < 2; i++) {
        assert_true(has_alarm(net, i));
        assert_ready(net, i, 200, "OK, degraded: 2 of 3 expected edges are in the cluster\n");
    }
    assert_contains(
        get_body(net, 1, "/api/v2/alerts"),
        "\"summary\":\"The cluster is missing 1 of the 3 edges expected at this site, which "
        "reduces redundancy. Check that all edges are running and can reach each other.\"");
    assert_contains(get_body(net, 1, "/api/v2/alerts"),
                    "\"labels\":{\"alertname\":\"TocsinPeersMissing\","
                    "\"severity\":\"warning\",\"site\":\"fra1\"}");
    cluster_net_kill(net, 1);
    cluster_net_advance(net, MS_PER_MIN);
    assert_contains(get_body(net, 0, "/api/v2/alerts"),
                    "\"summary\":\"The cluster is missing 2 of the 3 edges");
    cluster_net_start(net, 1);
    cluster_net_start(net, 2);
    cluster_net_advance(net, 12 * MS_PER_S);
    for (size_t i = 0; i < 3; i++)
        assert_false(has_alarm(net, i));
    cluster_net_free(net);
}

/* Accepts all in-flight notifications and returns how many of them were for TocsinPeersMissing. */
static size_t accept_and_count_alarms(struct cluster_net *net, size_t n)
{
    size_t found = 0;

    for (size_t i = 0; i < n; i++) {
        struct driver *d = cluster_net_node(net, i);

        for (size_t k = 0; k < d->sends.n; k++) {
            const struct driver_send *s = &d->sends.v[k];

            if (s->done || s->way != SEND_RECEIVER)
                continue;
            found += strstr(s->body.p, "\"TocsinPeersMissing\"") != NULL;
            driver_deliver(d, s->id, 200);
        }
    }
    return found;
}

static void missing_peer_alarm_is_notified_once_per_cluster(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);
    size_t sent = 0;

    (void)state;
    cluster_net_federate(net, FEDERATION("3"));
    cluster_net_start_all(net);
    cluster_net_kill(net, 2);
    for (unsigned s = 0; s < 10 * 60; s++) { /* Run for many group intervals. */
        cluster_net_advance(net, MS_PER_S);
        sent += accept_and_count_alarms(net, 2);
    }
    assert_int_equal(sent, 1);
    cluster_net_start(net, 2);
    for (unsigned s = 0; s < 10 * 60; s++) {
        cluster_net_advance(net, MS_PER_S);
        sent += accept_and_count_alarms(net, 3);
    }
    assert_int_equal(sent, 2); /* The second notification is the resolved one. */
    cluster_net_free(net);
}

static void count_peer_logs(const struct log_record *r, void *arg)
{
    size_t *n = arg; /* n[0] counts "missing" log lines, and n[1] counts "all here" lines. */

    n[0] += strcmp(r->msg, "some expected edges are missing from the cluster") == 0;
    n[1] += strcmp(r->msg, "all expected edges are in the cluster") == 0;
}

static void only_lasting_peer_changes_are_logged(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    size_t logged[2] = {0};

    (void)state;
    cluster_net_federate(net, FEDERATION("2"));
    cluster_net_start(net, 0);
    cluster_net_node(net, 0)->on_log = count_peer_logs;
    cluster_net_node(net, 0)->log_arg = logged;
    cluster_net_start(net, 1);
    cluster_net_advance(net, MS_PER_MIN);
    cluster_net_kill(net, 1);
    /* The peer is detected as missing, but not for long enough to be logged. */
    cluster_net_advance(net, 20 * MS_PER_S);
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_cluster_peers_missing 1\n");
    cluster_net_start(net, 1);
    cluster_net_advance(net, 2 * MS_PER_MIN);
    assert_int_equal(logged[0] + logged[1], 0);
    cluster_net_kill(net, 1);
    cluster_net_advance(net, MS_PER_MIN);
    cluster_net_start(net, 1);
    cluster_net_advance(net, 20 * MS_PER_S);
    assert_int_equal(logged[0], 1);
    assert_int_equal(logged[1], 0);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(logged[0], 1);
    assert_int_equal(logged[1], 1);
    cluster_net_free(net);
}

/* ---- Unknown and malformed messages ---- */

static void unknown_and_malformed_messages_are_ignored(void **state)
{
    struct cluster_net *net = cluster_net_new(1, CONFIG);
    struct buf b;

    (void)state;
    cluster_net_start_all(net);
    buf_init(&b, 0);
    part_add(&b, STR("tocsin/other"), STR("data"));
    cluster_net_inject_message(net, 0, buf_str(&b));
    buf_reset(&b);
    part_add(&b, STR(PART_SILENCES), STR("\x7fjunk"));
    cluster_net_inject_message(net, 0, buf_str(&b));
    cluster_net_inject_message(net, 0, STR("\xff"));
    buf_clear(&b);
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_gossip_unknown_parts_total 1\n");
    assert_contains(get_body(net, 0, "/metrics"), "\ntocsin_gossip_bad_parts_total 1\n");
    assert_contains(get_body(net, 0, "/metrics"),
                    "\ntocsin_gossip_records_total{channel=\"sil\",result=\"invalid\"} 1\n");
    assert_string_equal(get_body(net, 0, "/api/v2/silences"), "[]\n");
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_find_each_other_and_settle),
        cmocka_unit_test(notifications_wait_until_the_cluster_has_settled),
        cmocka_unit_test(peers_find_each_other_if_dns_lists_only_ready_nodes),
        cmocka_unit_test(edge_without_configured_peers_waits_for_former_peers),
        cmocka_unit_test(edge_without_configured_peers_rejoins_after_a_quick_restart),
        cmocka_unit_test(leaving_peer_is_removed_immediately),
        cmocka_unit_test(wait_for_expected_peers_has_a_timeout),
        cmocka_unit_test(missing_peer_raises_an_alarm_until_it_returns),
        cmocka_unit_test(missing_peer_alarm_is_notified_once_per_cluster),
        cmocka_unit_test(only_lasting_peer_changes_are_logged),
        cmocka_unit_test(unknown_and_malformed_messages_are_ignored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
