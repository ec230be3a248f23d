/* Tests how incidents open, resolve, reopen and are purged on a single global node. */
#include "common/core/escalation/reopen.h"
#include "tests/unit/global/incident_world.h"

static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
}

static size_t count_rows(const struct world *w, uint32_t kind)
{
    size_t n = 0;

    for (size_t i = 0; i < w->disk.n; i++)
        n += w->disk.v[i].kind == kind;
    return n;
}

static void an_incident_spans_sites_and_resolves_with_the_last_one(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 1);
    assert_int_equal(count(&w), 1);
    assert_int_equal(newest(&w)->sites.n, 2);
    assert_string_equal(newest(&w)->sites.v[0], "ams1");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    assert_string_equal(incident_state(newest(&w)), "triggered");
    SEND_ALERT(&w, ams_e1, UUID_B, .seq = 2, .state = "resolved");
    assert_string_equal(incident_state(newest(&w)), "resolved");
    world_clear(&w);
}

/* Each case gives the time between resolving and firing again, and the expected number of
 * incidents. */
static void an_incident_reopens_only_within_the_reopen_window(void **state)
{
    static const struct {
        int64_t after_ms;
        size_t incidents;
    } cases[] = {{1000, 1}, {5 * MS_PER_MIN - 1, 1}, {5 * MS_PER_MIN, 2}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        advance_with_duty(&w, fra_e1, UUID_A, cases[n].after_ms);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
        assert_int_equal(count(&w), cases[n].incidents);
        assert_int_equal(newest(&w)->generation, cases[n].incidents);
        assert_false(newest(&w)->facts.resolved);
        world_clear(&w);
    }
}

static void resolve_and_refire(struct world *w, uint64_t seq, int64_t ms)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq, .state = "resolved", .team = "root");
    advance_with_duty(w, fra_e1, UUID_A, ms);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = seq + 1, .episode = seq + 1, .team = "root");
}

/* A user who has seen the incident resolve may have gone back to sleep. The ack still covers a
 * flapping alert, but an alert that keeps firing is paged again. */
static void an_ack_expires_if_a_reopened_incident_keeps_firing(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "root");
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    for (uint64_t seq = 2; seq < 12; seq += 2) {
        resolve_and_refire(&w, seq, 10 * MS_PER_S);
        advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN - 1000);
        assert_string_equal(incident_state(newest(&w)), "acknowledged");
    }
    assert_int_equal(w.sent.n, 1);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    advance_with_duty(&w, fra_e1, UUID_A, 5 * MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 2);
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(last_page(&w)->body, "\"reason\":\"reopened\""));
    assert_non_null(strstr(last_page(&w)->body, "\"possible_duplicate\":\"restart\""));
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    advance_with_duty(&w, fra_e1, UUID_A, 15 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

/* An ack that is given after the incident has reopened covers the new firing. */
static void an_ack_after_a_reopen_stays_active(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "root");
    deliver_all(&w);
    (void)incident_request(&w, newest(&w), "ack", "");
    resolve_and_refire(&w, 2, 10 * MS_PER_S);
    (void)incident_request(&w, newest(&w), "ack", "");
    advance_with_duty(&w, fra_e1, UUID_A, 15 * MS_PER_MIN);
    assert_int_equal(w.sent.n, 1);
    world_clear(&w);
}

static void a_resolved_incident_keeps_its_severity(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "root");
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .team = "root", .state = "resolved");
    assert_answer(&w, incident_request(&w, newest(&w), "", ""), 200, "\"severity\":\"critical\"");
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void add_row(struct buf *b, uint64_t seq, uint64_t fp, uint64_t episode, const char *state)
{
    buf_add_fmt(b,
                "%s{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016lx\",\"episode\":%lu,"
                "\"state\":\"%s\",\"reason\":\"open\",\"labels\":{\"alertname\":\"A\"}}",
                b->n > 0 ? "," : "", seq, fp, episode, state);
}

/* Two alerts fire at two edges. One edge crashes and the other is partitioned. Later, a single
 * batch reports that both alerts resolved and one fired again. The incident must stay open
 * throughout. */
