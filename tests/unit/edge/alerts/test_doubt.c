/* Tests what the resolves of rule evaluators mean for paging (M1), and when an inhibition of pages
 * ends (M5). */
#include "tests/unit/edge/senders/sender_site.h"

#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"

#define CONFIG \
    "route:\n" \
    "  receiver: team\n" \
    "  group_interval: 10s\n" \
    "  routes: [{matchers: [alertname = Nightly], mute_time_intervals: [early]}]\n" \
    "time_intervals:\n" \
    "- {name: early, time_intervals: [{times: [{start_time: '00:02', end_time: '00:03'}]}]}\n" \
    "inhibit_rules:\n" \
    "- {source_matchers: [alertname = Cause], target_matchers: [alertname = Symptom]}\n" \
    "receivers: [{name: team}]\n"
#define VALID_MS (4 * MS_PER_MIN)

struct replica {
    const char *alertname, *address, *agent, *url;
    int64_t starts_ms, ends_ms, valid_ms;
};

static struct replica prometheus(const char *alertname, const char *address)
{
    return (struct replica){.alertname = alertname,
                            .address = address,
                            .agent = "Prometheus/3.5.0",
                            .url = "http://prometheus/graph",
                            .starts_ms = DRIVER_WALL_START - MS_PER_MIN,
                            .valid_ms = VALID_MS};
}

#define PAIR(name) struct replica a = prometheus(name, "10.0.0.1"), b = prometheus(name, "10.0.0.2")

static void repeat(struct driver *d, const struct replica *r)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b, "[{\"labels\":{\"alertname\":\"%s\",\"severity\":\"%s\"},\"startsAt\":\"",
                r->alertname, strcmp(r->alertname, "Cause") == 0 ? "warning" : "critical");
    time_add_rfc3339_ms(&b, r->starts_ms);
    buf_add_str(&b, STR("\",\"endsAt\":\""));
    time_add_rfc3339_ms(&b, r->ends_ms);
    buf_add_fmt(&b, "\",\"generatorURL\":\"%s\"}]", r->url);
    in.request = (struct engine_request){.id = d->next_request++,
                                         .method = STR("POST"),
                                         .path = STR("/api/v2/alerts"),
                                         .content_type = STR("application/json"),
                                         .from = str_from(r->address),
                                         .user_agent = str_from(r->agent),
                                         .body = buf_str(&b)};
    driver_step(d, &in);
    assert_int_equal(status(d, in.request.id), d->manual_store ? 0 : 200);
}

static void fire(struct driver *d, struct replica *r)
{
    r->ends_ms = d->now.wall_ms + r->valid_ms;
    repeat(d, r);
}

static void end(struct driver *d, struct replica *r)
{
    r->ends_ms = d->now.wall_ms;
    repeat(d, r);
}

static void miss_scrape(struct driver *d, struct replica *healthy, struct replica *blind)
{
    fire(d, healthy);
    fire(d, blind);
    end(d, blind);
}

static void lose_target(struct driver *d, struct replica *healthy, struct replica *blind)
{
    miss_scrape(d, healthy, blind);
    fire(d, healthy);
    repeat(d, blind);
}

static void fire_symptom(struct driver *d)
{
    struct replica r = prometheus("Symptom", "10.0.0.1");

    r.valid_ms = MS_PER_DAY;
    fire(d, &r);
}

static struct spool_row row_of(struct driver *d, const char *alertname)
{
    struct label v[] = {{STR("alertname"), str_from(alertname)},
                        {STR("severity"), STR("critical")}};
    struct spool_row row;

    assert_true(spool_newest(uplink_spool(edge_uplink(edge_of(d->engine))),
                             labels_fingerprint((struct labels){v, 2}), &row));
    return row;
}

static const char *state_of(struct spool_row row)
{
    if (!row.firing)
        return row.end.in_doubt ? "in doubt" : "resolved";
    if (str_starts(row.suppressed, STR("inhibited:")))
        return "inhibited";
    return row.suppressed.n > 0 ? "muted" : "firing";
}

#define assert_forwarded(d, name, want) assert_string_equal(state_of(row_of(d, name)), want)

