#include "global/core/config/written_value.h"

#include "common/base/hash.h"
#include "common/base/json/json.h"

/* Returns whether JSON would write the scalar with the same text, as a Boolean or a number. */
static bool is_literal(const struct yaml_node *n)
{
    uint64_t number;

    if (n->quoted)
        return false;
    if (str_eq_c(n->text, "true") || str_eq_c(n->text, "false") || str_eq_c(n->text, "0"))
        return true;
    return str_to_u64(n->text, &number) && number <= INT32_MAX && n->text.p[0] > '0';
}

static void add_node(struct json_writer *w, const struct yaml_node *n, const char *omit)
{
    if (n == NULL || n->kind == YAML_NULL || w->depth > JSON_DEPTH_MAX) {
        json_add_null(w);
    } else if (n->kind == YAML_SCALAR) {
        (is_literal(n) ? json_add_raw : json_add_str)(w, n->text);
    } else if (n->kind == YAML_LIST) {
        json_open_array(w);
        for (size_t i = 0; i < n->n; i++)
            add_node(w, n->items[i], NULL);
        json_close_array(w);
    } else {
        json_open_object(w);
        for (size_t i = 0; i < n->n; i++) {
            if (omit != NULL && str_eq_c(n->keys[i], omit))
                continue;
            json_key_str(w, n->keys[i]);
            add_node(w, n->items[i], NULL);
        }
        json_close_object(w);
    }
}

struct str written_value_json(const struct yaml_node *n, const char *omit, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    add_node(&(struct json_writer){.out = &b}, n, omit);
    return buf_take(&b, a);
}

static struct str scalar_text(const struct json_view *v)
{
    if (v->kind == JSON_BOOL)
        return v->truth ? STR("true") : STR("false");
    return v->text;
}

static bool is_container(const struct json_view *v)
{
    return v->kind == JSON_ARRAY || v->kind == JSON_OBJECT;
}

struct yaml_node *written_value_yaml(const struct json_view *v, int line, struct arena *a)
{
    struct yaml_node *n = ARENA_NEW(a, struct yaml_node);

    *n = (struct yaml_node){.kind = YAML_NULL, .line = line, .text = STR_EMPTY};
    if (v == NULL || v->kind == JSON_NULL)
        return n;
    if (!is_container(v)) {
        n->kind = YAML_SCALAR;
        n->text = arena_str(a, scalar_text(v));
        n->quoted = v->kind == JSON_STRING;
        return n;
    }
    n->kind = v->kind == JSON_ARRAY ? YAML_LIST : YAML_MAP;
    n->items = ARENA_ARRAY(a, struct yaml_node *, v->n);
    n->keys = ARENA_ARRAY(a, struct str, v->n);
    n->key_lines = ARENA_ARRAY(a, int, v->n);
    JSON_VIEW_EACH (v, it) {
        /* The loader expects unique keys. A key whose value is null counts as absent. */
        if (n->kind == YAML_MAP && json_view_find(v, it->key) != it)
            continue;
        n->keys[n->n] = n->kind == YAML_MAP ? arena_str(a, it->key) : STR_EMPTY;
        n->key_lines[n->n] = line;
        n->items[n->n++] = written_value_yaml(it, line, a);
    }
    return n;
}

struct str written_value_text(const struct json_view *v, struct arena *a)
{
    return written_value_json(written_value_yaml(v, 0, a), NULL, a);
}

/* The hashes are stored, so this function must not change. */
static uint64_t hash_view(const struct json_view *v)
{
    uint64_t hash = v->kind == JSON_ARRAY ? 1 : 2;

    if (v->kind == JSON_NULL)
        return 0;
    if (!is_container(v))
        return xxh64(scalar_text(v).p, scalar_text(v).n, 0);
    JSON_VIEW_EACH (v, it) {
        if (v->kind == JSON_ARRAY)
            hash = hash_mix(hash, hash_view(it));
        else if (it->kind != JSON_NULL)
            hash += xxh64(it->key.p, it->key.n, hash_view(it));
    }
    return hash;
}

uint64_t edit_value_hash(struct str json)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    const struct json_view *v;

    return json_view_parse(json, a, &v, NULL) == 0 ? hash_view(v) : 0;
}