static void a_batch_that_resolves_and_refires_keeps_the_incident_open(void **state)
{
    struct world w;
    struct buf b;

    (void)state;
    setup(&w);
    buf_init(&b, 0);
    add_row(&b, 1, 1, 1, "firing");
    add_row(&b, 2, 2, 2, "firing");
    (void)world_batch(&w, fra_e1, UUID_A, 1, "backlog", false, 1, 2, b.p, "");
    (void)world_batch(&w, fra_e2, UUID_B, 1, "backlog", false, 1, 2, b.p, "");
    advance_with_duty(&w, fra_e2, UUID_B, 200000);
    assert_int_equal(count(&w), 1);
    buf_reset(&b);
    add_row(&b, 3, 1, 1, "resolved");
    add_row(&b, 4, 2, 2, "resolved");
    add_row(&b, 5, 1, 5, "firing");
    assert_answer(&w, world_batch(&w, fra_e2, UUID_B, 1, "backlog", false, 3, 5, b.p, ""), 200,
                  "cursor");
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_resolved_total"), 0);
    buf_reset(&b);
    add_row(&b, 6, 1, 5, "resolved");
    (void)world_batch(&w, fra_e2, UUID_B, 1, "backlog", false, 6, 6, b.p, "");
    assert_true(newest(&w)->facts.resolved);
    buf_clear(&b);
    world_clear(&w);
}

/* Sends one batch in which the alert resolves and fires again `pause_ms` later. */
static void send_refire_batch(struct world *w, struct peer peer, const char *uuid, int64_t pause_ms)
{
    int64_t gap_ms = clamp_i64(pause_ms, 0, 5 * MS_PER_MIN);
    struct buf b;

    buf_init(&b, 0);
    buf_add_fmt(
        &b,
        "{\"seq\":2,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":1,"
        "\"state\":\"resolved\",\"starts_at_ms\":1,\"ends_at_ms\":%ld,\"resolved_age_ms\":%ld},"
        "{\"seq\":3,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":3,"
        "\"state\":\"firing\",\"reason\":\"open\",\"starts_at_ms\":%ld,"
        "\"age_ms\":0,\"first_seen_ms\":%ld,\"labels\":{"
        "\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"}}",
        1699990000000, gap_ms, 1699990000000 + pause_ms,
        1699990000000 + min_i64(pause_ms, MS_PER_H));
    assert_answer(w, world_batch(w, peer, uuid, 1, "backlog", false, 2, 3, b.p, ""), 200, "cursor");
    buf_clear(&b);
}

/* The site was partitioned, so the resolve and the new firing arrive together. Each case gives the
 * gap between them and the expected number of incidents. */
static void an_ack_does_not_cover_a_much_later_firing(void **state)
{
    static const struct {
        int64_t pause_ms;
        size_t incidents;
    } cases[] = {{-MS_PER_H, 1},
                 {1000, 1},
                 {5 * MS_PER_MIN - 1, 1},
                 {5 * MS_PER_MIN, 2},
                 {INT64_MAX - 1699990000000, 2}};

    (void)state;
    for (size_t n = 0; n < 2 * ARRAY_SIZE(cases); n++) {
        size_t want = cases[n / 2].incidents;
        bool two_edges = n % 2 == 1; /* Use two edges, which reconnect one after the other. */
        struct world w;

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        if (two_edges)
            SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
        advance_with_duty(&w, fra_e1, UUID_A, 6 * MS_PER_MIN);
        send_refire_batch(&w, fra_e1, UUID_A, cases[n / 2].pause_ms);
        if (two_edges)
            send_refire_batch(&w, fra_e2, UUID_B, cases[n / 2].pause_ms);
        advance(&w, 1);
        assert_int_equal(count(&w), want);
        assert_int_equal(w.sent.n, 1 + (cases[n / 2].pause_ms >= RESOLVED_DELAY_MS));
        assert_false(newest(&w)->facts.resolved);
        world_clear(&w);
    }
}

/* Another alert of the incident keeps firing the whole time. */
static void an_ack_stays_active_while_any_alert_fires(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 1);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
    send_refire_batch(&w, fra_e1, UUID_A, MS_PER_H);
    assert_int_equal(count(&w), 1);
    assert_string_equal(incident_state(newest(&w)), "acknowledged");
    world_clear(&w);
}

static void send_alert_at(struct world *w, struct peer peer, const char *uuid, uint64_t seq,
                          bool firing, int64_t at_ms)
{
    char row[512];

    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"0000000000000001\",\"episode\":%lu,"
                   "\"state\":\"%s\",\"reason\":\"%s\",\"starts_at_ms\":%ld,\"ends_at_ms\":%ld,"
                   "\"%s\":%ld,"
                   "\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\",\"team\":\"plat\"}}",
                   seq, firing ? seq : 1, firing ? "firing" : "resolved",
                   firing ? "open" : "explicit", firing ? at_ms : 1, firing ? 0 : at_ms,
                   firing ? "age_ms" : "resolved_age_ms", max_i64(0, w->now.wall_ms - at_ms));
    assert_answer(w, world_batch(w, peer, uuid, 1, "backlog", false, seq, seq, row, ""), 200,
                  "cursor");
}

/* Only the first edge had reported the alert when its site went silent. The second edge reconnects
 * first and reports that the alert resolved and then fired again. Each case gives the gap, and
 * whether the new firing is a separate incident. */
