/* Tests parsing of time arguments in the formats that users paste from other tools. */
#include "tests/lib/test.h"

#include "common/cli/lib/time_args.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#define NOW_S 1769860800 /* 2026-01-31 13:00:00 CET. */

static const struct time_context local = {.now_wall_ms = NOW_S * MS_PER_S + 500};

static void different_formats_parse_to_the_same_time(void **state)
{
    static const char *const same[] = {
        "2026-01-31T12:00:00Z",
        "2026-01-31T13:00:00+01:00",
        "2026-01-31T12:00:00.000Z",
        " 2026-01-31T12:00:00Z\n",
        "2026-01-31 12:00:00Z",
        "2026-01-31 13:00:00+01:00",
        "2026-01-31 12:00:00.000000000+00:00",
        "2026-01-31T12:00:00,000000000+00:00",
        "2026-01-31T13:00+01:00",
        "2026-01-31T13:00:00+0100",
        "2026-01-31 13:00:00 +0100",
        "2026-01-31 12:00:00 +0000 UTC",
        "2026-01-31 12:00:00 UTC",
        "Sat 2026-01-31 12:00:00 UTC",
        "Sat, 31 Jan 2026 13:00:00 +0100",
        "Sat, 31 Jan 2026 12:00:00 GMT",
        "Sat Jan 31 12:00:00 UTC 2026",
        "Sat Jan 31 12:00:00 PM UTC 2026",
        "Sat 31 Jan 2026 12:00:00 PM UTC",
        "1769860800",
        "@1769860800",
        "1769860800.000000",
        "1769860800000",
        /* The abbreviation of the local time zone is accepted. */
        "2026-01-31 13:00:00 CET",
        "Sat Jan 31 13:00:00 CET 2026",
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(same); i++) {
        struct go_time t;
        struct err err;

        if (time_arg(&local, str_from(same[i]), &t, &err) < 0)
            fail_msg("%s", err.text);
        if (t.sec != 1769860800)
            fail_msg("%s: %lld", same[i], (long long)t.sec);
    }
}

static void invalid_or_ambiguous_times_are_rejected(void **state)
{
    static const struct {
        const char *text, *error;
    } cases[] = {
        {"31.01.2026 13:00", "is not a valid time"},
        {"Jan 31 13:00:00", "is not a valid time"},
        {"tomorrow", "is not a valid time"},
        {"soon", "or a duration such as 1h30m"},
        {"1.5h", "use 1h30m"},
        {"17698608", "is not a valid time"},
        {"1769860800.x", "is not a valid time"},
        {"", "is not a valid time"},
        {"2026-13-01T00:00:00Z", "is not a valid time"},
        {"2026-01-31 13:00:00 IST", "IST is ambiguous; use a numeric offset"},
        /* CEST is not the local time zone in January. */
        {"2026-01-31 13:00:00 CEST", "CEST is ambiguous"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct go_time t;
        struct err err;

        if (time_arg(&local, str_from(cases[i].text), &t, &err) == 0)
            fail_msg("%s was taken", cases[i].text);
        if (strstr(err.text, cases[i].error) == NULL)
            fail_msg("%s", err.text);
    }
}

static void time_arg_utc_defaults_to_utc_and_requires_a_date(void **state)
{
    int64_t ms = 0;

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        static const char *const same[] = {"2026-01-31", "2026-01-31 00:00:00",
                                           "Sat, 31 Jan 2026 01:00:00 +0100"};

        assert_int_equal(time_arg_utc(str_from(same[i]), &ms, NULL), 0);
        assert_int_equal(ms, INT64_C(1769817600000));
    }
    assert_int_equal(time_arg_utc(STR(""), &ms, NULL), -EINVAL);
    assert_int_equal(time_arg_utc(STR("13:00"), &ms, NULL), -EINVAL);
}

static void time_without_a_zone_is_local(void **state)
{
    static const struct {
        const char *text;
        int64_t sec;
    } cases[] = {
        {"2026-01-31 13:00", 1769860800},
        {"2026-01-31T13:00:00", 1769860800},
        {"2026-07-31 14:00", 1785499200}, /* Daylight saving time applies. */
        {"2026-01-31T12:00:00Z", 1769860800},
    };
    struct go_time t;
    struct err err;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(time_arg(&local, str_from(cases[i].text), &t, &err), 0);
        assert_int_equal(t.sec, cases[i].sec);
    }
}

static void time_without_a_date_is_relative_to_now(void **state UNUSED)
{
    static const struct {
        const char *text, *zone;
        int64_t past_s, future_s;
    } cases[] = {{"13:00", NULL, 0, 86400},         {"3:10", NULL, -35400, 51000},
                 {"03:10:30", NULL, -35370, 51030}, {"13:01", NULL, -86340, 60},
                 {"13:00", "UTC", -82800, 3600},    {"2h", NULL, -7200, 7200},
                 {"2026-02-01", NULL, 39600, 39600}};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        for (int past = 0; past < 2; past++) {
            struct time_context c = {
                .zone = cases[i].zone, .past = past, .now_wall_ms = local.now_wall_ms};
            struct go_time t;

            assert_int_equal(time_arg(&c, str_from(cases[i].text), &t, NULL), 0);
            assert_int_equal(t.sec - NOW_S, past ? cases[i].past_s : cases[i].future_s);
        }
    }
}

static void schedule_times_leave_the_default_zone_to_the_server(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {"2026-12-24T9:00", "2026-12-24 09:00"},
        {"2026-12-24", "2026-12-24 00:00"},
        {"9:00", "09:00"},
        {"1769860800", "2026-01-31T12:00:00Z"},
        {"1h", "2026-01-31T13:00:00.5Z"},
        {"Sat, 31 Jan 2026 13:00:00 +0100", "2026-01-31T13:00:00+01:00"}};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct buf b CLEARED = BUF_EMPTY;
        bool has_zone;

        assert_int_equal(time_arg_for_schedule(&local, str_from(cases[i][0]), &b, &has_zone, NULL),
                         0);
        assert_int_equal(has_zone, strchr(cases[i][1], 'T') != NULL);
        assert_string_equal(b.p, cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(different_formats_parse_to_the_same_time),
        cmocka_unit_test(time_arg_utc_defaults_to_utc_and_requires_a_date),
        cmocka_unit_test(time_without_a_zone_is_local),
        cmocka_unit_test(time_without_a_date_is_relative_to_now),
        cmocka_unit_test(invalid_or_ambiguous_times_are_rejected),
        cmocka_unit_test(schedule_times_leave_the_default_zone_to_the_server),
    };

    (void)setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
