/* Tests how the edges of a cluster take turns, so that only one of them notifies an alert that all
 * of them have received. */
#include "tests/unit/edge/cluster_edges.h"

#include "common/core/notify/peer_turns.h"

static void post_groups_everywhere(struct cluster_net *net, size_t n, int groups)
{
    struct buf body;

    buf_init(&body, 0);
    for (int i = 0; i < groups; i++)
        buf_add_fmt(&body,
                    "%s{\"labels\":{\"alertname\":\"Down%d\"},\"startsAt\":"
                    "\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}",
                    i == 0 ? "[" : ",", i);
    buf_add_char(&body, ']');
    post_everywhere(net, n, body.p);
    buf_clear(&body);
}

static bool turns_follow_names(size_t n, uint64_t group)
{
    for (size_t i = 1; i < n; i++) {
        char names[2][8];

        (void)snprintf(names[0], sizeof(names[0]), "e%zu", i - 1);
        (void)snprintf(names[1], sizeof(names[1]), "e%zu", i);
        if (turns_weight(str_from(names[0]), group) < turns_weight(str_from(names[1]), group))
            return false;
    }
    return true;
}

/* Returns a number N such that n edges take their turns for the alert DownN in the order e0, e1 and
 * so on. */
static unsigned number_for(size_t n)
{
    unsigned i = 0;
    char key[64];

    do
        (void)snprintf(key, sizeof(key), "{}:{alertname=\"Down%u\"}", ++i);
    while (!turns_follow_names(n, turns_group(str_from(key), STR("team"))));
    return i;
}

static const char *alert_until(size_t n, const char *ends)
{
    static char body[256];

    (void)snprintf(body, sizeof(body),
                   "[{\"labels\":{\"alertname\":\"Down%u\"},\"startsAt\":"
                   "\"2026-01-01T00:00:00Z\",\"endsAt\":\"%s\"}]",
                   number_for(n), ends);
    return body;
}

static const char *alert_for(size_t n)
{
    return alert_until(n, "2026-02-01T00:00:00Z");
}

static const char *resolved_for(size_t n)
{
    return alert_until(n, "2026-01-01T00:00:01Z");
}

/* Accepts all in-flight notifications of the first n edges. */
static void accept_all(struct cluster_net *net, size_t n)
{
    for (size_t i = 0; i < n; i++)
        while (driver_open_sends(cluster_net_node(net, i)) > 0)
            driver_deliver(cluster_net_node(net, i),
                           driver_open_send(cluster_net_node(net, i), 0)->id, 200);
}

static size_t open_sends(struct cluster_net *net, size_t n)
{
    size_t sum = 0;

    for (size_t i = 0; i < n; i++)
        sum += driver_open_sends(cluster_net_node(net, i));
    return sum;
}

static void only_one_edge_notifies(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 3, alert_for(3));
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 1);
    accept_all(net, 3);
    cluster_net_advance(net, 5 * MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

/* The name of the joining Alertmanager sorts between e0 and e1. Groups of both owners become due
 * while only one of the edges knows that it has joined. */
static void joining_alertmanager_causes_no_duplicate(void **state)
{
    (void)state;
    for (size_t knows = 0; knows < 2; knows++) {
        struct cluster_net *net = cluster_net_new(2, CONFIG);

        cluster_net_start_all(net);
        cluster_net_hold(net, knows, "e0-am");
        post_groups_everywhere(net, 2, 100);
        cluster_net_advance(net, 900);
        cluster_net_introduce(net, knows, "e0-am");
        assert_contains(get_body(net, knows, "/metrics"), "\nalertmanager_cluster_members 3\n");
        assert_contains(get_body(net, 1 - knows, "/metrics"), "\nalertmanager_cluster_members 2\n");
        cluster_net_advance(net, 200);
        accept_all(net, 2); /* Only a few notifications per receiver are in flight at a time. */
        assert_int_equal(cluster_net_sends(net), 100);
        cluster_net_hold(net, knows, NULL);
        cluster_net_advance(net, MS_PER_MIN);
        assert_int_equal(cluster_net_sends(net), 100);
        cluster_net_free(net);
    }
}

/* The owner does not have the alert, and the other two edges start waiting at different times. They
 * wait longer while an Alertmanager is in the cluster, so both waits have expired when it
 * leaves. */
static void leaving_alertmanager_causes_no_duplicate(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    assert_int_equal(edge_post(cluster_net_node(net, 2), alert_for(3)), 200);
    cluster_net_advance(net, CLUSTER_NET_PEER_TIMEOUT_MS);
    assert_int_equal(edge_post(cluster_net_node(net, 1), alert_for(3)), 200);
    cluster_net_advance(net, CLUSTER_NET_PEER_TIMEOUT_MS - 2 * MS_PER_S);
    for (size_t i = 0; i < 3; i++)
        cluster_net_introduce(net, i, "e0-am");
    cluster_net_advance(net, 3 * MS_PER_S);
    assert_contains(get_body(net, 1, "/metrics"), "\nalertmanager_cluster_members 4\n");
    assert_int_equal(cluster_net_sends(net), 0);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_contains(get_body(net, 1, "/metrics"), "\nalertmanager_cluster_members 3\n");
    assert_int_equal(cluster_net_sends(net), 1);
    cluster_net_free(net);
}

static void respond(struct cluster_net *net, size_t i, int status)
{
    struct driver *d = cluster_net_node(net, i);

    assert_int_equal(driver_open_sends(d), 1);
    driver_deliver(d, driver_open_send(d, 0)->id, status);
}

static void next_peer_waits_longer_for_an_owner_that_is_sending(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("5m"));

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, MS_PER_S);
    /* The receiver never responds to this request. */
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 1);
    cluster_net_advance(net, 2 * CLUSTER_NET_PEER_TIMEOUT_MS - MS_PER_S - 1);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 1)), 0);
    cluster_net_advance(net, 1 + 2 * CLUSTER_NET_DELAY_MS);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 1)), 1);
    assert_contains(get_body(net, 1, "/metrics"),
                    "\ntocsin_notifications_possible_duplicates_total{cause=\"peer_slow\"} 1\n");
    cluster_net_free(net);
}

