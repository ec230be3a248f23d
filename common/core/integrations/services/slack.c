/* The Slack integration. It posts a message with one attachment, either to an incoming webhook or
 * as a bot through chat.postMessage. With update_message, later notifications edit that message
 * through chat.update. With post_updates_to_thread, they are posted as replies to it.
 *
 * A page is always a new message, because an edit notifies no one. If a bot has posted the page,
 * its follow-ups edit it by default, together with the incident's earlier pages. */
#include "common/core/integrations/services/slack.h"
#include "common/base/arrays.h"
#include "common/base/text/search.h"
#include "common/core/integrations/buttons.h"
#include "common/core/integrations/earlier_messages.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/services/registry.h"

#include <errno.h>

#define POST_METHOD "chat.postMessage"

/* ---- rendering into a copy of the settings ---- */

static struct config_list render_actions(struct message *m, struct config_list from)
{
    struct slack_action *v = arena_copy(m->call->arena, from.v, from.n * sizeof(*v));

    for (size_t i = 0; i < from.n; i++) {
        struct slack_confirm *c;

        MESSAGE_RENDER(m, &v[i].type, &v[i].text, &v[i].url, &v[i].style, &v[i].name, &v[i].value);
        if (v[i].confirm == NULL)
            continue;
        v[i].confirm = c = arena_copy(m->call->arena, v[i].confirm, sizeof(*c));
        MESSAGE_RENDER(m, &c->title, &c->text, &c->ok_text, &c->dismiss_text);
    }
    return (struct config_list){.v = v, .n = from.n};
}

#define DEFAULT_TEXT TEMPLATE_CALL("slack.default.text")

/* Returns the buttons for the message. A page with the default text and no configured buttons gets
 * an "Open the incident" button, which is easier to tap than the title link. */
static struct config_list page_actions(const struct message *m, const struct slack_config *c)
{
    const struct notice_page *p = m->call->notice->page;
    struct slack_action *open;

    if (p == NULL || p->url.n == 0 || c->actions.n > 0 || !str_eq_c(c->text, DEFAULT_TEXT))
        return c->actions;
    open = ARENA_NEW(m->call->arena, struct slack_action);
    *open = (struct slack_action){.type = STR("button"),
                                  .text = STR(TEMPLATE_CALL("__tocsin_open")),
                                  .url = STR("{{ .Incident.URL }}")};
    return (struct config_list){.v = open, .n = 1};
}

/* Returns true if the message has no visible content. Slack rejects such a message or displays
 * nothing. */
static bool is_blank(const struct slack_config *c)
{
    return c->fields.n == 0 && unicode_trim(c->title).n + unicode_trim(c->text).n +
                                       unicode_trim(c->pretext).n +
                                       unicode_trim(c->message_text).n ==
                                   0;
}

/* Renders the settings in place. As in Alertmanager, a template error does not stop the message.
 * integration_build rebuilds it with fallback text (see message_helpers.h). */
static void render(struct message *m, struct slack_config *c)
{
    c->fields = chat_page_fields(m, c->fields, c->text, DEFAULT_TEXT);
    c->actions = page_actions(m, c);
    c->title = service_text(m, "title", c->title);
    MESSAGE_RENDER(m, &c->title_link, &c->pretext);
    c->text = service_text(m, "text", c->text);
    c->fallback = service_text(m, "fallback", c->fallback);
    MESSAGE_RENDER(m, &c->callback_id, &c->image_url, &c->thumb_url, &c->footer, &c->color);
    c->fields = chat_render_fields(m, c->fields, c->short_fields ? CONFIG_YES : CONFIG_NO);
    c->actions = render_actions(m, c->actions);
    MESSAGE_RENDER(m, &c->channel, &c->username, &c->icon_emoji, &c->icon_url);
    c->message_text = service_text(m, "message_text", c->message_text);
    if (is_blank(c))
        c->title = required_text(m, "title", c->title);
}

/* ---- request ---- */