static bool shows(struct driver *d, const char *path, const char *text)
{
    return strstr(edge_call_api(d, "GET", path, "", "")->body.p, text) != NULL;
}

static void assert_inhibited_for(struct driver *d, int64_t ms)
{
    driver_advance(d, ms - 1);
    assert_forwarded(d, "Symptom", "inhibited");
    assert_int_equal(row_of(d, "Symptom").transitions, 1);
    driver_advance(d, 1);
    assert_forwarded(d, "Symptom", "firing");
}

static int start_edge(void **state)
{
    edge_setup_options.alerts_gc_ms = MS_PER_MIN;
    *state = xcalloc(1, sizeof(struct driver));
    edge_setup(*state, CONFIG, SITE);
    return 0;
}

static int stop_edge(void **state)
{
    edge_teardown(*state);
    free(*state);
    return 0;
}

/* ---- doubt ---- */

static void the_last_replica_ends_the_doubt(void **state)
{
    struct driver *d = *state;
    PAIR("Down");

    miss_scrape(d, &a, &b);
    assert_forwarded(d, "Down", "in doubt");
    assert_true(shows(d, "/metrics", "in_doubt_total{reason=\"contradicted\"} 1\n"));
    edge_restart(d, CONFIG, SITE);
    repeat(d, &b);
    assert_forwarded(d, "Down", "in doubt");
    end(d, &a);
    assert_forwarded(d, "Down", "resolved");
    assert_int_equal(row_of(d, "Down").episode, 1);

    driver_advance(d, MS_PER_MIN);
    a.starts_ms = d->now.wall_ms;
    fire(d, &a);
    repeat(d, &b);
    assert_forwarded(d, "Down", "firing");
    assert_false(row_of(d, "Down").chain.gap_in_doubt);
}

static void replicas_behind_a_proxy_differ_in_url_or_start(void **state)
{
    struct replica a = prometheus("Url", "10.0.0.1"), b = a;

    b.url = "http://other/graph";
    miss_scrape(*state, &a, &b);
    assert_forwarded(*state, "Url", "in doubt");
    a = b = prometheus("Start", "10.0.0.1");
    b.starts_ms++;
    fire(*state, &a);
    fire(*state, &b);
    driver_advance(*state, MS_PER_MIN);
    miss_scrape(*state, &a, &b);
    assert_forwarded(*state, "Start", "in doubt");
}

static void only_the_expiry_of_an_evaluator_is_in_doubt(void **state)
{
    static const char *const cases[][3] = {
        {"Prometheus/", "", "in doubt"},
        {"Thanos/0.43.0", "", "in doubt"},
        {"Go-http-client/1.1", "http://h/vmalert/alert?group_id=1&alert_id=2", "in doubt"},
        {"Go-http-client/1.1", "http://h/vmalert/api/v1/alert?group_id=1&alert_id=2", "in doubt"},
        {"Go-http-client/2.0", "http://h/api/v1/1/2/status", "in doubt"},
        {"Go-http-client/1.1", "", "resolved"},
        {"curl/7.88.1", "http://prometheus/graph", "resolved"}};
    struct replica r = prometheus("Down", "10.0.0.1");

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        r.agent = cases[i][0];
        r.url = cases[i][1];
        fire(*state, &r);
        edge_restart(*state, CONFIG, SITE);
        driver_advance(*state, ALERTS_GRACE_MS);
        assert_forwarded(*state, "Down", cases[i][2]);
    }
}

static void an_expired_report_contradicts_nothing(void **state)
{
    PAIR("Down");

    fire(*state, &a);
    for (int i = 0; i < 4; i++) {
        driver_advance(*state, MS_PER_MIN);
        fire(*state, &b);
    }
    edge_restart(*state, CONFIG, SITE);
    end(*state, &b);
    assert_forwarded(*state, "Down", "resolved");
}

static void a_restarted_evaluator_does_not_contradict_itself(void **state)
{
    struct driver *d = *state;
    struct replica r = prometheus("Down", "10.0.0.1");

    fire(d, &r);
    r.starts_ms = d->now.wall_ms;
    fire(d, &r);
    driver_advance(d, MS_PER_MIN);
    fire(d, &r);
    end(d, &r);
    assert_forwarded(d, "Down", "resolved");
}

