/* Tests shift reminders and handover summaries. Tests start on Tuesday 2023-11-14 at 22:13:20 UTC,
 * during the second turn of a daily rotation that hands off at midnight. */
#include "global/core/cluster/replication/shift_receipts.h"
#include "global/core/oncall/user_notices.h"
#include "tests/unit/global/cluster_pair.h"

#define MIDNIGHT 1700006400000
#define REMINDER "Upcoming on-call shift"
#define HANDOVER "You are now on call"

#define USER(name) "- {name: " name ", notify: [{receiver: to-" name "}]}\n"
#define RECEIVER(name) "- {name: to-" name ", webhook_configs: [{url: 'http://" name "/'}]}\n"
#define TWILIO(way) "{account_sid: AC1, secret: s, from: '+4911', to: '+491711', way: " way "}"
#define BASE \
    "receivers:\n" RECEIVER("ann") RECEIVER("bob") RECEIVER("cleo") \
        RECEIVER("alice") "- {name: call, twilio_configs: [" TWILIO( \
            "call") "]}\n" \
                    "- {name: both, twilio_configs: [" TWILIO("call") ", " TWILIO( \
                        "sms") "]}\n" \
                               "users:\n" USER("ann") USER("bob") USER("cleo") USER( \
                                   "alice") "- {name: caller, notify: [{receiver: call}]}\n" \
                                            "- {name: texter, notify: [{receiver: call}, " \
                                            "{receiver: both}]}\n" \
                                            "escalation_policies: [{name: p, steps: [{notify: " \
                                            "[{role: primary}]}]}]\n" \
                                            "teams:\n" \
                                            "- {name: root, members: [alice], escalation_policy: " \
                                            "p, roles: {primary: alice}}\n" \
                                            "- {name: plat, owns: ['team=\"plat\"'], roles: " \
                                            "{primary: day}}\n" \
                                            "- {name: db, parent: plat, owns: ['team=\"db\"']}\n" \
                                            "schedules:\n"
#define LAYER(users) "{users: [" users "], start: 2023-11-13, every: 1d}"
#define SCHEDULE(name, layers) "- {name: " name ", time_zone: UTC, layers: [" layers "]}\n"
#define DAILY(users) BASE SCHEDULE("day", LAYER(users))
#define NOTICES(reminder) "shift_notices: {reminder: " reminder ", handover: true}\n"
/* bob is on call, and cleo is next. */
#define STANDARD DAILY("ann, bob, cleo") NOTICES("1h")
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static size_t sent(const struct world *w, const char *url_part, const char *text)
{
    size_t n = 0;

    for (size_t i = 0; i < w->sent.n; i++)
        n += strstr(w->sent.v[i].url, url_part) != NULL && strstr(w->sent.v[i].body, text) != NULL;
    return n;
}

#define assert_sent(w, user, reminders, handovers) \
    do { \
        assert_int_equal(sent((w), (user), REMINDER), (reminders)); \
        assert_int_equal(sent((w), (user), HANDOVER), (handovers)); \
    } while (0)

/* Runs until `ms` after the first midnight, and accepts every notification immediately. */
static void run_to(struct world *w, int64_t ms)
{
    int64_t end = w->now.mono_ms + MIDNIGHT + ms - w->now.wall_ms;

    do {
        deliver_all(w);
        world_run_to(w, min_i64(max_i64(w->wake, w->now.mono_ms), end));
    } while (w->now.mono_ms < end);
    deliver_all(w);
}

static void reload(struct world *w, const char *config)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = config;
    in.global_config = world_config(w);
    world_step(w, &in);
    advance(w, 0);
    deliver_all(w);
}

static void set_clock(struct world *w, int64_t ms)
{
    w->now.wall_ms = MIDNIGHT + ms;
    run_to(w, ms);
}

/* Restarts the node after an outage that lasts until `ms` after the first midnight. */
static void restart_at(struct world *w, int64_t ms)
{
    w->now.mono_ms += MIDNIGHT + ms - w->now.wall_ms;
    w->now.wall_ms = MIDNIGHT + ms;
    world_restart(w);
    run_to(w, ms);
}

static void override(struct world *w, const char *body)
{
    assert_answer(w, web(w, "POST", "/api/v1/schedules/day/overrides", "", body), 200, "id");
}

