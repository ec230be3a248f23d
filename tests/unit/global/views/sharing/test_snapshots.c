/* Connects two real edges of the site fra1 to a global node, in virtual time. */
#include "common/core/sharing/snapshot.h"
#include "global/core/cluster/sites/edge_snapshot.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/views/sharing/receive.h"
#include "tests/lib/edge_setup.h"
#include "tests/unit/global/fixture.h"

#define AM \
    "global: {resolve_timeout: 1m}\nroute: {receiver: nobody}\nreceivers: [{name: nobody}]\n" \
    "inhibit_rules: [{source_matchers: [alertname=Cause], target_matchers: " \
    "[alertname=Symptom]}]\n"
#define FEDERATION \
    "version: 1\nsite: fra1\nuplink:\n  trust_domain: example.org\n" \
    "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n" \
    "  globals: [{name: g1, url: 'https://g1'}]\n"
#define SHARING FEDERATION "share: {enabled: true}\n"
#define FIRING "\"endsAt\":\"2030-01-01T00:00:00Z\""
#define RESOLVED "\"endsAt\":\"2020-01-01T00:00:00Z\""
#define SETTLE_S 140

static struct world w;
static struct test_edge {
    struct driver d;
    const char *group;    /* NULL for the main group. */
    size_t served, bytes; /* The requests that were looked at, and the size of all parts. */
    bool is_cut, loses_responses, loses_batches;
    bool sees_crowd; /* The node reports 200 edges, and takes a second to respond. */
    unsigned delayed_ticks;
} edges[2];

static void start_edge(size_t i, const char *federation, const char *uuid)
{
    struct engine_input in = {.kind = ENGINE_START, .start = {.fresh = true}};

    edges[i] = (struct test_edge){0};
    edge_setup_options.node = i == 0 ? STR("e1") : STR("e2");
    edge_setup_unstarted(&edges[i].d, AM, federation);
    edges[i].d.now = w.now;
    str_copy(in.start.uuid, sizeof(in.start.uuid), str_from(uuid));
    memset(in.start.boot, uuid[0], sizeof(in.start.boot) - 1);
    driver_step(&edges[i].d, &in);
}

static void serve(struct test_edge *e, struct driver_send s)
{
    const char *what = strrchr(s.url.p, '/') + 1;
    bool is_part = strcmp(what, "snapshots") == 0;
    struct engine_delivery d = {.send_id = s.id, .outcome = SEND_NOT_SENT};
    struct buf body CLEARED = BUF_EMPTY;

    if (s.body.n == 0) /* The long poll stays open. */
        return;
    e->bytes += is_part ? s.body.n : 0;
    if (!e->is_cut && !(e->loses_batches && strcmp(what, "batches") == 0)) {
        const struct peer from = {"fra1", e == edges ? "e1" : "e2", e->group};
        const struct answer *a = world_answer(&w, world_post(&w, from, what, s.body.p));
        const char *count = e->sees_crowd ? strstr(a->body, "\"edges\":2") : NULL;

        d.outcome = is_part && e->loses_responses ? SEND_AMBIGUOUS : SEND_ANSWERED;
        d.status = a->status;
        d.body = str_from(a->body);
        if (count != NULL) {
            buf_add_fmt(&body, "%.*s\"edges\":200%s", (int)(count - a->body), a->body,
                        strchr(count, '2') + 1);
            d.body = buf_str(&body);
        }
    }
    driver_deliver_full(&e->d, &d);
}

static void run(int seconds)
{
    for (int n = 0; n < 10 * seconds; n++) {
        world_run_to(&w, w.now.mono_ms + 100);
        for (struct test_edge *e = edges; e < edges + 2; e++) {
            driver_advance(&e->d, 100);
            if (e->sees_crowd && e->served < e->d.sends.n && ++e->delayed_ticks % 10 != 0)
                continue;
            while (e->served < e->d.sends.n)
                serve(e, e->d.sends.v[e->served++]);
        }
    }
}

/* The initial state is the group of the second edge. */
static int setup(void **state)
{
    world_init(&w);
    start_edge(0, SHARING, UUID_A);
    start_edge(1, SHARING, UUID_B);
    edges[1].group = *state;
    run(SETTLE_S);
    return 0;
}