static void next_peer_waits_one_timeout_for_a_silent_owner(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    /* The owner e0 does not receive the alert. */
    assert_int_equal(edge_post(cluster_net_node(net, 1), alert_for(2)), 200);
    cluster_net_advance(net, CLUSTER_NET_PEER_TIMEOUT_MS - 1);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 1)), 0);
    cluster_net_advance(net, 1);
    respond(net, 1, 200);
    assert_contains(get_body(net, 1, "/metrics"),
                    "\ntocsin_notifications_possible_duplicates_total{cause=\"peer_silent\"} 1\n");
    cluster_net_free(net);
}

/* The owner receives the alert late, as a peer that has just joined does. Its flush is due at the
 * moment when the other edge's wait expires. */
static void late_owner_causes_no_duplicate(void **state)
{
    (void)state;
    for (int64_t ms = -CLUSTER_NET_DELAY_MS; ms <= CLUSTER_NET_DELAY_MS; ms++) {
        struct cluster_net *net = cluster_net_new(2, CONFIG);

        cluster_net_start_all(net);
        assert_int_equal(edge_post(cluster_net_node(net, 1), alert_for(2)), 200);
        cluster_net_advance(net, CLUSTER_NET_PEER_TIMEOUT_MS + ms);
        assert_int_equal(edge_post(cluster_net_node(net, 0), alert_for(2)), 200);
        cluster_net_advance(net, 5 * MS_PER_S);
        assert_int_equal(cluster_net_sends(net), 1);
        cluster_net_free(net);
    }
}

static void next_peer_takes_over_from_a_failing_owner(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    size_t tries = 0;

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, MS_PER_S);
    /* e0 keeps retrying with increasing backoff. */
    while (driver_open_sends(cluster_net_node(net, 1)) == 0) {
        if (driver_open_sends(cluster_net_node(net, 0)) > 0)
            respond(net, 0, 500);
        cluster_net_advance(net, 100);
        assert_true(++tries < 100);
    }
    /* The edges never send at the same time. */
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 0);
    cluster_net_advance(net, 5 * MS_PER_S);
    /* e0 does not retry, because it knows that e1 is sending. */
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 0);
    respond(net, 1, 200);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 0);
    assert_contains(get_body(net, 0, "/metrics"),
                    "\ntocsin_notifications_told_by_others_total 1\n");
    assert_int_equal(driver_ledger_count(cluster_net_node(net, 0), LEDGER_SENT_BY_PEER), 1);
    assert_contains(get_body(net, 1, "/metrics"),
                    "\ntocsin_notifications_possible_duplicates_total{cause=\"peer_failed\"} 1\n");
    cluster_net_free(net);
}

/* A receiver that responds with 500 after after_ms, or never if after_ms is 0. */
struct slow_receiver {
    uint64_t send_id;
    int64_t since_ms, after_ms;
};

