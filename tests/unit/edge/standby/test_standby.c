/* Tests that edges escalate according to standby.steps while no global node can page for the
 * site. */
#include "tests/unit/edge/standby_world.h"

#include "edge/core/standby/record_store_merge.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"

static void alert_is_escalated_during_a_partition_until_it_resolves(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 15 * MS_PER_S, ""); /* g1 may still hold paging duty. */
    assert_paged(&w, LAPSE_MS - 15 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"alertname\":\"DiskFull\""));
    assert_non_null(strstr(w.last_body, "\"reason\":\"standby\""));
    assert_paged(&w, 4 * MS_PER_MIN + 45 * MS_PER_S, "");
    assert_paged(&w, 15 * MS_PER_S, "boss@0 ");
    assert_paged(&w, 10 * MS_PER_MIN, "sms@0 "); /* The steps start over. */
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    fire(&w, "DiskFull", false);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

static void standby_ends_when_a_global_node_responds_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    set_partitioned(&w, false);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    assert_string_equal(w.g[0].holder, "g1");
    teardown(&w);
}

#define TWO_GLOBALS \
    "version: 1\nsite: fra1\nuplink:\n" \
    "  trust_domain: example.org\n" \
    "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1:9195'}, {name: g2, url: 'https://g2:9195'}]\n"

/* When the failed node's term has lapsed, the second global node gets paging duty, so the edge does
 * not page. */
static void edge_does_not_page_if_a_second_global_node_takes_over(void **state)
{
    struct fake_global g[2];
    struct world w = {.net = cluster_net_new(1, AM), .n = 1};
    size_t gone = 0;

    (void)state;
    cluster_net_federate(w.net, TWO_GLOBALS STANDBY);
    fake_global_init(&g[0], "g1");
    fake_global_init(&g[1], "g2");
    cluster_net_start(w.net, 0);
    for (int64_t at = 0; at < 5 * MS_PER_MIN; at += 100) {
        cluster_net_advance(w.net, 100);
        fake_globals_serve(g, 2, cluster_net_node(w.net, 0));
        answer_receivers(&w, 0);
        if (at != MS_PER_MIN)
            continue;
        gone = strcmp(g[0].holder, "g1") == 0 ? 0 : 1;
        g[gone].mode = FAKE_DROPS_REQUESTS;
        fire(&w, "DiskFull", true);
    }
    assert_string_equal(g[1 - gone].holder, gone == 0 ? "g2" : "g1");
    assert_string_equal(w.pages, "");
    fake_global_clear(&g[0]);
    fake_global_clear(&g[1]);
    cluster_net_free(w.net);
}

static void edge_pages_the_next_step_on_time(void **state)
{
    struct world w;

    (void)state;
    fire_and_partition(&w, ",\"next_ms\":300000,\"team\":\"storage\"");
    assert_paged(&w, 290 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"team\":\"storage\""));
    assert_non_null(strstr(w.last_body, "\"incident\":\"" INCIDENT "\""));
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

/* The alert resolves during the partition and fires again a minute later. It still belongs to the
 * incident that has already been paged. */
