/* Tests the limit on the number of stored overrides. */
#include "global/core/oncall/overrides.h"
#include "tests/unit/global/incident_world.h"

static struct {
    struct world *w;
    size_t wanted, created;
    int64_t end_ms;
} todo;

/* Replaces the node's step function and creates overrides until there are enough or the limit is
 * reached. */
static int64_t create_overrides_step(struct engine *e UNUSED, const struct engine_input *in,
                                     struct out *out)
{
    struct global *g = global_of_world(todo.w);

    while (in->kind == ENGINE_TICK && todo.created < todo.wanted) {
        struct override o = {.schedule = "week",
                             .user = "joe",
                             .starts_wall_ms = todo.end_ms - MS_PER_H,
                             .ends_wall_ms = todo.end_ms,
                             .by = "ann"};

        if (!override_create(g, &o, out))
            break;
        todo.created++;
    }
    return overrides_step(g, out);
}

/* Tries to create `most` overrides that end in one hour. Returns the number that were created. */
static size_t create_overrides(struct world *w, size_t wanted)
{
    static const struct engine_ops ops = {.step = create_overrides_step};
    const struct engine_ops *real_ops = w->engine->ops;
    struct engine_input tick = {.kind = ENGINE_TICK};

    world_step(w, &tick); /* Updates the node's current time. */
    todo.w = w;
    todo.wanted = wanted;
    todo.created = 0;
    todo.end_ms = w->now.wall_ms + MS_PER_H;
    w->engine->ops = &ops;
    world_step(w, &tick);
    w->engine->ops = real_ops;
    return todo.created;
}

/* Overrides that ended five days ago are evicted to make room. */
static void expired_overrides_are_evicted_for_new_ones(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    assert_int_equal(create_overrides(&w, OVERRIDES_MAX + 1), OVERRIDES_MAX);
    w.now.wall_ms += OVERRIDES_KEPT_MS;
    assert_int_equal(create_overrides(&w, 3), 0);
    w.now.wall_ms += MS_PER_H;
    assert_int_equal(create_overrides(&w, 3), 3);
    assert_int_equal(overrides_all(global_of_world(&w)).n, OVERRIDES_MAX);
    for (size_t i = 1; i <= 3; i++)
        assert_int_equal(overrides_all(global_of_world(&w)).v[OVERRIDES_MAX - i].ends_wall_ms,
                         todo.end_ms);
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(expired_overrides_are_evicted_for_new_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
