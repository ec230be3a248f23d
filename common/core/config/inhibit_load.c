#include "common/core/config/inhibit_load.h"

#include "common/core/schema/schema_to_yaml.h"

static void parse_equal(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str_list *list = ret;

    *list = config_str_list(l, n, "equal");
    for (size_t i = 0; i < list->n; i++) {
        if (!config_label_name_valid(l, list->v[i]))
            config_error(l, n->items[i]->line, "invalid label name \"" STR_FMT "\" in equal list",
                         STR_ARG(str_sub(list->v[i], 0, 128)));
    }
}

static bool shown_equal(const void *value)
{
    return ((const struct str_list *)value)->n > 0;
}

static void write_equal(struct buf *b, unsigned indent, const void *value)
{
    config_write_items(b, indent, *(const struct str_list *)value);
}

#define KEYS_OF struct inhibit_written
static const struct config_field fields[] = {
    KEY(name, STR, "Name that identifies the rule in recorded events."),
    MATCHERS_KEYS(source_, source,
                  "Matchers that select the source alerts, which inhibit other alerts while they "
                  "are firing. A source alert must satisfy all of the matchers."),
    MATCHERS_KEYS(target_, target,
                  "Matchers that select the target alerts, which are inhibited. A target alert "
                  "must satisfy all of the matchers."),
    KEY(equal, CUSTOM,
        "Labels that must have the same value in the source and target alerts. A label that is "
        "missing from both alerts counts as equal.",
        .type = "list of strings", .parse = parse_equal, .shown = shown_equal,
        .write = write_equal),
};

const struct config_section inhibit_section = {"inhibit rule", KEYS(fields)};

void inhibit_load(struct config_loader *l, const struct yaml_node *node, struct inhibit_rules *ret)
{
    struct inhibit_rule *v;
    struct inhibit_written *written;
    int *lines;

    *ret = (struct inhibit_rules){0};
    if (!config_is_list(l, node, "inhibit_rules"))
        return;
    if (node->n > INHIBIT_RULES_MAX) {
        config_error(l, node->line, "inhibit_rules has too many entries (maximum %d)",
                     INHIBIT_RULES_MAX);
        return;
    }
    v = ARENA_ARRAY(l->arena, struct inhibit_rule, node->n);
    written = ARENA_ARRAY(l->arena, struct inhibit_written, node->n);
    lines = ARENA_ARRAY(l->arena, int, node->n);
    for (size_t i = 0; i < node->n; i++) {
        const struct yaml_node *item = node->items[i];
        struct inhibit_written *w = &written[i];

        lines[i] = item->line;
        config_load(l, item, &inhibit_section, w);
        v[i] = (struct inhibit_rule){.name = w->name,
                                     .source = w->source.all,
                                     .target = w->target.all,
                                     .equal = w->equal.v,
                                     .equal_n = w->equal.n,
                                     .never = item->kind == YAML_NULL};
        w->source.all = w->target.all = (struct matchers){0};
        if (v[i].never)
            config_note(l, item->line, "this inhibit rule is empty and has no effect");
    }
    *ret = (struct inhibit_rules){.v = v, .written = written, .lines = lines, .n = node->n};
}

void inhibit_rules_clear(struct inhibit_rules *rules)
{
    for (size_t i = 0; i < rules->n; i++) {
        matchers_clear(&rules->v[i].source);
        matchers_clear(&rules->v[i].target);
    }
    rules->n = 0;
}
