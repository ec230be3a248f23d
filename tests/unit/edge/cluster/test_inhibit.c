/* Tests that the edges of a cluster share their inhibition sources, so that a source alert on one
 * edge inhibits its targets on all edges. */
#include "tests/lib/cluster_net.h"
#include "tests/lib/test.h"

#include "common/core/alerts/alert_table.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/notify/peer_turns.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/inhibit_codec.h"
#include "edge/core/cluster/inhibit_internal.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"

#define CONFIG_OF(rules) \
    "route:\n" \
    "  receiver: team\n" \
    "  group_by: [alertname]\n" \
    "  group_wait: 1s\n" \
    "  group_interval: 10s\n" \
    "  repeat_interval: 4h\n" rules "receivers:\n" \
    "- name: team\n" \
    "  webhook_configs: [{url: 'http://team.example/hook'}]\n"
#define RULES(source) \
    "inhibit_rules:\n" \
    "- {source_matchers: [" source "], target_matchers: ['severity=~\"warning|both\"'], " \
    "equal: [dc]}\n"
#define CONFIG CONFIG_OF(RULES("'severity=~\"critical|both\"'"))
#define FEDERATION \
    "version: 1\n" \
    "site: fra1\n" \
    "uplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}]\n" \
    "forward: {matchers: [severity = warning]}\n"

#define RENEWED (11 * MS_PER_S)
#define FLUSHED (12 * MS_PER_S)
#define DEAD (12 * MS_PER_S)
#define LEASE (90 * MS_PER_S)

#define FIRING "2026-02-01T00:00:00Z"
#define ENDED "2026-01-01T00:00:01Z"

static const char *get_body(struct cluster_net *net, size_t i, const char *path)
{
    return edge_call_api(cluster_net_node(net, i), "GET", path, "", "")->body.p;
}

#define assert_metric(net, i, line) assert_contains(get_body(net, i, "/metrics"), "\n" line "\n")

static void post(struct cluster_net *net, size_t i, const char *name, const char *severity,
                 const char *dc, const char *ends)
{
    char body[400];

    (void)snprintf(body, sizeof(body),
                   "[{\"labels\":{\"alertname\":\"%s\",\"severity\":\"%s\",\"dc\":\"%s\"},"
                   "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"%s\"}]",
                   name, severity, dc, ends);
    assert_int_equal(edge_post(cluster_net_node(net, i), body), 200);
}

static void post_source(struct cluster_net *net, size_t i)
{
    post(net, i, "Root", "critical", "a", FIRING);
}

static void resolve_source(struct cluster_net *net, size_t i)
{
    post(net, i, "Root", "critical", "a", ENDED);
}

/* Returns an alert name whose group is owned by e1, so that e1 is the first to notify it. */
static const char *target_name(void)
{
    static char name[32];
    unsigned i = 0;
    uint64_t group;
    char key[64];

    do {
        (void)snprintf(name, sizeof(name), "Down%u", ++i);
        (void)snprintf(key, sizeof(key), "{}:{alertname=\"%s\"}", name);
        group = turns_group(str_from(key), STR("team"));
    } while (turns_weight(STR("e1"), group) < turns_weight(STR("e0"), group) ||
             turns_weight(STR("e1"), group) < turns_weight(STR("e2"), group));
    return name;
}

static void post_target(struct cluster_net *net)
{
    post(net, 1, target_name(), "warning", "a", FIRING);
}

static size_t count_sends(struct cluster_net *net, size_t i)
{
    return cluster_net_node(net, i)->sends.n;
}

static bool is_inhibited(struct cluster_net *net, size_t i)
{
    return strstr(get_body(net, i, "/api/v2/alerts"), "\"inhibitedBy\":[\"") != NULL;
}

/* Returns a cluster of n edges in which a source alert on e0 inhibits a target alert on e1. */
static struct cluster_net *start_inhibited(size_t n)
{
    struct cluster_net *net = cluster_net_new(n, CONFIG);