static void notices_are_off_by_default(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", DAILY("ann, bob, cleo"));
    run_to(&w, MS_PER_MIN);
    assert_int_equal(w.sent.n, 0);
    reload(&w, DAILY("ann, bob, cleo") "shift_notices: {handover: true}\n");
    assert_int_equal(w.sent.n, 0);
    run_to(&w, MS_PER_DAY);
    assert_sent(&w, "ann", 0, 1);
    reload(&w, DAILY("ann, bob, cleo") "shift_notices: {reminder: 1h}\n");
    run_to(&w, 2 * MS_PER_DAY);
    assert_sent(&w, "bob", 1, 0);
    world_clear(&w);
}

static void the_incoming_user_gets_a_reminder_and_a_handover(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    run_to(&w, -MS_PER_H - 1);
    assert_int_equal(w.sent.n, 0);
    run_to(&w, -MS_PER_H);
    assert_contains(last_to(&w, "http://cleo/"),
                    REMINDER ": day, from Wed 15 Nov 00:00 UTC until Thu 16 Nov 00:00 UTC");
    run_to(&w, -1);
    assert_int_equal(w.sent.n, 1);
    run_to(&w, 0);
    assert_contains(last_to(&w, "http://cleo/"),
                    HANDOVER ": day until Thu 16 Nov 00:00 UTC (no open incidents)");
    assert_contains(last_to(&w, "http://cleo/"), "\"schedule\":\"day\"");
    assert_int_equal(w.sent.n, 2);
    assert_int_equal(world_metric(&w, "tocsin_global_shift_reminders_total"), 1);
    assert_int_equal(world_metric(&w, "tocsin_global_shift_handovers_total"), 1);
    world_clear(&w);
}

static void the_handover_lists_the_most_severe_incidents_of_the_served_teams(void **state)
{
    struct world w;
    uint64_t n = 0;
    char name[16];

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    run_to(&w, -MS_PER_S);
    while (++n <= 10) {
        (void)snprintf(name, sizeof(name), "Warning%lu", n);
        SEND_ALERT(&w, fra_e1, UUID_A, .name = name, .severity = "warning", .fp = n, .seq = n);
    }
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Acked", .fp = 11, .seq = 11);
    (void)incident_request(&w, newest(&w), "ack", "{}");
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Worst", .team = "db", .fp = 12, .seq = 12);
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Foreign", .team = "other", .fp = 13, .seq = 13);
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Gone", .fp = 14, .seq = 14);
    SEND_ALERT(&w, fra_e1, UUID_A, .name = "Gone", .fp = 14, .seq = 15, .state = "resolved");
    run_to(&w, 0);
    assert_int_equal(sent(&w, "cleo", "(12 open incidents, 11 unacknowledged)"), 1);
    assert_int_equal(sent(&w, "cleo",
                          "1. Worst at fra1 (critical, triggered, team db)\\n"
                          "2. Acked at fra1 (critical, acknowledged by alice, team plat)\\n3. "
                          "Warning1 at fra1 (warning"),
                     1);
    assert_int_equal(sent(&w, "cleo",
                          "10. Warning8 at fra1 (warning, triggered, team plat)\\n... and 2 more\\n"
                          "https://g1:9193/#/incidents\""),
                     1);
    world_clear(&w);
}

static void back_to_back_turns_are_one_shift(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", DAILY("ann, bob, cleo, cleo") NOTICES("1h"));
    run_to(&w, MS_PER_DAY + MS_PER_H);
    assert_sent(&w, "", 1, 1);
    assert_contains(last_to(&w, "http://cleo/"), "until Fri 17 Nov 00:00");
    world_clear(&w);
}

static void only_the_people_who_join_a_shared_shift_are_notified(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", DAILY("ann, bob, [ann, bob, cleo]") NOTICES("1h"));
    run_to(&w, MS_PER_H);
    assert_sent(&w, "ann", 1, 1);
    assert_sent(&w, "bob", 0, 0);
    assert_sent(&w, "cleo", 1, 1);
    assert_contains(last_to(&w, "http://ann/"), "until Fri 17 Nov 00:00");
    world_clear(&w);
}