static void quickly_refiring_alert_stays_in_the_same_incident(void **state)
{
    struct world w;

    (void)state;
    fire_and_partition(&w, ",\"next_ms\":300000");
    run(&w, 10 * MS_PER_S);
    fire(&w, "DiskFull", false);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 210 * MS_PER_S, "");
    assert_paged(&w, 20 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

static void global_ack_applies_at_the_edge(void **state)
{
    struct world w;

    (void)state;
    fire_and_partition(&w, ",\"next_ms\":60000,\"acks\":[{\"id\":\"a1\",\"at_ms\":1}]");
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
    fire_and_partition(
        &w, ",\"next_ms\":60000,\"acks\":[{\"id\":\"a1\",\"at_ms\":1}],\"revoked\":[\"a1\"]");
    assert_paged(&w, 65 * MS_PER_S, "sms@0 ");
    teardown(&w);
    /* An ack does not cover alerts that its global node did not know about. */
    fire_and_partition(&w,
                       ",\"next_ms\":60000,\"acks\":[{\"id\":\"a1\",\"at_ms\":1,\"known\":{}}]");
    assert_paged(&w, 65 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

/* The ack refers to another epoch of the edge's stream, so sequence numbers cannot be compared. It
 * covers the alert only if it is newer than the alert. */
static void ack_from_another_epoch_is_compared_by_time(void **state)
{
    struct world w;
    char text[200];

    (void)state;
    for (int before = 0; before < 2; before++) {
        const struct edge *e;

        setup(&w, 1, FEDERATION STANDBY);
        e = edge_of(cluster_net_node(w.net, 0)->engine);
        fire(&w, "DiskFull", true);
        run(&w, 2 * MS_PER_S);
        (void)snprintf(text, sizeof(text),
                       ",\"next_ms\":60000,\"acks\":[{\"id\":\"a1\",\"at_ms\":%lld,"
                       "\"known\":{\"%s\":[77,1]}}]%s",
                       (long long)edge_started_at(e).wall_ms + (before == 0 ? MS_PER_H : 0),
                       spool_stream(uplink_spool(edge_uplink(e))).p, standby_member());
        send_mirror(&w, text);
        run(&w, 3 * MS_PER_S);
        set_partitioned(&w, true);
        assert_paged(&w, 65 * MS_PER_S, before == 0 ? "" : "sms@0 ");
        teardown(&w);
    }
}

static const struct edge *first_edge(const struct world *w)
{
    return edge_of(cluster_net_node(w->net, 0)->engine);
}

/* Sets up two teams' incidents that have the same standby ID, and partitions the site. `acked` is
 * the index of the incident that is acknowledged. If `lists` is true, g1 lists the alerts of each
 * incident. */
static void fire_for_two_teams(struct world *w, int acked, bool lists)
{
    struct str stream;

    setup(w, 1, FEDERATION STANDBY);
    fire(w, "DiskFull\",\"team\":\"storage", true);
    fire(w, "DiskFull\",\"team\":\"web", true);
    run(w, 2 * MS_PER_S);
    stream = spool_stream(uplink_spool(edge_uplink(first_edge(w))));
    for (int n = 0; n < 2; n++) {
        char ack[200] = "", list[40] = "", text[400];
        struct spool_row row;

        assert_true(spool_next(uplink_spool(edge_uplink(first_edge(w))), (uint64_t)n + 1, &row));
        if (lists)
            (void)snprintf(list, sizeof(list), ",\"alerts\":[\"%016lx\"]", row.fp);
        if (n == acked)
            (void)snprintf(ack, sizeof(ack),
                           ",\"acks\":[{\"id\":\"a1\",\"at_ms\":%lld,\"known\":{\"%s\":[1,2]}}]",
                           (long long)cluster_net_node(w->net, 0)->now.wall_ms, stream.p);
        (void)snprintf(text, sizeof(text), ",\"next_ms\":60000%s%s%s", ack, list, standby_member());
        send_mirror(w, text);
        strstr(w->g[0].mirrors, INCIDENT)[0] = n == 0 ? '0' : 'f';
        run(w, 3 * MS_PER_S);
    }
    set_partitioned(w, true);
}

/* The ack must not cover the other team's incident, even though the acknowledging node knew the
 * alerts of both. */
static void ack_covers_only_its_incident(void **state)
{
    struct world w;

    (void)state;
    for (int n = 0; n < 4; n++) {
        fire_for_two_teams(&w, n % 2, n >= 2);
        assert_paged(&w, 70 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

static void ack_outlasts_other_incidents_with_the_same_name(void **state)
{
    struct world w;

    (void)state;
    fire_for_two_teams(&w, 0, true);
    assert_paged(&w, 70 * MS_PER_S, "sms@0 ");
    fire(&w, "DiskFull\",\"team\":\"web", false);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    assert_contains(request_as(&w, 0, NULL, "GET", INCIDENTS, "")->body.p, "\"acked_by\"");
    teardown(&w);
}

/* The ID in the list can change from the standby ID to that of a global incident at any time. */
static void standby_id_stays_valid_beside_a_global_id(void **state UNUSED)
{
    char id[STANDBY_ID_N + 1], path[120];
    struct world w;

    fire_and_partition(&w, ",\"next_ms\":60000");
    assert_paged(&w, 65 * MS_PER_S, "sms@0 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(request_as(&w, 0, "mia", "POST", path, "")->status, 200);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

static void global_ids_of_incidents_with_the_same_name_are_valid(void **state UNUSED)
{
    char path[] = INCIDENTS "/" INCIDENT;
    struct world w;

    fire_for_two_teams(&w, 0, true);
    assert_paged(&w, 70 * MS_PER_S, "sms@0 ");
    for (const char *first = "0fe"; *first != '\0'; first++) {
        path[sizeof(INCIDENTS)] = *first;
        assert_int_equal(request_as(&w, 0, "mia", "GET", path, "")->status,
                         *first != 'e' ? 200 : 404);
    }
    teardown(&w);
}

static void snooze_replaces_the_ack_of_an_incident_with_the_same_name(void **state UNUSED)
{
    char id[STANDBY_ID_N + 1] = INCIDENT, path[120];
    struct world w;

    fire_for_two_teams(&w, 0, true);
    assert_paged(&w, 70 * MS_PER_S, "sms@0 ");
    id[0] = 'f';
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/snooze", id);
    assert_int_equal(request_as(&w, 0, "mia", "POST", path, "{\"duration\":\"3m\"}")->status, 200);
    fire(&w, "DiskFull\",\"team\":\"web", false);
    assert_paged(&w, 175 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

/* A new alert fires after the ack, and the partition starts while the global node is still waiting
 * to page for it. */
static void alert_not_covered_by_an_ack_is_paged_immediately(void **state)
{
    static const char *const next[] = {"1800000", "-1"};
    struct world w;
    char text[400];

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(next); n++) {
        setup(&w, 1, FEDERATION STANDBY);
        fire(&w, "DiskFull", true);
        run(&w, 2 * MS_PER_S);
        (void)snprintf(text, sizeof(text),
                       ",\"next_ms\":%s,\"acks\":[{\"id\":\"a1\",\"at_ms\":%lld,"
                       "\"known\":{\"%s\":[1,1]}}]%s",
                       next[n], (long long)cluster_net_node(w.net, 0)->now.wall_ms,
                       spool_stream(uplink_spool(edge_uplink(first_edge(&w)))).p, standby_member());
        send_mirror(&w, text);
        run(&w, 3 * MS_PER_S);
        fire(&w, "DiskFull\",\"instance\":\"b", true);
        run(&w, 2 * MS_PER_S);
        set_partitioned(&w, true);
        assert_paged(&w, LAPSE_MS, "sms@0 ");
        teardown(&w);
    }
}

static void exhausted_policy_is_not_restarted(void **state)
{
    struct world w;

    (void)state;
    fire_and_partition(&w, ",\"next_ms\":-1");
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

static void alert_without_a_mirror_is_paged_immediately(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    set_partitioned(&w, true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    teardown(&w);
}

/* A mirror without a hint does not say which alerts belong to its incident. The edge does not page
 * for the alerts that the global node has, because they may be acknowledged. */
static void alerts_that_a_mirror_without_a_hint_may_cover_are_not_paged(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    send_mirror(&w, "");
    run(&w, 3 * MS_PER_S);
    set_partitioned(&w, true);
    fire(&w, "Down", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"alertname\":\"Down\""));
    assert_paged(&w, 4 * MS_PER_MIN, "");
    teardown(&w);
}

/* A partitioned global node may have paged any step that was due before its term ended. */
static void possible_duplicate_page_is_marked(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"possible_duplicate\":\"takeover\""));
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 ");
    assert_non_null(strstr(w.last_body, "\"possible_duplicate\":\"\""));
    fire(&w, "Down", true); /* Its start time is before the partition. */
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"possible_duplicate\":\"takeover\""));
    (void)driver_request(cluster_net_node(w.net, 0), "POST", "/api/v2/alerts", "",
                         "[{\"labels\":{\"alertname\":\"New\",\"severity\":\"critical\"}}]");
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"possible_duplicate\":\"\""));
    teardown(&w);
    fire_and_partition(&w, ",\"next_ms\":20000"); /* g1's next step is due before its term ends. */
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"possible_duplicate\":\"takeover\""));
    teardown(&w);
}

/* The global nodes report another edge of the site that is not in this edge's cluster. */
static void pages_from_unclustered_edges_are_marked_as_duplicates(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    w.g[0].streams = "[{\"node\":\"e9\",\"stream\":\"s9\",\"live\":true,\"holder\":\"g1\","
                     "\"grants\":true}]";
    run(&w, 20 * MS_PER_S);
    set_partitioned(&w, true);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"possible_duplicate\":\"dc_split\""));
    teardown(&w);
}

