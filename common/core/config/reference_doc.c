#include "common/core/config/reference_doc.h"

#include "common/core/config/am_config.h"
#include "common/core/integrations/integration.h"
#include "common/core/integrations/services/registry.h"

#include <stdio.h>

#define SECTIONS_MAX 64
#define TABLE_HEAD "| key | type | default | meaning |\n|---|---|---|---|\n"

struct page {
    struct buf *b;
    /* Nested sections to document, in the order they were first referenced. */
    const struct config_section *sections[SECTIONS_MAX];
    size_t sections_n;
};

static void add_cell(struct buf *b, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '|')
            buf_add_char(b, '\\');
        buf_add_char(b, *text);
    }
}

static void queue_section(struct page *p, const struct config_section *s)
{
    for (size_t i = 0; i < p->sections_n; i++) {
        if (p->sections[i] == s)
            return;
    }
    if (p->sections_n < SECTIONS_MAX && s->fields_n > 0)
        p->sections[p->sections_n++] = s;
}

static void add_type(struct page *p, const struct config_field *f)
{
    const char *name = f->section != NULL ? f->section->name : NULL;

    switch (f->kind) {
    case CONFIG_SECTION:
    case CONFIG_SECTION_REF:
        buf_add_fmt(p->b, "[%s](#%s)", name, name);
        break;
    case CONFIG_SECTIONS:
        buf_add_fmt(p->b, "list of %s", name);
        break;
    case CONFIG_SECTION_MAP:
        buf_add_fmt(p->b, "map of %s", name);
        break;
    case CONFIG_WORD:
        for (size_t i = 0; i < ARRAY_SIZE(f->words) && f->words[i] != NULL; i++)
            buf_add_fmt(p->b, "%s`%s`", i > 0 ? " or " : "", f->words[i]);
        break;
    default:
        if (f->type != NULL)
            add_cell(p->b, f->type);
        else
            add_cell(p->b,
                     config_kind_text(f->kind) != NULL ? config_kind_text(f->kind) : "see there");
    }
    if (f->rendering == CONFIG_AS_TEXT)
        buf_add_str(p->b, STR(", template"));
    else if (f->rendering == CONFIG_AS_HTML)
        buf_add_str(p->b, STR(", HTML template"));
    else if (f->rendering == CONFIG_DEEP)
        buf_add_str(p->b, STR(", templates in it"));
    if (f->section != NULL)
        queue_section(p, f->section);
}

static void add_default(struct buf *b, const struct config_field *f)
{
    if (f->required)
        buf_add_str(b, STR("required"));
    else if (f->global != NULL)
        buf_add_fmt(b, "`global.%s`", f->global);
    else if (f->fallback != NULL)
        buf_add_char(b, '`'), add_cell(b, f->fallback), buf_add_char(b, '`');
    if (f->global_with != NULL)
        buf_add_fmt(b, ", without `%s`", f->global_with);
}

static void end_row(struct buf *b, const struct config_field *f)
{
    buf_add_str(b, STR(" | "));
    add_default(b, f);
    buf_add_str(b, STR(" | "));
    add_cell(b, f->doc != NULL ? f->doc : "");
    buf_add_str(b, STR(" |\n"));
}

static void add_table(struct page *p, const struct config_section *s)
{
    buf_add_str(p->b, STR(TABLE_HEAD));
    for (size_t i = 0; i < s->fields_n; i++) {
        buf_add_fmt(p->b, "| `%s` | ", s->fields[i].name);
        add_type(p, &s->fields[i]);
        end_row(p->b, &s->fields[i]);
    }
    buf_add_char(p->b, '\n');
}

/* Adds a table row for each key, followed by the keys nested in it as dotted paths, such as
 * `uplink`, `uplink.tls` and `uplink.tls.cert_file`. */
static void add_nested_keys(struct page *p, const struct config_section *s, const char *path)
{
    for (size_t i = 0; i < s->fields_n; i++) {
        const struct config_field *f = &s->fields[i];
        char below[128];

        if (f->kind == CONFIG_UNSUPPORTED)
            continue;
        buf_add_fmt(p->b, "| `%s%s` | ", path, f->name);
        if (f->kind == CONFIG_DURATION)
            buf_add_str(p->b, STR("duration"));
        else if (f->section == NULL || f->type != NULL)
            add_type(p, f);
        else
            buf_add_str(p->b, f->kind == CONFIG_SECTIONS ? STR("list") : STR("map"));
        if (f->max > 0 && f->kind != CONFIG_SIZE)
            buf_add_str(p->b, STR(", ")), config_add_bounds(p->b, f);
        end_row(p->b, f);
        if (f->section == NULL)
            continue;
        (void)snprintf(below, sizeof(below), "%s%s.", path, f->name);
        add_nested_keys(p, f->section, below);
    }
}

static void add_receivers(struct page *p)
{
    size_t n;
    const struct integration *const *kinds = integrations_as_written(&n);

    buf_add_str(p->b,
                STR("## receivers\n\nA list; each has\n\n" TABLE_HEAD
                    "| `name` | text | | Required, unique. |\n"
                    "| `labels` | map of texts | | Of the receiver; `name` is always one. |\n"));
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(p->b, "| `%s` | list of [%s](#%s) | | %s|\n", kinds[i]->section.name,
                    kinds[i]->name, kinds[i]->section.name,
                    kinds[i]->is_extension ? "Not in Alertmanager's file. " : "");
    buf_add_char(p->b, '\n');
    for (size_t i = 0; i < n; i++) {
        buf_add_fmt(p->b, "## %s\n\n", kinds[i]->section.name);
        add_table(p, &kinds[i]->section);
    }
}

static void add_blocks(struct page *p)
{
    buf_add_str(p->b, STR("## global\n\n"));
    add_table(p, &am_global_section);
    buf_add_str(p->b, STR("## route\n\n"));
    add_table(p, &route_section);
    buf_add_str(p->b, STR("## inhibit_rules\n\nA list; each has\n\n"));
    add_table(p, &inhibit_section);
    buf_add_str(
        p->b,
        STR("## time_intervals\n\nA list of `{name, time_intervals}`, and each of the latter is a "
            "list; all that an entry says must hold, and one entry of the list. It has\n\n"));
    add_table(p, &interval_section);
}

void config_reference_add(struct buf *b, const struct config_section *federation,
                          const struct config_section *global)
{
    struct page p = {.b = b};

    buf_add_str(b, STR("# Configuration reference\n\n"
                       "Every key of the edge's `alertmanager.yml`; `global` and `receivers` are "
                       "those of `global.yml`, too. Then those of [the federation "
                       "file](#the-federation-file) and of [global.yml](#globalyml). "
                       "Written by `tocsinctl config-reference` from the tables that read the "
                       "files: do not edit. "
                       "How things behave: [configuration.md](configuration.md).\n\n"));
    add_table(&p, &am_config_section);
    add_blocks(&p);
    add_receivers(&p);
    for (size_t i = 0; i < p.sections_n; i++) {
        /* add_table may append more sections during this loop. */
        buf_add_fmt(b, "## %s\n\n", p.sections[i]->name);
        add_table(&p, p.sections[i]);
    }
    buf_add_str(b, STR("## The federation file\n\n" TABLE_HEAD));
    add_nested_keys(&p, federation, "");
    buf_add_str(b, STR("\n## global.yml\n\n" TABLE_HEAD));
    add_nested_keys(&p, global, "");
}
