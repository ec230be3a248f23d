/* Tests the replication of silences between the edges of a cluster. */
#include "tests/unit/edge/cluster_edges.h"

#include "common/core/gossip/am_snapshot_reader.h"
#include "common/core/gossip/wire/silence_record.h"
#include "common/core/gossip/wire/state_parts.h"
#include "edge/core/cluster/silence_nflog_sync.h"
#include "edge/core/node/node.h"

#define SILENCE(comment) \
    "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"Down\",\"isRegex\":false}]," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-02T00:00:00Z\"," \
    "\"createdBy\":\"me\",\"comment\":\"" comment "\"}"

static size_t count(const char *text, const char *part)
{
    size_t n = 0;

    for (; (text = strstr(text, part)) != NULL; text++)
        n++;
    return n;
}

static void make_silence(struct cluster_net *net, size_t i, const char *body)
{
    const struct driver_reply *r =
        edge_call_api(cluster_net_node(net, i), "POST", "/api/v2/silences", "", body);

    if (r->status != 200)
        fail_msg("%d: %s", r->status, r->body.p);
}

static void silence_is_replicated_to_all_peers(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    make_silence(net, 1, SILENCE("shared"));
    cluster_net_advance(net, MS_PER_S);
    post_everywhere(net, 3, ALERT("Down"));
    for (size_t i = 0; i < 3; i++) {
        assert_contains(get_body(net, i, "/api/v2/silences"), "\"comment\":\"shared\"");
        assert_contains(get_body(net, i, "/api/v2/alerts"), "\"state\":\"suppressed\"");
    }
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(cluster_net_sends(net), 0);
    cluster_net_free(net);
}

static void silence_expiry_is_replicated(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    const char *id;
    char path[64];

    (void)state;
    cluster_net_start_all(net);
    make_silence(net, 0, SILENCE("short"));
    cluster_net_advance(net, MS_PER_S);
    id = strstr(get_body(net, 1, "/api/v2/silences"), "\"id\":\"");
    (void)snprintf(path, sizeof(path), "/api/v2/silence/%.36s", id + 6);
    assert_int_equal(edge_call_api(cluster_net_node(net, 1), "DELETE", path, "", "")->status, 200);
    cluster_net_advance(net, MS_PER_S);
    assert_contains(get_body(net, 0, "/api/v2/silences"), "\"state\":\"expired\"");
    cluster_net_free(net);
}

static void a_returning_peer_does_not_revive_an_ended_silence(void **state UNUSED)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    char path[64];

    cluster_net_start_all(net);
    make_silence(net, 0,
                 "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"Down\",\"isRegex\":false}],"
                 "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2027-01-01T00:00:00Z\","
                 "\"createdBy\":\"me\",\"comment\":\"long\"}");
    cluster_net_advance(net, MS_PER_S);
    (void)snprintf(path, sizeof(path), "/api/v2/silence/%.36s",
                   strstr(get_body(net, 1, "/api/v2/silences"), "\"id\":\"") + 6);
    cluster_net_kill(net, 1);
    assert_int_equal(edge_call_api(cluster_net_node(net, 0), "DELETE", path, "", "")->status, 200);
    cluster_net_kill(net, 0);
    cluster_net_advance(net, 7 * MS_PER_DAY);
    cluster_net_start_all(net);
    assert_int_equal(edge_call_api(cluster_net_node(net, 0), "GET", path, "", "")->status, 404);
    assert_contains(get_body(net, 1, path), "\"state\":\"expired\"");
    cluster_net_free(net);
}

/* Gossips a silence with two matcher sets to edge i. Newer Alertmanager versions create such
 * silences, but the edge's API cannot. */
static void gossip_silence_with_two_sets(struct cluster_net *net, size_t i, const char *id)
{
    struct arena *a = arena_new(0);
    struct matchers sets[2] = {0};
    struct silence s = {.id = str_from(id),
                        .sets = sets,
                        .sets_n = 2,
                        .starts_wall_ms = DRIVER_WALL_START,
                        .ends_wall_ms = DRIVER_WALL_START + MS_PER_H,
                        .updated_wall_us = DRIVER_WALL_START * 1000,
                        .expires_wall_ms = DRIVER_WALL_START + MS_PER_DAY};
    struct buf data, part;
    size_t opened;

    for (size_t k = 0; k < 2; k++)
        matchers_add(&sets[k], (struct matcher){.name = STR("a"), .value = STR("b")}, a);
    buf_init(&data, 0);
    buf_init(&part, 0);
    opened = pb_open(&data, 0);
    silence_record_add(&data, &s);
    pb_close(&data, opened);
    part_add(&part, STR(PART_SILENCES), buf_str(&data));
    cluster_net_inject_message(net, i, buf_str(&part));
    buf_clear(&part);
    buf_clear(&data);
    arena_free(a);
}

