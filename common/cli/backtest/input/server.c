#include "common/cli/backtest/input/server.h"

#include "common/base/text/words.h"
#include "common/base/utf8.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/url_parts.h"

#include <inttypes.h>
#include <unistd.h>

/* Thanos would otherwise return partial or downsampled data. Other servers ignore these. */
#define THANOS_PARAMS "?partial_response=false&max_source_resolution=0s"
#define CHECK_URL \
    "use the base URL of a Prometheus-compatible server, such as http://prometheus:9090 or " \
    "http://mimir:8080/prometheus"
#define RATE_LIMIT_RETRIES 3
#define RATE_LIMIT_WAIT_MAX_S 30
#define REASON_BYTES_MAX 300

static int get(const struct query_server *s, const char *path, struct cli_response *ret,
               struct err *err)
{
    for (int retries = 0;; retries++) {
        int rc = cli_http_call(&s->http, "GET", path, NULL, ret, err);

        if (rc < 0 || ret->status != 429 || retries == RATE_LIMIT_RETRIES)
            return rc;
        sleep(ret->retry_after_s < 0
                  ? 1
                  : (unsigned)min_i64(ret->retry_after_s, RATE_LIMIT_WAIT_MAX_S));
        cli_response_clear(ret);
    }
}

static int status_error(const struct cli_response *r, struct err *err)
{
    /* Servers and proxies report their limits and timeouts with all of these. */
    bool may_be_too_large =
        r->status == 400 || r->status == 413 || r->status == 422 || r->status >= 500;
    struct buf line CLEARED = BUF_EMPTY;
    struct str reason = STR_EMPTY;

    if (str_contains(buf_str(&r->body), STR("no org id")))
        return err_set(err, -EACCES,
                       "the server needs a tenant (status %ld); set X-Scope-OrgID under "
                       "http_headers in --http.config.file",
                       r->status);
    if (r->status == 401 || r->status == 403)
        return err_set(err, -EACCES, "the server %s (status %ld); %s --http.config.file",
                       r->sent_credentials ? "rejected the credentials" : "requires credentials",
                       r->status, r->sent_credentials ? "check" : "provide them with");
    if (r->status == 429)
        return err_set(err, -EBUSY, "the server limits requests (status 429); try again later");
    if (!may_be_too_large)
        return err_set(err, -EIO, "no query API found (status %ld); " CHECK_URL, r->status);
    if (json_get_str(r->json, "error", &reason, NULL) < 0 || reason.n == 0)
        reason = STR("check the URL and the server's log");
    words_add_line(&line, str_sub(reason, 0, utf8_truncated_length(reason, REASON_BYTES_MAX)));
    return err_set(err, -E2BIG, "the query failed (status %ld): %s", r->status, line.p);
}

static int get_matrix(struct query_server *s, const char *path, struct arena *a, struct matrix *ret,
                      struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct err why;
    int rc = get(s, path, &response, &why);

    if (response.body.overflow)
        return err_set(err, -E2BIG, "the response exceeds %zu MiB", response.body.max / MIB(1));
    if (rc < 0 && strstr(why.text, "timed out") != NULL)
        return err_set(err, -ETIMEDOUT, "%s; check the URL, or increase --timeout", why.text);
    if (rc < 0 && strstr(why.text, "certificate") != NULL)
        return err_set(err, -EIO,
                       "%s; set tls_config in --http.config.file, with ca_file for a private CA or "
                       "a self-signed certificate",
                       why.text);
    if (rc < 0)
        return err_set(err, -EIO, "%s; check the URL", why.text);
    if (response.status != 200)
        return status_error(&response, err);
    if (matrix_parse(buf_str(&response.body), a, ret, &why) < 0)
        return err_set(err, -EBADMSG, "the response is not a query result (%s); " CHECK_URL,
                       why.text);
    s->may_be_partial |= ret->may_be_partial;
    return 0;
}

static void add_seconds(struct buf *path, const char *name, int64_t ms)
{
    buf_add_fmt(path, "&%s=%" PRId64 ".%03" PRId64, name, ms / MS_PER_S, ms % MS_PER_S);
}

int server_query(struct query_server *s, const char *query, int64_t wall_ms, struct arena *a,
                 struct matrix *ret, struct err *err)
{
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_str(&path, STR("/api/v1/query" THANOS_PARAMS));
    cli_path_add_param(&path, "query", query);
    add_seconds(&path, "time", wall_ms);
    return get_matrix(s, path.p, a, ret, err);
}

int server_query_range(struct query_server *s, const char *query, struct query_range range,
                       struct arena *a, struct matrix *ret, struct err *err)
{
    struct buf path CLEARED = BUF_EMPTY;

    buf_add_str(&path, STR("/api/v1/query_range" THANOS_PARAMS));
    cli_path_add_param(&path, "query", query);
    add_seconds(&path, "start", range.start_wall_ms);
    add_seconds(&path, "end", range.end_wall_ms);
    add_seconds(&path, "step", range.step_ms);
    return get_matrix(s, path.p, a, ret, err);
}

const struct json_view *server_find_data(const struct query_server *s, const char *path,
                                         struct arena *a)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    const struct json_view *body;

    if (get(s, path, &response, NULL) < 0 || response.status != 200)
        return NULL;
    if (json_view_parse_object(buf_str(&response.body), a, &body, NULL) < 0)
        return NULL;
    return json_view_find(body, STR("data"));
}

/* Returns the URL without the path of a view in the server's web interface. */
static struct str without_view(struct str url)
{
    static const char *const views[] = {"/classic/graph", "/classic/alerts",
                                        "/graph",         "/query",
                                        "/alerts",        "/rules",
                                        "/targets",       "/service-discovery",
                                        "/status",        "/tsdb-status",
                                        "/config",        "/flags",
                                        "/stores",        "/vmui"};

    for (size_t i = 0; i < ARRAY_SIZE(views); i++) {
        struct str base = str_sub(url, 0, url.n - strnlen(views[i], url.n));

        if (str_ends(url, str_from(views[i])) && str_contains(base, STR("://")))
            return base;
    }
    return url;
}

static int try_url(struct query_server *s, struct str url, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct matrix ignored;

    if (cli_http_set_url(&s->http, url, err) < 0)
        return -EINVAL;
    return server_query(s, "ALERTS[1s]", clock_wall_ms(), scratch, &ignored, err);
}

int server_open(struct query_server *s, const struct cli_http *http, struct str url,
                struct err *err)
{
    struct url_parts parts;
    int rc;

    *s = (struct query_server){.http = *http};
    s->http.third_party = s->http.skip_parsing = true;
    if (cli_http_set_url(&s->http, url, err) < 0)
        return -EINVAL;
    url = str_from(s->http.url);
    if (url_split(url, http->arena, &parts, NULL) < 0 || str_contains(url, STR("@")))
        return err_set(err, -EINVAL,
                       "invalid URL; " CHECK_URL ", and put credentials in --http.config.file");
    s->name = parts.authority.p;
    /* The whole path comes first, because a proxy can serve the API below a path like /query. */
    rc = try_url(s, str_sub(url, 0, str_find_char(url, '?')), err);
    url = without_view(str_from(s->http.url));
    if (rc < 0 && !str_eq_c(url, s->http.url))
        rc = try_url(s, url, err);
    return rc < 0 ? err_wrap(err, "%s", s->name) : 0;
}