static int teardown(void **state UNUSED)
{
    edge_teardown(&edges[0].d);
    edge_teardown(&edges[1].d);
    world_clear(&w);
    return 0;
}

static void post_as(size_t edge, const char *name, const char *severity, unsigned n,
                    const char *members)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (unsigned i = 0; i < n; i++)
        buf_add_fmt(&b,
                    "%c{\"labels\":{\"alertname\":\"%s\",\"severity\":\"%s\",\"instance\":\"h%u\","
                    "\"site\":\"ams1\"},%s}",
                    i > 0 ? ',' : '[', name, severity, i, members);
    buf_add_char(&b, ']');
    assert_int_equal(edge_post(&edges[edge].d, b.p), 200);
}

static void post(size_t edge, const char *name, unsigned n, const char *members)
{
    post_as(edge, name, "warning", n, members);
}

static void silence(const char *name)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b,
                "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"%s\",\"isRegex\":false}],"
                "\"startsAt\":\"2020-01-01T00:00:00Z\"," FIRING
                ",\"createdBy\":\"ann\",\"comment\":\"c\"}",
                name);
    assert_int_equal(edge_call_api(&edges[0].d, "POST", "/api/v2/silences", "", b.p)->status, 200);
}

static const char *get(const char *path, const char *query)
{
    struct engine_input in = {.kind = ENGINE_REQUEST,
                              .request = {.id = w.next_request++,
                                          .who = {.kind = PRINCIPAL_USER, .user = STR("ann")},
                                          .method = STR("GET"),
                                          .path = str_from(path),
                                          .query = str_from(query)}};

    world_step(&w, &in);
    world_run_to(&w, w.now.mono_ms);
    assert_int_equal(world_status(&w, in.request.id), 200);
    return world_answer(&w, in.request.id)->body;
}

#define ALERTS(query) get("/api/tocsin/v1/alerts", "local=true" query)
#define SILENCES(query) get("/api/v1/silences", "local=true" query)
#define SITES() get("/api/v1/sites", "local=true")
#define TOTAL(n) "{\"v\":1,\"alerts\":" #n ","
#define STATE(name) "\"local\":{\"state\":\"" name "\""

static void the_union_appears_within_30_seconds(void **state UNUSED)
{
    uint64_t txn = w.newest_txn;

    post(0, "Cause", 2, FIRING);
    post(1, "Cause", 3, FIRING);
    post(0, "Symptom", 1, FIRING);
    post(0, "Fan", 1, FIRING);
    silence("Fan");
    run(10);
    assert_int_equal(w.newest_txn, txn);
    assert_int_equal(report_count(world_global(&w)), 0);
    assert_contains(ALERTS("&filter=site=fra1"), TOTAL(5) "\"active\":3,\"local\":5");
    assert_contains(ALERTS("&filter=alertname=Fan"), STATE("silenced"));
    assert_contains(ALERTS("&filter=alertname=Symptom"), STATE("inhibited"));
    assert_contains(ALERTS("&filter=site=ams1"), TOTAL(0));
    assert_contains(SILENCES("&site=fra1&team=root"), "Fan");
    assert_lacks(SILENCES("&site=ams1"), "Fan");
    assert_contains(SITES(), STATE("current"));
    assert_contains(get("/api/tocsin/v1/alerts", ""), TOTAL(0));
    assert_lacks(get("/api/v1/silences", ""), "local");
    assert_lacks(get("/api/v1/sites", ""), "local");

    post(1, "Cause", 3, RESOLVED);
    post_as(0, "Down", "critical", 1, FIRING);
    run(30);
    assert_contains(ALERTS(""), TOTAL(5) "\"active\":3,\"local\":4");
}

static void a_peer_supersedes_a_dead_edge(void **state UNUSED)
{
    post(0, "Fan", 3, FIRING);
    post(1, "Fan", 1, FIRING);
    run(30);
    edges[0].is_cut = true;
    run(30);
    assert_contains(ALERTS(""), TOTAL(1));
    assert_contains(SITES(), STATE("current"));
    edges[0].is_cut = false;
    run(30);
    assert_contains(ALERTS(""), TOTAL(3));
}