static void a_restricted_layer_causes_one_reminder_per_week(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1",
                      BASE SCHEDULE("day",
                                    LAYER("bob") ", {users: [ann], time_intervals: [{weekdays: "
                                                 "['monday:friday'], times: [{start_time: '09:00', "
                                                 "end_time: '17:00'}]}]}") NOTICES("1h"));
    run_to(&w, 7 * MS_PER_DAY + 10 * MS_PER_H);
    assert_sent(&w, "", 1, 1);
    assert_contains(last_to(&w, "http://ann/"), "until Mon 20 Nov 17:00");
    run_to(&w, 7 * MS_PER_DAY + 17 * MS_PER_H - MS_PER_S);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    run_to(&w, 7 * MS_PER_DAY + 17 * MS_PER_H);
    assert_sent(&w, "bob", 0, 1);
    assert_int_equal(sent(&w, "bob", "/#/incidents?team=plat"), 1);
    world_clear(&w);
}

static void notices_follow_overrides_and_swaps(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    override(&w, "{\"user\":\"ann\",\"instead_of\":\"cleo\",\"swap\":true,\"for\":\"3d\"}");
    run_to(&w, MS_PER_H);
    assert_sent(&w, "ann", 1, 1);
    assert_sent(&w, "cleo", 0, 0);
    override(&w, "{\"user\":\"alice\",\"for\":\"1h\"}");
    run_to(&w, MS_PER_DAY);
    assert_sent(&w, "alice", 0, 1);
    assert_sent(&w, "ann", 1, 1);
    assert_sent(&w, "cleo", 1, 1);
    world_clear(&w);
}

static void a_reload_repeats_nothing(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    run_to(&w, -MS_PER_H);
    reload(&w, STANDARD);
    reload(&w, BASE SCHEDULE("a", LAYER("ann")) SCHEDULE("day", LAYER("ann, bob, cleo"))
                   NOTICES("30m"));
    run_to(&w, 0);
    reload(&w, STANDARD);
    run_to(&w, MS_PER_H);
    assert_sent(&w, "", 1, 1);
    reload(&w, DAILY("ann") NOTICES("1h"));
    assert_sent(&w, "ann", 0, 1);
    world_clear(&w);
}

static void a_restart_sends_only_the_notices_that_were_just_missed(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    restart_at(&w, -MS_PER_H + MS_PER_MIN);
    restart_at(&w, -MS_PER_H + 2 * MS_PER_MIN);
    assert_sent(&w, "", 1, 0);
    restart_at(&w, MS_PER_MIN);
    restart_at(&w, 2 * MS_PER_MIN);
    assert_sent(&w, "", 1, 1);
    restart_at(&w, 7 * MS_PER_DAY + MS_PER_H);
    assert_sent(&w, "", 1, 1);
    world_clear(&w);
}

static void a_clock_step_causes_no_repeats_and_no_old_notices(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", STANDARD);
    run_to(&w, MS_PER_MIN);
    set_clock(&w, -30 * MS_PER_MIN);
    reload(&w, STANDARD);
    run_to(&w, MS_PER_H);
    assert_sent(&w, "", 1, 1);
    set_clock(&w, 301 * MS_PER_DAY + MS_PER_H);
    assert_sent(&w, "", 1, 1);
    assert_int_equal(world_metric(&w, "tocsin_global_shift_notices_overdue_total"), 1);
    set_clock(&w, 2 * MS_PER_H);
    run_to(&w, MS_PER_DAY);
    assert_sent(&w, "", 2, 2);
    world_clear(&w);
}

static void notices_never_ring_a_phone(void **state)
{
    struct world w;

    (void)state;
    world_init_config(
        &w, "g1", DAILY("ann, bob, caller") SCHEDULE("b", LAYER("ann, bob, texter")) NOTICES("1h"));
    run_to(&w, -MS_PER_H);
    assert_int_equal(w.sent.n, 1);
    assert_int_equal(sent(&w, "Messages.json", "Upcoming"), 1);
    world_clear(&w);
}

