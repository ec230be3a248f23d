/* Implements message_render_nested (see message_helpers.h), which renders a nested configuration
 * value as JSON. */
#include "common/core/integrations/message_helpers.h"

#include "common/base/yaml/yaml_value.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

/* State for writing a YAML tree as JSON. In a tree from the configuration, the strings are
 * templates. In a tree that was parsed from a template's output, the strings are written as they
 * are. */

struct nested_writer {
    struct message *m; /* NULL while writing a tree parsed from a template's output. */
    struct json_writer *w;
    struct err *err;
};

/* A map entry with its rendered key. */
struct entry {
    struct str key;
    size_t position;
    const struct yaml_node *value;
};

static int put_value(struct nested_writer *d, const struct yaml_node *n, enum message_keys keys);

static bool is_collection(const struct yaml_node *n)
{
    return n->kind == YAML_LIST || n->kind == YAML_MAP;
}

static int render(struct nested_writer *d, struct str text, struct str *ret)
{
    *ret = d->m != NULL ? message_text(d->m, text) : text;
    return d->m != NULL ? message_check(d->m, d->err) : 0;
}

/* ---- scalars ---- */

/* A template writes "123" with quotes to get the string 123 instead of a number. */
static bool is_quoted_number(struct str text, struct arena *a)
{
    struct yaml_node *inner = NULL;
    struct yaml_value v;

    if (text.n < 3 || (text.p[0] != '"' && text.p[0] != '\'') || text.p[text.n - 1] != text.p[0])
        return false;
    text = str_sub(text, 1, text.n - 1);
    return yaml_parse_loose(text, 1, a, &inner) == 0 && inner->kind == YAML_SCALAR &&
           str_eq(inner->text, text) && yaml_resolve(inner, &v) &&
           (v.type == YAML_IS_INT || v.type == YAML_IS_UINT || v.type == YAML_IS_FLOAT);
}

static int put_text(struct nested_writer *d, struct str template)
{
    struct nested_writer final = {.w = d->w, .err = d->err};
    struct yaml_node *read = NULL;
    struct yaml_value meaning;
    struct str text, trimmed;
    struct arena *a CLEARED_ARENA = NULL;
    bool verbatim;
    int r = render(d, template, &text);

    if (r < 0)
        return r;
    a = arena_new(0);
    verbatim = d->m != NULL && (d->m->replaced || d->m->literal);
    trimmed = str_trim(text);
    if (!verbatim && is_quoted_number(trimmed, a))
        json_add_str(d->w, str_sub(trimmed, 1, trimmed.n - 1));
    else if (verbatim ||
             yaml_parse_loose(text, JSON_WRITER_DEPTH_MAX - d->w->depth, a, &read) < 0 ||
             (!is_collection(read) && yaml_resolve(read, &meaning) && meaning.type == YAML_IS_TEXT))
        json_add_str(d->w, text);
    else
        r = put_value(&final, read, MESSAGE_KEYS_LITERAL);
    return r;
}

static int put_double(struct nested_writer *d, double v)
{
    if (isnan(v))
        return err_set(d->err, -EDOM, "json: unsupported value: NaN");
    if (isinf(v))
        return err_set(d->err, -EDOM, "json: unsupported value: %s", v < 0 ? "-Inf" : "+Inf");
    json_add_double(d->w, v);
    return 0;
}

static int put_scalar(struct nested_writer *d, const struct yaml_node *n)
{
    struct yaml_value v;

    if (!yaml_resolve(n, &v))
        v.type = YAML_IS_TEXT;
    switch (v.type) {
    case YAML_IS_NULL:
        json_add_null(d->w);
        return 0;
    case YAML_IS_BOOL:
        json_add_bool(d->w, v.b);
        return 0;
    case YAML_IS_INT:
        json_add_i64(d->w, v.i);
        return 0;
    case YAML_IS_UINT:
        json_add_u64(d->w, v.u);
        return 0;
    case YAML_IS_FLOAT:
        return put_double(d, v.f);
    case YAML_IS_TEXT:
        break;
    }
    if (d->m != NULL)
        return put_text(d, n->text);
    json_add_str(d->w, n->text);
    return 0;
}

/* ---- collections ---- */

static int put_list(struct nested_writer *d, const struct yaml_node *n)
{
    int r = 0;

    json_open_array(d->w);
    for (size_t i = 0; i < n->n && r == 0; i++)
        r = put_value(d, n->items[i], MESSAGE_KEYS_RENDERED);
    if (r == 0)
        json_close_array(d->w);
    return r;
}

static int compare(const void *x, const void *y)
{
    const struct entry *a = x, *b = y;
    int order = str_cmp(a->key, b->key);

    return order != 0 ? order : a->position < b->position ? -1 : a->position > b->position;
}

/* Stores the entries of the map `n` in `v`, sorted by key. If several keys render to the same
 * string, the last entry wins. */
static int collect(struct nested_writer *d, const struct yaml_node *n, enum message_keys keys,
                   struct entry *v, size_t *ret_n)
{
    size_t all = 0, kept = 0;

    for (size_t i = 0; i < n->n; i++) {
        struct str key = n->keys[i];
        int r = 0;

        if (keys == MESSAGE_KEYS_RENDERED) {
            if (n->key_is_string != NULL && !n->key_is_string[i] &&
                !(d->m != NULL && d->m->literal))
                continue;
            r = render(d, n->keys[i], &key);
        }
        if (r < 0)
            return r;
        v[all] = (struct entry){.key = key, .position = all, .value = n->items[i]};
        all++;
    }
    qsort(v, all, sizeof(*v), compare);
    for (size_t i = 0; i < all; i++) {
        if (i + 1 == all || !str_eq(v[i].key, v[i + 1].key))
            v[kept++] = v[i];
    }
    *ret_n = kept;
    return 0;
}

static int put_map(struct nested_writer *d, const struct yaml_node *n, enum message_keys keys)
{
    struct entry *v = xcalloc(n->n + 1, sizeof(*v));
    size_t count = 0;
    int r = collect(d, n, keys, v, &count);

    if (r == 0)
        json_open_object(d->w);
    for (size_t i = 0; i < count && r == 0; i++) {
        json_key_str(d->w, v[i].key);
        r = put_value(d, v[i].value, MESSAGE_KEYS_RENDERED);
    }
    if (r == 0)
        json_close_object(d->w);
    free(v);
    return r;
}

/* Writes any YAML node as JSON. The recursion is limited to JSON_WRITER_DEPTH_MAX levels. */
static int put_value(struct nested_writer *d, const struct yaml_node *n, enum message_keys keys)
{
    if (d->w->out->overflow)
        return err_set(d->err, -E2BIG, "the message is too large (maximum %zu bytes)",
                       d->w->out->max);
    if (!is_collection(n))
        return put_scalar(d, n);
    if (d->w->depth == JSON_WRITER_DEPTH_MAX)
        return err_set(d->err, -E2BIG, "the value is nested too deeply (maximum %d levels)",
                       JSON_WRITER_DEPTH_MAX);
    return n->kind == YAML_LIST ? put_list(d, n) : put_map(d, n, keys);
}

int message_render_nested(struct message *m, const struct yaml_node *value, enum message_keys keys,
                          struct json_writer *w, struct err *err)
{
    struct nested_writer d = {.m = m, .w = w, .err = err};

    return put_value(&d, value, keys);
}
