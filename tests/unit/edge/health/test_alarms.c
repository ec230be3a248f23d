/* Tests the alarms that the edge raises about its certificates, clock, database, receivers, peers
 * and spool. */
#include "tests/unit/edge/uplink_world.h"

#include "common/base/text/time_text.h"

static struct engine_health healthy(void)
{
    return (struct engine_health){.cert_ends_wall_ms = TIME_NEVER,
                                  .ca_ends_wall_ms = TIME_NEVER,
                                  .crl_ends_wall_ms = TIME_NEVER,
                                  .free_bytes = MIB(100)};
}

static void report_health(struct world *w, struct engine_health h)
{
    struct engine_input in = {.kind = ENGINE_HEALTH, .health = h};

    driver_step(&w->d, &in);
    driver_settle(&w->d);
}

/* Returns the labels of the firing TocsinCertificateExpiring alarm, or "" if there is none. */
static const char *certificate_alarm(struct world *w)
{
    static char text[512];
    uint64_t id =
        driver_request(&w->d, "GET", "/api/v2/alerts",
                       "active=true&filter=alertname%3D%22TocsinCertificateExpiring%22", "");
    const char *labels;

    driver_more(&w->d, id);
    labels = strstr(driver_reply(&w->d, id)->body.p, "\"labels\":");
    if (labels == NULL)
        return "";
    assert_null(strstr(labels + 1, "\"labels\":")); /* At most one such alarm may fire. */
    (void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(labels, "}"), labels);
    return text;
}

static void certificate_alarm_fires_30_7_and_1_days_before_expiry(void **state)
{
    static const struct {
        int64_t left_ms;
        const char *severity, *within; /* NULL if no alarm is expected. */
        bool ca_only;
    } cases[] = {
        {TIME_NEVER, NULL, NULL},
        {120 * MS_PER_DAY + 1, NULL, NULL},
        {120 * MS_PER_DAY, "warning", "120d", true},
        {30 * MS_PER_DAY + 1, "warning", "120d", true},
        {30 * MS_PER_DAY, "warning", "30d"},
        {7 * MS_PER_DAY + 1, "warning", "30d"},
        {7 * MS_PER_DAY, "critical", "7d"},
        {MS_PER_DAY, "critical", "1d"},
        {-MS_PER_DAY, "critical", "1d"},
        {365 * MS_PER_DAY, NULL, NULL}, /* Renewal resolves the alarm. */
        {MS_PER_H, "critical", "1d"},
        {TIME_NEVER, NULL, NULL},
    };
    struct world w;
    char want[256];

    (void)state;
    setup(&w, FED);
    for (unsigned which = 0; which < 3; which++) {
        static const char *const what[] = {"certificate", "ca", "crl"};

        for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
            struct engine_health h = healthy();
            int64_t *ends[] = {&h.cert_ends_wall_ms, &h.ca_ends_wall_ms, &h.crl_ends_wall_ms};

            if (cases[i].left_ms != TIME_NEVER)
                *ends[which] = w.d.now.wall_ms + cases[i].left_ms;
            report_health(&w, h);
            want[0] = '\0';
            if (cases[i].severity != NULL && (!cases[i].ca_only || strcmp(what[which], "ca") == 0))
                (void)snprintf(want, sizeof(want),
                               "\"labels\":{\"alertname\":\"TocsinCertificateExpiring\",\"node\":"
                               "\"e1\",\"severity\":\"%s\",\"site\":\"fra1\",\"what\":\"%s\","
                               "\"within\":\"%s\"",
                               cases[i].severity, what[which], cases[i].within);
            assert_string_equal(certificate_alarm(&w), want);
        }
    }
    run(&w, 2000);
    assert_int_equal(w.g[0].registers_n, 0); /* Alarms are not forwarded to the global tier. */
    teardown(&w);
}

