#include "common/cli/lib/http_client.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "common/cli/lib/global_urls.h"
#include "common/cli/lib/option_defaults.h"
#include "common/cli/lib/table.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/sys/url_parts.h"
#include "common/io/tls/tls_roots.h"

#include <curl/curl.h>
#include <errno.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#define RESPONSE_BYTES_MAX MIB(64)
#define PASSWORD_BYTES_MAX KIB(4)

const struct cli_option cli_http_options[CLI_HTTP_OPTIONS_N] = {
    {.name = "global.url",
     .value = "URL",
     .help = "URL of a global node, such as https://g1:9193, or a comma-separated list"},
    {.name = "user", .letter = 'u', .value = "NAME", .help = "User name for basic authentication"},
    {.name = "password-file",
     .value = "FILE",
     .help = "File that contains the password for --user"},
    {.name = "token-file", .value = "FILE", .help = "File that contains an API token"},
    {.name = "ca",
     .value = "FILE",
     .help = "CA certificate for verifying the server, in PEM format (default: the system CAs)"},
    {.name = "cert", .value = "FILE", .help = "Client certificate, in PEM format"},
    {.name = "key",
     .value = "FILE",
     .help = "Private key of the client certificate, in PEM format"},
    {.name = "timeout", .value = "DURATION", .help = "Timeout for each request", .fallback = "30s"},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "Output format: table, extended or json",
     .fallback = "table"},
};

/* --- Settings --- */

static int read_password(struct arena *arena, const char *file, const char **ret, struct err *err)
{
    struct buf text CLEARED = BUF_EMPTY;
    int rc = file_read(file, PASSWORD_BYTES_MAX, &text, err);

    if (rc == 0)
        *ret = arena_str(arena, str_trim(buf_str(&text))).p;
    return rc;
}

static const char *unescape(struct arena *a, struct str text)
{
    char *decoded = curl_easy_unescape(NULL, arena_str(a, text).p, 0, NULL);
    const char *copy = arena_str(a, str_from(decoded)).p;

    curl_free(decoded);
    return copy;
}

/* Moves USER:PASSWORD@ from the URL into the credentials of *h, decoding percent escapes. This way
 * the credentials are also sent when a response redirects us to another node of the same tier. */
static void extract_userinfo(struct cli_http *h, struct str *base)
{
    size_t scheme = str_starts(*base, STR("https://")) ? 8 : 7;
    struct str rest = str_sub(*base, scheme, base->n), user, password = STR_EMPTY;
    struct str authority = str_sub(rest, 0, str_find_char(rest, '/'));
    size_t at = str_find_char(authority, '@'), colon;

    if (at == authority.n)
        return;
    user = str_sub(authority, 0, at);
    colon = str_find_char(user, ':');
    if (colon < user.n)
        password = str_sub(user, colon + 1, user.n);
    user = str_sub(user, 0, colon);
    h->user = unescape(h->arena, user);
    h->password = unescape(h->arena, password);
    *base = arena_fmt(h->arena, STR_FMT STR_FMT, STR_ARG(str_sub(*base, 0, scheme)),
                      STR_ARG(str_sub(rest, at + 1, rest.n)));
}

static const char *find_url(const struct cli_args *a)
{
    const char *url = cli_get_given(a, "global.url");

    if (url == NULL)
        url = getenv("TOCSIN_GLOBAL_URL");
    if (url == NULL)
        url = cli_get(a, "global.url");
    return url != NULL && url[0] != '\0' ? url : NULL;
}

bool cli_http_is_configured(const struct cli_args *a)
{
    return find_url(a) != NULL;
}

int cli_http_set_output(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    const char *output = cli_get(a, "output");

    h->json = strcmp(output, "json") == 0;
    if (!h->json && strcmp(output, "table") != 0 && strcmp(output, "simple") != 0 &&
        strcmp(output, "extended") != 0)
        return err_set(err, -EINVAL, "invalid --output \"%s\": expected table, extended or json",
                       output);
    table_set_extended(strcmp(output, "extended") == 0);
    return 0;
}

