/* The Discord integration. It posts a message with one embed to an incoming webhook. */
#include "common/base/text/search.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/template/truncate.h"

#define USERNAME_RUNES_MAX 80

struct discord_config {
    bool send_resolved;
    const struct http_config *http_config;
    struct str webhook_url, webhook_url_file, content, title, message, username;
    struct str avatar_url;
};

#define KEYS_OF struct discord_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    WEBHOOK_URL,
    KEY(content, TEMPLATE, "Message text, shown above the embed."),
    KEY(title, TEMPLATE, "Title of the embed.", .fallback = TEMPLATE_CALL("discord.default.title")),
    KEY(message, TEMPLATE, "Body text of the embed.",
        .fallback = TEMPLATE_CALL("discord.default.message")),
    KEY(username, STR, "Name to show as the author of the message."),
    KEY(avatar_url, STR, "URL of the author's avatar image."),
};

/* Returns true if Discord allows this username. A forbidden name would make Discord reject the
 * whole message, so it is omitted and the webhook's own name is shown. */
static bool is_valid_username(struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        struct str rest = str_sub(name, i, name.n);

        if (str_starts_nocase(rest, STR("discord")) || str_starts_nocase(rest, STR("clyde")))
            return false;
    }
    return runes_end(name, USERNAME_RUNES_MAX) == name.n && unicode_trim(name).n > 0;
}

static void put_message(struct json_writer *w, const void *config, enum chat_state state)
{
    static const int colors[] = {[CHAT_FIRING] = 0x992D22,
                                 [CHAT_HANDLED] = 0xE0A100,
                                 [CHAT_RESOLVED] = 0x2ECC71,
                                 [CHAT_NEUTRAL] = 0x808080};
    const struct discord_config *c = config;

    json_open_object(w);
    json_put_str(w, "content", c->content);
    json_key_array(w, "embeds");
    JSON_OBJECT(w, KV("title", c->title), KV("description", c->message),
                KV("color", colors[state]));
    json_close_array(w);
    if (is_valid_username(c->username))
        json_put_str(w, "username", c->username);
    /* Discord rejects the whole message if the URL is invalid. */
    json_put_nonempty(w, "avatar_url", required_url(c->avatar_url));
    json_close_object(w);
}

/* Adds wait=true to a Discord URL that has no `wait` parameter. Without it, Discord returns 204
 * even for a message that it fails to save. */
static struct str with_wait_parameter(struct str url, struct arena *a)
{
    struct str host = url_authority(url), query = str_sub(url, str_find_char(url, '?'), url.n);

    if ((str_ends_nocase(host, STR("discord.com")) ||
         str_ends_nocase(host, STR("discordapp.com"))) &&
        !str_contains(query, STR("wait=")))
        return url_with_parameter(a, url, "wait", STR("true"));
    return url;
}

static int discord_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct discord_config c = *(const struct discord_config *)call->config;
    struct message m;
    int r;

    message_init(&m, call);
    c.title = service_text(&m, "title", c.title);
    c.message = service_text(&m, "message", c.message);
    c.content = service_text(&m, "content", c.content);
    if (unicode_trim(c.title).n + unicode_trim(c.message).n + unicode_trim(c.content).n == 0)
        c.title = required_text(&m, "title", c.title); /* Discord rejects an empty message. */
    r = chat_post(&m,
                  &(struct chat_post){.url = c.webhook_url,
                                      .file = c.webhook_url_file,
                                      .http = c.http_config,
                                      .put = put_message,
                                      .config = &c},
                  ret, err);
    if (r == 0)
        ret->url = with_wait_parameter(ret->url, call->arena);
    return r;
}

const struct integration integration_discord = {
    .name = "discord",
    .is_quiet = true,
    .section = {"discord_configs", KEYS(fields)},
    .build = discord_build,
    .handle_response = message_handle_response,
};