static void an_alert_is_active_if_any_connected_edge_says_so(void **state UNUSED)
{
    post(0, "Fan", 1, FIRING);
    post(1, "Fan", 1, FIRING);
    run(7);
    silence("Fan");
    for (unsigned n = 1; n <= 4; n++) { /* The edges take turns at reporting last. */
        post(n % 2, "Other", n, FIRING);
        run(6);
        assert_contains(ALERTS("&filter=alertname=Fan"), TOTAL(1) "\"active\":1");
    }
    edges[1].is_cut = true;
    run(30);
    assert_contains(ALERTS("&filter=alertname=Fan"), TOTAL(1) "\"active\":0");
}

static void a_group_does_not_supersede_another(void **state UNUSED)
{
    post(0, "Fan", 1, FIRING);
    post(1, "Disk", 2, FIRING);
    run(10);
    assert_contains(SITES(), STATE("current"));
    edges[1].is_cut = true;
    run(60);
    assert_contains(ALERTS(""), TOTAL(3));
    assert_contains(SITES(), STATE("stale"));
    world_restart(&w);
    run(30);
    assert_contains(ALERTS(""), TOTAL(1));
    assert_contains(SITES(), STATE("partial"));
}

static void turning_sharing_off_also_removes_a_dead_peers_alerts(void **state UNUSED)
{
    post(0, "Fan", 1, FIRING);
    run(10);
    edge_reconfigure(&edges[1].d, AM, FEDERATION);
    run(30);
    assert_contains(ALERTS(""), TOTAL(1));
    edges[0].is_cut = true;
    run(60);
    assert_contains(SITES(), STATE("stale"));
    run(60);
    assert_contains(ALERTS(""), TOTAL(0));
    assert_contains(SITES(), STATE("off"));
}

static void a_dark_site_keeps_its_data_until_the_node_restarts(void **state UNUSED)
{
    post(0, "Fan", 1, FIRING);
    post(1, "Battery", 1, FIRING);
    run(30);
    edges[0].is_cut = edges[1].is_cut = true;
    run(300);
    assert_contains(ALERTS(""), TOTAL(2));
    assert_contains(SITES(), STATE("stale") ",\"age_ms\":30");
    world_restart(&w);
    assert_contains(SITES(), STATE("no_data"));
    edges[0].is_cut = edges[1].is_cut = false;
    run(30);
    assert_contains(ALERTS("&forwarded=false&filter=instance=h0"), TOTAL(2));
    world_restart(&w);
    run(30);
    assert_contains(ALERTS("&forwarded=false&filter=instance=h0"), TOTAL(2));
}

static void an_unsettled_edge_does_not_empty_the_list(void **state UNUSED)
{
    static const char *const streams[] = {UUID_A, UUID_C};

    edges[1].is_cut = true;
    for (size_t i = 0; i < ARRAY_SIZE(streams); i++) {
        post(0, "Fan", 3, FIRING);
        run(30);
        edge_teardown(&edges[0].d);
        start_edge(0, SHARING, streams[i]);
        post(0, "Fan", 1, FIRING);
        run(100);
        assert_contains(ALERTS(""), TOTAL(3));
        assert_contains(SITES(), STATE("partial"));
        run(50);
        assert_contains(ALERTS(""), TOTAL(1));
    }
}

static void the_settings_limit_what_leaves_the_site(void **state UNUSED)
{
    edge_reconfigure(&edges[0].d, AM,
                     FEDERATION "share: {enabled: true, matchers: [alertname!=Secret]}");
    edge_reconfigure(&edges[1].d, AM, FEDERATION);
    post(0, "Secret", 1, FIRING);
    post(1, "Secret", 1, FIRING);
    post(0, "Fan", 1, FIRING ",\"annotations\":{\"summary\":\"s\",\"description\":\"Secret\"}");
    silence("Secret");
    silence("Fan");
    run(30);
    assert_contains(ALERTS(""), TOTAL(1));
    for (size_t i = 0; i < ARRAY_SIZE(edges); i++) {
        VEC_EACH (&edges[i].d.sends, const struct driver_send, s)
            assert_lacks(s->body.p, "Secret");
    }
    assert_contains(SITES(), "\"silences_off\":false");
    edge_reconfigure(&edges[0].d, AM, FEDERATION "share: {enabled: true, silences: false}");
    run(30);
    assert_lacks(SILENCES(""), "Fan");
    assert_contains(SITES(), "\"silences_off\":true");
    edge_reconfigure(&edges[0].d, AM, FEDERATION);
    run(30);
    assert_contains(ALERTS(""), TOTAL(0));
    assert_contains(SITES(), STATE("off"));
}

