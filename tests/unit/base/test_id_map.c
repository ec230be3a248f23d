/* Tests the ID map with random insertions and removals. */
#include "common/base/id_map.h"

#include "common/base/rand.h"
#include "tests/lib/test.h"

#define VALUES 3000

static struct id_slot *find(const struct id_map *t, uint64_t id, uint64_t value)
{
    struct id_slot *p = NULL;

    while ((p = id_map_next(t, id, p)) != NULL && p->value != value)
        assert_int_equal(p->id, id);
    return p;
}

/* Returns the ID for a value. Three values share each ID, and many IDs map to the last slots of the
 * table so that probing wraps around. */
static uint64_t id_of(uint64_t value)
{
    return value % 30 < 3 ? UINT32_MAX - value / 30 : value / 3 * 2654435761U;
}

static void colliding_values_are_found_after_random_updates(void **state UNUSED)
{
    struct id_map t = {0};
    bool present[VALUES + 1] = {false};
    struct rand rand;

    rand_seed(&rand, 1);
    for (unsigned i = 0; i < 60000; i++) {
        uint64_t value = 1 + rand_below(&rand, VALUES);
        struct id_slot *p = find(&t, id_of(value), value);

        assert_int_equal(p != NULL, present[value]);
        present[value] = rand_chance(&rand, i / 20000 == 1 ? 100 : 8000);
        if (p == NULL && present[value])
            id_map_add(&t, id_of(value), value);
        else if (p != NULL && !present[value])
            id_map_drop(&t, id_of(value), value);
        if (i == 39999)
            assert_in_range(t.cap, 256, 1024);
    }
    id_map_clear(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(colliding_values_are_found_after_random_updates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
