/* Tests the errors and corner cases of cron expressions. tests/compat/test_cron.py compares the run
 * times with an independent calculation. */
#include "common/base/text/time_text.h"
#include "common/core/monitoring/cron.h"
#include "tests/lib/test.h"

static void invalid_expressions_get_a_specific_error(void **unused)
{
    static const char *const cases[][2] = {
        {"", "but found 0"},
        {"0 0 3 * * *", "expected 5 fields"},
        {"60 * * * *", "\"60\" is not a valid minute; use 0 to 59"},
        {"0 24 * * *", "not a valid hour"},
        {"0 0 0 * *", "not a valid day of the month"},
        {"0 0 L * *", "not a valid day of the month"},
        {"0 0 * mon *", "not a valid month; use 1 to 12, or jan to dec"},
        {"0 0 * * 8", "not a valid day of the week"},
        {"1,,2 * * * *", "\"\" is not a valid minute"},
        {"1, * * * *", "\"\" is not a valid minute"},
        {"1- * * * *", "\"\" is not a valid minute"},
        {"0 0 * * sat-sun", "ends before it starts"},
        {"*/0 * * * *", "greater than 0"},
        {"5/10 * * * *", "such as 5-59/10"},
        {"@reboot", "unsupported shortcut"},
        {"0 0 *\n* *", "one line"},
        {"0 0 30 2 *", "would never run"},
        {"0 0 31 apr,jun */2", "would never run"},
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err = {0};
        struct cron c;

        assert_true(cron_parse(str_from(cases[i][0]), &c, &err) < 0);
        assert_contains(err.text, cases[i][1]);
    }
}

static int64_t at(const char *text)
{
    int64_t ms = 0;

    assert_int_equal(time_parse(str_from(text), &ms, NULL), 0);
    return ms;
}

/* A zone that skips the hour from 02:00 to 03:00 on every Thursday. */
static int offset_s(struct str location UNUSED, int64_t wall_ms, void *arg UNUSED)
{
    return (wall_ms - 2 * MS_PER_H) % (7 * MS_PER_DAY) < 3 * MS_PER_DAY ? 3600 : 0;
}

static int64_t next(const char *text, const char *zone, const char *after)
{
    struct cron c;

    assert_int_equal(cron_parse(str_from(text), &c, NULL), 0);
    return cron_next(&c, str_from(zone), at(after), (struct interval_zones){.offset_s = offset_s});
}

static void rare_dates_are_found(void **unused)
{
    (void)unused;
    assert_int_equal(next("0 0 29 2 */7", "UTC", "2088-03-01"), at("2128-02-29"));
    assert_int_equal(next("0 0 30 2 mon", "UTC", "2026-01-01"), at("2026-02-02"));
}

static void only_a_fixed_time_is_made_up_after_a_skipped_hour(void **unused)
{
    (void)unused;
    assert_int_equal(next("30 2 * * thu", "Test", "2026-01-01"), at("2026-01-01 02:00:00"));
    assert_int_equal(next("*/30 2 * * thu", "Test", "2026-01-01"), TIME_NEVER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_expressions_get_a_specific_error),
        cmocka_unit_test(rare_dates_are_found),
        cmocka_unit_test(only_a_fixed_time_is_made_up_after_a_skipped_hour),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
