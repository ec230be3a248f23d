/* Helpers shared by all integrations. They render templates from a notice, write JSON request
 * bodies and interpret responses. Truncation is implemented in common/core/template/truncate.h. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_output.h"
#include "common/base/yaml/yaml.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/template/text/unicode.h"

#define MESSAGE_BYTES_MAX MIB(64) /* Maximum size of a request body. */

/* Renders the fields of a message one by one and records only the first error, as Alertmanager
 * does. The template that fails yields its partial output, and all later ones yield an empty
 * string.
 *
 * After such a failure, integration_build builds the message again in fallback mode, where a
 * template error is not fatal. The main text is then replaced by a plain list of the alerts and the
 * error. Any other field gets its default value, or else its partial output. */
struct message {
    struct integration_call *call;
    struct tv data;
    struct tv whole; /* Template data for all alerts, created on first use. */
    struct err err;
    int failed;    /* Code of the first error, or 0. */
    bool replaced; /* True if the last template failed and was replaced with fallback text. */
    /* If true, message_render_nested writes strings and keys as strings instead of interpreting
     * them as YAML. */
    bool literal;
};

void message_init(struct message *m, struct integration_call *c);
struct str message_text(struct message *m, struct str text);
struct str message_html(struct message *m, struct str text);
/* Renders `text` with the data of all alerts, even if the message lists only some of them. */
struct str message_text_all_alerts(struct message *m, struct str text);
/* Returns the code of the first rendering error and sets *err, or returns 0 if there was none. */
MUST_CHECK int message_check(const struct message *m, struct err *err);
/* Records any rendering error in call->ignored_error for the caller of `build` to log. This is for
 * integrations that send the message despite the error. */
void message_ignore(const struct message *m);
/* Truncates `text` to at most `n` code points, and sets call->truncated if it was longer. */
struct str message_runes(struct message *m, struct str text, size_t n);
/* Renders templates in place, for example MESSAGE_RENDER(m, &c->title, &c->text), where `c` is a
 * copy of the configuration. If several templates fail, the first one is reported. */
#define MESSAGE_RENDER(m, ...) message_render((m), (struct str *const[]){__VA_ARGS__, NULL})
void message_render(struct message *m, struct str *const *texts);

/* Writes a nested configuration value as JSON. Each string in it is rendered as a template, and the
 * output is then parsed as YAML. With MESSAGE_KEYS_LITERAL, the top-level keys are not rendered.
 * The first error stops the function, sets *err and leaves the JSON incomplete. */
enum message_keys { MESSAGE_KEYS_RENDERED, MESSAGE_KEYS_LITERAL };
MUST_CHECK int message_render_nested(struct message *m, const struct yaml_node *value,
                                     enum message_keys keys, struct json_writer *w,
                                     struct err *err);

/* These functions return the SHA-256 hash of `text` or of the group key, in lowercase hex. */
struct str message_hash(const struct integration_call *c, struct str text);
struct str message_group_hash(const struct integration_call *c);
/* Returns the key that identifies the alert to open, acknowledge or close at a paging service. For
 * a group notification, this is the hash of the group key. Each page has a separate key, which its
 * follow-ups reuse, because the service would not notify anyone of a repeated key. */
struct str message_key(const struct integration_call *c);

/* Gets a secret that is set either inline or in a file. The file's content is trimmed of white
 * space, and *ret is empty if neither is set. Returns -ENOENT if the file cannot be read. */
MUST_CHECK int message_secret(const struct integration_call *c, struct str inline_text,
                              struct str file, struct str *ret, struct err *err);

/* Writes the JSON payload of Alertmanager's webhook, which other services also use. Only the first
 * `alerts_n` alerts are listed, but the other fields describe all alerts. */
void message_put_data(struct json_writer *w, const struct notice *n, size_t alerts_n,
                      struct labels route_labels, const char *version);
/* Returns a copy of the notice with at most `max_alerts` alerts, or with all alerts if `max_alerts`
 * is 0 or negative. The status and the common labels and annotations are recomputed from the
 * remaining alerts. */
struct notice message_limit_alerts(const struct notice *n, int64_t max_alerts, struct arena *a);

