/* Code shared by the chat integrations: common settings, attachment fields, posting to an incoming
 * webhook, and response handling. */
#pragma once

#include "common/core/integrations/message_helpers.h"
#include "common/core/schema/am_global_section.h"

/* ---- fields: title-value pairs shown with a message ---- */

struct chat_field {
    struct str title;
    struct str value;
    enum config_maybe is_short;
};

extern const struct config_section slack_field_section, mattermost_field_section;

/* Returns a rendered copy of a list of struct chat_field. `otherwise` is the default for fields
 * that do not set `short`. */
struct config_list chat_render_fields(struct message *m, struct config_list fields,
                                      enum config_maybe otherwise);
/* Returns `configured` followed by the page's incident fields that are marked `brief` (see
 * page_details.h), all still unrendered. The incident fields are added only if `text` is the
 * default template `default_text`, which omits those details. */
struct config_list chat_page_fields(const struct message *m, struct config_list configured,
                                    struct str text, const char *default_text);
/* chat_put_fields writes the "fields" array, or nothing if the list is empty. This enum selects
 * whether "short" comes first or last in each field. "short" is omitted if it is unset. */
enum chat_short { CHAT_SHORT_FIRST, CHAT_SHORT_LAST };
void chat_put_fields(struct json_writer *w, struct config_list fields, enum chat_short where);

/* Defines the `fields` and `short_fields` settings. `of` is the section that describes one
 * field. */
#define CHAT_FIELDS(of) \
    KEY(fields, SECTIONS, "Fields to show as a table in the attachment.", .section = (of)), \
        KEY(short_fields, BOOL, \
            "Whether to show fields side by side. Applies to fields that do not set `short`.", \
            .always = true)

/* ---- incoming webhooks ---- */

#define WEBHOOK_URL \
    KEY(webhook_url, SECRET_URL, "URL of the incoming webhook."), \
        KEY_FILE(webhook_url, .required_or_previous = true)

MUST_CHECK int chat_webhook_url(const struct integration_call *c, struct str url, struct str file,
                                struct str *ret, struct err *err);

/* The state that determines the color of a message. */
enum chat_state { CHAT_FIRING, CHAT_HANDLED, CHAT_RESOLVED, CHAT_NEUTRAL };
enum chat_state chat_state(const struct notice *n);

/* Describes a POST to an incoming webhook. `put` writes the body from `config`, whose templates
 * must already be rendered. */
struct chat_post {
    struct str url, file;
    const struct http_config *http;
    void (*put)(struct json_writer *w, const void *config, enum chat_state state);
    const void *config;
};
MUST_CHECK int chat_post(struct message *m, const struct chat_post *p, struct engine_send *ret,
                         struct err *err);

/* ---- responses ---- */

/* Handles a response from Microsoft Teams. A connector returns 200 even if Teams rejected the card,
 * so the body is checked for an error message too. */
struct integration_result chat_handle_teams_response(struct integration_call *c,
                                                     const struct engine_delivery *d,
                                                     struct engine_send *next);
/* chat_remember_channel records the channel while the request is built. chat_prefix_channel then
 * prepends `channel "NAME": ` to the error message in `j`. */
void chat_remember_channel(struct integration_call *c, struct str channel);
struct integration_result chat_prefix_channel(const struct integration_call *c,
                                              struct integration_result j);
/* Returns a result that retries the request because its response could not be parsed. */
struct integration_result chat_invalid_response(const struct integration_call *c,
                                                const struct engine_delivery *d,
                                                const struct err *err);