    cluster_net_start_all(net);
    post_source(net, 0);
    cluster_net_advance(net, 100);
    post_target(net);
    cluster_net_advance(net, FLUSHED);
    assert_int_equal(count_sends(net, 1), 0);
    assert_true(is_inhibited(net, 1));
    return net;
}

static void assert_notified_and_free(struct cluster_net *net)
{
    assert_true(count_sends(net, 1) > 0);
    assert_false(is_inhibited(net, 1));
    cluster_net_free(net);
}

/* ---- Normal operation ---- */

static void remote_source_inhibits_but_is_not_listed(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    assert_lacks(get_body(net, 1, "/api/v2/alerts"), "Root");
    assert_lacks(get_body(net, 1, "/api/v2/alerts/groups"), "Root");
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 1");
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"out\"} 0");
    assert_metric(net, 0, "tocsin_gossip_sources{direction=\"out\"} 1");
    resolve_source(net, 0);
    cluster_net_advance(net, FLUSHED);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 0");
    assert_notified_and_free(net);
}

static void inhibition_lasts_while_the_source_is_resent(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    for (int i = 0; i < 5; i++) {
        post_source(net, 0);
        cluster_net_advance(net, MS_PER_MIN);
    }
    assert_int_equal(count_sends(net, 1), 0);
    cluster_net_free(net);
}

