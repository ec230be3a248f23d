/* Tests the configuration warnings about gaps in on-call coverage and about ineffective schedule
 * layers. */
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"
#include "tests/unit/global/config/layers.h"

#include "global/core/config/oncall_coverage_check.h"

#define RECEIVERS \
    "receivers:\n" \
    "- {name: pager, webhook_configs: [{url: 'http://r/'}]}\n" \
    "- {name: chat, rocketchat_configs: [{token: t, token_id: i, channel: c}]}\n"
#define USERS \
    "users:\n" \
    "- {name: ann, notify: [{receiver: chat}, {receiver: pager, after: 5m}]}\n" \
    "- {name: joe, notify: [{receiver: chat}]}\n"
/* "day" covers weekdays from 09:00 to 17:00, "late" covers every day from noon, and "all" has no
 * gaps. */
#define SCHEDULES \
    "schedules:\n" \
    "- {name: day, time_zone: UTC, layers: [{users: [ann], time_intervals: [{weekdays: " \
    "['monday:friday'], times: [{start_time: '09:00', end_time: '17:00'}]}]}]}\n" \
    "- {name: late, time_zone: UTC, layers: [{users: [joe], time_intervals: [{times: " \
    "[{start_time: '12:00', end_time: '24:00'}]}]}]}\n" \
    "- {name: all, time_zone: UTC, layers: [{users: [ann, joe], start: 2026-01-01, every: 1d}]}\n"

static struct arena *arena;

static int berlin(struct str location, int64_t wall_ms, void *arg) /* Valid for spring 2026. */
{
    (void)location;
    (void)arg;
    return wall_ms < INT64_C(1774746000000) ? 3600 : 7200;
}

static const char *warnings_with(const char *schedules, const char *policies, const char *teams)
{
    static const int64_t monday_ms = INT64_C(1767571200000); /* 2026-01-05 */
    struct global_config *c = NULL;
    struct config_report report;
    struct error_list m;
    const char *ret;

    config_report_init(&report, STR("global.yml"));
    error_list_init(&m);
    (void)!global_config_parse(
        arena_fmt(arena, RECEIVERS USERS SCHEDULES "%sescalation_policies:\n%steams:\n%s",
                  schedules, policies, teams),
        MATCHER_FALLBACK, &c, &report);
    assert_string_equal(config_errors_text(arena, &report.errors), "");
    coverage_check(c, monday_ms, (struct interval_zones){0}, &m);
    m.n -= m.notes; /* The note about a second person comes last, and test_init.py covers it. */
    ret = config_errors_text(arena, &m);
    error_list_clear(&m);
    config_report_clear(&report);
    global_config_unref(c);
    return ret;
}

static const char *coverage_warnings(const char *policies, const char *teams)
{
    return warnings_with("", policies, teams);
}

#define ROOT "- {name: root, escalation_policy: p, roles: {primary: all, second: day}}\n"

static void a_gap_in_coverage_is_reported(void **state)
{
    (void)state;
    const char *text;

    assert_string_equal(
        coverage_warnings("- {name: p, steps: [{notify: [{role: primary}]}]}\n", ROOT), "");
    assert_string_equal(
        coverage_warnings("- {name: p, steps: [{notify: [{schedule: day}]}]}\n", ROOT),
        "14: team \"root\": escalation policy \"p\" has no one on call for 544h in the next 30 "
        "days: "
        "2026-01-05T00:00:00Z to 2026-01-05T09:00:00Z, 2026-01-05T17:00:00Z to "
        "2026-01-06T09:00:00Z, 2026-01-06T17:00:00Z to 2026-01-07T09:00:00Z and 20 more\n");
    /* Hours that another step covers are not reported. */
    assert_string_equal(
        coverage_warnings(
            "- {name: p, steps: [{notify: [{schedule: day}]}, {notify: [{schedule: late}]}, "
            "{notify: [{schedule: day}]}]}\n",
            ROOT),
        "14: team \"root\": escalation policy \"p\" has no one on call for 294h in the next 30 "
        "days: "
        "2026-01-05T00:00:00Z to 2026-01-05T09:00:00Z, 2026-01-06T00:00:00Z to "
        "2026-01-06T09:00:00Z, 2026-01-07T00:00:00Z to 2026-01-07T09:00:00Z and 27 more\n");
    assert_string_equal(
        coverage_warnings("- {name: p, steps: [{notify: [{schedule: day}, {user: ann}]}]}\n", ROOT),
        "");
    /* Each team is checked with its own roles, including steps that page its parent. */
    text = coverage_warnings("- {name: p, steps: [{notify: [{role: primary}]}]}\n"
                             "- {name: q, steps: [{notify: [{team: parent}]}]}\n",
                             ROOT "- {name: a, owns: [x=y], roles: {primary: day}}\n"
                                  "- {name: b, owns: [x=z], escalation_policy: q}\n");
    assert_contains(text, "16: team \"a\": escalation policy \"p\" has no one on call for 544h");
    assert_lacks(text, "17: ");
}