static void a_resolve_from_anyone_else_is_certain(void **state)
{
    PAIR("Down");

    fire(*state, &a);
    end(*state, &b);
    assert_forwarded(*state, "Down", "resolved");
    lose_target(*state, &a, &b);
    b.agent = "curl/7.88.1";
    end(*state, &b);
    assert_forwarded(*state, "Down", "resolved");
}

static void a_resolve_from_a_fast_clock_is_not_an_expiry(void **state)
{
    PAIR("Down");

    miss_scrape(*state, &a, &b);
    a.valid_ms = 10 * MS_PER_S;
    fire(*state, &a);
    driver_advance(*state, a.valid_ms);
    assert_forwarded(*state, "Down", "resolved");
}

static void a_flapping_replica_does_not_displace_a_firing_one(void **state)
{
    PAIR("Down");

    fire(*state, &a);
    for (int i = 0; i < 20; i++, b.starts_ms++) {
        fire(*state, &b);
        end(*state, &b);
        assert_forwarded(*state, "Down", "in doubt");
    }
}

/* ---- resolves from a clock that is slightly ahead ---- */

static void end_ahead(struct driver *d, struct replica *r, int64_t ahead_ms)
{
    r->ends_ms = d->now.wall_ms + ahead_ms;
    repeat(d, r);
}

static void fire_again(struct driver *d, struct replica *r)
{
    r->starts_ms = d->now.wall_ms;
    fire(d, r);
}

static void an_early_resolve_counts_only_for_paging(void **state)
{
    static const char *const agents[] = {"curl/7.88.1", "Prometheus/3.5.0"};
    struct driver *d = *state;

    for (size_t i = 0; i < ARRAY_SIZE(agents); i++) {
        struct replica r = prometheus("Down", "10.0.0.1");
        uint64_t seq;

        r.agent = agents[i];
        fire_again(d, &r);
        end_ahead(d, &r, 5001);
        assert_forwarded(d, "Down", "firing");
        end_ahead(d, &r, 5000);
        assert_forwarded(d, "Down", "resolved");
        assert_true(str_contains(row_of(d, "Down").json, STR("\"explicit\"")));
        seq = row_of(d, "Down").seq;
        repeat(d, &r);
        edge_restart(d, CONFIG, SITE);
        edge_reconfigure(d, CONFIG, SITE);
        driver_advance(d, MS_PER_MIN);
        assert_true(shows(d, "/api/v2/alerts", "\"Down\""));
        driver_advance(d, ALERTS_GRACE_MS);
        assert_int_equal(row_of(d, "Down").seq, seq);
    }
}

static void a_repeated_early_resolve_does_not_fire_after_a_clock_step(void **state)
{
    static const char *const agents[] = {"curl/7.88.1", "Prometheus/3.5.0"};
    struct driver *d = *state;

    for (size_t i = 0; i < ARRAY_SIZE(agents); i++) {
        struct replica r = prometheus("Down", "10.0.0.1");

        r.agent = agents[i];
        fire_again(d, &r);
        end_ahead(d, &r, 300);
        d->now.wall_ms -= MS_PER_DAY;
        driver_advance(d, 30 * MS_PER_S);
        repeat(d, &r);
        assert_forwarded(d, "Down", "resolved");
        d->now.wall_ms += MS_PER_DAY;
        fire_again(d, &r);
        assert_forwarded(d, "Down", "firing");
    }
}

static void a_recurrence_after_an_early_resolve_has_its_own_start(void **state)
{
    struct driver *d = *state;
    struct replica r = prometheus("Down", "10.0.0.1");

    fire(d, &r);
    end_ahead(d, &r, 300);
    driver_advance(d, 30 * MS_PER_S);
    fire_again(d, &r);
    assert_forwarded(d, "Down", "firing");
    assert_int_equal(row_of(d, "Down").chain.gap_ms, 30 * MS_PER_S);
    assert_int_equal(row_of(d, "Down").starts_wall_ms, r.starts_ms);
    edge_restart(d, CONFIG, SITE);
    fire(d, &r);
    assert_true(shows(d, "/api/v2/alerts", "\"startsAt\":\"2025-12-31T23:59:00"));
    end(d, &r);
    assert_int_equal(row_of(d, "Down").starts_wall_ms, r.starts_ms);
}