static void put_actions(struct json_writer *w, struct config_list actions)
{
    const struct slack_action *v = actions.v;

    if (actions.n == 0)
        return;
    json_key_array(w, "actions");
    for (size_t i = 0; i < actions.n; i++) {
        json_open_object(w);
        json_put_nonempty(w, "type", v[i].type);
        json_put_nonempty(w, "text", v[i].text);
        json_put_nonempty(w, "url", v[i].url);
        json_put_nonempty(w, "style", v[i].style);
        json_put_nonempty(w, "name", v[i].name);
        json_put_nonempty(w, "value", v[i].value);
        if (v[i].confirm != NULL) {
            json_key_object(w, "confirm");
            json_put_nonempty(w, "text", v[i].confirm->text);
            json_put_nonempty(w, "title", v[i].confirm->title);
            json_put_nonempty(w, "ok_text", v[i].confirm->ok_text);
            json_put_nonempty(w, "dismiss_text", v[i].confirm->dismiss_text);
            json_close_object(w);
        }
        json_close_object(w);
    }
    json_close_array(w);
}

static void put_markdown_in(struct json_writer *w, struct str_list parts)
{
    json_key(w, "mrkdwn_in");
    if (parts.n == 0) {
        json_add_raw(w, STR("[\"fallback\",\"pretext\",\"text\"]"));
        return;
    }
    json_open_array(w);
    for (size_t i = 0; i < parts.n; i++)
        json_add_str(w, parts.v[i]);
    json_close_array(w);
}

static void put_attachment(struct json_writer *w, const struct slack_config *c)
{
    json_open_object(w);
    json_put_nonempty(w, "title", c->title);
    json_put_nonempty(w, "title_link", c->title_link);
    json_put_nonempty(w, "pretext", c->pretext);
    JSON_PUT(w, KV("text", c->text), KV("fallback", c->fallback),
             KV("callback_id", c->callback_id));
    chat_put_fields(w, c->fields, CHAT_SHORT_LAST);
    put_actions(w, c->actions);
    json_put_nonempty(w, "image_url", c->image_url);
    json_put_nonempty(w, "thumb_url", c->thumb_url);
    json_put_str(w, "footer", c->footer);
    json_put_nonempty(w, "color", c->color);
    put_markdown_in(w, c->mrkdwn_in);
    json_close_object(w);
}

/* The buttons get an attachment of their own, because top-level blocks appear above the text. */
static void put_buttons(struct json_writer *w, const struct integration_call *call,
                        struct str fallback)
{
    struct button v[BUTTON_ACTIONS];
    size_t n = buttons_of(call, v);