static void the_members_of_a_team_must_be_users_and_cover_no_gap(void **state UNUSED)
{
    static const char policy[] =
        "- {name: p, steps: [{notify: [{role: primary}]}, {notify: [{team: members}]}]}\n";

#define TEAM(member, rota) \
    "- {name: root, escalation_policy: p, members: [" member "], roles: {primary: " rota "}}\n"
    assert_string_equal(coverage_warnings(policy, TEAM("ann", "all")), "");
    assert_contains(coverage_warnings(policy, TEAM("ann", "day")), "has no one on call");
    assert_contains(coverage_warnings(policy, TEAM("joe", "all")), "unlikely to wake anyone");
    assert_contains(coverage_warnings(policy, TEAM("robot", "all")), "no user is a member");
}

#define OFFICE(name, gaps) \
    "- {name: " name ", time_zone: UTC, intended_gaps: " gaps ", layers: [{users: [ann], " \
    "time_intervals: [{times: [{start_time: '09:00', end_time: '17:00'}]}]}]}\n"

static void an_intended_gap_is_reported_only_for_the_root_team(void **state)
{
    static const char schedules[] =
        OFFICE("a", "[{}]") OFFICE("b", "[{times: [{start_time: '18:00', end_time: '09:00'}]}]");
    static const char policy[] = "- {name: p, steps: [{notify: [{role: primary}]}]}\n"
                                 "- {name: q, steps: [{notify: [{schedule: b}, {schedule: a}]}]}\n";

    (void)state;
    assert_string_equal(
        warnings_with(schedules, policy, ROOT "- {name: t, owns: [x=y], roles: {primary: a}}\n"),
        "");
    /* Only schedule a declares the hour from 17:00 as intended. */
    assert_contains(
        warnings_with(schedules, policy, ROOT "- {name: t, owns: [x=y], escalation_policy: q}\n"),
        "for 30h in the next 30 days: 2026-01-05T17:00:00Z to 2026-01-05T18:00:00Z, ");
    assert_contains(warnings_with(schedules, policy,
                                  "- {name: root, escalation_policy: p, roles: {primary: a}}\n"),
                    "and 28 more; intended_gaps does not apply to the root team");
}

static void layers_that_leave_room_for_others_are_not_reported(void **state)
{
    static const char *const layers[] = {
        "{users: [ann]}, {users: [joe], end: 2026-02-01}",
        "{users: [ann]}, {users: [joe, []], start: 1970-01-02}",
        "{users: [ann]}, {users: [joe], start: 1970-01-02, leaves: {joe: 2026-02-01}}",
        "{users: [ann], start: 2026-01-01, end: 2026-01-03}, {users: [joe], start: 2026-01-03}",
        ("{users: [joe, ann, ann, ann, ann, ann, ann], start: 2026-01-03, every: 1d, "
         "advance: when_active, time_intervals: [{weekdays: ['monday:friday']}]}"),
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(layers); i++)
        assert_string_equal(
            warnings_with(
                arena_fmt(arena, "- {name: s, time_zone: UTC, layers: [%s]}\n", layers[i]).p,
                "- {name: p, steps: [{notify: [{role: primary}]}]}\n", ROOT),
            "");
}

static void a_nonexistent_or_distant_start_time_is_reported(void **state)
{
    (void)state;
    struct person p = {.user = {.name = STR_INIT("ann")}};
    const struct person *one = &p;
    struct schedule_layer layer = {.people = &one,
                                   .people_n = 1,
                                   .start_local_ms = INT64_C(1774751400000), /* 2026-03-29 02:30 */
                                   .every_ms = MS_PER_DAY,
                                   .line = 7};
    struct schedule s = {.name = STR_INIT("s"),
                         .time_zone = STR_INIT("Europe/Berlin"),
                         .layers = &layer,
                         .layers_n = 1};
    struct global_config c = {.schedules = &s, .schedules_n = 1};
    struct error_list m;

    layer_finish(&layer, arena);
    error_list_init(&m);
    coverage_check(&c, layer.start_local_ms, (struct interval_zones){.offset_s = berlin}, &m);
    assert_string_equal(config_errors_text(arena, &m),
                        "7: schedule \"s\": this layer's start time is skipped by a daylight "
                        "saving time change, so the first shift begins at "
                        "2026-03-29T03:00:00+02:00\n");
    error_list_clear(&m);
    layer.start_local_ms += MS_PER_DAY * 366 * 36; /* A typo: 2062 instead of 2026. */
    error_list_init(&m);
    coverage_check(&c, INT64_C(1774751400000), (struct interval_zones){.offset_s = berlin}, &m);
    assert_string_equal(config_errors_text(arena, &m),
                        "7: schedule \"s\": this layer does not start until "
                        "2062-04-25T02:30:00+02:00, which is more than a year from now; check the "
                        "year in \"start\"\n");
    error_list_clear(&m);
}