static void an_ack_ends_when_another_edge_reports_a_long_gap(void **state)
{
    static const struct {
        int64_t pause_ms;
        bool another;
    } cases[] = {{5 * MS_PER_MIN - 1, false}, {5 * MS_PER_MIN, true}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        const struct incident *i;
        struct world w;

        setup(&w);
        send_alert_at(&w, fra_e1, UUID_A, 1, true, 1);
        deliver_all(&w);
        i = newest(&w);
        assert_answer(&w, incident_request(&w, i, "ack", "{}"), 200, "true");
        advance(&w, 200000);
        send_alert_at(&w, fra_e2, UUID_B, 1, false, 1699990000000);
        advance_with_duty(&w, fra_e2, UUID_B, 20000);
        assert_true(i->facts.resolved);
        send_alert_at(&w, fra_e2, UUID_B, 2, true, 1699990000000 + cases[n].pause_ms);
        assert_int_equal(i->facts.resolved, cases[n].another);
        world_clear(&w);
    }
}

/* The node learns of the resolve late and then restarts. */
static void the_resolve_time_survives_a_restart(void **state)
{
    (void)state;
    for (int another = 0; another < 2; another++) {
        const struct incident *i;
        struct world w;
        char id[INCIDENT_ID_N + 1];

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
        send_alert_at(&w, fra_e1, UUID_A, 2, false, 1699990000000);
        memcpy(id, newest(&w)->id, sizeof(id));
        world_restart(&w);
        send_alert_at(&w, fra_e1, UUID_A, 3, true, 1699990000000 + 5 * MS_PER_MIN - !another);
        i = incident_get(global_of_world(&w), str_from(id));
        assert_int_equal(i->facts.resolved, another);
        world_clear(&w);
    }
}

/* The node restarts while the incident is open only because the second edge has not reported the
 * resolve. The alert then fires again. Each case gives the gap and the expected number of
 * incidents. */
static void the_resolve_time_of_an_open_incident_survives_a_restart(void **state)
{
    static const struct {
        int64_t pause_ms;
        size_t incidents;
    } cases[] = {{MS_PER_S, 1}, {5 * MS_PER_MIN - 1, 1}, {5 * MS_PER_MIN, 2}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w);
        send_alert_at(&w, fra_e1, UUID_A, 1, true, 1);
        send_alert_at(&w, fra_e2, UUID_B, 1, true, 1);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
        send_alert_at(&w, fra_e1, UUID_A, 2, false, 1699999990000 - cases[n].pause_ms);
        world_restart(&w);
        assert_string_equal(incident_state(newest(&w)), "acknowledged");
        advance_with_duty(&w, fra_e1, UUID_A, 20000);
        send_alert_at(&w, fra_e1, UUID_A, 3, true, 1699999990000);
        tick(&w);
        assert_int_equal(count(&w), cases[n].incidents);
        assert_string_equal(incident_state(newest(&w)), n > 0 ? "triggered" : "acknowledged");
        assert_int_equal(pages_to(&w, "http://pager/"), 1 + (n > 0));
        world_clear(&w);
    }
}

/* One site reports late that its alert has resolved, and then an alert starts at another site. */
static void an_ack_does_not_cover_a_much_later_alert_at_another_site(void **state)
{
    static const struct {
        bool
            partitioned; /* The first site was partitioned. If false, its clock is wrong instead. */
        int64_t pause_ms;
        size_t incidents;
    } cases[] = {{true, 5 * MS_PER_MIN - 1, 1},
                 {true, 5 * MS_PER_MIN, 2},
                 {true, -MS_PER_H, 1},
                 {false, MS_PER_H, 1}};

    (void)state;
    for (size_t n = 0; n < 2 * ARRAY_SIZE(cases); n++) {
        size_t want = cases[n / 2].incidents;
        bool stale_edge_returns =
            n % 2 == 1; /* A second edge reconnects and does not know of the resolve. */
        const struct incident *i;
        int64_t ended_ms;
        struct world w;

        setup(&w);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        if (stale_edge_returns)
            SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
        for (int tens = 0; tens < 60; tens++) {
            if (!cases[n / 2].partitioned)
                grant(&w, fra_e1, UUID_A);
            advance_with_duty(&w, ams_e1, UUID_C, 10000);
        }
        if (stale_edge_returns)
            (void)world_heartbeat(&w, fra_e2, UUID_B, 1, "");
        ended_ms = w.now.wall_ms - (cases[n / 2].partitioned ? 5 * MS_PER_MIN : 0);
        send_alert_at(&w, fra_e1, UUID_A, 2, false, ended_ms);
        i = world_report(&w, UUID_A, 1)->incident;
        assert_int_equal(i->facts.resolved, !stale_edge_returns);
        /* The stale edge still counts, because its probe has not timed out yet. */
        advance_with_duty(&w, ams_e1, UUID_C, stale_edge_returns ? 2000 : 10000);
        send_alert_at(&w, ams_e1, UUID_C, 1, true, ended_ms + cases[n / 2].pause_ms);
        tick(&w);
        i = world_report(&w, UUID_C, 1)->incident;
        assert_int_equal(i->generation, want);
        /* In the first case, the incident reopens after its resolved notification was due. */
        assert_int_equal(pages_to(&w, "http://pager/"), n < 2 ? 2 : want);
        assert_false(i->facts.resolved);
        assert_int_equal(i->sites.n, want == 1 || stale_edge_returns ? 2 : 1);
        world_clear(&w);
    }
}

