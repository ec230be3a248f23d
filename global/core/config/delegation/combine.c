/* Combines the loaded parts into the one configuration that the engine uses. */
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/route/route.h"
#include "common/core/route/route_index.h"
#include "global/core/config/delegation/tree_internal.h"
#include "global/core/config/permissions.h"
#include "global/core/config/roster_scope.h"

#include <assert.h>

/* Compares pointers to structs whose first member is their name. */
static int by_name(const void *a, const void *b)
{
    return str_cmp(**(const struct str *const *)a, **(const struct str *const *)b);
}

static void *sorted_index(const void *items, size_t n, size_t size, struct arena *a)
{
    const void **v = ARENA_ARRAY(a, const void *, n + 1);

    for (size_t i = 0; i < n; i++)
        v[i] = (const char *)items + i * size;
    qsort(v, n, sizeof(*v), by_name);
    return v;
}

static void adopt_pools(struct global_config *c, const struct tree *t)
{
    struct policy *policies = (void *)t->pools[COUNTED_POLICIES];
    struct team *teams = (void *)t->pools[COUNTED_TEAMS];

    c->users = (void *)t->pools[COUNTED_USERS];
    c->users_n = t->allocated[COUNTED_USERS];
    c->users_by_name = sorted_index(c->users, c->users_n, sizeof(*c->users), c->arena);
    c->schedules = (void *)t->pools[COUNTED_SCHEDULES];
    c->schedules_n = t->allocated[COUNTED_SCHEDULES];
    c->schedules_by_name =
        sorted_index(c->schedules, c->schedules_n, sizeof(*c->schedules), c->arena);
    c->policies = policies;
    c->policies_n = t->allocated[COUNTED_POLICIES];
    for (size_t i = 0; i < c->policies_n; i++)
        policies[i].index = i;
    c->teams = teams;
    c->teams_n = t->allocated[COUNTED_TEAMS];
    c->teams_by_name = sorted_index(teams, c->teams_n, sizeof(*teams), c->arena);
    for (size_t i = 0; i < c->teams_n; i++)
        teams[i].index = i;
}

/* The recursion is limited by TEAM_DEPTH_MAX. */
static size_t rank_teams(const struct global_config *part, const struct team **to, size_t rank)
{
    for (size_t i = 0; i < part->teams_n; i++) {
        struct team *t = unconst(part->deepest_first[i]);

        if (t->file != t->declared_in && t->file->part != NULL)
            rank = rank_teams(t->file->part, to, rank);
        t->rank = rank;
        to[rank++] = t;
    }
    return rank;
}

/* Finding an alert's owner is the same problem as finding the first matching child of a route. */
static void index_owners(struct global_config *c)
{
    struct route *routes = ARENA_ARRAY(c->arena, struct route, c->teams_n);
    const struct route **children = ARENA_ARRAY(c->arena, const struct route *, c->teams_n);

    for (size_t i = 0; i < c->teams_n; i++) {
        routes[i].matchers = c->deepest_first[i]->owns;
        children[i] = &routes[i];
    }
    c->owner_index = route_index_new(children, c->teams_n, c->arena);
}

struct lists {
    struct receiver *receivers;
    const struct receiver **receivers_by_name;
    struct global_inhibit_rule *inhibitions;
};

static void append_lists(struct global_config *c, const struct lists *to,
                         const struct global_config *part)
{
    for (size_t i = 0; i < part->receivers.n; i++) {
        to->receivers[c->receivers.n] = part->receivers.v[i];
        to->receivers_by_name[c->receivers.n++] = &part->receivers.v[i];
    }
    for (size_t i = 0; i < part->heartbeats.n; i++)
        c->heartbeats.v[c->heartbeats.n++] = part->heartbeats.v[i];
    for (size_t i = 0; i < part->inhibitions_n; i++)
        to->inhibitions[c->inhibitions_n++] = part->inhibitions[i];
}

static void combine_lists(struct global_config *c, const struct tree *t)
{
    static_assert(offsetof(struct receiver, name) == 0, "the name must be the first member");
    size_t receivers_n = t->totals[COUNTED_RECEIVERS];
    const struct lists to = {
        .receivers = ARENA_ARRAY(c->arena, struct receiver, receivers_n),
        .receivers_by_name = ARENA_ARRAY(c->arena, const struct receiver *, receivers_n + 1),
        .inhibitions =
            ARENA_ARRAY(c->arena, struct global_inhibit_rule, t->totals[COUNTED_INHIBITIONS])};

    c->receivers = (struct receivers){.v = to.receivers, .by_name = to.receivers_by_name};
    c->heartbeats = (struct monitor_rules){
        .v = ARENA_ARRAY(c->arena, struct monitor_rule, t->totals[COUNTED_HEARTBEATS])};
    c->inhibitions = to.inhibitions;
    c->inhibitions_n = 0;
    append_lists(c, &to, t->root);
    VEC_EACH (&t->files, struct config_file *, f) {
        if ((*f)->part != NULL)
            append_lists(c, &to, (*f)->part);
    }
    qsort(to.receivers_by_name, receivers_n, sizeof(void *), by_name);
}

static void adopt_files(struct global_config *c, struct tree *t)
{
    struct config_file **files = ARENA_ARRAY(c->arena, struct config_file *, t->files.n);

    c->files = files;
    VEC_EACH (&t->files, struct config_file *, it) {
        struct config_file *f = files[c->files_n++] = *it;

        if (f->team == NULL)
            f->team = c->root;
        if (f->has_only_users && f->parent != NULL)
            f->state = f->parent->state;
        c->hash = hash_mix(c->hash, f->hash);
        if (f->part != NULL && !f->has_only_users)
            c->ownership_hash = hash_mix(c->ownership_hash, global_config_hash_owners(f->part));
    }
    VEC_CLEAR(&t->files);
}

struct global_config *tree_combine(struct tree *t, struct error_list *root_warnings)
{
    struct global_config *c = ARENA_NEW(t->arena, struct global_config);
    const struct team **ranked =
        ARENA_ARRAY(t->arena, const struct team *, t->allocated[COUNTED_TEAMS]);

    *c = *t->root;
    c->arena = t->arena;
    c->root_part = t->root;
    HASH_CLEAR(hh, t->names);
    adopt_pools(c, t);
    combine_lists(c, t);
    (void)rank_teams(t->root, ranked, 0);
    c->deepest_first = ranked;
    if (c->teams_n >= ROUTE_INDEX_CHILDREN_MIN)
        index_owners(c);
    permissions_index(c, t->root->logins_n == 0 ? root_warnings : NULL);
    permissions_check_names(c, root_warnings);
    rosters_check_names(c, root_warnings);
    /* This includes the members of the delegated teams, which no part lists. */
    c->ownership_hash = global_config_hash_owners(c);
    adopt_files(c, t);
    return c;
}
