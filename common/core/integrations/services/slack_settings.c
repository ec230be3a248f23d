/* Defines and validates the settings of the Slack integration. */
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/slack.h"

#include <errno.h>

static int check_confirm(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct slack_confirm *c = config;

    if (c->text.n == 0)
        return err_set(err, -EINVAL, "missing text in Slack confirmation configuration");
    return 0;
}

#define KEYS_OF struct slack_confirm
static const struct config_field slack_confirm_fields[] = {
    KEY(text, TEMPLATE, "Text of the confirmation dialog.", .required_by_check = true),
    KEY(title, TEMPLATE, "Title of the confirmation dialog."),
    KEY(ok_text, TEMPLATE, "Label of the button that confirms the action."),
    KEY(dismiss_text, TEMPLATE, "Label of the button that cancels the action."),
};

static const struct config_section slack_confirm_section = {
    "Slack confirmation", KEYS(slack_confirm_fields), .check = check_confirm};

static int check_action(void *config, struct arena *a UNUSED, struct err *err)
{
    struct slack_action *c = config;

    if (c->type.n == 0)
        return err_set(err, -EINVAL, "missing type in Slack action configuration");
    if (c->text.n == 0)
        return err_set(err, -EINVAL, "missing text in Slack action configuration");
    if (c->url.n > 0) {
        c->name = c->value = STR_EMPTY;
        c->confirm = NULL;
    } else if (c->name.n == 0) {
        return err_set(err, -EINVAL, "missing name or url in Slack action configuration");
    }
    return 0;
}

#undef KEYS_OF
#define KEYS_OF struct slack_action
static const struct config_field slack_action_fields[] = {
    KEY(type, TEMPLATE, "Type of the action, usually `button`.", .required_by_check = true),
    KEY(text, TEMPLATE, "Label of the button.", .required_by_check = true),
    KEY(url, TEMPLATE,
        "URL that the button opens. If set, `name`, `value` and `confirm` are ignored."),
    KEY(style, TEMPLATE, "Style of the button: `primary` or `danger`."),
    KEY(name, TEMPLATE,
        "Name that identifies the action to your Slack app. Required unless `url` is set."),
    KEY(value, TEMPLATE, "Value that is sent to your Slack app when a user clicks the button."),
    KEY(confirm, SECTION_REF, "Confirmation dialog to show before the action runs.",
        .section = &slack_confirm_section),
};

static const struct config_section slack_action_section = {
    "Slack action", KEYS(slack_action_fields), .check = check_action};

#undef KEYS_OF
#define KEYS_OF struct slack_config
static const struct config_field fields[] = {
    SEND_RESOLVED("false"),
    HTTP_CONFIG,
    KEY(api_url, SECRET_URL,
        "URL of the Slack incoming webhook. Defaults to `global.slack_api_url`. Cannot be combined "
        "with `app_token` or `app_token_file`."),
    KEY_FILE(api_url),
    KEY(app_token, SECRET,
        "Bot token of your Slack app. Defaults to `global.slack_app_token`. Cannot be combined "
        "with `api_url` or `api_url_file`."),
    KEY_FILE(app_token),
    KEY(app_url, URL,
        "URL that messages are posted to when a bot token is used. Defaults to "
        "`global.slack_app_url`."),
    KEY(channel, TEMPLATE, "Channel or user to send the message to."),
    KEY(username, TEMPLATE, "Name to show as the author of the message.",
        .fallback = TEMPLATE_CALL("slack.default.username")),
    KEY(color, TEMPLATE, "Color of the attachment's left border.",
        .fallback = TEMPLATE_CALL("slack.default.color")),
    KEY(title, TEMPLATE, "Title of the attachment.",
        .fallback = TEMPLATE_CALL("slack.default.title")),
    KEY(title_link, TEMPLATE, "URL that the title links to.",
        .fallback = TEMPLATE_CALL("slack.default.titlelink")),
    KEY(pretext, TEMPLATE, "Text to show above the attachment.",
        .fallback = TEMPLATE_CALL("slack.default.pretext")),
    KEY(text, TEMPLATE, "Body text of the attachment.",
        .fallback = TEMPLATE_CALL("slack.default.text")),
    KEY(message_text, TEMPLATE, "Message text, shown above the attachment."),
    CHAT_FIELDS(&slack_field_section),
    KEY(footer, TEMPLATE, "Text to show at the bottom of the attachment.",
        .fallback = TEMPLATE_CALL("slack.default.footer")),
    KEY(fallback, TEMPLATE, "Plain text summary for clients that cannot display attachments.",
        .fallback = TEMPLATE_CALL("slack.default.fallback")),
    KEY(callback_id, TEMPLATE,
        "ID that Slack sends to your app when a user clicks a button in the message.",
        .fallback = TEMPLATE_CALL("slack.default.callbackid")),
    KEY(icon_emoji, TEMPLATE, "Emoji to use as the author's avatar.",
        .fallback = TEMPLATE_CALL("slack.default.iconemoji")),
    KEY(icon_url, TEMPLATE, "URL of an image to use as the author's avatar.",
        .fallback = TEMPLATE_CALL("slack.default.iconurl")),
    KEY(image_url, TEMPLATE, "URL of an image to show in the attachment."),
    KEY(thumb_url, TEMPLATE, "URL of a thumbnail to show in the attachment."),
    KEY(link_names, BOOL,
        "Whether Slack turns channel names and usernames in the text into links and mentions.",
        .always = true),
    KEY(mrkdwn_in, STR_LIST,
        "Attachment fields that Slack formats as Markdown. Defaults to `fallback`, `pretext` and "
        "`text`."),
    KEY(actions, SECTIONS, "Buttons to show in the attachment.", .section = &slack_action_section),
    KEY(update_message, BOOL,
        "Whether to update the first message instead of posting a new one for later notifications. "
        "Requires a bot token. The follow-ups of a page update it by default, unless "
        "`post_updates_to_thread` is set.",
        .always = true, .omit_default = true),
    KEY(post_updates_to_thread, BOOL,
        "Whether to post later notifications as replies to the first message. Requires a bot "
        "token."),
    KEY(buttons, BOOL,
        "Whether pages have buttons to acknowledge, snooze and escalate. Requires `buttons.slack` "
        "in `global.yml`. Not allowed in `alertmanager.yml`.",
        .omit_default = true, .tocsin_only = true),
    ATTEMPT_TIMEOUT(.always = true, .omit_default = true),
};