static const char *find_setting(const struct cli_args *a, const char *name)
{
    return a->settings != NULL ? settings_find(a->settings, name, CLI_SETTINGS_OWN) : NULL;
}

static bool has_password(const struct cli_http *h)
{
    return h->password != NULL && h->password[0] != '\0';
}

static int set_token(struct cli_http *h, struct str token, const char *source, struct err *err)
{
    if (!bearer_is_valid(token))
        return err_set(err, -EINVAL, "%s must contain an API token and nothing else", source);
    h->bearer = arena_str(h->arena, token).p;
    return 0;
}

static int read_token(struct cli_http *h, const char *file, struct err *err)
{
    const char *token = NULL;
    int rc = read_password(h->arena, file, &token, err);

    return rc != 0 ? rc : set_token(h, str_from(token), file, err);
}

/* Uses the API token from the environment or the settings, if there is one. */
static int use_default_token(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    const char *token = getenv("TOCSIN_TOKEN"), *file = find_setting(a, "token-file");

    if (token != NULL && token[0] != '\0')
        return set_token(h, str_trim(str_from(token)), "TOCSIN_TOKEN", err);
    return file != NULL ? read_token(h, file, err) : 0;
}

/* Uses the saved session unless there are other credentials. If `user` is not NULL, the session
 * must be that user's. */
static void use_session(struct cli_http *h, const char *user)
{
    const struct saved_session *s;

    if (h->bearer != NULL || h->password != NULL || h->tls.cert != NULL || h->tls.cert_pem != NULL)
        return;
    s = saved_session_find(h->url, h->arena);
    if (s != NULL && (user == NULL || str_eq_c(s->user, user))) {
        h->session = s;
        h->bearer = s->token.p;
    }
}

/* The order of precedence is the options, the URL, the environment, the settings and a session. */
static int apply_credentials(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    const char *(*get)(const struct cli_args *, const char *) =
        has_password(h) ? cli_get_given : cli_get;
    const char *user = get(a, "user"), *password_file = get(a, "password-file");
    const char *token_file = cli_get_given(a, "token-file");
    bool names_login =
        cli_get_given(a, "user") != NULL || cli_get_given(a, "password-file") != NULL;

    if (token_file != NULL && names_login)
        return err_set(err, -EINVAL, "--token-file cannot be used with --user or --password-file");
    if (token_file != NULL)
        return read_token(h, token_file, err);
    if (!names_login && !has_password(h) && cli_get_given(a, "cert") == NULL &&
        use_default_token(a, h, err) < 0)
        return err->code;
    if (user != NULL)
        h->user = user;
    if (h->bearer == NULL && password_file != NULL)
        return read_password(h->arena, password_file, &h->password, err);
    use_session(h, cli_get_given(a, "user"));
    return 0;
}

int cli_http_connect_for_login(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    const char *url = find_url(a), *timeout = cli_get(a, "timeout");

    *h = (struct cli_http){.arena = cli_arena()};
    if (url == NULL)
        return err_set(err, -EINVAL, CLI_HTTP_NO_GLOBAL);
    if (cli_http_timeout(timeout, &h->timeout_ms, err) < 0)
        return err->code;
    h->tls.ca = cli_get(a, "ca");
    h->tls.cert = cli_get(a, "cert");
    h->tls.key = cli_get(a, "key");
    if ((h->tls.cert == NULL) != (h->tls.key == NULL))
        return err_set(err, -EINVAL, "--cert and --key must be used together");
    if (global_urls_choose(h, str_from(url), err) < 0)
        return err_wrap(err, "invalid global node URL");
    return apply_credentials(a, h, err);
}

int cli_http_connect(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    int rc = cli_http_connect_for_login(a, h, err);

    if (rc == 0)
        global_urls_choose_in_session(a, h);
    return rc;
}

