/* Tests that reports count the hours that were served, whatever changes later. */
#include "global/core/config/local_time.h"
#include "global/core/views/report/on_call_hours.h"
#include "tests/unit/global/incident_world.h"

#define USER(name) "- {name: " name ", notify: [{receiver: r}]}\n"
#define CONFIG(users, schedule, rotation, lead) \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{role: primary}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p, roles: {primary: " schedule ", lead: " lead \
    "}}]\n" \
    "schedules: [{name: " schedule ", time_zone: UTC, layers: [{users: [" rotation \
    "], start: '2023-11-04 22:13:20', every: 1d}]}]\n" \
    "users:\n" USER("alice") USER("cleo") USER("dan") users
/* Tests start at the beginning of a shift of alice. */
#define BEFORE CONFIG(USER("bob"), "day", "alice, bob", "dan")
#define AFTER CONFIG("", "day", "cleo", "alice")

static void pass_hours(struct world *w, int64_t hours)
{
    w->now.wall_ms += hours * MS_PER_H;
    tick(w);
}

static void reload(struct world *w, const char *config)
{
    w->config_text = config;
    world_step(w, &(struct engine_input){.kind = ENGINE_CONFIG, .global_config = world_config(w)});
}

/* Checks the hours since four days before the start of the test. */
static void assert_hours(struct world *w, const char *expected)
{
    const struct global *g = world_global(w);
    struct buf text CLEARED = BUF_EMPTY;
    struct on_call_times times;
    struct report_request r;
    struct err err;

    assert_int_equal(report_request_read(g, STR("since=2023-11-10T22:13:20Z"), &r, &err), 0);
    times = report_on_call_times(&r, zones_of_templates(&node_context(g)->zones));
    VEC_EACH (&times, const struct on_call_time, t)
        buf_add_fmt(&text, STR_FMT "=%ld ", STR_ARG(t->user), t->ms / MS_PER_H);
    assert_str_eq(str_trim(buf_str(&text)), expected);
    report_request_clear(&r);
}

static void a_changed_rotation_or_role_keeps_the_past(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", BEFORE);
    pass_hours(&w, 30);
    assert_hours(&w, "alice=72 bob=54 dan=126");
    reload(&w, AFTER);
    assert_hours(&w, "alice=72 bob=54 dan=126");
    pass_hours(&w, 2);
    assert_hours(&w, "alice=74 bob=54 cleo=2 dan=126");
    world_clear(&w);
}

static void a_change_during_a_crash_keeps_the_past(void **state UNUSED)
{
    struct world w;

    world_init_config(&w, "g1", BEFORE);
    pass_hours(&w, 30);
    w.config_text = AFTER;
    world_restart(&w);
    pass_hours(&w, 2);
    assert_hours(&w, "alice=74 bob=54 cleo=2 dan=126");
    world_clear(&w);
}

static void a_canceled_override_keeps_the_hours_that_were_covered(void **state UNUSED)
{
    struct buf path CLEARED = BUF_EMPTY;
    struct world w;

    world_init_config(&w, "g1", BEFORE);
    (void)web(&w, "POST", "/api/v1/schedules/day/overrides", "",
              "{\"user\":\"cleo\",\"for\":\"8h\"}");
    pass_hours(&w, 3);
    buf_add_fmt(&path, "/api/v1/overrides/%s", overrides_all(world_global(&w)).v->id);
    (void)web(&w, "DELETE", path.p, "", "");
    pass_hours(&w, 1);
    assert_hours(&w, "alice=49 bob=48 cleo=3 dan=100");
    world_clear(&w);
}

static void a_replaced_schedule_counts_until_its_record_expires(void **state UNUSED)
{
    struct served_positions all;
    struct world w;

    world_init_config(&w, "g1", BEFORE);
    reload(&w, CONFIG("", "new", "cleo", "dan"));
    pass_hours(&w, 1);
    assert_hours(&w, "alice=48 bob=48 cleo=1 dan=97");
    pass_hours(&w, SERVED_KEPT_MS / MS_PER_H);
    world_restart(&w);
    all = served_shifts_copy(world_global(&w), 0, TIME_NEVER, w.arena);
    assert_null(served_position_find(&all, STR("day")));
    assert_non_null(served_position_find(&all, STR("new")));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_changed_rotation_or_role_keeps_the_past),
        cmocka_unit_test(a_change_during_a_crash_keeps_the_past),
        cmocka_unit_test(a_canceled_override_keeps_the_hours_that_were_covered),
        cmocka_unit_test(a_replaced_schedule_counts_until_its_record_expires),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
