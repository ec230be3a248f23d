#include "common/core/schema/schema_scalar_load.h"

#include "common/base/arrays.h"
#include "common/base/text/confusables.h"
#include "common/base/text/typo.h"
#include "common/core/schema/matchers_load.h"
#include "common/core/schema/scalar.h"
#include "common/core/schema/yaml_merge_keys.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

static const struct kind {
    size_t size; /* Size of the member that stores this kind. */
    /* True if the member ends with a size_t count, which is 0 when the value is unset. */
    bool has_count;
    const char *text; /* Type name in the reference document. */
} kinds[] = {
    [CONFIG_STR] = {sizeof(struct str), true, "string"},
    [CONFIG_SECRET] = {sizeof(struct str), true, "secret"},
    [CONFIG_URL] = {sizeof(struct str), true, "URL"},
    [CONFIG_SECRET_URL] = {sizeof(struct str), true, "secret URL"},
    [CONFIG_TEMPLATE_URL] = {sizeof(struct str), true, "secret URL"},
    [CONFIG_PROXY_URL] = {sizeof(struct str), true, "URL"},
    [CONFIG_HOSTPORT] = {sizeof(struct str), true, "host:port"},
    [CONFIG_FILE] = {sizeof(struct str), true, "path (relative to the working directory)"},
    [CONFIG_PATH] = {sizeof(struct str), true, "path"},
    [CONFIG_BOOL] = {sizeof(bool), false, "boolean"},
    [CONFIG_MAYBE] = {sizeof(enum config_maybe), false, "boolean"},
    [CONFIG_WORD] = {0, false, NULL},
    [CONFIG_INT] = {sizeof(int64_t), false, "integer"},
    [CONFIG_FLOAT] = {sizeof(double), false, "number"},
    [CONFIG_DURATION] = {sizeof(int64_t), false, "duration"},
    [CONFIG_GO_DURATION] = {sizeof(int64_t), false, "Go duration or number"},
    [CONFIG_GO_TEXT] = {sizeof(int64_t), false, "Go duration"},
    [CONFIG_SIZE] = {sizeof(uint64_t), false, "size"},
    [CONFIG_STR_LIST] = {sizeof(struct str_list), true, "list of strings"},
    [CONFIG_SECRET_LIST] = {sizeof(struct str_list), true, "list of secrets"},
    [CONFIG_PATH_LIST] = {sizeof(struct str_list), true, "list of paths"},
    [CONFIG_MAP] = {sizeof(struct labels), true, "map of strings"},
    [CONFIG_SECRETS_MAP] = {sizeof(struct config_map), true, "map of lists of secrets"},
    [CONFIG_MATCHERS] = {sizeof(struct matchers), true, "list of matchers"},
    [CONFIG_ANY] = {sizeof(void *), false, "any YAML value"},
    [CONFIG_ANY_MAP] = {sizeof(void *), false, "map"},
    [CONFIG_NODE] = {sizeof(void *), false, NULL},
    [CONFIG_SECTION_REF] = {sizeof(void *), false, NULL},
    [CONFIG_SECTIONS] = {sizeof(struct config_list), true, NULL},
    [CONFIG_SECTION_MAP] = {sizeof(struct config_map), true, NULL},
};

const char *config_kind_text(enum config_kind kind)
{
    return (size_t)kind < ARRAY_SIZE(kinds) ? kinds[kind].text : NULL;
}

/* ---- collections ---- */

static void load_keys(struct config_loader *l, const struct yaml_node *node,
                      const struct config_section *s, void *ret);

static void set_list(struct config_loader *l, const struct config_field *f,
                     const struct yaml_node *n, struct str_list *to)
{
    *to = config_str_list(l, n, f->name);
    for (size_t i = 0; i < to->n && f->kind == CONFIG_PATH_LIST; i++)
        to->v[i] = l->resolve_path != NULL ? l->resolve_path(l, n->line, to->v[i])
                                           : config_path(l, to->v[i]);
}

static struct yaml_node *copy_tree(struct arena *a, const struct yaml_node *n)
{
    /* The recursion is limited by YAML_DEPTH_MAX. */
    struct yaml_node *c = arena_copy(a, n, sizeof(*n));