static void use_saved_tls(const struct cli_args *a, struct cli_http *h)
{
    h->tls.ca = find_setting(a, "ca");
    h->tls.cert = find_setting(a, "cert");
    h->tls.key = find_setting(a, "key");
}

int cli_http_use_saved_login(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    const char *password_file = find_setting(a, "password-file");
    int rc;

    use_saved_tls(a, h);
    if (h->user != NULL)
        return 0;
    h->user = find_setting(a, "user");
    rc = use_default_token(a, h, err);
    if (rc == 0 && h->bearer == NULL && password_file != NULL)
        rc = read_password(h->arena, password_file, &h->password, err);
    if (rc == 0)
        use_session(h, NULL);
    return rc;
}

int cli_http_use_global(const struct cli_args *a, struct cli_http *h, struct str urls,
                        struct err *err)
{
    use_saved_tls(a, h);
    if (global_urls_choose(h, urls, err) < 0)
        return err_wrap(err, "invalid global node URL");
    if (cli_http_use_saved_login(a, h, err) < 0)
        return err->code;
    global_urls_choose_in_session(a, h);
    return 0;
}

static bool is_listed(const struct cli_http *h, struct str urls)
{
    struct cli_http listed = {.arena = h->arena};

    while (cli_http_set_url(&listed, global_urls_next(&urls), NULL) == 0) {
        if (strcmp(listed.url, h->url) == 0)
            return true;
    }
    return false;
}

int cli_http_use_login_if_global(const struct cli_args *a, struct cli_http *h, struct err *err)
{
    const char *url = getenv("TOCSIN_GLOBAL_URL");

    if (url == NULL)
        url = find_setting(a, "global.url");
    if (is_listed(h, str_from(url)) && use_default_token(a, h, err) < 0)
        return err->code;
    use_session(h, NULL);
    return 0;
}

int cli_http_open_with_edge(const struct cli_args *a, const struct cli_http *edge,
                            struct cli_http *ret, struct err *err)
{
    const char *url = find_url(a);
    struct cli_http h = {.arena = edge->arena,
                         .timeout_ms = edge->timeout_ms,
                         .deadline_mono_ms = edge->deadline_mono_ms,
                         .verbose = edge->verbose};

    if (url == NULL)
        return err_set(err, -ENOENT,
                       "no global node URL is configured; use --global.url or set global.url in "
                       "~/.config/tocsin/tocsinctl.yml");
    if (cli_http_use_global(a, &h, str_from(url), err) < 0)
        return err->code;
    *ret = h;
    return 0;
}

int cli_http_timeout(const char *text, int64_t *ret_ms, struct err *err)
{
    int64_t ms;

    if (go_duration_parse(str_from(text), &ms, NULL) < 0 || ms <= 0 || ms > MS_PER_DAY)
        return err_set(
            err, -EINVAL,
            "invalid --timeout \"%s\": expected a positive duration such as 10s (maximum 24h)",
            text);
    *ret_ms = ms;
    return 0;
}

int cli_http_set_url(struct cli_http *h, struct str url, struct err *err)
{
    if (!str_starts(url, STR("http://")) && !str_starts(url, STR("https://")))
        return err_set(err, -EINVAL, "the URL must start with http:// or https://");
    extract_userinfo(h, &url);
    /* Drop the fragment of a URL that was copied from the browser. */
    url = str_sub(url, 0, str_find_char(url, '#'));
    while (str_ends(url, STR("/")))
        url.n--;
    h->url = arena_str(h->arena, url).p;
    return 0;
}

bool cli_http_is_safe_url(const struct cli_http *h, struct str url)
{
    return !str_starts(str_from(h->url), STR("https://")) || str_starts(url, STR("https://"));
}

int cli_http_open(const struct cli_args *a, struct cli_http *ret, struct err *err)
{
    int rc = cli_http_connect(a, ret, err);

    return rc < 0 ? rc : cli_http_set_output(a, ret, err);
}