static void changed_text_waits_five_minutes(void **state UNUSED)
{
    post(0, "Fan", 1, FIRING ",\"annotations\":{\"summary\":\"900 rpm\"}");
    run(10);
    post(0, "Fan", 1, FIRING ",\"annotations\":{\"summary\":\"800 rpm\"}");
    run(280);
    assert_contains(ALERTS(""), "900 rpm");
    run(30);
    assert_contains(ALERTS(""), "800 rpm");
}

static void a_storm_keeps_each_name_and_exact_counts_within_the_rate(void **state UNUSED)
{
    for (size_t i = 0; i < ARRAY_SIZE(edges); i++) {
        post(i, "Storm", 5000, FIRING);
        post(i, "Battery", 2, FIRING);
    }
    edges[0].bytes = 0;
    run(10);
    assert_in_range(edges[0].bytes, KIB(16), 10 * KIB(16));
    assert_contains(SITES(), STATE("partial"));
    run(40);
    assert_contains(ALERTS("&filter=severity=warning"), TOTAL(5002));
    assert_contains(ALERTS("&filter=alertname=Battery"), "\"local\":2,\"omitted\":0");
    assert_contains(SITES(), "\"omitted_alerts\":3002");
    edges[0].bytes = 0;
    post(0, "Fan", 1, FIRING);
    run(30);
    assert_contains(ALERTS(""), "Fan");
    assert_in_range(edges[0].bytes, 1, KIB(2));
}

static void large_alerts_and_further_silences_are_only_counted(void **state UNUSED)
{
    char name[SNAPSHOT_RECORD_BYTES_MAX + 1] = "";

    memset(name, 'a', sizeof(name) / 2);
    post(0, name, 300, FIRING);
    memset(name, 'b', sizeof(name) - 1);
    post(0, name, 1, FIRING);
    for (size_t i = 0; i < SNAPSHOT_SILENCES_MAX + 3; i++)
        silence("Fan");
    run(120);
    assert_contains(ALERTS(""), TOTAL(301));
    assert_contains(SILENCES(""), "\"local_omitted\":3");
    assert_in_range(world_metric(&w, "tocsin_global_snapshot_bytes"), 1, SNAPSHOT_BYTES_MAX);
}

static void lost_responses_do_not_affect_the_uplink(void **state UNUSED)
{
    size_t duty_changes = heard.duty;

    edges[0].loses_responses = true;
    post(0, "Fan", 3, FIRING);
    run(60);
    post(0, "Fan", 2, RESOLVED);
    edges[0].loses_responses = false;
    run(30);
    assert_contains(ALERTS(""), TOTAL(1));
    assert_int_equal(heard.duty, duty_changes);
}

static void nothing_is_sent_during_a_backlog(void **state UNUSED)
{
    edges[0].is_cut = true;
    post_as(0, "Down", "critical", 5, FIRING);
    run(40);
    post(0, "Fan", 1, FIRING);
    edges[0].is_cut = false;
    edges[0].loses_batches = true;
    edges[0].bytes = 0;
    run(15);
    assert_int_equal(edges[0].bytes, 0);
    edges[0].loses_batches = false;
    run(30);
    assert_contains(ALERTS(""), "Fan");
}

static void nothing_is_sent_during_a_mass_reconnection(void **state UNUSED)
{
    edges[0].is_cut = true;
    run(20);
    post(0, "Fan", 1, FIRING);
    edges[0].is_cut = false;
    edges[0].sees_crowd = true;
    edges[0].bytes = 0;
    run(30);
    assert_int_equal(edges[0].bytes, 0);
    run(30);
    assert_contains(ALERTS(""), "Fan");
}

