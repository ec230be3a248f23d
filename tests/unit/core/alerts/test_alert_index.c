/* Tests the index of alerts by label pair against a plain array, with random changes. */
#include "common/core/alerts/alert_index.h"

#include "common/base/rand.h"
#include "tests/lib/test.h"

#define FPS 6000
#define PAIRS 300

static bool present[FPS + 1];

static bool is_present(void *arg, uint64_t fp)
{
    (void)arg;
    return present[fp];
}

/* Returns the hash of the alert's i-th label pair. Pair 0 is shared by all alerts, pair 1 by a few,
 * and pair 2 is unique. */
static uint64_t pair_of(uint64_t fp, unsigned i)
{
    uint64_t n = i == 0 ? 0 : i == 1 ? 1 + fp % PAIRS : 1000 + fp;

    return (n + 1) * UINT64_C(0x9e3779b97f4a7c15);
}

static void set_present(struct alert_index *ix, uint64_t fp, bool on)
{
    present[fp] = on;
    for (unsigned i = 0; i < 3; i++)
        (on ? alert_index_add : alert_index_remove)(ix, pair_of(fp, i), fp);
}

static void check(const struct alert_index *ix, uint64_t pair, unsigned i)
{
    static bool found[FPS + 1];
    const uint64_t *v;
    size_t n;

    memset(found, 0, sizeof(found));
    assert_true(alert_index_find(ix, pair, &v, &n));
    for (size_t k = 0; k < n; k++)
        found[v[k]] = true;
    for (uint64_t fp = 1; fp <= FPS; fp++) {
        if (present[fp] && pair_of(fp, i) == pair && !found[fp])
            fail_msg("%lu is not found", fp);
    }
    assert_in_range(n, 0, 4 * FPS);
}

static void index_finds_all_present_alerts(void **state)
{
    struct alert_index *ix = alert_index_new(is_present, NULL);
    struct rand r;

    (void)state;
    memset(present, 0, sizeof(present));
    rand_seed(&r, 7);
    for (unsigned round = 0; round < 60000; round++) {
        uint64_t fp = 1 + rand_u64(&r) % FPS;

        set_present(ix, fp, !present[fp]);
        if (round % 2000 == 0) {
            check(ix, pair_of(fp, 0), 0);
            check(ix, pair_of(fp, 1), 1);
            check(ix, pair_of(fp, 2), 2);
        }
    }
    for (uint64_t fp = 1; fp <= FPS; fp++) {
        if (present[fp])
            set_present(ix, fp, false);
    }
    for (unsigned i = 0; i < 3; i++) {
        const uint64_t *v;
        size_t n;

        assert_true(alert_index_find(ix, pair_of(1, i), &v, &n));
        assert_int_equal(n, 0);
    }
    alert_index_free(ix);
}

static void very_common_pair_is_counted_but_not_listed(void **state)
{
    struct alert_index *ix = alert_index_new(is_present, NULL);
    const uint64_t *v;
    size_t n, before;

    (void)state;
    memset(present, 0, sizeof(present));
    for (uint64_t i = 0; i < ALERT_INDEX_LIST_MAX; i++)
        alert_index_add(ix, 42, i);
    assert_true(alert_index_find(ix, 42, &v, &n));
    assert_int_equal(n, ALERT_INDEX_LIST_MAX);
    before = alert_index_bytes(ix);
    alert_index_add(ix, 42, ALERT_INDEX_LIST_MAX);
    assert_false(alert_index_find(ix, 42, &v, &n));
    assert_true(alert_index_bytes(ix) < before / 2);
    for (uint64_t i = 0; i <= ALERT_INDEX_LIST_MAX; i++)
        alert_index_remove(ix, 42, i);
    /* Once it has no alerts, the pair is indexed again. */
    assert_true(alert_index_find(ix, 42, &v, &n));
    assert_int_equal(n, 0);
    alert_index_free(ix);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(index_finds_all_present_alerts),
        cmocka_unit_test(very_common_pair_is_counted_but_not_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