static void fail_slowly(struct cluster_net *net, size_t i, struct slow_receiver *r)
{
    struct driver *d = cluster_net_node(net, i);
    uint64_t id = driver_open_sends(d) > 0 ? driver_open_send(d, 0)->id : 0;

    if (id != r->send_id) {
        r->send_id = id;
        r->since_ms = d->now.mono_ms;
    } else if (id != 0 && r->after_ms > 0 && d->now.mono_ms - r->since_ms >= r->after_ms) {
        driver_deliver(d, id, 500);
    }
}

/* Every peer except the last has a slow, failing receiver. Each attempt lasts longer than the retry
 * backoff, or until the next flush is due. */
static void next_peer_takes_over_from_a_slowly_failing_owner(void **state)
{
    static const int64_t after_ms[] = {3 * MS_PER_S, 0};

    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(after_ms); i++) {
        size_t n = 2 + i % 2, last = n - 1;
        struct slow_receiver r[2] = {{.after_ms = after_ms[i / 2]}, {.after_ms = after_ms[i / 2]}};
        struct cluster_net *net = cluster_net_new(n, CONFIG);

        cluster_net_start_all(net);
        post_everywhere(net, n, alert_for(n));
        for (int tries = 0; driver_open_sends(cluster_net_node(net, last)) == 0; tries++) {
            for (size_t k = 0; k < last; k++)
                fail_slowly(net, k, &r[k]);
            cluster_net_advance(net, 100);
            assert_in_range(open_sends(net, n), 0, 1); /* At most one edge is sending. */
            assert_true(tries < 300);
        }
        respond(net, last, 200);
        cluster_net_advance(net, MS_PER_MIN);
        assert_int_equal(open_sends(net, n), 0);
        cluster_net_free(net);
    }
}

/* The second edge, e1, does not receive the alert. */
static void third_peer_takes_over_if_the_second_is_silent(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);
    struct slow_receiver r = {0};

    (void)state;
    cluster_net_start_all(net);
    assert_int_equal(edge_post(cluster_net_node(net, 0), alert_for(3)), 200);
    assert_int_equal(edge_post(cluster_net_node(net, 2), alert_for(3)), 200);
    for (int tries = 0; driver_open_sends(cluster_net_node(net, 2)) == 0; tries++) {
        fail_slowly(net, 0, &r);
        cluster_net_advance(net, 100);
        assert_in_range(open_sends(net, 3), 0, 1);
        assert_true(tries < 400);
    }
    cluster_net_free(net);
}

static void wait_ends_when_another_peer_has_notified(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 3, alert_for(3));
    cluster_net_advance(net, MS_PER_S);
    assert_contains(get_body(net, 2, "/metrics"), "\ntocsin_notifications_waiting 1\n");
    respond(net, 0, 200);
    cluster_net_advance(net, MS_PER_S);
    assert_contains(get_body(net, 0, "/metrics"),
                    "\ntocsin_gossip_turns_total{news=\"done\",direction=\"out\"} 1\n");
    for (size_t i = 1; i < 3; i++) {
        assert_contains(get_body(net, i, "/metrics"), "\ntocsin_notifications_waiting 0\n");
        assert_contains(get_body(net, i, "/metrics"),
                        "\ntocsin_notifications_told_by_others_total 1\n");
        assert_int_equal(driver_ledger_count(cluster_net_node(net, i), LEDGER_SENT_BY_PEER), 1);
    }
    cluster_net_free(net);
}

/* The clock offsets exceed repeat_interval. Some also exceed twice repeat_interval, after which
 * notification log entries expire. */
static void wrong_clock_causes_no_duplicate(void **state)
{
    static const int64_t ahead_ms[] = {-9 * MS_PER_H, -5 * MS_PER_H, 5 * MS_PER_H, 9 * MS_PER_H};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(ahead_ms); i++) {
        struct cluster_net *net = cluster_net_new(2, CONFIG);

        cluster_net_start_all(net);
        cluster_net_set_clock(net, 1, ahead_ms[i]);
        post_everywhere(net, 2, alert_for(2));
        cluster_net_advance(net, 2 * MS_PER_S);
        respond(net, 0, 200);
        cluster_net_advance(net, 5 * MS_PER_MIN);
        assert_int_equal(cluster_net_sends(net), 1);
        cluster_net_free(net);
    }
}