/* --- Requests --- */

static size_t on_body(char *data, size_t size, size_t n, void *arg)
{
    struct buf *b = arg;

    buf_add(b, data, size * n);
    return b->overflow ? CURL_WRITEFUNC_ERROR : size * n;
}

static void set_pem(CURL *easy, CURLoption file, const char *path, CURLoption blob,
                    const char *inline_pem)
{
    struct curl_blob b = {.flags = CURL_BLOB_COPY};

    if (path != NULL)
        curl_easy_setopt(easy, file, path);
    if (inline_pem == NULL)
        return;
    b.data = xstrdup(inline_pem); /* libcurl copies the data, but requires a non-const pointer. */
    b.len = strlen(inline_pem);
    curl_easy_setopt(easy, blob, &b);
    free(b.data);
}

/* Installs the system root certificates from tls_roots instead of libcurl's defaults, so that we
 * trust the same CAs as amtool. */
static CURLcode on_ssl_ctx(CURL *easy UNUSED, void *ctx, void *arg UNUSED)
{
    /* tls_roots is not thread-safe, and "silence import" connects from several threads. */
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

    pthread_mutex_lock(&mutex);
    SSL_CTX_set1_cert_store(ctx, tls_roots());
    pthread_mutex_unlock(&mutex);
    return CURLE_OK;
}

static void set_tls(CURL *easy, const struct cli_tls *t)
{
    long min = t->min != 0 ? t->min : (long)CURL_SSLVERSION_TLSv1_2;

    curl_easy_setopt(easy, CURLOPT_SSLVERSION, min | t->max);
    set_pem(easy, CURLOPT_CAINFO, t->ca, CURLOPT_CAINFO_BLOB, t->ca_pem);
    curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
    /* The default of a bundled libcurl is Debian's path, which other distributions do not have. */
    curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, tls_roots_bundle());
    if (t->ca == NULL && t->ca_pem == NULL) {
        curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
        curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_ssl_ctx);
    }
    set_pem(easy, CURLOPT_SSLCERT, t->cert, CURLOPT_SSLCERT_BLOB, t->cert_pem);
    set_pem(easy, CURLOPT_SSLKEY, t->key, CURLOPT_SSLKEY_BLOB, t->key_pem);
    if (t->insecure) {
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
}

/* Returns the request timeout in milliseconds, limited to the time left until the command's
 * deadline. The result is at least 1 because libcurl treats 0 as no timeout. */
static long remaining_timeout_ms(const struct cli_http *h)
{
    int64_t ms = h->timeout_ms;

    if (h->deadline_mono_ms != 0)
        ms = clamp_i64(h->deadline_mono_ms - clock_mono_ms(), 1, ms);
    return (long)ms;
}

static void set_options(CURL *easy, const struct cli_http *h, const char *method, const char *body)
{
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "tocsinctl/" TOCSIN_VERSION);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, remaining_timeout_ms(h));
    if (h->bearer != NULL) {
        curl_easy_setopt(easy, CURLOPT_HTTPAUTH, (long)CURLAUTH_BEARER);
        curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER, h->bearer);
    }
    if (h->bearer == NULL && h->user != NULL)
        curl_easy_setopt(easy, CURLOPT_USERNAME, h->user);
    if (h->bearer == NULL && h->password != NULL)
        curl_easy_setopt(easy, CURLOPT_PASSWORD, h->password);
    set_tls(easy, &h->tls);
    if (h->proxy != NULL)
        curl_easy_setopt(easy, CURLOPT_PROXY, h->proxy);
    if (h->no_proxy != NULL)
        curl_easy_setopt(easy, CURLOPT_NOPROXY, h->no_proxy);
    curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, h->follow && h->bearer == NULL ? 1L : 0L);
    if (body != NULL)
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body);
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method);
}