static void run_pair_to(struct cluster_pair *p, int64_t ms)
{
    while (p->v[0].now.wall_ms < MIDNIGHT + ms) {
        pair_run(p, MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
}

/* Starts two nodes 2 minutes before midnight. */
static struct cluster_pair *new_pair(void)
{
    struct cluster_pair *p = pair_new(DAILY("ann, bob, cleo") NOTICES("1m") NODES, NULL);

    p->v[0].now.wall_ms = p->v[1].now.wall_ms = MIDNIGHT - 2 * MS_PER_MIN;
    return p;
}

static void restart_node(struct cluster_pair *p, int i)
{
    engine_free(p->v[i].engine);
    pair_start(p, i, "b007b007b007b00a", false);
}

static void two_nodes_send_each_notice_once_across_restarts(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct cluster_pair *p = new_pair();

        run_pair_to(p, -50 * MS_PER_S);
        restart_node(p, i);
        run_pair_to(p, -MS_PER_S);
        restart_node(p, i);
        run_pair_to(p, MS_PER_MIN);
        assert_int_equal(sent(&p->v[0], "", REMINDER) + sent(&p->v[1], "", REMINDER), 1);
        assert_int_equal(sent(&p->v[0], "", HANDOVER) + sent(&p->v[1], "", HANDOVER), 1);
        pair_free(p);
    }
}

static void a_node_that_was_down_does_not_repeat_its_peer(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct cluster_pair *p = new_pair();

        run_pair_to(p, -90 * MS_PER_S);
        engine_free(p->v[i].engine);
        p->v[i].engine = NULL;
        run_pair_to(p, 10 * MS_PER_S);
        pair_start(p, i, "b007b007b007b00a", false);
        run_pair_to(p, MS_PER_MIN);
        assert_sent(&p->v[i], "", 0, 0);
        assert_int_equal(sent(&p->v[1 - i], "", HANDOVER), 1);
        pair_free(p);
    }
}

static void more_notices_than_the_outbox_holds_are_all_sent(void **state)
{
    struct buf config CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    buf_add_str(&config, STR("shift_notices: {handover: true}\n" DAILY("ann, bob, cleo")));
    for (int i = 1; i < SCHEDULES_MAX; i++)
        buf_add_fmt(&config, SCHEDULE("s%d", LAYER("ann, bob, cleo")), i);
    world_init_config(&w, "g1", config.p);
    advance(&w, 0);
    w.now.wall_ms = MIDNIGHT;
    tick(&w);
    assert_int_equal(world_metric(&w, "tocsin_global_shift_handovers_total"), USER_NOTICES_MAX / 2);
    advance(&w, MS_PER_S);
    reload(&w, config.p);
    run_to(&w, MS_PER_MIN);
    assert_sent(&w, "", 0, SCHEDULES_MAX);
    world_clear(&w);
}

#define ANNOUNCED(users) \
    BASE "- {name: day, time_zone: UTC, announce: to-alice, layers: [" LAYER(users) "]}\n"
#define ANNOUNCEMENT "Now on call for day: "

static void each_change_is_announced_once(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", DAILY("ann, bob, cleo, cleo"));
    reload(&w, ANNOUNCED("ann, bob, cleo, cleo"));
    run_to(&w, -1);
    assert_int_equal(w.sent.n, 0);
    restart_at(&w, MS_PER_MIN);
    assert_contains(last_to(&w, "http://alice/"), ANNOUNCEMENT "cleo until Fri 17 Nov 00:00 UTC");
    assert_contains(last_to(&w, "http://alice/"), "Previously on call: bob.");
    restart_at(&w, 2 * MS_PER_MIN);
    reload(&w, ANNOUNCED("ann, bob, cleo, cleo"));
    run_to(&w, MS_PER_DAY + MS_PER_H);
    assert_int_equal(w.sent.n, 1);
    override(&w, "{\"user\":\"ann\",\"for\":\"5m\"}");
    run_to(&w, MS_PER_DAY + MS_PER_H + 6 * MS_PER_MIN);
    assert_int_equal(sent(&w, "", ANNOUNCEMENT "ann until"), 1);
    assert_int_equal(sent(&w, "", ANNOUNCEMENT "cleo until"), 2);
    reload(&w, ANNOUNCED("[ann, bob]"));
    reload(&w, ANNOUNCED("[bob, ann]"));
    assert_int_equal(sent(&w, "", ANNOUNCEMENT "ann and bob\""), 1);
    reload(&w, ANNOUNCED("ann, []"));
    assert_int_equal(sent(&w, "", ANNOUNCEMENT "no one until"), 1);
    assert_int_equal(sent(&w, "", ANNOUNCEMENT), 5);
    assert_int_equal(world_metric(&w, "tocsin_global_shift_announcements_total"), 4);
    world_clear(&w);
}

