/* Each key is written on one line, which keeps the diffs of the committed schemas readable. */
#include "common/core/config/json_schema.h"

#include "common/base/json/json.h"
#include "common/core/config/reference_doc.h"
#include "common/core/mute/time_interval.h"
#include "common/core/schema/am_global_section.h"

#include <assert.h>

#define DEFINITIONS_MAX 96

/* An editor validates the value that its own YAML parser produces, whereas the loader reads the
 * text. For example, an editor sees a number in `to: +491715550100`, and strings in `yes` and
 * `1_000`. Every type also allows null, which is the value of an empty key. errorMessage is an
 * extension of the YAML language server. */
#define NUMBER_TEXT "[-+._0-9eE]*[0-9][-+._0-9eE]*|[-+]?0[box][_0-9a-fA-F]+"
#define TYPE(json_types, pattern, message) \
    "{\"type\": [" json_types "\"string\", \"null\"], \"pattern\": \"" pattern \
    "\", \"errorMessage\": \"Expected " message ".\"}"
#define NUMBER "\"number\", "
#define DURATION_TEXT \
    TYPE("", "^(0|([0-9]+(y|w|d|h|m|s|ms))+)$", "a duration such as 90s, 1h30m or 2w")

static const struct {
    const char *name, *schema;
} value_types[] = {
    {"string", "{\"type\": [\"string\", \"number\", \"boolean\", \"null\"]}"},
    {"boolean", TYPE("\"boolean\", ", "^([yYnN]|yes|Yes|YES|no|No|NO|on|On|ON|off|Off|OFF)$",
                     "true or false")},
    {"number", TYPE(NUMBER, "^(" NUMBER_TEXT ")$", "a number")},
    {"duration", "{\"if\": {\"const\": 0}, \"else\": " DURATION_TEXT "}"},
    {"go_duration", TYPE(NUMBER, "^([-+]?([0-9.]+[^0-9.dwy]{1,2})+|" NUMBER_TEXT ")$",
                         "a duration such as 1.5s or 2h45m")},
    {"size", TYPE(NUMBER, "^[0-9]+(B|[KMG]i?B)?$", "a size such as 512MiB or 1GB")},
    {"url", TYPE("", "^([hH][tT][tT][pP][sS]?://|<secret>$)",
                 "a URL that starts with http:// or https://")},
};

struct generator {
    struct buf *b;
    const struct config_section *receiver;
    /* The sections that have been referenced so far. Each one becomes a definition. */
    const struct config_section *sections[DEFINITIONS_MAX];
    size_t sections_n;
};

/* The YAML structure that a key accepts. */
struct shape {
    enum { SINGLE, LIST, MAP, MAP_OF_LISTS } container;
    /* The value or each item is a value of this type, a block of this section, or either one if
     * both are set. If both are NULL, it can be anything. */
    const char *type;
    const struct config_section *section;
};

/* A custom parser declares what it accepts with the type name in the reference document. */
static struct shape custom_shape(const struct generator *g, const struct config_field *f)
{
    struct str type = str_from(f->type);
    struct shape s = {.container = str_starts(type, STR("list"))  ? LIST
                                   : str_starts(type, STR("map")) ? MAP
                                                                  : SINGLE,
                      .section = f->section};

    if (str_contains(type, STR("(#global)")))
        s.section = &am_global_section;
    else if (str_contains(type, STR("(#receivers)")))
        s.section = g->receiver;
    else if (str_contains(type, STR("(#time_intervals)")))
        s.section = &interval_section;
    if ((s.section == NULL && !str_contains(type, STR(" or lists"))) || f->has_short_form)
        s.type = str_ends(type, STR("integers")) ? "number" : "string";
    return s;
}

static struct shape shape_of(const struct generator *g, const struct config_field *f)
{
    switch (f->kind) {
    case CONFIG_STR:
    case CONFIG_SECRET:
    case CONFIG_TEMPLATE_URL:
    case CONFIG_PROXY_URL:
    case CONFIG_HOSTPORT:
    case CONFIG_FILE:
    case CONFIG_PATH:
    case CONFIG_WORD:
        return (struct shape){SINGLE, "string"};
    case CONFIG_URL:
    case CONFIG_SECRET_URL:
        return (struct shape){SINGLE, "url"};
    case CONFIG_BOOL:
    case CONFIG_MAYBE:
        return (struct shape){SINGLE, "boolean"};
    case CONFIG_INT:
    case CONFIG_FLOAT:
        return (struct shape){SINGLE, "number"};
    case CONFIG_DURATION:
        return (struct shape){SINGLE, "duration"};
    case CONFIG_GO_DURATION:
    case CONFIG_GO_TEXT:
        return (struct shape){SINGLE, "go_duration"};
    case CONFIG_SIZE:
        return (struct shape){SINGLE, "size"};
    case CONFIG_STR_LIST:
    case CONFIG_SECRET_LIST:
    case CONFIG_PATH_LIST:
    case CONFIG_MATCHERS:
        return (struct shape){LIST, "string"};
    case CONFIG_MAP:
        return (struct shape){MAP, "string"};
    case CONFIG_SECRETS_MAP:
        return (struct shape){MAP_OF_LISTS, "string"};
    case CONFIG_PART:
    case CONFIG_SECTION:
    case CONFIG_SECTION_REF:
        return (struct shape){SINGLE, NULL, f->section};
    case CONFIG_SECTIONS:
        return (struct shape){LIST, NULL, f->section};
    case CONFIG_SECTION_MAP:
    case CONFIG_ANY_MAP:
        return (struct shape){MAP, NULL, f->section};
    case CONFIG_CUSTOM:
        return custom_shape(g, f);
    case CONFIG_ANY:
    case CONFIG_NODE:
    case CONFIG_IGNORED:
    case CONFIG_UNSUPPORTED:
        break;
    }
    return (struct shape){SINGLE};
}