static void web_certificate_alarm_allows_a_renewal_with_15_days_left(void **state)
{
    static const struct {
        int64_t days;
        const char *labels;
    } cases[] = {{14, NULL},
                 {10, "\"warning\",\"site\":\"fra1\",\"what\":\"web\",\"within\":\"10d\""},
                 {3, "\"critical\",\"site\":\"fra1\",\"what\":\"web\",\"within\":\"3d\""},
                 {1, "\"critical\",\"site\":\"fra1\",\"what\":\"web\",\"within\":\"1d\""},
                 {45, NULL}};
    struct engine_health h = healthy();
    struct world w;

    (void)state;
    setup(&w, FED);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        h.web_cert_ends_wall_ms = w.d.now.wall_ms + cases[i].days * MS_PER_DAY;
        report_health(&w, h);
        if (cases[i].labels != NULL)
            assert_contains(certificate_alarm(&w), cases[i].labels);
        else
            assert_string_equal(certificate_alarm(&w), "");
    }
    teardown(&w);
}

static void a_rejected_reload_raises_an_alarm_after_ten_minutes(void **state)
{
    struct engine_health h = healthy();
    struct world w;

    (void)state;
    setup(&w, FED);
    str_copy(h.load_error, sizeof(h.load_error), STR("line 3: unknown key"));
    for (int minutes = 0; minutes <= 10; minutes += 5) {
        report_health(&w, h);
        assert_int_equal(has_alarm(&w, "TocsinReloadFailing"), minutes == 10);
        run(&w, 5 * MS_PER_MIN);
    }
    report_health(&w, healthy());
    assert_false(has_alarm(&w, "TocsinReloadFailing"));
    report_health(&w, h);
    assert_false(has_alarm(&w, "TocsinReloadFailing"));
    teardown(&w);
}

/* The alarm gives an absolute expiry time, so that it is still correct when it is repeated days
 * later. */
static void certificate_alarm_includes_the_expiry_time(void **state)
{
    struct engine_health h = healthy();
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w, FED);
    h.cert_ends_wall_ms = h.crl_ends_wall_ms = INT64_C(1767225600000); /* 2026-01-01 00:00 UTC */
    report_health(&w, h);
    id = driver_request(&w.d, "GET", "/api/v2/alerts", "", "");
    driver_more(&w.d, id);
    assert_non_null(
        strstr(driver_reply(&w.d, id)->body.p,
               "The uplink certificate e.pem on edge fra1/e1 expires on 2026-01-01 at 00:00 UTC. "
               "Renew it, or the edge will be unable to reach the global nodes once it expires."));
    assert_non_null(strstr(driver_reply(&w.d, id)->body.p,
                           "unable to reach the global nodes one week after it expires"));
    teardown(&w);
}

static void run_with_global_clock(struct world *w, int64_t ahead_ms)
{
    w->g[0].wall_offset_ms = w->d.now.wall_ms - w->d.now.mono_ms + ahead_ms;
    run(w, 2 * MS_PER_MIN);
}

static bool alerts_contain(struct world *w, const char *text)
{
    uint64_t id = driver_request(&w->d, "GET", "/api/v2/alerts", "", "");

    driver_more(&w->d, id);
    return strstr(driver_reply(&w->d, id)->body.p, text) != NULL;
}

static void clock_alarm_is_updated_when_the_offset_changes_sign(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run_with_global_clock(&w, -20 * MS_PER_MIN);
    assert_true(alerts_contain(&w, " behind."));
    run_with_global_clock(&w, 20 * MS_PER_MIN);
    assert_true(alerts_contain(&w, " ahead."));
    assert_false(alerts_contain(&w, " behind."));
    teardown(&w);
}

static void alarm_notifies_and_resolves(void **state)
{
    struct engine_health h = healthy();
    struct world w;
    const struct driver_send *s;

    (void)state;
    setup(&w, FED);
    h.store_failing = true;
    report_health(&w, h);
    run(&w, 1500);
    assert_true(has_alarm(&w, "TocsinStoreFailing"));
    assert_int_equal(driver_open_sends(&w.d), 1);
    s = driver_open_send(&w.d, 0);
    assert_non_null(strstr(s->body.p, "TocsinStoreFailing"));
    driver_deliver(&w.d, s->id, 200);
    h.store_failing = false;
    report_health(&w, h);
    assert_false(has_alarm(&w, "TocsinStoreFailing"));
    run(&w, 6 * MS_PER_MIN);
    assert_int_equal(driver_open_sends(&w.d), 1);
    assert_non_null(strstr(driver_open_send(&w.d, 0)->body.p, "\"status\":\"resolved\""));
    teardown(&w);
}