#define ACK_COVERS_INCIDENT \
    RECEIVERS TEAMS POLICIES "rules: [{name: whole, ack_covers: incident}]\n"

/* The first site reports its resolve only after the alert at a second site has started. If the gap
 * was at least reopen_window, the second alert is paged as a new incident, unless a user has
 * acknowledged since it started. */
static void a_late_resolve_ends_the_ack_of_the_earlier_alert(void **state)
{
    static const struct {
        bool ack_after; /* A user acknowledges after the second alert has started. */
        int64_t pause_ms;
        uint64_t generation;
    } cases[] = {
        {false, 5 * MS_PER_MIN - 1, 1}, {false, 5 * MS_PER_MIN, 2}, {true, 5 * MS_PER_MIN, 1}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        world_init_config(&w, "g1", ACK_COVERS_INCIDENT);
        grant(&w, fra_e1, UUID_A);
        send_alert_at(&w, fra_e1, UUID_A, 1, true, 1);
        deliver_all(&w);
        assert_answer(&w, incident_request(&w, newest(&w), "ack", "{}"), 200, "true");
        advance_with_duty(&w, ams_e1, UUID_C, 10 * MS_PER_MIN);
        send_alert_at(&w, ams_e1, UUID_C, 1, true, 1699990000000 + cases[n].pause_ms);
        advance_with_duty(&w, ams_e1, UUID_C, MS_PER_MIN);
        assert_int_equal(pages_to(&w, "http://pager/"), 1);
        if (cases[n].ack_after)
            assert_answer(&w,
                          incident_request(&w, world_report(&w, UUID_C, 1)->incident, "ack", "{}"),
                          202, "\"cut_off\":[\"fra1\"]");
        send_alert_at(&w, fra_e1, UUID_A, 2, false, 1699990000000);
        tick(&w);
        assert_int_equal(world_report(&w, UUID_C, 1)->incident->generation, cases[n].generation);
        assert_int_equal(pages_to(&w, "http://pager/"), cases[n].generation);
        world_clear(&w);
    }
}

/* An edge was down while its alert resolved, and returns with stale state. */
static void a_returning_edge_does_not_page_for_a_resolved_alert(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    send_alert_at(&w, fra_e1, UUID_A, 1, true, 1700000000000);
    send_alert_at(&w, fra_e2, UUID_B, 1, true, 1700000000000);
    deliver_all(&w);
    assert_int_equal(w.sent.n, 1);
    advance_with_duty(&w, fra_e1, UUID_A, 100000);
    send_alert_at(&w, fra_e1, UUID_A, 2, false, 1700000100000);
    assert_true(newest(&w)->facts.resolved);
    advance_with_duty(&w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    for (int tens = 0; tens < 36; tens++) {
        (void)world_heartbeat(&w, fra_e2, UUID_B, 1, "");
        advance_with_duty(&w, fra_e1, UUID_A, 10000);
        assert_int_equal(pages_to(&w, "http://pager/"), 1);
    }
    /* The edge still reports the alert, so it is believed. */
    (void)world_heartbeat(&w, fra_e2, UUID_B, 1, "");
    tick(&w);
    assert_int_equal(pages_to(&w, "http://pager/"), 2);
    world_clear(&w);
}

static void a_forced_resolve_lasts_until_the_next_episode(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "resolve", "{}"), 409, "is still firing");
    assert_answer(&w, incident_request(&w, newest(&w), "resolve", "{\"force\":true}"), 200, "true");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2); /* A refresh of the same episode. */
    advance_with_duty(&w, fra_e1, UUID_A, 600000);
    assert_int_equal(w.sent.n, 1);
    world_restart(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 600000);
    assert_int_equal(w.sent.n, 1);
    assert_true(newest(&w)->facts.resolved);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    tick(&w);
    assert_int_equal(count(&w), 2);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

