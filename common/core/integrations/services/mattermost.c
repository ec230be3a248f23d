/* The Mattermost integration. It posts to an incoming webhook, with either the configured
 * attachments or a single attachment built from the top-level settings. See
 * https://developers.mattermost.com/integrate/webhooks/incoming */
#include "common/base/arrays.h"
#include "common/core/integrations/service_limits.h"
#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/services/registry.h"

#include <errno.h>

struct mattermost_attachment {
    struct str fallback, color, pretext, text, author_name, author_link, author_icon;
    struct str title, title_link;
    struct config_list fields; /* Items are struct chat_field. */
    struct str thumb_url, footer, footer_icon, image_url;
};

struct mattermost_props {
    struct str card;
};

#define KEYS_OF struct mattermost_props
static const struct config_field props_fields[] = {
    KEY(card, TEMPLATE,
        "Markdown text that Mattermost shows in the sidebar as additional information about the "
        "post."),
};

static const struct config_section props_section = {"Mattermost props", KEYS(props_fields)};

struct mattermost_priority {
    struct str priority;
    bool requested_ack, persistent_notifications;
};

#undef KEYS_OF
#define KEYS_OF struct mattermost_priority
static const struct config_field priority_fields[] = {
    KEY(priority, TEMPLATE,
        "Priority of the post: `urgent`, `important` or `standard`. Any other value is treated as "
        "`standard`."),
    KEY(requested_ack, BOOL,
        "Whether to ask readers to acknowledge the post in Mattermost. Requires the priority "
        "`urgent` or `important`."),
    KEY(persistent_notifications, BOOL,
        "Whether Mattermost sends repeated notifications about the post. Requires the priority "
        "`urgent`."),
};

static const struct config_section priority_section = {"Mattermost priority",
                                                       KEYS(priority_fields)};

struct mattermost_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str webhook_url, webhook_url_file, channel, username;
    struct mattermost_attachment own;
    struct str icon_url, icon_emoji;
    struct config_list attachments; /* Items are struct mattermost_attachment. */
    struct str type;
    const struct mattermost_props *props;
    const struct mattermost_priority *priority;
};

#undef KEYS_OF
#define KEYS_OF struct mattermost_attachment
static const struct config_field attachment_fields[] = {
    KEY(fallback, TEMPLATE, "Plain text summary for clients that cannot display attachments."),
    KEY(color, TEMPLATE, "Color of the attachment's left border."),
    KEY(pretext, TEMPLATE, "Text to show above the attachment."),
    KEY(text, TEMPLATE, "Body text of the attachment."),
    KEY(author_name, TEMPLATE, "Author name to show above the attachment's title."),
    KEY(author_link, TEMPLATE, "URL that the author name links to."),
    KEY(author_icon, TEMPLATE, "URL of an icon to show next to the author name."),
    KEY(title, TEMPLATE, "Title of the attachment."),
    KEY(title_link, TEMPLATE, "URL that the title links to."),
    KEY(fields, SECTIONS, "Fields to show as a table in the attachment.",
        .section = &mattermost_field_section),
    KEY(thumb_url, TEMPLATE, "URL of a thumbnail to show in the attachment."),
    KEY(footer, TEMPLATE, "Text to show at the bottom of the attachment."),
    KEY(footer_icon, TEMPLATE, "URL of an icon to show next to the footer."),
    KEY(image_url, TEMPLATE, "URL of an image to show in the attachment."),
};

static const struct config_section attachment_section = {"Mattermost attachment",
                                                         KEYS(attachment_fields)};

#define DEFAULT(name) TEMPLATE_CALL("mattermost.default." name)

