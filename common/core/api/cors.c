#include "common/core/api/cors.h"

#include "common/base/text/search.h"

int cors_origins_new(const char *const *patterns, size_t n, struct regex **ret, struct err *err)
{
    struct buf all CLEARED = BUF_EMPTY;

    *ret = NULL;
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&all, "%s(?:%s)", i > 0 ? "|" : "",
                    strcmp(patterns[i], "*") == 0 ? ".*" : patterns[i]);
    return n > 0 ? regex_new(buf_str(&all), ret, err) : 0;
}

bool cors_origin_allowed(const struct regex *origins, struct str origin)
{
    return origins != NULL && origin.n > 0 && regex_match(origins, origin);
}

/* Returns the "host:port" part of a URL. The port is omitted if it is the scheme's default. */
static struct str authority_of(struct str url)
{
    struct str rest;
    bool tls = str_starts(url, STR("https://"));
    size_t end = 0;

    if (tls || str_starts(url, STR("http://")))
        rest = str_sub(url, tls ? 8 : 7, url.n);
    else
        return STR_EMPTY;
    while (end < rest.n && rest.p[end] != '/' && rest.p[end] != '?' && rest.p[end] != '#')
        end++;
    rest = str_sub(rest, 0, end);
    if (str_ends(rest, tls ? STR(":443") : STR(":80")))
        rest = str_sub(rest, 0, rest.n - (tls ? 4 : 3));
    return rest;
}

/* The scheme is not compared, because it differs if a proxy terminates TLS. */
bool cors_same_origin(struct str origin, struct str host, struct str external_url)
{
    struct str from = authority_of(origin);

    if (from.n == 0) /* the origin is "null" or is not an HTTP URL */
        return false;
    if (str_ends(host, STR(":443")) && str_starts(origin, STR("https://")))
        host = str_sub(host, 0, host.n - 4);
    if (str_ends(host, STR(":80")) && str_starts(origin, STR("http://")))
        host = str_sub(host, 0, host.n - 3);
    return str_eq_nocase(from, host) || str_eq_nocase(from, authority_of(external_url));
}

static bool is_read_only(struct str method)
{
    return str_eq_c(method, "GET") || str_eq_c(method, "HEAD") || str_eq_c(method, "OPTIONS");
}

bool cors_rejects(struct str method, struct str origin, struct str host, struct str external_url,
                  bool allow_writes)
{
    return !allow_writes && origin.n > 0 && !is_read_only(method) &&
           !cors_same_origin(origin, host, external_url);
}

bool cors_is_preflight(const struct engine_request *r)
{
    return str_eq_c(r->method, "OPTIONS") && r->cors_method.n > 0;
}

/* Returns true if the preflight's method is allowed. As in Alertmanager, DELETE is not among the
 * allowed methods. */
static bool method_allowed(const struct engine_request *r, struct str external_url,
                           bool allow_writes)
{
    if (str_eq_c(r->cors_method, "GET") || str_eq_c(r->cors_method, "HEAD"))
        return true;
    return str_eq_c(r->cors_method, "POST") &&
           !cors_rejects(r->cors_method, r->origin, r->host, external_url,
                         allow_writes || r->origin_allowed);
}

static bool headers_allowed(struct str list)
{
    struct str one;

    while (list.n > 0 && str_split(&list, ',', &one)) {
        if (!STR_IS_ONE_OF_NOCASE(str_trim(one), "", "accept", "content-type", "x-requested-with"))
            return false;
    }
    return true;
}

void cors_reply_preflight(const struct engine_request *r, struct str external_url,
                          bool allow_writes, struct out *out)
{
    struct engine_reply reply = {.request_id = r->id,
                                 .status = 204,
                                 .headers = {{"Cache-Control", STR("no-store")},
                                             {"Vary", STR("Origin, Access-Control-Request-Method, "
                                                          "Access-Control-Request-Headers")}}};

    if (r->origin.n > 0 && !r->origin_excluded && method_allowed(r, external_url, allow_writes) &&
        headers_allowed(r->cors_headers)) {
        reply.headers[2] = (struct engine_header){"Access-Control-Allow-Origin", STR("*")};
        reply.headers[3] = (struct engine_header){"Access-Control-Allow-Methods",
                                                  arena_str(out_arena(out), r->cors_method)};
        if (r->cors_headers.n > 0)
            reply.headers[4] = (struct engine_header){"Access-Control-Allow-Headers",
                                                      arena_str(out_arena(out), r->cors_headers)};
    }
    out_reply(out, &reply);
}
