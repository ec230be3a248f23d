/* Tests absences, swaps and the warnings before they are saved. Tests start on Tuesday 2023-11-14
 * at 22:13:20 UTC, and requests come from alice. */
#include "global/core/oncall/overrides.h"
#include "tests/unit/global/incident_world.h"

#define USER(name) "- {name: " name ", notify: [{receiver: r}]}\n"
#define SCHEDULE(name, users) \
    "- {name: " name ", time_zone: UTC, layers: [{users: [" users \
    "], start: 2023-11-13, every: 1w}]}\n"
/* Only dan may change the schedule "net". */
#define CONFIG(more_steps) \
    "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n" \
    "users:\n" USER("alice") USER("bob") USER("cleo") \
        USER("dan") "escalation_policies:\n" \
                    "- {name: top, steps: [{notify: [{receiver: r}]}]}\n" \
                    "- {name: p, steps: [{notify: [{role: primary}]}, {notify: [{schedule: " \
                    "second}]}" more_steps "]}\n" \
                    "teams:\n" \
                    "- {name: root, escalation_policy: top}\n" \
                    "- {name: db, owns: [team=db], members: [alice], escalation_policy: p, " \
                    "roles: {primary: first}}\n" \
                    "- {name: net, owns: [team=net], members: [dan], roles: {primary: net}}\n" \
                    "schedules:\n" SCHEDULE("first", "alice, bob, cleo") \
                        SCHEDULE("second", "bob, cleo, alice") SCHEDULE("net", "dan")

#define DAY(day) "2023-" day "T00:00:00Z"
#define PERIOD(from, until) "\"from\":\"" DAY(from) "\",\"until\":\"" DAY(until) "\""
#define COVER(schedule, user, other, from, until) \
    "{\"schedule\":\"" schedule "\",\"user\":\"" user \
    "\"," PERIOD(from, until) ",\"instead_of\":\"" other "\"}"
#define AWAY(user, from, until, overrides) \
    "{\"absence\":{\"user\":\"" user "\"," PERIOD(from, until) "},\"overrides\":[" overrides "]}"
#define FIRST_SHIFT COVER("second", "bob", "alice", "11-27", "12-04")
#define SECOND_SHIFT COVER("first", "cleo", "alice", "12-04", "12-11")
#define ABSENCE AWAY("alice", "11-27", "12-11", FIRST_SHIFT "," SECOND_SHIFT)
#define SUGGEST "from=" DAY("11-27") "&until=" DAY("12-11")

static uint64_t save(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/overrides", "", body);
}

static uint64_t preview(struct world *w, const char *body)
{
    return web(w, "POST", "/api/v1/overrides/preview", "", body);
}

static uint64_t cancel_first(struct world *w)
{
    char path[64];

    (void)snprintf(path, sizeof(path), "/api/v1/overrides/%s",
                   overrides_all(global_of_world(w)).v->id);
    return web(w, "DELETE", path, "", "");
}

static size_t uncanceled(struct world *w)
{
    struct override_list all = overrides_all(global_of_world(w));
    size_t n = 0;

    for (size_t i = 0; i < all.n; i++)
        n += !all.v[i].cancelled && !override_is_absence_record(&all.v[i]);
    return n;
}

static void suggestions_avoid_the_other_step_and_people_who_are_away(void **state)
{
    struct world w;
    uint64_t r;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    r = web(&w, "GET", "/api/v1/substitutes", SUGGEST, "");
    assert_answer(&w, r, 200, "\"schedule\":\"second\",\"user\":\"bob\"," PERIOD("11-27", "12-04"));
    assert_answer(&w, r, 200, "\"schedule\":\"first\",\"user\":\"cleo\"," PERIOD("12-04", "12-11"));
    assert_answer(&w, preview(&w, ABSENCE), 200, "\"warnings\":[]");
    assert_int_equal(uncanceled(&w), 0);

    assert_answer(
        &w,
        save(&w, AWAY("bob", "11-20", "11-29", COVER("first", "alice", "bob", "11-20", "11-27"))),
        200, "id");
    assert_answer(&w, web(&w, "GET", "/api/v1/substitutes", SUGGEST, ""), 200,
                  "\"schedule\":\"second\",\"user\":\"cleo\"");
    assert_answer(&w, preview(&w, ABSENCE), 200, "bob would be on call while away");
    world_clear(&w);
}