static void silence_with_several_matcher_sets_is_replicated(void **state)
{
    static const char id[] = "0a0a0a0a-0000-4000-8000-000000000000";
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    char path[64];

    (void)state;
    cluster_net_start_all(net);
    gossip_silence_with_two_sets(net, 0, id);
    cluster_net_advance(net, MS_PER_S);
    assert_contains(get_body(net, 1, "/api/v2/silences"), "\"state\":\"active\"");
    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", id);
    assert_int_equal(edge_call_api(cluster_net_node(net, 0), "DELETE", path, "", "")->status, 200);
    cluster_net_advance(net, MS_PER_S);
    assert_contains(get_body(net, 1, "/api/v2/silences"), "\"state\":\"expired\"");
    cluster_net_free(net);
}

static void new_peer_gets_all_silences_from_the_state_exchange(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    char body[2048], comment[1024];

    (void)state;
    cluster_net_start(net, 0);
    cluster_net_advance(net, 12 * MS_PER_S);
    memset(comment, 'x', sizeof(comment) - 1);
    comment[sizeof(comment) - 1] = '\0'; /* The comment makes the silence too large for a packet. */
    (void)snprintf(body, sizeof(body),
                   "{\"matchers\":[{\"name\":\"a\",\"value\":\"b\",\"isRegex\":false}],"
                   "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"2026-01-02T00:00:00Z\","
                   "\"createdBy\":\"me\",\"comment\":\"%s\"}",
                   comment);
    make_silence(net, 0, body);
    make_silence(net, 0, SILENCE("older"));
    cluster_net_advance(net, MS_PER_MIN);
    cluster_net_start(net, 1);
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_contains(get_body(net, 1, "/api/v2/silences"), "\"comment\":\"older\"");
    assert_contains(get_body(net, 1, "/api/v2/silences"), "\"comment\":\"xxxx");
    /* e1 does not gossip silences that only it was missing. */
    assert_contains(get_body(net, 1, "/metrics"),
                    "\ntocsin_gossip_changes_total{channel=\"sil\"} 0\n");
    cluster_net_free(net);
}

static size_t count_synced_edges(struct cluster_net *net, size_t n)
{
    size_t all = 0;

    for (size_t i = 0; i < n; i++)
        all += count(get_body(net, i, "/api/v2/silences"), "\"comment\":\"apart\"") == 20;
    return all;
}

/* After a partition, the first edge that exchanges state gossips the new silences, because the
 * other edges may not exchange state for another minute. */
static void silences_spread_quickly_after_a_partition(void **state)
{
    struct cluster_net *net = cluster_net_new(6, CONFIG);

    (void)state;
    for (size_t i = 0; i < 6; i++) {
        /* Stagger the starts, so that the edges do not all try to reconnect at the same time. */
        cluster_net_start(net, i);
        cluster_net_advance(net, MS_PER_S);
    }
    cluster_net_advance(net, 12 * MS_PER_S);
    cluster_net_partition(net, 5, true);
    cluster_net_advance(net, MS_PER_MIN);
    for (int i = 0; i < 20; i++)
        make_silence(net, 5, SILENCE("apart"));
    cluster_net_advance(net, MS_PER_S); /* The partitioned edge has no peers to gossip to. */
    assert_int_equal(count_synced_edges(net, 5), 0);
    cluster_net_partition(net, 5, false);
    for (int i = 0; i < 3000 && count_synced_edges(net, 5) == 0; i++)
        cluster_net_advance(net, 10);
    assert_in_range(count_synced_edges(net, 5), 1, 4);
    cluster_net_advance(net, 2 * MS_PER_S);
    assert_int_equal(count_synced_edges(net, 5), 5);
    cluster_net_free(net);
}

static void oversized_silence_is_sent_over_tcp(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);
    char body[2048], comment[1500];

    (void)state;
    cluster_net_start_all(net);
    memset(comment, 'x', sizeof(comment) - 1);
    comment[sizeof(comment) - 1] = '\0';
    (void)snprintf(body, sizeof(body), SILENCE("%s"), comment);
    make_silence(net, 2, body);
    cluster_net_advance(net, 100);
    for (size_t i = 0; i < 3; i++)
        assert_contains(get_body(net, i, "/api/v2/silences"), "\"comment\":\"xxxx");
    cluster_net_free(net);
}

