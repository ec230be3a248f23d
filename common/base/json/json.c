#include "common/base/json/json.h"

#include "common/base/utf8.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>

/* Builds json-c objects using json_reader.h, and provides typed lookups in them.
 *
 * json-c's tokener is avoided because it takes three times as long (it copies each byte through two
 * buffers). Even in strict mode it also accepts control characters in strings, NaN, "1." and "-01",
 * silently repairs lone surrogates, and truncates keys at \u0000. */
struct builder {
    struct json_reader r;
    struct buf keys; /* Stack of NUL-terminated keys whose values are still being parsed. */
    size_t values_left;
};

static struct json_object *read_value(struct builder *b);

static struct json_object *abort_if_null(struct json_object *o)
{
    if (o == NULL)
        abort(); /* Out of memory. Abort as xmalloc does. */
    return o;
}

static struct json_object *read_number(struct json_reader *r)
{
    struct json_object *o;
    bool is_integer;
    int64_t i;
    struct str text = json_reader_number(r, &is_integer);

    if (r->fault != NULL)
        return NULL;
    if (is_integer && str_to_i64(text, &i))
        return abort_if_null(json_object_new_int64(i));
    buf_reset(&r->text); /* Fractions and very large numbers are rare, so let json-c parse them. */
    buf_add_str(&r->text, text);
    o = json_tokener_parse(r->text.p);
    if (o == NULL)
        json_reader_fail(r, "malformed number");
    return o;
}

static struct json_object *read_string(struct json_reader *r)
{
    struct str s = json_reader_str(r, NULL);

    return r->fault == NULL ? abort_if_null(json_object_new_string_len(s.p, (int)s.n)) : NULL;
}

/* Returns o, or frees it and returns NULL if parsing has failed. */
static struct json_object *discard_on_error(const struct builder *b, struct json_object *o)
{
    if (b->r.fault == NULL)
        return o;
    json_object_put(o);
    return NULL;
}

static struct json_object *read_array(struct builder *b)
{
    struct json_object *array = abort_if_null(json_object_new_array_ext(4));

    json_reader_open(&b->r);
    while (json_reader_more(&b->r)) {
        struct json_object *v = read_value(b);

        if (b->r.fault == NULL && json_object_array_add(array, v) != 0)
            abort();
    }
    return discard_on_error(b, array);
}

static struct json_object *read_object(struct builder *b)
{
    struct json_object *object = abort_if_null(json_object_new_object());
    struct str key;

    json_reader_open(&b->r);
    while (json_reader_key(&b->r, &key)) {
        size_t offset = b->keys.n;
        struct json_object *v;

        buf_add_str(&b->keys, key);
        buf_add_char(&b->keys, '\0');
        v = read_value(b);
        if (b->r.fault == NULL && json_object_object_add_ex(object, b->keys.p + offset, v, 0) != 0)
            abort();
        b->keys.n = offset;
    }
    return discard_on_error(b, object);
}

/* Parses the next value. Returns NULL both for a JSON null and on error. */
static struct json_object *read_value(struct builder *b)
{
    bool boolean;

    if (b->values_left == 0) {
        json_reader_fail(&b->r, "too many values");
        return NULL;
    }
    b->values_left--;
    switch (json_reader_kind(&b->r)) {
    case JSON_STRING:
        return read_string(&b->r);
    case JSON_OBJECT:
        return read_object(b);
    case JSON_ARRAY:
        return read_array(b);
    case JSON_BOOL:
        boolean = json_reader_bool(&b->r);
        return b->r.fault == NULL ? abort_if_null(json_object_new_boolean(boolean)) : NULL;
    case JSON_NUMBER:
        return read_number(&b->r);
    case JSON_NULL:
        json_reader_skip(&b->r);
        break;
    case JSON_END:
        break;
    }
    return NULL;
}

int json_fault(const struct json_reader *r, const char *text, struct err *err)
{
    return err_set(err, r->fault == json_too_deep ? -E2BIG : -EINVAL,
                   "invalid JSON at byte %zu: %s", (size_t)(r->at - text), r->fault);
}

int json_check_text(struct str text, struct err *err)
{
    size_t valid;

    if (text.n > INT_MAX / 3)
        return err_set(err, -EFBIG, "the JSON document is too large (%zu bytes)", text.n);
    valid = utf8_valid_run(text);
    return valid == text.n
               ? 0
               : err_set(err, -EILSEQ, "invalid JSON at byte %zu: invalid UTF-8", valid);
}

static int parse_document(struct str text, struct json_opt opt, struct json_object **ret,
                          struct err *err)
{
    struct json_object *o;
    struct builder b = {.values_left = opt.values_max > 0 ? opt.values_max : SIZE_MAX};
    struct json_reader *r = &b.r;

    json_reader_init(r, text, opt.repair_utf8);
    buf_init(&b.keys, text.n + JSON_DEPTH_MAX);
    o = read_value(&b);
    if (r->fault == NULL && !opt.ignore_trailing && json_reader_has_more(r)) {
        json_object_put(o);
        json_reader_fail(r, "unexpected data after the top-level value");
    }
    json_reader_clear(r);
    buf_clear(&b.keys);
    if (r->fault != NULL)
        return json_fault(r, text.p, err);
    *ret = o;
    return 0;
}

int json_parse(struct str text, struct json_opt opt, struct json_object **ret, struct err *err)
{
    struct buf repaired;
    int r = json_check_text(text, opt.repair_utf8 ? NULL : err);

    if (r == 0)
        return parse_document(text, opt, ret, err);
    if (!opt.repair_utf8)
        return r;
    if (r != -EILSEQ)
        return json_check_text(text, err);
    buf_init(&repaired, 3 * text.n);
    utf8_add_repaired(&repaired, text);
    r = parse_document(buf_str(&repaired), opt, ret, err);
    buf_clear(&repaired);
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
