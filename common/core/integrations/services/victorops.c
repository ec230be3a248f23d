/* The VictorOps (Splunk On-Call) integration. It posts alerts to the REST endpoint. */
#include "common/base/arrays.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/integrations/service_limits.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/am_global_section.h"
#include "common/core/schema/scalar.h"

#include <errno.h>
#include <stdlib.h>

struct victorops_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_key, api_key_file, api_url, routing_key, message_type, state_message;
    struct str entity_display_name, monitoring_tool;
    struct labels custom_fields;
    int64_t retrigger_ms;
};

#define KEYS_OF struct victorops_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_key, SECRET, "API key of the VictorOps REST endpoint integration.",
        .global = "victorops_api_key", .global_with = "api_key_file"),
    KEY_FILE(api_key, .global = "victorops_api_key_file", .global_with = "api_key"),
    KEY(api_url, URL, "Base URL of the VictorOps REST endpoint.", .global = "victorops_api_url",
        .always = true),
    KEY(routing_key, TEMPLATE,
        "Routing key that determines which VictorOps team receives the alert.",
        .required_by_check = true, .always = true),
    KEY(message_type, TEMPLATE, "Message type for firing alerts: `INFO`, `WARNING` or `CRITICAL`.",
        .fallback = "CRITICAL", .always = true),
    KEY(state_message, TEMPLATE, "Detailed description of the problem.",
        .fallback = TEMPLATE_CALL("victorops.default.state_message"), .always = true),
    KEY(entity_display_name, TEMPLATE, "Title of the VictorOps incident.",
        .fallback = TEMPLATE_CALL("victorops.default.entity_display_name"), .always = true),
    KEY(monitoring_tool, TEMPLATE,
        "Name of the monitoring tool that VictorOps shows as the origin of the alert.",
        .fallback = TEMPLATE_CALL("victorops.default.monitoring_tool"), .always = true),
    KEY(custom_fields, MAP, "Additional fields to include in the alert.",
        .rendering = CONFIG_AS_TEXT),
    RETRIGGER_AFTER,
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    static const char *const reserved[] = {
        "routing_key",     "message_type", "state_message", "entity_display_name",
        "monitoring_tool", "entity_id",    "entity_state"};
    const struct victorops_config *c = config;

    if (c->routing_key.n == 0)
        return err_set(err, -EINVAL, "missing Routing key in VictorOps config");
    for (size_t i = 0; i < ARRAY_SIZE(reserved); i++) {
        LABELS_EACH (&c->custom_fields, it) {
            if (str_eq_c(it->name, reserved[i]))
                return err_set(err, -EINVAL,
                               "victorOps config contains custom field %s which cannot be used as "
                               "it conflicts with the fixed/static fields",
                               reserved[i]);
        }
    }
    return 0;
}

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a,
                    struct err *err)
{
    struct victorops_config *c = config;

    if (c->api_url.n == 0)
        return err_set(err, -EINVAL, "no global VictorOps URL set");
    if (c->api_key.n == 0 && c->api_key_file.n == 0)
        return err_set(err, -EINVAL, "no global VictorOps API Key set");
    c->api_url = url_with_slash(a, c->api_url);
    return 0;
}

/* Builds the request URL by appending the API key and the routing key to api_url. */
static int build_url(struct integration_call *call, const struct victorops_config *c,
                     struct str *ret, struct err *err)
{
    struct str key = STR_EMPTY, routing_key;
    struct message m;

    if (message_secret(call, c->api_key, c->api_key_file, &key, err) < 0)
        return err_wrap(err, "failed to read API key from file");
    message_init(&m, call);
    routing_key = message_address(&m, "routing_key", c->routing_key);
    if (message_check(&m, err) < 0)
        return err_wrap(err, "templating error");
    *ret =
        url_append(call->arena, c->api_url,
                   arena_fmt(call->arena, STR_FMT "/" STR_FMT, STR_ARG(key), STR_ARG(routing_key)));
    return 0;
}

static struct str message_type(struct message *m, const struct victorops_config *c)
{
    struct str type = message_text_all_alerts(m, c->message_type);

    if (m->call->notice->resolved)
        return STR("RECOVERY");
    if (notice_is_ack(m->call->notice))
        return STR("ACKNOWLEDGEMENT");
    return str_eq_c(type, "INFO") || str_eq_c(type, "WARNING") ? type : STR("CRITICAL");
}

#define BUILTIN_FIELDS 5

/* Returns the built-in and custom fields, sorted by name. check() ensures that their names do not
 * collide. */
static struct labels render_fields(struct message *m, const struct victorops_config *c)
{
    struct arena *a = m->call->arena;
    struct label *v = ARENA_ARRAY(a, struct label, BUILTIN_FIELDS + c->custom_fields.n);
    size_t n = 0;

    v[n++] = (struct label){STR("message_type"), message_type(m, c)};
    v[n++] =
        (struct label){STR("state_message"), service_text(m, "state_message", c->state_message)};
    v[n++] = (struct label){STR("entity_display_name"),
                            message_text_all_alerts(m, c->entity_display_name)};
    v[n++] = (struct label){STR("monitoring_tool"), message_text_all_alerts(m, c->monitoring_tool)};
    v[n++] = (struct label){STR("entity_id"), message_key(m->call)};
    LABELS_EACH (&c->custom_fields, it)
        v[n++] = (struct label){it->name, message_text_all_alerts(m, it->value)};
    qsort(v, n, sizeof(*v), order_by_str);
    return (struct labels){.v = v, .n = n};
}

static int victorops_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct victorops_config *c = call->config;
    struct str url = STR_EMPTY, body = STR_EMPTY;
    struct labels texts;
    struct message m;
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};
    int r = build_url(call, c, &url, err);

    if (r < 0)
        return r;
    message_init(&m, call);
    texts = render_fields(&m, c);
    if (message_check(&m, err) < 0)
        return err_wrap(err, "templating error");
    labels_add_json(&w, texts);
    r = message_body(&b, call->arena, &body, err);
    *ret = message_post_json(url, body, c->http_config);
    return r;
}

const struct integration integration_victorops = {
    .name = "victorops",
    .section = {"victorops_configs", KEYS(fields), .check = check},
    .keeps_pages = true,
    .complete = complete,
    .build = victorops_build,
    .handle_response = message_handle_response,
};