static void an_early_resolve_begins_and_ends_a_doubt(void **state)
{
    PAIR("Down");

    for (int early = 1; early <= 3; early++) {
        fire_again(*state, &a);
        fire_again(*state, &b);
        driver_advance(*state, MS_PER_S);
        end_ahead(*state, &a, (early & 1) != 0 ? 300 : 0);
        assert_forwarded(*state, "Down", "in doubt");
        end_ahead(*state, &b, (early & 2) != 0 ? 300 : 0);
        assert_forwarded(*state, "Down", "resolved");
        driver_advance(*state, VALID_MS);
        assert_forwarded(*state, "Down", "resolved");
    }
}

/* ---- a replica that does not confirm its report ---- */

#define TWO_RESENDS_MS (135 * MS_PER_S)

static void two_missed_resends_end_the_doubt(void **state)
{
    static const struct {
        int64_t period_s, doubt_s;
    } cases[] = {{0, 135}, {60, 135}, {80, 180}, {120, 240}};
    struct driver *d = *state;
    PAIR("Down");

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        int64_t doubt_ms = cases[i].doubt_s * MS_PER_S;

        fire_again(d, &a);
        fire_again(d, &b);
        driver_advance(d, cases[i].period_s * MS_PER_S);
        miss_scrape(d, &a, &b);
        driver_advance(d, doubt_ms - 1);
        assert_forwarded(d, "Down", "in doubt");
        driver_advance(d, 1);
        assert_forwarded(d, "Down", "resolved");
        assert_int_equal(row_of(d, "Down").end.mono_ms, d->now.mono_ms - doubt_ms);
    }
}

static void a_replica_that_returns_with_a_new_start_begins_a_firing(void **state)
{
    PAIR("Down");

    miss_scrape(*state, &a, &b);
    driver_advance(*state, MS_PER_MIN);
    fire_again(*state, &a);
    assert_true(row_of(*state, "Down").chain.new_firing);
    assert_false(row_of(*state, "Down").chain.gap_in_doubt);
}

static void recur_in_doubt(struct driver *d, struct replica *silent, struct replica *r)
{
    miss_scrape(d, silent, r);
    driver_advance(d, 30 * MS_PER_S);
    fire_again(d, r);
    assert_true(row_of(d, "Down").chain.gap_in_doubt);
}

static void a_recurrence_is_new_once_the_other_replica_returns(void **state)
{
    PAIR("Down");

    recur_in_doubt(*state, &a, &b);
    fire_again(*state, &a);
    assert_true(row_of(*state, "Down").chain.new_firing);
}

static void a_recurrence_is_new_after_two_resends_that_the_edge_could_receive(void **state)
{
    PAIR("Down");

    recur_in_doubt(*state, &a, &b);
    edge_restart(*state, CONFIG, SITE);
    driver_advance(*state, TWO_RESENDS_MS - 1);
    assert_false(row_of(*state, "Down").chain.new_firing);
    driver_advance(*state, 1);
    assert_forwarded(*state, "Down", "firing");
    assert_true(row_of(*state, "Down").chain.new_firing);
}

static void the_old_start_proves_a_gap_false_even_behind_a_proxy(void **state)
{
    struct replica a = prometheus("Down", "10.0.0.1"), b = a;

    b.starts_ms++;
    recur_in_doubt(*state, &a, &b);
    fire(*state, &a);
    edge_restart(*state, CONFIG, SITE);
    driver_advance(*state, VALID_MS - 1);
    assert_true(row_of(*state, "Down").chain.gap_in_doubt);
}

/* ---- repeated resolves ---- */

