/* Tests the daily notice about answered alerts. Tests start on 2023-11-14 at 22:13:20 UTC. */
#include "tests/unit/global/cluster_pair.h"
#include "tests/unit/global/phone_world.h"

#define MIDNIGHT 1700006400000
#define NOON (12 * MS_PER_H)
#define DAILY(time) "shift_notices: {handover: true, daily: '" time "'}\n"
/* ann comes on call at the first midnight. */
#define SETUP(zone) \
    "receivers:\n" \
    "- {name: a, webhook_configs: [{url: 'http://ann/'}]}\n" \
    "- {name: b, webhook_configs: [{url: 'http://bob/'}]}\n" \
    "- {name: chat, webhook_configs: [{url: 'http://chat/'}]}\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: a}, {receiver: a, after: 5m}]}\n" \
    "- {name: bob, notify: [{receiver: b}]}\n" \
    "escalation_policies:\n" \
    "- {name: p, steps: [{notify: [{role: primary}, {receiver: chat}], delay: 1d}]}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p, roles: {primary: chat}}\n" \
    "- {name: plat, owns: ['team=\"plat\"'], roles: {primary: day}}\n" \
    "- {name: db, owns: ['team=\"db\"'], roles: {primary: day}}\n" \
    "schedules:\n" \
    "- {name: day, layers: [{users: [ann, bob], start: 2023-11-13, every: 1d}],\n" \
    "   time_zone: " zone "}\n"
#define STANDARD SETUP("UTC") DAILY("12:00")
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static size_t notices(const struct world *w, const char *url_part)
{
    size_t n = 0;

    for (size_t i = 0; i < w->sent.n; i++)
        n += strstr(w->sent.v[i].url, url_part) != NULL &&
             strstr(w->sent.v[i].body, "Daily") != NULL;
    return n;
}

/* Runs until `ms` after the first midnight. */
static void run_to(struct world *w, int64_t ms)
{
    while (w->now.wall_ms < MIDNIGHT + ms) {
        grant(w, fra_e1, UUID_A);
        advance(w, min_i64(15 * MS_PER_S, MIDNIGHT + ms - w->now.wall_ms));
        deliver_all(w);
    }
}

/* Skips the time of an outage. The caller restarts the node. */
static void skip_to(struct world *w, int64_t ms)
{
    w->now.mono_ms += MIDNIGHT + ms - w->now.wall_ms;
    w->now.wall_ms = MIDNIGHT + ms;
}

static void restart_at(struct world *w, int64_t ms)
{
    skip_to(w, ms);
    world_restart(w);
    deliver_all(w);
}

static struct incident *fire(struct world *w, uint64_t n, const char *name, const char *team)
{
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .name = name, .team = team, .fp = n, .seq = n, .episode = n);
    advance(w, 5 * MS_PER_S);
    deliver_all(w);
    return newest(w);
}

static void start(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    (void)incident_request(w, fire(w, 1, "Acked", "plat"), "ack", "{}");
}

static void the_notice_is_off_by_default(void **state)
{
    struct world w;

    (void)state;
    start(&w, SETUP("UTC") "shift_notices: {handover: true}\n");
    restart_at(&w, MS_PER_DAY);
    assert_int_equal(notices(&w, ""), 0);
    world_clear(&w);
}

