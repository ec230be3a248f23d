#include "common/base/json/json.h"

#include "common/base/text/float_text.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

static struct json_object *to_json_c(const struct json_view *v);

static struct json_object *abort_if_null(struct json_object *o)
{
    if (o == NULL)
        abort(); /* Out of memory. Abort as xmalloc does. */
    return o;
}

static struct json_object *to_number(const struct json_view *v)
{
    struct buf text CLEARED = BUF_EMPTY;
    int64_t i;

    if (json_view_i64(v, &i))
        return abort_if_null(json_object_new_int64(i));
    /* Fractions and very large numbers are rare, so let json-c parse them. */
    buf_add_str(&text, v->text);
    return json_tokener_parse(text.p);
}

static struct json_object *to_array(const struct json_view *v)
{
    struct json_object *array = abort_if_null(json_object_new_array_ext(4));

    JSON_VIEW_EACH (v, it) {
        if (json_object_array_add(array, to_json_c(it)) != 0)
            abort();
    }
    return array;
}

static struct json_object *to_object(const struct json_view *v)
{
    struct json_object *object = abort_if_null(json_object_new_object());

    JSON_VIEW_EACH (v, it) {
        if (json_object_object_add_ex(object, it->key.p, to_json_c(it), 0) != 0)
            abort();
    }
    return object;
}

static struct json_object *to_json_c(const struct json_view *v)
{
    if (v == NULL)
        return NULL;
    switch (v->kind) {
    case JSON_STRING:
        return abort_if_null(json_object_new_string_len(v->text.p, (int)v->text.n));
    case JSON_OBJECT:
        return to_object(v);
    case JSON_ARRAY:
        return to_array(v);
    case JSON_BOOL:
        return abort_if_null(json_object_new_boolean(v->truth));
    case JSON_NUMBER:
        return to_number(v);
    case JSON_NULL:
    case JSON_END:
        break;
    }
    return NULL;
}

int json_parse(struct str text, struct json_opt opt, struct json_object **ret, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *v = NULL;
    int r = json_view_parse_with(text, opt, scratch, &v, err);

    if (r == 0)
        *ret = to_json_c(v);
    return r;
}

int json_parse_object(struct str text, struct json_object **ret, struct err *err)
{
    struct json_object *o = NULL;
    int r = json_parse(text, (struct json_opt){0}, &o, err);

    if (r < 0)
        return r;
    if (!json_object_is_type(o, json_type_object)) {
        json_object_put(o);
        return err_set(err, -EINVAL, "expected a JSON object");
    }
    *ret = o;
    return 0;
}

/* ---- Conversions of a json_view ---- */

static struct str format(const struct json_view *v, int flags, struct arena *a)
{
    struct json_object *o = to_json_c(v);
    struct str text = arena_str(a, str_from(json_object_to_json_string_ext(o, flags)));

    json_object_put(o);
    return text;
}

struct str json_view_format(const struct json_view *v, struct arena *a)
{
    return format(v, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE, a);
}

struct str json_view_format_escaped(const struct json_view *v, struct arena *a)
{
    return format(v, JSON_C_TO_STRING_PLAIN, a);
}

double json_view_double(const struct json_view *v)
{
    struct json_object *o;
    double d;

    if (json_view_is(v, JSON_NUMBER) && !json_view_is_integer(v) && float_parse(v->text, &d))
        return d;
    o = json_view_is(v, JSON_NUMBER) ? to_number(v) : NULL;
    d = json_object_get_double(o);
    json_object_put(o);
    return d;
}

int64_t json_view_clamped_i64(const struct json_view *v)
{
    int64_t i;

    if (json_view_i64(v, &i))
        return i;
    double d = json_view_double(v);

    if (d >= 0x1p63)
        return INT64_MAX;
    return d > -0x1p63 ? (int64_t)d : INT64_MIN;
}

uint64_t json_view_clamped_u64(const struct json_view *v)
{
    uint64_t u;

    if (json_view_u64(v, &u))
        return u;
    double d = json_view_double(v);

    if (d >= 0x1p64)
        return UINT64_MAX;
    return d > 0 ? (uint64_t)d : 0;
}

/* ---- Lookups ---- */

struct json_object *json_find_nocase(struct json_object *o, const char *key)
{
    struct json_object *found = NULL;

    if (json_object_object_get_ex(o, key, &found))
        return found;
    if (!json_object_is_type(o, json_type_object))
        return NULL;
    json_object_object_foreach(o, name, value) if (str_eq_nocase(str_from(name), str_from(key)))
        found = value;
    return found;
}

/* Returns 1 and sets *ret if the key has a value of this type, 0 if the key is missing or null, and
 * -EINVAL if the type is wrong. */
static int get_typed(struct json_object *o, const char *key, enum json_type type,
                     const char *type_name, struct json_object **ret, struct err *err)
{
    struct json_object *v = NULL;

    if (!json_object_object_get_ex(o, key, &v) || v == NULL)
        return 0;
    if (!json_object_is_type(v, type))
        return err_set(err, -EINVAL, "\"%s\" must be %s", key, type_name);
    *ret = v;
    return 1;
}

int json_get_str(struct json_object *o, const char *key, struct str *ret, struct err *err)
{
    struct json_object *v = NULL;
    int r = get_typed(o, key, json_type_string, "a string", &v, err);

    if (r == 1)
        *ret = json_str(v);
    return r < 0 ? r : 0;
}

int json_get_i64(struct json_object *o, const char *key, int64_t *ret, struct err *err)
{
    struct json_object *v = NULL;
    int r = get_typed(o, key, json_type_int, "an integer", &v, err);
    int64_t i;

    if (r != 1)
        return r;
    i = json_object_get_int64(v);
    if (i == INT64_MIN || json_object_get_uint64(v) > INT64_MAX)
        return err_set(err, -ERANGE, "\"%s\" is out of range", key);
    *ret = i;
    return 0;
}

int json_get_u64(struct json_object *o, const char *key, uint64_t *ret, struct err *err)
{
    struct json_object *v = NULL;
    int r = get_typed(o, key, json_type_int, "an integer", &v, err);
    uint64_t u;

    if (r != 1)
        return r;
    u = json_object_get_uint64(v);
    if (json_object_get_int64(v) < 0 || u == UINT64_MAX)
        return err_set(err, -ERANGE, "\"%s\" is out of range", key);
    *ret = u;
    return 0;
}

int json_get_bool(struct json_object *o, const char *key, bool *ret, struct err *err)
{
    struct json_object *v = NULL;
    int r = get_typed(o, key, json_type_boolean, "true or false", &v, err);

    if (r == 1)
        *ret = json_object_get_boolean(v) != 0;
    return r < 0 ? r : 0;
}

int json_get_array(struct json_object *o, const char *key, struct json_object **ret,
                   struct err *err)
{
    int r = get_typed(o, key, json_type_array, "an array", ret, err);

    return r < 0 ? r : 0;
}

int json_get_object(struct json_object *o, const char *key, struct json_object **ret,
                    struct err *err)
{
    int r = get_typed(o, key, json_type_object, "an object", ret, err);

    return r < 0 ? r : 0;
}

struct str json_str(struct json_object *o)
{
    assert(json_object_is_type(o, json_type_string));
    return (struct str){.p = json_object_get_string(o), .n = (size_t)json_object_get_string_len(o)};
}

bool json_next(struct json_each *it)
{
    if (it->list == NULL || it->i >= json_object_array_length(it->list))
        return false;
    it->o = json_object_array_get_idx(it->list, it->i++);
    return true;
}

struct str json_plain_text(struct json_object *o)
{
    return str_from(
        json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE));
}
