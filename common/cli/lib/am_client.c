#include "common/cli/lib/am_client.h"

#include "common/base/json/json.h"
#include "common/base/text/search.h"
#include "common/cli/lib/global_urls.h"
#include "common/cli/lib/http_config_file.h"
#include "common/cli/lib/option_defaults.h"
#include "common/cli/lib/table.h"
#include "common/daemon/version.h"
#include "common/io/sys/clock_and_entropy.h"

#include <stdio.h>
#include <time.h>

/* The API of this Alertmanager version is compatible too, so it causes no version warning. */
#define COMPATIBLE_ALERTMANAGER_VERSION "0.34"

const struct cli_option am_options[AM_OPTIONS_N] = {
    {.name = "alertmanager.url",
     .value = "URL",
     .help = "URL of the edge or Alertmanager, such as http://localhost:9093"},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "Output format: simple, extended or json",
     .fallback = "simple"},
    {.name = "timeout",
     .value = "DURATION",
     .help = "Timeout for the whole command",
     .fallback = "30s"},
    {.name = "http.config.file",
     .value = "FILE",
     .help = "HTTP client settings (credentials, TLS, proxy) in Prometheus http_config format"},
    {.name = "date.format",
     .value = "LAYOUT",
     .help = "Date format, as a Go time layout",
     .fallback = "2006-01-02 15:04:05 MST"},
    {.name = "version-check",
     .help = "Warn if the server uses a different API version",
     .fallback = "true"},
    {.name = "verbose", .letter = 'v', .help = "Print each HTTP request to standard error"},
    {.name = "enable-feature",
     .value = "LIST",
     .help =
         "Comma-separated Alertmanager feature flags, such as classic-mode or utf8-strict-mode"},
};

/* --- Options --- */

int am_features(const char *text, enum matcher_mode *ret, struct err *err)
{
    struct str rest = str_from(text), word;
    bool classic = false, utf8 = false;

    while (rest.n > 0 && str_split(&rest, ',', &word)) {
        if (str_eq_c(word, "classic-mode"))
            classic = true;
        else if (str_eq_c(word, "utf8-strict-mode"))
            utf8 = true;
        else if (!STR_IS_ONE_OF(word, "alert-names-in-metrics", "receiver-name-in-metrics",
                                "group-key-in-metrics", "auto-gomemlimit", "event-recorder",
                                "muted-alerts-in-nflog"))
            return err_set(err, -EINVAL, "unknown option '" STR_FMT "' for --enable-feature",
                           STR_ARG(word));
    }
    if (classic && utf8)
        return err_set(err, -EINVAL, "cannot have both classic and UTF-8 modes enabled");
    *ret = classic ? MATCHER_CLASSIC : utf8 ? MATCHER_UTF8 : MATCHER_FALLBACK;
    return 0;
}

static int read_output(const char *text, enum am_output *ret, struct err *err)
{
    static const char *const names[] = {
        [AM_SIMPLE] = "simple", [AM_EXTENDED] = "extended", [AM_JSON] = "json"};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (strcmp(text, names[i]) == 0) {
            *ret = (enum am_output)i;
            return 0;
        }
    }
    return err_set(err, -EINVAL, "--output must be one of simple,extended,json, got '%s'", text);
}

int am_open(const struct cli_args *a, struct am *ret, struct err *err)
{
    struct am am = {.arena = cli_arena(), .date_format = str_from(cli_get(a, "date.format"))};
    int rc = read_output(cli_get(a, "output"), &am.output, err);

    if (rc == 0)
        rc = am_features(cli_get(a, "enable-feature"), &am.mode, err);
    if (rc < 0)
        return rc;
    table_set_extended(am.output == AM_EXTENDED);
    *ret = am;
    return 0;
}

static const char *given_global_url(const struct cli_args *a)
{
    return cli_has_option(a, "global.url") ? cli_get_given(a, "global.url") : NULL;
}

/* Returns whether the options select the global tier instead of an edge. The command line takes
 * precedence over "all-sites" in a settings file. */
static bool selects_global(const struct cli_args *a)
{
    if (!cli_has_option(a, "all-sites"))
        return (strcmp(a->command->name, "heartbeats") == 0 ||
                strcmp(a->command->name, "receivers retest") == 0) &&
               given_global_url(a) != NULL;
    return given_global_url(a) != NULL ||
           (cli_on(a, "all-sites") && (cli_get_given(a, "all-sites") != NULL ||
                                       cli_get_given(a, "alertmanager.url") == NULL));
}

/* Returns the server URL. Commands that global nodes serve in the same way as edges fall back to
 * the global URL, so that it need not be configured twice. Other commands never do, because a
 * silence meant for one edge must not be applied to the whole organization. */