    c->text = arena_str(a, n->text);
    c->items = ARENA_ARRAY(a, struct yaml_node *, n->n);
    if (n->kind == YAML_MAP)
        c->keys = ARENA_ARRAY(a, struct str, n->n);
    c->tag = n->tag != NULL ? arena_str(a, str_from(n->tag)).p : NULL;
    c->key_lines = NULL;
    c->replaced = NULL;
    if (n->key_is_string != NULL)
        c->key_is_string = arena_copy(a, n->key_is_string, n->n * sizeof(bool));
    for (size_t i = 0; i < n->n; i++) {
        c->items[i] = copy_tree(a, n->items[i]);
        if (n->kind == YAML_MAP)
            c->keys[i] = arena_str(a, n->keys[i]);
    }
    return c;
}

static bool check_list_length(struct config_loader *l, const struct config_field *f,
                              const struct yaml_node *n)
{
    size_t min = (size_t)f->min, max = f->max > 0 ? (size_t)f->max : SIZE_MAX;

    if (n->n >= min && n->n <= max)
        return true;
    if (f->max == 0)
        config_error(l, n->line, "%s must not be empty", f->name);
    else if (min > 0)
        config_error(l, n->line, "%s must have between %zu and %zu entries", f->name, min, max);
    else
        config_error(l, n->line, "%s has too many entries (maximum %zu)", f->name, max);
    return false;
}

static void set_sections(struct config_loader *l, const struct config_field *f,
                         const struct yaml_node *n, struct config_list *to)
{
    char *v;

    if (!config_is_list(l, n, f->name) || !check_list_length(l, f, n))
        return;
    v = l->allocate != NULL ? l->allocate(l, f->section, n->n) : NULL;
    if (v == NULL)
        v = arena_alloc_array(l->arena, n->n, f->section->size);
    for (size_t i = 0; i < n->n; i++) {
        if (n->items[i]->kind == YAML_NULL && !f->null_items)
            config_error(l, n->items[i]->line, "missing %s", f->section->name);
        else
            config_load(l, n->items[i], f->section, v + i * f->section->size);
    }
    *to = (struct config_list){.v = v, .n = n->n};
}

struct map_item { /* One key and value of a YAML map, used for sorting. */
    struct str key;
    const struct yaml_node *value;
};

static void set_map(struct config_loader *l, const struct config_field *f,
                    const struct yaml_node *n, struct config_map *to)
{
    bool lists = f->kind == CONFIG_SECRETS_MAP;
    size_t size = lists ? sizeof(struct str_list) : f->section->size;
    struct config_map m = {0};
    struct map_item *sorted;

    if (!config_is_map(l, n, f->name))
        return;
    sorted = ARENA_ARRAY(l->arena, struct map_item, n->n);
    m.keys = ARENA_ARRAY(l->arena, struct str, n->n);
    m.v = arena_alloc_array(l->arena, n->n, size);
    for (size_t i = 0; i < n->n; i++)
        sorted[i] = (struct map_item){.key = n->keys[i], .value = n->items[i]};
    if (n->n > 1)
        qsort(sorted, n->n, sizeof(*sorted), order_by_str);
    for (; m.n < n->n; m.n++) {
        void *value = (char *)m.v + m.n * size;

        m.keys[m.n] = arena_str(l->arena, sorted[m.n].key);
        if (lists)
            *(struct str_list *)value = config_str_list(l, sorted[m.n].value, f->name);
        else
            config_load(l, sorted[m.n].value, f->section, value);
    }
    *to = m;
}

/* Loads a list, map or nested block. Returns false if the field is not of a collection kind. */
static bool set_collection(struct config_loader *l, const struct config_field *f,
                           const struct yaml_node *n, void *to)
{
    void *section;

    switch (f->kind) {
    case CONFIG_STR_LIST:
    case CONFIG_SECRET_LIST:
    case CONFIG_PATH_LIST:
        set_list(l, f, n, to);
        return true;
    case CONFIG_MAP:
        *(struct labels *)to = config_pairs(l, n, f->name);
        return true;
    case CONFIG_MATCHERS:
        matchers_load(l, n, f->name, l->mode, to);
        return true;
    case CONFIG_ANY_MAP:
        if (!config_is_map(l, n, f->name))
            return true;
        *(struct yaml_node **)to = copy_tree(l->arena, n);
        return true;
    case CONFIG_ANY:
        *(struct yaml_node **)to = copy_tree(l->arena, n);
        return true;
    case CONFIG_SECTION:
        memset(to, 0, f->section->size);
        config_load(l, n, f->section, to);
        return true;
    case CONFIG_SECTION_REF:
        section = arena_alloc(l->arena, f->section->size);
        config_load(l, n, f->section, section);
        *(void **)to = section;
        return true;
    case CONFIG_SECTIONS:
        set_sections(l, f, n, to);
        return true;
    case CONFIG_SECTION_MAP:
    case CONFIG_SECRETS_MAP:
        set_map(l, f, n, to);
        return true;
    default:
        return false;
    }
}

