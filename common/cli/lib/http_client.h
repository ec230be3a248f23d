/* Blocking HTTP client that tocsinctl uses for the daemons' APIs. It sends one request at a time
 * with libcurl and parses the response as JSON. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/json/json.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/saved_session.h"

/* Options of every command that calls the global API, for use as an entry of cli_command.sets. */
#define CLI_HTTP_OPTIONS_N 9
#define CLI_HTTP_CONNECTION_OPTIONS_N 8 /* All options except the last one, which is --output. */
extern const struct cli_option cli_http_options[CLI_HTTP_OPTIONS_N];

#define CLI_HTTP_NO_GLOBAL \
    "no global node specified; use --global.url, set TOCSIN_GLOBAL_URL, or set global.url in " \
    "~/.config/tocsin/tocsinctl.yml"

struct cli_tls {
    const char *ca, *cert, *key; /* File paths, or NULL if not set. */
    /* Inline PEM data as an alternative to the files, or NULL. */
    const char *ca_pem, *cert_pem, *key_pem;
    /* Name used for SNI and certificate verification. If NULL, the host of the URL is used. */
    const char *server_name;
    /* A CURL_SSLVERSION_* and a CURL_SSLVERSION_MAX_* value, or 0 for the default. */
    long min, max;
    bool insecure;
};

struct cli_http {
    struct arena *arena;         /* Owns the strings of this struct. */
    const char *url;             /* Base URL without a trailing slash. */
    const char *user, *password; /* NULL without basic authentication. */
    const char *bearer; /* An API token or session token that replaces the password, or NULL. */
    /* The session that `bearer` belongs to, which limits where it is sent, or NULL. */
    const struct saved_session *session;
    struct cli_tls tls;
    const char *const *headers; /* Extra headers in the form "Name: value". */
    size_t headers_n;
    /* NULL uses the environment variables, and "" disables the setting. */
    const char *proxy, *no_proxy;
    bool follow;              /* Whether to follow HTTP redirects. */
    int64_t timeout_ms;       /* Timeout for a single request. */
    int64_t deadline_mono_ms; /* Deadline for all requests, or 0 for none. */
    bool json;                /* Set by -o json. Responses are printed unchanged. */
    bool verbose;             /* Whether to log each request to stderr. */
    bool skip_parsing;        /* Leave the body of a response with status 200 to the caller. */
    bool third_party;         /* The server is not a tocsin node, so it cannot name another node. */
};

struct cli_response {
    long status;
    int64_t retry_after_s; /* From Retry-After or RateLimit-Reset, or -1 if neither is set. */
    /* Whether the request had basic authentication or an Authorization header. */
    bool sent_credentials;
    char rejection[512]; /* The error message for status 401. */
    struct buf body;
    struct json_object *json; /* Parsed body, or NULL if the body is not JSON. */
};

/* Clears a response automatically when it goes out of scope. */
#define CLEARED_RESPONSE __attribute__((cleanup(cli_response_clear)))

/* Sets up a client for the global API. The URL comes from --global.url, TOCSIN_GLOBAL_URL or the
 * settings files, in that order of precedence. */
MUST_CHECK int cli_http_open(const struct cli_args *a, struct cli_http *ret, struct err *err);
/* Like cli_http_open, for a command that interprets --output itself. */
MUST_CHECK int cli_http_connect(const struct cli_args *a, struct cli_http *h, struct err *err);
/* Like cli_http_connect, but does not switch to another node of a saved session. */
MUST_CHECK int cli_http_connect_for_login(const struct cli_args *a, struct cli_http *h,
                                          struct err *err);
/* Validates --output for a command of the global API, and applies it. */
MUST_CHECK int cli_http_set_output(const struct cli_args *a, struct cli_http *h, struct err *err);
/* Returns whether the URL of a global node is set in any of these places. */
bool cli_http_is_configured(const struct cli_args *a);
/* Sets up a client for the global API in a command that also calls an edge. Such a command has only
 * the global.url option, so the credentials and TLS files come from the settings files. The client
 * shares the arena and timeouts of `edge`. Returns -ENOENT if no global URL is configured. */
MUST_CHECK int cli_http_open_with_edge(const struct cli_args *a, const struct cli_http *edge,
                                       struct cli_http *ret, struct err *err);

/* Validates the URL and stores it in *h. If it contains USER:PASSWORD@, those become the
 * credentials of *h. */
MUST_CHECK int cli_http_set_url(struct cli_http *h, struct str url, struct err *err);
/* Returns whether the credentials of *h can be sent to `url` without switching from https to http.
 */
bool cli_http_is_safe_url(const struct cli_http *h, struct str url);
MUST_CHECK int cli_http_timeout(const char *text, int64_t *ret_ms, struct err *err);

/* Sends a request and reads the whole response, whatever its status. `body` may be NULL. If a 421
 * or 503 response names another node, the request is repeated there once and a note is printed to
 * stderr. Call cli_response_clear afterwards, even on failure. */
MUST_CHECK int cli_http_call(const struct cli_http *h, const char *method, const char *path,
                             const char *body, struct cli_response *ret, struct err *err);
void cli_response_clear(struct cli_response *a);

/* Sends a GET request with cli_http_call. Any response other than 200 with a JSON object is an
 * error that includes the server's message. */
MUST_CHECK int cli_http_get(const struct cli_http *h, const char *path, struct cli_response *ret,
                            struct err *err);

/* Returns the "error" field of the response, or a generic message for its status. For a 401, it
 * also says how to authenticate. The string is valid as long as the response. */
const char *cli_response_error(const struct cli_response *a);

/* Appends a JSON value formatted for a table cell. Strings are unquoted, array elements are
 * separated by commas, and null appends nothing. */
void cli_add_json(struct buf *b, struct json_object *v);

/* Sets the credentials and TLS files for the global node at h->url. They come from TOCSIN_TOKEN,
 * tocsinctl.yml or a saved session. A password in the URL takes precedence. */
MUST_CHECK int cli_http_use_saved_login(const struct cli_args *a, struct cli_http *h,
                                        struct err *err);
/* Chooses one of the URLs (global_urls.h), and calls cli_http_use_saved_login. */
MUST_CHECK int cli_http_use_global(const struct cli_args *a, struct cli_http *h, struct str urls,
                                   struct err *err);
/* For a URL that may belong to an edge, and a client without credentials. Uses the API token only
 * if h->url is the configured global URL, and a session only if it was saved for h->url. */
MUST_CHECK int cli_http_use_login_if_global(const struct cli_args *a, struct cli_http *h,
                                            struct err *err);

/* Returns the text percent-encoded, for use in a path. */
const char *cli_escape(struct str text);
/* Appends name=value to the query string of the path, unless `value` is NULL. */
void cli_path_add_param(struct buf *path, const char *name, const char *value);
/* Writes the value of an option as the member `key` of a request body, if the option is set. */
void cli_put_option(struct json_writer *w, const char *key, const struct cli_args *a,
                    const char *option);