    if (n == 0)
        return;
    json_open_object(w);
    json_put_str(w, "fallback", fallback);
    json_key_array(w, "blocks");
    json_open_object(w);
    JSON_PUT(w, KV("type", STR("actions")), KV("block_id", STR(BUTTONS_SLACK_BLOCK_ID)));
    json_key_array(w, "elements");
    for (size_t i = 0; i < n; i++) {
        json_open_object(w);
        JSON_PUT(w, KV("type", STR("button")), KV("action_id", v[i].label), KV("value", v[i].data));
        if (v[i].action == BUTTON_ACK)
            json_put_str(w, "style", STR("primary"));
        json_key(w, "text");
        JSON_OBJECT(w, KV("type", STR("plain_text")), KV("text", v[i].label));
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
    json_close_array(w);
    json_close_object(w);
}

static void put_message(struct json_writer *w, const struct integration_call *call,
                        const struct slack_config *c, const char *ts_key, struct str ts)
{
    json_open_object(w);
    json_put_nonempty(w, "channel", c->channel);
    json_put_nonempty(w, ts_key, ts);
    json_put_nonempty(w, "username", c->username);
    json_put_nonempty(w, "icon_emoji", c->icon_emoji);
    json_put_nonempty(w, "icon_url", c->icon_url);
    if (c->link_names)
        json_put_bool(w, "link_names", true);
    json_put_nonempty(w, "text", c->message_text);
    json_key_array(w, "attachments");
    put_attachment(w, c);
    put_buttons(w, call, c->fallback);
    json_close_array(w);
    json_close_object(w);
}

/* Determines the URL to post to and, if a token is configured, the value of the Authorization
 * header. */
static int find_target(const struct integration_call *call, const struct slack_config *c,
                       struct str *ret_url, struct str *ret_bearer, struct err *err)
{
    *ret_bearer = STR_EMPTY;
    if (!slack_has_token(c))
        return message_secret(call, c->api_url, c->api_url_file, ret_url, err);
    *ret_url = c->url;
    /* Retry like Alertmanager's HTTP client, because the file may be missing only briefly while it
     * is replaced. */
    if (message_secret(call, c->app_token, c->app_token_file, ret_bearer, err) < 0)
        return -EAGAIN;
    *ret_bearer = arena_fmt(call->arena, "Bearer " STR_FMT, STR_ARG(*ret_bearer));
    return 0;
}

#define KEPT_TS "threadTs"
#define KEPT_CHANNEL "channelId"
/* Limit for a stored timestamp or channel ID. Slack's are about 20 bytes. */
#define KEPT_BYTES_MAX 128
/* A follow-up is posted as a new message after this many temporary failures. */
#define UPDATE_TRIES_MAX 3

/* The requests that an attempt can make. If both update_message and post_updates_to_thread are set,
 * STEP_POST is followed by STEP_COPY, so that the thread keeps the original text, and STEP_UPDATE
 * is followed by STEP_REPLY. */
enum step { STEP_POST, STEP_COPY, STEP_UPDATE, STEP_REPLY };

struct flow {
    struct str channel; /* Must be the first member, because chat_prefix_channel reads it. */
    enum step step;
    struct str earlier; /* The earlier messages that remain to be updated before `step`. */
    bool is_web_api;    /* The URL is that of chat.postMessage, so the message can be updated. */
};

static bool has_first_message(const struct integration_call *call)
{
    return labels_get(call->receiver_data, STR(KEPT_CHANNEL)).n > 0 &&
           labels_get(call->receiver_data, STR(KEPT_TS)).n > 0;
}

bool slack_updates_pages(const struct slack_config *c)
{
    /* Only an edit removes outdated buttons. */
    return c->buttons || c->update_message || !c->post_updates_to_thread;
}

/* A follow-up on standby has no link, so an edit would remove a link that is still needed. */
static bool may_update(const struct integration_call *call)
{
    return slack_updates_pages(call->config) &&
           !(notice_is_ack(call->notice) && call->notice->page->url.n == 0);
}

static struct str earlier_to_update(const struct integration_call *call)
{
    const struct notice_page *p = call->notice->page;

    if (p == NULL || p->digest != NULL || notice_starts_message(call->notice))
        return STR_EMPTY;
    return may_update(call) && call->retries < UPDATE_TRIES_MAX ? p->address : STR_EMPTY;
}

static enum step first_step_for_incident(const struct integration_call *call)
{
    if (message_to_update(call).n == 0 || call->retries >= UPDATE_TRIES_MAX)
        return STEP_POST;
    return may_update(call) ? STEP_UPDATE : STEP_REPLY;
}

static struct flow *flow_of(struct integration_call *call)
{
    const struct slack_config *c = call->config;
    struct flow *flow = call->flow;

    if (flow != NULL)
        return flow;
    call->flow = flow = ARENA_NEW(call->arena, struct flow);
    flow->earlier = earlier_to_update(call);
    if (call->notice->page != NULL)
        flow->step = first_step_for_incident(call);
    else if (has_first_message(call) && c->update_message)
        flow->step = STEP_UPDATE;
    else if (has_first_message(call) && c->post_updates_to_thread)
        flow->step = STEP_REPLY;
    return flow;
}

static struct str update_url(struct str post_url, struct arena *a)
{
    post_url.n -= strlen(POST_METHOD);
    return arena_fmt(a, STR_FMT "chat.update", STR_ARG(post_url));
}

int slack_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    struct slack_config c = *(const struct slack_config *)call->config;
    struct flow *flow = flow_of(call);
    struct str url, bearer, ts = STR_EMPTY;
    struct message m;
    struct message_json body;
    bool is_update;
    int r;

