/* Tests that two nodes count one gap, in whatever order two edges and the mirrors report it. */
#include "tests/unit/global/incidents/lifecycle/mirror_pair.h"

#define CONFIG \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/', send_resolved: true}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: push}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

/* Each edge reports to each node, and each node's mirror reaches the other. */
enum { REPORTS = 4, TO_SECOND = REPORTS, TO_FIRST, EVENTS, ORDERS = 720 };
#define STRIDE 7 /* A sample of the orders keeps the test quick. */

static void report(struct pair *p, int path, struct test_alert alert)
{
    (void)send_alert_row(path / 2 == 0 ? &p->a : &p->b, path % 2 == 0 ? fra_e1 : fra_e2,
                         path % 2 == 0 ? UUID_A : UUID_B, alert);
}

static void run(struct pair *p, int seconds)
{
    for (; seconds > 0; seconds -= 10) {
        grant(&p->a, fra_e1, UUID_A);
        heartbeat_with_holder(&p->b, fra_e1, UUID_A, "g1", "");
        relay_both_ways(p);
        deliver_all(&p->a);
        relay_both_ways(p);
        advance(&p->a, 10 * MS_PER_S);
        advance(&p->b, 10 * MS_PER_S);
    }
}

static void acknowledge_and_resolve(struct pair *p)
{
    world_init_config(&p->a, "g1", CONFIG);
    world_init_config(&p->b, "g2", CONFIG);
    run(p, 10);
    for (int path = 0; path < REPORTS; path++)
        report(p, path, (struct test_alert){.seq = 1});
    run(p, 10);
    (void)incident_action_as(&p->a, "ann", "ack");
    for (int path = 0; path < REPORTS; path++)
        report(p, path, (struct test_alert){.seq = 2, .state = "resolved"});
    run(p, 40);
}

static void fire_again(struct pair *p, int order)
{
    int events[EVENTS] = {0, 1, 2, 3, TO_SECOND, TO_FIRST};

    for (int left = EVENTS; left > 0; order /= left--) {
        int event = events[order % left];

        events[order % left] = events[left - 1];
        if (event == TO_SECOND)
            relay(&p->ab, &p->a, &p->b, fra_e1, UUID_A);
        else if (event == TO_FIRST)
            relay(&p->ba, &p->b, &p->a, fra_e1, UUID_A);
        else
            report(p, event,
                   (struct test_alert){.seq = 3, .episode = 3, .starts_ms = p->a.now.wall_ms});
    }
    run(p, 20);
}

static void a_relapse_pages_once(void **state UNUSED)
{
    int wrong = 0;

    for (int order = 0; order < ORDERS; order += STRIDE) {
        struct pair p = {.ab = {0}};

        acknowledge_and_resolve(&p);
        assert_int_equal(p.a.sent.n + p.b.sent.n, 2); /* The page and the resolved notification. */
        fire_again(&p, order);
        wrong += p.a.sent.n + p.b.sent.n != 3;
        pair_clear(&p);
    }
    assert_int_equal(wrong, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_relapse_pages_once)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
