/* Tests schedules that have several people on call at once, people who join or leave, and intended
 * gaps, as they affect pages, notices and the API. Tests start on 14 November 2023 at 22:13:20. */
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"
#include "tests/unit/global/cluster_pair.h"

#define RECEIVER(name) "- {name: " name ", webhook_configs: [{url: 'http://" name "/'}]}\n"
#define USER(name) "- {name: u" name ", notify: [{receiver: " name "}]}\n"
#define PEOPLE \
    "receivers:\n" RECEIVER("ann") RECEIVER("bob") RECEIVER("eve") RECEIVER("sre") RECEIVER( \
        "call") "- {name: chat, slack_configs: [{api_url: 'http://chat/', channel: ops}]}\n" \
                "users:\n" USER("bob") USER("eve") \
                    USER("sre") "- {name: uann, notify: [{receiver: ann}, {receiver: call, " \
                                "after: 10m}]}\n"
#define CONFIG(schedule, policy) \
    PEOPLE "schedules: [{name: s, time_zone: UTC, " schedule "}]\n" \
           "escalation_policies: [{name: p, " policy "}, " \
           "{name: top, steps: [{notify: [{user: usre}], delay: 1h}]}]\n" \
           "teams: [{name: root, escalation_policy: top, members: [usre, alice]}, " \
           "{name: disks, owns: ['alertname=~\".+\"'], escalation_policy: p, members: [usre]}]\n"
#define ONE_STEP "steps: [{notify: [{schedule: s}], delay: 1h}]"
#define LAYER(keys) CONFIG("layers: [{" keys "}]", ONE_STEP)
#define PAIR LAYER("users: [[uann, ubob]]")
/* At 22:20, eve replaces ann while bob stays on call. */
#define HANDOFF LAYER("users: [[uann, ubob], [ubob, ueve]], start: 2023-11-13 22:20, every: 1d")
#define NIGHTS "[{times: [{start_time: '17:00', end_time: '09:00'}]}]"
#define DAYS "[{times: [{start_time: '09:00', end_time: '17:00'}]}]"
#define OFFICE "layers: [{users: [uann], time_intervals: " DAYS "}], intended_gaps: " NIGHTS
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void setup(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
}

static void run(struct world *w, int64_t ms)
{
    advance_with_duty(w, fra_e1, UUID_A, ms);
    deliver_all(w);
}

static void reload(struct world *w, const char *config)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = config;
    in.global_config = world_config(w);
    world_step(w, &in);
    tick(w);
}

static uint64_t override(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/schedules/s/overrides", "", body);
}

static void assert_on_call(struct world *w, const char *want)
{
    assert_answer(w, web(w, "GET", "/api/v1/oncall", "", ""), 200, want);
}

static void assert_messages(const struct world *w, size_t ann, size_t bob, size_t eve)
{
    assert_int_equal(pages_to(w, "http://ann/"), ann);
    assert_int_equal(pages_to(w, "http://bob/"), bob);
    assert_int_equal(pages_to(w, "http://eve/"), eve);
}

static void everyone_in_a_shift_is_paged_and_one_ack_is_enough(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PAIR);
    assert_on_call(&w, "\"user\":\"uann\",\"users\":[\"uann\",\"ubob\"]}");
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    assert_messages(&w, 1, 1, 0);
    deliver_all(&w);
    (void)incident_action_as(&w, "ubob", "ack");
    run(&w, 20 * MS_PER_MIN);
    assert_int_equal(pages_to(&w, "http://call/"), 0);
    world_clear(&w);
}

static void a_handoff_affects_only_the_people_who_change(void **state)
{
    (void)state;
    for (int restart = 0; restart < 2; restart++) {
        struct world w;

        setup(&w, HANDOFF);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        deliver_all(&w);
        run(&w, 7 * MS_PER_MIN);
        assert_messages(&w, 1, 1, 1);
        assert_contains(last_to(&w, "http://eve/"), "\"reason\":\"shift_change\"");
        if (restart)
            world_restart(&w);
        run(&w, 10 * MS_PER_MIN);
        assert_messages(&w, 1, 1, 1);
        assert_int_equal(pages_to(&w, "http://call/"), 0);
        world_clear(&w);
    }
}