static void a_repeated_resolve_affects_only_the_alertmanager_view(void **state)
{
    struct driver *d = *state;
    uint64_t seq;
    PAIR("Down");

    lose_target(d, &a, &b);
    seq = row_of(d, "Down").seq;
    for (int i = 0; i < 15; i++) {
        driver_advance(d, MS_PER_MIN);
        fire(d, &a);
        assert_true(shows(d, "/api/v2/alerts", "\"Down\""));
        repeat(d, &b);
        assert_false(shows(d, "/api/v2/alerts", "\"Down\""));
    }
    assert_forwarded(d, "Down", "firing");
    assert_int_equal(row_of(d, "Down").seq, seq);
    end(d, &a);
    assert_forwarded(d, "Down", "resolved");
}

static void a_kept_alert_survives_restart_and_sweep_until_it_expires(void **state)
{
    PAIR("Down");

    a.valid_ms = MS_PER_H;
    lose_target(*state, &a, &b);
    edge_restart(*state, CONFIG, SITE);
    driver_advance(*state, MS_PER_H - 1);
    assert_forwarded(*state, "Down", "firing");
    driver_advance(*state, 1);
    assert_forwarded(*state, "Down", "in doubt");
    driver_advance(*state, 10 * MS_PER_MIN);
    assert_true(shows(*state, "/metrics", "in_doubt_total{reason=\"expired\"} 1\n"));
    assert_null(alerts_find(edge_alerts(edge_of(((struct driver *)*state)->engine)),
                            row_of(*state, "Down").fp));
}

static void the_return_of_a_kept_alert_waits_for_its_commit(void **state)
{
    struct driver *d = *state;
    unsigned delayable;
    PAIR("Down");

    lose_target(d, &a, &b);
    delayable = d->txns_delayable;
    d->manual_store = true;
    fire(d, &a);
    assert_int_equal(d->txns_delayable, delayable);
    driver_stored(d, d->txn, STORE_OK);
    assert_int_equal(status(d, d->next_request - 1), 200);
}

static void a_kept_alert_survives_a_suspension(void **state)
{
    struct driver *d = *state;
    PAIR("Down");

    lose_target(d, &a, &b);
    d->now.mono_ms += 10 * MS_PER_MIN;
    d->now.wall_ms += 10 * MS_PER_MIN;
    repeat(d, &b);
    assert_forwarded(d, "Down", "firing");
}

static void silences_and_time_intervals_apply_to_a_kept_alert(void **state)
{
    PAIR("Nightly");

    lose_target(*state, &a, &b);
    (void)edge_call_api(*state, "POST", "/api/v2/silences", "",
                        "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"Nightly\",\"isRegex\":"
                        "false}],\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":"
                        "\"2026-01-01T00:00:50Z\",\"createdBy\":\"me\",\"comment\":\"\"}");
    for (int minute = 0; minute < 4; minute++) {
        assert_forwarded(*state, "Nightly", minute % 2 == 0 ? "muted" : "firing");
        driver_advance(*state, MS_PER_MIN);
    }
}

/* ---- inhibition ---- */

static void inhibition_of_pages_outlasts_any_source(void **state)
{
    struct replica r = prometheus("Cause", "10.0.0.1");

    r.agent = "curl/7.88.1";
    fire(*state, &r);
    fire_symptom(*state);
    end(*state, &r);
    assert_false(shows(*state, "/api/v2/alerts", "suppressed"));
    driver_advance(*state, 20 * MS_PER_S);
    edge_restart(*state, CONFIG, SITE);
    edge_reconfigure(*state, CONFIG, SITE);
    repeat(*state, &r);
    assert_inhibited_for(*state, 40 * MS_PER_S);
}

static void removing_the_rule_ends_the_inhibition(void **state)
{
    PAIR("Cause");

    miss_scrape(*state, &a, &b);
    fire_symptom(*state);
    edge_reconfigure(*state, AM, SITE);
    assert_forwarded(*state, "Symptom", "firing");
}

static void a_source_in_doubt_counts_once_the_doubt_ends(void **state)
{
    PAIR("Cause");

    miss_scrape(*state, &a, &b);
    fire_symptom(*state);
    driver_advance(*state, 2 * MS_PER_MIN);
    edge_restart(*state, CONFIG, SITE);
    end(*state, &a);
    assert_inhibited_for(*state, MS_PER_MIN);
}

