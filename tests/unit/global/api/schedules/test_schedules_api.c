/* Tests how the schedules API parses the times that users enter, and which times it reports. */
#include "tests/unit/global/incident_world.h"

#define CONFIG \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}, {name: bob, notify: [{receiver: push}]}]\n" \
    "schedules: [{name: all, time_zone: UTC, layers: [{users: [ann]}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{schedule: all}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

static uint64_t override(struct world *w, const char *from, const char *until)
{
    char body[128];

    (void)snprintf(body, sizeof(body), "{\"user\":\"bob\",\"from\":\"%s\",\"until\":\"%s\"}", from,
                   until);
    return web(w, "POST", "/api/v1/schedules/all/overrides", "", body);
}

/* The current time is 22:13 on 14 November. */
static void a_time_without_a_date_means_its_next_occurrence(void **state)
{
    static const struct {
        const char *from, *until, *message;
        int status;
    } cases[] = {
        {"", "23:00", "\"until\":\"2023-11-14T23:00:00Z\"", 200},
        {"", "06:00", "\"until\":\"2023-11-15T06:00:00Z\"", 200},
        {"08:30", "08:00", "\"from\":\"2023-11-15T08:30:00Z\",\"until\":\"2023-11-16T08:00:00Z\"",
         200},
        {"2023-11-20 22:00", "06:00", "\"until\":\"2023-11-21T06:00:00Z\"", 200},
        {"", "24:10", "or 09:00 (times without an offset are in the schedule's time zone)", 400},
        {"", "6:00", "or 09:00 (times without an offset are in the schedule's time zone)", 400},
        {"", "ab:cd", "or 09:00 (times without an offset are in the schedule's time zone)", 400},
    };

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        world_init_config(&w, "g1", CONFIG);
        assert_answer(&w, override(&w, cases[n].from, cases[n].until), cases[n].status,
                      cases[n].message);
        world_clear(&w);
    }
}

static void an_override_far_in_the_future_is_listed(void **state)
{
    static const char path[] = "/api/v1/schedules/all";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG);
    assert_answer(&w, override(&w, "2024-10-01", "2024-10-02"), 200, "bob");
    assert_answer(&w, web(&w, "GET", path, "", ""), 200, "\"from\":\"2024-10-01T00:00:00Z\"");
    assert_answer(&w, web(&w, "GET", path, "until=2023-12-01", ""), 200, "\"overrides\":[]");
    world_clear(&w);
}

/* Bob covers the evening with an override, and his regular night shift follows it. */
static void on_call_lasts_until_a_different_user_takes_over(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1",
                      "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n"
                      "users: [{name: ann, notify: [{receiver: push}]}, {name: bob, notify: "
                      "[{receiver: push}]}]\n"
                      "schedules:\n"
                      "- name: all\n"
                      "  time_zone: UTC\n"
                      "  layers: [{users: [ann, bob], start: 2023-11-14 12:00, every: 12h}]\n"
                      "escalation_policies: [{name: p, steps: [{notify: [{schedule: all}]}]}]\n"
                      "teams: [{name: root, escalation_policy: p}]\n");
    assert_answer(&w, override(&w, "", "2023-11-15 00:00"), 200, "bob");
    assert_answer(&w, web(&w, "GET", "/api/v1/oncall", "", ""), 200,
                  "\"user\":\"bob\",\"planned\":\"ann\",\"until\":\"2023-11-15T12:00:00Z\"");
    world_clear(&w);
}

#define LAYERED(layers) \
    "receivers: [{name: push, webhook_configs: [{url: 'http://push/'}]}]\n" \
    "users: [{name: ann, notify: [{receiver: push}]}, {name: bob, notify: [{receiver: push}]}]\n" \
    "schedules: [{name: all, time_zone: UTC, layers: [" layers "]},\n" \
    "            {name: other, time_zone: UTC, layers: [{users: [bob]}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{schedule: all}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

static void assert_timeline(struct world *w, const char *query, const char *part)
{
    assert_answer(w, web(w, "GET", "/api/v1/schedules/all", query, ""), 200, part);
}

static void a_timeline_has_whole_shifts_for_each_layer(void **state)
{
    static const char query[] = "timeline=true&from=2023-11-16&until=2023-11-17";
    struct world w;

    (void)state;
    world_init_config(
        &w, "g1",
        LAYERED("{users: [ann]}, {users: [bob, []], start: 2023-11-06 09:00, every: 2w}"));
    assert_timeline(&w, query,
                    "\"shifts\":[{\"from\":\"2023-11-06T09:00:00Z\",\"user\":\"bob\","
                    "\"until\":\"2023-11-20T09:00:00Z\",\"users\":[\"bob\"]}],\"truncated\":false");
    assert_timeline(&w, query,
                    "\"layers\":[{\"shifts\":[{\"from\":\"2023-11-16T00:00:00Z\",\"user\":\"ann\","
                    "\"until\":\"2023-11-17T00:00:00Z\",\"users\":[\"ann\"],"
                    "\"open_start\":true,\"open_end\":true}]");
    assert_timeline(&w, query, "\"teams\":[\"root\"],\"teams_total\":1");
    world_clear(&w);
}

static void the_next_shift_follows_a_gap(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1",
                      LAYERED("{users: [ann, [], bob], start: 2023-11-14 09:00, every: 1d}"));
    assert_timeline(&w, "timeline=true",
                    "\"next\":{\"from\":\"2023-11-16T09:00:00Z\",\"user\":\"bob\"");
    world_clear(&w);
}

static void a_timeline_with_too_many_shifts_is_truncated(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", LAYERED("{users: [ann, bob], start: 2023-11-14 09:00, every: 1h}"));
    assert_timeline(&w, "timeline=true&until=2024-11-01", "\"truncated\":true,\"layers\"");
    assert_timeline(&w, "timeline=true&until=2023-12-16", "\"truncated\":false,\"layers\"");
    world_clear(&w);
}

static void the_list_can_be_searched_and_paged(void **state)
{
    static const char path[] = "/api/v1/schedules", first[] = "\"schedules\":[{\"name\":\"other\"";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", LAYERED("{users: [ann]}"));
    assert_answer(&w, web(&w, "GET", path, "search=the", ""), 200, first);
    assert_answer(&w, web(&w, "GET", path, "timeline=true&offset=1", ""), 200, first);
    assert_answer(&w, web(&w, "GET", path, "offset=2", ""), 200, "\"schedules\":[],\"total\":2");
    assert_answer(&w, web(&w, "GET", path, "offset=-1", ""), 400, "non-negative");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_time_without_a_date_means_its_next_occurrence),
        cmocka_unit_test(an_override_far_in_the_future_is_listed),
        cmocka_unit_test(on_call_lasts_until_a_different_user_takes_over),
        cmocka_unit_test(a_timeline_has_whole_shifts_for_each_layer),
        cmocka_unit_test(the_next_shift_follows_a_gap),
        cmocka_unit_test(a_timeline_with_too_many_shifts_is_truncated),
        cmocka_unit_test(the_list_can_be_searched_and_paged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