static int send_part(struct peer from, bool first, const char *records)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b,
                "{\"v\":1,\"stream\":\"" UUID_A "\",\"series\":\"0000000000000002\",\"first\":%s,"
                "\"url\":\"javascript:1\",\"records\":[%s]}",
                first ? "true" : "false", records);
    return world_status(&w, world_post(&w, from, "snapshots", b.p));
}

#define RECORD(members) "{\"key\":\"0000000000000001\"," members "}"

static void invalid_parts_change_nothing(void **state UNUSED)
{
    static const char *const invalid[] = {"{",
                                          "1",
                                          "{}",
                                          RECORD("\"labels\":{\"a\":1}"),
                                          RECORD("\"labels\":{},\"state\":\"x\""),
                                          RECORD("\"labels\":{},\"omitted\":1")};
    struct buf large CLEARED = BUF_EMPTY;

    post(0, "Fan", 1, FIRING);
    run(10);
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_int_equal(send_part(fra_e1, true, invalid[i]), 400);
    buf_add_fmt(&large, RECORD("\"labels\":{\"a\":\"%9000d\"}"), 1);
    assert_int_equal(send_part(fra_e1, true, large.p), 413);
    buf_add_fmt(&large, "%70000d", 1);
    assert_int_equal(send_part(fra_e1, true, large.p), 413);
    assert_int_equal(send_part(ams_e1, true, RECORD("\"labels\":{}")), 403);
    assert_int_equal(send_part(fra_e2, true, RECORD("\"labels\":{}")), 403);
    assert_int_equal(send_part(fra_e1, false, RECORD("\"labels\":{}")), 409);
    assert_contains(ALERTS(""), TOTAL(1));
    post_as(0, "Down", "critical", 1, FIRING);
    run(1);
    assert_int_equal(report_count(world_global(&w)), 1);
}

static void parts_are_limited_and_are_not_contact(void **state UNUSED)
{
    struct edge_snapshot *other = stream_find(world_global(&w), STR(UUID_B))->snapshot;
    int status = 200;

    edges[0].is_cut = edges[1].is_cut = true;
    run(100);
    for (unsigned n = 0; n < 500 && status == 200; n++) {
        struct buf b CLEARED = BUF_EMPTY;

        buf_add_fmt(&b, "{\"key\":\"%016x\",\"labels\":{\"a\":\"%8000d\"}}", n, 1);
        status = send_part(fra_e1, n == 0, b.p);
    }
    assert_int_equal(status, 507);
    assert_contains(SITES(), "over_limit");
    assert_lacks(SITES(), "javascript");
    assert_int_equal(site_silent_count(world_global(&w)), 1);
    assert_int_equal(send_part(fra_e1, true, RECORD("\"labels\":{}")), 200);
    other->bytes = SNAPSHOTS_MEMORY_MAX;
    assert_int_equal(send_part(fra_e1, true, RECORD("\"labels\":{}")), 507);
}

#define LINKS \
    ",\"generatorURL\":\"http://prometheus/graph?g0.expr=up\",\"annotations\":{\"summary\":\"The " \
    "fan is slow\"," \
    "\"runbook_url\":\"https://ann:secret@wiki/fan\",\"dashboard\":\"https://grafana/d/" \
    "1\",\"bad\":\"javascript:alert(1)\",\"note\":\"private\"}"

static void each_alert_has_its_links_even_after_their_carrier_resolves(void **state UNUSED)
{
    post(0, "Fan", 3, FIRING LINKS);
    for (unsigned resolved = 0; resolved < 3; resolved++) {
        const char *body;

        if (resolved > 0)
            post(0, "Fan", resolved, RESOLVED);
        run(10);
        body = ALERTS("&filter=instance=h2");
        assert_contains(body,
                        "\"dashboard\":\"https://grafana/d/1\",\"runbook_url\":\"https://wiki/"
                        "fan\"},\"generator_url\":\"http://prometheus/graph?g0.expr=up\"");
        assert_lacks(body, "javascript");
        assert_lacks(body, "private");
    }
}