/* The rotation changes daily but applies only on weekdays. With seven users, two of them always
 * fall on the weekend. */
static void a_user_who_is_never_on_call_is_reported(void **state)
{
    static struct interval_range week = {1, 5};
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g"};
    struct interval entry = {.fields = {[INTERVAL_WEEKDAYS] = {true, &week, 1}}};
    const struct person *all[ARRAY_SIZE(names)];
    struct person v[ARRAY_SIZE(names)];
    struct schedule_layer layer = {.people = all,
                                   .start_local_ms = INT64_C(1767571200000), /* A Monday. */
                                   .every_ms = MS_PER_DAY,
                                   .time_intervals = {.v = &entry, .n = 1},
                                   .line = 7};
    struct schedule s = {.name = STR_INIT("s"), .layers = &layer, .layers_n = 1};
    struct global_config c = {.schedules = &s, .schedules_n = 1};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        v[i] = (struct person){.user = {.name = str_from(names[i])}};
        all[i] = &v[i];
    }
    for (layer.people_n = 1; layer.people_n <= ARRAY_SIZE(names); layer.people_n++) {
        struct error_list m;

        layer_finish(&layer, arena);
        error_list_init(&m);
        coverage_check(&c, layer.start_local_ms, (struct interval_zones){0}, &m);
        assert_string_equal(
            config_errors_text(arena, &m),
            layer.people_n < 7
                ? ""
                : "7: schedule \"s\": some users are never on call in this layer, because their "
                  "shifts always fall outside its time_intervals: f, g\n");
        error_list_clear(&m);
    }
}

static void a_layer_hidden_by_another_is_reported(void **state)
{
    static const struct person v[2] = {{.user = {.name = STR_INIT("a")}},
                                       {.user = {.name = STR_INIT("b")}}};
    static const struct {
        int64_t hours_later;
        bool limited, warns;
    } cases[] = {
        {12, false, true}, {0, false, true}, {12, true, false}, {INT64_C(14) * 24, false, false}};
    static struct interval_range evening = {INT64_C(18) * 60, INT64_C(24) * 60};
    struct interval entry = {.fields = {[INTERVAL_TIMES] = {true, &evening, 1}}};
    const struct person *people[] = {&v[0], &v[1]};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct schedule_layer layers[] = {
            {.people = &people[0],
             .people_n = 1,
             .start_local_ms = INT64_C(1767592800000), /* 2026-01-05 06:00 */
             .every_ms = 12 * MS_PER_H,
             .line = 7},
            {.people = &people[1], .people_n = 1, .every_ms = 12 * MS_PER_H, .line = 8},
        };
        struct schedule s = {.name = STR_INIT("s"), .layers = layers, .layers_n = 2};
        struct global_config c = {.schedules = &s, .schedules_n = 1};
        struct error_list m;

        layers[1].start_local_ms = layers[0].start_local_ms + cases[i].hours_later * MS_PER_H;
        if (cases[i].limited)
            layers[1].time_intervals = (struct named_interval){.v = &entry, .n = 1};
        layer_finish(&layers[0], arena);
        layer_finish(&layers[1], arena);
        error_list_init(&m);
        coverage_check(&c, layers[0].start_local_ms, (struct interval_zones){0}, &m);
        assert_string_equal(
            config_errors_text(arena, &m),
            cases[i].warns ? "7: schedule \"s\": this layer is always overridden by the layer on "
                             "line 8; add time_intervals to that layer to limit when it applies\n"
                           : "");
        error_list_clear(&m);
    }
}

static void a_last_step_with_only_mail_or_chat_is_reported(void **state)
{
    (void)state;

    assert_string_equal(
        coverage_warnings("- {name: p, steps: [{notify: [{user: ann}]}, {notify: [{receiver: "
                          "chat}, {user: joe}]}]}\n",
                          ROOT),
        "12: the last step of escalation policy \"p\" sends only email or chat messages, which are "
        "unlikely to wake anyone\n");
    assert_string_equal(
        coverage_warnings("- {name: p, steps: [{notify: [{receiver: chat}]}, {notify: [{role: "
                          "primary}]}]}\n",
                          ROOT),
        "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_gap_in_coverage_is_reported),
        cmocka_unit_test(the_members_of_a_team_must_be_users_and_cover_no_gap),
        cmocka_unit_test(an_intended_gap_is_reported_only_for_the_root_team),
        cmocka_unit_test(layers_that_leave_room_for_others_are_not_reported),
        cmocka_unit_test(a_nonexistent_or_distant_start_time_is_reported),
        cmocka_unit_test(a_user_who_is_never_on_call_is_reported),
        cmocka_unit_test(a_layer_hidden_by_another_is_reported),
        cmocka_unit_test(a_last_step_with_only_mail_or_chat_is_reported),
    };
    int failed;

    arena = arena_new(0);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return failed;
}