static void suppressed_reports_do_not_page_or_affect_severity(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .suppressed = "silence:1");
    advance_with_duty(&w, fra_e1, UUID_A, 60000);
    assert_int_equal(w.sent.n, 0);
    assert_int_equal(incident_severity(global_of_world(&w), newest(&w)), SEVERITY_NONE);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .severity = "warning");
    tick(&w);
    assert_int_equal(w.sent.n, 1);
    assert_non_null(strstr(last_page(&w)->body, "\"severity\":\"warning\""));
    world_clear(&w);
}

static void a_silent_site_opens_an_incident_until_it_reconnects(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    advance(&w, 89999);
    assert_int_equal(count(&w), 1);
    advance(&w, 1);
    assert_int_equal(count(&w), 2);
    tick(&w);
    assert_int_equal(pages_to(&w, "http://sre/"), 1); /* This page needs no paging duty. */
    assert_non_null(strstr(last_page(&w)->body, "TocsinSiteSilent"));
    /* The alert's incident is stale but stays open. */
    assert_false(incident_first(global_of_world(&w))->facts.resolved);
    deliver_all(&w);
    world_restart(&w);
    advance(&w, 10000);
    assert_int_equal(w.sent.n, 2);
    grant(&w, fra_e1, UUID_A);
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void report_cert_expiry(struct world *w, int64_t cert_left_ms)
{
    struct engine_input in = {.kind = ENGINE_HEALTH,
                              .health = {.cert_ends_wall_ms = cert_left_ms == TIME_NEVER
                                                                  ? TIME_NEVER
                                                                  : w->now.wall_ms + cert_left_ms,
                                         .ca_ends_wall_ms = TIME_NEVER,
                                         .crl_ends_wall_ms = TIME_NEVER}};

    world_step(w, &in);
    tick(w);
}

/* The incident concerns only this node, so it needs neither a site nor paging duty. */
static void an_expiring_certificate_opens_an_incident(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    report_cert_expiry(&w, 30 * MS_PER_DAY + 1);
    assert_int_equal(count(&w), 0);
    report_cert_expiry(&w, 30 * MS_PER_DAY);
    assert_int_equal(count(&w), 1);
    assert_int_equal(pages_to(&w, "http://sre/"), 1);
    assert_non_null(strstr(last_page(&w)->body, "\"alertname\":\"TocsinCertificateExpiring\""));
    assert_non_null(strstr(last_page(&w)->body, "\"what\":\"certificate\""));
    assert_non_null(strstr(last_page(&w)->body, "\"severity\":\"warning\""));
    deliver_all(&w);
    report_cert_expiry(&w, 20 * MS_PER_DAY); /* No new threshold is crossed. */
    assert_int_equal(w.sent.n, 1);
    world_restart(&w);
    report_cert_expiry(&w, 8 * MS_PER_DAY);
    assert_int_equal(count(&w), 1);
    assert_int_equal(w.sent.n, 1);
    /* No other node needs to confirm this ack. */
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    /* The next threshold resolves the acknowledged incident and opens a new one. */
    report_cert_expiry(&w, 7 * MS_PER_DAY);
    assert_int_equal(count(&w), 2);
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_open"), 1);
    assert_int_equal(w.sent.n, 2);
    assert_non_null(strstr(last_page(&w)->body, "\"severity\":\"critical\""));
    deliver_all(&w);
    assert_answer(&w, incident_request(&w, newest(&w), "resolve", "{\"force\":true}"), 200, "true");
    report_cert_expiry(&w, 6 * MS_PER_DAY); /* The incident stays resolved. */
    assert_int_equal(count(&w), 2);
    assert_true(newest(&w)->facts.resolved);
    report_cert_expiry(&w, MS_PER_DAY);
    assert_int_equal(count(&w), 3);
    assert_int_equal(w.sent.n, 3);
    assert_non_null(strstr(last_page(&w)->body, "\"within\":\"1d\""));
    report_cert_expiry(&w, 365 * MS_PER_DAY); /* The certificate is renewed. */
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_open"), 0);
    report_cert_expiry(&w, 7 * MS_PER_DAY); /* Opens the next generation. */
    assert_int_equal(count(&w), 4);
    assert_false(newest(&w)->facts.resolved);
    report_cert_expiry(&w, TIME_NEVER);
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

static void an_incident_with_a_corrupt_row_is_paged_again(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    for (size_t i = 0; i < w.disk.n; i++) {
        if (w.disk.v[i].kind == GLOBAL_ROW_INCIDENT) { /* Corrupt the row. */
            w.disk.v[i].value[w.disk.v[i].value_n - 1] = ' ';
        }
    }
    world_restart(&w);
    assert_int_equal(count(&w), 1);
    advance_with_duty(&w, fra_e1, UUID_A, 10000);
    assert_int_equal(w.sent.n, 2);
    world_clear(&w);
}

/* A row with a field of the wrong type does not leave a partially restored incident behind. */
static void a_partially_readable_row_is_skipped_entirely(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    for (size_t i = 0; i < w.disk.n; i++) {
        char *at = w.disk.v[i].kind == GLOBAL_ROW_INCIDENT
                       ? strstr(w.disk.v[i].value, "\"acks\":[]")
                       : NULL;

        if (at != NULL)
            /* NOLINTNEXTLINE(bugprone-not-null-terminated-result): overwrites part of a row */
            memcpy(at, "\"acks\":77", 9);
    }
    world_restart(&w);
    assert_int_equal(count(&w), 0);
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_open"), 0);
    assert_int_equal(node_context(global_of_world(&w))->rows_damaged,
                     5); /* The incident and its four timeline entries. */
    world_clear(&w);
}

static void purging_an_incident_deletes_its_rows_and_reports(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .fp = 3, .episode = 3, .name = "B");
    (void)incident_request(&w, newest(&w), "resolve", "{\"force\":true}");
    assert_int_equal(count(&w), 2);
    w.now.wall_ms += 721 * MS_PER_H;
    advance_with_duty(&w, fra_e1, UUID_A, 11 * MS_PER_MIN);
    /* B is kept because it is still firing. If it were purged, it would be paged after the next
     * restart. */
    assert_int_equal(count(&w), 1);
    assert_string_equal(newest(&w)->title, "B");
    assert_int_equal(count_rows(&w, GLOBAL_ROW_INCIDENT), 1);
    assert_int_equal(count_rows(&w, GLOBAL_ROW_REPORT), 1);
    assert_null(world_report(&w, UUID_A, 1));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .episode = 4);
    assert_int_equal(newest(&w)->generation, 2); /* The incident ID is not reused. */
    world_clear(&w);
}

