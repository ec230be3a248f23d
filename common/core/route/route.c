#include "common/core/route/route.h"

#include "common/core/route/route_index.h"

/* Frees the regexes of a route and its descendants. The recursion is limited by ROUTE_DEPTH_MAX. */
static void clear_subtree(const struct route *r)
{
    struct matchers m = r->matchers;

    /* Clear the index first because it borrows the children's matchers. */
    route_index_clear(r->child_lookup);
    matchers_clear(&m);
    for (size_t i = 0; i < r->children_n; i++)
        clear_subtree(r->children[i]);
}

void route_clear(struct route *root)
{
    if (root != NULL)
        clear_subtree(root);
}

struct match_list {
    const struct route **v;
    size_t n, cap;
    struct arena *arena;
};

static void add_match(struct match_list *f, const struct route *r)
{
    if (f->n == f->cap) {
        size_t cap = f->cap != 0 ? 2 * f->cap : 4;
        const struct route **v = ARENA_ARRAY(f->arena, const struct route *, cap);

        if (f->n != 0)
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): the elements are pointers */
            memcpy(v, f->v, f->n * sizeof(*v));
        f->v = v;
        f->cap = cap;
    }
    f->v[f->n++] = r;
}

static bool match(const struct route *r, struct labels labels, struct match_list *f);

/* Matches one child route. Returns true if its remaining siblings must be skipped. */
static bool match_child(const struct route *child, struct labels labels, struct match_list *f)
{
    return match(child, labels, f) && !child->continue_matching;
}

static void match_children(const struct route *r, struct labels labels, struct match_list *f)
{
    struct route_walk w;
    size_t i;

    if (r->child_lookup == NULL) {
        for (i = 0; i < r->children_n; i++) {
            if (match_child(r->children[i], labels, f))
                return;
        }
        return;
    }
    route_walk_begin(&w, r->child_lookup, labels, f->arena);
    while ((i = route_walk_next(&w)) != ROUTE_WALK_END) {
        if (match_child(r->children[i], labels, f))
            return;
    }
}

static bool match(const struct route *r, struct labels labels, struct match_list *f)
{
    size_t before = f->n;

    if (!matchers_match(&r->matchers, labels))
        return false;
    match_children(r, labels, f);
    if (f->n == before)
        add_match(f, r);
    return true;
}

struct route_list route_match(const struct route *root, struct labels labels, struct arena *a)
{
    struct match_list f = {.arena = a};

    (void)match(root, labels, &f); /* The root has no matchers, so it always matches. */
    return (struct route_list){.v = f.v, .n = f.n};
}

struct labels route_group_labels(const struct route *r, struct labels labels, struct arena *a)
{
    bool alarm = str_starts(labels_get(labels, STR("alertname")), STR(ROUTE_ALARM_PREFIX));

    if (r->group_by_all)
        return labels;

    struct label *v = ARENA_ARRAY(a, struct label, r->group_by_n + 1);
    size_t n = 0, k = 0;

    for (size_t i = 0; i < labels.n; i++) {
        /* Walk the labels and group_by together, since both are sorted. */
        struct str name = labels.v[i].name;

        while (k < r->group_by_n && str_cmp(r->group_by[k], name) < 0)
            k++;
        if ((k < r->group_by_n && str_eq(r->group_by[k], name)) ||
            (alarm && str_eq_c(name, "node")))
            v[n++] = labels.v[i];
    }
    return (struct labels){.v = v, .n = n};
}

void route_add_group_key(struct buf *b, const struct route *r, struct labels group_labels)
{
    buf_add_str(b, r->key);
    buf_add_char(b, ':');
    labels_add_text(b, group_labels);
}

bool route_repeats_key(const struct route *r)
{
    for (; r->parent != NULL; r = r->parent) {
        for (size_t i = 0; i < r->child_index; i++) {
            if (str_eq(r->parent->children[i]->key, r->key))
                return true;
        }
    }
    return false;
}

void route_mark_receivers(const struct route *r, bool *used)
{
    used[r->receiver->index] = true;
    for (size_t i = 0; i < r->children_n; i++)
        route_mark_receivers(r->children[i], used);
}
