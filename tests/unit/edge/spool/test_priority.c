/* Tests flood detection, which decides which spool rows count as new and are sent ahead of a
 * flood. */
#include "edge/core/spool/priority.h"
#include "tests/lib/test.h"

static struct floods f;
static bool unique_names;

/* Passes n rows to the flood detector, step_ms apart, and returns how many of them count as new. */
static unsigned count_new(const char *team, const char *name, unsigned n, int64_t now_ms,
                          int64_t step_ms)
{
    unsigned new = 0;

    for (unsigned i = 0; i < n; i++) {
        char alert[32];

        (void)snprintf(alert, sizeof(alert), "%s%u", name, unique_names ? i : 0);
        new += floods_admit_priority(&f, flood_key_of(str_from(team), str_from(alert)),
                                     now_ms + i * step_ms);
    }
    return new;
}

static void flood_is_detected_after_its_first_hundred_rows(void **state)
{
    (void)state;
    f = (struct floods){0};
    unique_names = false;
    assert_int_equal(count_new("x", "Down", 10000, 1000, 1), FLOOD_BURST);
    assert_int_equal(count_new("db", "Down", 1, 11000, 1), 1);      /* another team */
    assert_int_equal(count_new("x", "DiskFull", 1, 11000, 1), 1);   /* same team, different alert */
    assert_int_equal(count_new("x", "Down", 1, 11000, 1), 0);       /* the flooding alert again */
    assert_int_equal(count_new("x", "Down", 100, 41000, 200), 100); /* the flood has ended */
}

static void flood_with_unique_alert_names_is_detected(void **state)
{
    (void)state;
    f = (struct floods){0};
    unique_names = true;
    assert_int_equal(count_new("x", "Down", 10000, 1000, 1), 2 * FLOOD_BURST);
    assert_int_equal(count_new("db", "Down", 1, 11000, 1), 1);
}

/* One critical alert per second is not a flood, no matter how long it continues. */
static void slow_stream_of_rows_is_not_a_flood(void **state)
{
    (void)state;
    f = (struct floods){0};
    unique_names = false;
    assert_int_equal(count_new("x", "Slow", 100000, 1000, 1000), 100000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flood_is_detected_after_its_first_hundred_rows),
        cmocka_unit_test(flood_with_unique_alert_names_is_detected),
        cmocka_unit_test(slow_stream_of_rows_is_not_a_flood),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