static void set_field(struct config_loader *l, const struct config_field *f,
                      const struct yaml_node *n, void *ret)
{
    void *to = (char *)ret + f->offset;
    struct str folder = l->directory;

    if (f->kind == CONFIG_IGNORED)
        return;
    if (f->kind == CONFIG_UNSUPPORTED) {
        /* An empty value enables nothing, so it is allowed. */
        if (n->kind == YAML_SCALAR || n->n > 0)
            config_error(l, n->line, "%s is not supported yet", f->name);
        return;
    }
    if (f->kind == CONFIG_NODE) {
        *(const struct yaml_node **)to = n;
        return;
    }
    if (f->kind == CONFIG_CUSTOM) {
        l->field = f;
        f->parse(l, n, to);
        return;
    }
    if (f->kind == CONFIG_PART) {
        if (n->kind != YAML_NULL)
            config_load(l, n, f->section, ret);
        return;
    }
    if (n->kind == YAML_NULL) {
        if (f->min <= 0) /* Keep the default if zero is not a valid value. */
            memset(to, 0, f->size);
        return;
    }
    if (f->as_written)
        l->directory = STR_EMPTY;
    if (!set_collection(l, f, n, to))
        config_set_value(l, f, n, to);
    l->directory = folder;
}

static void set_fallbacks(struct config_loader *l, const struct config_section *s, void *ret);

static void set_fallback(struct config_loader *l, const struct config_field *f, void *ret)
{
    struct yaml_node n = {.kind = YAML_SCALAR};

    if (f->kind == CONFIG_SECTION || f->kind == CONFIG_PART)
        set_fallbacks(l, f->section, (char *)ret + f->offset);
    if (f->fallback == NULL)
        return;
    n.text = str_from(f->fallback);
    if (f->kind != CONFIG_STR_LIST) {
        set_field(l, f, &n, ret);
        return;
    }

    struct str_list list = {.v = ARENA_ARRAY(l->arena, struct str, n.text.n + 1)};
    struct str head;

    while (str_split(&n.text, ',', &head))
        list.v[list.n++] = head;
    memcpy((char *)ret + f->offset, &list, sizeof(list));
}

static void set_fallbacks(struct config_loader *l, const struct config_section *s, void *ret)
{
    for (size_t i = 0; i < s->fields_n; i++) {
        const struct config_field *f = &s->fields[i];

        assert(f->kind >= ARRAY_SIZE(kinds) || kinds[f->kind].size == 0 ||
               f->size == kinds[f->kind].size);
        set_fallback(l, f, ret);
    }
}

static bool is_allowed_key(const struct config_loader *l, const struct config_field *f)
{
    return l->tocsin_format || !f->tocsin_only;
}

static void report_unknown_key(struct config_loader *l, int line, struct str key,
                               const struct config_section *s)
{
    const char *odd = confusable_name(key) != NULL ? confusable_name(key) : "";
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < s->fields_n && b.n == 0; i++) {
        if (is_allowed_key(l, &s->fields[i]) && word_is_typo(key, str_from(s->fields[i].name)))
            buf_add_fmt(&b, "did you mean %s?", s->fields[i].name);
    }
    for (size_t i = 0, near = b.n; i < s->fields_n && near == 0; i++)
        if (is_allowed_key(l, &s->fields[i]))
            buf_add_fmt(&b, "%s%s", i > 0 ? ", " : "valid fields: ", s->fields[i].name);
    config_error(l, line, "field " STR_FMT "%s%s not found in %s; " STR_FMT,
                 STR_ARG(config_truncate_for_error(key)), odd[0] != '\0' ? " containing " : "", odd,
                 s->name, STR_ARG(buf_str(&b)));
}

static void load_keys(struct config_loader *l, const struct yaml_node *node,
                      const struct config_section *s, void *ret)
{
    bool is_map = config_is_map(l, node, s->name);

    set_fallbacks(l, s, ret);
    if (node == NULL || (node->kind != YAML_NULL && !is_map))
        return;
    for (size_t i = 0; i < s->fields_n; i++) {
        const struct config_field *f = &s->fields[i];
        const struct yaml_node *value = is_map ? yaml_find(node, f->name) : NULL;

        if (value != NULL && (f->merges_keys || f->kind == CONFIG_MAP))
            value = config_apply_merge_keys(l, node, f->name, value);
        if (value != NULL && !(value->kind == YAML_NULL && f->required))
            set_field(l, f, value, ret);
        else if (f->required)
            config_error(l, node->line, "missing %s in %s", f->name, s->name);
    }
    for (size_t k = 0; is_map && k < node->n; k++) {
        size_t i = 0;

        while (i < s->fields_n &&
               !(is_allowed_key(l, &s->fields[i]) && str_eq_c(node->keys[k], s->fields[i].name)))
            i++;
        if (i == s->fields_n)
            report_unknown_key(l, node->key_lines[k], node->keys[k], s);
    }
}