static void a_holiday_gets_the_handoff_time_and_a_rested_substitute(void **state)
{
    struct world w;
    uint64_t r;

    (void)state;
    world_init_config(&w, "g1",
                      "receivers: [{name: r, webhook_configs: [{url: 'http://r/'}]}]\n"
                      "escalation_policies: [{name: p, steps: [{notify: [{schedule: s}]}]}]\n"
                      "teams: [{name: root, escalation_policy: p}]\n"
                      "schedules: [{name: s, time_zone: UTC, layers: [{users: [bob, alice, cleo, "
                      "dan], start: '2023-11-13 09:00'}]}]\n"
                      "users:\n" USER("alice") USER("bob") USER("cleo") USER("dan"));
    r = web(&w, "GET", "/api/v1/substitutes", "from=2023-11-20&until=2023-11-27", "");
    assert_answer(&w, r, 200, "\"handoff\":\"2023-11-27T09:00:00");
    assert_answer(&w, r, 200, "\"schedule\":\"s\",\"user\":\"dan\"");
    r = web(&w, "GET", "/api/v1/substitutes", "from=2023-11-20&until=2023-11-23", "");
    assert_lacks(world_answer(&w, r)->body, "handoff");
    world_clear(&w);
}

static void a_shift_or_a_step_that_still_pages_the_absent_user_is_a_warning(void **state)
{
    struct world w;
    uint64_t r;

    (void)state;
    world_init_config(&w, "g1", CONFIG(", {notify: [{user: alice}]}"));
    r = preview(&w, AWAY("alice", "11-27", "12-11", FIRST_SHIFT));
    assert_answer(&w, r, 200, "alice stays on call (schedule first, from Mon 4 Dec");
    assert_answer(&w, r, 200, "step 3 of team db still pages alice");
    world_clear(&w);
}

static void a_swap_that_puts_one_person_in_two_steps_is_a_warning(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    assert_answer(&w,
                  preview(&w, "{\"overrides\":[{\"schedule\":\"first\",\"user\":\"bob\",\"instead_"
                              "of\":\"cleo\",\"swap\":true," PERIOD("11-20", "12-04") "}]}"),
                  200,
                  "[\"cleo would fill two steps of the escalation policy of team db (schedule "
                  "first, from Mon 20 Nov");
    world_clear(&w);
}

static void a_group_is_saved_completely_or_not_at_all(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    assert_answer(&w,
                  save(&w, "{\"overrides\":[" FIRST_SHIFT
                           "," COVER("net", "bob", "dan", "11-27", "12-04") "]}"),
                  403, "schedule net");
    assert_answer(&w,
                  save(&w, "{\"overrides\":[" FIRST_SHIFT
                           "," COVER("first", "bob", "dan", "11-27", "12-04") "]}"),
                  400, "no effect");
    assert_answer(&w, save(&w, "{\"overrides\":[" FIRST_SHIFT ",null,7]}"), 400, "error");
    assert_answer(&w, save(&w, "{\"dry_run\":true,\"overrides\":[" FIRST_SHIFT "]}"), 400,
                  "preview");
    assert_answer(&w, save(&w, AWAY("bob", "11-27", "12-11", FIRST_SHIFT)), 400, "absent user");
    assert_answer(&w, save(&w, "{}"), 400, "nothing to save");
    assert_int_equal(uncanceled(&w), 0);
    assert_answer(&w, web(&w, "GET", "/api/v1/substitutes", "user=dan", ""), 200,
                  "\"denied\":\"permission denied");

    for (int attempt = 0; attempt < 2; attempt++)
        assert_answer(&w, save(&w, ABSENCE), 200, "\"id\"");
    assert_int_equal(uncanceled(&w), 2);
    assert_answer(&w, web(&w, "GET", "/api/v1/overrides", "", ""), 200,
                  "[" FIRST_SHIFT "," SECOND_SHIFT "]}]");
    assert_answer(&w, cancel_first(&w), 200, "\"overrides_canceled\":2");
    assert_answer(&w, web(&w, "GET", "/api/v1/overrides", "", ""), 200, "\"groups\":[]");
    world_clear(&w);
}

