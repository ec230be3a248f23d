/* Tests the `users` and `schedules` sections of global.yml. */
#include "global/core/config/people.h"
#include "tests/lib/config_text.h"
#include "tests/lib/test.h"

#include "global/core/config/config.h"

#define BASE \
    "receivers: [{name: mail, webhook_configs: &w [{url: 'http://r/'}]}, {name: dumb}, " \
    "{name: call, webhook_configs: *w}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: mail}]}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"
#define USERS \
    "users:\n" \
    "- {name: ann, contacts: {phone: '+49 1', email: a@x.org}, notify: [{receiver: mail}, " \
    "{receiver: call, after: 5m}]}\n" \
    "- {name: robert, notify: [{receiver: mail}]}\n"

static struct arena *arena;
static struct config_report report;

static bool is_known_zone(struct str location, void *arg)
{
    (void)arg;
    return str_eq_c(location, "Europe/Berlin");
}

static struct global_config *parse(const char *text)
{
    struct global_config *c = NULL;

    config_report_clear(&report);
    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(str_from(text), MATCHER_FALLBACK, &c, &report) == 0 &&
        global_config_check_zones(c, &report, is_known_zone, NULL) == 0)
        return c;
    global_config_unref(c);
    return NULL;
}

static void users_and_schedules_are_linked(void **state)
{
    (void)state;
    struct global_config *c =
        parse(BASE USERS "schedules:\n"
                         "- name: storage\n"
                         "  time_zone: Europe/Berlin\n"
                         "  layers:\n"
                         "  - {users: [robert, ann, ann], start: 2026-01-05 09:00, every: 12h}\n"
                         "  - users: [ann]\n"
                         "    time_intervals: [{weekdays: [saturday]}, {location: UTC}]\n");
    const struct person *ann = global_config_find_user(c, STR("ann"));
    const struct schedule *s = global_config_find_schedule(c, STR("storage"));

    assert_str_eq(labels_get(ann->user.contacts, STR("phone")), "+49 1");
    assert_int_equal(ann->rules_n, 2);
    assert_str_eq(ann->rules[1].receiver->name, "call");
    assert_int_equal(ann->rules[1].after_ms, 5 * MS_PER_MIN);
    assert_null(global_config_find_user(c, STR("rob")));
    assert_null(global_config_find_schedule(c, STR("x")));
    assert_int_equal(s->layers_n, 2);
    assert_int_equal(s->layers[0].people_n, 3);
    assert_ptr_equal(s->layers[0].people[2], ann);
    assert_int_equal(s->layers[0].start_local_ms, INT64_C(1767603600000));
    assert_int_equal(s->layers[0].every_ms, 12 * MS_PER_H);
    assert_int_equal(s->layers[1].every_ms, 7 * MS_PER_DAY);
    assert_str_eq(s->layers[1].time_intervals.v[0].location, "Europe/Berlin");
    assert_str_eq(s->layers[1].time_intervals.v[1].location, "UTC");
    global_config_unref(c);
}

