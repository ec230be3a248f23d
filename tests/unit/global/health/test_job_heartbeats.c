/* Tests heartbeat monitors for jobs that must report regularly, and the snitch. */
#include "tests/unit/global/cluster_pair.h"

#define HEARTBEATS "heartbeats: [{name: backup, every: 1h, labels: {team: plat}}]\n"
#define PATH "/api/v1/heartbeats"

static void post_heartbeat(struct world *w, const char *name, int status)
{
    char path[128];

    (void)snprintf(path, sizeof(path), PATH "/%s", name);
    assert_int_equal(world_answer(w, web(w, "POST", path, "", ""))->status, status);
}

static bool is_open(struct world *w)
{
    return count(w) > 0 && !newest(w)->facts.resolved;
}

static void a_missed_heartbeat_opens_an_incident_until_the_next_one(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG HEARTBEATS);
    advance(&w, 50 * MS_PER_MIN);
    post_heartbeat(&w, "backup", 200);
    advance(&w, MS_PER_H - 1);
    assert_int_equal(count(&w), 0);
    advance(&w, 1);
    tick(&w);
    assert_true(is_open(&w));
    assert_string_equal(newest(&w)->title, "TocsinHeartbeatMissing backup");
    /* The labels route the incident to team plat. */
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_non_null(strstr(last_page(&w)->body, "for 1h. The job may have failed or not run."));
    post_heartbeat(&w, "backup", 200);
    assert_false(is_open(&w));
    world_clear(&w);
}

static void a_restart_adds_a_grace_period_but_not_a_full_interval(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG HEARTBEATS);
    post_heartbeat(&w, "backup", 200);
    advance(&w, 58 * MS_PER_MIN);
    world_restart(&w);
    advance(&w, 5 * MS_PER_MIN - 1);
    assert_false(is_open(&w));
    advance(&w, 2);
    assert_true(is_open(&w));
    world_restart(&w);
    advance(&w, MS_PER_S);
    assert_true(is_open(&w));
    assert_int_equal(count(&w), 1);
    post_heartbeat(&w, "backup", 200);
    assert_false(is_open(&w));
    world_clear(&w);
}

static void any_node_accepts_a_heartbeat_for_the_cluster(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG HEARTBEATS, NULL);

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        post_heartbeat(&p->v[i % 2], "backup", 200);
        pair_run(p, 50 * MS_PER_MIN);
    }
    assert_int_equal(count(&p->v[0]) + count(&p->v[1]), 0);
    pair_run(p, 11 * MS_PER_MIN);
    assert_true(is_open(&p->v[0]) && is_open(&p->v[1]));
    post_heartbeat(&p->v[1], "backup", 200);
    pair_run(p, MS_PER_S);
    assert_false(is_open(&p->v[0]) || is_open(&p->v[1]));
    pair_free(p);
}

static void edges_relay_heartbeats_between_partitioned_nodes(void **state)
{
    struct cluster_pair *p = pair_new(TWO_NODE_CONFIG HEARTBEATS, NULL);

    (void)state;
    pair_grant_duty(p);
    p->partitioned = true;
    post_heartbeat(&p->v[1], "backup", 200);
    pair_run(p, 11 * MS_PER_S);
    assert_answer(&p->v[0], web(&p->v[0], "GET", PATH, "", ""), 200, "\"waiting\"");
    relay(&p->down[1], &p->v[1], &p->v[0], fra_e1, UUID_A);
    assert_answer(&p->v[0], web(&p->v[0], "GET", PATH, "", ""), 200, "\"ok\"");
    pair_free(p);
}

static void the_api_lists_monitors_and_rejects_invalid_requests(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG HEARTBEATS);
    assert_string_equal(world_answer(&w, web(&w, "GET", PATH, "", ""))->body,
                        "{\"v\":1,\"heartbeats\":[{\"name\":\"backup\",\"state\":\"waiting\","
                        "\"every\":\"1h\",\"deadline\":\"2023-11-14T23:13:20.000Z\"}]}");
    post_heartbeat(&w, "nobody", 404);
    post_heartbeat(&w, "", 405);
    post_heartbeat(&w, "backup/", 200);
    assert_non_null(strstr(world_answer(&w, web(&w, "GET", PATH, "", ""))->body, "\"ok\""));
    assert_int_equal(world_answer(&w, web(&w, "GET", PATH "/backup", "", ""))->status, 405);
    world_clear(&w);
}

/* Advances the time by `ms` and returns the number of requests sent to the snitch. */
static size_t count_snitch_requests(struct world *w, int64_t ms)
{
    size_t before = pages_to(w, "http://snitch/");

    for (int64_t at = 0; at < ms; at += MS_PER_S) {
        advance(w, MS_PER_S);
        deliver_all(w);
    }
    return pages_to(w, "http://snitch/") - before;
}

static void the_snitch_is_called_only_while_every_site_has_a_holder(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG "snitch: {url: 'http://snitch/', every: 10s}\n");
    assert_in_range(count_snitch_requests(&w, MS_PER_MIN), 6, 7);
    (void)world_heartbeat(&w, fra_e1, UUID_A, 0, "");
    assert_int_equal(count_snitch_requests(&w, 50 * MS_PER_S), 0);
    grant(&w, fra_e1, UUID_A);
    assert_in_range(count_snitch_requests(&w, 25 * MS_PER_S), 2, 3);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missed_heartbeat_opens_an_incident_until_the_next_one),
        cmocka_unit_test(a_restart_adds_a_grace_period_but_not_a_full_interval),
        cmocka_unit_test(any_node_accepts_a_heartbeat_for_the_cluster),
        cmocka_unit_test(edges_relay_heartbeats_between_partitioned_nodes),
        cmocka_unit_test(the_api_lists_monitors_and_rejects_invalid_requests),
        cmocka_unit_test(the_snitch_is_called_only_while_every_site_has_a_holder),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