static void database_alarm_fires_without_a_federation_file(void **state)
{
    struct engine_health h = healthy();
    struct world w = {.n = 0};

    (void)state;
    edge_setup(&w.d, AM, NULL);
    h.store_failing = true;
    report_health(&w, h);
    assert_true(has_alarm(&w, "TocsinStoreFailing"));
    edge_teardown(&w.d);
}

/* If the site name changes, the edge must resolve the alarm that has the old labels, because
 * nothing else would resolve it. */
static void alarm_resolves_when_the_site_name_changes(void **state)
{
    static const char other_site[] = "version: 1\nsite: par1\nuplink:\n"
                                     "  trust_domain: example.org\n"
                                     "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n"
                                     "  globals: [" G1 "]\n";
    static const struct {
        const char *federation;
        bool restart;
    } cases[] = {{other_site, true}, {NULL, true}, {other_site, false}, {NULL, false}};
    struct engine_health h = healthy();
    struct world w;

    (void)state;
    h.store_failing = true;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        setup(&w, FED);
        report_health(&w, h);
        run(&w, 1500);
        driver_deliver(&w.d, driver_open_send(&w.d, 0)->id, 200);
        if (cases[i].restart)
            edge_restart(&w.d, AM, cases[i].federation);
        else
            edge_reconfigure(&w.d, AM, cases[i].federation);
        driver_settle(&w.d);
        assert_false(has_alarm(&w, "TocsinStoreFailing"));
        run(&w, 6 * MS_PER_MIN);
        assert_int_equal(driver_open_sends(&w.d), 1);
        assert_contains(driver_open_send(&w.d, 0)->body.p, "\"status\":\"resolved\"");
        teardown(&w);
    }
}

/* An alert from an external rule is forwarded normally, even if it has the name of an edge
 * alarm. */
static void external_alert_with_an_alarm_name_is_forwarded(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 100);
    assert_int_equal(edge_post(&w.d, "[{\"labels\":{\"alertname\":\"TocsinUplinkDown\","
                                     "\"severity\":\"critical\",\"site\":\"fra1\"}}]"),
                     200);
    run(&w, 100);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    teardown(&w);
}

/* ---- Failing receivers ---- */

#define TWO_TEAMS \
    "route: {receiver: ops, group_wait: 1s, group_interval: 5m, repeat_interval: 100h, " \
    "routes: [{receiver: team, matchers: [team=a]}]}\n" \
    "receivers: [{name: ops, webhook_configs: [{url: 'http://ops.example/'}]}, " \
    "{name: team, webhook_configs: [{url: 'http://team.example/'}]}]\n"

/* Runs for `ms` while the team receiver responds with `status` and the ops receiver accepts
 * everything. Returns how many notifications to ops contained `text`. */
static unsigned respond_for(struct driver *d, int64_t ms, int status, const char *text)
{
    unsigned notified = 0;

    for (; ms > 0; ms -= MS_PER_S) {
        driver_advance(d, MS_PER_S);
        while (driver_open_sends(d) > 0) {
            const struct driver_send *s = driver_open_send(d, 0);
            bool ops = strstr(s->url.p, "ops") != NULL;

            notified += ops && strstr(s->body.p, text) != NULL;
            driver_deliver(d, s->id, ops ? 200 : status);
        }
    }
    return notified;
}

static void failing_receiver_raises_an_alarm(void **state)
{
    static const char job[] = "[{\"labels\":{\"alertname\":\"Job\",\"team\":\"a\"},"
                              "\"endsAt\":\"2027-01-01T00:00:00Z\"}]";
    struct world w = {.n = 0};

    (void)state;
    edge_setup(&w.d, TWO_TEAMS, NULL);
    assert_int_equal(edge_post(&w.d, job), 200);
    assert_int_equal(respond_for(&w.d, 4 * MS_PER_MIN, 404, "Tocsin"), 0);
    assert_int_equal(respond_for(&w.d, 4 * MS_PER_MIN, 404,
                                 "\"receiver\":\"team/webhook[0]\",\"severity\":\"warning\""),
                     1);
    assert_true(alerts_contain(&w, "unexpected status code 404"));
    edge_restart(&w.d, TWO_TEAMS, NULL); /* A restart does not resolve the alarm. */
    assert_int_equal(respond_for(&w.d, 10 * MS_PER_MIN, 404, "Tocsin"), 0);
    assert_true(has_alarm(&w, "TocsinReceiverFailing"));
    assert_int_equal(respond_for(&w.d, 11 * MS_PER_MIN, 200, "\"status\":\"resolved\""), 1);
    assert_false(has_alarm(&w, "TocsinReceiverFailing"));
    edge_teardown(&w.d);
}