/* A restarted global node may have lost the journal, and would then page too early. */
static void restarted_global_node_gets_the_journal_before_the_grant(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    set_partitioned(&w, false);
    run(&w, MS_PER_MIN);
    free(w.g[0].journal);
    w.g[0].journal = NULL;
    (void)snprintf(w.g[0].boot, sizeof(w.g[0].boot), "b2");
    w.g[0].echoes = 0;
    for (int n = 0; w.g[0].echoes == 0; n++) {
        assert_true(n < 600);
        run(&w, 100);
    }
    assert_non_null(w.g[0].journal);
    assert_non_null(strstr(w.g[0].journal, "\"steps\":1"));
    teardown(&w);
}

static void no_pages_are_sent_without_standby_steps(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

static void permanent_page_failure_does_not_delay_the_next_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    w.sms_fails = true;
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_paged(&w, 31 * MS_PER_S, "boss@0 ");
    teardown(&w);
}

static void one_edge_pages_and_the_next_takes_over(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 3, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cluster_net_kill(w.net, 0);
    w.down[0] = true;
    assert_paged(&w, 5 * MS_PER_MIN - 10 * MS_PER_S, "");
    assert_paged(&w, 15 * MS_PER_S, "boss@1 ");
    assert_paged(&w, 10 * MS_PER_MIN, "sms@1 ");
    teardown(&w);
}

