#include "common/core/schema/schema_walk.h"

#include <string.h>

struct walk {
    const char *except;
    config_text_fn fn;
    void *arg;
};

static void each_of(const struct walk *w, const struct config_section *s, const void *config);

static void text(const struct walk *w, const struct config_field *f, struct str s)
{
    if (s.n > 0)
        w->fn(f, s, w->arg);
}

static void texts(const struct walk *w, const struct config_field *f, const struct str_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        text(w, f, l->v[i]);
}

static void section(const struct walk *w, const struct config_field *f, const void *config)
{
    if (config != NULL && (w->except == NULL || strcmp(w->except, f->section->name) != 0))
        each_of(w, f->section, config);
}

static void sections(const struct walk *w, const struct config_field *f, const void *v, size_t n)
{
    for (size_t i = 0; i < n; i++)
        section(w, f, (const char *)v + i * f->section->size);
}

static void pairs(const struct walk *w, const struct config_field *f, const struct labels *l)
{
    LABELS_EACH (l, it)
        text(w, f, it->value);
}

static void lists(const struct walk *w, const struct config_field *f, const struct config_map *m)
{
    const struct str_list *v = m->v;

    for (size_t i = 0; i < m->n; i++)
        texts(w, f, &v[i]);
}

static void value(const struct walk *w, const struct config_field *f, const void *at)
{
    switch (f->kind) {
    case CONFIG_STR ... CONFIG_PATH:
        text(w, f, *(const struct str *)at);
        break;
    case CONFIG_STR_LIST ... CONFIG_PATH_LIST:
        texts(w, f, at);
        break;
    case CONFIG_MAP:
        pairs(w, f, at);
        break;
    case CONFIG_SECRETS_MAP:
        lists(w, f, at);
        break;
    case CONFIG_SECTION:
        section(w, f, at);
        break;
    case CONFIG_SECTION_REF:
        section(w, f, *(const void *const *)at);
        break;
    case CONFIG_SECTIONS:
        sections(w, f, ((const struct config_list *)at)->v, ((const struct config_list *)at)->n);
        break;
    case CONFIG_SECTION_MAP:
        sections(w, f, ((const struct config_map *)at)->v, ((const struct config_map *)at)->n);
        break;
    default: /* The remaining kinds contain no strings or have an unknown layout. */
        break;
    }
}

static void each_of(const struct walk *w, const struct config_section *s, const void *config)
{
    for (size_t i = 0; i < s->fields_n; i++)
        value(w, &s->fields[i], (const char *)config + s->fields[i].offset);
}

void config_each_text(const struct config_section *section, const void *config, const char *except,
                      config_text_fn fn, void *arg)
{
    struct walk w = {.except = except, .fn = fn, .arg = arg};

    each_of(&w, section, config);
}