/* The alarm resolves when a reload removes the failing receiver. */
static void removing_a_failing_receiver_resolves_its_alarm(void **state)
{
    struct world w = {.n = 0};

    (void)state;
    edge_setup(&w.d, TWO_TEAMS, NULL);
    assert_int_equal(edge_post(&w.d, "[{\"labels\":{\"alertname\":\"Job\",\"team\":\"a\"},"
                                     "\"endsAt\":\"2027-01-01T00:00:00Z\"}]"),
                     200);
    (void)respond_for(&w.d, 8 * MS_PER_MIN, 500, "");
    assert_true(has_alarm(&w, "TocsinReceiverFailing"));
    edge_reconfigure(&w.d,
                     "route: {receiver: ops}\n"
                     "receivers: [{name: ops, webhook_configs: [{url: 'http://ops.example/'}]}]\n",
                     NULL);
    (void)respond_for(&w.d, MS_PER_MIN, 200, "");
    assert_false(has_alarm(&w, "TocsinReceiverFailing"));
    edge_teardown(&w.d);
}

/* ---- Missing peers ---- */

#define PEERS(n) FED "peers: {expected: " n "}\n"

static void edge_without_a_cluster_reports_expected_peers_as_missing(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w, PEERS("3"));
    run(&w, 2 * MS_PER_MIN - 1);
    assert_false(has_alarm(&w, "TocsinPeersMissing"));
    run(&w, 1);
    assert_true(has_alarm(&w, "TocsinPeersMissing"));
    id = driver_request(&w.d, "GET", "/-/ready", "", "");
    assert_int_equal(driver_reply(&w.d, id)->status, 200);
    assert_string_equal(driver_reply(&w.d, id)->body.p,
                        "OK, degraded: 1 of 3 expected edges are in the cluster\n");
    /* The alarm is notified. It keeps firing after a restart, while the edge is still looking for
     * its peers. */
    run(&w, 1500);
    assert_int_equal(driver_open_sends(&w.d), 1);
    assert_non_null(strstr(driver_open_send(&w.d, 0)->body.p, "2 of the 3 edges expected"));
    driver_deliver(&w.d, driver_open_send(&w.d, 0)->id, 200);
    edge_restart(&w.d, AM, PEERS("3"));
    run(&w, 10);
    assert_true(has_alarm(&w, "TocsinPeersMissing"));
    edge_reconfigure(&w.d, AM, PEERS("1"));
    run(&w, 10);
    assert_false(has_alarm(&w, "TocsinPeersMissing"));
    id = driver_request(&w.d, "GET", "/-/ready", "", "");
    assert_string_equal(driver_reply(&w.d, id)->body.p, "OK");
    teardown(&w);
}

static void no_peers_are_missing_unless_expected_is_set(void **state)
{
    struct world w;
    uint64_t id;

    (void)state;
    setup(&w, FED);
    run(&w, 5 * MS_PER_MIN);
    assert_false(has_alarm(&w, "TocsinPeersMissing"));
    id = driver_request(&w.d, "GET", "/metrics", "", "");
    assert_null(strstr(driver_reply(&w.d, id)->body.p, "tocsin_cluster_peers"));
    teardown(&w);
}

/* ---- Spool size limit ---- */

#define SMALL_SPOOL "spool: {max_bytes: 1MiB}\n"

/* Posts alerts one at a time until one is rejected, and returns how many were accepted. */
static unsigned fill_spool(struct world *w)
{
    unsigned n = 0;
    int status = 200;

    while (status == 200) {
        assert_true(n < 10000);
        status = post(w, n, 1, true);
        n += status == 200;
    }
    assert_int_equal(status, 503);
    return n;
}

