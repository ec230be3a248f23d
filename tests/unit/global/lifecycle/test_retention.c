/* Tests the effective retention when the number of incidents reaches its limit. */
#include "tests/unit/global/incident_world.h"

#define INCIDENTS 20

/* Opens and resolves one incident every ten minutes. */
static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    for (uint64_t n = 1; n <= INCIDENTS; n++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "A%lu", n);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = 2 * n - 1, .fp = n, .name = name);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = 2 * n, .fp = n, .name = name, .state = "resolved");
        advance_with_duty(w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    }
}

/* Lowers the limit, and returns the effective retention in the warning that follows, or "". */
static struct str lower_limit(struct world *w, size_t limit)
{
    struct engine_input in = {.kind = ENGINE_TICK, .now = w->now};
    struct str logged = STR("");
    struct engine_output o;

    global_of_world(w)->context.limits.incidents_max = limit;
    o = engine_step(w->engine, &in, w->arena);
    world_record_output(w, &o);
    assert_int_equal(count(w), limit);
    for (size_t i = 0; i < o.logs_n; i++) {
        for (size_t k = 0; k < o.logs[i].kv_n; k++) {
            if (strcmp(o.logs[i].kv[k].key, "effective_retention") == 0)
                logged = o.logs[i].kv[k].s;
        }
    }
    return logged;
}

static void assert_retention(struct world *w, int64_t ms)
{
    char line[80];

    (void)snprintf(line, sizeof(line), "\ntocsin_global_incident_retention_seconds %ld\n",
                   ms / MS_PER_S);
    assert_answer(w, web(w, "GET", "/metrics", "", ""), 200, line);
}

static void the_retention_metric_reflects_evictions(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    assert_retention(&w, 720 * MS_PER_H);
    (void)lower_limit(&w, 11);
    assert_retention(&w, 2 * MS_PER_H);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_retention(&w, 3 * MS_PER_H);
    world_clear(&w);
}

static void the_warning_is_logged_once_an_hour(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    assert_true(str_eq(lower_limit(&w, INCIDENTS - 1), STR("3h20m")));
    assert_true(str_eq(lower_limit(&w, INCIDENTS - 2), STR("")));
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_true(str_eq(lower_limit(&w, INCIDENTS - 3), STR("4h")));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_retention_metric_reflects_evictions),
        cmocka_unit_test(the_warning_is_logged_once_an_hour),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