static void a_person_who_stays_on_call_keeps_their_notification_rules(void **state)
{
    struct world w;

    (void)state;
    setup(&w, LAYER("users: [[ubob, uann], uann], start: 2023-11-13 22:20, every: 1d"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    run(&w, 11 * MS_PER_MIN);
    assert_messages(&w, 1, 1, 0);
    assert_int_equal(pages_to(&w, "http://call/"), 1);
    world_clear(&w);
}

#define RESOLVED "\"event\":\"resolved\""

/* The pages arrive, but the node crashes before it receives the responses. */
static void crash_while_paging(struct world *w)
{
    VEC_EACH (&w->sent, struct page_sent, sent)
        sent->done = true;
    world_restart(w);
}

static void resolve_alert(struct world *w)
{
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    for (int n = 0; n < 12; n++)
        run(w, 10 * MS_PER_S);
}

static void an_interrupted_page_is_followed_up_after_the_shift_ends(void **state)
{
    struct world w;

    (void)state;
    setup(&w, LAYER("users: [uann]"));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    crash_while_paging(&w);
    advance(&w, MS_PER_S);
    assert_answer(&w, override(&w, "{\"user\":\"ubob\",\"for\":\"1h\"}"), 200, "ubob");
    run(&w, MS_PER_MIN);
    resolve_alert(&w);
    assert_contains(last_to(&w, "http://ann/"), RESOLVED);
    assert_int_equal(pages_to(&w, "http://call/"), 0);
    world_clear(&w);
}

static void an_interrupted_page_in_another_nodes_step_is_followed_up(void **state)
{
    struct relay ab = {0};
    struct world a, b;

    (void)state;
    setup(&a, LAYER("users: [uann]") NODES);
    world_init_config(&b, "g2", a.config_text);
    heartbeat_with_holder(&b, fra_e1, UUID_A, "g1", "");
    SEND_ALERT(&a, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 1);
    deliver_all(&a);
    run(&a, 2 * MS_PER_S);
    relay(&ab, &a, &b, fra_e1, UUID_A);
    run(&b, MS_PER_MIN);
    (void) override(&b, "{\"user\":\"ubob\",\"for\":\"1h\"}");
    advance(&b, MS_PER_S);
    assert_int_equal(newest(&b)->claim, CLAIM_OTHER);
    assert_string_equal(TAILQ_FIRST(&newest(&b)->pages)->target, "ubob/bob");
    crash_while_paging(&b);
    resolve_alert(&b);
    assert_contains(last_to(&b, "http://bob/"), RESOLVED);
    world_clear(&a);
    world_clear(&b);
}

static void an_interrupted_page_of_a_resolved_incident_is_followed_up_once(void **state)
{
    (void)state;
    for (int crashes = 1; crashes <= 2; crashes++) {
        struct world w;

        setup(&w, LAYER("users: [uann]"));
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
        for (int n = 0; n < crashes; n++)
            crash_while_paging(&w);
        for (int n = 0; n < 12; n++)
            run(&w, 10 * MS_PER_S);
        assert_contains(last_to(&w, "http://ann/"), RESOLVED);
        assert_int_equal(w.sent.n, 2);
        run(&w, 15 * MS_PER_MIN);
        world_restart(&w);
        run(&w, 2 * MS_PER_MIN);
        assert_int_equal(w.sent.n, 2);
        world_clear(&w);
    }
}

static void one_node_follows_up_a_page_that_two_nodes_sent(void **state)
{
    struct relay relays[2] = {{0}};
    struct world w[2];

    (void)state;
    for (int n = 0; n < 2; n++) {
        world_init_config(&w[n], n == 0 ? "g1" : "g2", LAYER("users: [uann]") NODES);
        grant(&w[n], fra_e1, UUID_A);
        SEND_ALERT(&w[n], fra_e1, UUID_A, .seq = 1);
        deliver_all(&w[n]);
        run(&w[n], 2 * MS_PER_S);
        assert_messages(&w[n], 1, 0, 0);
    }
    for (int n = 0; n < 2; n++)
        relay(&relays[n], &w[n], &w[1 - n], fra_e1, UUID_A);
    for (int n = 0; n < 2; n++) {
        assert_string_equal(newest(&w[n])->facts.paged.v[0]->by, "g1");
        world_clear(&w[n]);
    }
}

static void two_nodes_page_each_person_once(void **state)
{
    struct cluster_pair *p = pair_new(HANDOFF NODES, NULL);
    static const char *const urls[] = {"http://ann/", "http://bob/", "http://eve/"};

    (void)state;
    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    for (int n = 0; n < 45; n++) {
        pair_grant_duty(p);
        pair_run(p, 10 * MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
    for (size_t n = 0; n < ARRAY_SIZE(urls); n++)
        assert_int_equal(pages_to(&p->v[0], urls[n]) + pages_to(&p->v[1], urls[n]), 1);
    pair_free(p);
}

static void an_override_replaces_one_person_or_everyone(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PAIR);
    assert_answer(
        &w,
        override(&w, "{\"user\":\"uann\",\"instead_of\":\"ubob\",\"swap\":true,\"for\":\"1h\"}"),
        400, "neither is on call without the other");
    assert_answer(&w, override(&w, "{\"user\":\"ueve\",\"instead_of\":\"ubob\",\"for\":\"1h\"}"),
                  200, "ueve");
    assert_on_call(&w, "\"user\":\"uann\",\"until\":\"2023-11-14T23:13:20Z\","
                       "\"users\":[\"uann\",\"ueve\"],\"replaced\":[\"ubob\"]}");
    assert_messages(&w, 0, 1, 1);
    deliver_all(&w);
    assert_answer(&w, override(&w, "{\"user\":\"usre\",\"for\":\"1h\"}"), 200, "usre");
    assert_on_call(&w, "\"user\":\"usre\",\"planned\":\"uann\",\"until\":\"2023-11-14T23:13:20Z\","
                       "\"users\":[\"usre\"],\"replaced\":[\"uann\",\"ubob\"]}");
    assert_messages(&w, 1, 1, 2);
    assert_contains(last_to(&w, "http://ann/"), "You are not on call");
    assert_contains(last_to(&w, "http://eve/"), "You are not on call");
    world_clear(&w);
}

static void a_reload_notifies_only_the_people_who_change(void **state)
{
    struct world w;

    (void)state;
    setup(&w, PAIR);
    reload(&w, LAYER("users: [[ubob, uann]]"));
    assert_messages(&w, 0, 0, 0);
    reload(&w, LAYER("users: [[ubob, ueve, usre]]"));
    assert_messages(&w, 1, 0, 1);
    assert_contains(last_to(&w, "http://ann/"), "You are not on call");
    assert_contains(last_to(&w, "http://eve/"), "put ueve and usre on call instead of uann.");
    world_clear(&w);
}

static uint64_t override_as(struct world *w, const char *user)
{
    struct engine_input in = {.kind = ENGINE_REQUEST};

    in.request = (struct engine_request){.id = w->next_request++,
                                         .listener = LISTENER_WEB,
                                         .method = STR("POST"),
                                         .path = STR("/api/v1/schedules/s/overrides"),
                                         .content_type = STR("application/json"),
                                         .who = {.kind = PRINCIPAL_USER, .user = str_from(user)},
                                         .body = STR("{\"user\":\"usre\",\"for\":\"1m\"}")};
    world_step(w, &in);
    return in.request.id;
}

/* Without the dates, adding eve would give her the current shift. */
static void joining_and_leaving_do_not_move_the_current_shift(void **state)
{
    struct world w;

    (void)state;
    setup(&w, LAYER("users: [uann, ubob], start: 2023-11-12 22:20, every: 1d"));
    assert_on_call(&w, "\"user\":\"ubob\",\"until\":\"2023-11-14T22:20:00Z\"");
    reload(&w, LAYER("users: [uann, ueve, ubob], start: 2023-11-12 22:20, every: 1d, "
                     "joins: {ueve: 2023-11-14}, leaves: {ubob: 2023-11-14}"));
    assert_on_call(&w, "\"user\":\"ubob\",\"until\":\"2023-11-14T22:20:00Z\"");
    assert_messages(&w, 0, 0, 0);
    assert_answer(&w, web(&w, "GET", "/api/v1/oncall", "at=2023-11-16", ""), 200, "[\"ueve\"]");
    assert_answer(&w, web(&w, "GET", "/api/v1/oncall", "at=2023-11-17", ""), 200, "[\"uann\"]");
    /* A user can change the schedule until their last shift ends. */
    assert_answer(&w, override_as(&w, "ubob"), 200, "usre");
    assert_answer(&w, override_as(&w, "ueve"), 200, "usre");
    run(&w, 7 * MS_PER_MIN);
    assert_answer(&w, override_as(&w, "ubob"), 403, "is not on schedule s");
    world_clear(&w);
}

static void an_incident_in_an_intended_gap_reaches_someone(void **state)
{
    static const struct {
        const char *config, *url;
    } cases[] = {
        {CONFIG(OFFICE, "steps: [{notify: [{schedule: s}], delay: 1h}, {notify: [{user: ubob}]}]"),
         "http://bob/"},
        {CONFIG(OFFICE, ONE_STEP), "http://sre/"},
        {CONFIG(OFFICE, ONE_STEP ", on_exhausted: stop"), "http://sre/"},
        {CONFIG(OFFICE, "steps: [{notify: [{schedule: s}, {receiver: chat}], delay: 1h}], "
                        "on_exhausted: stop"),
         "http://sre/"},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        setup(&w, cases[n].config);
        assert_on_call(&w, "\"users\":[],\"intended_gap\":true");
        SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
        for (int k = 0; k < 12; k++)
            run(&w, 10 * MS_PER_S);
        assert_int_equal(pages_to(&w, cases[n].url), 1);
        world_clear(&w);
    }
}

static void only_unintended_gaps_open_an_incident(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(OFFICE, ONE_STEP));
    advance(&w, 3 * MS_PER_DAY);
    assert_int_equal(count(&w), 0);
    reload(&w, CONFIG("layers: [{users: [uann], end: 2023-11-18 15:00, time_intervals: " DAYS
                      "}], intended_gaps: " NIGHTS,
                      ONE_STEP));
    advance(&w, MS_PER_MIN);
    assert_int_equal(count(&w), 1);
    assert_contains(last_page(&w)->body, "from Sat 18 Nov 15:00 UTC until Sat 18 Nov 17:00 UTC");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(everyone_in_a_shift_is_paged_and_one_ack_is_enough),
        cmocka_unit_test(a_handoff_affects_only_the_people_who_change),
        cmocka_unit_test(a_person_who_stays_on_call_keeps_their_notification_rules),
        cmocka_unit_test(an_interrupted_page_is_followed_up_after_the_shift_ends),
        cmocka_unit_test(an_interrupted_page_in_another_nodes_step_is_followed_up),
        cmocka_unit_test(an_interrupted_page_of_a_resolved_incident_is_followed_up_once),
        cmocka_unit_test(one_node_follows_up_a_page_that_two_nodes_sent),
        cmocka_unit_test(two_nodes_page_each_person_once),
        cmocka_unit_test(an_override_replaces_one_person_or_everyone),
        cmocka_unit_test(a_reload_notifies_only_the_people_who_change),
        cmocka_unit_test(joining_and_leaving_do_not_move_the_current_shift),
        cmocka_unit_test(an_incident_in_an_intended_gap_reaches_someone),
        cmocka_unit_test(only_unintended_gaps_open_an_incident),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
