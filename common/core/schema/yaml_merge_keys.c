#include "common/core/schema/yaml_merge_keys.h"

static void add_items(struct config_loader *l, struct yaml_node *to, const struct yaml_node *from)
{
    for (size_t i = 0; i < from->n; i++) {
        if (to->kind == YAML_MAP) {
            if (yaml_find(to, from->keys[i].p) != NULL) {
                config_error(l, from->key_lines[i],
                             "key \"" STR_FMT "\" already set in map by a YAML merge key (<<)",
                             STR_ARG(str_sub(from->keys[i], 0, 128)));
                continue;
            }
            to->keys[to->n] = from->keys[i];
            to->key_lines[to->n] = from->key_lines[i];
        }
        to->items[to->n++] = from->items[i];
    }
}

const struct yaml_node *config_apply_merge_keys(struct config_loader *l,
                                                const struct yaml_node *map, const char *key,
                                                const struct yaml_node *value)
{
    const struct yaml_node *older = map->replaced;
    size_t first = 0, n = value->n;
    struct yaml_node *all;

    if (older == NULL || (value->kind != YAML_LIST && value->kind != YAML_MAP))
        return value;
    for (size_t i = 0; i < older->n; i++) {
        if (!str_eq_c(older->keys[i], key))
            continue;
        if (older->items[i]->kind == value->kind) {
            n += older->items[i]->n;
        } else {
            first = i + 1;
            n = value->n;
        }
    }
    all = ARENA_NEW(l->arena, struct yaml_node);
    *all = (struct yaml_node){.kind = value->kind, .line = value->line, .text = STR_EMPTY};
    all->items = ARENA_ARRAY(l->arena, struct yaml_node *, n);
    if (all->kind == YAML_MAP) {
        all->keys = ARENA_ARRAY(l->arena, struct str, n);
        all->key_lines = ARENA_ARRAY(l->arena, int, n);
    }
    for (size_t i = first; i < older->n; i++) {
        if (str_eq_c(older->keys[i], key))
            add_items(l, all, older->items[i]);
    }
    add_items(l, all, value);
    return all;
}