static struct curl_slist *make_headers(const struct cli_http *h)
{
    struct curl_slist *list = curl_slist_append(NULL, "Content-Type: application/json");

    for (size_t i = 0; i < h->headers_n && list != NULL; i++) {
        struct curl_slist *longer = curl_slist_append(list, h->headers[i]);

        if (longer == NULL)
            curl_slist_free_all(list);
        list = longer;
    }
    return list;
}

/* State for using a TLS server name that differs from the URL's host. libcurl always takes the TLS
 * name from the URL, so we put the server name into the URL. The connection and the Host header
 * still use the original host and port. */
struct name_override {
    CURLU *url;
    struct curl_slist *connect_to;
    char *host, *port;
};

static bool override_server_name(struct name_override *r, CURL *easy, const struct cli_http *h,
                                 const char *url, struct curl_slist **headers)
{
    struct curl_slist *longer = NULL;
    struct buf b CLEARED = BUF_EMPTY;

    r->url = curl_url();
    if (r->url == NULL || curl_url_set(r->url, CURLUPART_URL, url, 0) != CURLUE_OK ||
        curl_url_get(r->url, CURLUPART_HOST, &r->host, 0) != CURLUE_OK ||
        curl_url_get(r->url, CURLUPART_PORT, &r->port, CURLU_DEFAULT_PORT) != CURLUE_OK ||
        curl_url_set(r->url, CURLUPART_HOST, h->tls.server_name, 0) != CURLUE_OK)
        return false;
    buf_add_fmt(&b, "%s:%s:%s:%s", h->tls.server_name, r->port, r->host, r->port);
    r->connect_to = curl_slist_append(NULL, b.p);
    buf_reset(&b);
    buf_add_fmt(&b, "Host: %s:%s", r->host, r->port);
    longer = curl_slist_append(*headers, b.p);
    if (r->connect_to == NULL || longer == NULL)
        return false;
    *headers = longer;
    curl_easy_setopt(easy, CURLOPT_CURLU, r->url);
    curl_easy_setopt(easy, CURLOPT_CONNECT_TO, r->connect_to);
    return true;
}

static void name_override_clear(struct name_override *r)
{
    curl_free(r->host);
    curl_free(r->port);
    curl_slist_free_all(r->connect_to);
    curl_url_cleanup(r->url);
}

static bool has_credentials(const struct cli_http *h)
{
    static const struct str name = STR_INIT("Authorization:");

    for (size_t i = 0; i < h->headers_n; i++) {
        if (str_eq_nocase(str_sub(str_from(h->headers[i]), 0, name.n), name))
            return true;
    }
    return h->user != NULL || h->bearer != NULL;
}

/* Returns the "error" field of the response, or NULL. */
static const char *error_field(const struct cli_response *a)
{
    struct json_object *error = json_object_object_get(a->json, "error");

    return json_object_is_type(error, json_type_string) ? json_object_get_string(error) : NULL;
}

/* The node's general request to authenticate is replaced, because it cannot name our options. */
static void describe_rejection(const struct cli_http *h, struct cli_response *a)
{
    const char *reason = error_field(a), *text;

    if (reason != NULL && (strcmp(reason, "Unauthorized") == 0 ||
                           str_starts(str_from(reason), STR("authentication required"))))
        reason = NULL;
    if (h->session != NULL) {
        text = "your session has expired or was logged out; run \"tocsinctl login\"";
        reason = NULL;
    } else if (reason != NULL) {
        text = "authentication failed: ";
    } else if (a->sent_credentials) {
        text = "authentication failed; check the user name and the password or token";
    } else {
        text = "authentication required; run \"tocsinctl login\", or use --token-file, --user and "
               "--password-file, or --cert and --key (for an edge, put the login in its URL or use "
               "--http.config.file)";
    }
    (void)snprintf(a->rejection, sizeof(a->rejection), "%s%s", text, reason != NULL ? reason : "");
}

