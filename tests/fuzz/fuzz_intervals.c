/* Fuzzes the `time_intervals` list. A parsed interval must contain the same instants after a write
 * and read round trip. An interval that is reported as impossible or expired must not contain the
 * instant. */
#include "tests/fuzz/fuzz.h"

#include "common/base/rand.h"
#include "common/base/vec.h"
#include "common/core/mute/time_interval.h"

#define INSTANTS 50

/* A fake time zone database in which each location has its own offset, which changes twice a
 * year. */
static int offset_s(struct str location, int64_t wall_ms, void *arg)
{
    int summer = (int)(wall_ms / MS_PER_DAY / 182 % 2) * 3600;

    (void)arg;
    return ((int)(location.n % 27) - 13) * 3600 + summer;
}

static const struct interval_zones zones = {.offset_s = offset_s};

static void check_same_instants(struct interval *a, const struct interval *b, uint64_t seed)
{
    struct named_interval alone = {.v = a, .n = 1};
    struct rand r;

    rand_seed(&r, seed);
    for (int i = 0; i < INSTANTS; i++) {
        int64_t at = rand_between(&r, 0, MS_PER_DAY * 365 * 90);
        bool holds = interval_contains(a, at, zones);

        assert(interval_contains(b, at, zones) == holds);
        assert(!holds || (interval_possible(a) && !named_interval_has_ended(&alone, at)));
    }
}

static void check_round_trip(struct interval *i, struct arena *a, uint64_t seed)
{
    struct error_list m;
    struct config_loader l = {.arena = a, .errors = &m};
    struct yaml_node *node;
    struct interval read = {0};
    struct buf b;

    error_list_init(&m);
    buf_init(&b, 0);
    interval_add_yaml(&b, i, 0);
    assert(yaml_parse(buf_str(&b), a, &node, &m) == 0);
    assert(node->kind == YAML_LIST && node->n == 1);
    interval_load(&l, node->items[0], &read);
    assert(m.n == 0);
    check_same_instants(i, &read, seed);
    buf_clear(&b);
    error_list_clear(&m);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a = arena_new(0);
    struct error_list m;
    struct config_loader l = {.arena = a, .errors = &m};
    struct named_intervals intervals = {0};
    struct yaml_node *root;

    error_list_init(&m);
    if (yaml_parse(fuzz_text(data, size), a, &root, &m) == 0)
        intervals_load(&l, root, false, &intervals);
    for (size_t i = 0; m.n == 0 && i < intervals.n; i++) {
        for (size_t k = 0; k < intervals.v[i].n; k++)
            check_round_trip(&intervals.v[i].v[k], a, size + i);
    }
    error_list_clear(&m);
    arena_free(a);
    return 0;
}