/* Simulates an incident that never resolves and has a label that differs in every alert. */
static void resolved_reports_are_evicted_from_an_open_incident(void **state)
{
    const struct mirror *own_mirror;
    struct world w;

    (void)state;
    setup(&w);
    global_of_world(&w)->context.limits.reports_max = 8;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 1, .fp = 50);
    SEND_ALERT(&w, ams_e1, UUID_C, .seq = 2, .fp = 50, .state = "resolved");
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1, .fp = 60, .name = "B");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 60, .name = "B", .state = "resolved");
    for (uint64_t n = 3; n < 60; n += 2) {
        assert_answer(&w,
                      send_alert_row(&w, fra_e1, UUID_A, (struct test_alert){.seq = n, .fp = n}),
                      200, "");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n + 1, .fp = n, .state = "resolved");
    }
    assert_true(report_count(global_of_world(&w)) <= 6);
    assert_true(world_metric(&w, "tocsin_global_members_forgotten_total") > 20);
    assert_int_equal(count(&w), 2);
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_open"), 2);
    assert_non_null(world_report(&w, UUID_A, 1)); /* Kept because it is firing. */
    /* Evicted although it was the only report from its site. */
    assert_null(world_report(&w, UUID_C, 50));
    /* Kept because it contradicts another edge's report. */
    assert_non_null(world_report(&w, UUID_A, 60));
    own_mirror = mirror_find(global_of_world(&w), STR("g1"),
                             incident_id(world_report(&w, UUID_A, 1)->incident));
    assert_int_equal(own_mirror->sites_n, 2); /* The mirror is still addressed to ams1. */
    world_restart(&w);
    assert_int_equal(report_count(global_of_world(&w)), count_rows(&w, GLOBAL_ROW_REPORT));
    world_clear(&w);
}

static void a_full_report_table_accepts_alerts_after_a_resolve(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    global_of_world(&w)->context.limits.reports_max = 4;
    for (uint64_t n = 1; n <= 4; n++)
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .fp = n);
    assert_answer(&w, send_alert_row(&w, fra_e1, UUID_A, (struct test_alert){.seq = 5, .fp = 5}),
                  503, "");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 5, .fp = 3, .state = "resolved");
    assert_answer(&w, send_alert_row(&w, fra_e1, UUID_A, (struct test_alert){.seq = 6, .fp = 5}),
                  200, "");
    assert_null(world_report(&w, UUID_A, 3));
    /* A resolve for an unknown alert is accepted even when the table is full, because it may
     * precede the rows that free up space. */
    assert_answer(&w,
                  send_alert_row(&w, fra_e1, UUID_A,
                                 (struct test_alert){.seq = 7, .fp = 6, .state = "resolved"}),
                  200, "");
    assert_int_equal(report_count(global_of_world(&w)), 4);
    world_clear(&w);
}