static int64_t retry_after_s(CURL *easy)
{
    struct curl_header *header;
    curl_off_t parsed = 0;
    int64_t reset;

    if (curl_easy_header(easy, "Retry-After", 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
        curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &parsed);
        return max_i64(parsed, 0);
    }
    if (curl_easy_header(easy, "RateLimit-Reset", 0, CURLH_HEADER, -1, &header) == CURLHE_OK &&
        str_to_i64(str_from(header->value), &reset))
        return max_i64(reset, 0);
    return -1;
}

static int call_once(const struct cli_http *h, const char *method, const char *url,
                     const char *body, struct cli_response *ret, struct err *err)
{
    char why[CURL_ERROR_SIZE] = "";
    struct curl_slist *headers = make_headers(h);
    CURL *easy = curl_easy_init();
    struct name_override name_override = {0};
    CURLcode rc = CURLE_URL_MALFORMAT;

    if (easy != NULL && headers != NULL &&
        (h->tls.server_name == NULL ||
         override_server_name(&name_override, easy, h, url, &headers))) {
        set_options(easy, h, method, body);
        if (h->tls.server_name == NULL)
            curl_easy_setopt(easy, CURLOPT_URL, url);
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
        curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, why);
        curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, &ret->body);
        rc = curl_easy_perform(easy);
        curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &ret->status);
        ret->retry_after_s = retry_after_s(easy);
    }
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
    name_override_clear(&name_override);
    ret->sent_credentials = has_credentials(h);
    if (h->verbose)
        fprintf(stderr, "%s %s: %ld\n", method, url, ret->status);
    if (rc != CURLE_OK)
        return err_set(
            err, -EIO, "%s%s", why[0] != '\0' ? why : curl_easy_strerror(rc),
            strstr(why, "wrong version number") != NULL
                ? "; the server does not appear to use TLS, so try http:// instead of https://"
                : "");
    if (h->skip_parsing && ret->status == 200)
        return 0;
    if (json_parse(buf_str(&ret->body), (struct json_opt){0}, &ret->json, NULL) < 0)
        ret->json = NULL;
    if (ret->status == 401)
        describe_rejection(h, ret);
    return 0;
}

static void response_init(struct cli_response *a)
{
    *a = (struct cli_response){.retry_after_s = -1};
    buf_init(&a->body, RESPONSE_BYTES_MAX);
}

void cli_response_clear(struct cli_response *a)
{
    json_object_put(a->json);
    buf_clear(&a->body);
    response_init(a);
}

/* Builds the URL to retry after a 421 or 503 response, and returns false if there is none. The
 * response's "url" is either a node's base URL or a complete URL with a path. A 503 without "url"
 * means that the node itself is unavailable. Never redirects from https to http, because the
 * credentials are sent again. */
static bool find_redirect_url(const struct cli_http *h, const struct cli_response *a,
                              const char *path, struct buf *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1));
    struct str url = STR_EMPTY;
    struct url_parts parts;

    if ((a->status != 421 && a->status != 503) || json_get_str(a->json, "url", &url, NULL) < 0)
        return false;
    while (str_ends(url, STR("/")))
        url.n--;
    if (url_split(url, scratch, &parts, NULL) < 0 || !cli_http_is_safe_url(h, url))
        return false;
    buf_add_str(ret, url);
    if (str_eq_c(parts.path, "/"))
        buf_add_str(ret, str_from(path));
    return true;
}

static int check_destination(const struct cli_http *h, const char *url, struct err *err)
{
    if (h->session == NULL || saved_session_covers(h->session, url))
        return 0;
    return err_set(err, -EPERM,
                   "your session is not valid for %s; if this is a new global node, run "
                   "\"tocsinctl login\" again",
                   url);
}

int cli_http_call(const struct cli_http *h, const char *method, const char *path, const char *body,
                  struct cli_response *ret, struct err *err)
{
    struct buf url CLEARED = BUF_EMPTY;
    int rc;

