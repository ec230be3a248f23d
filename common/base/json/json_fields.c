#include "common/base/json/json_fields.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

/* ---- Reading fields ---- */

static int set_text(const struct json_field *f, struct str text, char **to)
{
    if (text.n == 0 && *to != NULL)
        return 0;
    free(*to);
    text = f->max > 0 ? str_sub(text, 0, f->max) : text;
    *to = text.n == 0 && f->optional ? NULL : xstrndup(text.p, text.n);
    return 0;
}

static int set_chars(const struct json_field *f, struct str text, char *to, struct err *err)
{
    if (text.n == 0)
        return 0;
    if (text.n >= f->size)
        return err_set(err, -ERANGE, "\"%s\" is too long", f->name);
    memset(to, 0, f->size);
    memcpy(to, text.p, text.n);
    return 0;
}

/* Stores an int or unsigned field, both of which are 32 bits wide. UINT32_MAX is rejected so that
 * the caller can increment an unsigned value without overflow. */
static int set_int(const struct json_field *f, int64_t v, unsigned *to, struct err *err)
{
    bool is_signed = f->type == FIELD_INT;

    if (v < (is_signed ? INT32_MIN : 0) || v > (is_signed ? INT32_MAX : UINT32_MAX - 1))
        return err_set(err, -ERANGE, "\"%s\" is out of range", f->name);
    *to = (unsigned)v;
    return 0;
}

static int set_from_text(const struct json_field *f, struct str text, void *to, struct err *err)
{
    if (f->type == FIELD_TEXT)
        return set_text(f, text, to);
    if (f->type == FIELD_CHARS)
        return set_chars(f, text, to, err);
    if (text.n == 0 || str_to_hex_u64(text, to))
        return 0;
    return err_set(err, -EINVAL, "\"%s\" must be a hexadecimal number", f->name);
}

static int get_field(struct json_object *o, const struct json_field *f, void *to, struct err *err)
{
    struct str text = STR_EMPTY;
    int64_t v = INT64_MIN; /* Stays INT64_MIN if the field is missing. */
    int r;

    switch (f->type) {
    case FIELD_U64:
        return json_get_u64(o, f->name, to, err);
    case FIELD_I64:
        return json_get_i64(o, f->name, to, err);
    case FIELD_UNSIGNED:
    case FIELD_INT:
        r = json_get_i64(o, f->name, &v, err);
        return r < 0 || v == INT64_MIN ? r : set_int(f, v, to, err);
    case FIELD_BOOL:
        return json_get_bool(o, f->name, to, err);
    case FIELD_STR:
        return json_get_str(o, f->name, to, err);
    case FIELD_TEXT:
    case FIELD_CHARS:
    case FIELD_HEX:
        r = json_get_str(o, f->name, &text, err);
        return r < 0 ? r : set_from_text(f, text, to, err);
    case FIELD_ARRAY:
        return json_get_array(o, f->name, to, err);
    case FIELD_OBJECT:
        return json_get_object(o, f->name, to, err);
    case FIELD_ARRAY_VIEW:
    case FIELD_OBJECT_VIEW:
        break;
    }
    abort();
}

static void *field_address(const struct json_field *f, void *to)
{
    return f->into != NULL ? f->into : (char *)to + f->offset;
}

int json_get_fields(struct json_object *o, const struct json_field *table, size_t n, void *to,
                    struct err *err)
{
    int r = 0;

    for (const struct json_field *f = table; r == 0 && f < table + n; f++)
        r = get_field(o, f, field_address(f, to), err);
    return r;
}

/* Stores a number from a json_view. Rejects UINT64_MAX and INT64_MIN for consistency with the
 * lookups in json.h. */
static int set_number(const struct json_field *f, const struct json_view *v, void *to,
                      struct err *err)
{
    uint64_t u;
    int64_t i;

    if (f->type == FIELD_U64 && json_view_u64(v, &u) && u != UINT64_MAX) {
        *(uint64_t *)to = u;
        return 0;
    }
    if (f->type == FIELD_U64 || !json_view_i64(v, &i) || i == INT64_MIN)
        return err_set(err, -ERANGE, "\"%s\" is out of range", f->name);
    if (f->type != FIELD_I64)
        return set_int(f, i, to, err);
    *(int64_t *)to = i;
    return 0;
}

