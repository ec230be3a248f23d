#include "common/core/schema/schema_string_visitor.h"

#include <string.h>

struct walk {
    const char *except;
    config_text_fn fn;
    void *arg;
};

static void visit_fields(const struct walk *w, const struct config_section *s, const void *config);

static void visit_string(const struct walk *w, const struct config_field *f, struct str s)
{
    if (s.n > 0)
        w->fn(f, s, w->arg);
}

static void visit_string_list(const struct walk *w, const struct config_field *f,
                              const struct str_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        visit_string(w, f, l->v[i]);
}

static void visit_section(const struct walk *w, const struct config_field *f, const void *config)
{
    if (config != NULL && (w->except == NULL || strcmp(w->except, f->section->name) != 0))
        visit_fields(w, f->section, config);
}

static void visit_sections(const struct walk *w, const struct config_field *f, const void *v,
                           size_t n)
{
    for (size_t i = 0; i < n; i++)
        visit_section(w, f, (const char *)v + i * f->section->size);
}

static void visit_value(const struct walk *w, const struct config_field *f, const void *at)
{
    const struct config_list *list = at;
    const struct config_map *map = at;

    switch (f->kind) {
    case CONFIG_STR ... CONFIG_PATH:
        visit_string(w, f, *(const struct str *)at);
        break;
    case CONFIG_STR_LIST ... CONFIG_PATH_LIST:
        visit_string_list(w, f, at);
        break;
    case CONFIG_MAP:
        LABELS_EACH ((const struct labels *)at, it)
            visit_string(w, f, it->value);
        break;
    case CONFIG_SECRETS_MAP:
        for (size_t i = 0; i < map->n; i++)
            visit_string_list(w, f, (const struct str_list *)map->v + i);
        break;
    case CONFIG_SECTION:
        visit_section(w, f, at);
        break;
    case CONFIG_SECTION_REF:
        visit_section(w, f, *(const void *const *)at);
        break;
    case CONFIG_SECTIONS:
        visit_sections(w, f, list->v, list->n);
        break;
    case CONFIG_SECTION_MAP:
        visit_sections(w, f, map->v, map->n);
        break;
    default: /* The remaining kinds contain no strings or have an unknown layout. */
        break;
    }
}

static void visit_fields(const struct walk *w, const struct config_section *s, const void *config)
{
    for (size_t i = 0; i < s->fields_n; i++)
        visit_value(w, &s->fields[i], (const char *)config + s->fields[i].offset);
}

void config_each_text(const struct config_section *section, const void *config, const char *except,
                      config_text_fn fn, void *arg)
{
    struct walk w = {.except = except, .fn = fn, .arg = arg};

    visit_fields(&w, section, config);
}
