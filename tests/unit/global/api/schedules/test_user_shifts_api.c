/* Tests the list of one user's shifts. Tests start on Tuesday 2023-11-14 at 22:13:20 UTC, and
 * requests come from alice. */
#include "tests/unit/global/incident_world.h"

#define USER(name) "- {name: " name ", notify: [{receiver: r}]}\n"
#define CONFIG(roles, step) \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "users:\n" USER("alice") USER("bob") \
        USER("cleo") "escalation_policies: [{name: p, steps: [{notify: [" step "]}]}]\n" \
                     "teams: [{name: root, escalation_policy: p, roles: {" roles "}}]\n" \
                     "schedules:\n"
#define PLAIN CONFIG("", "{receiver: r}")
#define SCHEDULE(name, users, every) \
    "- {name: " name ", time_zone: UTC, layers: [{users: [" users "], start: 2023-11-13, " \
    "every: " every "}]}\n"

static uint64_t get(struct world *w, const char *query)
{
    return web(w, "GET", "/api/v1/shifts", query, "");
}

static size_t occurrences(struct world *w, uint64_t request, const char *text)
{
    size_t n = 0;

    for (const char *at = world_answer(w, request)->body; (at = strstr(at, text)) != NULL; at++)
        n++;
    return n;
}

static void shifts_of_all_schedules_are_sorted_and_merged(void **state)
{
    struct world w;
    uint64_t r;

    (void)state;
    world_init_config(&w, "g1",
                      PLAIN SCHEDULE("a", "bob, alice", "1w")
                          SCHEDULE("b", "alice, alice, alice, bob", "1d"));
    r = get(&w, "");
    assert_answer(&w, r, 200,
                  "\"shifts\":[{\"schedule\":\"b\",\"from\":\"2023-11-14T22:13:20Z\","
                  "\"until\":\"2023-11-16T00:00:00Z\",\"current\":true},"
                  "{\"schedule\":\"b\",\"from\":\"2023-11-17T00:00:00Z\","
                  "\"until\":\"2023-11-20T00:00:00Z\",\"current\":false},"
                  "{\"schedule\":\"a\",\"from\":\"2023-11-20T00:00:00Z\"");
    assert_answer(&w, r, 200, "\"on_call\":true");
    assert_int_equal(occurrences(&w, r, "\"current\":false"), 20);
    assert_answer(&w, r, 200, "\"complete_until\":\"2024-01-16T00:00:00");
    assert_answer(&w, get(&w, "user=cleo"), 200,
                  "\"shifts\":[],\"complete_until\":\"2024-02-12T22:13:20");
    assert_answer(&w, get(&w, "user=cleo"), 200, "\"on_call\":false");
    assert_answer(&w, get(&w, "user=zed"), 404, "is not defined");
    world_clear(&w);
}

static void a_shift_that_crosses_the_horizon_has_its_end(void **state)
{
    struct world w;
    uint64_t r;

    (void)state;
    world_init_config(&w, "g1", PLAIN SCHEDULE("a", "bob, alice", "1w"));
    r = get(&w, "");
    assert_answer(&w, r, 200,
                  "\"from\":\"2024-02-12T00:00:00Z\",\"until\":\"2024-02-19T00:00:00Z\","
                  "\"current\":false}],\"complete_until\":\"2024-02-12T22:13:20");
    world_clear(&w);
}

static void a_swap_gives_shifts_to_a_user_outside_the_schedule(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", PLAIN SCHEDULE("a", "alice", "1w"));
    assert_answer(&w, get(&w, ""), 200, "22:13:20Z\",\"current\":true}]");
    (void)web(&w, "POST", "/api/v1/schedules/a/overrides", "",
              "{\"user\":\"alice\",\"instead_of\":\"cleo\",\"swap\":true,\"for\":\"1h\"}");
    assert_answer(&w, get(&w, "user=cleo"), 200, "23:13:20Z\",\"current\":true}]");
    assert_answer(&w, get(&w, ""), 200, "\"on_call\":false");
    world_clear(&w);
}

static void a_user_in_a_role_or_a_step_is_always_on_call(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG("lead: alice", "{user: bob}") SCHEDULE("a", "cleo", "1w"));
    assert_answer(&w, get(&w, ""), 200, "[{\"team\":\"root\",\"role\":\"lead\"}],\"on_call\":true");
    assert_answer(&w, get(&w, "user=bob"), 200, "\"role\":\"step 1\"}],\"on_call\":true");
    world_clear(&w);
}

static void the_lookup_limit_never_hides_a_current_shift(void **state)
{
    struct buf config CLEARED = BUF_EMPTY;
    struct world w;
    uint64_t r;

    (void)state;
    buf_add_str(&config, STR(PLAIN));
    for (int i = 0; i < 2000; i++)
        buf_add_fmt(&config, SCHEDULE("s%d", "alice, alice", "1h"), i);
    world_init_config(&w, "g1", config.p);
    r = get(&w, "");
    assert_int_equal(occurrences(&w, r, "\"current\":true"), 2000);
    assert_answer(&w, r, 200, "\"complete_until\":\"2023-11-15T01:00:00");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shifts_of_all_schedules_are_sorted_and_merged),
        cmocka_unit_test(a_shift_that_crosses_the_horizon_has_its_end),
        cmocka_unit_test(a_swap_gives_shifts_to_a_user_outside_the_schedule),
        cmocka_unit_test(a_user_in_a_role_or_a_step_is_always_on_call),
        cmocka_unit_test(the_lookup_limit_never_hides_a_current_shift),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