static void the_user_on_call_gets_one_list_of_old_answered_alerts(void **state)
{
    struct world w;

    (void)state;
    start(&w, STANDARD);
    (void)fire(&w, 2, "Snoozed", "db");
    (void)incident_request(&w, newest(&w), "snooze", "{\"duration\":\"20h\"}");
    (void)incident_request(&w, fire(&w, 3, "Forced", "plat"), "resolve", "{\"force\":true}");
    (void)incident_request(&w, fire(&w, 4, "Foreign", "other"), "ack", "{}");
    (void)fire(&w, 5, "Unanswered", "plat");
    (void)incident_request(&w, fire(&w, 6, "Gone", "plat"), "resolve", "{\"force\":true}");
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Gone", .fp = 6, .episode = 6, .seq = 7,
               .state = "resolved");
    (void)incident_request(&w, fire(&w, 8, "Muted", "plat"), "ack", "{}");
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Muted", .fp = 8, .episode = 8, .seq = 9,
               .suppressed = "silence:1");
    run_to(&w, MS_PER_MIN);
    (void)incident_request(&w, fire(&w, 10, "Recent", "plat"), "ack", "{}");
    run_to(&w, NOON - 1);
    assert_int_equal(notices(&w, ""), 0);
    run_to(&w, NOON + 2 * MS_PER_H);
    assert_contains(last_to(&w, "http://ann/"), "3 answered incidents are still firing");
    assert_contains(
        last_to(&w, "http://ann/"),
        "1. Acked at fra1 (critical, acknowledged by alice, firing for 13h, team plat)\\n"
        "2. Snoozed at fra1 (critical, snoozed by alice, firing for 13h, team db)\\n3. Forced at "
        "fra1 (");
    assert_contains(last_to(&w, "http://chat/"), "1. Foreign at fra1 (");
    assert_int_equal(notices(&w, ""), 2);
    assert_int_equal(world_metric(&w, "tocsin_global_shift_daily_notices_total"), 2);
    world_clear(&w);
}

static void a_handover_lists_a_forced_resolve(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    (void)incident_request(&w, fire(&w, 1, "Forced", "plat"), "resolve", "{\"force\":true}");
    run_to(&w, 0);
    assert_contains(last_to(&w, "http://ann/"), "(no open incidents, 1 resolved but still firing)");
    assert_contains(last_to(&w, "http://ann/"),
                    "resolved manually by alice, firing for 1h, team plat)");
    world_clear(&w);
}

static void a_restart_sends_only_a_notice_that_was_just_missed(void **state)
{
    struct world w;

    (void)state;
    start(&w, STANDARD);
    restart_at(&w, NOON + 30 * MS_PER_MIN);
    restart_at(&w, NOON + 31 * MS_PER_MIN);
    assert_int_equal(notices(&w, "ann"), 1);
    restart_at(&w, MS_PER_DAY + NOON);
    assert_int_equal(notices(&w, "bob"), 1);
    restart_at(&w, 2 * MS_PER_DAY + NOON + 2 * MS_PER_H);
    assert_int_equal(notices(&w, ""), 2);
    world_clear(&w);
}

static void a_clock_that_was_ahead_prevents_no_notice(void **state)
{
    struct world w;

    (void)state;
    start(&w, STANDARD);
    restart_at(&w, 11 * MS_PER_DAY + NOON);
    w.now.wall_ms = MIDNIGHT + NOON - MS_PER_MIN;
    run_to(&w, NOON);
    assert_int_equal(notices(&w, "ann"), 1);
    world_clear(&w);
}

/* On the second day, the clocks go back from 03:00 to 02:00. */
static bool autumn_zone(struct str location UNUSED, int64_t epoch_s, int *ret_offset_s,
                        struct str *ret_abbreviation, void *arg UNUSED)
{
    *ret_offset_s = epoch_s * MS_PER_S < MIDNIGHT + 25 * MS_PER_H ? 7200 : 3600;
    *ret_abbreviation = STR("TST");
    return true;
}

static void the_notice_follows_the_local_time_of_the_schedule(void **state)
{
    struct world w;

    (void)state;
    start(&w, SETUP("Test/Zone") DAILY("2:00"));
    w.options.zones.at = autumn_zone;
    restart_at(&w, 24 * MS_PER_H);
    assert_int_equal(notices(&w, ""), 1);
    run_to(&w, 26 * MS_PER_H);
    restart_at(&w, 49 * MS_PER_H - MS_PER_MIN);
    assert_int_equal(notices(&w, ""), 1);
    run_to(&w, 49 * MS_PER_H);
    assert_int_equal(notices(&w, ""), 2);
    world_clear(&w);
}

