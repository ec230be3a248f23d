/* The incident.io integration. It sends alert events in the format of Alertmanager's webhook, with
 * a different version number. */
#include "common/core/integrations/message_helpers.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/schema/http_config.h"

#include <errno.h>

struct incidentio_config {
    bool send_resolved;
    const struct http_config *http_config; /* As configured for this integration, or NULL. */
    /* The effective settings: http_config, or else the global ones. */
    const struct http_config *http;
    struct str url, url_file, alert_source_token, alert_source_token_file;
    int64_t max_alerts, timeout_ms;
    struct labels metadata;
};

#define KEYS_OF struct incidentio_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    KEY(http_config, SECTION_REF,
        "HTTP client settings. Defaults to `global.http_config`. Relative paths are resolved "
        "against the working directory.",
        .section = &http_config_section, .as_written = true),
    KEY(url, URL, "URL of the incident.io alert source.", .always = true),
    KEY_FILE(url, .required_or_previous = true, .always = true),
    KEY(alert_source_token, SECRET, "Authentication token of the incident.io alert source."),
    KEY_FILE(alert_source_token),
    KEY(max_alerts, INT, "Maximum number of alerts in one message. Use 0 for no limit.",
        .always = true),
    ATTEMPT_TIMEOUT(.always = true),
    KEY(metadata, MAP, "Key-value pairs to send in the `metadata` field. The values are templates.",
        .rendering = CONFIG_AS_TEXT),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct incidentio_config *c = config;
    bool token = c->alert_source_token.n > 0 || c->alert_source_token_file.n > 0;

    if (c->http_config != NULL && c->http_config->authorization != NULL && token)
        return err_set(err, -EINVAL,
                       "cannot specify alert_source_token or alert_source_token_file when using "
                       "http_config.authorization");
    if (c->http_config != NULL && c->http_config->authorization == NULL && !token)
        return err_set(err, -EINVAL,
                       "at least one of alert_source_token, alert_source_token_file or "
                       "http_config.authorization must be configured");
    return 0;
}

static int complete(void *config, const struct am_global *g, struct arena *a UNUSED,
                    struct err *err UNUSED)
{
    struct incidentio_config *c = config;

    c->http = c->http_config != NULL ? c->http_config : g->http_config;
    return 0;
}

/* Adds `metadata` as the last member of the JSON object in `b`. */
static int add_metadata(struct integration_call *call, struct labels metadata, struct buf *b,
                        struct err *err)
{
    struct json_writer w = {.out = b};
    struct message m;

    message_init(&m, call);
    b->n--;
    buf_add_str(b, STR(",\"metadata\":"));
    json_open_object(&w);
    LABELS_EACH (&metadata, it) {
        json_key_str(&w, it->name);
        json_add_str(&w, message_text_all_alerts(&m, it->value));
    }
    json_close_object(&w);
    buf_add_char(b, '}');
    return message_check(&m, err) < 0 ? err_wrap(err, "failed to render metadata templates") : 0;
}

static int build_body(struct integration_call *call, const struct notice *n, struct str *ret,
                      struct err *err)
{
    const struct incidentio_config *c = call->config;
    struct buf b CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};
    int r = 0;

    message_put_data(&w, n, n->alerts_n, call->env->route_labels, "1");
    if (c->metadata.n > 0 && !b.overflow)
        r = add_metadata(call, c->metadata, &b, err);
    return r < 0 ? r : message_body(&b, call->arena, ret, err);
}

static int incidentio_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct incidentio_config *c = call->config;
    struct notice cut = message_limit_alerts(call->notice, c->max_alerts, call->arena);
    struct str token = STR_EMPTY, url = STR_EMPTY, body = STR_EMPTY;
    int r = build_body(call, &cut, &body, err);

    if (r < 0)
        return r;
    if (message_secret(call, c->url, c->url_file, &url, err) < 0)
        return err_wrap(err, "read url_file");
    if (message_secret(call, c->alert_source_token, c->alert_source_token_file, &token, err) < 0)
        return err_wrap(err, "failed to read alert_source_token_file");
    *ret = message_post_json(url, body, c->http);
    ret->timeout_ms = max_i64(c->timeout_ms, 0);
    if (token.n > 0)
        message_add_header(ret, "Authorization",
                           arena_fmt(call->arena, "Bearer " STR_FMT, STR_ARG(token)));
    return 0;
}

/* Returns the error details from a JSON response, or an empty string if there are none. */
static struct str error_details(struct integration_call *call, const struct engine_delivery *d)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct str details[3];
    const struct json_view *o = NULL;
    struct str ret = STR_EMPTY;

    if (!message_parse_response(d, false, scratch, &o))
        return STR_EMPTY;
    if (message_response_string(o, "message", &details[0]) &&
        message_response_string(o, "error", &details[1]) &&
        message_response_strings(o, "errors", ", ", call->arena, &details[2])) {
        for (size_t i = 0; i < ARRAY_SIZE(details); i++) {
            if (details[i].n > 0)
                ret = arena_fmt(call->arena, STR_FMT "%s" STR_FMT, STR_ARG(ret),
                                ret.n > 0 ? ": " : "", STR_ARG(details[i]));
        }
    }
    return ret;
}

static struct integration_result incidentio_handle_response(struct integration_call *call,
                                                            const struct engine_delivery *d,
                                                            struct engine_send *next UNUSED)
{
    return message_classify_response(call, d, NULL, error_details(call, d));
}

const struct integration integration_incidentio = {
    .name = "incidentio",
    .tracks_incidents = true,
    .section = {"incidentio_configs", KEYS(fields), .check = check},
    .is_itemized = true,
    .complete = complete,
    .build = incidentio_build,
    .handle_response = incidentio_handle_response,
};
