#include "common/core/integrations/message_url.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"

#include <stdlib.h>

void query_add(struct buf *b, const char *name, struct str value)
{
    if (b->n > 0)
        buf_add_char(b, '&');
    url_escape(b, str_from(name), " ");
    buf_add_char(b, '=');
    url_escape(b, value, " ");
}

int query_order(const void *x, const void *y)
{
    const struct label *a = x, *b = y;
    int order = str_cmp(a->name, b->name);

    return order != 0 ? order : str_cmp(a->value, b->value);
}

struct str basic_auth_value(struct str user, struct str password, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, STR("Basic "));
    base64_add(&b, arena_fmt(a, STR_FMT ":" STR_FMT, STR_ARG(user), STR_ARG(password)), false);
    return buf_take(&b, a);
}

struct str url_segment(struct arena *a, struct str s)
{
    struct buf b = BUF_EMPTY;

    url_escape(&b, s, "$&+:=@");
    return buf_take(&b, a);
}

/* ---- splitting URLs ---- */

struct parts {
    struct str origin; /* scheme://user@host:port */
    struct str path;
    struct str query; /* Includes the leading "?". Empty if there is no query. */
};

static struct parts split(struct str url)
{
    size_t scheme = str_find_char(url, ':');
    size_t host = scheme + 3 <= url.n ? scheme + 3 : url.n; /* Skip "://". */
    size_t path = str_find_any(url, host, "/?#"), query = str_find_any(url, path, "?#");

    return (struct parts){.origin = str_sub(url, 0, path),
                          .path = str_sub(url, path, query),
                          .query = str_sub(url, query, str_find_any(url, query, "#"))};
}

static struct str assemble(struct arena *a, struct str origin, struct str path, struct str query)
{
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, origin);
    if (path.n > 0 && path.p[0] != '/')
        buf_add_char(&b, '/');
    buf_add_str(&b, path);
    buf_add_str(&b, query);
    return buf_take(&b, a);
}

struct str url_authority(struct str url)
{
    struct str origin = split(url).origin;
    size_t at = str_find_char(origin, ':') + 3;

    for (size_t i = at; i < origin.n; i++) {
        if (origin.p[i] == '@')
            at = i + 1;
    }
    return str_sub(origin, at, origin.n);
}

struct str url_path(struct str url)
{
    return split(url).path;
}

/* ---- building URLs ---- */

struct str url_append(struct arena *a, struct str url, struct str raw)
{
    struct parts p = split(url);
    struct buf plain CLEARED = BUF_EMPTY, path CLEARED = BUF_EMPTY;

    (void)url_unescape(&plain, p.path, false, NULL);
    buf_add_str(&plain, raw);
    url_escape(&path, buf_str(&plain), "$&+,/:;=@");
    return assemble(a, p.origin, buf_str(&path), p.query);
}

struct str url_join(struct arena *a, struct str url, struct str path)
{
    struct parts p = split(url);
    struct str all = arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(p.path), STR_ARG(path));
    struct str rest = all, segment;
    struct buf b CLEARED = BUF_EMPTY;

    while (str_split(&rest, '/', &segment)) {
        if (segment.n == 0 || str_eq_c(segment, "."))
            continue;
        if (!str_eq_c(segment, "..")) {
            buf_add_char(&b, '/');
            buf_add_str(&b, segment);
            continue;
        }
        while (b.n > 0 && b.p[--b.n] != '/')
            ;
    }
    return assemble(a, p.origin, buf_str(&b), p.query);
}

struct parameter {
    struct str key, value;
    size_t position;
};

struct parameters {
    struct parameter *v;
    size_t n, cap;
};

static int compare(const void *x, const void *y)
{
    const struct parameter *a = x, *b = y;
    int order = str_cmp(a->key, b->key);

    return order != 0 ? order : a->position < b->position ? -1 : a->position > b->position;
}

/* Parses a query string. Like Go, this skips parameters that contain a semicolon or an invalid
 * escape. */
static void parse_query(struct parameters *to, struct str query, struct arena *a)
{
    struct str piece;

    while (str_split(&query, '&', &piece)) {
        size_t equals = str_find_char(piece, '=');
        struct buf key CLEARED = BUF_EMPTY, value CLEARED = BUF_EMPTY;

        if (piece.n > 0 && str_find_char(piece, ';') == piece.n &&
            url_unescape(&key, str_sub(piece, 0, equals), true, NULL) &&
            url_unescape(&value, str_sub(piece, equals + 1, piece.n), true, NULL)) {
            size_t position = to->n;

            *ARENA_PUSH(a, to) = (struct parameter){.key = arena_str(a, buf_str(&key)),
                                                    .value = arena_str(a, buf_str(&value)),
                                                    position};
        }
    }
}

struct str url_with_parameter(struct arena *a, struct str url, const char *key, struct str value)
{
    struct parts p = split(url);
    struct parameters all = {0};
    struct buf query CLEARED = BUF_EMPTY;
    size_t position;

    if (p.query.n > 0)
        parse_query(&all, str_sub(p.query, 1, p.query.n), a);
    position = all.n;
    *ARENA_PUSH(a, &all) = (struct parameter){.key = str_from(key), .value = value, position};
    qsort(all.v, all.n, sizeof(*all.v), compare);
    for (size_t i = 0; i < all.n; i++) {
        if (str_eq_c(all.v[i].key, key) && all.v[i].position != position)
            continue;
        query_add(&query, all.v[i].key.p, all.v[i].value);
    }
    return assemble(a, p.origin, p.path, arena_fmt(a, "?" STR_FMT, STR_ARG(buf_str(&query))));
}