static void canceling_keeps_the_shifts_that_have_ended(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    (void)save(&w, ABSENCE);
    w.now.wall_ms += 21 * MS_PER_DAY;
    tick(&w);
    assert_answer(&w, cancel_first(&w), 200, "\"overrides_canceled\":1");
    assert_false(overrides_all(global_of_world(&w)).v[0].cancelled);
    assert_answer(&w, cancel_first(&w), 404, "no active or upcoming override");
    world_clear(&w);
}

static void receive(struct world *w, const char *origin, int n, const char *schedule,
                    const char *more)
{
    char name[32], body[512];

    (void)snprintf(name, sizeof(name), "override/%016d", n);
    (void)snprintf(
        body, sizeof(body),
        "{\"id\":\"%016d\",\"schedule\":\"%s\",\"user\":\"bob\",\"starts_at_ms\":1701043200000,"
        "\"ends_at_ms\":1701648000000,\"by\":\"dan\",\"n\":%d,\"node\":\"g2\"%s}",
        n, schedule, n, more);
    relay_mirror_body(w, origin, 1, name, body);
    tick(w);
}

#define IN_GROUP ",\"group\":\"0000000000000001\""

static void a_member_that_arrives_after_the_cancellation_is_canceled(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    receive(&w, "g2", 1, "first", IN_GROUP);
    assert_answer(&w, cancel_first(&w), 200, "\"overrides_canceled\":1");
    receive(&w, "g2", 2, "second", IN_GROUP);
    assert_int_equal(overrides_all(global_of_world(&w)).n, 2);
    assert_int_equal(uncanceled(&w), 0);
    world_clear(&w);
}

/* The cancellation does not name the group, so it applies to only one override. */
static void a_cancellation_without_the_group_leaves_its_other_members(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    receive(&w, "g3", 1, "first", ",\"cancelled\":true");
    receive(&w, "g2", 1, "first", IN_GROUP);
    receive(&w, "g2", 2, "second", IN_GROUP);
    receive(&w, "g2", 3, "net", IN_GROUP);
    assert_int_equal(uncanceled(&w), 2);
    assert_answer(&w, cancel_first(&w), 403, "schedule net");
    assert_int_equal(uncanceled(&w), 2);
    world_clear(&w);
}

#define ALL_ABSENCES(w) web((w), "GET", "/api/v1/overrides", "absences=true", "")

static void an_absence_lasts_beyond_its_last_shift_and_can_be_canceled(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    (void)save(&w, AWAY("alice", "11-27", "12-16", FIRST_SHIFT "," SECOND_SHIFT));
    w.now.wall_ms += 28 * MS_PER_DAY;
    tick(&w);
    assert_answer(&w, ALL_ABSENCES(&w), 200, "\"user\":\"alice\"");
    assert_answer(&w, cancel_first(&w), 200, "\"overrides_canceled\":0");
    assert_answer(&w, ALL_ABSENCES(&w), 200, "\"absences\":[]");
    world_clear(&w);
}

static void booking_an_absence_again_adds_its_new_substitutes(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    for (int attempt = 0; attempt < 2; attempt++)
        assert_answer(&w, save(&w, AWAY("alice", "11-27", "12-11", "")), 200, "\"id\"");
    assert_answer(&w, save(&w, ABSENCE), 200, overrides_all(global_of_world(&w)).v->id);
    assert_int_equal(overrides_all(global_of_world(&w)).n, 3);
    assert_answer(&w, cancel_first(&w), 200, "\"overrides_canceled\":2");
    world_clear(&w);
}

static void an_absence_without_shifts_is_validated_and_authorized(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    assert_answer(&w, save(&w, AWAY("dan", "11-27", "12-11", "")), 403, "absences of dan");
    assert_answer(&w, save(&w, AWAY("bob", "11-01", "11-02", "")), 400, "in the future");
    assert_int_equal(overrides_all(global_of_world(&w)).n, 0);
    assert_answer(&w, save(&w, AWAY("bob", "11-27", "12-11", "")), 200, "\"id\"");
    world_clear(&w);
}