    response_init(ret);
    buf_add_fmt(&url, "%s%s", h->url, path);
    rc = check_destination(h, h->url, err);
    if (rc == 0)
        rc = call_once(h, method, url.p, body, ret, err);
    buf_reset(&url);
    if (rc == 0 && !h->third_party && find_redirect_url(h, ret, path, &url)) {
        rc = check_destination(h, url.p, err);
        if (rc < 0)
            return rc;
        fprintf(stderr, "tocsinctl: this node cannot handle the request; retrying at %s\n", url.p);
        cli_response_clear(ret);
        rc = call_once(h, method, url.p, body, ret, err);
    }
    return rc;
}

const char *cli_response_error(const struct cli_response *a)
{
    struct json_object *detail = json_object_object_get(a->json, "detail");

    if (a->status == 401)
        return a->rejection;
    if (error_field(a) != NULL && json_object_is_type(detail, json_type_string))
        return cli_text("%s: %s", error_field(a), json_object_get_string(detail));
    if (error_field(a) != NULL)
        return error_field(a);
    switch (a->status) {
    case 403:
        return "permission denied";
    case 404:
        return "not found";
    case 503:
        return "the node is temporarily unavailable";
    default:
        return "unexpected response";
    }
}

int cli_http_get(const struct cli_http *h, const char *path, struct cli_response *ret,
                 struct err *err)
{
    int rc = cli_http_call(h, "GET", path, NULL, ret, err);

    if (rc < 0)
        return rc;
    /* Detect a URL that points to an edge. Apart from its own incidents, an edge serves nothing
     * under /api/v1. It responds with 404, or with 410 for paths of Alertmanager's removed v1
     * API. */
    if (str_starts(str_from(path), STR("/api/v1/")) &&
        (ret->status == 410 || (ret->status == 404 && ret->json == NULL)))
        return err_set(err, -EIO,
                       "this command requires a global node, but %s is not a global node", h->url);
    if (ret->status != 200)
        return err_set(err, -EIO, "%s (status %ld)", cli_response_error(ret), ret->status);
    if (ret->json == NULL || !json_object_is_type(ret->json, json_type_object))
        return err_set(
            err, -EIO,
            "the response is not a JSON object; check that the URL points to a global node");
    return 0;
}

/* Appends an object, such as labels or roles, as name="value" pairs in matcher syntax. */
static void add_object(struct buf *b, struct json_object *v)
{
    const char *sep = "";

    json_object_object_foreach(v, key, value)
    {
        buf_add_fmt(b, "%s%s=", sep, key);
        buf_add_str(b, json_plain_text(value));
        sep = ", ";
    }
}

void cli_add_json(struct buf *b, struct json_object *v)
{
    switch (json_object_get_type(v)) {
    case json_type_null:
        return;
    case json_type_string:
        buf_add(b, json_object_get_string(v), (size_t)json_object_get_string_len(v));
        return;
    case json_type_array:
        for (size_t i = 0; i < json_object_array_length(v); i++) {
            if (i > 0)
                buf_add_char(b, ',');
            cli_add_json(b, json_object_array_get_idx(v, i));
        }
        return;
    case json_type_object:
        add_object(b, v);
        return;
    default:
        buf_add_str(b, json_plain_text(v));
    }
}

const char *cli_escape(struct str text)
{
    struct buf b = BUF_EMPTY;

    url_escape(&b, text, "");
    return buf_take(&b, cli_arena()).p;
}

void cli_path_add_param(struct buf *path, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_add_fmt(path, "%c%s=", str_contains(buf_str(path), STR("?")) ? '&' : '?', name);
    url_escape(path, str_from(value), "");
}

void cli_put_option(struct json_writer *w, const char *key, const struct cli_args *a,
                    const char *option)
{
    if (cli_get(a, option) != NULL)
        json_put_str(w, key, str_from(cli_get(a, option)));
}