static void an_expired_source_counts_once_its_firing_ends(void **state)
{
    PAIR("Cause");

    lose_target(*state, &a, &b);
    fire_symptom(*state);
    assert_inhibited_for(*state, VALID_MS + SPOOL_REOPEN_MS + MS_PER_MIN);
}

/* ---- peers ---- */

static int start_cluster(void **state)
{
    *state = cluster_net_new(2, CONFIG);
    cluster_net_federate(*state, SITE);
    cluster_net_start_all(*state);
    cluster_net_advance(*state, 5 * MS_PER_S);
    return 0;
}

static int stop_cluster(void **state)
{
    cluster_net_free(*state);
    return 0;
}

static struct driver *peer_after(struct cluster_net *net, int64_t seconds)
{
    cluster_net_advance(net, seconds * MS_PER_S);
    return cluster_net_node(net, 1);
}

static void a_source_at_a_peer_inhibits_for_as_long(void **state)
{
    struct driver *d = cluster_net_node(*state, 0);
    PAIR("Cause");

    fire(d, &a);
    fire_symptom(peer_after(*state, 2));
    miss_scrape(d, &a, &b);
    assert_false(shows(peer_after(*state, 120), "/api/v2/alerts", "suppressed"));
    end(d, &a);
    assert_forwarded(peer_after(*state, 59), "Symptom", "inhibited");
    assert_forwarded(peer_after(*state, 2), "Symptom", "firing");
}

static void the_doubt_of_a_dead_peer_stops_inhibiting(void **state)
{
    PAIR("Cause");

    fire(cluster_net_node(*state, 0), &a);
    fire_symptom(peer_after(*state, 2));
    miss_scrape(cluster_net_node(*state, 0), &a, &b);
    assert_forwarded(peer_after(*state, 2), "Symptom", "inhibited");
    cluster_net_kill(*state, 0);
    assert_forwarded(peer_after(*state, 90), "Symptom", "firing");
}

static void a_copy_follows_the_doubt_of_its_original(void **state)
{
    struct driver *d = cluster_net_node(*state, 0);
    PAIR("Down");

    fire(d, &a);
    assert_forwarded(peer_after(*state, 2), "Down", "firing");
    miss_scrape(d, &a, &b);
    assert_forwarded(peer_after(*state, 10), "Down", "in doubt");
    fire(d, &a);
    repeat(d, &b);
    assert_forwarded(peer_after(*state, 10), "Down", "firing");
    assert_forwarded(peer_after(*state, 240), "Down", "in doubt");
    end(d, &a);
    assert_forwarded(peer_after(*state, 2), "Down", "resolved");
}

static void a_copy_follows_an_early_resolve(void **state)
{
    struct driver *d = cluster_net_node(*state, 0);
    struct replica r = prometheus("Down", "10.0.0.1");

    fire(d, &r);
    assert_forwarded(peer_after(*state, 10), "Down", "firing");
    end_ahead(d, &r, 5000);
    assert_forwarded(peer_after(*state, 2), "Down", "resolved");
    (void)peer_after(*state, 20);
    assert_true(shows(d, "/api/v2/alerts", "\"Down\""));
    fire_again(d, &r);
    assert_int_equal(row_of(peer_after(*state, 10), "Down").starts_wall_ms, r.starts_ms);
}

static void edges_that_each_receive_one_replica_agree(void **state)
{
    struct driver *d = cluster_net_node(*state, 0);
    PAIR("Down");

    fire(d, &a);
    fire(peer_after(*state, 0), &b);
    end(peer_after(*state, 10), &b);
    assert_forwarded(peer_after(*state, 10), "Down", "in doubt");
    for (int i = 0; i < 10; i++) {
        fire(d, &a);
        repeat(peer_after(*state, 30), &b);
        assert_forwarded(peer_after(*state, 30), "Down", "firing");
        assert_forwarded(d, "Down", "firing");
    }
    end(d, &a);
    assert_forwarded(peer_after(*state, 2), "Down", "resolved");
    assert_forwarded(d, "Down", "resolved");
}