#define CLEO_AWAY \
    IN_GROUP ",\"instead_of\":\"cleo\",\"away_from_ms\":1701043200000," \
             "\"away_until_ms\":1701648000000"

static void an_absence_without_its_own_record_counts(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    receive(&w, "g2", 1, "first", CLEO_AWAY);
    assert_answer(&w, ALL_ABSENCES(&w), 200, "\"user\":\"cleo\"");
    receive(&w, "g2", 2, "", CLEO_AWAY); /* A record is not valid in an override's mirror. */
    assert_int_equal(overrides_all(global_of_world(&w)).n, 1);
    world_clear(&w);
}

static size_t notices_after(struct world *w, int64_t ms, const char *text)
{
    size_t first = w->sent.n, n = 0;

    w->now.wall_ms += ms;
    w->now.mono_ms += ms;
    tick(w);
    advance(w, MS_PER_S);
    for (size_t i = first; i < w->sent.n; i++)
        n += strstr(w->sent.v[i].body, text) != NULL;
    deliver_all(w);
    return n;
}

static void the_team_is_notified_of_a_conflict_and_reminded_a_day_before(void **state)
{
    const char *text = "User alice is away but on call in schedule second from Mon 27 Nov";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(""));
    (void)save(&w, AWAY("alice", "11-27", "12-04", ""));
    assert_int_equal(notices_after(&w, 10 * MS_PER_S, text), 3);
    assert_int_equal(world_metric(&w, "tocsin_global_absence_conflicts"), 1);
    assert_int_equal(notices_after(&w, 11 * MS_PER_DAY, "is away"), 0);
    assert_int_equal(notices_after(&w, 3 * MS_PER_H, text), 3);
    assert_int_equal(notices_after(&w, 2 * MS_PER_DAY, "is away"), 0);
    (void)cancel_first(&w);
    assert_int_equal(notices_after(&w, 10 * MS_PER_S, "is away"), 0);
    assert_int_equal(world_metric(&w, "tocsin_global_absence_conflicts"), 0);
    world_clear(&w);
}

static void a_step_that_names_the_absent_user_is_reported_a_day_before(void **state)
{
    const char *text = "User dan is away but is paged by step 3 of team db";
    struct world w;

    (void)state;
    world_init_config(&w, "g1", CONFIG(", {notify: [{user: dan}]}"));
    relay_mirror_body(&w, "g2", 1, "absence/0000000000000001",
                      "{\"id\":\"0000000000000001\",\"instead_of\":\"dan\",\"n\":1,\"node\":\"g2\","
                      "\"starts_at_ms\":1701043200000,\"ends_at_ms\":1701648000000,"
                      "\"away_from_ms\":1701043200000,\"away_until_ms\":1701648000000" IN_GROUP
                      "}");
    assert_int_equal(notices_after(&w, 11 * MS_PER_DAY, text), 0);
    assert_int_equal(notices_after(&w, 3 * MS_PER_H, text), 4);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(suggestions_avoid_the_other_step_and_people_who_are_away),
        cmocka_unit_test(a_holiday_gets_the_handoff_time_and_a_rested_substitute),
        cmocka_unit_test(a_shift_or_a_step_that_still_pages_the_absent_user_is_a_warning),
        cmocka_unit_test(a_swap_that_puts_one_person_in_two_steps_is_a_warning),
        cmocka_unit_test(a_group_is_saved_completely_or_not_at_all),
        cmocka_unit_test(canceling_keeps_the_shifts_that_have_ended),
        cmocka_unit_test(a_member_that_arrives_after_the_cancellation_is_canceled),
        cmocka_unit_test(a_cancellation_without_the_group_leaves_its_other_members),
        cmocka_unit_test(an_absence_lasts_beyond_its_last_shift_and_can_be_canceled),
        cmocka_unit_test(booking_an_absence_again_adds_its_new_substitutes),
        cmocka_unit_test(an_absence_without_shifts_is_validated_and_authorized),
        cmocka_unit_test(an_absence_without_its_own_record_counts),
        cmocka_unit_test(the_team_is_notified_of_a_conflict_and_reminded_a_day_before),
        cmocka_unit_test(a_step_that_names_the_absent_user_is_reported_a_day_before),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