/* A script might generate such a silence from the names of thousands of hosts. */
static void silence_with_a_huge_regex_is_replicated_and_stored(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);
    struct buf body;

    (void)state;
    buf_init(&body, 0);
    buf_add_str(&body, STR("{\"matchers\":[{\"name\":\"alertname\",\"isRegex\":true,\"value\":\""));
    for (int i = 0; i < 12000; i++)
        buf_add_fmt(&body, "host%05d.*|", i);
    buf_add_str(&body, STR("Down\"}],\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":"
                           "\"2026-01-02T00:00:00Z\",\"createdBy\":\"me\",\"comment\":\"all\"}"));
    cluster_net_start_all(net);
    make_silence(net, 1, body.p);
    cluster_net_advance(net, MS_PER_S);
    cluster_net_kill(net, 1);
    cluster_net_kill(net, 0);
    cluster_net_start(net, 0);
    cluster_net_advance(net, MS_PER_MIN);
    assert_int_equal(edge_post(cluster_net_node(net, 0), ALERT("Down")), 200);
    assert_contains(get_body(net, 0, "/api/v2/alerts"), "\"state\":\"suppressed\"");
    assert_int_equal(edge_post(cluster_net_node(net, 0), ALERT("Up")), 200);
    assert_contains(get_body(net, 0, "/api/v2/alerts"), "\"state\":\"active\"");
    buf_clear(&body);
    cluster_net_free(net);
}

/* A peer does not forward an oversized silence, because the edge that created it has already sent
 * it to every peer over TCP. The test tries sizes on both sides of the limit. */
static void oversized_silence_is_not_forwarded_by_peers(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    for (int n = 450; n < 650; n++) {
        char body[1024];

        (void)snprintf(body, sizeof(body), SILENCE("%0*d"), n, 0);
        make_silence(net, 0, body);
        cluster_net_advance(net, 500);
    }
    assert_lacks(get_body(net, 0, "/metrics"),
                 "\nalertmanager_oversized_gossip_message_sent_total{key=\"sil\"} 0\n");
    assert_lacks(get_body(net, 1, "/metrics"),
                 "\nalertmanager_silences_gossip_messages_propagated_total 0\n");
    assert_contains(get_body(net, 1, "/metrics"),
                    "\nalertmanager_oversized_gossip_message_sent_total{key=\"sil\"} 0\n");
    cluster_net_free(net);
}

static void a_thousand_silences_replicate_in_half_a_second(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    for (int i = 0; i < 1000; i++)
        make_silence(net, 0, SILENCE("one of many"));
    cluster_net_advance(net, 500);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(count(get_body(net, i, "/api/v2/silences"), "\"comment\""), 1000);
    assert_lacks(get_body(net, 0, "/metrics"),
                 "\ntocsin_gossip_changes_in_bulk_total{channel=\"sil\"} 0\n");
    assert_contains(get_body(net, 0, "/metrics"),
                    "\ntocsin_gossip_changes_total{channel=\"sil\"} 1000\n");
    cluster_net_free(net);
}