static void both_sides_of_a_partition_notify_and_count_it(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_partition(net, 0, true);
    /* Wait until the cluster has forgotten the dead peers. */
    cluster_net_advance(net, 10 * MS_PER_MIN);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, 2 * MS_PER_S);
    respond(net, 0, 200);
    respond(net, 1, 200);
    assert_contains(get_body(net, 1, "/metrics"),
                    "\ntocsin_notifications_possible_duplicates_total{cause=\"peer_dead\"} 1\n");
    cluster_net_partition(net, 0, false);
    cluster_net_advance(net, 5 * MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 2);
    cluster_net_free(net);
}

static void next_peer_takes_over_from_a_killed_owner(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_kill(net, 0);
    /* e1 suspects that e0 is dead, so it does not wait for the full peer timeout. */
    cluster_net_advance(net, 6 * MS_PER_S);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 1)), 1);
    assert_contains(get_body(net, 1, "/metrics"), "\ntocsin_notifications_taken_over_total 1\n");
    accept_all(net, 2);
    cluster_net_start(net, 0);
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(edge_post(cluster_net_node(net, 0), alert_for(2)), 200);
    cluster_net_advance(net, MS_PER_MIN);
    /* e0 has learned which notifications were sent while it was down. */
    assert_int_equal(cluster_net_node(net, 0)->sends.n, 0);
    cluster_net_free(net);
}

/* Each edge has only its own alarms. If they shared a group, each edge would find its alarm missing
 * from the other's notification and send it again, indefinitely. */
static void alarms_of_several_nodes_are_sent_once_each(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    char body[256];

    (void)state;
    cluster_net_start_all(net);
    for (size_t i = 0; i < 2; i++) {
        (void)snprintf(
            body, sizeof(body),
            "[{\"labels\":{\"alertname\":\"TocsinUplinkDown\",\"node\":\"e%zu\"},"
            "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}]",
            i);
        assert_int_equal(edge_post(cluster_net_node(net, i), body), 200);
    }
    for (int i = 0; i < 120; i++) {
        cluster_net_advance(net, MS_PER_S);
        accept_all(net, 2);
    }
    assert_int_equal(cluster_net_sends(net), 2);
    cluster_net_free(net);
}

static void many_groups_at_once_are_each_notified_once(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_groups_everywhere(net, 3, 500);
    cluster_net_advance(net, MS_PER_S);
    accept_all(net, 3);
    /* Each edge sends a share of the groups. */
    for (size_t i = 0; i < 3; i++)
        assert_in_range(cluster_net_node(net, i)->sends.n, 100, 250);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 500);
    cluster_net_free(net);
}

static void resolved_notification_is_sent_once(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 3, ALERT("Down"));
    cluster_net_advance(net, MS_PER_S);
    accept_all(net, 3);
    cluster_net_advance(net, MS_PER_S);
    post_everywhere(net, 3,
                    "[{\"labels\":{\"alertname\":\"Down\"},\"startsAt\":\"2026-01-01T00:00:00Z\","
                    "\"endsAt\":\"2026-01-01T00:00:01Z\"}]");
    for (int i = 0; i < 60; i++) {
        cluster_net_advance(net, MS_PER_S);
        accept_all(net, 3);
    }
    assert_int_equal(cluster_net_sends(net), 2);
    cluster_net_free(net);
}

/* A paused peer knows neither that it was paused nor what the others sent in its place. Each peer
 * is paused in turn, either before its flush or while it waits for the owner. */
static void paused_peer_catches_up_before_it_notifies(void **state)
{
    (void)state;
    for (size_t i = 0; i < 6; i++) {
        struct cluster_net *net = cluster_net_new(3, CONFIG);
        size_t paused = i % 3;

        cluster_net_start_all(net);
        post_everywhere(net, 3, ALERT("Down"));
        cluster_net_advance(net, i < 3 ? 500 : 1500);
        if (driver_open_sends(cluster_net_node(net, paused)) > 0) {
            /* Skip this case, because the peer is already sending. */
            cluster_net_free(net);
            continue;
        }
        cluster_net_pause(net, paused, true);
        for (int k = 0; k < 40; k++) {
            cluster_net_advance(net, MS_PER_S);
            accept_all(net, 3);
        }
        cluster_net_pause(net, paused, false);
        cluster_net_advance(net, 100);
        assert_int_equal(
            edge_call_api(cluster_net_node(net, paused), "GET", "/-/ready", "", "")->status, 503);
        cluster_net_advance(net, MS_PER_MIN);
        assert_int_equal(cluster_net_sends(net), 1);
        assert_int_equal(
            edge_call_api(cluster_net_node(net, paused), "GET", "/-/ready", "", "")->status, 200);
        post_everywhere(net, 3, ALERT("Next"));
        cluster_net_advance(net, 5 * MS_PER_S);
        assert_int_equal(open_sends(net, 3), 1);
        cluster_net_free(net);
    }
}

