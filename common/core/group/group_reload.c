/* Matches routes across configuration reloads, and moves groups and alerts to the new routing
 * tree. */
#include "common/core/group/groups_internal.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/core/route/route_equivalence.h"

/* ---- stable route IDs (places) ---- */

struct sibling {
    uint64_t key_hash;
    const struct route *route;
};

static int compare_sibling(const void *x, const void *y)
{
    const struct sibling *a = x, *b = y;

    if (a->key_hash != b->key_hash)
        return a->key_hash < b->key_hash ? -1 : 1;
    return a->route->child_index < b->route->child_index ? -1 : 1;
}

struct places {
    struct place *v;
    size_t n, cap;
};

/* Computes the stable ID (place) of a route and its descendants. The ID is a hash of the matchers
 * on the path from the root and, at each level, of the number of earlier siblings with the same
 * matchers. The recursion depth is limited by ROUTE_DEPTH_MAX. */
static void assign_places(const struct route *r, uint64_t place, struct places *all)
{
    struct sibling *v;
    uint64_t nth = 0;

    *VEC_PUSH(all) = (struct place){.place = place, .route = r};
    if (r->children_n == 0)
        return;
    v = xcalloc(r->children_n, sizeof(*v));
    for (size_t i = 0; i < r->children_n; i++)
        v[i] = (struct sibling){.key_hash = xxh64(r->children[i]->key.p, r->children[i]->key.n, 0),
                                .route = r->children[i]};
    qsort(v, r->children_n, sizeof(*v), compare_sibling);
    for (size_t i = 0; i < r->children_n; i++) {
        nth = i > 0 && v[i].key_hash == v[i - 1].key_hash ? nth + 1 : 0;
        assign_places(v[i].route, hash_mix(hash_mix(place, v[i].key_hash), nth), all);
    }
    free(v);
}

void groups_set_tree(struct groups *g, const struct route *root)
{
    struct places all = {0};

    free(g->places);
    free(g->place_of);
    free(g->owner_of);
    assign_places(root, 0, &all);
    g->root = root;
    g->owner_of = routes_first_equivalents(root);
    g->places = all.v;
    g->places_n = all.n;
    g->place_of = xcalloc(all.n, sizeof(*g->place_of));
    for (size_t i = 0; i < all.n; i++)
        g->place_of[all.v[i].route->index] = all.v[i].place;
    qsort(g->places, g->places_n, sizeof(*g->places), order_by_u64);
}

static const struct route *route_at(const struct groups *g, uint64_t place)
{
    struct place want = {.place = place};
    const struct place *found = bsearch(&want, g->places, g->places_n, sizeof(want), order_by_u64);

    return found != NULL ? found->route : NULL;
}

/* ---- switching to a new routing tree ---- */

int64_t groups_route_hash(const struct route *r)
{
    uint64_t h = xxh64(r->receiver->name.p, r->receiver->name.n, r->group_by_all);

    h = hash_mix(h, (uint64_t)r->group_wait_ms);
    h = hash_mix(h, (uint64_t)r->group_interval_ms);
    h = hash_mix(h, (uint64_t)r->repeat_interval_ms);
    for (size_t i = 0; i < r->group_by_n && !r->group_by_all; i++)
        h = hash_mix(h, xxh64(r->group_by[i].p, r->group_by[i].n, 0));
    return (int64_t)(h >> 1);
}

/* Returns true if both routes have the same receiver and grouping. Their intervals may differ. */
static bool same_receiver_and_grouping(const struct route *a, const struct route *b)
{
    bool same = str_eq(a->receiver->name, b->receiver->name) &&
                a->group_by_all == b->group_by_all &&
                (a->group_by_all || a->group_by_n == b->group_by_n);

    for (size_t i = 0; same && !a->group_by_all && i < a->group_by_n; i++)
        same = str_eq(a->group_by[i], b->group_by[i]);
    return same;
}

/* Reschedules the next flush as if the new route's group_interval had always applied. */
static void reschedule(struct groups *g, struct group *group, const struct route *new_route,
                       struct now now)
{
    int64_t longer_ms = new_route->group_interval_ms - group->route->group_interval_ms;

    if (!group->due)
        group_reschedule(g, group, max_i64(group->timer.at_ms + longer_ms - now.mono_ms, 0), now);
}

void groups_retarget(struct groups *g, const struct route *root, struct now now,
                     void (*on_drop)(struct group *group, void *arg), void *arg)
{
    struct group *group, *next;

    groups_set_tree(g, root);
    id_map_clear(&g->by_id); /* route indexes differ in the new tree */
    TAILQ_FOREACH_SAFE (group, &g->all, link, next) {
        const struct route *new_route = route_at(g, group->place);
        bool exists =
            !group->draining && new_route != NULL && str_eq(new_route->key, group->route->key);
        bool same = exists && groups_route_hash(new_route) == groups_route_hash(group->route);

        if (!same &&
            (!exists || !group->flushing || !same_receiver_and_grouping(new_route, group->route))) {
            on_drop(group, arg);
            groups_drop(g, group);
            continue;
        }
        if (!same)
            reschedule(g, group, new_route, now);
        group->route = new_route;
        group->id.route_index = new_route->index;
        groups_add_to_map(g, group);
    }
}

int groups_regroup(struct groups *g, const struct route *root, struct alert *a,
                   struct group_wanted wanted, struct now now, struct arena *scratch)
{
    struct labels labels = alert_labels(a, scratch);
    struct route_list routes = route_match(root, labels, scratch);

    for (struct group_alert *m = a->groups, *next; m != NULL; m = next) {
        struct group *group = m->group;
        bool matches = false;

        next = m->next;
        for (size_t i = 0; i < routes.n && !matches; i++)
            matches = g->owner_of[routes.v[i]->index] == group->route;
        if (matches)
            continue;
        groups_alert_remove(g, m);
        if (group->n == 0 && !group->flushing)
            groups_free_group(g, group);
    }
    return groups_insert_all(g, routes, a, labels, wanted, now, scratch);
}