static void add_string(struct buf *b, struct str s)
{
    struct json_writer w;

    json_writer_init(&w, b);
    json_add_str(&w, s);
}

/* Appends the section's name in a form that is valid in a URL. Sections that share a name are
 * numbered. */
static void add_definition_name(const struct generator *g, size_t index)
{
    const char *name = g->sections[index]->name;
    size_t same = 0;

    for (const char *c = name; *c != '\0'; c++)
        buf_add_char(g->b, (char)(*c == ' ' ? '_' : *c));
    for (size_t i = 0; i < index; i++)
        same += strcmp(g->sections[i]->name, name) == 0;
    if (same > 0)
        buf_add_fmt(g->b, "_%zu", same + 1);
}

static void add_section_ref(struct generator *g, const struct config_section *s)
{
    size_t i = 0;

    while (i < g->sections_n && g->sections[i] != s)
        i++;
    assert(i < DEFINITIONS_MAX);
    if (i == g->sections_n)
        g->sections[g->sections_n++] = s;
    buf_add_str(g->b, STR("{\"$ref\": \"#/definitions/"));
    add_definition_name(g, i);
    buf_add_str(g->b, STR("\"}"));
}

static void add_item(struct generator *g, struct shape s)
{
    bool either = s.type != NULL && s.section != NULL;

    if (either)
        buf_add_str(g->b, STR("{\"anyOf\": ["));
    if (s.type != NULL)
        buf_add_fmt(g->b, "{\"$ref\": \"#/definitions/%s\"}%s", s.type, either ? ", " : "");
    if (s.section != NULL)
        add_section_ref(g, s.section);
    if (either)
        buf_add_str(g->b, STR("]}"));
    if (s.type == NULL && s.section == NULL)
        buf_add_str(g->b, STR("{}"));
}

static void add_shape(struct generator *g, struct shape s)
{
    if (s.container == MAP || s.container == MAP_OF_LISTS)
        buf_add_str(g->b, STR("\"type\": [\"object\", \"null\"], \"additionalProperties\": "));
    if (s.container == MAP_OF_LISTS)
        buf_add_char(g->b, '{');
    if (s.container == LIST || s.container == MAP_OF_LISTS)
        buf_add_str(g->b, STR("\"type\": [\"array\", \"null\"], \"items\": "));
    /* Draft-07 ignores the description and all other keywords next to a bare $ref. */
    if (s.container == SINGLE)
        buf_add_str(g->b, STR("\"allOf\": ["));
    add_item(g, s);
    if (s.container == SINGLE || s.container == MAP_OF_LISTS)
        buf_add_char(g->b, s.container == SINGLE ? ']' : '}');
}

static void add_enum(struct buf *b, const struct config_field *f)
{
    buf_add_str(b, STR("\"enum\": ["));
    for (size_t i = 0; i < ARRAY_SIZE(f->words) && f->words[i] != NULL; i++)
        buf_add_fmt(b, "\"%s\", ", f->words[i]);
    buf_add_str(b, f->kind == CONFIG_STR ? STR("\"\", null]") : STR("null]"));
}

static void add_limits(struct buf *b, const struct config_field *f)
{
    if (f->kind == CONFIG_SECTIONS && f->min > 0)
        buf_add_fmt(b, ", \"minItems\": %lld", (long long)f->min);
    if (f->kind == CONFIG_SECTIONS && f->max > 0)
        buf_add_fmt(b, ", \"maxItems\": %lld", (long long)f->max);
    if ((f->kind != CONFIG_INT && f->kind != CONFIG_SIZE) || f->min == INT64_MIN)
        return;
    /* The loader truncates a fraction before it checks the range. */
    buf_add_fmt(b, ", \"if\": {\"type\": \"integer\"}, \"then\": {\"minimum\": %lld",
                (long long)f->min);
    if (f->max > 0)
        buf_add_fmt(b, ", \"maximum\": %lld", (long long)f->max);
    buf_add_char(b, '}');
}