static void replicated_silence_survives_a_restart(void **state)
{
    struct cluster_net *net = cluster_net_new(2, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    make_silence(net, 0, SILENCE("kept"));
    cluster_net_advance(net, MS_PER_S);
    cluster_net_kill(net, 0);
    cluster_net_kill(net, 1);
    cluster_net_start(net, 1);
    assert_contains(get_body(net, 1, "/api/v2/silences"), "\"comment\":\"kept\"");
    cluster_net_free(net);
}

static void partitioned_peer_catches_up(void **state)
{
    struct cluster_net *net = cluster_net_new(3, CONFIG);

    (void)state;
    cluster_net_start_all(net);
    cluster_net_partition(net, 2, true);
    cluster_net_advance(net, MS_PER_MIN);
    assert_contains(get_body(net, 0, "/metrics"), "\nalertmanager_cluster_members 2\n");
    assert_contains(get_body(net, 2, "/metrics"), "\nalertmanager_cluster_members 1\n");
    make_silence(net, 0, SILENCE("of the many"));
    make_silence(net, 2, SILENCE("of the one"));
    cluster_net_partition(net, 2, false);
    cluster_net_advance(net, 20 * MS_PER_S);
    for (size_t i = 0; i < 3; i++) {
        assert_contains(get_body(net, i, "/metrics"), "\nalertmanager_cluster_members 3\n");
        assert_int_equal(count(get_body(net, i, "/api/v2/silences"), "\"comment\""), 2);
    }
    cluster_net_free(net);
}

/* Builds e0's full state with a limit of `room` bytes, or unlimited if it is 0. Returns the number
 * of silences, the number of notification log entries and the time of the oldest entry. */
static void read_state(struct cluster_net *net, size_t room, size_t *ret_silences,
                       size_t *ret_entries, int64_t *ret_earliest_wall_ms)
{
    struct arena *a = arena_new(0);
    struct full_state f;
    struct part p;
    struct err err;
    struct buf b;

    *ret_silences = *ret_entries = 0;
    *ret_earliest_wall_ms = INT64_MAX;
    buf_init(&b, room);
    edge_cluster_add_state(&b, NULL, edge_of(cluster_net_node(net, 0)->engine));
    assert_false(b.overflow);
    full_state_begin(&f, buf_str(&b));
    while (full_state_next(&f, &p)) {
        struct import im = {.records = p.data};
        struct nflog_record r;
        struct silence s;

        if (str_eq_c(p.key, PART_SILENCES)) {
            while (import_silence(&im, a, &s, &err) == IMPORT_RECORD)
                ++*ret_silences;
        } else {
            while (import_nflog(&im, a, &r, &err) == IMPORT_RECORD) {
                ++*ret_entries;
                *ret_earliest_wall_ms = min_i64(*ret_earliest_wall_ms, r.at_wall_ms);
            }
        }
        assert_int_equal(im.at, p.data.n);
    }
    assert_int_equal(full_state_result(&f, &err), 0);
    buf_clear(&b);
    arena_free(a);
}

/* A notification log that is too large for a state exchange must not displace any silence. */
static void full_state_prefers_silences_then_the_newest_log_entries(void **state)
{
    struct cluster_net *net = cluster_net_new(1, CONFIG);
    size_t silences, entries;
    int64_t earliest;

    (void)state;
    cluster_net_start_all(net);
    cluster_net_advance(net, MS_PER_MIN);
    for (int i = 0; i < 40; i++) {
        char name[8];

        (void)snprintf(name, sizeof(name), "A%02d", i);
        gossip_nflog_entry(net, 0, name, true, DRIVER_WALL_START + i * MS_PER_S);
    }
    for (int i = 0; i < 3; i++)
        make_silence(net, 0, SILENCE("first"));
    read_state(net, 0, &silences, &entries, &earliest);
    assert_int_equal(silences, 3);
    assert_int_equal(entries, 40);
    assert_contains(get_body(net, 0, "/metrics"),
                    "\ntocsin_gossip_state_left_out_total{channel=\"nfl\"} 0\n");
    read_state(net, 1600, &silences, &entries, &earliest);
    assert_int_equal(silences, 3);
    assert_in_range(entries, 5, 20);
    assert_int_equal(earliest, DRIVER_WALL_START + (40 - (int64_t)entries) * MS_PER_S);
    assert_lacks(get_body(net, 0, "/metrics"),
                 "\ntocsin_gossip_state_left_out_total{channel=\"nfl\"} 0\n");
    read_state(net, 400, &silences, &entries, &earliest);
    assert_in_range(silences, 1, 2);
    /* Log entries only fill the space that is too small for another silence. */
    assert_in_range(entries, 0, 2);
    assert_lacks(get_body(net, 0, "/metrics"),
                 "\ntocsin_gossip_state_left_out_total{channel=\"sil\"} 0\n");
    cluster_net_free(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(silence_is_replicated_to_all_peers),
        cmocka_unit_test(silence_expiry_is_replicated),
        cmocka_unit_test(a_returning_peer_does_not_revive_an_ended_silence),
        cmocka_unit_test(silence_with_several_matcher_sets_is_replicated),
        cmocka_unit_test(new_peer_gets_all_silences_from_the_state_exchange),
        cmocka_unit_test(silences_spread_quickly_after_a_partition),
        cmocka_unit_test(oversized_silence_is_sent_over_tcp),
        cmocka_unit_test(silence_with_a_huge_regex_is_replicated_and_stored),
        cmocka_unit_test(oversized_silence_is_not_forwarded_by_peers),
        cmocka_unit_test(a_thousand_silences_replicate_in_half_a_second),
        cmocka_unit_test(replicated_silence_survives_a_restart),
        cmocka_unit_test(partitioned_peer_catches_up),
        cmocka_unit_test(full_state_prefers_silences_then_the_newest_log_entries),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
