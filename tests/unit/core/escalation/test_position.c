/* Tests the order of escalation positions. */
#include "common/core/escalation/position.h"

#include "tests/lib/test.h"

static void orders_by_run_phase_round_and_step(void **state UNUSED)
{
    static const struct position ascending[] = {
        {.step = -1},
        {.step = 0},
        {.step = 9},
        {.round = 1, .step = -1},
        {.round = 1, .step = 5, .to_acker = true},
        {.round = 1, .step = 0},
        {.round = UINT32_MAX, .step = 0},
        {.phase = 1, .step = 0},
        {.phase = 1, .round = 7, .step = 3},
        {.run = 1, .step = -1},
        {.run = UINT32_MAX, .step = 0},
    };

    for (size_t a = 0; a < ARRAY_SIZE(ascending); a++) {
        for (size_t b = 0; b < ARRAY_SIZE(ascending); b++)
            assert_int_equal(position_cmp(&ascending[a], &ascending[b]), (a > b) - (a < b));
    }
}

static void ignores_the_first_round(void **state UNUSED)
{
    const struct position a = {.round = 3, .first_round = 1}, b = {.round = 3, .first_round = 2};

    assert_int_equal(position_cmp(&a, &b), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(orders_by_run_phase_round_and_step),
        cmocka_unit_test(ignores_the_first_round),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
