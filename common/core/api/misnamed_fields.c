#include "common/core/api/misnamed_fields.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/typo.h"

#include <errno.h>

#define NAME_BYTES_MAX 32 /* longer names cannot resemble a known field */

static struct str normalize(struct str name, char ret[NAME_BYTES_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < name.n && n < NAME_BYTES_MAX; i++) {
        if (name.p[i] != '_' && name.p[i] != '-' && name.p[i] != ' ')
            ret[n++] = ascii_lower(name.p[i]);
    }
    return (struct str){.p = ret, .n = n};
}

static bool resembles(struct str key, const struct restricting_field *f, bool allow_typo)
{
    char key_bytes[NAME_BYTES_MAX], name_bytes[NAME_BYTES_MAX];
    struct str name = normalize(str_from(f->name), name_bytes);
    struct str synonyms = str_from(f->synonyms), synonym;

    key = normalize(key, key_bytes);
    if (str_eq(key, name) || (allow_typo && word_is_typo(key, name)))
        return true;
    while (str_split(&synonyms, ' ', &synonym)) {
        if (str_eq(key, normalize(synonym, name_bytes)))
            return true;
    }
    return false;
}

/* Returns true if the value has the same effect as omitting the field. */
static bool is_default(const struct json_view *value, const struct restricting_field *f)
{
    switch (value != NULL ? value->kind : JSON_NULL) {
    case JSON_NULL:
        return true;
    case JSON_BOOL:
        return value->truth == f->true_by_default;
    case JSON_STRING:
        return value->text.n == 0;
    default:
        return false;
    }
}

static bool has_expected_type(const struct json_view *value, const struct restricting_field *f)
{
    return f->type == JSON_NUMBER ? json_view_is_integer(value) : value->kind == f->type;
}

static int check_field(const struct json_view *body, const struct restricting_field *f,
                       struct err *err)
{
    if (!is_default(json_view_find(body, str_from(f->name)), f))
        return 0;
    JSON_VIEW_EACH (body, it) {
        if (!is_default(it, f) && resembles(it->key, f, has_expected_type(it, f)))
            return err_set(err, -EINVAL, "unknown field \"%.40s\"; did you mean \"%s\"?", it->key.p,
                           f->name);
    }
    return 0;
}

int misnamed_check(const struct json_view *body, const struct restricting_field *fields, size_t n,
                   struct err *err)
{
    for (size_t i = 0; body != NULL && i < n; i++) {
        if (check_field(body, &fields[i], err) < 0)
            return -EINVAL;
    }
    return 0;
}

int misnamed_check_query(const struct http_params *query, const struct restricting_field *fields,
                         size_t n, struct err *err)
{
    for (size_t k = 0; k < query->n; k++) {
        for (size_t i = 0; i < n; i++) {
            if (resembles(query->v[k].name, &fields[i], false))
                return err_set(
                    err, -EINVAL,
                    "\"%s\" is not accepted as a URL parameter; put it in the request body",
                    fields[i].name);
        }
    }
    return 0;
}
