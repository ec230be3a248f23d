/* Tests that standby neither loses nor repeats pages and acks across restarts and consecutive
 * network partitions. */
#include "tests/unit/edge/standby_world.h"

static int ack_as(struct world *w, const char *user)
{
    char path[120], id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    return ask_as(w, 0, user, "POST", path, "")->status;
}

/* Reconnects the site for `ms` and then partitions it again. g1 holds paging duty in between, but
 * does not report whether it has paged. */
static void heal_for(struct world *w, int64_t ms)
{
    cut(w, false);
    run(w, ms);
    assert_string_equal(w->g[0].holder, "g1");
    cut(w, true);
}

static void cuts_in_a_row_repeat_no_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    heal_for(&w, 30 * MS_PER_S);
    assert_paged(&w, 4 * MS_PER_MIN, "");
    assert_paged(&w, MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

/* The edge delays the grant while a page is in flight, because otherwise the global node could page
 * at the same moment. */
static void a_page_on_its_way_holds_up_the_grant(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    run(&w, LAPSE_MS - 5 * MS_PER_S);
    w.sms_hangs = true;
    for (int n = 0; driver_open_sends(cluster_net_node(w.net, 0)) == 0; n++) {
        assert_true(n < 100);
        run(&w, 100);
    }
    w.g[0].echoes = 0;
    cut(&w, false);
    run(&w, 5 * MS_PER_S);
    assert_int_equal(w.g[0].echoes, 0);
    w.sms_hangs = false;
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_true(w.g[0].echoes > 0);
    assert_non_null(strstr(w.g[0].journal, "\"paged\":true"));
    teardown(&w);
}

/* e1 has received a step of g1 that e0 has missed, so the two edges have different generation
 * numbers. */
static void edges_that_count_differently_page_each_step_once(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cut(&w, false);
    run(&w, 30 * MS_PER_S);
    (void)snprintf(text, sizeof(text), ",\"next_ms\":360000%s", keys());
    tell_edge(&w, 1, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    assert_paged(&w, 10 * MS_PER_MIN, "boss@0 ");
    teardown(&w);
}

/* e1 is paused while e0 goes on standby. When it resumes, it immediately learns which steps e0 has
 * paged. */
static void an_edge_that_begins_later_repeats_no_step(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "Other", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cut(&w, false);
    run(&w, MS_PER_MIN);
    fire(&w, "Other", false);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    (void)snprintf(text, sizeof(text), ",\"next_ms\":10000%s", keys());
    tell_edge(&w, 0, text);
    tell_edge(&w, 1, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    run(&w, 22 * MS_PER_S);
    cluster_net_pause(w.net, 1, true);
    w.down[1] = true;
    run(&w, 25 * MS_PER_S);
    cluster_net_pause(w.net, 1, false);
    w.down[1] = false;
    assert_paged(&w, 2 * MS_PER_MIN, "sms@0 ");
    teardown(&w);
}

static void cuts_in_a_row_lose_no_ack(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_int_equal(ack_as(&w, "bob"), 200);
    heal_for(&w, 30 * MS_PER_S);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

/* The pages and acks for an alert that has resolved between two partitions do not apply when it
 * fires again. */
static void what_fires_anew_between_cuts_is_paged(void **state)
{
    struct world w;

    (void)state;
    for (int acked = 0; acked < 2; acked++) {
        setup(&w, 1, FEDERATION STANDBY);
        cut(&w, true);
        fire(&w, "DiskFull", true);
        assert_paged(&w, LAPSE_MS, "sms@0 ");
        if (acked)
            assert_int_equal(ack_as(&w, "bob"), 200);
        cut(&w, false);
        run(&w, 30 * MS_PER_S);
        fire(&w, "DiskFull", false);
        run(&w, 30 * MS_PER_S);
        fire(&w, "DiskFull", true);
        cut(&w, true);
        assert_paged(&w, LAPSE_MS, "sms@0 ");
        teardown(&w);
    }
}

/* A user acknowledges the incident at g1. Only e1 receives the ack, and e0 misses it. */
static void an_ack_that_one_edge_has_missed_holds(void **state)
{
    const struct driver_reply *r;
    char text[200];
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    (void)snprintf(
        text, sizeof(text),
        ",\"next_ms\":60000,\"acks\":[{\"id\":\"a1\",\"user\":\"ann\",\"at_ms\":%lld}]%s",
        (long long)cluster_net_node(w.net, 0)->now.wall_ms, keys());
    tell_edge(&w, 1, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    r = ask_as(&w, 0, NULL, "GET", INCIDENTS, "");
    assert_non_null(strstr(r->body.p, "\"acked_by\":\"ann\""));
    assert_non_null(strstr(r->body.p, "\"state\":\"acknowledged\""));
    fire(&w, "DiskFull\",\"instance\":\"b", true);
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    r = ask_as(&w, 0, NULL, "GET", INCIDENTS, "");
    assert_non_null(strstr(r->body.p, "\"state\":\"triggered\""));
    teardown(&w);
}

/* e1 is down when the alert starts and is acknowledged. It receives the alert from Prometheus after
 * its restart. */
static void an_ack_during_a_restart_holds(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    run(&w, LAPSE_MS);
    cluster_net_kill(w.net, 1);
    w.down[1] = true;
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_int_equal(ack_as(&w, "bob"), 200);
    run(&w, 10 * MS_PER_S);
    w.down[1] = false;
    cluster_net_start(w.net, 1);
    run(&w, 5 * MS_PER_S);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

/* A restarted edge cannot rule out that it granted duty before it died. The other edge knows that
 * it did not, and keeps paging. */
static void an_edge_that_restarts_stops_no_other(void **state)
{
    struct world w;

    (void)state;
    for (size_t restarts = 0; restarts < 2; restarts++) {
        for (int gone_s = 1; gone_s < 30; gone_s += 25) {
            setup(&w, 2, FEDERATION STANDBY);
            cut(&w, true);
            run(&w, LAPSE_MS + 5 * MS_PER_S);
            cluster_net_kill(w.net, restarts);
            w.down[restarts] = true;
            run(&w, gone_s * MS_PER_S);
            w.down[restarts] = false;
            cluster_net_start(w.net, restarts);
            run(&w, 3 * MS_PER_S);
            fire(&w, "DiskFull", true);
            assert_paged(&w, 5 * MS_PER_S, restarts == 0 ? "sms@1 " : "sms@0 ");
            teardown(&w);
        }
    }
}

/* e1 misses the ack while it is down, and restarts before e0 notices its absence. */
static void an_ack_during_a_short_restart_holds(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cluster_net_kill(w.net, 1);
    w.down[1] = true;
    assert_int_equal(ack_as(&w, "bob"), 200);
    run(&w, 2 * MS_PER_S);
    w.down[1] = false;
    cluster_net_start(w.net, 1);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

/* e1 is down when the global node reports its step, so it must learn about the step from e0. */
static void an_edge_hears_what_a_global_node_had_paged(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cluster_net_kill(w.net, 1);
    w.down[1] = true;
    fire(&w, "DiskFull", true);
    run(&w, 2 * MS_PER_S);
    (void)snprintf(text, sizeof(text), ",\"next_ms\":600000,\"step_ago_ms\":0%s", keys());
    tell(&w, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    w.down[1] = false;
    cluster_net_start(w.net, 1);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 8 * MS_PER_MIN, "");
    assert_paged(&w, MS_PER_MIN, "sms@0 ");
    teardown(&w);
}

/* e1 pages while e0, the granting edge, is briefly down. The journal that e0 sends before its grant
 * must include that page. */
static void whoever_grants_brings_what_others_have_paged(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    cluster_net_kill(w.net, 0);
    w.down[0] = true;
    fire(&w, "DiskFull", true);
    assert_paged(&w, 3 * MS_PER_S, "sms@1 ");
    w.down[0] = false;
    cluster_net_start(w.net, 0);
    run(&w, 5 * MS_PER_S);
    w.g[1].mood = FAKE_DEAF;
    w.g[0].mood = FAKE_WELL;
    w.g[0].echoes = 0;
    for (int n = 0; w.g[0].echoes == 0; n++) {
        assert_true(n < 600);
        run(&w, 100);
    }
    assert_non_null(w.g[0].journal);
    assert_non_null(strstr(w.g[0].journal, "\"by\":\"e1\""));
    teardown(&w);
}

/* e1 has learned about the page from e0, but has not yet received the alert. */
static void an_ack_holds_where_the_alert_comes_later(void **state)
{
    char path[120], id[STANDBY_ID_N + 1];
    struct world w;

    (void)state;
    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    w.down[1] = true;
    fire(&w, "DiskFull", true);
    w.down[1] = false;
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_int_equal(ask_as(&w, 1, "bob", "POST", path, "")->status, 200);
    run(&w, 30 * MS_PER_S);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

static void an_ack_covers_nothing_later_though_the_clock_is_set_back(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_int_equal(ack_as(&w, "bob"), 200);
    cluster_net_set_clock(w.net, 0, -5 * MS_PER_H);
    run(&w, MS_PER_MIN);
    fire(&w, "DiskFull\",\"instance\":\"b", true);
    assert_paged(&w, 5 * MS_PER_S, "boss@0 ");
    teardown(&w);
}

static void a_restart_repeats_no_step(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    assert_paged(&w, 4 * MS_PER_MIN + 55 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "boss@0 ");
    teardown(&w);
}

/* The step's delay starts only after the restart, because no page was delivered before the
 * crash. */
static void a_step_lasts_from_when_somebody_is_paged(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    w.sms_hangs = true;
    fire(&w, "DiskFull", true);
    run(&w, LAPSE_MS);
    cluster_net_kill(w.net, 0);
    w.down[0] = true;
    run(&w, MS_PER_MIN);
    w.down[0] = w.sms_hangs = false;
    cluster_net_start(w.net, 0);
    assert_paged(&w, 35 * MS_PER_S, "sms@0 ");
    assert_paged(&w, 4 * MS_PER_MIN + 50 * MS_PER_S, "");
    assert_paged(&w, 15 * MS_PER_S, "boss@0 ");
    teardown(&w);
}

/* Between two partitions, a global node holds paging duty and pages a step. Then the edge
 * restarts. */
static void a_restart_forgets_no_step_of_a_global_node(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    cut(&w, false);
    run(&w, 4 * MS_PER_MIN);
    /* The result must not depend on comparing wall clocks with the global node. */
    cluster_net_set_clock(w.net, 0, 5 * MS_PER_H);
    (void)snprintf(text, sizeof(text), ",\"next_ms\":300000,\"step_ago_ms\":0%s", keys());
    tell(&w, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    assert_paged(&w, 4 * MS_PER_MIN + 50 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

/* e0 is down when a global node pages, so its stored state is from the previous partition. */
static void a_restart_heeds_what_a_global_node_has_paged_since(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cut(&w, false);
    run(&w, 5 * MS_PER_MIN);
    cluster_net_kill(w.net, 0);
    w.down[0] = true;
    run(&w, MS_PER_MIN);
    (void)snprintf(text, sizeof(text), ",\"next_ms\":300000,\"step_ago_ms\":0%s", keys());
    tell_edge(&w, 1, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    w.down[0] = false;
    cluster_net_start(w.net, 0);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 4 * MS_PER_MIN + 50 * MS_PER_S, "");
    run(&w, 30 * MS_PER_S);
    assert_int_not_equal(w.pages[0], '\0');
    teardown(&w);
}

/* e0 pages during a partition that ends before e1 goes on standby. */
static void a_short_cut_counts_where_it_went_unnoticed(void **state)
{
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "Other", true);
    assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
    cut(&w, false);
    run(&w, 2 * MS_PER_MIN);
    fire(&w, "Other", false);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    run(&w, 20 * MS_PER_S);
    cluster_net_pause(w.net, 1, true);
    w.down[1] = true;
    for (int n = 0; w.pages[0] == '\0'; n++) {
        assert_true(n < 600);
        run(&w, 100);
    }
    cut(&w, false);
    run(&w, 2 * MS_PER_S);
    cluster_net_pause(w.net, 1, false);
    w.down[1] = false;
    assert_paged(&w, 4 * MS_PER_MIN, "sms@0 ");
    (void)snprintf(text, sizeof(text), ",\"next_ms\":300000,\"step_ago_ms\":0%s", keys());
    tell_edge(&w, 0, text);
    tell_edge(&w, 1, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    assert_paged(&w, 4 * MS_PER_MIN + 50 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

/* A restarted edge sends its old record again with a higher generation number. This must not
 * override the global node's later step. */
static void word_of_an_earlier_cut_is_no_news(void **state)
{
    const struct standby_incident *i;
    struct standby_record r;
    struct standby *s;
    struct edge *e;
    struct world w;
    char text[400];

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    e = edge_of(cluster_net_node(w.net, 0)->engine);
    s = edge_standby(e);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    cut(&w, false);
    run(&w, 4 * MS_PER_MIN);
    i = TAILQ_FIRST(&s->incidents);
    r = i->r;
    r.generation += 3;
    (void)standby_merge(e, s, &r, STR("DiskFull"), cluster_net_node(w.net, 0)->now, NULL);
    (void)snprintf(text, sizeof(text), ",\"next_ms\":300000,\"step_ago_ms\":0%s", keys());
    tell(&w, text);
    run(&w, 3 * MS_PER_S);
    cut(&w, true);
    assert_paged(&w, 4 * MS_PER_MIN + 50 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

static void come_and_go(struct world *w, const char *alertname, int64_t gone_ms)
{
    fire(w, alertname, false);
    run(w, gone_ms);
    fire(w, alertname, true);
}

/* As in the global tier, an ack still applies if the alert fires again within the reopen window. It
 * then lasts for only one more window, because the responder has seen the incident resolve. */
static void an_ack_holds_for_what_comes_and_goes(void **state)
{
    struct world w;

    (void)state;
    for (size_t edges = 1; edges <= 2; edges++) {
        setup(&w, edges, FEDERATION STANDBY);
        cut(&w, true);
        fire(&w, "DiskFull", true);
        assert_paged(&w, LAPSE_MS + 5 * MS_PER_S, "sms@0 ");
        assert_int_equal(ack_as(&w, "bob"), 200);
        for (int n = 0; n < 10; n++) {
            run(&w, MS_PER_MIN);
            come_and_go(&w, "DiskFull", 30 * MS_PER_S);
        }
        assert_paged(&w, STANDBY_REOPEN_MS - 5 * MS_PER_S, "");
        assert_paged(&w, 10 * MS_PER_S, "boss@0 ");
        /* The page to boss is unacknowledged, so escalation continues. */
        come_and_go(&w, "DiskFull", 30 * MS_PER_S);
        assert_paged(&w, 9 * MS_PER_MIN, "");
        assert_paged(&w, MS_PER_MIN, "sms@0 ");
        assert_int_equal(ack_as(&w, "bob"), 200);
        /* Firing again after the reopen window starts a new incident. */
        come_and_go(&w, "DiskFull", STANDBY_REOPEN_MS + 5 * MS_PER_S);
        assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

/* The edge stores the reopen window, so it also applies during a partition and after a restart. */
static void the_global_nodes_say_how_soon_again_is(void **state)
{
    static const char *const told[] = {SITE_KEY("a") ",\"reopen_window_ms\":60000"};
    struct world w;

    (void)state;
    setup_keys(&w, 1, FEDERATION STANDBY, told);
    cut(&w, true);
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    run(&w, LAPSE_MS);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    assert_int_equal(ack_as(&w, "bob"), 200);
    come_and_go(&w, "DiskFull", 50 * MS_PER_S);
    assert_paged(&w, 55 * MS_PER_S, "");
    assert_paged(&w, 10 * MS_PER_S, "boss@0 ");
    assert_int_equal(ack_as(&w, "bob"), 200);
    come_and_go(&w, "DiskFull", 70 * MS_PER_S);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

static void an_ack_stands_while_any_alert_fires_since(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    fire(&w, "DiskFull\",\"instance\":\"b", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    assert_int_equal(ack_as(&w, "bob"), 200);
    run(&w, MS_PER_MIN);
    come_and_go(&w, "DiskFull", 10 * MS_PER_MIN);
    assert_paged(&w, 30 * MS_PER_MIN, "");
    teardown(&w);
}

/* The incident is unacknowledged, so the next step stays due at its original time. */
static void a_global_nodes_step_holds_for_what_comes_and_goes(void **state)
{
    struct world w;

    (void)state;
    fire_and_cut(&w, ",\"next_ms\":300000");
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    come_and_go(&w, "DiskFull", 30 * MS_PER_S);
    assert_paged(&w, 200 * MS_PER_S, "");
    assert_paged(&w, 30 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

/* The alert resolved before the restart, so the edge does not know how long it has been
 * resolved. */
static void what_fires_anew_after_a_restart_is_paged(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 1, FEDERATION STANDBY);
    cut(&w, true);
    fire(&w, "DiskFull", true);
    assert_paged(&w, LAPSE_MS, "sms@0 ");
    fire(&w, "DiskFull", false);
    run(&w, 5 * MS_PER_S);
    cluster_net_kill(w.net, 0);
    cluster_net_start(w.net, 0);
    run(&w, 3 * MS_PER_MIN);
    fire(&w, "DiskFull", true);
    assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
    teardown(&w);
}

/* e0 pages before e1 receives the alert. */
static void a_step_may_come_before_its_alert(void **state)
{
    struct world w;

    (void)state;
    setup(&w, 2, FEDERATION STANDBY);
    cut(&w, true);
    run(&w, LAPSE_MS + 5 * MS_PER_S);
    w.down[1] = true;
    fire(&w, "DiskFull", true);
    w.down[1] = false;
    assert_paged(&w, 3 * MS_PER_S, "sms@0 ");
    fire(&w, "DiskFull", true);
    assert_paged(&w, 4 * MS_PER_MIN, "");
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_ack_that_one_edge_has_missed_holds),
        cmocka_unit_test(an_ack_during_a_restart_holds),
        cmocka_unit_test(an_edge_that_restarts_stops_no_other),
        cmocka_unit_test(an_ack_during_a_short_restart_holds),
        cmocka_unit_test(an_edge_hears_what_a_global_node_had_paged),
        cmocka_unit_test(whoever_grants_brings_what_others_have_paged),
        cmocka_unit_test(an_ack_holds_where_the_alert_comes_later),
        cmocka_unit_test(an_ack_covers_nothing_later_though_the_clock_is_set_back),
        cmocka_unit_test(a_page_on_its_way_holds_up_the_grant),
        cmocka_unit_test(edges_that_count_differently_page_each_step_once),
        cmocka_unit_test(a_restart_repeats_no_step),
        cmocka_unit_test(a_step_lasts_from_when_somebody_is_paged),
        cmocka_unit_test(a_restart_forgets_no_step_of_a_global_node),
        cmocka_unit_test(word_of_an_earlier_cut_is_no_news),
        cmocka_unit_test(a_restart_heeds_what_a_global_node_has_paged_since),
        cmocka_unit_test(a_short_cut_counts_where_it_went_unnoticed),
        cmocka_unit_test(an_ack_holds_for_what_comes_and_goes),
        cmocka_unit_test(the_global_nodes_say_how_soon_again_is),
        cmocka_unit_test(an_ack_stands_while_any_alert_fires_since),
        cmocka_unit_test(a_global_nodes_step_holds_for_what_comes_and_goes),
        cmocka_unit_test(what_fires_anew_after_a_restart_is_paged),
        cmocka_unit_test(a_step_may_come_before_its_alert),
        cmocka_unit_test(cuts_in_a_row_repeat_no_step),
        cmocka_unit_test(an_edge_that_begins_later_repeats_no_step),
        cmocka_unit_test(cuts_in_a_row_lose_no_ack),
        cmocka_unit_test(what_fires_anew_between_cuts_is_paged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
