/* Standby after restarts, and after one cut behind the other: nothing is forgotten or repeated. */
#include "tests/unit/edge/standby_world.h"

static int ack_as(struct world *w, const char *user)
{
    char path[120], id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("DiskFull"), STR_EMPTY);
    (void)snprintf(path, sizeof(path), INCIDENTS "/%s/ack", id);
    return ask_as(w, 0, user, "POST", path, "")->status;
}

/* A node had the duty for a moment, and has told nothing of what it did, if it did anything. */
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

/* The page may arrive, and then the node must not page at the same moment. */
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

/* e1 has heard of a step of g1 that e0 has missed, and so counts another generation. */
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

/* It has stood still while the first one began, and hears at once what that has paged. */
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

/* What was done for what has ended since is no measure for what fires anew. */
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

/* e0 was away when somebody acknowledged it at g1, which its peer heard of. */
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

/* e1 was down when the alert began and was acknowledged: Prometheus tells it later. */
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

/* It may have granted a node before it died, for all that it knows itself. The others know better.
 */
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

/* … and was back before anybody had missed it. */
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

/* e1 was down, and has never heard of it. */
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

/* e1 paged while e0, which grants, was down for a moment. */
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

/* e1 has heard of the page, but not of the alert. */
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

/* Nobody had got its page before. */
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

/* Before that a global node had the duty again, and took a step. */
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
    cluster_net_set_clock(w.net, 0, 5 * MS_PER_H); /* the node's clock is no measure */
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

/* e0 was down when a global node paged, and has what it did in the cut before. */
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

/* e0 has paged in a cut that was over before e1 began to stand by. */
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

/* An edge that was restarted says again what it knows, under a number of its own. */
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

/* As at the global tier: whoever acknowledged is at it, but has seen the end. */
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
        come_and_go(&w, "DiskFull", 30 * MS_PER_S); /* nobody has acknowledged that page */
        assert_paged(&w, 9 * MS_PER_MIN, "");
        assert_paged(&w, MS_PER_MIN, "sms@0 ");
        assert_int_equal(ack_as(&w, "bob"), 200);
        come_and_go(&w, "DiskFull", STANDBY_REOPEN_MS + 5 * MS_PER_S); /* another incident */
        assert_paged(&w, 5 * MS_PER_S, "sms@0 ");
        teardown(&w);
    }
}

/* It is known in the cut, after a restart, too. */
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

/* Nobody has acknowledged: the next step is due when it was. */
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

/* It had ended before the restart: nobody knows how long ago. */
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

/* e0 has paged before e1 hears of the alert. */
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
