#include "common/core/route/route_equivalence.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"

#include <stdlib.h>

struct route_vec {
    const struct route **v;
    size_t n, cap;
};

/* The recursion is limited by ROUTE_DEPTH_MAX. */
static void add_subtree(struct route_vec *all, const struct route *r)
{
    *VEC_PUSH(all) = r;
    for (size_t i = 0; i < r->children_n; i++)
        add_subtree(all, r->children[i]);
}

static int compare_routes(const void *x, const void *y)
{
    const struct route *a = *(const struct route *const *)x, *b = *(const struct route *const *)y;
    int order = str_cmp(a->key, b->key);

    if (order == 0)
        order = COMPARE(a->receiver->index, b->receiver->index);
    return order != 0 ? order : COMPARE(a->index, b->index);
}

const struct route **routes_sorted_by_key(const struct route *root, size_t *ret_n)
{
    struct route_vec all = {0};

    add_subtree(&all, root);
    qsort(all.v, all.n, sizeof(const struct route *), compare_routes);
    *ret_n = all.n;
    return all.v;
}

bool routes_collide(const struct route *a, const struct route *b)
{
    return a->receiver == b->receiver && str_eq(a->key, b->key);
}

static bool same_grouping(const struct route *a, const struct route *b)
{
    bool same = a->group_by_all == b->group_by_all && a->group_by_n == b->group_by_n;

    for (size_t i = 0; same && i < a->group_by_n; i++)
        same = str_eq(a->group_by[i], b->group_by[i]);
    return same;
}

static bool contains_all(struct str_list list, struct str_list names)
{
    for (size_t i = 0; i < names.n; i++) {
        size_t k = 0;

        while (k < list.n && !str_eq(list.v[k], names.v[i]))
            k++;
        if (k == list.n)
            return false;
    }
    return true;
}

static bool same_names(struct str_list a, struct str_list b)
{
    return contains_all(a, b) && contains_all(b, a);
}

bool routes_are_equivalent(const struct route *a, const struct route *b)
{
    return routes_collide(a, b) && a->group_wait_ms == b->group_wait_ms &&
           a->group_interval_ms == b->group_interval_ms &&
           a->repeat_interval_ms == b->repeat_interval_ms && same_grouping(a, b) &&
           labels_eq(a->labels, b->labels) &&
           same_names(a->written->mute_time_intervals, b->written->mute_time_intervals) &&
           same_names(a->written->active_time_intervals, b->written->active_time_intervals);
}

const struct route **routes_first_equivalents(const struct route *root)
{
    size_t n, first_colliding = 0;
    const struct route **sorted = routes_sorted_by_key(root, &n);
    const struct route **ret = xcalloc(n, sizeof(const struct route *));

    for (size_t i = 0; i < n; i++) {
        size_t k;

        if (!routes_collide(sorted[first_colliding], sorted[i]))
            first_colliding = i;
        k = first_colliding;
        while (k < i && !routes_are_equivalent(sorted[k], sorted[i]))
            k++;
        ret[sorted[i]->index] = sorted[k];
    }
    free(sorted);
    return ret;
}
