/* The limits and error rules of chat services and generic webhooks (see service_limits.h). */
#include "common/core/integrations/service_limits.h"

/* Teams limits the stored form of a card to 28,672 bytes. That form includes data added by Teams
 * and counts every quotation mark and backslash twice, so a request of 24,453 bytes has been
 * counted as 28,897. A connector has even rejected a request of 20,850 bytes. */
#define TEAMS_BODY_BYTES 20000

const struct service services_chat[] = {
    {.name = "discord",
     .documents =
         {"https://discord.com/developers/docs/resources/message#embed-object-embed-limits",
          "https://docs.discord.com/developers/topics/rate-limits",
          "https://github.com/discord/discord-api-docs/blob/main/docs/change-log/"
          "2020-09-24-api-and-gateway-v8.md"},
     .texts = {{"content", 2000, SERVICE_RUNES},
               {"title", 256, SERVICE_RUNES},
               {"message", 4096, SERVICE_RUNES, .lists = true}},
     .error_rules = {{400, "BASE_TYPE_MAX_LENGTH", SERVICE_TOO_LARGE},
                     {400, "MAX_EMBED_SIZE_EXCEEDED", SERVICE_TOO_LARGE}},
     /* Before API version 8, which includes URLs without a version, retry_after and the Retry-After
      * header may be integers in milliseconds. Values in seconds have a fractional part. */
     .wait = {.member = "retry_after", .unit_ms = MS_PER_S, .whole_ms_above = 60}},

    {.name = "mattermost",
     .documents = {"https://developers.mattermost.com/integrate/webhooks/incoming",
                   "https://github.com/mattermost/mattermost/blob/master/server/public/model/"
                   "incoming_webhook.go"},
     .texts = {{"text", 16383, SERVICE_RUNES, .lists = true}, {"attachments", .lists = true}},
     /* Mattermost reads a body only up to a configured size (300,000 bytes by default), so it
      * reports a larger body as a parse error. */
     .error_rules = {{400, "incoming_hook.parse_data", SERVICE_TOO_LARGE},
                     {400, "split_props_length", SERVICE_TOO_LARGE}}},

    {.name = "msteams",
     .documents = {"https://learn.microsoft.com/microsoftteams/platform/webhooks-and-connectors/"
                   "how-to/add-incoming-webhook",
                   "https://github.com/atc0005/go-teams-notify/issues/59"},
     .texts = {{"text", .lists = true}},
     .body_bytes_max = TEAMS_BODY_BYTES,
     .error_rules = {{200, "HTTP error 413", SERVICE_TOO_LARGE}}},

    {.name = "msteamsv2",
     .documents = {"https://learn.microsoft.com/connectors/teams/",
                   "https://github.com/MicrosoftDocs/msteams-docs/issues/11274"},
     .texts = {{"text", .lists = true}},
     .body_bytes_max = TEAMS_BODY_BYTES,
     .error_rules = {{200, "HTTP error 413", SERVICE_TOO_LARGE}}},

    {.name = "request", .documents = {"https://developer.mozilla.org/docs/Web/HTTP/Status/413"}},

    {.name = "rocketchat",
     .documents = {"https://github.com/RocketChat/Rocket.Chat/blob/develop/apps/meteor/app/api/"
                   "server/ApiClass.ts"},
     .texts = {{"title", 1024, SERVICE_RUNES},
               {"text", .lists = true},
               {"message_text", 5000, SERVICE_RUNES}},
     /* The maximum message length is a server setting. */
     .error_rules = {{0, "error-message-size-exceeded", SERVICE_TOO_LARGE},
                     {0, "error-too-many-requests", SERVICE_TEMPORARY}},
     .wait = {.after = "You must wait ", .unit_ms = MS_PER_S}},

    {.name = "slack",
     .documents = {"https://docs.slack.dev/reference/methods/chat.postMessage",
                   "https://github.com/slack-ruby/slack-api-ref/blob/master/methods/chat/"
                   "chat.postMessage.json",
                   "https://docs.slack.dev/apis/web-api/rate-limits",
                   "https://github.com/integrations/slack/issues/812"},
     /* Slack silently truncates the text of an attachment. */
     .texts = {{"title", 1024, SERVICE_RUNES},
               {"text", 8000, SERVICE_RUNES, .lists = true},
               {"message_text", 40000, SERVICE_RUNES, .lists = true}},
     /* The bot API reports errors as JSON with status 200. A webhook uses an error status and only
      * the error code as the body. */
     .error_rules = {{0, "msg_too_long", SERVICE_TOO_LARGE},
                     {0, "attachment_payload_limit_exceeded", SERVICE_TOO_LARGE},
                     {0, "message_limit_exceeded", SERVICE_TEMPORARY},
                     {0, "external_channel_migrating", SERVICE_TEMPORARY},
                     {200, "\"internal_error\"", SERVICE_TEMPORARY},
                     {200, "\"fatal_error\"", SERVICE_TEMPORARY},
                     {200, "\"service_unavailable\"", SERVICE_TEMPORARY},
                     {200, "\"request_timeout\"", SERVICE_TEMPORARY},
                     {200, "\"ratelimited\"", SERVICE_TEMPORARY},
                     {200, "\"rate_limited\"", SERVICE_TEMPORARY},
                     {200, "\"team_added_to_org\"", SERVICE_TEMPORARY},
                     {200, "\"org_login_required\"", SERVICE_TEMPORARY}}},

    {.name = "telegram",
     .documents = {"https://core.telegram.org/bots/api/methods/sendmessage.md",
                   "https://docs.aiogram.dev/en/v3.29.0/api/types/response_parameters.html",
                   "https://github.com/tdlib/telegram-bot-api/blob/master/telegram-bot-api/"
                   "Client.cpp"},
     .texts = {{"message", 4096, SERVICE_UTF16, .lists = true},
               {"message as HTML", 4096, SERVICE_HTML, .lists = true}},
     /* This limit includes markup and link targets, which do not count toward the 4,096
      * characters. */
     .body_bytes_max = 32768,
     .error_rules = {{400, "message is too long", SERVICE_TOO_LARGE},
                     {400, "text is too long", SERVICE_TOO_LARGE}},
     .wait = {.member = "parameters/retry_after", .unit_ms = MS_PER_S}},

    {.name = "webex",
     .documents = {"https://developer-portal-k.wbx2.com/docs/api/v1/messages/create-a-message",
                   "https://developer.webex.com/docs/basics"},
     .texts = {{"message", 7439, SERVICE_BYTES, .lists = true}},
     .error_rules = {{423, NULL,
                      SERVICE_TEMPORARY}}}, /* Webex uses 423 for "temporarily unavailable". */

    /* A webhook endpoint has no known limits, but it can report one with status 413. */
    {.name = "webhook", .documents = {"https://developer.mozilla.org/docs/Web/HTTP/Status/413"}},

    {.name = NULL},
};