/* After a brief pause, a peer does not wait for the cluster to settle again. */
static void short_pause_delays_nothing(void **state)
{
    (void)state;
    for (size_t paused = 0; paused < 3; paused++) {
        struct cluster_net *net = cluster_net_new(3, CONFIG);

        cluster_net_start_all(net);
        post_everywhere(net, 3, ALERT("Down"));
        cluster_net_pause(net, paused, true);
        cluster_net_advance(net, 2500);
        cluster_net_pause(net, paused, false);
        cluster_net_advance(net, 100);
        assert_int_equal(open_sends(net, 3), 1);
        cluster_net_free(net);
    }
}

/* A due firing notification is sent even if the alert resolves while the edge is waiting for the
 * group's owner. */
static void short_alert_is_notified_when_the_owner_is_dead(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    struct driver *second = cluster_net_node(net, 1);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_kill(net, 0);
    assert_int_equal(edge_post(second, alert_for(2)), 200);
    cluster_net_advance(net, 2 * MS_PER_S); /* The flush is due, and e1 is waiting for its turn. */
    assert_int_equal(second->sends.n, 0);
    assert_int_equal(edge_post(second, resolved_for(2)), 200);
    cluster_net_advance(net, 6 * MS_PER_S);
    assert_int_equal(driver_open_sends(second), 1);
    assert_contains(driver_open_send(second, 0)->body.p, "\"status\":\"firing\"");
    driver_deliver(second, driver_open_send(second, 0)->id, 200);
    cluster_net_advance(net, 20 * MS_PER_S);
    assert_int_equal(driver_open_sends(second), 1);
    assert_contains(driver_open_send(second, 0)->body.p, "\"status\":\"resolved\"");
    cluster_net_free(net);
}

/* Returns a post for one instance in a group that e0 owns. */
static const char *group_instance(const char *instance, bool ended)
{
    static char body[512];
    const char *whole = ended ? resolved_for(2) : alert_for(2);
    const char *rest = strstr(whole, "},\"startsAt\"");

    (void)snprintf(body, sizeof(body), "%.*s,\"instance\":\"%s\"%s", (int)(rest - whole), whole,
                   instance, rest);
    return body;
}

/* A flush becomes due while the owner is paused. The owner resumes when the other edge has sent the
 * notification or is about to. */
static void briefly_paused_owner_causes_no_duplicate(void **state)
{
    (void)state;
    for (int64_t before_ms = 100; before_ms < MS_PER_S; before_ms += 300) {
        for (int64_t ms = 2500; ms <= 4500; ms += 100) {
            struct cluster_net *net = cluster_net_new(2, CONFIG);

            cluster_net_start_all(net);
            post_everywhere(net, 2, group_instance("a", false));
            accept_all(net, 2);
            post_everywhere(net, 2, group_instance("b", false));
            cluster_net_advance(net, 10 * MS_PER_S - before_ms);
            cluster_net_pause(net, 0, true);
            cluster_net_advance(net, ms);
            cluster_net_pause(net, 0, false);
            for (int i = 0; i < 300; i++) {
                cluster_net_advance(net, 100);
                accept_all(net, 2);
            }
            if (cluster_net_sends(net) != 2)
                fail_msg("%zu after %lld ms", cluster_net_sends(net), (long long)ms);
            cluster_net_free(net);
        }
    }
}

/* e1 is waiting for its turn to send "all alerts resolved". Meanwhile, e0 notifies that another
 * alert in the group is firing. */
static void stale_all_resolved_is_not_sent_after_a_peer_notified(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, group_instance("a", false));
    cluster_net_advance(net, MS_PER_S);
    respond(net, 0, 200);
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(edge_post(cluster_net_node(net, 1), group_instance("a", true)), 200);
    cluster_net_advance(net, 10 * MS_PER_S); /* e1's flush becomes due. */
    assert_contains(get_body(net, 1, "/metrics"), "\ntocsin_notifications_waiting 1\n");
    post_everywhere(net, 2, group_instance("b", false));
    cluster_net_advance(net, 9 * MS_PER_S);
    respond(net, 0, 200);
    cluster_net_advance(net, 6 * MS_PER_S); /* e1's wait for the owner expires. */
    assert_int_equal(cluster_net_node(net, 1)->sends.n, 0);
    cluster_net_free(net);
}

/* Only e1 has alert "a" and has notified it. e0 then sends "all alerts resolved" without "a". If
 * "a" resolves before e1 has notified it again, e1 must still send its resolved notification. */