#undef KEYS_OF
#define KEYS_OF struct mattermost_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(webhook_url, SECRET_URL, "URL of the incoming webhook.", .global = "mattermost_webhook_url",
        .global_with = "webhook_url_file"),
    KEY_FILE(webhook_url, .global = "mattermost_webhook_url_file", .global_with = "webhook_url"),
    KEY(channel, TEMPLATE, "Channel to post to instead of the webhook's default channel."),
    KEY(username, TEMPLATE, "Name to show as the author of the message.",
        .fallback = DEFAULT("username")),
    KEY_AT(text, own.text, TEMPLATE, "Body text of the message.", .fallback = DEFAULT("text")),
    KEY_AT(fallback, own.fallback, TEMPLATE,
           "Plain text summary for clients that cannot display attachments.",
           .fallback = DEFAULT("fallback")),
    KEY_AT(color, own.color, TEMPLATE, "Color of the attachment's left border.",
           .fallback = DEFAULT("color")),
    KEY_AT(pretext, own.pretext, TEMPLATE, "Text to show above the attachment."),
    KEY_AT(author_name, own.author_name, TEMPLATE,
           "Author name to show above the attachment's title."),
    KEY_AT(author_link, own.author_link, TEMPLATE, "URL that the author name links to."),
    KEY_AT(author_icon, own.author_icon, TEMPLATE,
           "URL of an icon to show next to the author name."),
    KEY_AT(title, own.title, TEMPLATE, "Title of the attachment.", .fallback = DEFAULT("title")),
    KEY_AT(title_link, own.title_link, TEMPLATE, "URL that the title links to.",
           .fallback = DEFAULT("titlelink")),
    KEY_AT(fields, own.fields, SECTIONS, "Fields to show as a table in the attachment.",
           .section = &mattermost_field_section),
    KEY_AT(thumb_url, own.thumb_url, TEMPLATE, "URL of a thumbnail to show in the attachment."),
    KEY_AT(footer, own.footer, TEMPLATE, "Text to show at the bottom of the attachment."),
    KEY_AT(footer_icon, own.footer_icon, TEMPLATE, "URL of an icon to show next to the footer."),
    KEY_AT(image_url, own.image_url, TEMPLATE, "URL of an image to show in the attachment."),
    KEY(icon_url, TEMPLATE, "URL of an image to use as the author's avatar."),
    KEY(icon_emoji, TEMPLATE, "Emoji to use as the author's avatar."),
    KEY(attachments, SECTIONS,
        "Attachments to send instead of the default attachment, which is built from keys such as "
        "`title` and `color`. If set, `text` is shown above the attachments.",
        .section = &attachment_section),
    KEY(type, TEMPLATE, "Mattermost post type, mainly used by plugins."),
    KEY(props, SECTION_REF, "Additional properties of the post.", .section = &props_section),
    KEY(priority, SECTION_REF, "Priority settings of the post.", .section = &priority_section),
};

static int complete(void *config, const struct am_global *g UNUSED, struct arena *a UNUSED,
                    struct err *err)
{
    const struct mattermost_config *c = config;

    if (c->webhook_url.n == 0 && c->webhook_url_file.n == 0)
        return err_set(err, -EINVAL,
                       "missing webhook_url or webhook_url_file on mattermost_config");
    return 0;
}

/* ---- rendering into a copy of the settings ---- */

static void render_attachment(struct message *m, struct mattermost_attachment *t)
{
    MESSAGE_RENDER(m, &t->fallback, &t->color, &t->pretext);
    t->text = service_text(m, "attachments", t->text);
    MESSAGE_RENDER(m, &t->author_name, &t->author_link, &t->author_icon, &t->title, &t->title_link,
                   &t->thumb_url, &t->footer, &t->footer_icon, &t->image_url);
    t->fields = chat_render_fields(m, t->fields, CONFIG_UNSET);
}

static struct config_list render_attachments(struct message *m, struct config_list from)
{
    struct mattermost_attachment *v = arena_copy(m->call->arena, from.v, from.n * sizeof(*v));

    for (size_t i = 0; i < from.n; i++)
        render_attachment(m, &v[i]);
    return (struct config_list){.v = v, .n = from.n};
}

/* Renders the priority, or returns NULL if none is configured. Options that Mattermost does not
 * allow at the resulting priority are turned off. */
static const struct mattermost_priority *render_priority(struct message *m,
                                                         const struct mattermost_priority *from)
{
    static const char *const known[] = {"standard", "important", "urgent"};
    struct mattermost_priority *p;
    size_t level = ARRAY_SIZE(known) - 1;
    struct str text;

    if (from == NULL || from->priority.n == 0)
        return NULL;
    text = message_text(m, from->priority);
    while (level > 0 && !str_eq_nocase(text, str_from(known[level])))
        level--;
    p = ARENA_NEW(m->call->arena, struct mattermost_priority);
    p->priority = str_from(known[level]);
    p->requested_ack = from->requested_ack && level > 0;
    p->persistent_notifications = from->persistent_notifications && level == 2;
    return p;
}