/* The first edge has just restarted and is not on standby yet, so the second edge takes the step.
 */
static void alerts_that_keep_arriving_do_not_postpone_a_takeover(void **state UNUSED)
{
    struct world w;
    char name[64];

    setup(&w, 2, FEDERATION STANDBY);
    set_partitioned(&w, true);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 4 * MS_PER_MIN + 55 * MS_PER_S, "sms@0 ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    for (int n = 0; n < 9; n++) {
        (void)snprintf(name, sizeof(name), "DiskFull\",\"instance\":\"%d", n);
        fire(&w, name, true);
        run(&w, MS_PER_S);
    }
    assert_string_equal(w.pages, "boss@1 ");
    teardown(&w);
}

/* Posts alerts of one incident until the spool is full and rejects one. */
static void fill_spool(struct world *w)
{
    struct driver *d = cluster_net_node(w->net, 0);
    char text[4001], *body = xmalloc(5000);
    int status = 200;

    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    for (int n = 0; status == 200; n++) {
        assert_true(n < 1000);
        (void)snprintf(body, 5000,
                       "[{\"labels\":{\"alertname\":\"Flood\",\"instance\":\"%d\","
                       "\"severity\":\"critical\"},\"annotations\":{\"text\":\"%s\"},"
                       "\"endsAt\":\"2027-01-01T00:00:00Z\"}]",
                       n, text);
        status = driver_reply(d, driver_request(d, "POST", "/api/v2/alerts", "", body))->status;
    }
    assert_int_equal(status, 503);
    free(body);
}

static void alerts_rejected_by_a_full_spool_are_escalated(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY "spool: {max_bytes: 1MiB}\n");
    set_partitioned(&w, true);
    fill_spool(&w);
    fire(&w, "Before", true);
    assert_paged(&w, LAPSE_MS, "sms@0 sms@0 "); /* One page is for Flood, and one is for Before. */
    fire(&w, "Late", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_non_null(strstr(w.last_body, "\"alertname\":\"Late\""));
    fire(&w, "Late", false);
    fire(&w, "Before", false);
    assert_paged(&w, 5 * MS_PER_MIN, "boss@0 "); /* Only Flood is still escalated. */
    teardown(&w);
}