static void resolve_omitted_from_a_peers_all_resolved_is_sent(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    struct driver *e1 = cluster_net_node(net, 1);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, group_instance("b", false));
    cluster_net_advance(net, MS_PER_S);
    respond(net, 0, 200);
    assert_int_equal(edge_post(e1, group_instance("a", false)), 200);
    cluster_net_advance(net, 10 * MS_PER_S + CLUSTER_NET_PEER_TIMEOUT_MS);
    assert_contains(driver_open_send(e1, 0)->body.p, "\"instance\":\"a\"");
    respond(net, 1, 200);
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(edge_post(cluster_net_node(net, 0), group_instance("b", true)), 200);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_contains(driver_open_send(cluster_net_node(net, 0), 0)->body.p, "all alerts resolved");
    respond(net, 0, 200);
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(edge_post(e1, group_instance("b", true)), 200);
    assert_int_equal(edge_post(e1, group_instance("a", true)), 200);
    for (int s = 0; s < 60 && driver_open_sends(e1) == 0; s++)
        cluster_net_advance(net, MS_PER_S);
    assert_int_equal(driver_open_sends(e1), 1);
    assert_contains(driver_open_send(e1, 0)->body.p, "\"status\":\"resolved\",\"alerts\"");
    assert_contains(driver_open_send(e1, 0)->body.p, "\"instance\":\"a\"");
    respond(net, 1, 200);
    cluster_net_advance(net, 5 * MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 4); /* The resolve of "a" was sent only once. */
    cluster_net_free(net);
}

/* The receiver accepts a resolved notification, but its response is lost. Then the alert fires
 * again. */
static void refiring_after_an_unanswered_resolve_is_notified(void **state)
{
    struct cluster_net *net = cluster_net_new(1, CONFIG);
    struct driver *d = cluster_net_node(net, 0);

    (void)state;
    cluster_net_start_all(net);
    assert_int_equal(edge_post(d, group_instance("a", false)), 200);
    cluster_net_advance(net, MS_PER_S);
    respond(net, 0, 200);
    assert_int_equal(edge_post(d, group_instance("a", true)), 200);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_contains(driver_open_send(d, 0)->body.p, "\"status\":\"resolved\"");
    cluster_net_advance(net, 5 * MS_PER_S); /* The receiver does not respond. */
    assert_int_equal(edge_post(d, group_instance("a", false)), 200);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_int_equal(driver_open_sends(d), 1);
    assert_contains(driver_open_send(d, 0)->body.p, "\"status\":\"firing\"");
    cluster_net_free(net);
}

static void reload_cancels_a_waiting_flush_of_a_removed_route(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, 2 * MS_PER_S);
    edge_reconfigure(cluster_net_node(net, 1),
                     "route: {receiver: other}\n"
                     "receivers:\n"
                     "- {name: other}\n",
                     NULL); /* The reload cancels the waiting flush. */
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_node(net, 1)->sends.n, 0);
    cluster_net_free(net);
}

/* A waiting flush uses the receiver configuration that is active when its turn comes. */
static void receiver_may_change_while_its_flush_waits(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("5m"));
    struct driver *e1 = cluster_net_node(net, 1);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_contains(get_body(net, 1, "/metrics"), "\ntocsin_notifications_waiting 1\n");
    edge_reconfigure(e1, CONFIG_TO(HOOK("hook") "," HOOK("second"), "5m"), NULL);
    edge_reconfigure(e1, CONFIG_TO(HOOK("hook") "," HOOK("third"), "5m"), NULL);
    assert_int_equal(e1->sends.n, 0);
    cluster_net_kill(net, 0);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_int_equal(driver_open_sends(e1), 2);
    assert_string_equal(driver_open_send(e1, 0)->url.p, "http://team.example/hook");
    assert_string_equal(driver_open_send(e1, 1)->url.p, "http://team.example/third");
    accept_all(net, 2);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(e1->sends.n, 2);
    cluster_net_free(net);
}

/* Responds to all in-flight notifications, with 200 at the new URL and 503 at the old one. */
static void accept_only_new_url(struct cluster_net *net)
{
    for (size_t i = 0; i < 2; i++) {
        struct driver *d = cluster_net_node(net, i);

        while (driver_open_sends(d) > 0) {
            const struct driver_send *s = driver_open_send(d, 0);

            driver_deliver(d, s->id, strstr(s->url.p, "/new") != NULL ? 200 : 503);
        }
    }
}

