#include "common/core/access/endpoint.h"

static const struct endpoint *row_at(const struct endpoint_table *t, size_t i)
{
    return (const void *)((const char *)t->rows + i * t->row_size);
}

static struct str without_trailing_slashes(struct str path)
{
    while (path.n > 1 && path.p[path.n - 1] == '/')
        path.n--;
    return path;
}

static bool path_matches(struct str path, const struct endpoint *e, struct str *ret_object)
{
    struct str pattern = str_from(e->path), suffix;
    size_t at = str_find_char(pattern, '{');
    struct str rest = str_sub(path, at, path.n);

    *ret_object = STR_EMPTY;
    if (at == pattern.n)
        return str_eq(path, pattern);
    suffix = str_from(strrchr(e->path, '}') + 1);
    *ret_object = str_sub(rest, 0, str_find_char(rest, '/'));
    if ((e->flags & ENDPOINT_SLASHES) != 0 && rest.n > suffix.n)
        *ret_object = str_sub(rest, 0, rest.n - suffix.n);
    return str_starts(path, str_sub(pattern, 0, at)) &&
           str_eq(str_sub(rest, ret_object->n, rest.n), suffix);
}

struct endpoint_match endpoint_find(const struct endpoint_table *t, struct str method,
                                    struct str path)
{
    struct endpoint_match m = {.object = STR_EMPTY};

    path = without_trailing_slashes(path);
    for (size_t i = 0; i < t->n && m.exact == NULL; i++) {
        const struct endpoint *e = row_at(t, i);
        struct str object;

        if (!path_matches(path, e, &object))
            continue;
        if (str_eq_c(method, e->method) || (e->flags & ENDPOINT_ANY_METHOD) != 0)
            m.exact = e;
        if (m.same_path == NULL)
            m.same_path = e;
        m.object = object;
    }
    return m;
}

struct str endpoint_methods(const struct endpoint_table *t, struct str path, struct arena *a)
{
    struct buf b = BUF_EMPTY;
    struct str object;

    for (size_t i = 0; i < t->n; i++) {
        const struct endpoint *e = row_at(t, i);

        if (path_matches(without_trailing_slashes(path), e, &object))
            buf_add_fmt(&b, "%s%s", b.n > 0 ? ", " : "", e->method);
    }
    return buf_take(&b, a);
}

void endpoint_audit(const struct endpoint_match *m, const struct engine_request *r, struct out *out)
{
    const struct endpoint *e = m->exact;
    bool is_change =
        e != NULL && strcmp(e->method, "GET") != 0 && (e->flags & ENDPOINT_UNAUDITED) == 0;

    out_audit(out, &(struct audit_entry){.request_id = r->id,
                                         .action = e != NULL ? e->action : "unknown",
                                         .object = m->object,
                                         .who = r->who,
                                         .only_if_denied = !is_change,
                                         .with_body =
                                             is_change && (e->flags & ENDPOINT_SECRET_BODY) == 0});
}

void endpoint_pass_to_daemon(const struct engine_request *r, struct out *out)
{
    out_reply(out, &(struct engine_reply){.request_id = r->id, .for_daemon = true});
}