#define EDGE_TEST(f) cmocka_unit_test_setup_teardown(f, start_edge, stop_edge)
#define CLUSTER_TEST(f) cmocka_unit_test_setup_teardown(f, start_cluster, stop_cluster)

/* ---- resolves that are up to a minute ahead, because this edge's clock is slow ---- */

static const int64_t offsets_ms[] = {8 * MS_PER_S, 20 * MS_PER_S, 45 * MS_PER_S, MS_PER_MIN};

static void fire_ahead(struct driver *d, struct replica *r, int64_t ahead_ms)
{
    r->starts_ms = d->now.wall_ms + ahead_ms;
    r->valid_ms = VALID_MS + ahead_ms;
    fire(d, r);
}

static void a_moved_back_end_resolves_the_alert_when_it_arrives(void **state)
{
    struct driver *d = *state;

    for (size_t i = 0; i < ARRAY_SIZE(offsets_ms); i++) {
        struct replica r = prometheus("Down", "10.0.0.1");

        fire_ahead(d, &r, offsets_ms[i]);
        driver_advance(d, 70 * MS_PER_S);
        end_ahead(d, &r, offsets_ms[i]);
        driver_advance(d, MS_PER_S);
        repeat(d, &r);
        driver_advance(d, offsets_ms[i] - MS_PER_S - 1);
        assert_forwarded(d, "Down", "firing");
        driver_advance(d, 1);
        assert_forwarded(d, "Down", "resolved");
        assert_true(shows(d, "/api/v2/alerts", "\"Down\"")); /* As in Alertmanager. */
        driver_advance(d, 5 * MS_PER_S);
        fire_ahead(d, &r, offsets_ms[i]);
        assert_int_equal(row_of(d, "Down").chain.gap_ms, offsets_ms[i] + 5 * MS_PER_S);
        driver_advance(d, 2 * VALID_MS);
    }
}

static void a_later_start_shows_that_a_moved_back_end_was_a_resolve(void **state)
{
    struct driver *d = *state;

    for (int64_t ahead_ms = 20 * MS_PER_S; ahead_ms < 2 * MS_PER_MIN; ahead_ms += 25 * MS_PER_S) {
        struct replica r = prometheus("Down", "10.0.0.1");

        fire_ahead(d, &r, ahead_ms);
        driver_advance(d, 2 * MS_PER_MIN);
        end_ahead(d, &r, ahead_ms);
        driver_advance(d, 18 * MS_PER_S);
        assert_forwarded(d, "Down", "firing");
        fire_ahead(d, &r, ahead_ms);
        assert_int_equal(row_of(d, "Down").chain.gap_ms, 18 * MS_PER_S);
        assert_false(row_of(d, "Down").chain.gap_in_doubt);
        assert_int_equal(row_of(d, "Down").starts_wall_ms, r.starts_ms);
        driver_advance(d, 3 * VALID_MS);
    }
}

/* vmalert with an interval of 10 seconds sets endsAt 40 seconds ahead. */
static void a_later_end_cancels_a_moved_back_one(void **state)
{
    struct replica r = prometheus("Down", "10.0.0.1");
    struct driver *d = *state;

    fire(d, &r);
    for (int i = 0; i < 30; i++) {
        end_ahead(d, &r, (i % 3 == 2 ? 25 : 40) * MS_PER_S);
        driver_advance(d, 10 * MS_PER_S);
        assert_int_equal(row_of(d, "Down").transitions, 1);
    }
}

static void one_replicas_moved_back_end_stays_in_doubt(void **state)
{
    struct driver *d = *state;

    for (size_t i = 0; i < ARRAY_SIZE(offsets_ms); i++) {
        PAIR("Down");

        fire_ahead(d, &a, offsets_ms[i]);
        fire_ahead(d, &b, offsets_ms[i]);
        driver_advance(d, 30 * MS_PER_S);
        end_ahead(d, &b, offsets_ms[i]);
        driver_advance(d, 18 * MS_PER_S);
        fire_ahead(d, &b, offsets_ms[i]);
        assert_true(row_of(d, "Down").chain.gap_in_doubt);
        driver_advance(d, 3 * VALID_MS);
    }
}