static size_t count_accepted(struct cluster_net *net)
{
    return driver_ledger_count(cluster_net_node(net, 0), LEDGER_NOTIFIED) +
           driver_ledger_count(cluster_net_node(net, 1), LEDGER_NOTIFIED);
}

/* The owner's attempt fails, and then the two edges reload the fixed configuration at different
 * times. */
static void fixed_receiver_is_notified_by_only_one_edge(void **state)
{
    (void)state;
    for (int64_t apart = 0; apart <= 3 * MS_PER_S; apart += 250) {
        for (size_t first = 0; first < 2; first++) {
            struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("5m"));

            cluster_net_start_all(net);
            post_everywhere(net, 2, alert_for(2));
            cluster_net_advance(net, MS_PER_S);
            respond(net, 0, 503);
            edge_reconfigure(cluster_net_node(net, first), CONFIG_TO(HOOK("new"), "5m"), NULL);
            cluster_net_advance(net, apart);
            accept_only_new_url(net);
            edge_reconfigure(cluster_net_node(net, 1 - first), CONFIG_TO(HOOK("new"), "5m"), NULL);
            for (int i = 0; i < 60; i++) {
                cluster_net_advance(net, MS_PER_S);
                accept_only_new_url(net);
            }
            assert_int_equal(count_accepted(net), 1);
            cluster_net_free(net);
        }
    }
}

/* The other edge still uses the old receiver settings, so the reloaded edge does not wait for
 * it. */
static void fixed_receiver_does_not_wait_for_peers_with_old_settings(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_WITH("5m"));

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, MS_PER_S);
    respond(net, 0, 503);
    cluster_net_advance(net, 1500);
    respond(net, 1, 503);
    edge_reconfigure(cluster_net_node(net, 0), CONFIG_TO(HOOK("new"), "5m"), NULL);
    cluster_net_advance(net, MS_PER_S);
    assert_int_equal(driver_open_sends(cluster_net_node(net, 0)), 1);
    accept_only_new_url(net);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 3);
    cluster_net_free(net);
}

/* e0 restarts at a new address, like a crashed pod. The other edges keep its old address until they
 * declare it dead, and then they notify in its place without informing it. */
static void peer_with_a_new_address_catches_up_before_it_notifies(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_kill(net, 0);
    cluster_net_advance(net, 2 * MS_PER_S);
    cluster_net_move(net, 0);
    cluster_net_start(net, 0);
    cluster_net_advance(net, 5 * MS_PER_S);
    post_groups_everywhere(net, 3, 20);
    cluster_net_advance(net, 2 * MS_PER_S);
    accept_all(net, 3);
    assert_int_equal(cluster_net_sends(net), 20);
    cluster_net_advance(net, 10 * MS_PER_S);
    assert_contains(get_body(net, 0, "/api/v2/status"), "\"status\":\"ready\"");
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 20);
    cluster_net_free(net);
}

static void in_flight_notification_delays_leaving(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_everywhere(net, 2, alert_for(2));
    cluster_net_advance(net, 2 * MS_PER_S);
    cluster_net_stop(net, 0);
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_false(cluster_net_left(net, 0));
    accept_all(net, 2);
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_true(cluster_net_left(net, 0));
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 1); /* e1 knows that e0 delivered the notification. */
    cluster_net_free(net);
}

/* The group's notification log entry is too large for a packet, so it arrives after the message
 * that e0 has left. */
static void large_group_is_not_notified_again_when_its_owner_leaves(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    unsigned number = number_for(2);
    struct buf body;

    (void)state;
    buf_init(&body, 0);
    for (int i = 0; i < 100; i++)
        buf_add_fmt(&body,
                    "%s{\"labels\":{\"alertname\":\"Down%u\",\"instance\":\"%d\"},\"startsAt\":"
                    "\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-02-01T00:00:00Z\"}",
                    i == 0 ? "[" : ",", number, i);
    buf_add_char(&body, ']');
    cluster_net_start_all(net);
    post_everywhere(net, 2, body.p);
    cluster_net_advance(net, 2 * MS_PER_S);
    cluster_net_stop(net, 0);
    accept_all(net, 2);
    cluster_net_advance(net, MS_PER_MIN);
    assert_true(cluster_net_left(net, 0));
    assert_int_equal(cluster_net_sends(net), 1);
    buf_clear(&body);
    cluster_net_free(net);
}

/* All of e0's notifications complete at the same time, including those that were waiting for a
 * slot. The process then exits as soon as it has left the cluster. */
