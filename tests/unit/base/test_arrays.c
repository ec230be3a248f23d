/* Tests the comparison functions and the arrays that grow in an arena. */
#include "common/base/arrays.h"

#include "tests/lib/test.h"

static void comparisons_do_not_overflow(void **state UNUSED)
{
    assert_true(order_by_u64(&(uint64_t){0}, &(uint64_t){UINT64_MAX}) < 0);
    assert_true(order_by_i64(&(int64_t){INT64_MAX}, &(int64_t){INT64_MIN}) > 0);
    assert_true(order_by_i64(&(int64_t){-1}, &(int64_t){-1}) == 0);
}

static void growing_keeps_the_elements(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct {
        size_t *v, n, cap;
    } list = {0};

    for (size_t i = 0; i < 100; i++)
        *ARENA_PUSH(a, &list) = i;
    assert_int_equal(list.n, 100);
    for (size_t i = 0; i < list.n; i++)
        assert_int_equal(list.v[i], i);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(comparisons_do_not_overflow),
        cmocka_unit_test(growing_keeps_the_elements),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