static void full_spool_raises_an_alarm_until_it_drains(void **state)
{
    struct world w;
    uint64_t id;
    unsigned accepted;

    (void)state;
    setup(&w, FED SMALL_SPOOL);
    run(&w, 100);
    w.g[0].mode = FAKE_FULL;
    accepted = fill_spool(&w);
    assert_true(accepted > 100);
    assert_true(has_alarm(&w, "TocsinSpoolFull"));
    /* A rejected alert is still processed locally, and the response says when to retry. */
    id = driver_request(&w.d, "POST", "/api/v2/alerts", "",
                        "[{\"labels\":{\"alertname\":\"Late\",\"severity\":\"critical\"}},"
                        "{\"labels\":{}}]");
    assert_int_equal(driver_reply(&w.d, id)->status, 503);
    assert_non_null(strstr(driver_reply(&w.d, id)->headers.p, "Retry-After: 5\n"));
    assert_true(has_alarm(&w, "Late"));
    /* Resolves are accepted, because the spool never drops changes to an alert that it has
     * admitted. */
    assert_int_equal(post(&w, 0, accepted, false), 200);
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 60000);
    assert_int_equal(fake_global_firing(&w.g[0]), 0);
    assert_false(has_alarm(&w, "TocsinSpoolFull"));
    /* When the rejected alert is posted again, it is forwarded. */
    assert_int_equal(edge_post(&w.d, "[{\"labels\":{\"alertname\":\"Late\",\"severity\":"
                                     "\"critical\"}}]"),
                     200);
    run(&w, 1000);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    teardown(&w);
}

/* g2 is unreachable for a long time. When the spool is full, it may drop rows that g1 has
 * confirmed, and g2 later receives them as gaps. */
static void full_spool_drops_rows_that_another_node_has_confirmed(void **state)
{
    struct world w;
    unsigned round = 0;
    uint64_t id;

    (void)state;
    setup(&w, FED2);
    edge_reconfigure(&w.d, AM, FED2 SMALL_SPOOL);
    w.n = 2;
    run(&w, 100);
    w.g[1].mode = FAKE_UNREACHABLE;
    for (; round < 40; round++) {
        assert_int_equal(post(&w, 100 * round, 100, true), 200);
        assert_int_equal(post(&w, 100 * round, 100, false), 200);
        run(&w, 1000);
        assert_int_equal(fake_global_firing(&w.g[0]), 0);
    }
    assert_int_equal(post(&w, 9000, 5, true), 200);
    id = driver_request(&w.d, "GET", "/metrics", "", "");
    assert_null(strstr(driver_reply(&w.d, id)->body.p, "tocsin_spool_freed_early_total 0\n"));
    w.g[1].mode = FAKE_HEALTHY;
    run(&w, 3 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 5);
    assert_int_equal(fake_global_firing(&w.g[1]), 5);
    assert_int_equal(spool_rows(&w), 5);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(certificate_alarm_fires_30_7_and_1_days_before_expiry),
        cmocka_unit_test(web_certificate_alarm_allows_a_renewal_with_15_days_left),
        cmocka_unit_test(a_rejected_reload_raises_an_alarm_after_ten_minutes),
        cmocka_unit_test(certificate_alarm_includes_the_expiry_time),
        cmocka_unit_test(clock_alarm_is_updated_when_the_offset_changes_sign),
        cmocka_unit_test(alarm_notifies_and_resolves),
        cmocka_unit_test(database_alarm_fires_without_a_federation_file),
        cmocka_unit_test(alarm_resolves_when_the_site_name_changes),
        cmocka_unit_test(external_alert_with_an_alarm_name_is_forwarded),
        cmocka_unit_test(failing_receiver_raises_an_alarm),
        cmocka_unit_test(removing_a_failing_receiver_resolves_its_alarm),
        cmocka_unit_test(edge_without_a_cluster_reports_expected_peers_as_missing),
        cmocka_unit_test(no_peers_are_missing_unless_expected_is_set),
        cmocka_unit_test(full_spool_raises_an_alarm_until_it_drains),
        cmocka_unit_test(full_spool_drops_rows_that_another_node_has_confirmed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