/* One edge has crashed, and another edge of the same site has since reported the resolve. */
static void a_dead_edge_does_not_prevent_a_purge(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    advance_with_duty(&w, fra_e2, UUID_B, 2 * MS_PER_MIN);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 2, .state = "resolved");
    assert_true(newest(&w)->facts.resolved);
    w.now.wall_ms += 721 * MS_PER_H;
    advance_with_duty(&w, fra_e2, UUID_B, 11 * MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_string_equal(newest(&w)->title, "TocsinEdgeMissing fra1/e1");
    assert_int_equal(count_rows(&w, GLOBAL_ROW_REPORT), 2); /* M10: both reports are tombstones. */
    /* The key is kept because other nodes may still have the incident. */
    assert_int_equal(dedup_count(global_of_world(&w)), 2);
    advance_with_duty(&w, fra_e2, UUID_B, 25 * MS_PER_H);
    assert_int_equal(dedup_count(global_of_world(&w)), 1);
    w.now.wall_ms += 60 * MS_PER_DAY;
    advance_with_duty(&w, fra_e2, UUID_B, 11 * MS_PER_MIN);
    assert_int_equal(count_rows(&w, GLOBAL_ROW_REPORT), 0);
    /* The crashed edge returns and reports the alert as firing. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2);
    assert_false(newest(&w)->facts.resolved);
    world_clear(&w);
}

static uint64_t omitted_entries(const struct incident *i)
{
    return i->timeline.next - i->timeline.n;
}

static void the_timeline_length_is_limited(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    for (int n = 0; n < 250; n++) {
        assert_answer(&w, incident_request(&w, newest(&w), "ack", "{\"comment\":\"c\"}"), 200, "");
        assert_answer(&w, incident_request(&w, newest(&w), "unack", ""), 200, "");
    }
    assert_true(newest(&w)->timeline.n <= TIMELINE_MAX);
    assert_true(newest(&w)->timeline.n > TIMELINE_MAX - 20);
    assert_true(omitted_entries(newest(&w)) > 0);
    assert_true(newest(&w)->facts.shared.acks.n <=
                INCIDENT_ACKS_MAX); /* Revoked acks were evicted. */
    assert_answer(&w, incident_request(&w, newest(&w), "ack", ""), 200, "true");
    assert_true(incident_acked(newest(&w)));
    world_clear(&w);
}

static bool entry_matches(const struct incident *i, size_t at, const char *what)
{
    struct timeline_event e;

    if (at >= i->timeline.n)
        return false;
    e = timeline_read_entry(&i->timeline.v[at]);
    return str_eq_c(e.what, what) || str_eq_c(e.text, what);
}

/* Hundreds of steps and pages must not evict the first entries of the timeline or the final ack. */
static void a_long_timeline_keeps_its_milestones_and_last_entries(void **state)
{
    const struct incident *i;
    struct world w;
    uint64_t omitted;

    (void)state;
    setup(&w);
    advance(&w, 90000); /* The site goes silent, and root's policy repeats indefinitely. */
    /* No edge is available to confirm the ack. */
    (void)incident_request(&w, newest(&w), "ack", "{\"comment\":\"early\"}");
    assert_answer(&w, incident_request(&w, newest(&w), "unack", ""), 200, "");
    advance(&w, 5 * MS_PER_MIN * TIMELINE_MAX);
    (void)incident_request(&w, newest(&w), "ack", "{\"comment\":\"late\"}");
    omitted = omitted_entries(newest(&w));
    assert_true(omitted > 0);
    for (int restarts = 0; restarts < 2; restarts++) {
        i = newest(&w);
        assert_true(i->timeline.n > TIMELINE_MAX - 20);
        assert_int_equal(omitted_entries(i), omitted);
        assert_true(entry_matches(i, 0, "opened"));
        assert_true(entry_matches(i, 1, "early"));
        assert_true(entry_matches(i, 2, "unacknowledged"));
        assert_true(entry_matches(i, i->timeline.n - 1, "late"));
        world_restart(&w);
    }
    world_clear(&w);
}

/* After a reload, the alerts belong to other teams, so their new episodes join other incidents. The
 * original incident must not stay open without reports. */
static void an_incident_without_reports_is_resolved(void **state)
{
    struct world w;
    struct engine_input in = {.kind = ENGINE_CONFIG};

    (void)state;
    setup(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .team = "x");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .fp = 2, .episode = 2, .team = "y");
    assert_int_equal(count(&w), 1);
    w.config_text = RECEIVERS TEAMS "- {name: x, parent: root, owns: ['team=\"x\"']}\n"
                                    "- {name: y, parent: root, owns: ['team=\"y\"']}\n" POLICIES;
    in.global_config = world_config(&w);
    world_step(&w, &in);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3, .team = "x");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 2, .episode = 4, .team = "y");
    assert_int_equal(count(&w), 3);
    assert_int_equal(world_metric(&w, "tocsin_global_incidents_open"), 2);
    world_clear(&w);
}