size_t config_error_count(const struct config_loader *l)
{
    return l->errors->n + l->errors->left_out;
}

static int check_pairs(const struct config_section *s, const void *config, struct err *err)
{
    const char *at = config;

    for (size_t i = 1; i < s->fields_n; i++) {
        const struct config_field *a = &s->fields[i - 1], *b = &s->fields[i];
        bool has_a = (b->excludes_previous || b->required_or_previous) &&
                     !config_is_unset(a, at + a->offset);
        bool has_b = (b->excludes_previous || b->required_or_previous) &&
                     !config_is_unset(b, at + b->offset);

        if (b->excludes_previous && has_a && has_b)
            return err_set(err, -EINVAL, "at most one of %s & %s must be configured", a->name,
                           b->name);
        if (b->required_or_previous && !has_a && !has_b)
            return err_set(err, -EINVAL, "one of %s or %s must be configured", a->name, b->name);
    }
    return 0;
}

void config_load(struct config_loader *l, const struct yaml_node *node,
                 const struct config_section *section, void *ret)
{
    const char *whose = l->error_prefix;
    struct err err = {0};
    size_t before = config_error_count(l);
    int r;

    l->error_prefix = NULL; /* Do not prefix errors from nested blocks. */
    load_keys(l, node, section, ret);
    if (section->line > 0 && node != NULL)
        *(int *)((char *)ret + section->line) = node->line;
    if (config_error_count(l) > before)
        return;
    r = check_pairs(section, ret, &err);
    if (r == 0 && section->check != NULL)
        r = section->check(ret, l->arena, &err);
    if (r < 0)
        config_error(l, node != NULL ? node->line : 0, "%s%s%s", whose != NULL ? whose : "",
                     whose != NULL ? ": " : "", err.text);
}

/* ---- unset fields and inheritance ---- */

bool config_is_unset(const struct config_field *f, const void *value)
{
    const char *bytes = value;
    size_t n = 0;

    if (f->kind == CONFIG_CUSTOM)
        return f->shown == NULL || !f->shown(value);
    for (size_t i = 0; f->kind == CONFIG_SECTION && i < f->section->fields_n; i++) {
        if (!config_is_unset(&f->section->fields[i], bytes + f->section->fields[i].offset))
            return false;
    }
    if (f->kind >= ARRAY_SIZE(kinds) || f->kind == CONFIG_SECTION)
        return true;
    if (kinds[f->kind].has_count) {
        memcpy(&n, bytes + f->size - sizeof(n), sizeof(n));
        return n == 0;
    }
    while (n < f->size && bytes[n] == 0)
        n++;
    return n == f->size;
}

const struct config_field *config_find_field(const struct config_section *section, const char *name)
{
    for (size_t i = 0; i < section->fields_n; i++) {
        if (strcmp(section->fields[i].name, name) == 0)
            return &section->fields[i];
    }
    return NULL;
}

void config_inherit(const struct config_section *section, void *config,
                    const struct config_section *global_section, const void *global)
{
    const struct config_field *fields = section->fields;
    /* Record which fields are unset before inheriting any, so that inheriting one field of a
     * `global_with` pair does not block the other. */
    bool unset[CONFIG_FIELDS_MAX] = {0};

    assert(section->fields_n <= CONFIG_FIELDS_MAX);
    for (size_t i = 0; i < section->fields_n; i++)
        unset[i] = config_is_unset(&fields[i], (char *)config + fields[i].offset);
    for (size_t i = 0; i < section->fields_n; i++) {
        const struct config_field *f = &fields[i], *from, *with;

        if (f->global == NULL || !unset[i])
            continue;
        with = f->global_with != NULL ? config_find_field(section, f->global_with) : NULL;
        from = config_find_field(global_section, f->global);
        assert(from != NULL && from->size == f->size);
        assert(f->global_with == NULL || with != NULL);
        if (with == NULL || unset[with - fields])
            memcpy((char *)config + f->offset, (const char *)global + from->offset, f->size);
    }
}