static void many_groups_are_not_notified_again_when_their_owner_leaves(void **state)
{
    (void)state;
    for (int64_t after_ms = 0; after_ms < 200; after_ms += 50) {
        /* Vary the time between the last gossip round and the shutdown. */
        struct cluster_net *net = cluster_net_new(3, CONFIG);

        cluster_net_start_all(net);
        post_groups_everywhere(net, 3, 90);
        cluster_net_advance(net, 2 * MS_PER_S + after_ms);
        assert_in_range(open_sends(net, 3), 1, 89);
        cluster_net_stop(net, 0);
        accept_all(net, 3);
        while (!cluster_net_left(net, 0))
            cluster_net_advance(net, 1);
        cluster_net_kill(net, 0);
        cluster_net_advance(net, MS_PER_MIN);
        assert_int_equal(cluster_net_sends(net), 90);
        cluster_net_free(net);
    }
}

static void alert_that_fires_again_during_the_wait_is_not_sent_as_resolved(void **state UNUSED)
{
    for (int64_t pause_ms = MS_PER_S; pause_ms < MS_PER_MIN; pause_ms += 4 * MS_PER_S) {
        struct cluster_net *net = cluster_net_new(2, CONFIG);
        struct driver *d;
        size_t sent;

        cluster_net_start_all(net);
        d = cluster_net_node(net, 1);
        assert_int_equal(edge_post(d, alert_for(2)), 200);
        cluster_net_advance(net, CLUSTER_NET_PEER_TIMEOUT_MS);
        accept_all(net, 2);
        assert_int_equal(edge_post(d, resolved_for(2)), 200);
        cluster_net_advance(net, pause_ms);
        sent = d->sends.n;
        assert_int_equal(edge_post(d, alert_for(2)), 200);
        cluster_net_advance(net, MS_PER_MIN);
        for (; sent < d->sends.n; sent++)
            assert_null(strstr(d->sends.v[sent].body.p, "\"status\":\"resolved\""));
        cluster_net_free(net);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_one_edge_notifies),
        cmocka_unit_test(joining_alertmanager_causes_no_duplicate),
        cmocka_unit_test(leaving_alertmanager_causes_no_duplicate),
        cmocka_unit_test(next_peer_waits_longer_for_an_owner_that_is_sending),
        cmocka_unit_test(next_peer_waits_one_timeout_for_a_silent_owner),
        cmocka_unit_test(late_owner_causes_no_duplicate),
        cmocka_unit_test(next_peer_takes_over_from_a_failing_owner),
        cmocka_unit_test(next_peer_takes_over_from_a_slowly_failing_owner),
        cmocka_unit_test(third_peer_takes_over_if_the_second_is_silent),
        cmocka_unit_test(wait_ends_when_another_peer_has_notified),
        cmocka_unit_test(wrong_clock_causes_no_duplicate),
        cmocka_unit_test(both_sides_of_a_partition_notify_and_count_it),
        cmocka_unit_test(next_peer_takes_over_from_a_killed_owner),
        cmocka_unit_test(alarms_of_several_nodes_are_sent_once_each),
        cmocka_unit_test(many_groups_at_once_are_each_notified_once),
        cmocka_unit_test(resolved_notification_is_sent_once),
        cmocka_unit_test(paused_peer_catches_up_before_it_notifies),
        cmocka_unit_test(briefly_paused_owner_causes_no_duplicate),
        cmocka_unit_test(short_pause_delays_nothing),
        cmocka_unit_test(short_alert_is_notified_when_the_owner_is_dead),
        cmocka_unit_test(stale_all_resolved_is_not_sent_after_a_peer_notified),
        cmocka_unit_test(resolve_omitted_from_a_peers_all_resolved_is_sent),
        cmocka_unit_test(refiring_after_an_unanswered_resolve_is_notified),
        cmocka_unit_test(reload_cancels_a_waiting_flush_of_a_removed_route),
        cmocka_unit_test(receiver_may_change_while_its_flush_waits),
        cmocka_unit_test(fixed_receiver_is_notified_by_only_one_edge),
        cmocka_unit_test(fixed_receiver_does_not_wait_for_peers_with_old_settings),
        cmocka_unit_test(peer_with_a_new_address_catches_up_before_it_notifies),
        cmocka_unit_test(in_flight_notification_delays_leaving),
        cmocka_unit_test(many_groups_are_not_notified_again_when_their_owner_leaves),
        cmocka_unit_test(large_group_is_not_notified_again_when_its_owner_leaves),
        cmocka_unit_test(alert_that_fires_again_during_the_wait_is_not_sent_as_resolved),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