static void invalid_times_are_rejected(void **state)
{
    static const char *const times[] = {"24:00", "10:60", "10", "10:0", ":00", "-1:00", "true"};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(times); n++) {
        struct shift_notices_config c = {.daily = str_from(times[n])};

        assert_true(shift_notices_section.check(&c, NULL, NULL) < 0);
    }
}

static void run_pair_to(struct cluster_pair *p, int64_t ms)
{
    while (p->v[0].now.wall_ms < MIDNIGHT + ms) {
        pair_run(p, MS_PER_S);
        for (int n = 0; n < 2; n++) {
            if (p->v[n].engine != NULL)
                deliver_all(&p->v[n]);
        }
    }
}

/* Returns two nodes with an old acknowledged alert, a minute before the notice is due. */
static struct cluster_pair *new_pair(void)
{
    struct cluster_pair *p = pair_new(STANDARD NODES, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    (void)incident_request(&p->v[0], newest(&p->v[0]), "ack", "{}");
    pair_run(p, 5 * MS_PER_S);
    for (int n = 0; n < 2; n++) {
        engine_free(p->v[n].engine);
        skip_to(&p->v[n], NOON - MS_PER_MIN);
        pair_start(p, n, "b007b007b007b00a", false);
    }
    return p;
}

static void a_cluster_sends_one_notice_whenever_a_node_fails(void **state)
{
    static const struct {
        int from_s, to_s;
    } outages[] = {{-30, 120}, {-1, 120}, {-1, 1}, {-30, -5}, {1, 2}, {1, 120}};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(outages); n++) {
        for (int node = 0; node < 2; node++) {
            struct cluster_pair *p = new_pair();

            run_pair_to(p, NOON + outages[n].from_s * MS_PER_S);
            engine_free(p->v[node].engine);
            p->v[node].engine = NULL;
            run_pair_to(p, NOON + outages[n].to_s * MS_PER_S);
            if (outages[n].to_s > 60)
                assert_int_equal(notices(&p->v[0], "") + notices(&p->v[1], ""), 1);
            pair_start(p, node, "b007b007b007b00b", false);
            run_pair_to(p, NOON + 5 * MS_PER_MIN);
            assert_int_equal(notices(&p->v[0], "") + notices(&p->v[1], ""), 1);
            pair_free(p);
        }
    }
}

static void a_reply_to_the_notice_does_not_acknowledge_an_earlier_page(void **state)
{
    struct world w;

    (void)state;
    start(&w, PHONES DAILY("12:00"));
    restart_at(&w, NOON - MS_PER_MIN);
    (void)fire(&w, 2, "Unread", "plat");
    run_to(&w, NOON);
    assert_int_equal(notices(&w, "Messages.json"), 1);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "ok"), 200, "could refer to another message");
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, "could refer to another message");
    assert_false(incident_acked(newest(&w)));
    world_clear(&w);
}

static void a_page_after_the_notice_is_acknowledged_as_usual(void **state)
{
    struct world w;

    (void)state;
    start(&w, PHONES DAILY("12:00"));
    restart_at(&w, NOON);
    run_to(&w, NOON + MS_PER_MIN);
    (void)fire(&w, 2, "Later", "plat");
    (void)TEXT(&w, ANN, SM("1"), "1");
    assert_true(incident_acked(newest(&w)));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_notice_is_off_by_default),
        cmocka_unit_test(the_user_on_call_gets_one_list_of_old_answered_alerts),
        cmocka_unit_test(a_handover_lists_a_forced_resolve),
        cmocka_unit_test(a_restart_sends_only_a_notice_that_was_just_missed),
        cmocka_unit_test(a_clock_that_was_ahead_prevents_no_notice),
        cmocka_unit_test(the_notice_follows_the_local_time_of_the_schedule),
        cmocka_unit_test(invalid_times_are_rejected),
        cmocka_unit_test(a_cluster_sends_one_notice_whenever_a_node_fails),
        cmocka_unit_test(a_reply_to_the_notice_does_not_acknowledge_an_earlier_page),
        cmocka_unit_test(a_page_after_the_notice_is_acknowledged_as_usual),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