static void incidents_are_ordered_by_age_after_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    for (uint64_t n = 1; n <= 8; n++) {
        char name[8];

        (void)snprintf(name, sizeof(name), "N%lu", n);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .fp = n, .episode = n, .name = name);
        advance(&w, 1000);
    }
    world_restart(&w);
    assert_string_equal(newest(&w)->title, "N8");
    assert_string_equal(incident_first(global_of_world(&w))->title, "N1");
    world_clear(&w);
}

static void the_oldest_resolved_incidents_are_evicted_at_the_limit(void **state)
{
    const struct incident *i;
    struct world w;

    (void)state;
    setup(&w);
    global_of_world(&w)->context.limits.incidents_max = 64;
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .name = "Stays");
    for (uint64_t n = 2; n < 200; n += 2) {
        char name[16];

        (void)snprintf(name, sizeof(name), "A%lu", n);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n, .fp = n, .name = name);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = n + 1, .fp = n, .name = name, .state = "resolved");
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
        deliver_all(&w);
        assert_true(count(&w) <= 64);
    }
    assert_true(count(&w) >= 63);
    i = incident_first(global_of_world(&w));
    assert_ptr_equal(i, world_report(&w, UUID_A, 1)->incident);
    assert_null(world_report(&w, UUID_A, 2));
    assert_non_null(world_report(&w, UUID_A, 198));
    world_clear(&w);
}

/* The edge has lost its database and has missed the first resolve. */
static void a_replacement_edge_resolves_an_earlier_firing(void **state UNUSED)
{
    struct world w;

    setup(&w);
    send_alert_at(&w, fra_e1, UUID_A, 1, true, 1700000000000);
    advance(&w, MS_PER_MIN);
    assert_answer(&w,
                  world_batch(&w, fra_e1, UUID_B, 1, "backlog", false, 1, 1,
                              "{\"seq\":1,\"kind\":\"episode\",\"fp\":\"0000000000000001\","
                              "\"episode\":1,\"state\":\"resolved\",\"reason\":\"explicit\","
                              "\"starts_at_ms\":1700000040000,\"ends_at_ms\":1700000050000}",
                              ""),
                  200, "cursor");
    assert_true(newest(&w)->facts.resolved);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_incident_spans_sites_and_resolves_with_the_last_one),
        cmocka_unit_test(an_incident_reopens_only_within_the_reopen_window),
        cmocka_unit_test(an_ack_expires_if_a_reopened_incident_keeps_firing),
        cmocka_unit_test(an_ack_after_a_reopen_stays_active),
        cmocka_unit_test(a_resolved_incident_keeps_its_severity),
        cmocka_unit_test(a_batch_that_resolves_and_refires_keeps_the_incident_open),
        cmocka_unit_test(an_ack_does_not_cover_a_much_later_firing),
        cmocka_unit_test(an_ack_ends_when_another_edge_reports_a_long_gap),
        cmocka_unit_test(the_resolve_time_survives_a_restart),
        cmocka_unit_test(the_resolve_time_of_an_open_incident_survives_a_restart),
        cmocka_unit_test(an_ack_does_not_cover_a_much_later_alert_at_another_site),
        cmocka_unit_test(a_late_resolve_ends_the_ack_of_the_earlier_alert),
        cmocka_unit_test(a_returning_edge_does_not_page_for_a_resolved_alert),
        cmocka_unit_test(an_ack_stays_active_while_any_alert_fires),
        cmocka_unit_test(a_forced_resolve_lasts_until_the_next_episode),
        cmocka_unit_test(suppressed_reports_do_not_page_or_affect_severity),
        cmocka_unit_test(an_expiring_certificate_opens_an_incident),
        cmocka_unit_test(a_silent_site_opens_an_incident_until_it_reconnects),
        cmocka_unit_test(an_incident_with_a_corrupt_row_is_paged_again),
        cmocka_unit_test(a_partially_readable_row_is_skipped_entirely),
        cmocka_unit_test(purging_an_incident_deletes_its_rows_and_reports),
        cmocka_unit_test(resolved_reports_are_evicted_from_an_open_incident),
        cmocka_unit_test(a_full_report_table_accepts_alerts_after_a_resolve),
        cmocka_unit_test(a_dead_edge_does_not_prevent_a_purge),
        cmocka_unit_test(a_replacement_edge_resolves_an_earlier_firing),
        cmocka_unit_test(the_timeline_length_is_limited),
        cmocka_unit_test(a_long_timeline_keeps_its_milestones_and_last_entries),
        cmocka_unit_test(an_incident_without_reports_is_resolved),
        cmocka_unit_test(incidents_are_ordered_by_age_after_a_restart),
        cmocka_unit_test(the_oldest_resolved_incidents_are_evicted_at_the_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