static void equal_labels_must_match_for_remote_sources(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_source(net, 0);
    cluster_net_advance(net, 100);
    post(net, 1, target_name(), "warning", "b", FIRING);
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

static void alert_does_not_inhibit_itself_through_a_peer(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post(net, 0, target_name(), "both", "a", FIRING);
    cluster_net_advance(net, 100);
    post(net, 1, target_name(), "both", "a", FIRING);
    cluster_net_advance(net, FLUSHED);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 1");
    assert_notified_and_free(net);
}

static void inhibition_lasts_while_any_peer_has_the_source(void **state)
{
    struct cluster_net *net = start_inhibited(3);

    (void)state;
    post_source(net, 2);
    cluster_net_advance(net, 100);
    resolve_source(net, 0);
    cluster_net_advance(net, FLUSHED);
    assert_int_equal(count_sends(net, 1), 0);
    resolve_source(net, 2);
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

static void new_peer_learns_the_sources_before_it_notifies(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start(net, 0);
    cluster_net_advance(net, MS_PER_MIN);
    post_source(net, 0);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_start(net, 1);
    post_target(net);
    cluster_net_advance(net, 3 * MS_PER_S);
    assert_contains(get_body(net, 1, "/api/v2/status"), "settling");
    assert_true(is_inhibited(net, 1));
    cluster_net_advance(net, 60 * MS_PER_S);
    assert_int_equal(count_sends(net, 1), 0);
    cluster_net_free(net);
}

static void source_must_match_the_rules_of_both_edges(void **state)
{
    struct cluster_net *net = start_inhibited(2);
    struct driver *d = cluster_net_node(net, 1);

    (void)state;
    edge_reconfigure(d, CONFIG_OF(RULES("severity = other")), NULL);
    assert_false(is_inhibited(net, 1));
    edge_reconfigure(d, CONFIG, NULL);
    assert_true(is_inhibited(net, 1));
    edge_reconfigure(d, CONFIG_OF(""), NULL);
    assert_false(is_inhibited(net, 1));
    edge_reconfigure(d, CONFIG, NULL);
    cluster_net_advance(net, RENEWED);
    assert_true(is_inhibited(net, 1));
    /* If e0's rules stop matching the source, it stops inhibiting on e1 too. */
    edge_reconfigure(cluster_net_node(net, 0), CONFIG_OF(RULES("severity = other")), NULL);
    cluster_net_advance(net, 100);
    assert_false(is_inhibited(net, 1));
    cluster_net_free(net);
}

static void assert_not_shared(size_t edge)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    cluster_net_disable_inhibit_sharing(net, edge);
    cluster_net_start_all(net);
    post_source(net, 0);
    cluster_net_advance(net, 100);
    post_target(net);
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

static void option_disables_sharing_of_sources(void **state)
{
    (void)state;
    assert_not_shared(0);
    assert_not_shared(1);
}

static void nothing_is_gossiped_without_inhibit_rules(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG_OF(""));

    (void)state;
    cluster_net_hold(net, 0, PART_SOURCES);
    cluster_net_hold(net, 1, PART_SOURCES);
    cluster_net_start_all(net);
    post_source(net, 0);
    cluster_net_advance(net, 5 * MS_PER_MIN);
    assert_int_equal(cluster_net_held(net), 0);
    cluster_net_free(net);
}

static void remote_inhibition_is_reported_to_the_uplink(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    struct driver *d = cluster_net_node(net, 1);
    struct spool_row row;
    uint64_t fp;

    (void)state;
    cluster_net_start_all(net);
    edge_reconfigure(d, CONFIG, FEDERATION);
    post_target(net);
    fp = alerts_from(edge_alerts(edge_of(d->engine)), 0)->fp;
    assert_true(spool_newest(uplink_spool(edge_uplink(edge_of(d->engine))), fp, &row));
    assert_int_equal(row.suppressed.n, 0);
    post_source(net, 0);
    cluster_net_advance(net, 100);
    assert_true(spool_newest(uplink_spool(edge_uplink(edge_of(d->engine))), fp, &row));
    assert_true(str_starts(row.suppressed, STR("inhibited:")));
    resolve_source(net, 0);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_advance(net, MS_PER_MIN);
    assert_true(spool_newest(uplink_spool(edge_uplink(edge_of(d->engine))), fp, &row));
    assert_int_equal(row.suppressed.n, 0);
    cluster_net_free(net);
}

/* ---- Sources that end without a message ---- */

static void sources_of_a_dead_peer_are_dropped(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_kill(net, 0);
    cluster_net_advance(net, DEAD + FLUSHED);
    assert_metric(net, 1, "tocsin_gossip_sources_dropped_total{reason=\"gone\"} 1");
    assert_notified_and_free(net);
}

static void sources_of_a_leaving_peer_are_dropped(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_stop(net, 0);
    for (int i = 0; i < 20; i++) {
        /* Accept e0's notifications, because it waits for them before it leaves. */
        while (driver_open_sends(cluster_net_node(net, 0)) > 0)
            driver_deliver(cluster_net_node(net, 0),
                           driver_open_send(cluster_net_node(net, 0), 0)->id, 200);
        cluster_net_advance(net, MS_PER_S);
    }
    assert_true(cluster_net_left(net, 0));
    assert_notified_and_free(net);
}

static void restarted_edge_requests_the_sources_immediately(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_advance(net, RENEWED);
    cluster_net_kill(net, 1);
    cluster_net_start(net, 1); /* e1 is back before e0 notices that it was down. */
    assert_false(is_inhibited(net, 1));
    cluster_net_advance(net, MS_PER_S);
    assert_true(is_inhibited(net, 1));
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(count_sends(net, 1), 0);
    cluster_net_free(net);
}

static void firing_sources_survive_a_restart_of_their_edge(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_kill(net, 0);
    cluster_net_start(net, 0);
    cluster_net_advance(net, 3 * LEASE);
    assert_int_equal(count_sends(net, 1), 0);
    resolve_source(net, 0);
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

/* Returns a cluster in which e1 has received a source from e0 that expires after four minutes. */
static struct cluster_net *start_with_expiring_source(void)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    cluster_net_start_all(net);
    post(net, 0, "Root", "critical", "a", "2026-01-01T00:04:00Z");
    cluster_net_advance(net, MS_PER_S);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 1");
    return net;
}

/* Asserts that e0 shares its source only after the sender has posted it again. The source may have
 * resolved while e0 was down, and the other edges may already know that. */
static void assert_shared_only_after_repost(struct cluster_net *net)
{
    cluster_net_advance(net, MS_PER_MIN);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 0");
    post_source(net, 0);
    cluster_net_advance(net, MS_PER_S);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 1");
    cluster_net_free(net);
}

static void restarted_edge_does_not_share_an_expired_source(void **state)
{
    struct cluster_net *net = start_with_expiring_source();

    (void)state;
    cluster_net_kill(net, 0);
    cluster_net_advance(net, 10 * MS_PER_MIN);
    cluster_net_start(net, 0);
    assert_shared_only_after_repost(net);
}

static void suspended_edge_does_not_share_an_expired_source(void **state)
{
    struct cluster_net *net = start_with_expiring_source();

    (void)state;
    cluster_net_suspend(net, 0, 10 * MS_PER_MIN);
    assert_shared_only_after_repost(net);
}

static void restart_withdraws_resolved_sources(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_hold(net, 0, PART_SOURCES);
    resolve_source(net, 0);
    cluster_net_advance(net, 10); /* e0 dies before its message about the resolve is delivered. */
    cluster_net_kill(net, 0);
    cluster_net_drop_held(net);
    cluster_net_hold(net, 0, NULL);
    cluster_net_start(net, 0);
    cluster_net_advance(net, MS_PER_S);
    assert_false(is_inhibited(net, 1));
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

static void partition_drops_sources_and_reconnecting_restores_them(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_partition(net, 0, true);
    cluster_net_advance(net, DEAD + FLUSHED);
    assert_true(count_sends(net, 1) > 0);
    assert_false(is_inhibited(net, 1));
    cluster_net_partition(net, 0, false);
    cluster_net_advance(net, 15 * MS_PER_S);
    assert_true(is_inhibited(net, 1));
    cluster_net_partition(net, 0, true); /* The source resolves during a second, short partition. */
    cluster_net_advance(net, 2 * MS_PER_S);
    resolve_source(net, 0);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_partition(net, 0, false);
    cluster_net_advance(net, RENEWED);
    assert_notified_and_free(net);
}

/* e0 still answers probes, but its messages about sources do not arrive. */
static void sources_expire_with_their_lease(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_advance(net, RENEWED);
    cluster_net_hold(net, 0, PART_SOURCES);
    cluster_net_advance(net, LEASE - RENEWED);
    assert_true(is_inhibited(net, 1));
    cluster_net_advance(net, RENEWED + FLUSHED);
    assert_metric(net, 1, "tocsin_gossip_sources_dropped_total{reason=\"lease\"} 1");
    assert_true(count_sends(net, 1) > 0);
    cluster_net_drop_held(net);
    cluster_net_hold(net, 0, NULL);
    cluster_net_advance(net, RENEWED);
    assert_true(is_inhibited(net, 1));
    cluster_net_free(net);
}

/* e1 is paused for longer than the lease. When it resumes, it first receives the messages that e0
 * sent before it died. */
static void queued_messages_do_not_renew_an_expired_lease(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_hold(net, 0, PART_SOURCES);
    post(net, 0, "Root", "critical", "c", FIRING);
    cluster_net_advance(net, 10);
    cluster_net_kill(net, 0);
    cluster_net_pause(net, 1, true);
    cluster_net_advance(net, LEASE);
    cluster_net_pause(net, 1, false);
    cluster_net_release_held(net);
    cluster_net_advance(net, INT64_C(2) * CLUSTER_NET_DELAY_MS);
    assert_false(is_inhibited(net, 1));
    cluster_net_free(net);
}

static void paused_edge_learns_the_sources_before_it_notifies(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_pause(net, 1, true);
    cluster_net_advance(net, 2 * LEASE);
    cluster_net_pause(net, 1, false);
    cluster_net_advance(net, 8 * MS_PER_S);
    assert_contains(get_body(net, 1, "/api/v2/status"), "settling");
    assert_true(is_inhibited(net, 1));
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(count_sends(net, 1), 0);
    cluster_net_free(net);
}

/* e0's messages show that e1's copy of the sources is outdated, but e1 cannot fetch the current
 * set. */
static void mismatching_message_does_not_renew_the_lease(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_hold(net, 0, PART_SOURCES);
    resolve_source(net, 0);
    cluster_net_advance(net, 10);
    cluster_net_drop_held(net);
    cluster_net_hold(net, 0, NULL);
    cluster_net_hold(net, 1, PART_SOURCES); /* Block e1's requests for the current set. */
    cluster_net_advance(net, LEASE + FLUSHED);
    assert_notified_and_free(net);
}

/* ---- Lost and delayed messages ---- */

static void lost_resolve_is_detected_within_a_second(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    post(net, 0, "Root", "critical", "c", FIRING);
    cluster_net_advance(net, RENEWED);
    cluster_net_hold(net, 0, PART_SOURCES);
    post(net, 0, "Root", "critical", "c", ENDED);
    cluster_net_advance(net, 10);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 2");
    cluster_net_drop_held(net);
    cluster_net_hold(net, 0, NULL);
    cluster_net_advance(net, MS_PER_S + 100);
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 1");
    assert_true(is_inhibited(net, 1)); /* The other source keeps inhibiting the target. */
    cluster_net_free(net);
}

/* The message that a source is firing arrives after the message that it has resolved. */
static void reordered_messages_do_not_revive_a_resolved_source(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_advance(net, RENEWED);
    post_target(net);
    cluster_net_hold(net, 0, PART_SOURCES);
    post_source(net, 0);
    cluster_net_advance(net, 300);
    resolve_source(net, 0);
    cluster_net_advance(net, 10);
    cluster_net_hold(net, 0, NULL);
    cluster_net_reverse_held(net);
    cluster_net_release_held(net);
    cluster_net_advance(net, 10);
    assert_false(is_inhibited(net, 1));
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

/* A delayed resolve message takes effect even though e1 cannot ask e0 for the current set of
 * sources. */
static void delayed_resolve_message_removes_the_source(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_advance(net, RENEWED);
    cluster_net_hold(net, 1, PART_SOURCES);
    cluster_net_hold(net, 0, PART_SOURCES);
    resolve_source(net, 0);
    cluster_net_advance(net, 300);
    cluster_net_hold(net, 0, NULL);
    post(net, 0, "Root", "critical", "c", FIRING);
    cluster_net_advance(net, 10);
    assert_true(is_inhibited(net, 1));
    cluster_net_release_held(net);
    cluster_net_advance(net, 10);
    assert_false(is_inhibited(net, 1));
    cluster_net_free(net);
}

static void delayed_resolve_message_does_not_remove_a_refired_source(void **state)
{
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    cluster_net_advance(net, RENEWED);
    cluster_net_hold(net, 0, PART_SOURCES);
    resolve_source(net, 0);
    cluster_net_advance(net, 300);
    post_source(net, 0);
    cluster_net_advance(net, 10);
    cluster_net_hold(net, 0, NULL);
    cluster_net_reverse_held(net);
    cluster_net_release_held(net);
    cluster_net_advance(net, 10);
    assert_true(is_inhibited(net, 1));
    cluster_net_advance(net, FLUSHED);
    assert_true(is_inhibited(net, 1));
    cluster_net_free(net);
}

static void messages_from_a_previous_process_add_no_sources(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_advance(net, RENEWED);
    post_target(net);
    cluster_net_hold(net, 0, PART_SOURCES);
    post_source(net, 0);
    cluster_net_advance(net, 10);
    resolve_source(net, 0);
    cluster_net_hold(net, 0, NULL);
    cluster_net_kill(net, 0);
    cluster_net_start(net, 0);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_release_held(net);
    cluster_net_advance(net, 10);
    assert_false(is_inhibited(net, 1));
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

/* ---- Limits and invalid input ---- */

static void post_many(struct cluster_net *net, size_t i, size_t n)
{
    struct buf body;

    buf_init(&body, 0);
    for (size_t k = 0; k < n; k++)
        buf_add_fmt(
            &body,
            "%s{\"labels\":{\"alertname\":\"Root\",\"severity\":\"critical\",\"n\":\"%zu\"},"
            "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" FIRING "\"}",
            k == 0 ? "[" : ",", k);
    buf_add_char(&body, ']');
    assert_int_equal(edge_post(cluster_net_node(net, i), body.p), 200);
    buf_clear(&body);
}

static void at_most_10000_sources_are_shared(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_many(net, 0, SOURCES_MAX);
    cluster_net_advance(net, 10);
    post_source(net, 0);
    post_target(net);
    cluster_net_advance(net, MS_PER_S);
    assert_metric(net, 0, "tocsin_gossip_sources{direction=\"out\"} 10000");
    assert_metric(net, 0, "tocsin_gossip_sources_refused_total{direction=\"out\"} 1");
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 10000");
    assert_false(is_inhibited(net, 1));
    assert_int_equal(
        edge_post(cluster_net_node(net, 0),
                  "[{\"labels\":{\"alertname\":\"Root\",\"severity\":\"critical\",\"n\":"
                  "\"7\"},\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"" ENDED "\"}]"),
        200);
    cluster_net_advance(net, RENEWED);
    assert_true(is_inhibited(net, 1)); /* The source that was left out fits within the limit now. */
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 10000");
    cluster_net_free(net);
}

static void peer_whose_sources_exceed_the_limit_inhibits_nothing(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    edge_modules(edge_of(cluster_net_node(net, 1)->engine))->cluster->sources->held_bytes_max =
        KIB(1);
    post(net, 2, "Root", "critical", "c", FIRING);
    post_source(net, 0);
    post_target(net);
    cluster_net_advance(net, 100);
    assert_true(is_inhibited(net, 1));
    post_many(net, 0, 10);
    cluster_net_advance(net, MS_PER_S);
    assert_false(is_inhibited(net, 1));
    /* Only e2's source remains. */
    assert_metric(net, 1, "tocsin_gossip_sources{direction=\"in\"} 1");
    assert_lacks(get_body(net, 1, "/metrics"), "refused_total{direction=\"in\"} 0");
    edge_modules(edge_of(cluster_net_node(net, 1)->engine))->cluster->sources->held_bytes_max =
        MIB(1);
    cluster_net_advance(net, MS_PER_MIN + RENEWED);
    assert_true(is_inhibited(net, 1));
    cluster_net_free(net);
}

static void gossip_sources(struct cluster_net *net, size_t i, struct str data)
{
    struct buf part;

    buf_init(&part, 0);
    part_add(&part, STR(PART_SOURCES), data);
    cluster_net_inject_message(net, i, buf_str(&part));
    buf_clear(&part);
}

static void gossip_firing_source(struct cluster_net *net, const char *peer, enum sources_kind kind)
{
    static const struct label labels[] = {
        {STR_INIT("alertname"), STR_INIT("Root")},
        {STR_INIT("dc"), STR_INIT("a")},
        {STR_INIT("severity"), STR_INIT("critical")},
    };
    struct labels l = {.v = labels, .n = ARRAY_SIZE(labels)};
    struct sources_message m = {.peer = str_from(peer),
                                .kind = kind,
                                .boot = 1,
                                .seq = 1,
                                .request_id = 1,
                                .count = 1,
                                .digest = source_digest(labels_fingerprint(l)),
                                .ended = STR_EMPTY};
    struct buf b;

    buf_init(&b, 0);
    sources_message_add(&b, &m);
    sources_message_add_begun(&b, l);
    gossip_sources(net, 1, buf_str(&b));
    buf_clear(&b);
}

static void unrequested_responses_and_unknown_senders_are_ignored(void **state)
{
    static const char *const peers[] = {"e0", "", "stranger", "e1"};
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    post_target(net);
    for (size_t i = 0; i < ARRAY_SIZE(peers); i++) {
        gossip_firing_source(net, peers[i], SOURCES_DIFF);
        gossip_firing_source(net, peers[i], SOURCES_FULL_SET);
        gossip_firing_source(net, peers[i], 9);
        assert_false(is_inhibited(net, 1));
    }
    /* The edge ignores the unrequested response from e0 and all nine messages from the other
     * names. */
    assert_metric(net, 1, "tocsin_gossip_sources_ignored_total 10");
    cluster_net_advance(net, FLUSHED);
    assert_notified_and_free(net);
}

static void malformed_source_messages_are_ignored(void **state)
{
    static const struct str malformed[] = {
        STR_INIT("\xff"),
        STR_INIT("\x0a\x02"
                 "e0\x10\x01\x42\x03"
                 "abc"), /* incomplete fingerprint */
        STR_INIT("\x0a\x02"
                 "e0\x10\x01\x4a\x03\x0a\x01"
                 "a"), /* label name without a value */
        STR_INIT("\x0a\x02"
                 "e0\x10\x01\x4a\x00"),
    };
    struct cluster_net *net = start_inhibited(2);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(malformed); i++)
        gossip_sources(net, 1, malformed[i]);
    assert_metric(net, 1, "tocsin_gossip_bad_parts_total 4");
    assert_true(is_inhibited(net, 1));
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(remote_source_inhibits_but_is_not_listed),
        cmocka_unit_test(inhibition_lasts_while_the_source_is_resent),
        cmocka_unit_test(equal_labels_must_match_for_remote_sources),
        cmocka_unit_test(alert_does_not_inhibit_itself_through_a_peer),
        cmocka_unit_test(inhibition_lasts_while_any_peer_has_the_source),
        cmocka_unit_test(new_peer_learns_the_sources_before_it_notifies),
        cmocka_unit_test(source_must_match_the_rules_of_both_edges),
        cmocka_unit_test(option_disables_sharing_of_sources),
        cmocka_unit_test(nothing_is_gossiped_without_inhibit_rules),
        cmocka_unit_test(remote_inhibition_is_reported_to_the_uplink),
        cmocka_unit_test(sources_of_a_dead_peer_are_dropped),
        cmocka_unit_test(sources_of_a_leaving_peer_are_dropped),
        cmocka_unit_test(restarted_edge_requests_the_sources_immediately),
        cmocka_unit_test(firing_sources_survive_a_restart_of_their_edge),
        cmocka_unit_test(restarted_edge_does_not_share_an_expired_source),
        cmocka_unit_test(suspended_edge_does_not_share_an_expired_source),
        cmocka_unit_test(restart_withdraws_resolved_sources),
        cmocka_unit_test(partition_drops_sources_and_reconnecting_restores_them),
        cmocka_unit_test(sources_expire_with_their_lease),
        cmocka_unit_test(queued_messages_do_not_renew_an_expired_lease),
        cmocka_unit_test(paused_edge_learns_the_sources_before_it_notifies),
        cmocka_unit_test(mismatching_message_does_not_renew_the_lease),
        cmocka_unit_test(lost_resolve_is_detected_within_a_second),
        cmocka_unit_test(reordered_messages_do_not_revive_a_resolved_source),
        cmocka_unit_test(delayed_resolve_message_removes_the_source),
        cmocka_unit_test(delayed_resolve_message_does_not_remove_a_refired_source),
        cmocka_unit_test(messages_from_a_previous_process_add_no_sources),
        cmocka_unit_test(at_most_10000_sources_are_shared),
        cmocka_unit_test(peer_whose_sources_exceed_the_limit_inhibits_nothing),
        cmocka_unit_test(unrequested_responses_and_unknown_senders_are_ignored),
        cmocka_unit_test(malformed_source_messages_are_ignored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
