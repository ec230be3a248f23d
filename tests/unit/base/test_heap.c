/* Tests the heap that orders items by deadline. */
#include "tests/lib/test.h"

#include "common/base/heap.h"
#include "common/base/heap_walk.h"
#include "common/base/now.h"
#include "common/base/rand.h"

struct item {
    struct heap_node node;
    int64_t want_ms;
    size_t inserted_at; /* Step at which the item was last inserted. */
    bool in_heap;
};

/* Finds the item that should be at the top of the heap by linear search. */
static struct item *expected_first(struct item *items, size_t n)
{
    struct item *first = NULL;

    for (size_t i = 0; i < n; i++) {
        if (!items[i].in_heap)
            continue;
        if (first == NULL || items[i].want_ms < first->want_ms ||
            (items[i].want_ms == first->want_ms && items[i].inserted_at < first->inserted_at))
            first = &items[i];
    }
    return first;
}

static void heap_matches_a_linear_search(void **state UNUSED)
{
    struct item items[60] = {0};
    struct heap h;
    struct rand r;

    rand_seed(&r, 1);
    heap_init(&h);
    for (size_t step = 1; step < 20000; step++) {
        struct item *item = &items[rand_below(&r, ARRAY_SIZE(items))], *first;

        if (rand_chance(&r, 6000)) {
            item->want_ms = rand_between(&r, -5, 5);
            item->inserted_at = step;
            item->in_heap = true;
            heap_set(&h, &item->node, item->want_ms);
        } else {
            item->in_heap = false;
            heap_remove(&h, &item->node);
        }
        first = expected_first(items, ARRAY_SIZE(items));
        assert_int_equal(heap_has(&item->node), item->in_heap);
        assert_ptr_equal(heap_first(&h), first != NULL ? &first->node : NULL);
        assert_true(heap_next_ms(&h) == (first != NULL ? first->want_ms : TIME_NEVER));
    }
    heap_clear(&h);
    assert_null(heap_first(&h));
    for (size_t i = 0; i < ARRAY_SIZE(items); i++)
        assert_false(heap_has(&items[i].node));
}

static void equal_deadlines_keep_insertion_order(void **state UNUSED)
{
    struct heap_node nodes[50] = {0};
    struct heap h;

    heap_init(&h);
    for (size_t i = 0; i < ARRAY_SIZE(nodes); i++)
        heap_set(&h, &nodes[i], 7);
    for (size_t i = 0; i < ARRAY_SIZE(nodes); i++) {
        assert_ptr_equal(heap_first(&h), &nodes[i]);
        heap_remove(&h, &nodes[i]);
    }
    assert_true(heap_next_ms(&h) == TIME_NEVER);
    heap_remove(&h, &nodes[0]); /* Removing a node that is not in the heap has no effect. */
    heap_clear(&h);
}

static void assert_walk(const struct heap *h, const struct heap_node *nodes, int64_t limit_ms)
{
    unsigned visits[64] = {0};

    for (const struct heap_node *n = NULL; (n = heap_walk(h, n, limit_ms)) != NULL;)
        visits[n - nodes]++;
    for (size_t i = 0; i < h->n; i++)
        assert_int_equal(visits[i], nodes[i].at_ms < limit_ms);
}

static void walk_visits_each_early_node_once(void **state UNUSED)
{
    struct heap_node nodes[64] = {0};
    struct heap h;

    heap_init(&h);
    for (size_t i = 0; i < ARRAY_SIZE(nodes); i++) {
        for (int64_t limit_ms = 0; limit_ms <= 23; limit_ms++)
            assert_walk(&h, nodes, limit_ms);
        assert_ptr_equal(heap_walk(&h, NULL, TIME_NEVER), heap_first(&h));
        heap_set(&h, &nodes[i], (int64_t)((i + 1) * 17 % 23));
    }
    heap_clear(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(heap_matches_a_linear_search),
        cmocka_unit_test(equal_deadlines_keep_insertion_order),
        cmocka_unit_test(walk_visits_each_early_node_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
