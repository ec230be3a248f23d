/* Tests the notice about incidents that someone outside the team acknowledged on standby. */
#include "tests/unit/global/cluster_pair.h"

#include "common/core/escalation/standby_id.h"

#define CONFIG(primary) \
    RECEIVERS \
    "- {name: slack, slack_configs: [{api_url: 'http://slack/'}]}\n" \
    "users:\n" \
    "- {name: ann, notify: [{receiver: pager}, {receiver: chat, urgency: low}]}\n" \
    "- {name: bob, notify: [{receiver: lead}]}\n" \
    "- {name: uli, notify: [{receiver: lead}]}\n" \
    "teams: [{name: root, members: [bob], escalation_policy: p, roles: {primary: " primary "}}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{role: primary}], delay: 1h}]}]\n"

static void report_ack(struct world *w, const char *user)
{
    char body[600], id[STANDBY_ID_N + 1];

    standby_make_id(id, STR("fra1"), STR("A"), STR_EMPTY);
    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"" UUID_A
                   "\",\"mirrors\":[],\"standby\":[{\"incident\":\"%s\","
                   "\"ack\":\"0123456789abcdef0123456789abcdef\","
                   "\"ack_by\":\"%s\",\"ack_at_ms\":%ld}]}",
                   id, user, w->now.wall_ms);
    assert_int_equal(world_status(w, world_post(w, fra_e1, "journal", body)), 200);
}

static void reconnect(struct world *w, const char *config, const char *user)
{
    world_init_config(w, "g1", config);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    report_ack(w, user);
    grant_with_high(w, fra_e1, UUID_A, 1);
    assert_string_equal(incident_state(newest(w)), "acknowledged");
    deliver_all(w);
}

static void the_notice_goes_to_one_quiet_recipient(void **state UNUSED)
{
    static const char *const cases[][2] = {{CONFIG("ann"), "http://chat/"},
                                           {CONFIG("slack"), "http://slack/"},
                                           {CONFIG("sre"), "http://lead/"}};
    struct world w;

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        reconnect(&w, cases[n][0], "uli");
        assert_int_equal(w.sent.n, 1);
        assert_int_equal(pages_to(&w, cases[n][1]), 1);
        assert_non_null(strstr(last_page(&w)->body, "by uli"));
        world_clear(&w);
    }
}

static void an_answer_from_the_team_needs_no_notice(void **state UNUSED)
{
    static const char *const users[] = {"ann", "bob"};
    struct world w;

    for (size_t n = 0; n < ARRAY_SIZE(users); n++) {
        reconnect(&w, CONFIG("ann"), users[n]);
        assert_int_equal(w.sent.n, 0);
        world_clear(&w);
    }
}

static void a_restart_does_not_repeat_the_notice(void **state UNUSED)
{
    struct world w;
    size_t before;

    reconnect(&w, CONFIG("ann"), "uli");
    world_restart(&w);
    before = w.sent.n;
    report_ack(&w, "uli");
    grant_with_high(&w, fra_e1, UUID_A, 1);
    assert_int_equal(w.sent.n, before);
    world_clear(&w);
}

static void a_failover_does_not_repeat_the_notice(void **state UNUSED)
{
    struct cluster_pair *p = pair_new(CONFIG("ann") "cluster: {secret_file: key}\n"
                                                    "globals: [{name: g1, url: 'https://g1:9193'}, "
                                                    "{name: g2, url: 'https://g2:9193'}]\n",
                                      NULL);

    PAIR_SEND_ALERT(p, .seq = 1);
    report_ack(&p->v[1], "uli");
    pair_run(p, MS_PER_S);
    report_ack(&p->v[0], "uli");
    for (size_t n = 0; n < 2; n++) {
        grant_with_high(&p->v[n], fra_e1, UUID_A, 1);
        deliver_all(&p->v[n]);
        pair_run(p, 35 * MS_PER_S);
    }
    assert_int_equal(pages_to(&p->v[0], "http://chat/"), 1);
    assert_int_equal(pages_to(&p->v[1], "http://chat/"), 0);
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_notice_goes_to_one_quiet_recipient),
        cmocka_unit_test(an_answer_from_the_team_needs_no_notice),
        cmocka_unit_test(a_restart_does_not_repeat_the_notice),
        cmocka_unit_test(a_failover_does_not_repeat_the_notice),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
