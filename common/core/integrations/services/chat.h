/* What the chat services share: rows of their tables, the small tables beside a message, where an
 * incoming webhook is, and how an answer is read. */
#pragma once

#include "common/core/integrations/message.h"
#include "common/core/schema/am_global.h"

/* ---- fields: a title and a value beside a message ---- */

struct chat_field {
    struct str title;
    struct str value;
    enum config_maybe is_short;
};

extern const struct config_section slack_field_section, mattermost_field_section;

/* A list of struct chat_field, rendered; whether one is short is `otherwise` where it does not say.
 */
struct config_list chat_render_fields(struct message *m, struct config_list fields,
                                      enum config_maybe otherwise);
/* Behind the entry's own those of a page (page_fields.h), whose usual text leaves it to them. Still
 * to be rendered. */
struct config_list chat_page_fields(const struct message *m, struct config_list own,
                                    struct str text, const char *usual);
/* "fields": […], left out when there are none; "short" is left out where nobody says. */
enum chat_short { CHAT_SHORT_FIRST, CHAT_SHORT_LAST };
void chat_put_fields(struct json_writer *w, struct config_list fields, enum chat_short where);

/* An entry's own, and whether they stand beside each other. */
#define CHAT_FIELDS(of) \
    KEY(fields, SECTIONS, "Small tables.", .section = (of)), \
        KEY(short_fields, BOOL, "Fields that do not say stand beside each other.", .always = true)

/* ---- incoming webhooks ---- */

#define WEBHOOK_URL \
    KEY(webhook_url, SECRET_URL, "Where messages are posted to."), \
        KEY_FILE(webhook_url, .either = true)

MUST_CHECK int chat_webhook_url(const struct integration_call *c, struct str url, struct str file,
                                struct str *ret, struct err *err);

/* What a message's colour tells. */
enum chat_state { CHAT_FIRING, CHAT_SEEN_TO, CHAT_OVER };
enum chat_state chat_state(const struct notice *n);

/* The request of a webhook whose texts have been rendered into `config`. */
struct chat_post {
    struct str url, file;
    const struct http_config *http;
    void (*put)(struct json_writer *w, const void *config, enum chat_state state);
    const void *config;
};
MUST_CHECK int chat_post(struct message *m, const struct chat_post *p, struct engine_send *ret,
                         struct err *err);

/* ---- answers ---- */

/* Any 2xx is a success, 5xx is tried again; more stands in the service's row (services.h). */
struct judgement chat_judge(struct integration_call *c, const struct engine_delivery *d,
                            struct engine_send *next);
/* The same of Microsoft Teams: a connector says 200 even when Teams behind it has refused the card,
 * and the text tells. */
struct judgement chat_judge_teams(struct integration_call *c, const struct engine_delivery *d,
                                  struct engine_send *next);
/* The error with `channel "X": ` in front of it, X as build has called it. */
void chat_remember_channel(struct integration_call *c, struct str channel);
struct judgement chat_in_channel(const struct integration_call *c, struct judgement j);
/* An answer that says nothing that we can read is asked for again. */
struct judgement chat_unreadable(const struct integration_call *c, const struct engine_delivery *d,
                                 const struct err *err);