static void the_gap_of_a_pair_begins_with_its_last_moved_back_end(void **state)
{
    struct driver *d = *state;

    for (size_t i = 0; i < 2 * ARRAY_SIZE(offsets_ms); i++) {
        int64_t ahead_ms = offsets_ms[i / 2], lag_ms = i % 2 == 0 ? MS_PER_S : 12 * MS_PER_S;
        PAIR("Down");

        fire_ahead(d, &a, ahead_ms);
        fire_ahead(d, &b, ahead_ms);
        driver_advance(d, 70 * MS_PER_S);
        end_ahead(d, &a, ahead_ms);
        driver_advance(d, lag_ms);
        end_ahead(d, &b, ahead_ms);
        driver_advance(d, 25 * MS_PER_S);
        fire_ahead(d, &a, ahead_ms);
        assert_false(row_of(d, "Down").chain.gap_in_doubt);
        assert_int_equal(row_of(d, "Down").chain.gap_ms, 25 * MS_PER_S);
        driver_advance(d, 3 * VALID_MS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        EDGE_TEST(the_last_replica_ends_the_doubt),
        EDGE_TEST(replicas_behind_a_proxy_differ_in_url_or_start),
        EDGE_TEST(only_the_expiry_of_an_evaluator_is_in_doubt),
        EDGE_TEST(an_expired_report_contradicts_nothing),
        EDGE_TEST(a_restarted_evaluator_does_not_contradict_itself),
        EDGE_TEST(a_resolve_from_anyone_else_is_certain),
        EDGE_TEST(a_resolve_from_a_fast_clock_is_not_an_expiry),
        EDGE_TEST(a_flapping_replica_does_not_displace_a_firing_one),
        EDGE_TEST(an_early_resolve_counts_only_for_paging),
        EDGE_TEST(a_repeated_early_resolve_does_not_fire_after_a_clock_step),
        EDGE_TEST(a_recurrence_after_an_early_resolve_has_its_own_start),
        EDGE_TEST(an_early_resolve_begins_and_ends_a_doubt),
        EDGE_TEST(two_missed_resends_end_the_doubt),
        EDGE_TEST(a_replica_that_returns_with_a_new_start_begins_a_firing),
        EDGE_TEST(a_recurrence_is_new_once_the_other_replica_returns),
        EDGE_TEST(a_recurrence_is_new_after_two_resends_that_the_edge_could_receive),
        EDGE_TEST(the_old_start_proves_a_gap_false_even_behind_a_proxy),
        EDGE_TEST(a_repeated_resolve_affects_only_the_alertmanager_view),
        EDGE_TEST(a_kept_alert_survives_restart_and_sweep_until_it_expires),
        EDGE_TEST(the_return_of_a_kept_alert_waits_for_its_commit),
        EDGE_TEST(a_kept_alert_survives_a_suspension),
        EDGE_TEST(silences_and_time_intervals_apply_to_a_kept_alert),
        EDGE_TEST(inhibition_of_pages_outlasts_any_source),
        EDGE_TEST(removing_the_rule_ends_the_inhibition),
        EDGE_TEST(a_source_in_doubt_counts_once_the_doubt_ends),
        EDGE_TEST(an_expired_source_counts_once_its_firing_ends),
        CLUSTER_TEST(a_source_at_a_peer_inhibits_for_as_long),
        CLUSTER_TEST(the_doubt_of_a_dead_peer_stops_inhibiting),
        CLUSTER_TEST(a_copy_follows_the_doubt_of_its_original),
        CLUSTER_TEST(a_copy_follows_an_early_resolve),
        CLUSTER_TEST(edges_that_each_receive_one_replica_agree),
        EDGE_TEST(a_moved_back_end_resolves_the_alert_when_it_arrives),
        EDGE_TEST(a_later_start_shows_that_a_moved_back_end_was_a_resolve),
        EDGE_TEST(a_later_end_cancels_a_moved_back_one),
        EDGE_TEST(one_replicas_moved_back_end_stays_in_doubt),
        EDGE_TEST(the_gap_of_a_pair_begins_with_its_last_moved_back_end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