static void errors_explain_how_to_fix_them(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"users:\n- {name: ann, notify: [{receiver: mail}]}\n- {name: a/b, notify: []}\n"
         "- {name: ann, notify: [{receiver: x}]}\n- {name: c}\n",
         "6: notify must have between 1 and 20 entries\n"
         "6: invalid user name \"a/b\"; use 1 to 63 letters, digits, periods, underscores or "
         "hyphens\n"
         "7: undefined receiver \"x\"\n"
         "7: user \"ann\" is already defined on line 5\n"
         "8: missing notify in user\n"},
        {"users:\n- {name: ann, contacts: {e-mail: x, name: y, sms: ''}, notify: [{receiver: "
         "dumb}]}\n",
         "5: receiver \"dumb\" has no integrations, so it cannot page anyone\n"
         "5: user \"ann\": invalid contact key \"e-mail\"; use only letters, digits and "
         "underscores, and do not start with a digit\n"
         "5: user \"ann\": the contact key \"name\" is reserved, because templates use .User.name "
         "for the user's name\n"
         "5: user \"ann\": contact \"sms\" has no value\n"},
        {USERS "schedules:\n- {name: a, layers: []}\n"
               "- {name: a, time_zone: Mars, layers: [{users: []}]}\n"
               "- {name: b, time_zone: Mars, layers: [{users: [robrt, xy]}]}\n"
               "- {name: c, time_zone: Mars, layers: [{users: [ann, robert]}]}\n"
               "- {name: d, time_zone: Mars, layers: [{users: [ann], start: 2026-13-01}]}\n"
               "- {name: e, time_zone: Mars, layers: [{users: [ann], start: "
               "'2026-01-01T09:00Z', every: 5m}]}\n",
         "8: missing time_zone in schedule\n"
         "8: layers must have between 1 and 50 entries\n"
         "9: a schedule layer must have at least one user\n"
         "9: schedule \"a\" is defined more than once\n"
         "10: undefined user \"robrt\"; did you mean \"robert\"?\n"
         "10: undefined user \"xy\"\n"
         "11: a layer with more than one user must set \"start\" to the beginning of the first "
         "shift, such as "
         "2026-01-05 09:00\n"
         "12: invalid start time \"2026-13-01\"; use a local date and time such as 2026-01-05 "
         "09:00\n"
         "13: invalid start time \"2026-01-01T09:00Z\"; use a local date and time such as "
         "2026-01-05 09:00\n"
         "13: every must be in the range 1h to 1y\n"},
        {USERS "schedules:\n- {name: c, time_zone: Mars, layers: [{users: [ann], time_intervals: "
               "[{location: Moon}]}]}\n",
         "8: unknown time zone Mars\n8: unknown time zone Moon\n"},
        {"time_zone: Sun\nusers: [{name: ann, time_zone: Mars, notify: [{receiver: mail}]}]\n",
         "1: unknown time zone Sun\n5: unknown time zone Mars\n"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_null(parse(arena_fmt(arena, BASE "%s", cases[i].text).p));
        assert_string_equal(config_errors_text(arena, &report.errors), cases[i].want);
    }
}

#define STARTED "users: [ann, robert], start: 2026-01-05, "
#define TIMES(from, to) "time_intervals: [{times: [{start_time: '" from "', end_time: '" to "'}]}]"

static void an_invalid_layer_is_rejected(void **state)
{
    static const struct {
        const char *keys, *want;
    } cases[] = {
        {"users: [[], []], start: 2026-01-05", "must have at least one user"},
        {"users: [ann, []]", "must set \"start\""},
        {"users: [ann, null]", "for a shift without users, write []"},
        {"users: [[ann, ann]]", "user \"ann\" is listed twice in this shift"},
        {"users: [[ann, [robert]]]", "a user name must be"},
        {"users: [[a, b, c, d, e, f, g, h, i, j, k]]", "too many users (maximum 10)"},
        {STARTED "end: 2026-01-05", "\"end\" must be after its \"start\""},
        {STARTED "end: soon", "invalid end time \"soon\""},
        {STARTED "every: 13mo", "from 1mo to 12mo"},
        {STARTED "every: 0mo", "from 1mo to 12mo"},
        {STARTED "every: 1w1mo", "from 1mo to 12mo"},
        {STARTED "every: 90m, advance: when_active", "a whole number of hours"},
        {STARTED "advance: when_active, time_intervals: [{months: [may]}]",
         "can only use \"times\""},
        {STARTED "advance: when_active, time_intervals: [{location: Europe/Berlin}]",
         "must use the schedule's time zone"},
        {STARTED "joins: {robrt: 2026-02-01}", "did you mean \"robert\"?"},
        {STARTED "joins: {'': 2026-02-01}", "\"joins\" contains an empty name"},
        {STARTED "leaves: {ann: may}", "invalid leave time \"may\""},
        {STARTED "joins: {ann: 2026-02-01}, leaves: {ann: 2026-02-01}", "at the same time"},
        {"users: [ann], leaves: {ann: 2026-02-01}", "\"leaves\" must set \"start\""},
        {"users: [ann], start: 2026-01-05, joins: {robert: 2026-02-01}", "not in this layer's"},
        {STARTED TIMES("friday 18:00", "09:00"), "set a weekday in both"},
        {STARTED TIMES("fri 18:00", "mon 09:00"), "fri is not a valid weekday"},
        {STARTED TIMES("24:00", "09:00"), "cannot start at 24:00"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_null(parse(
            arena_fmt(arena, BASE USERS "schedules: [{name: s, time_zone: UTC, layers: [{%s}]}]\n",
                      cases[i].keys)
                .p));
        assert_contains(config_errors_text(arena, &report.errors), cases[i].want);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(users_and_schedules_are_linked),
        cmocka_unit_test(errors_explain_how_to_fix_them),
        cmocka_unit_test(an_invalid_layer_is_rejected),
    };
    int failed;

    arena = arena_new(0);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    config_report_clear(&report);
    arena_free(arena);
    return failed;
}