static void only_one_edge_pages_a_step_that_is_overdue_after_a_refire(void **state UNUSED)
{
    struct world w;

    setup(&w, 2, FEDERATION STANDBY);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 4 * MS_PER_MIN, "sms@0 ");
    fire(&w, "DiskFull", false);
    run(&w, 2 * MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 4 * MS_PER_MIN, "sms@0 "); /* The resolved notification has ended the run. */
    fire(&w, "DiskFull", false);
    run(&w, 2 * MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

static void incidents_are_deleted_an_hour_after_the_reconnect(void **state UNUSED)
{
    const struct standby *s;
    struct world w;

    setup(&w, 1, FEDERATION STANDBY);
    s = edge_standby(edge_of(cluster_net_node(w.net, 0)->engine));
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    set_partitioned(&w, false);
    fire(&w, "DiskFull", false);
    run(&w, 59 * MS_PER_MIN);
    assert_false(TAILQ_EMPTY(&s->incidents));
    run(&w, 3 * MS_PER_MIN);
    assert_true(TAILQ_EMPTY(&s->incidents));
    teardown(&w);
}

/* Gossip repeats records, and a record that counts as new cancels the pending pages. */
static void a_repeated_acknowledgement_from_a_peer_changes_nothing(void **state UNUSED)
{
    char path[80], id[STANDBY_ID_N + 1];
    struct standby_record copy;
    struct driver *d;
    struct edge *e;
    struct world w;

    setup(&w, 1, FEDERATION STANDBY);
    d = cluster_net_node(w.net, 0);
    e = edge_of(d->engine);
    set_partitioned(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    assert_int_equal(request_as(&w, 0, "bob", "POST", path, "{\"user\":\"\"}")->status, 200);
    copy = standby_find(edge_standby(e), str_from(id))->r;
    assert_false(standby_merge_step_and_answer(e, standby_find(edge_standby(e), str_from(id)),
                                               &copy, d->now, NULL));
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alert_is_escalated_during_a_partition_until_it_resolves),
        cmocka_unit_test(standby_ends_when_a_global_node_responds_again),
        cmocka_unit_test(edge_does_not_page_if_a_second_global_node_takes_over),
        cmocka_unit_test(edge_pages_the_next_step_on_time),
        cmocka_unit_test(quickly_refiring_alert_stays_in_the_same_incident),
        cmocka_unit_test(global_ack_applies_at_the_edge),
        cmocka_unit_test(ack_from_another_epoch_is_compared_by_time),
        cmocka_unit_test(ack_covers_only_its_incident),
        cmocka_unit_test(ack_outlasts_other_incidents_with_the_same_name),
        cmocka_unit_test(standby_id_stays_valid_beside_a_global_id),
        cmocka_unit_test(global_ids_of_incidents_with_the_same_name_are_valid),
        cmocka_unit_test(snooze_replaces_the_ack_of_an_incident_with_the_same_name),
        cmocka_unit_test(alert_not_covered_by_an_ack_is_paged_immediately),
        cmocka_unit_test(exhausted_policy_is_not_restarted),
        cmocka_unit_test(alert_without_a_mirror_is_paged_immediately),
        cmocka_unit_test(alerts_that_a_mirror_without_a_hint_may_cover_are_not_paged),
        cmocka_unit_test(possible_duplicate_page_is_marked),
        cmocka_unit_test(pages_from_unclustered_edges_are_marked_as_duplicates),
        cmocka_unit_test(restarted_global_node_gets_the_journal_before_the_grant),
        cmocka_unit_test(no_pages_are_sent_without_standby_steps),
        cmocka_unit_test(permanent_page_failure_does_not_delay_the_next_step),
        cmocka_unit_test(one_edge_pages_and_the_next_takes_over),
        cmocka_unit_test(alerts_that_keep_arriving_do_not_postpone_a_takeover),
        cmocka_unit_test(alerts_rejected_by_a_full_spool_are_escalated),
        cmocka_unit_test(only_one_edge_pages_a_step_that_is_overdue_after_a_refire),
        cmocka_unit_test(incidents_are_deleted_an_hour_after_the_reconnect),
        cmocka_unit_test(a_repeated_acknowledgement_from_a_peer_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
