#include "common/core/api/http_params.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

static bool decode(struct str s, struct arena *a, struct str *ret)
{
    struct buf b = BUF_EMPTY;
    bool good = url_unescape(&b, s, true, NULL);

    *ret = buf_take(&b, a);
    return good;
}

struct http_params http_query_parse(struct str query, struct arena *a)
{
    struct http_param *v = ARENA_ARRAY(a, struct http_param, HTTP_PARAMS_MAX);
    size_t n = 0;
    struct str pair;

    while (n < HTTP_PARAMS_MAX && str_split(&query, '&', &pair)) {
        size_t eq = str_find_char(pair, '=');

        if (pair.n == 0 || str_find_char(pair, ';') < pair.n)
            continue;
        if (decode(str_sub(pair, 0, eq), a, &v[n].name) &&
            decode(str_sub(pair, eq + 1, pair.n), a, &v[n].value))
            n++;
    }
    return (struct http_params){.v = v, .n = n};
}

struct str http_param_get(const struct http_params *q, const char *name)
{
    for (size_t i = q->n; i > 0; i--) {
        if (str_eq_c(q->v[i - 1].name, name))
            return q->v[i - 1].value;
    }
    return (struct str){0};
}

bool http_param_bool(const struct http_params *q, const char *name, bool fallback)
{
    struct str v = http_param_get(q, name);

    if (v.n == 0)
        return fallback;
    return STR_IS_ONE_OF_NOCASE(v, "true", "1", "yes", "ok", "y", "on", "selected", "checked", "t",
                                "enabled");
}

struct str http_media_type(struct str content_type)
{
    return str_trim(str_sub(content_type, 0, str_find_char(content_type, ';')));
}

/* Returns true if the media range has a quality of zero, such as "q=0" or "q=0.000". */
static bool has_zero_quality(struct str range)
{
    struct str param;

    while (str_split(&range, ';', &param)) {
        struct str q = str_trim(param);

        if (!str_starts(q, STR("q=")) && !str_starts(q, STR("Q=")))
            continue;
        q = str_sub(q, 2, q.n);
        while (q.n > 0 && (q.p[q.n - 1] == '0' || q.p[q.n - 1] == '.'))
            q.n--;
        return q.n == 0;
    }
    return false;
}

bool http_accepts_json(struct str accept)
{
    struct str one;

    if (str_trim(accept).n == 0)
        return true;
    while (str_split(&accept, ',', &one)) {
        struct str type = http_media_type(one);

        if (!has_zero_quality(one) &&
            (str_eq_nocase(type, STR("*/*")) || str_eq_nocase(type, STR("application/*")) ||
             str_eq_nocase(type, STR("application/json"))))
            return true;
    }
    return false;
}

bool http_body_blank(struct str body)
{
    for (size_t i = 0; i < body.n; i++) {
        char c = body.p[i];

        if (c != ' ' && c != '\t' && c != '\n' && c != '\r')
            return false;
    }
    return true;
}

struct str http_path_segment(struct str path, const char *prefix)
{
    struct str rest = str_sub(path, strlen(prefix), path.n);

    return str_sub(rest, 0, str_find_char(rest, '/'));
}
