/* Parses and classifies the responses of services (see message_helpers.h). JSON is read the way Go
 * decodes it into a struct: keys are case-insensitive, null is treated as missing, and a member of
 * the wrong type makes the whole response invalid. */
#include "common/core/integrations/message_helpers.h"

#include <errno.h>
#include <stdarg.h>

/* Parses `body` as a JSON object. Sets *ret to NULL if the body is a JSON null. */
static int parse(struct str body, bool whole, struct json_object **ret, struct err *err)
{
    struct json_opt opt = {.repair_utf8 = true, .ignore_trailing = !whole};
    struct json_object *o = NULL;

    if (json_parse(body, opt, &o, err) < 0)
        return -EINVAL;
    if (o != NULL && !json_object_is_type(o, json_type_object)) {
        json_object_put(o);
        return err_set(err, -EINVAL, "expected a JSON object");
    }
    *ret = o;
    return 0;
}

bool message_parse_response(const struct engine_delivery *d, bool whole, struct json_object **ret)
{
    struct err err;

    return parse(d->body, whole, ret, &err) == 0;
}

bool message_response_string(struct json_object *o, const char *key, struct str *ret)
{
    struct json_object *v = json_find_nocase(o, key);

    if (v != NULL && !json_object_is_type(v, json_type_string))
        return false;
    *ret = v != NULL ? json_str(v) : STR_EMPTY;
    return true;
}

bool message_response_strings(struct json_object *o, const char *key, const char *between,
                              struct arena *a, struct str *ret)
{
    struct json_object *v = json_find_nocase(o, key);
    bool good = v == NULL || json_object_is_type(v, json_type_array);
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; v != NULL && good && i < json_object_array_length(v); i++) {
        struct json_object *item = json_object_array_get_idx(v, i);

        good = item == NULL || json_object_is_type(item, json_type_string);
        if (i > 0)
            buf_add_str(&b, str_from(between));
        if (item != NULL && good)
            buf_add_str(&b, json_str(item));
    }
    if (good)
        *ret = arena_str(a, buf_str(&b));
    return good;
}

/* ---- extracting several members at once ---- */

/* Returns the member at a slash-separated path, or NULL if it is missing or null, or if one of its
 * parents is not an object. */
static struct json_object *member_at(struct json_object *o, struct str path, struct arena *a)
{
    struct str key;

    while (o != NULL && str_split(&path, '/', &key))
        o = json_find_nocase(o, arena_str(a, key).p);
    return o;
}

static int read_member(struct json_object *o, const struct message_member *m, struct arena *a,
                       struct err *err)
{
    static const enum json_type types[] = {json_type_boolean, json_type_string, json_type_int};
    enum json_type got = json_object_get_type(o);

    if (got != types[m->kind] && !(m->kind == MESSAGE_NUMBER && got == json_type_double))
        return err_set(err, -EINVAL, "field \"%s\" has an unexpected type", m->key);
    if (m->kind == MESSAGE_BOOL)
        *(bool *)m->ret = json_object_get_boolean(o);
    else if (m->kind == MESSAGE_TEXT)
        *(struct str *)m->ret = arena_str(a, json_str(o));
    else
        *(int64_t *)m->ret = json_object_get_int64(o);
    return 0;
}

int message_read_response(const struct integration_call *c, struct str body,
                          const struct message_member *v, size_t n, struct err *err)
{
    struct json_object *o = NULL;
    int r = parse(body, true, &o, err);

    for (size_t i = 0; i < n && r == 0; i++) {
        struct json_object *found = member_at(o, str_from(v[i].key), c->arena);

        if (found != NULL)
            r = read_member(found, &v[i], c->arena, err);
    }
    json_object_put(o);
    return r;
}

/* ---- classifying responses ---- */

const char *message_reason(int status)
{
    if (status == 401 || status == 403)
        return "authError";
    if (status == 429)
        return "rateLimited";
    if (status >= 500 && status < 600)
        return "serverError";
    return status >= 400 && status < 500 ? "clientError" : "other";
}

static bool is_listed_status(const int *v, int status)
{
    for (; v != NULL && *v != 0; v++) {
        if (*v == status)
            return true;
    }
    return false;
}

struct integration_result message_classify_response(const struct integration_call *c,
                                                    const struct engine_delivery *d,
                                                    const int *retry, struct str details)
{
    struct integration_result j = {.verdict = VERDICT_GIVE_UP, .reason = message_reason(d->status)};

    if (d->status >= 200 && d->status < 300)
        return (struct integration_result){.verdict = VERDICT_SENT};
    if (d->status / 100 == 5 || is_listed_status(retry, d->status)) {
        j.verdict = VERDICT_RETRY;
        j.delay_ms = max_i64(d->retry_after_ms, 0);
    }
    j.error = arena_fmt(c->arena, "unexpected status code %d%s" STR_FMT, d->status,
                        details.n > 0 ? ": " : "", STR_ARG(details));
    return j;
}

struct integration_result message_handle_response(struct integration_call *c,
                                                  const struct engine_delivery *d,
                                                  struct engine_send *next UNUSED)
{
    return message_classify_response(c, d, NULL, d->body);
}

struct integration_result message_failure(struct arena *a, enum verdict v, const char *reason,
                                          const char *fmt, ...)
{
    struct integration_result j = {.verdict = v, .reason = reason};
    char text[1024];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    j.error = arena_str(a, str_from(text));
    return j;
}

struct integration_result message_wrap(struct integration_result j, struct arena *a,
                                       struct str words)
{
    if (j.error.n > 0)
        j.error = arena_fmt(a, STR_FMT STR_FMT, STR_ARG(words), STR_ARG(j.error));
    return j;
}