static struct cluster_pair *new_announcing_pair(const char *config)
{
    struct cluster_pair *p = pair_new(config, NULL);

    p->v[0].now.wall_ms = p->v[1].now.wall_ms = MIDNIGHT - 2 * MS_PER_MIN;
    return p;
}

static size_t announcements(const struct cluster_pair *p)
{
    return sent(&p->v[0], "", "Now on call for") + sent(&p->v[1], "", "Now on call for");
}

static void a_change_is_announced_once_whenever_a_node_fails(void **state)
{
    static const int outages_s[][2] = {{-60, 10}, {-60, -5}, {-2, -1}, {-1, 1},
                                       {-1, 100}, {2, 3},    {2, 100}};

    (void)state;
    for (size_t n = 0; n < 2 * ARRAY_SIZE(outages_s); n++) {
        struct cluster_pair *p = new_announcing_pair(ANNOUNCED("ann, bob, cleo") NODES);
        int node = (int)(n % 2);

        run_pair_to(p, outages_s[n / 2][0] * MS_PER_S);
        engine_free(p->v[node].engine);
        p->v[node].engine = NULL;
        run_pair_to(p, outages_s[n / 2][1] * MS_PER_S);
        pair_start(p, node, "b007b007b007b00a", false);
        run_pair_to(p, 4 * MS_PER_MIN);
        assert_int_equal(announcements(p), 1);
        pair_free(p);
    }
}

static void a_slow_rollout_is_announced_once(void **state)
{
    (void)state;
    for (int first = 0; first < 2; first++) {
        struct cluster_pair *p = new_announcing_pair(ANNOUNCED("ann") NODES);

        run_pair_to(p, 0);
        reload(&p->v[first], ANNOUNCED("bob") NODES);
        run_pair_to(p, 2 * MS_PER_MIN);
        assert_int_equal(announcements(p), 1);
        reload(&p->v[1 - first], ANNOUNCED("bob") NODES);
        run_pair_to(p, 4 * MS_PER_MIN);
        assert_int_equal(announcements(p), 1);
        pair_free(p);
    }
}

static void more_changes_than_receipts_are_announced_once(void **state)
{
    struct buf config CLEARED = BUF_EMPTY;
    struct cluster_pair *p;

    (void)state;
    buf_add_str(&config, STR(NODES DAILY("ann")));
    for (int i = 0; i < 3 * SHIFT_RECEIPTS_MAX; i++)
        buf_add_fmt(
            &config,
            "- {name: s%d, time_zone: UTC, announce: to-alice, layers: [" LAYER("ann, bob") "]}\n",
            i);
    p = new_announcing_pair(config.p);
    run_pair_to(p, 3 * MS_PER_MIN);
    assert_int_equal(announcements(p), 3 * SHIFT_RECEIPTS_MAX);
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notices_are_off_by_default),
        cmocka_unit_test(the_incoming_user_gets_a_reminder_and_a_handover),
        cmocka_unit_test(the_handover_lists_the_most_severe_incidents_of_the_served_teams),
        cmocka_unit_test(back_to_back_turns_are_one_shift),
        cmocka_unit_test(only_the_people_who_join_a_shared_shift_are_notified),
        cmocka_unit_test(a_restricted_layer_causes_one_reminder_per_week),
        cmocka_unit_test(notices_follow_overrides_and_swaps),
        cmocka_unit_test(a_reload_repeats_nothing),
        cmocka_unit_test(a_restart_sends_only_the_notices_that_were_just_missed),
        cmocka_unit_test(a_clock_step_causes_no_repeats_and_no_old_notices),
        cmocka_unit_test(notices_never_ring_a_phone),
        cmocka_unit_test(two_nodes_send_each_notice_once_across_restarts),
        cmocka_unit_test(a_node_that_was_down_does_not_repeat_its_peer),
        cmocka_unit_test(more_notices_than_the_outbox_holds_are_all_sent),
        cmocka_unit_test(each_change_is_announced_once),
        cmocka_unit_test(a_change_is_announced_once_whenever_a_node_fails),
        cmocka_unit_test(a_slow_rollout_is_announced_once),
        cmocka_unit_test(more_changes_than_receipts_are_announced_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
