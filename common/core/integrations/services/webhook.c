/* The webhook integration, compatible with version 4 of Alertmanager's webhook. The payload is
 * described in docs/reference/webhook.md. */
#include "common/base/text/time_text.h"
#include "common/core/integrations/message_helpers.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/template/template.h"

#include <errno.h>

struct webhook_config {
    bool send_resolved, send_acknowledged;
    const struct http_config *http_config;
    struct str url; /* May be a template. */
    struct str url_file;
    int64_t max_alerts; /* 0 means no limit. */
    int64_t timeout_ms; /* Timeout of one attempt. If 0 or negative, the default timeout applies. */
    const struct yaml_node *payload;
};

#define KEYS_OF struct webhook_config
static const struct config_field webhook_fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(url, TEMPLATE_URL, "URL to send the HTTP POST request to.", .rendering = CONFIG_AS_TEXT),
    KEY_FILE(url, .required_or_previous = true, .rendering = CONFIG_AS_TEXT, .always = true,
             .omit_default = true),
    KEY(max_alerts, INT, "Maximum number of alerts in one message. Use 0 for no limit.",
        .always = true),
    ATTEMPT_TIMEOUT(.always = true, .omit_default = true),
    KEY(send_acknowledged, BOOL,
        "Whether to send a notification when a page is acknowledged. Not allowed in "
        "`alertmanager.yml`.",
        .omit_default = true, .tocsin_only = true),
    KEY(payload, ANY, "Custom JSON body to send instead of the default webhook payload.",
        .rendering = CONFIG_DEEP),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct webhook_config *c = config;

    if (str_contains(c->url, STR("{{")) && template_check(c->url, TEMPLATE_ALL, err) < 0)
        return err_wrap(err, "invalid template syntax");
    return 0;
}

static int build_url(struct message *m, const struct webhook_config *c, struct str *ret,
                     struct err *err)
{
    int r = message_secret(m->call, c->url, c->url_file, ret, err);

    if (r < 0)
        return r;
    *ret = message_text(m, *ret);
    if (message_check(m, err) < 0)
        return err_wrap(err, "failed to template webhook URL");
    return ret->n > 0 ? 0 : err_set(err, -EINVAL, "webhook URL is empty after templating");
}

static int build_request(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct webhook_config *c = call->config;
    struct notice cut = message_limit_alerts(call->notice, c->max_alerts, call->arena);
    struct integration_call limited_call = *call;
    struct message m;
    struct str url = STR_EMPTY, body = STR_EMPTY;
    struct buf b CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};
    int r;

    limited_call.notice = &cut;
    message_init(&m, &limited_call);
    r = build_url(&m, c, &url, err);
    if (r < 0) /* There is no fallback for a URL whose template fails. */
        return r;
    if (c->payload != NULL) {
        r = message_render_nested(&m, c->payload, MESSAGE_KEYS_RENDERED, &w, err);
        if (r < 0)
            r = err_wrap(err, "failed to render custom payload");
    } else {
        const struct notice all = message_limit_alerts(
            notice_with_suppressed(call->notice, call->arena), c->max_alerts, call->arena);

        message_put_data(&w, &all, all.alerts_n, call->env->route_labels, "4");
    }
    if (r == 0)
        r = message_body(&b, call->arena, &body, err);
    call->template_error = limited_call.template_error;
    call->address_error = limited_call.address_error;
    *ret = message_post_json(url, body, c->http_config);
    ret->timeout_ms = max_i64(c->timeout_ms, 0);
    if (cut.page != NULL)
        message_add_header(ret, "Idempotency-Key", cut.page->dedup_key);
    return r;
}

/* Builds the request for the same incident as if it were firing or resolved, depending on
 * `resolved`. */
static int build_as(const struct integration_call *call, bool resolved, struct engine_send *ret)
{
    struct integration_call copy = *call;
    struct notice n = *call->notice;
    struct notice_page page = *n.page;
    struct notice_alert *alerts = ARENA_ARRAY(call->arena, struct notice_alert, n.alerts_n);
    struct err err;

    for (size_t i = 0; i < n.alerts_n; i++) {
        alerts[i] = n.alerts[i];
        alerts[i].resolved = resolved;
        alerts[i].ends_wall_ms = resolved ? page.opened_wall_ms + MS_PER_DAY : WALL_ABSENT;
    }
    page.event = resolved ? NOTICE_RESOLVED : NOTICE_PAGE;
    page.ended_wall_ms = resolved ? page.opened_wall_ms + MS_PER_DAY : 0;
    n.reason = page.reason = resolved ? STR("resolved") : STR("step");
    n.resolved = resolved;
    n.alerts = alerts;
    n.page = &page;
    copy.notice = &n;
    return build_request(&copy, ret, &err);
}

/* Returns true if the receiver would mistake this resolved or reopened notification for a new page,
 * because neither the URL nor the custom payload depends on the state of the incident. */
static bool looks_like_a_page(const struct integration_call *call)
{
    const struct webhook_config *c = call->config;
    const struct notice_page *page = call->notice->page;
    struct engine_send firing, resolved;

    return c->payload != NULL && page != NULL &&
           (page->event == NOTICE_RESOLVED || page->event == NOTICE_REOPENED) &&
           build_as(call, false, &firing) == 0 && build_as(call, true, &resolved) == 0 &&
           str_eq(firing.url, resolved.url) && str_eq(firing.body, resolved.body);
}

static int webhook_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    return looks_like_a_page(call) ? 1 : build_request(call, ret, err);
}

const struct integration integration_webhook = {
    .name = "webhook",
    .has_free_form_body = true,
    .section = {"webhook_configs", KEYS(webhook_fields), .check = check},
    .is_itemized = true,
    .build = webhook_build,
    .handle_response = message_handle_response,
};