static void links_displace_no_alert_and_runbooks_come_first(void **state UNUSED)
{
    char name[16], members[1024];

    for (int n = 0; n < 400; n++) {
        (void)snprintf(name, sizeof(name), "A%d", n);
        (void)snprintf(members, sizeof(members),
                       FIRING ",\"annotations\":{\"runbook_url\":\"https://wiki/"
                              "%d\",\"dashboard\":\"https://grafana/%0700d\"}",
                       n, n);
        post(0, name, 5, members);
    }
    run(90);
    assert_contains(SITES(), "\"alerts\":2000,\"silences\":0,\"omitted_alerts\":0");
    for (int n = 0; n < 400; n += 7) {
        (void)snprintf(members, sizeof(members),
                       "local=true&filter=instance=h4&filter=alertname=A%d", n);
        assert_contains(get("/api/tocsin/v1/alerts", members), "https://wiki/");
    }
}

static void the_node_checks_the_links_of_an_edge(void **state UNUSED)
{
    assert_int_equal(
        send_part(fra_e1, true,
                  RECORD("\"labels\":{\"alertname\":\"A\"},\"link_set\":\"0000000000000001\","
                         "\"links\":{\"__source__\":\"data:x\",\"runbook_url\":\"javascript:x\","
                         "\"summary\":\"https://x\"}")),
        200);
    assert_contains(ALERTS(""), "\"annotations\":{},\"silenced_by\"");
}

static void a_silenced_alert_names_the_author_and_the_reason(void **state UNUSED)
{
    post(0, "Fan", 1, FIRING);
    post_as(0, "Down", "critical", 1, FIRING);
    silence("Fan");
    silence("Down");
    run(10);
    assert_contains(ALERTS("&filter=alertname=Fan"), "\"created_by\":\"ann\",\"comment\":\"c\"");
    assert_contains(ALERTS("&filter=alertname=Down"), "\"created_by\":\"ann\",\"comment\":\"c\"");
}

static void words_search_the_label_values_and_the_summary(void **state UNUSED)
{
    post(0, "Fan", 3, FIRING LINKS);
    post_as(0, "Down", "critical", 2, FIRING);
    run(10);
    assert_contains(ALERTS("&q=H1"), TOTAL(2));
    assert_contains(ALERTS("&q=SLOW+h1"), TOTAL(1));
    assert_contains(ALERTS("&q=h1&filter=severity=critical"), TOTAL(1));
    assert_contains(ALERTS("&q=instance"), TOTAL(0));
    assert_contains(ALERTS("&q=.*"), TOTAL(0));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define TEST_TWO_GROUPS(name) \
    cmocka_unit_test_prestate_setup_teardown(name, setup, teardown, (char[]){"storage"})

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_union_appears_within_30_seconds),
        TEST(a_peer_supersedes_a_dead_edge),
        TEST_TWO_GROUPS(an_alert_is_active_if_any_connected_edge_says_so),
        TEST_TWO_GROUPS(a_group_does_not_supersede_another),
        TEST(turning_sharing_off_also_removes_a_dead_peers_alerts),
        TEST(a_dark_site_keeps_its_data_until_the_node_restarts),
        TEST(an_unsettled_edge_does_not_empty_the_list),
        TEST(the_settings_limit_what_leaves_the_site),
        TEST(changed_text_waits_five_minutes),
        TEST(a_storm_keeps_each_name_and_exact_counts_within_the_rate),
        TEST(large_alerts_and_further_silences_are_only_counted),
        TEST(lost_responses_do_not_affect_the_uplink),
        TEST(nothing_is_sent_during_a_backlog),
        TEST(nothing_is_sent_during_a_mass_reconnection),
        TEST(invalid_parts_change_nothing),
        TEST(each_alert_has_its_links_even_after_their_carrier_resolves),
        TEST(links_displace_no_alert_and_runbooks_come_first),
        TEST(the_node_checks_the_links_of_an_edge),
        TEST(a_silenced_alert_names_the_author_and_the_reason),
        TEST(words_search_the_label_values_and_the_summary),
        TEST(parts_are_limited_and_are_not_contact),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
