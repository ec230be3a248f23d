/* Tests how the ntfy integration treats responses. system_ntfy tests it with a real server. */
#include "tests/lib/integration_asserts.h"

static void forbidden_is_retried_three_times(void **state)
{
    struct integration_case *c =
        case_new("ntfy", "{url: 'https://ntfy.example', topic: a, token: t}", NULL);

    (void)state;
    for (unsigned retries = 0; retries <= 3; retries++) {
        assert_int_equal(case_build(c, case_notice(c, CASE_FIRING)), 0);
        c->call.retries = retries;
        assert_int_equal(case_answer(c, 401, "application/json", "{}").verdict, VERDICT_GIVE_UP);
        assert_int_equal(case_answer(c, 403, "application/json", "{}").verdict,
                         retries < 3 ? VERDICT_RETRY : VERDICT_GIVE_UP);
    }
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forbidden_is_retried_three_times),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