/* Copies the content of `b` into the arena as a request body, and clears `b`. A newline is
 * appended, as Go's JSON encoder does. Returns -E2BIG if the buffer overflowed. */
MUST_CHECK int message_body(struct buf *b, struct arena *a, struct str *ret, struct err *err);

/* Returns a POST request with a JSON body. `url` and `body` are not copied, so they must be in the
 * call's arena. */
struct engine_send message_post_json(struct str url, struct str body,
                                     const struct http_config *http);
/* A JSON request body under construction. message_json_post turns it into a POST request and frees
 * the buffer, even on failure. */
struct message_json {
    struct buf b;
    struct json_writer w;
};
void message_json_init(struct message_json *j);
MUST_CHECK int message_json_post(struct message_json *j, const struct integration_call *c,
                                 struct str url, const struct http_config *http,
                                 struct engine_send *ret, struct err *err);
/* Adds a header to the request, and asserts that ENGINE_SEND_HEADERS_MAX is not exceeded. An
 * Authorization header added here takes precedence over the one from http_config. */
void message_add_header(struct engine_send *s, const char *name, struct str value);

/* Classifies a response by its status, like Alertmanager's retrier. A 2xx means success. A 5xx or a
 * status listed in `retry` is retried, no sooner than Retry-After allows. Any other status is a
 * permanent failure. `retry` is a zero-terminated list or NULL. `details` may be empty, and is
 * appended to the status in the error message. */
struct integration_result message_classify_response(const struct integration_call *c,
                                                    const struct engine_delivery *d,
                                                    const int *retry, struct str details);
/* The default response handler. It treats any 2xx response as success and retries after a 5xx.
 * Service-specific rules are applied afterward (see service_limits.h). */
struct integration_result message_handle_response(struct integration_call *c,
                                                  const struct engine_delivery *d,
                                                  struct engine_send *next);

/* Returns `j` with `words` prepended to its error message. If there is no error message, `j` is
 * returned unchanged. */
struct integration_result message_wrap(struct integration_result j, struct arena *a,
                                       struct str words);
/* Parses the response body as a JSON object into the arena. A JSON null yields NULL. Returns false
 * if the body is anything else, or if `whole` is set and data follows the object. */
MUST_CHECK bool message_parse_response(const struct engine_delivery *d, bool whole, struct arena *a,
                                       const struct json_view **ret);
/* Gets the string member `key`, borrowed from `o`. The result is empty if the member is missing or
 * null, or if `o` is NULL. Returns false if the member has another type. */
MUST_CHECK bool message_response_string(const struct json_view *o, const char *key,
                                        struct str *ret);
/* Gets the member `key`, an array of strings, and joins its items with `between`. Returns false if
 * the member has another type. */
MUST_CHECK bool message_response_strings(const struct json_view *o, const char *key,
                                         const char *between, struct arena *a, struct str *ret);
/* Returns the failure reason label for an HTTP status, such as "authError" for 401. */
const char *message_reason(int status);
/* Returns a failure result with the verdict `v` (retry or give up) and a formatted error
 * message. */
struct integration_result message_failure(struct arena *a, enum verdict v, const char *reason,
                                          const char *fmt, ...) PRINTF_LIKE(4, 5);

/* Describes a member to extract from a JSON response. As in Go's decoder, keys are case-insensitive
 * and null is treated as missing. The key may be a path to a nested member, such as
 * "parameters/retry_after". */
struct message_member {
    const char *key;
    enum message_member_kind { MESSAGE_BOOL, MESSAGE_TEXT, MESSAGE_NUMBER } kind;
    /* Points to a bool, a struct str (allocated in the arena) or an int64_t. The value is left
     * unchanged if the member is missing. */
    void *ret;
};
/* Extracts the `n` members described by `v` from a response body. Returns -EINVAL and sets *err if
 * the body is not a JSON object or a member has the wrong type. */
MUST_CHECK int message_read_response(const struct integration_call *c, struct str body,
                                     const struct message_member *v, size_t n, struct err *err);

/* Caches `text` for this integration for `ms` milliseconds. An empty string clears the cache. */
void message_cache_set(const struct integration_call *c, struct str text, int64_t ms);
/* Returns an empty string if nothing is cached or the cached value has expired. */
struct str message_cache_get(const struct integration_call *c);