static const char *server_url(const struct cli_args *a)
{
    const char *url = cli_get(a, "alertmanager.url"), *global = given_global_url(a);
    bool falls_back = strcmp(a->command->name, "config files") == 0 ||
                      strcmp(a->command->name, "heartbeats") == 0;

    if (global == NULL)
        global = getenv("TOCSIN_GLOBAL_URL");
    if (global == NULL && a->settings != NULL)
        global = settings_find(a->settings, "global.url", CLI_SETTINGS_OWN);
    return selects_global(a) || (falls_back && str_from(url).n == 0) ? global : url;
}

/* The login for the global tier must never be sent to an edge. */
static int set_server(const struct cli_args *a, struct cli_http *h, const char *url,
                      struct str config_file, struct err *err)
{
    /* Unlike amtool, we accept a URL without a scheme, such as "localhost:9093". */
    struct str full = arena_fmt(h->arena, "%s%s", strstr(url, "://") != NULL ? "" : "http://", url);
    bool is_global = url != cli_get(a, "alertmanager.url");

    if (is_global && config_file.n == 0)
        return cli_http_use_global(a, h, full, err);
    if (cli_http_set_url(h, is_global ? global_urls_next(&full) : full, err) < 0)
        return err_wrap(err, "invalid --%s.url \"%s\"", is_global ? "global" : "alertmanager", url);
    if (config_file.n == 0)
        return h->user == NULL ? cli_http_use_login_if_global(a, h, err) : 0;
    if (h->user != NULL)
        return err_set(err, -EINVAL,
                       "basic authentication and http.config.file are mutually exclusive");
    return http_file_load(config_file.p, h, err);
}

int am_connect(const struct cli_args *a, struct am *am, bool check_version, struct err *err)
{
    bool global = selects_global(a);
    /* An http.config.file from the settings holds the login for the edge. */
    const char *url = server_url(a),
               *file = (global ? cli_get_given : cli_get)(a, "http.config.file");
    struct cli_http *h = &am->http;

    if (global && str_from(cli_get_given(a, "alertmanager.url")).n > 0)
        return err_set(err, -EINVAL,
                       "--alertmanager.url cannot be combined with --all-sites or --global.url");
    if (url == NULL || url[0] == '\0')
        return err_set(err, -EINVAL, "%s",
                       global ? CLI_HTTP_NO_GLOBAL
                              : "required flag --alertmanager.url not provided");
    h->arena = am->arena;
    h->follow = true;
    if (cli_http_timeout(cli_get(a, "timeout"), &h->timeout_ms, err) < 0)
        return err->code;
    h->verbose = cli_on(a, "verbose");
    h->deadline_mono_ms = clock_mono_ms() + h->timeout_ms;
    if (set_server(a, h, url, str_from(file), err) < 0)
        return err->code;
    if (check_version && cli_on(a, "version-check")) {
        struct cli_response status CLEARED_RESPONSE = {0};

        /* If the status request fails, skip the version check and run the command anyway. */
        if (am_get(am, "/status", json_type_object, &status, NULL) == 0)
            am_check_version(a, status.json);
    }
    return 0;
}

int am_start(const struct cli_args *a, struct am *ret, struct err *err)
{
    int rc = am_open(a, ret, err);

    return rc < 0 ? rc : am_connect(a, ret, true, err);
}

int am_get_status(const struct cli_args *a, struct am *am, struct cli_response *ret,
                  struct err *err)
{
    if (am_connect(a, am, false, err) < 0 || am_get(am, "/status", json_type_object, ret, err) < 0)
        return err->code;
    am_check_version(a, ret->json);
    return 0;
}

static struct str major_minor(struct str version)
{
    size_t dot = str_find_char(version, '.');
    size_t more = str_find_char(str_sub(version, dot + 1, version.n), '.');

    return str_sub(version, 0, dot + 1 + more);
}

void am_check_version(const struct cli_args *a, struct json_object *status)
{
    struct str version = am_text_of(json_find_nocase(status, "versionInfo"), "version");

    if (!cli_on(a, "version-check") || version.n == 0 ||
        str_eq(major_minor(version), major_minor(STR(ALERTMANAGER_VERSION))) ||
        str_eq_c(major_minor(version), COMPATIBLE_ALERTMANAGER_VERSION) ||
        str_eq(major_minor(version), major_minor(STR(TOCSIN_VERSION))))
        return;
    cli_warn("tocsinctl uses the API of Alertmanager %s, but the server reports version " STR_FMT,
             ALERTMANAGER_VERSION, STR_ARG(version));
}

/* --- Requests --- */

/* Returns the error message for a failed response. Alertmanager's handlers respond with a JSON
 * string, whereas its API framework responds with an object that has a "message". */
static struct str error_message(const struct cli_response *a)
{
    struct str message = am_text_of(a->json, "message");

