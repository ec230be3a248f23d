/* Tests how violated invariants are counted and logged. */
#include "tests/lib/test.h"

#include "common/core/engine/engine.h"
#include "common/core/engine/violation_log.h"

struct checked_engine {
    struct engine engine;
    struct violations violations;
};

static int64_t step(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct checked_engine *c = (struct checked_engine *)e;

    violations_log(&c->violations, STR_EMPTY, in->now.mono_ms, out);
    return TIME_NEVER;
}

static size_t logs_at(struct checked_engine *c, int64_t mono_ms)
{
    const struct engine_input in = {.kind = ENGINE_TICK, .now.mono_ms = mono_ms};
    struct arena *a = arena_new(1024);
    size_t n = engine_step(&c->engine, &in, a).logs_n;

    arena_free(a);
    return n;
}

static void all_violations_are_counted_and_one_is_logged_each_minute(void **state UNUSED)
{
    static const struct engine_ops ops = {.step = step};
    struct checked_engine c = {.engine = {.ops = &ops, .next_txn = 1}};

    assert_int_equal(logs_at(&c, 0), 0);
    violations_add(&c.violations, "first");
    violations_add(&c.violations, "second");
    assert_string_equal(c.violations.unlogged, "first");
    assert_int_equal(logs_at(&c, 0), 1);

    violations_add(&c.violations, "too soon");
    assert_int_equal(logs_at(&c, MS_PER_MIN - 1), 0);
    assert_int_equal(logs_at(&c, MS_PER_MIN), 0);

    violations_add(&c.violations, "later");
    assert_int_equal(logs_at(&c, MS_PER_MIN), 1);
    assert_int_equal(c.violations.total, 4);
}

static void a_production_build_continues_after_a_violation(void **state UNUSED)
{
    struct violations v = {0};

    REQUIRE(&v, v.total == 0);
    assert_int_equal(v.total, 0);
#if !POISONS
    REQUIRE(&v, v.total > 5);
    assert_int_equal(v.total, 1);
    assert_non_null(strstr(v.unlogged, "test_violation_log.c: v.total > 5"));
#endif
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_violations_are_counted_and_one_is_logged_each_minute),
        cmocka_unit_test(a_production_build_continues_after_a_violation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
