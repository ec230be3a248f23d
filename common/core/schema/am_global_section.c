#include "common/core/schema/am_global_section.h"

#define KEYS_OF struct am_global
static const struct config_field fields[] = {
    KEY_AT(resolve_timeout, resolve_timeout_ms, DURATION,
           "An alert that comes without an end is taken for resolved after this long.",
           .fallback = "5m", .always = true),
    KEY(http_config, SECTION_REF, "How receivers make requests that say nothing of their own.",
        .section = &http_config_section),
    KEY(jira_api_url, URL, "For jira."),
    KEY(smtp_from, STR, "For email."),
    KEY(smtp_hello, STR, "For email.", .fallback = "localhost"),
    KEY(smtp_smarthost, HOSTPORT, "For email."),
    KEY(smtp_auth_username, STR, "For email."),
    KEY(smtp_auth_password, SECRET, "For email; with its file a pair."),
    KEY(smtp_auth_password_file, FILE, "For email.", .excludes_previous = true),
    KEY(smtp_auth_secret, SECRET, "For email; with its file a pair."),
    KEY(smtp_auth_secret_file, FILE, "For email.", .excludes_previous = true),
    KEY(smtp_auth_identity, STR, "For email."),
    KEY(smtp_require_tls, BOOL, "For email.", .fallback = "true", .always = true),
    KEY(smtp_tls_config, SECTION, "For email, as a whole; paths are as written.",
        .section = &tls_config_section, .as_written = true),
    KEY(smtp_force_implicit_tls, MAYBE, "For email; without it port 465 decides."),
    KEY(slack_api_url, SECRET_URL, "For slack; with its file a pair."),
    KEY(slack_api_url_file, FILE, "For slack.", .excludes_previous = true),
    KEY(slack_app_token, SECRET,
        "For slack; with its file a pair, and neither together with the URL."),
    KEY(slack_app_token_file, FILE, "For slack.", .excludes_previous = true),
    KEY(slack_app_url, URL, "For slack with a token.",
        .fallback = "https://slack.com/api/chat.postMessage", .omit_default = true),
    KEY(pagerduty_url, URL, "For pagerduty.",
        .fallback = "https://events.pagerduty.com/v2/enqueue"),
    KEY(opsgenie_api_url, URL, "For opsgenie.", .fallback = "https://api.opsgenie.com/"),
    KEY(opsgenie_api_key, SECRET, "For opsgenie."),
    KEY(opsgenie_api_key_file, FILE, "For opsgenie.", .excludes_previous = true),
    KEY(wechat_api_url, URL, "For wechat.", .fallback = "https://qyapi.weixin.qq.com/cgi-bin/"),
    KEY(wechat_api_secret, SECRET, "For wechat; with its file a pair."),
    KEY(wechat_api_secret_file, FILE, "For wechat.", .excludes_previous = true),
    KEY(wechat_api_corp_id, STR, "For wechat."),
    KEY(victorops_api_url, URL, "For victorops.",
        .fallback = "https://alert.victorops.com/integrations/generic/20131114/alert/"),
    KEY(victorops_api_key, SECRET, "For victorops."),
    KEY(victorops_api_key_file, FILE, "For victorops.", .excludes_previous = true),
    KEY(telegram_api_url, URL, "For telegram.", .fallback = "https://api.telegram.org"),
    KEY(telegram_bot_token, SECRET, "For telegram; with its file a pair."),
    KEY(telegram_bot_token_file, FILE, "For telegram.", .excludes_previous = true),
    KEY(webex_api_url, URL, "For webex.", .fallback = "https://webexapis.com/v1/messages"),
    KEY(rocketchat_api_url, URL, "For rocketchat.", .fallback = "https://open.rocket.chat/",
        .omit_default = true),
    KEY(rocketchat_token, SECRET, "For rocketchat."),
    KEY(rocketchat_token_file, FILE, "For rocketchat.", .excludes_previous = true),
    KEY(rocketchat_token_id, SECRET, "For rocketchat."),
    KEY(rocketchat_token_id_file, FILE, "For rocketchat.", .excludes_previous = true),
    KEY(mattermost_webhook_url, SECRET_URL, "For mattermost; with its file a pair."),
    KEY(mattermost_webhook_url_file, FILE, "For mattermost.", .excludes_previous = true),
};

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct am_global *g = config;
    bool token = g->slack_app_token.n > 0 || g->slack_app_token_file.n > 0;
    bool url = g->slack_api_url.n > 0 || g->slack_api_url_file.n > 0;

    /* Setting both a token and a URL is allowed if the URL equals slack_app_url, which is the
     * legacy way to configure a token. It is also allowed for "<secret>", because a dumped
     * configuration hides the real URL. */
    if (token && url &&
        (g->slack_api_url.n == 0 ||
         (!str_eq(g->slack_api_url, g->slack_app_url) && !str_eq_c(g->slack_api_url, "<secret>"))))
        return err_set(err, -EINVAL,
                       "at most one of slack_app_token/slack_app_token_file & "
                       "slack_api_url/slack_api_url_file must be configured");
    return 0;
}

const struct config_section am_global_section = {"global", KEYS(fields), .check = check};

void am_global_load(struct config_loader *l, const struct yaml_node *node, struct am_global *ret)
{
    struct http_config *http;

    config_load(l, node, &am_global_section, ret);
    if (ret->http_config != NULL)
        return;
    http = ARENA_NEW(l->arena, struct http_config);
    config_load(l, NULL, &http_config_section, http);
    ret->http_config = http;
}