    if (json_object_is_type(a->json, json_type_string))
        return json_str(a->json);
    if (message.n > 0)
        return message;
    if ((a->status == 401 && a->sent_credentials) ||
        (a->status != 401 && a->status != 404 && am_text_of(a->json, "error").n > 0) ||
        str_starts(str_from(a->rejection), STR("authentication failed")))
        return str_from(cli_response_error(a));
    if (a->status == 401)
        return STR("authentication required; add credentials to the URL or use --http.config.file");
    if (a->status == 404)
        return STR("not found");
    message = str_trim(buf_str(&a->body));
    return message.n > 0 && message.n < 500 ? message : STR("unexpected response");
}

int am_call(const struct am *am, const char *method, const char *path, const char *body,
            struct cli_response *ret, struct err *err)
{
    struct buf full CLEARED = BUF_EMPTY;
    int rc;

    buf_add_fmt(&full, "/api/v2%s", path);
    rc = cli_http_call(&am->http, method, full.p, body, ret, err);
    if (rc == 0 && ret->status != 200) {
        struct str what = str_sub(str_from(path), 0, str_find_char(str_from(path), '?'));

        rc = err_set(err, -EIO, STR_FMT " (%s " STR_FMT ": status %ld)",
                     STR_ARG(error_message(ret)), method, STR_ARG(what), ret->status);
    }
    return rc;
}

int am_get(const struct am *am, const char *path, enum json_type type, struct cli_response *ret,
           struct err *err)
{
    int rc = am_call(am, "GET", path, NULL, ret, err);

    if (rc == 0 && (ret->json == NULL || !json_object_is_type(ret->json, type)))
        rc = err_set(err, -EIO,
                     "GET %s: the response is not a JSON %s; check that the URL points to an edge "
                     "or Alertmanager",
                     path, json_type_to_name(type));
    return rc;
}

/* --- Values --- */

struct go_time am_time_of(struct json_object *o, const char *key)
{
    struct str text = am_text_of(o, key);
    struct go_time t;
    struct tm local;
    time_t sec;

    if (go_time_parse(&t, STR("2006-01-02T15:04:05Z07:00"), text, NULL) < 0)
        return go_time_zero();
    sec = (time_t)t.sec;
    /* tm_zone stays valid until the process changes its time zone. */
    if (!str_ends(text, STR("Z")) && localtime_r(&sec, &local) != NULL &&
        local.tm_gmtoff == t.offset_s)
        t.zone = str_from(local.tm_zone);
    return t;
}

struct str am_text_of(struct json_object *o, const char *key)
{
    struct str text = STR_EMPTY;

    return json_get_str(o, key, &text, NULL) == 0 ? text : STR_EMPTY;
}

struct json_object *am_list_of(struct json_object *o, const char *key)
{
    struct json_object *list = NULL;

    return json_get_array(o, key, &list, NULL) == 0 ? list : NULL;
}

struct json_object *am_object_of(struct json_object *o, const char *key)
{
    struct json_object *object = NULL;

    return json_get_object(o, key, &object, NULL) == 0 ? object : NULL;
}

int64_t am_int_of(struct json_object *o, const char *key)
{
    int64_t n = 0;

    return json_get_i64(o, key, &n, NULL) == 0 ? n : 0;
}

uint64_t am_count_of(struct json_object *o, const char *key)
{
    return (uint64_t)max_i64(am_int_of(o, key), 0);
}

bool am_flag_of(struct json_object *o, const char *key, bool absent)
{
    bool flag = absent;

    return json_get_bool(o, key, &flag, NULL) == 0 ? flag : absent;
}

size_t am_length(struct json_object *list)
{
    return json_object_is_type(list, json_type_array) ? json_object_array_length(list) : 0;
}

void am_put_json(struct json_writer *w, struct json_object *v)
{
    switch (json_object_get_type(v)) {
    case json_type_string:
        json_add_str(w, json_str(v));
        return;
    case json_type_array:
        json_open_array(w);
        for (size_t i = 0; i < json_object_array_length(v); i++)
            am_put_json(w, json_object_array_get_idx(v, i));
        json_close_array(w);
        return;
    case json_type_object: {
        json_open_object(w);
        json_object_object_foreach(v, key, value)
        {
            json_key(w, key);
            am_put_json(w, value);
        }
        json_close_object(w);
        return;
    }
    default: /* Null, booleans and numbers contain no characters that need escaping. */
        json_add_raw(w, str_from(json_object_to_json_string_ext(v, JSON_C_TO_STRING_PLAIN)));
    }
}

enum cli_color am_state_color(struct str state)
{
    if (str_eq_c(state, "active"))
        return CLI_RED;
    return str_eq_c(state, "suppressed") ? CLI_YELLOW : CLI_PLAIN;
}
