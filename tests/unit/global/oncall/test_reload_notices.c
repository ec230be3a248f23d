/* Tests that a reload that changes who is on call notifies both the outgoing and the incoming
 * user. */
#include "tests/unit/global/cluster_pair.h"

#define USER(name) "- {name: " name ", notify: [{receiver: to-" name "}]}\n"
#define RECEIVER(name) "- {name: to-" name ", webhook_configs: [{url: 'http://" name "/'}]}\n"
/* Tests start during the second shift of the rotation. */
#define CONFIG(receivers, users, rotation, lead) \
    "receivers:\n" RECEIVER("ann") RECEIVER("bob") RECEIVER("cleo") receivers \
        "users:\n" USER("ann") USER("bob") USER("cleo") users \
        "schedules: [{name: day, time_zone: UTC, layers: [{users: [" rotation \
        "], start: 2023-11-13, every: 1d}]}]\n" \
        "escalation_policies: [{name: p, steps: [{notify: [{role: primary}]}]}]\n" \
        "teams: [{name: root, escalation_policy: p, roles: {primary: day, lead: " lead "}}]\n"
#define ROTATION(users) CONFIG("", "", users, "ann")
#define WITH_DAN CONFIG(RECEIVER("dan"), USER("dan"), "bob", "ann")
#define NODES \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static void reload(struct world *w, const char *config)
{
    struct engine_input in = {.kind = ENGINE_CONFIG};

    w->config_text = config;
    in.global_config = world_config(w);
    world_step(w, &in);
    tick(w);
}

static void removing_an_off_duty_user_notifies_both_people(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ROTATION("ann, bob, cleo"));
    reload(&w, ROTATION("ann, bob"));
    assert_int_equal(w.sent.n, 0);
    reload(&w, ROTATION("bob, cleo"));
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_to(&w, "http://bob/"), "You are not on call: day, starting now");
    assert_contains(last_to(&w, "http://cleo/"), "You are on call: day, starting now");
    assert_contains(last_to(&w, "http://cleo/"), "put cleo on call instead of bob");
    world_clear(&w);
}

static void removing_a_substitute_notifies_both_people(void **state)
{
    static const struct {
        const char *override, *message;
    } cases[] = {
        {"{\"user\":\"dan\",\"for\":\"2h\"}", "on call: day, starting now"},
        {"{\"user\":\"dan\",\"from\":\"2023-11-20 09:00\",\"for\":\"2h\"}",
         "on call: day, starting Mon 20 Nov 09:00"},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;
        size_t before;

        world_init_config(&w, "g1", WITH_DAN);
        (void)web(&w, "POST", "/api/v1/schedules/day/overrides", "", cases[n].override);
        deliver_all(&w);
        before = w.sent.n;
        reload(&w, ROTATION("bob"));
        deliver_all(&w);
        assert_int_equal(w.sent.n, before + 2);
        assert_contains(last_to(&w, "http://bob/"), cases[n].message);
        assert_contains(last_to(&w, "http://bob/"), "You are on call");
        assert_contains(last_to(&w, "http://dan/"), "You are not on call");
        world_clear(&w);
    }
}

static void giving_a_role_to_another_user_notifies_both_people(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ROTATION("bob"));
    reload(&w, CONFIG("", "", "bob", "cleo"));
    assert_int_equal(w.sent.n, 2);
    assert_contains(last_to(&w, "http://ann/"), "You are not on call: lead of root");
    assert_contains(last_to(&w, "http://cleo/"), "You are on call: lead of root");
    world_clear(&w);
}

static void only_one_node_sends_the_messages(void **state)
{
    struct cluster_pair *p = pair_new(ROTATION("bob") NODES, NULL);

    (void)state;
    for (int n = 0; n < 2; n++) {
        reload(&p->v[n], ROTATION("cleo") NODES);
        pair_run(p, MS_PER_S);
    }
    assert_int_equal(p->v[0].sent.n + p->v[1].sent.n, 2);
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removing_an_off_duty_user_notifies_both_people),
        cmocka_unit_test(removing_a_substitute_notifies_both_people),
        cmocka_unit_test(giving_a_role_to_another_user_notifies_both_people),
        cmocka_unit_test(only_one_node_sends_the_messages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