    message_init(&m, call);
    render(&m, &c);
    /* A smaller message may fit, so let the caller rebuild it. */
    if (m.failed == -E2BIG && (call->notice->alerts_n > 1 || call->text_max == 0))
        return message_check(&m, err);
    message_ignore(&m);
    r = find_target(call, &c, &url, &bearer, err);
    if (r < 0)
        return r;
    flow->is_web_api = str_ends(url, STR(POST_METHOD));
    if (!flow->is_web_api)
        *flow = (struct flow){.step = STEP_POST};
    is_update = flow->step == STEP_UPDATE || flow->earlier.n > 0;
    if (is_update)
        url = update_url(url, call->arena);
    if (flow->earlier.n > 0) {
        struct str list = flow->earlier;

        ts = earlier_messages_take(&list);
        (void)str_split(&ts, ' ', &c.channel);
    } else if (flow->step != STEP_POST && message_to_update(call).n > 0) {
        ts = message_to_update(call);
        (void)str_split(&ts, ' ', &c.channel);
    } else if (flow->step != STEP_POST) {
        c.channel = labels_get(call->receiver_data, STR(KEPT_CHANNEL));
        ts = labels_get(call->receiver_data, STR(KEPT_TS));
    }
    flow->channel = c.channel;
    message_json_init(&body);
    put_message(&body.w, call, &c, is_update ? "ts" : "thread_ts", ts);
    r = message_json_post(&body, call, url, c.http_config, ret, err);
    if (r < 0)
        return r;
    ret->timeout_ms = max_i64(c.timeout_ms, 0);
    if (bearer.n > 0)
        message_add_header(ret, "Authorization", bearer);
    return 0;
}

/* ---- response ---- */

/* Returns the message's identity to the sender, for the incident's follow-ups. chat.update needs
 * the channel ID from the response, and accepts neither a channel name nor a user ID. */
static void save_handle(struct integration_call *c, struct str channel, struct str ts)
{
    /* A follow-up for one incident must not overwrite a digest of several. */
    if (!flow_of(c)->is_web_api || c->notice->page->digest != NULL)
        return;
    if (channel.n > 0 && ts.n > 0 && channel.n + ts.n < MESSAGE_HANDLE_MAX)
        c->handle = arena_fmt(c->arena, STR_FMT " " STR_FMT, STR_ARG(channel), STR_ARG(ts));
}

/* Stores the message's channel and timestamp, so that the next notification for the alert group can
 * update the message or reply to it. */
static void save_first_message(struct integration_call *c, struct str channel, struct str ts)
{
    struct label *v = ARENA_ARRAY(c->arena, struct label, 2);

    if (channel.n == 0 || ts.n == 0 || channel.n > KEPT_BYTES_MAX || ts.n > KEPT_BYTES_MAX)
        return;
    v[0] = (struct label){STR(KEPT_CHANNEL), channel};
    v[1] = (struct label){STR(KEPT_TS), ts};
    c->receiver_data = (struct labels){.v = v, .n = 2};
}

/* Returns true if the error means that the first message cannot be updated or replied to. For
 * example, the message was deleted or is too old, or its channel is gone and may have been replaced
 * by another with the same name. */
static bool cannot_be_changed(struct str error)
{
    return STR_IS_ONE_OF(error, "message_not_found", "cant_update_message", "edit_window_closed",
                         "channel_not_found", "is_inactive", "update_failed", "block_mismatch",
                         "streaming_state_conflict", "thread_not_found", "cannot_reply_to_message",
                         "restricted_action_thread_locked");
}

static struct integration_result rejected(const struct integration_call *c, const char *prefix,
                                          struct str error)
{
    return (struct integration_result){
        .verdict = VERDICT_GIVE_UP,
        .reason = "clientError",
        .error = arena_fmt(c->arena, "%s: " STR_FMT, prefix, STR_ARG(error))};
}

static struct integration_result continue_with(struct integration_call *c, enum step step,
                                               struct engine_send *next)
{
    struct err err = {0};

    flow_of(c)->step = step;
    if (integration_build(&integration_slack, c, next, &err) < 0)
        return rejected(c, "failed to build the next request", str_from(err.text));
    return (struct integration_result){.verdict = VERDICT_NEXT};
}

