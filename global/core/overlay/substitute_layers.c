/* Applies an edit of a schedule's layers, together with the `leaves` dates in its file.
 *
 * Layers have no names. A date therefore applies to the edited layer in the same position, and to
 * all edited layers if the user leaves every layer that lists them in the file. */
#include "global/core/config/local_time.h"
#include "global/core/config/written_value.h"
#include "global/core/overlay/substitution.h"

/* Returns whether `users`, or one of its entries, contains the name. */
static bool lists(const struct yaml_node *users, struct str name)
{
    for (size_t i = 0; i < node_length(users); i++) {
        if (lists(users->items[i], name))
            return true;
    }
    return users != NULL && users->kind == YAML_SCALAR && str_eq(users->text, name);
}

static int64_t time_of(struct str text)
{
    int64_t local_ms;

    return local_time_parse(text, &local_ms) ? local_ms : TIME_NEVER;
}

static struct str date_of(const struct yaml_node *layer, const char *key, struct str user)
{
    return node_text(yaml_find(layer, key), user.p);
}

static void set_date(struct yaml_node *layer, const char *key, struct str user, struct str date,
                     struct arena *a)
{
    if (yaml_find(layer, key) == NULL)
        node_set(layer, key, node_new(YAML_MAP, STR_EMPTY, a), a);
    node_set_text(unconst(yaml_find(layer, key)), user.p, date, a);
}

/* Returns the file's layer whose dates for the user apply to the edited layer `at`, or NULL. A
 * layer without a date counts as the one that the user leaves last. */
static const struct yaml_node *deciding_layer(const struct yaml_node *file, size_t at,
                                              struct str user)
{
    const struct yaml_node *last = NULL;

    for (size_t i = 0; i < node_length(file); i++) {
        const struct yaml_node *layer = file->items[i];

        if (!lists(yaml_find(layer, "users"), user))
            continue;
        if (i == at)
            return layer;
        if (last == NULL ||
            time_of(date_of(layer, "leaves", user)) > time_of(date_of(last, "leaves", user)))
            last = layer;
    }
    return last;
}

static void copy_leave(struct yaml_node *layer, const struct yaml_node *from, struct str user,
                       struct arena *a)
{
    struct str leaves = date_of(from, "leaves", user), joins = date_of(from, "joins", user);

    if (time_of(leaves) >= time_of(date_of(layer, "leaves", user)))
        return;
    /* Users leave at a handoff, so a layer without handoffs gets one at that time of day. */
    if (yaml_find(layer, "start") == NULL) {
        node_set_text(layer, "start",
                      arena_fmt(a, "2000-01-01" STR_FMT,
                                STR_ARG(str_sub(leaves, strlen("2000-01-01"), leaves.n))),
                      a);
        node_set_text(layer, "every", STR("1d"), a);
    }
    set_date(layer, "leaves", user, leaves, a);
    if (joins.n > 0 && time_of(joins) > time_of(leaves))
        set_date(layer, "joins", user, joins, a); /* The user is only taking a break. */
    else if (time_of(date_of(layer, "joins", user)) >= time_of(leaves))
        node_set(unconst(yaml_find(layer, "joins")), user.p, NULL, a);
}

static void copy_leaves_of(struct substitution *s, const struct yaml_node *file, size_t at,
                           const struct yaml_node *users)
{
    for (size_t i = 0; i < node_length(users); i++)
        copy_leaves_of(s, file, at, users->items[i]);
    if (users != NULL && users->kind == YAML_SCALAR)
        copy_leave(s->value->items[at], deciding_layer(file, at, users->text), users->text,
                   s->scratch);
}

static void copy_leaves(struct substitution *s, const struct schedule *in_file)
{
    const struct json_view *written;
    const struct yaml_node *file;
    size_t dates = 0;

    for (size_t i = 0; i < in_file->layers_n; i++)
        dates += in_file->layers[i].leaves.n;
    if (dates == 0 || json_view_parse(in_file->written_layers, s->scratch, &written, NULL) < 0)
        return;
    file = written_value_yaml(written, 0, s->scratch);
    for (size_t i = 0; i < node_length(s->value); i++)
        copy_leaves_of(s, file, i, yaml_find(s->value->items[i], "users"));
}

static bool has_user(const struct schedule *s)
{
    for (size_t i = 0; i < s->layers_n; i++) {
        for (size_t k = 0; k < s->layers[i].people_n; k++) {
            if (!s->layers[i].people[k]->is_missing)
                return true;
        }
    }
    return false;
}

void substitute_layers(struct substitution *s)
{
    struct schedule *target =
        unconst(global_config_find_schedule(s->config, s->applied->edit.key.name));
    struct schedule *loaded = ARENA_NEW(s->scratch, struct schedule);
    struct yaml_node *schedule = node_new(YAML_MAP, STR_EMPTY, s->scratch);

    copy_leaves(s, target);
    node_set_text(schedule, "name", target->name, s->scratch);
    node_set_text(schedule, "time_zone", target->time_zone, s->scratch);
    node_set(schedule, "layers", s->value, s->scratch);
    config_load(&s->l.base, schedule, &schedule_section, loaded);
    s->l.c->schedules = loaded;
    s->l.c->schedules_n = 1;
    if (!substitution_check_people(s))
        return;
    if (!has_user(loaded)) {
        config_error(&s->l.base, 0, "the schedule must have at least one user");
        return;
    }
    target->layers = loaded->layers;
    target->layers_n = loaded->layers_n;
    target->written_layers = substitution_json(s);
}