static void render(struct message *m, struct mattermost_config *c)
{
    struct mattermost_props *props = ARENA_NEW(m->call->arena, struct mattermost_props);
    struct str text;

    c->own.fields = chat_page_fields(m, c->own.fields, c->own.text, DEFAULT("text"));
    c->own.text = service_text(m, c->attachments.n > 0 ? "text" : "attachments", c->own.text);
    MESSAGE_RENDER(m, &c->channel, &c->username, &c->icon_url, &c->icon_emoji, &c->type);
    c->priority = render_priority(m, c->priority);
    if (c->props != NULL && c->props->card.n > 0)
        props->card = message_text(m, c->props->card);
    else
        props = NULL;
    c->props = props;
    if (c->attachments.n > 0) {
        c->attachments = render_attachments(m, c->attachments);
        return;
    }
    text = c->own.text; /* Save the text so that it is not rendered twice. */
    c->own.text = STR_EMPTY;
    render_attachment(m, &c->own);
    c->own.text = text;
}

/* ---- request ---- */

static void put_attachment(struct json_writer *w, const struct mattermost_attachment *t)
{
    json_open_object(w);
    json_put_nonempty(w, "fallback", t->fallback);
    json_put_nonempty(w, "color", t->color);
    json_put_nonempty(w, "pretext", t->pretext);
    json_put_nonempty(w, "text", t->text);
    json_put_nonempty(w, "author_name", t->author_name);
    json_put_nonempty(w, "author_link", t->author_link);
    json_put_nonempty(w, "author_icon", t->author_icon);
    json_put_nonempty(w, "title", t->title);
    json_put_nonempty(w, "title_link", t->title_link);
    chat_put_fields(w, t->fields, CHAT_SHORT_LAST);
    json_put_nonempty(w, "thumb_url", t->thumb_url);
    json_put_nonempty(w, "footer", t->footer);
    json_put_nonempty(w, "footer_icon", t->footer_icon);
    json_put_nonempty(w, "image_url", t->image_url);
    json_close_object(w);
}

static void put_attachments(struct json_writer *w, const struct mattermost_config *c)
{
    const struct mattermost_attachment *v = c->attachments.n > 0 ? c->attachments.v : &c->own;

    json_key_array(w, "attachments");
    for (size_t i = 0; i == 0 || i < c->attachments.n; i++)
        put_attachment(w, &v[i]);
    json_close_array(w);
}

static void put_priority(struct json_writer *w, const struct mattermost_priority *p)
{
    json_key_object(w, "priority");
    json_put_str(w, "priority", p->priority);
    if (p->requested_ack)
        json_put_bool(w, "requested_ack", true);
    if (p->persistent_notifications)
        json_put_bool(w, "persistent_notifications", true);
    json_close_object(w);
}

static void put_post(struct json_writer *w, const struct mattermost_config *c)
{
    json_open_object(w);
    if (c->attachments.n > 0)
        json_put_nonempty(w, "text", c->own.text);
    json_put_nonempty(w, "channel", c->channel);
    json_put_nonempty(w, "username", c->username);
    json_put_nonempty(w, "icon_url", c->icon_url);
    json_put_nonempty(w, "icon_emoji", c->icon_emoji);
    put_attachments(w, c);
    json_put_nonempty(w, "type", c->type);
    if (c->props != NULL) {
        json_key_object(w, "props");
        json_put_nonempty(w, "card", c->props->card);
        json_close_object(w);
    }
    if (c->priority != NULL)
        put_priority(w, c->priority);
    json_close_object(w);
}

static int mattermost_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct mattermost_config c = *(const struct mattermost_config *)call->config;
    struct message m;
    struct message_json body;
    struct str url;
    int r = chat_webhook_url(call, c.webhook_url, c.webhook_url_file, &url, err);

    if (r < 0)
        return r;
    if (url.n == 0)
        return err_set(err, -EINVAL, "webhook url missing");
    message_init(&m, call);
    render(&m, &c);
    r = message_check(&m, err);
    if (r < 0)
        return r;
    chat_remember_channel(call, c.channel);
    message_json_init(&body);
    put_post(&body.w, &c);
    return message_json_post(&body, call, url, c.http_config, ret, err);
}

static struct integration_result mattermost_handle_response(struct integration_call *c,
                                                            const struct engine_delivery *d,
                                                            struct engine_send *next)
{
    return chat_prefix_channel(c, message_handle_response(c, d, next));
}

const struct integration integration_mattermost = {
    .name = "mattermost",
    .is_quiet = true,
    .section = {"mattermost_configs", KEYS(fields)},
    .complete = complete,
    .build = mattermost_build,
    .handle_response = mattermost_handle_response,
};