static struct integration_result post_new_message(struct integration_call *c,
                                                  struct engine_send *next)
{
    c->receiver_data = (struct labels){0};
    c->page_handle = STR_EMPTY;
    return continue_with(c, STEP_POST, next);
}

/* Interprets the body of a 2xx response, because Slack also reports errors with status 200. The bot
 * API responds with JSON, and a webhook with a single word. */
static struct integration_result
read_response(struct integration_call *c, const struct engine_delivery *d, struct engine_send *next)
{
    const struct slack_config *config = c->config;
    enum step step = flow_of(c)->step;
    bool ok = false;
    struct str error = STR_EMPTY, channel = STR_EMPTY, ts = STR_EMPTY;
    const struct message_member members[] = {{"ok", MESSAGE_BOOL, &ok},
                                             {"error", MESSAGE_TEXT, &error},
                                             {"channel", MESSAGE_TEXT, &channel},
                                             {"ts", MESSAGE_TEXT, &ts}};
    struct err err = {0};

    if (!str_starts(d->content_type, STR("application/json"))) {
        if (!str_eq_c(d->body, "ok"))
            return rejected(c, "received an error response from Slack", d->body);
        return (struct integration_result){.verdict = VERDICT_SENT};
    }
    if (message_read_response(c, d->body, members, ARRAY_SIZE(members), &err) < 0)
        return chat_invalid_response(c, d, &err);
    /* Alertmanager would keep failing until the group resolves. */
    if (!ok && (step == STEP_UPDATE || step == STEP_REPLY) && cannot_be_changed(error))
        return post_new_message(c, next);
    if (!ok)
        return rejected(c, "error response from Slack", error);
    if (step == STEP_POST && c->notice->page != NULL)
        save_handle(c, channel, ts);
    else if (step == STEP_POST && (config->update_message || config->post_updates_to_thread))
        save_first_message(c, channel, ts);
    if (step == STEP_UPDATE && config->post_updates_to_thread)
        return continue_with(c, STEP_REPLY, next);
    if (step == STEP_POST && config->update_message && config->post_updates_to_thread &&
        has_first_message(c))
        return continue_with(c, STEP_COPY, next);
    return (struct integration_result){.verdict = VERDICT_SENT};
}

/* An earlier message that cannot be changed is skipped, because the latest one gets the follow-up.
 */
static struct integration_result after_earlier_message(struct integration_call *c,
                                                       const struct engine_delivery *d,
                                                       struct integration_result j,
                                                       struct engine_send *next)
{
    bool ok = false;
    const struct message_member member = {"ok", MESSAGE_BOOL, &ok};
    struct err err = {0};

    if (j.verdict == VERDICT_SENT &&
        (message_read_response(c, d->body, &member, 1, &err) < 0 || !ok))
        j = rejected(c, "error response from Slack", d->body);
    if (j.verdict == VERDICT_RETRY || (!ok && service_meaning(c->service, d) == SERVICE_TEMPORARY))
        return j;
    (void)earlier_messages_take(&flow_of(c)->earlier);
    return continue_with(c, flow_of(c)->step, next);
}

struct integration_result slack_handle_response(struct integration_call *c,
                                                const struct engine_delivery *d,
                                                struct engine_send *next)
{
    struct integration_result j = message_handle_response(c, d, next);

    if (flow_of(c)->earlier.n > 0)
        return chat_prefix_channel(c, after_earlier_message(c, d, j, next));
    if (j.verdict == VERDICT_SENT)
        j = read_response(c, d, next);
    if (c->notice->page != NULL && flow_of(c)->step != STEP_POST && j.verdict == VERDICT_GIVE_UP &&
        service_meaning(c->service, d) != SERVICE_TEMPORARY)
        j = post_new_message(c, next);
    /* If only the thread copy failed, report success. The message is already in the channel, and a
     * retry would post it again. */
    if (flow_of(c)->step == STEP_COPY && j.verdict != VERDICT_SENT && j.verdict != VERDICT_NEXT)
        return (struct integration_result){
            .verdict = VERDICT_SENT,
            .partial_failure =
                arena_fmt(c->arena, "failed to post a copy of the message in the thread: " STR_FMT,
                          STR_ARG(j.error))};
    return chat_prefix_channel(c, j);
}
