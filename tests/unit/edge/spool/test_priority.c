/* Tests flood detection, which decides which spool rows count as new and are sent ahead of a
 * flood. */
#include "edge/core/spool/priority.h"
#include "tests/lib/test.h"

static struct floods f;
static bool each_has_a_name;

/* Passes n rows to the flood detector, step_ms apart, and returns how many of them count as new. */
static unsigned take(const char *team, const char *name, unsigned n, int64_t now_ms,
                     int64_t step_ms)
{
    unsigned new = 0;

    for (unsigned i = 0; i < n; i++) {
        char alert[32];

        (void)snprintf(alert, sizeof(alert), "%s%u", name, each_has_a_name ? i : 0);
        new += floods_take(&f, flood_key_of(str_from(team), str_from(alert)), now_ms + i * step_ms);
    }
    return new;
}

static void a_flood_is_known_by_its_first_hundred(void **state)
{
    (void)state;
    f = (struct floods){0};
    each_has_a_name = false;
    assert_int_equal(take("x", "Down", 10000, 1000, 1), FLOOD_BURST);
    assert_int_equal(take("db", "Down", 1, 11000, 1), 1);      /* another team */
    assert_int_equal(take("x", "DiskFull", 1, 11000, 1), 1);   /* same team, different alert */
    assert_int_equal(take("x", "Down", 1, 11000, 1), 0);       /* the flooding alert again */
    assert_int_equal(take("x", "Down", 100, 41000, 200), 100); /* the flood has ended */
}

static void a_flood_with_a_name_in_each_row_is_one(void **state)
{
    (void)state;
    f = (struct floods){0};
    each_has_a_name = true;
    assert_int_equal(take("x", "Down", 10000, 1000, 1), 2 * FLOOD_BURST);
    assert_int_equal(take("db", "Down", 1, 11000, 1), 1);
}

/* One critical alert per second is not a flood, no matter how long it continues. */
static void what_comes_slowly_is_new(void **state)
{
    (void)state;
    f = (struct floods){0};
    each_has_a_name = false;
    assert_int_equal(take("x", "Slow", 100000, 1000, 1000), 100000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flood_is_known_by_its_first_hundred),
        cmocka_unit_test(a_flood_with_a_name_in_each_row_is_one),
        cmocka_unit_test(what_comes_slowly_is_new),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