static bool has_url(const struct slack_config *c)
{
    return c->api_url.n > 0 || c->api_url_file.n > 0;
}

bool slack_has_token(const struct slack_config *c)
{
    return c->app_token.n > 0 || c->app_token_file.n > 0;
}

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct slack_config *c = config;

    if (has_url(c) && slack_has_token(c))
        return err_set(
            err, -EINVAL,
            "at most one of api_url/api_url_file & app_token/app_token_file must be configured");
    return 0;
}

/* Returns true if messages go to Slack's bot API. "<secret>" is accepted too, because a dumped
 * configuration shows it instead of the URL. */
static bool is_bot(const struct slack_config *c)
{
    struct str url = slack_has_token(c) ? c->url : c->api_url;

    return str_eq_c(url, SLACK_BOT_URL) || str_eq_c(url, "<secret>");
}

/* Inherits the URL or token from `global` and validates the result. A token is not converted into
 * an api_url and http_config here, so that a dumped configuration can be loaded again. Instead,
 * slack_build sends the message to app_url with the token. */
static int complete(void *config, const struct am_global *g, struct arena *a UNUSED,
                    struct err *err)
{
    struct slack_config *c = config;

    bool authorized = c->http_config != g->http_config && c->http_config->authorization != NULL;

    if (!slack_has_token(c) && !has_url(c) && !authorized) {
        c->app_token = g->slack_app_token;
        c->app_token_file = g->slack_app_token_file;
    }
    if (!has_url(c) && !slack_has_token(c)) {
        c->api_url = g->slack_api_url;
        c->api_url_file = g->slack_api_url_file;
    }
    if (!has_url(c) && !slack_has_token(c))
        return err_set(err, -EINVAL,
                       "no Slack API URL nor App token set either inline or in a file");
    c->url = c->app_url.n > 0 ? c->app_url : g->slack_app_url;
    if (c->url.n == 0)
        return err_set(err, -EINVAL, "no global Slack App URL set");
    if (slack_has_token(c) && c->http_config->authorization != NULL)
        return err_set(err, -EINVAL, "http authorization can't be set when using Slack App tokens");
    if ((c->update_message || c->post_updates_to_thread) && !is_bot(c))
        return err_set(err, -EINVAL,
                       "%s can only be used with bot tokens. api_url must be set to " SLACK_BOT_URL,
                       c->update_message ? "update_message" : "post_updates_to_thread");
    return 0;
}

const struct integration integration_slack = {
    .name = "slack",
    .is_quiet = true,
    .section = {"slack_configs", KEYS(fields), .check = check},
    .complete = complete,
    .build = slack_build,
    .handle_response = slack_handle_response,
};
