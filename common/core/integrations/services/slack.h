/* The settings of the Slack integration, shared by slack.c (requests and responses) and
 * slack_settings.c (configuration). */
#pragma once

#include "common/core/integrations/services/chat_common.h"

struct slack_confirm {
    struct str text, title, ok_text, dismiss_text;
};

struct slack_action {
    struct str type, text, url, style, name, value;
    const struct slack_confirm *confirm;
};

struct slack_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str api_url, api_url_file, app_token, app_token_file;
    struct str app_url; /* As configured for this integration, or empty. */
    struct str url;     /* The effective app URL, used if a token is set. */
    struct str channel, username, color, title, title_link, pretext, text, message_text;
    struct config_list fields; /* Items are struct chat_field. */
    bool short_fields;
    struct str footer, fallback, callback_id, icon_emoji, icon_url, image_url;
    struct str thumb_url;
    bool link_names;
    struct str_list mrkdwn_in;
    struct config_list actions; /* Items are struct slack_action. */
    bool update_message, post_updates_to_thread, buttons;
    int64_t timeout_ms;
};

#define SLACK_BOT_URL "https://slack.com/api/chat.postMessage"

bool slack_has_token(const struct slack_config *c);
/* Returns whether follow-ups edit a bot's pages, instead of only replying to them. */
bool slack_updates_pages(const struct slack_config *c);

int slack_build(struct integration_call *call, struct engine_send *ret, struct err *err);
struct integration_result slack_handle_response(struct integration_call *c,
                                                const struct engine_delivery *d,
                                                struct engine_send *next);
