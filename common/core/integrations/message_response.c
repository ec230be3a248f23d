/* Parses and classifies the responses of services (see message_helpers.h). JSON is read the way Go
 * decodes it into a struct: keys are case-insensitive, null is treated as missing, and a member of
 * the wrong type makes the whole response invalid. */
#include "common/core/integrations/message_helpers.h"

#include <errno.h>
#include <stdarg.h>

/* Parses `body` as a JSON object. Sets *ret to NULL if the body is a JSON null. */
static int parse(struct str body, bool whole, struct arena *a, const struct json_view **ret,
                 struct err *err)
{
    struct json_opt opt = {.repair_utf8 = true, .ignore_trailing = !whole, .unique_keys = true};
    const struct json_view *o = NULL;

    if (json_view_parse_with(body, opt, a, &o, err) < 0)
        return -EINVAL;
    if (o->kind != JSON_NULL && o->kind != JSON_OBJECT)
        return err_set(err, -EINVAL, "expected a JSON object");
    *ret = json_view_nonnull(o);
    return 0;
}

bool message_parse_response(const struct engine_delivery *d, bool whole, struct arena *a,
                            const struct json_view **ret)
{
    struct err err;

    return parse(d->body, whole, a, ret, &err) == 0;
}

bool message_response_string(const struct json_view *o, const char *key, struct str *ret)
{
    const struct json_view *v = json_view_find_nocase(o, key);

    if (v != NULL && !json_view_is(v, JSON_STRING))
        return false;
    *ret = v != NULL ? v->text : STR_EMPTY;
    return true;
}

bool message_response_strings(const struct json_view *o, const char *key, const char *between,
                              struct arena *a, struct str *ret)
{
    const struct json_view *v = json_view_find_nocase(o, key);
    bool good = v == NULL || json_view_is(v, JSON_ARRAY);
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; good && i < json_view_count(v); i++) {
        const struct json_view *item = json_view_nonnull(&v->v[i]);

        good = item == NULL || json_view_is(item, JSON_STRING);
        if (i > 0)
            buf_add_str(&b, str_from(between));
        if (item != NULL && good)
            buf_add_str(&b, item->text);
    }
    if (good)
        *ret = arena_str(a, buf_str(&b));
    return good;
}

/* ---- extracting several members at once ---- */

/* Returns the member at a slash-separated path, or NULL if it is missing or null, or if one of its
 * parents is not an object. */
static const struct json_view *member_at(const struct json_view *o, struct str path,
                                         struct arena *a)
{
    struct str key;

    while (o != NULL && str_split(&path, '/', &key))
        o = json_view_find_nocase(o, arena_str(a, key).p);
    return o;
}

static int read_member(const struct json_view *o, const struct message_member *m, struct arena *a,
                       struct err *err)
{
    static const enum json_kind kinds[] = {JSON_BOOL, JSON_STRING, JSON_NUMBER};

    if (o->kind != kinds[m->kind])
        return err_set(err, -EINVAL, "field \"%s\" has an unexpected type", m->key);
    if (m->kind == MESSAGE_BOOL)
        *(bool *)m->ret = o->truth;
    else if (m->kind == MESSAGE_TEXT)
        *(struct str *)m->ret = arena_str(a, o->text);
    else
        *(int64_t *)m->ret = json_view_clamped_i64(o);
    return 0;
}

int message_read_response(const struct integration_call *c, struct str body,
                          const struct message_member *v, size_t n, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    int r = parse(body, true, scratch, &o, err);

    for (size_t i = 0; i < n && r == 0; i++) {
        const struct json_view *found = member_at(o, str_from(v[i].key), c->arena);

        if (found != NULL)
            r = read_member(found, &v[i], c->arena, err);
    }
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
