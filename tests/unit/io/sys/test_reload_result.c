/* Tests that a failure to reload a file is reported only once as long as the reason stays the
 * same. */
#include "common/io/sys/reload_result.h"

#include "tests/lib/test.h"

static void repeated_failure_is_reported_only_once(void **state)
{
    struct reload_status s = {0};
    int64_t since;

    (void)state;
    assert_false(reload_status_is_failing(&s));
    assert_true(reload_status_record_failure(&s, "no such file"));
    since = s.failing_wall_ms;
    assert_true(reload_status_is_failing(&s) && since > 0);
    assert_false(reload_status_record_failure(&s, "no such file"));
    assert_true(reload_status_record_failure(&s, "no certificate in it"));
    assert_string_equal(s.reason, "no certificate in it");
    assert_int_equal(s.failing_wall_ms, since);
    reload_status_record_success(&s);
    assert_false(reload_status_is_failing(&s));
    assert_true(reload_status_record_failure(&s, "no certificate in it"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeated_failure_is_reported_only_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
