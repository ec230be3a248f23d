#include "global/core/api/edits/keep_shift.h"

#include "global/core/config/edit_overlay/substitution.h"
#include "global/core/config/local_time.h"

/* Returns the first entry that lists one of the people, or NULL. */
static const struct layer_entry *entry_with(const struct schedule_layer *l,
                                            const struct people_set *people)
{
    for (const struct layer_entry *e = l->entries; e < l->entries + l->entries_n; e++) {
        for (size_t i = 0; i < e->n; i++) {
            if (people_set_has(people, e->people[i]))
                return e;
        }
    }
    return NULL;
}

static struct people_set people_of(const struct layer_entry *e)
{
    struct people_set ret = {.n = 0};

    for (size_t i = 0; e != NULL && i < e->n; i++)
        people_set_add(&ret, e->people[i]);
    return ret;
}

static struct people_set unlisted_in(const struct schedule_layer *l,
                                     const struct people_set *people)
{
    struct people_set ret = {.n = 0};

    for (size_t i = 0; i < people->n; i++) {
        if (entry_with(l, &(struct people_set){.v = {people->v[i]}, .n = 1}) == NULL)
            people_set_add(&ret, people->v[i]);
    }
    return ret;
}

/* Returns the new position of the first remaining entry that followed the old entry `current`. */
static size_t successor_of(const struct layer_change *c, size_t current)
{
    for (size_t i = 1; i < c->old->entries_n; i++) {
        struct people_set next = people_of(&c->old->entries[(current + i) % c->old->entries_n]);
        const struct layer_entry *e = entry_with(c->new, &next);

        if (e != NULL)
            return e->index;
    }
    return 0;
}

static bool is_same_entry(const struct layer_entry *a, const struct layer_entry *b)
{
    struct people_set x = people_of(a), y = people_of(b);

    return people_set_equal(&x, &y);
}

size_t entry_following(const struct schedule_layer *old, const struct layer_entry *last,
                       const struct schedule_layer *new)
{
    const struct layer_entry *listed = &old->entries[last->index], *shared;
    struct people_set people = people_of(last);
    size_t repeats = 0; /* The same entry can be listed several times. */

    for (size_t i = 0; i < last->index; i++)
        repeats += is_same_entry(&old->entries[i], listed);
    for (size_t i = 0, seen = 0; i < new->entries_n; i++) {
        if (is_same_entry(&new->entries[i], listed) && seen++ == repeats)
            return (i + 1) % new->entries_n;
    }
    shared = entry_with(new, &people);
    if (shared != NULL)
        return shared->index + 1 < new->entries_n ? shared->index + 1 : 0;
    return successor_of(&(struct layer_change){.old = old, .new = new}, last->index);
}

static void insert(struct yaml_node *list, size_t at, struct yaml_node *item, struct arena *a)
{
    struct yaml_node **items = ARENA_ARRAY(a, struct yaml_node *, list->n + 1);

    for (size_t i = 0; i < list->n; i++)
        items[i + (i >= at)] = list->items[i];
    items[at] = item;
    list->items = items;
    list->n++;
}

static void add_names(struct yaml_node *list, const struct people_set *people, struct arena *a)
{
    for (size_t i = 0; i < people->n; i++)
        insert(list, list->n, node_new(YAML_SCALAR, arena_str(a, people->v[i]->user.name), a), a);
}

/* A date that the author has set takes precedence. */
static void set_dates(const struct layer_change *c, const char *key,
                      const struct people_set *people, int64_t local_ms)
{
    for (size_t i = 0; i < people->n; i++) {
        const char *name = arena_str(c->arena, people->v[i]->user.name).p;

        if (yaml_find(c->written, key) == NULL)
            node_set(c->written, key, node_new(YAML_MAP, STR_EMPTY, c->arena), c->arena);
        if (yaml_find(yaml_find(c->written, key), name) == NULL)
            node_set_text(unconst(yaml_find(c->written, key)), name,
                          local_time_format(local_ms, c->arena), c->arena);
    }
}

struct people_set keep_shift_members(const struct layer_change *c)
{
    struct turn was = rotation_turn(c->old, c->zone, c->now_wall_ms, c->zones);
    int64_t handoff_ms = rotation_turn(c->new, c->zone, c->now_wall_ms, c->zones).until_local_ms;
    const struct layer_entry *shared = entry_with(c->new, &was.people);
    struct people_set partners = people_of(shared), joining = unlisted_in(c->old, &partners);
    struct people_set leaving = unlisted_in(c->new, &was.people);
    struct yaml_node *users = unconst(yaml_find(c->written, "users"));
    struct yaml_node *entry = node_new(YAML_LIST, STR_EMPTY, c->arena);

    if (handoff_ms == 0 || !rotation_keeps_handoffs(c->old, c->new))
        return (struct people_set){.n = 0};
    set_dates(c, "joins", &joining, handoff_ms);
    set_dates(c, "leaves", &leaving, handoff_ms);
    if (leaving.n == 0)
        return leaving;
    add_names(entry, &partners, c->arena);
    add_names(entry, &leaving, c->arena);
    if (shared != NULL)
        users->items[shared->index] = entry;
    else
        insert(users, successor_of(c, (size_t)was.entry), entry->n == 1 ? entry->items[0] : entry,
               c->arena);
    return leaving;
}

struct str keep_shift_start(const struct layer_change *c, int64_t budget)
{
    struct start_search search = {c->zone, c->now_wall_ms, c->zones, .only_earlier = true,
                                  .budget = budget};
    struct str start;
    int64_t local_ms;

    if (!rotation_find_start(c->old, c->new, search, &local_ms))
        return STR_EMPTY;
    start = local_time_format(local_ms, c->arena);
    node_set_text(c->written, "start", start, c->arena);
    return start;
}