/* The description also includes the rules that JSON Schema cannot express. */
static void add_description(struct buf *b, const struct config_field *f)
{
    struct buf text CLEARED = BUF_EMPTY;

    buf_add_str(&text, str_from(f->doc));
    if (f->rendering != CONFIG_LITERAL && f->kind != CONFIG_FILE)
        buf_add_str(&text, STR(" Can contain template expressions."));
    if (f->global != NULL)
        buf_add_fmt(&text, " Defaults to `global.%s`.", f->global);
    if (f->kind == CONFIG_DURATION && f->max > 0) {
        buf_add_str(&text, STR(" The valid range is "));
        config_add_bounds(&text, f);
        buf_add_char(&text, '.');
    }
    buf_add_str(b, STR("\"description\": "));
    add_string(b, buf_str(&text));
}

static void add_default(struct buf *b, const struct config_field *f)
{
    const char *text = f->tocsin_default != NULL ? f->tocsin_default : f->fallback;

    if (text == NULL && f->kind == CONFIG_BOOL)
        text = "false";
    if (text == NULL || f->kind == CONFIG_STR_LIST)
        return;
    buf_add_str(b, STR(", \"default\": "));
    if (f->kind == CONFIG_BOOL || f->kind == CONFIG_INT)
        buf_add_str(b, str_from(text));
    else
        add_string(b, str_from(text));
}

static void add_property(struct generator *g, const struct config_field *f)
{
    buf_add_fmt(g->b, "\"%s\": {", f->name);
    add_description(g->b, f);
    add_default(g->b, f);
    buf_add_str(g->b, STR(", "));
    if (f->words[0] != NULL)
        add_enum(g->b, f);
    else
        add_shape(g, shape_of(g, f));
    add_limits(g->b, f);
    buf_add_char(g->b, '}');
}

static void add_required(struct buf *b, const struct config_section *s, const char *indent)
{
    struct buf keys CLEARED = BUF_EMPTY, pairs CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < s->fields_n; i++) {
        const struct config_field *f = &s->fields[i];

        if (f->required || f->required_by_check)
            buf_add_fmt(&keys, "%s\"%s\"", keys.n > 0 ? ", " : "", f->name);
        /* Unlike anyOf, this form makes validators report which key is missing. */
        if (f->required_or_previous)
            buf_add_fmt(&pairs,
                        "%s{\"if\": {\"required\": [\"%s\"]}, \"else\": {\"required\": [\"%s\"]}}",
                        pairs.n > 0 ? ", " : "", f->name, s->fields[i - 1].name);
    }
    if (keys.n > 0)
        buf_add_fmt(b, "%s\"required\": [" STR_FMT "],\n", indent, STR_ARG(buf_str(&keys)));
    if (pairs.n > 0)
        buf_add_fmt(b, "%s\"allOf\": [" STR_FMT "],\n", indent, STR_ARG(buf_str(&pairs)));
}

/* Appends the members of a section's schema, without the enclosing braces. */
static void add_section(struct generator *g, const struct config_section *s, const char *indent)
{
    buf_add_fmt(g->b, "%s\"type\": [\"object\", \"null\"],\n%s\"additionalProperties\": false,\n",
                indent, indent);
    add_required(g->b, s, indent);
    buf_add_fmt(g->b, "%s\"properties\": {", indent);
    for (size_t i = 0; i < s->fields_n; i++) {
        buf_add_fmt(g->b, "%s\n%s  ", i > 0 ? "," : "", indent);
        add_property(g, &s->fields[i]);
    }
    buf_add_fmt(g->b, "\n%s}", indent);
}

void config_json_schema_add(struct buf *b, const char *title, const struct config_section *file)
{
    struct arena *a = arena_new(0);
    struct generator g = {.b = b, .receiver = config_receiver_section(a)};

    buf_add_fmt(b,
                "{\n  \"$schema\": \"http://json-schema.org/draft-07/schema#\",\n"
                "  \"$comment\": \"Generated by tocsinctl config-schema. Do not edit by hand.\",\n"
                "  \"title\": \"%s\",\n",
                title);
    add_section(&g, file, "  ");
    buf_add_str(b, STR(",\n  \"definitions\": {"));
    for (size_t i = 0; i < ARRAY_SIZE(value_types); i++)
        buf_add_fmt(b, "%s\n    \"%s\": %s", i > 0 ? "," : "", value_types[i].name,
                    value_types[i].schema);
    /* Writing a section appends the sections that it references to the list. */
    for (size_t i = 0; i < g.sections_n; i++) {
        buf_add_str(b, STR(",\n    \""));
        add_definition_name(&g, i);
        buf_add_str(b, STR("\": {\n"));
        add_section(&g, g.sections[i], "      ");
        buf_add_str(b, STR("\n    }"));
    }
    buf_add_str(b, STR("\n  }\n}\n"));
    arena_free(a);
}