static int get_view_field(const struct json_view *o, const struct json_field *f, void *to,
                          struct err *err)
{
    static const enum json_kind kinds[] = {
        [FIELD_U64] = JSON_NUMBER,        [FIELD_I64] = JSON_NUMBER,
        [FIELD_UNSIGNED] = JSON_NUMBER,   [FIELD_INT] = JSON_NUMBER,
        [FIELD_BOOL] = JSON_BOOL,         [FIELD_STR] = JSON_STRING,
        [FIELD_TEXT] = JSON_STRING,       [FIELD_CHARS] = JSON_STRING,
        [FIELD_HEX] = JSON_STRING,        [FIELD_ARRAY_VIEW] = JSON_ARRAY,
        [FIELD_OBJECT_VIEW] = JSON_OBJECT};
    static const char *const names[] = {[JSON_NUMBER] = "an integer",
                                        [JSON_BOOL] = "true or false",
                                        [JSON_STRING] = "a string",
                                        [JSON_ARRAY] = "an array",
                                        [JSON_OBJECT] = "an object"};
    const struct json_view *v = json_view_find(o, (struct str){f->name, f->name_n});
    enum json_kind kind = kinds[f->type];

    assert(kind != JSON_END);
    if (v == NULL)
        return f->type == FIELD_TEXT ? set_text(f, STR_EMPTY, to) : 0;
    if (v->kind != kind || (kind == JSON_NUMBER && !v->truth))
        return err_set(err, -EINVAL, "\"%s\" must be %s", f->name, names[kind]);
    if (kind == JSON_NUMBER)
        return set_number(f, v, to, err);
    if (kind == JSON_BOOL)
        *(bool *)to = v->truth;
    else if (kind != JSON_STRING)
        *(const struct json_view **)to = v;
    else if (f->type == FIELD_STR)
        *(struct str *)to = v->text;
    else
        return set_from_text(f, v->text, to, err);
    return 0;
}

int json_view_get_fields(const struct json_view *o, const struct json_field *table, size_t n,
                         void *to, struct err *err)
{
    int r = 0;

    for (const struct json_field *f = table; r == 0 && f < table + n; f++)
        r = get_view_field(o, f, field_address(f, to), err);
    return r;
}

/* ---- Writing fields ---- */

static struct kv field_value(const struct json_field *f, const void *at)
{
    switch (f->type) {
    case FIELD_U64:
        return kv_u64(f->name, *(const uint64_t *)at);
    case FIELD_I64:
        return kv_i64(f->name, *(const int64_t *)at);
    case FIELD_UNSIGNED:
        return kv_u64(f->name, *(const unsigned *)at);
    case FIELD_INT:
        return kv_i64(f->name, *(const int *)at);
    case FIELD_BOOL:
        return kv_bool(f->name, *(const bool *)at);
    case FIELD_STR:
        return kv_str(f->name, *(const struct str *)at);
    case FIELD_TEXT:
        return kv_cstr(f->name, *(char *const *)at);
    case FIELD_CHARS:
        return kv_cstr(f->name, at);
    case FIELD_HEX:
        return KV_HEX(f->name, *(const uint64_t *)at);
    case FIELD_ARRAY:
    case FIELD_OBJECT:
    case FIELD_ARRAY_VIEW:
    case FIELD_OBJECT_VIEW:
        break; /* These types can be read but not written. */
    }
    abort();
}

void json_put_fields(struct json_writer *w, const struct json_field *table, size_t n,
                     const void *from)
{
    for (const struct json_field *f = table; f < table + n; f++) {
        struct kv kv = field_value(f, (const char *)from + f->offset);
        bool empty = kv.kind == KV_STR ? kv.s.n == 0 : kv.kind == KV_BOOL ? !kv.b : kv.u == 0;

        if (!empty || !f->optional)
            json_put_all(w, &kv, 1);
    }
}

void json_put_structs(struct json_writer *w, const char *key, const struct json_field *table,
                      size_t n, const void *v, size_t count, size_t size)
{
    json_key_array(w, key);
    for (size_t i = 0; i < count; i++) {
        json_open_object(w);
        json_put_fields(w, table, n, (const char *)v + i * size);
        json_close_object(w);
    }
    json_close_array(w);
}
