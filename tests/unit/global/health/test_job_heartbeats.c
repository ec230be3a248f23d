/* Tests heartbeat monitors for jobs that must report regularly, and the snitch. */
#include "tests/unit/global/cluster_pair.h"

#define HEARTBEATS "heartbeats: [{name: backup, every: 1h, labels: {team: plat}}]\n"
#define PATH "/api/v1/heartbeats"

static void post(struct world *w, const char *name, int status)
{
    char path[128];

    (void)snprintf(path, sizeof(path), PATH "/%s", name);
    assert_int_equal(world_answer(w, web(w, "POST", path, "", ""))->status, status);
}

static bool is_open(struct world *w)
{
    return count(w) > 0 && !newest(w)->resolved;
}

static void a_job_that_has_not_run_is_paged_until_it_has(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE HEARTBEATS);
    advance(&w, 50 * MS_PER_MIN);
    post(&w, "backup", 200);
    advance(&w, MS_PER_H - 1);
    assert_int_equal(count(&w), 0);
    advance(&w, 1);
    tick(&w);
    assert_true(is_open(&w));
    assert_string_equal(newest(&w)->title, "TocsinHeartbeatMissing backup");
    /* The labels route the incident to team plat. */
    assert_int_equal(pages_to(&w, "http://pager/"), 1);
    assert_non_null(strstr(last_page(&w)->body, "has not come for 1h"));
    post(&w, "backup", 200);
    assert_false(is_open(&w));
    world_clear(&w);
}

static void a_restart_gives_time_but_no_new_interval(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE HEARTBEATS);
    post(&w, "backup", 200);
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
    post(&w, "backup", 200);
    assert_false(is_open(&w));
    world_clear(&w);
}

static void any_node_takes_it_and_one_pages(void **state)
{
    struct cluster_pair *p = pair_new(TWO HEARTBEATS, NULL);

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        post(&p->v[i % 2], "backup", 200);
        pair_run(p, 50 * MS_PER_MIN);
    }
    assert_int_equal(count(&p->v[0]) + count(&p->v[1]), 0);
    pair_run(p, 11 * MS_PER_MIN);
    assert_true(is_open(&p->v[0]) && is_open(&p->v[1]));
    post(&p->v[1], "backup", 200);
    pair_run(p, MS_PER_S);
    assert_false(is_open(&p->v[0]) || is_open(&p->v[1]));
    pair_free(p);
}

static void the_edges_carry_it_where_the_nodes_are_cut_from_each_other(void **state)
{
    struct cluster_pair *p = pair_new(TWO HEARTBEATS, NULL);

    (void)state;
    pair_beat(p);
    p->cut = true;
    post(&p->v[1], "backup", 200);
    pair_run(p, 11 * MS_PER_S);
    assert_answer(&p->v[0], web(&p->v[0], "GET", PATH, "", ""), 200, "\"waiting\"");
    relay(&p->down[1], &p->v[1], &p->v[0], fra_e1, UUID_A);
    assert_answer(&p->v[0], web(&p->v[0], "GET", PATH, "", ""), 200, "\"ok\"");
    pair_free(p);
}

static void the_api_says_what_is_expected_and_refuses_the_rest(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE HEARTBEATS);
    assert_string_equal(world_answer(&w, web(&w, "GET", PATH, "", ""))->body,
                        "{\"v\":1,\"heartbeats\":[{\"name\":\"backup\",\"state\":\"waiting\","
                        "\"every\":\"1h\"}]}");
    post(&w, "nobody", 404);
    post(&w, "", 405);
    post(&w, "backup/", 200);
    assert_non_null(strstr(world_answer(&w, web(&w, "GET", PATH, "", ""))->body, "\"ok\""));
    assert_int_equal(world_answer(&w, web(&w, "GET", PATH "/backup", "", ""))->status, 405);
    world_clear(&w);
}

/* Advances the time by `ms` and returns the number of requests sent to the snitch. */
static size_t told(struct world *w, int64_t ms)
{
    size_t before = pages_to(w, "http://snitch/");

    for (int64_t at = 0; at < ms; at += MS_PER_S) {
        advance(w, MS_PER_S);
        deliver_all(w);
    }
    return pages_to(w, "http://snitch/") - before;
}

static void a_snitch_is_told_while_somebody_may_page_for_each_site(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE "snitch: {url: 'http://snitch/', every: 10s}\n");
    assert_in_range(told(&w, MS_PER_MIN), 6, 7);
    (void)world_beat(&w, fra_e1, UUID_A, 0, "");
    assert_int_equal(told(&w, 50 * MS_PER_S), 0);
    grant(&w, fra_e1, UUID_A);
    assert_in_range(told(&w, 25 * MS_PER_S), 2, 3);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_that_has_not_run_is_paged_until_it_has),
        cmocka_unit_test(a_restart_gives_time_but_no_new_interval),
        cmocka_unit_test(any_node_takes_it_and_one_pages),
        cmocka_unit_test(the_edges_carry_it_where_the_nodes_are_cut_from_each_other),
        cmocka_unit_test(the_api_says_what_is_expected_and_refuses_the_rest),
        cmocka_unit_test(a_snitch_is_told_while_somebody_may_page_for_each_site),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
