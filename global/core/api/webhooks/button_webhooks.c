#include "global/core/api/webhooks/button_webhooks.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/api/response.h"
#include "global/core/api/webhooks/button_press.h"
#include "global/core/api/webhooks/button_users.h"
#include "global/core/api/webhooks/chat_payloads.h"
#include "global/core/api/webhooks/service_audit.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/paging/open_service_pages.h"
#include "global/core/incidents/record/incident_table.h"

#define COMPONENT "buttons"
#define SLACK_SKEW_MAX_S 300
#define SLACK_TIMEOUT_MS (10 * MS_PER_S)
#define INVALID_BUTTON \
    "Nothing was changed, because this button is not valid. Open the link instead."

/* Returns whether the request can be a press, and responds with an error if not. */
static bool admit(const struct engine_request *r, enum button_service service, bool is_enabled,
                  struct out *out)
{
    if (!str_eq_c(r->method, "POST"))
        out_reply_error(out, r->id, 405, "method not allowed");
    else if (!is_enabled)
        out_reply_error(out, r->id, 404,
                        "this endpoint is disabled because buttons.%s is not set in global.yml",
                        button_service_name(service));
    else
        return true;
    return false;
}

/* The audit log records the response, and limits the rate of such entries. */
static void reject_forged(struct global *g, const struct engine_request *r,
                          enum button_service service, const char *why, struct out *out)
{
    button_press_count(g, service, PRESS_FORGED);
    out_reply_error(out, r->id, 401, "%s", why);
}

static bool secret_eq(struct str a, struct str b)
{
    return a.n == b.n && bytes_eq_const_time(a.p, b.p, a.n);
}

/* Verifies the button and maps the service's user. If either fails, answers and returns false. */
static bool identify_press(struct global *g, const struct chat_buttons_config *c,
                           const struct chat_press *in, const struct press_origin *o,
                           struct button_press *ret, struct out *out)
{
    const struct person *person = NULL;
    size_t matches;
    struct arena *a = out_arena(out);
    struct str token, text;

    *ret = (struct button_press){.service = o->service};
    if (!button_data_parse(in->data, &ret->action, &token) ||
        !button_token_read(g, token, STR_EMPTY, a, &ret->token)) {
        button_press_reject(g, o, PRESS_FORGED, STR(INVALID_BUTTON), out);
        return false;
    }
    matches = button_users_find(node_config(g), button_incidents(g, ret->token.subject, a),
                                c->contact, in->user_id, &person);
    if (matches == 1) {
        ret->user = person->user.name;
        return true;
    }
    text = arena_fmt(
        a,
        matches == 0
            ? "Nothing was changed, because tocsin does not know you. Ask your team lead to "
              "add " STR_FMT ": \"" STR_FMT "\" to your contacts. Until then, open the link."
            : "Nothing was changed, because several tocsin users have the contact " STR_FMT
              ": \"" STR_FMT "\". Ask your team lead to fix this. Until then, open the link.",
        STR_ARG(c->contact), STR_ARG(in->user_id));
    service_audit_denial(out, button_service_name(o->service),
                         o->service == BUTTONS_SLACK ? "webhook.slack" : "webhook.telegram",
                         in->user_id, ret->token.subject,
                         "the ID must be in the contacts of exactly one user");
    button_press_reject(g, o, PRESS_DENIED, text, out);
    return false;
}

/* ---- ntfy ---- */

/* The app clears the notification after a 2xx response, and otherwise shows the status. The web app
 * needs the CORS header to read the status. */
static uint64_t answer_ntfy(struct global *g UNUSED, const struct press_origin *o,
                            const struct press_answer *a, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));
    struct engine_reply reply;

    json_put_str(w, a->status < 400 ? "message" : "error", a->text);
    reply = response_json(o->request_id, a->status, json_finish(w));
    response_add_header(&reply, "Cache-Control", STR("no-store"));
    response_add_header(&reply, "Access-Control-Allow-Origin", STR("*"));
    out_reply(out, &reply);
    return 0;
}

void ntfy_button_post(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct press_origin o = {
        .service = BUTTONS_NTFY, .request_id = r->id, .answer = answer_ntfy};
    struct button_press p = {.service = BUTTONS_NTFY, .action = BUTTON_ACK, .is_recipient = true};
    const struct json_view *body;
    struct str token = STR_EMPTY;

    if (!admit(r, o.service, true, out))
        return;
    if (json_view_parse_object(r->body, out_arena(out), &body, NULL) < 0 ||
        JSON_GET(body, NULL, INTO("user", &p.user), INTO("token", &token)) < 0 || p.user.n == 0)
        out_reply_error(out, r->id, 400,
                        "the request body must be a JSON object with \"user\" and \"token\"");
    else if (!button_token_read(g, token, p.user, out_arena(out), &p.token))
        button_press_reject(g, &o, PRESS_FORGED, STR(INVALID_BUTTON), out);
    else if (global_config_user_with_access(node_config(g), p.user) == NULL)
        button_press_reject(g, &o, PRESS_DENIED,
                            STR("Nothing was changed, because your user was removed."), out);
    else
        button_press_handle(g, &p, &o, out);
}

/* ---- Slack ---- */

/* See https://docs.slack.dev/authentication/verifying-requests-from-slack */
static bool has_slack_signature(const struct chat_buttons_config *c, const struct engine_request *r)
{
    struct buf text CLEARED = BUF_EMPTY;
    bool ret = false;

    buf_add_fmt(&text, "v0:" STR_FMT ":", STR_ARG(r->slack_timestamp));
    buf_add_str(&text, r->body);
    for (size_t i = 0; i < c->secrets.n; i++) {
        char expected[3 + 2 * SHA256_BYTES + 1] = "v0=";
        uint8_t mac[SHA256_BYTES];

        hmac_sha256(c->secrets.v[i], buf_str(&text), mac);
        hex_text(mac, sizeof(mac), expected + 3);
        ret |= secret_eq(str_from(expected), r->slack_signature);
    }
    return ret;
}

static bool is_recent(const struct global *g, struct str timestamp)
{
    int64_t at_s, now_s = node_now(g).wall_ms / MS_PER_S;

    return str_to_i64(timestamp, &at_s) && at_s >= now_s - SLACK_SKEW_MAX_S &&
           at_s <= now_s + SLACK_SKEW_MAX_S;
}

static bool is_below(struct str url, struct str base)
{
    return url.n > base.n && str_starts(url, base) &&
           (str_ends(base, STR("/")) || url.p[base.n] == '/');
}

const struct http_config *slack_http_config(const struct global *g)
{
    const struct global_config *c = node_config(g);

    return c->buttons.slack->http_config != NULL ? c->buttons.slack->http_config
                                                 : c->global.http_config;
}

static uint64_t answer_slack(struct global *g, const struct press_origin *o,
                             const struct press_answer *a, struct out *out)
{
    const struct chat_buttons_config *c = node_config(g)->buttons.slack;
    struct str message = a->is_applied ? o->message : STR_EMPTY;

    if (c == NULL || !is_below(o->reply_to, c->response_url)) {
        OUT_LOG(out, LOG_WARN, COMPONENT,
                "cannot answer a button press because its response URL does not match "
                "buttons.slack.response_url",
                KV("answer", a->text));
        return 0;
    }
    return out_send(
        out, &(struct engine_send){.kind = SEND_RECEIVER,
                                   .queue = STR(COMPONENT),
                                   .method = "POST",
                                   .url = arena_str(out_arena(out), o->reply_to),
                                   .content_type = "application/json",
                                   .body = slack_answer_body(message, a->text, out_arena(out)),
                                   .http = slack_http_config(g),
                                   .timeout_ms = SLACK_TIMEOUT_MS});
}

/* Returns whether follow-ups update the message. The answer must not overwrite their text. */
static bool is_updated_by_followups(const struct global *g, struct str incident, struct str ts,
                                    struct arena *a)
{
    const struct incident *i = incident_get(g, incident);

    for (size_t n = 0; i != NULL && n < i->facts.paged.n; n++) {
        if (str_ends(service_page_handle(g, i->facts.paged.v[n], a), ts) ||
            str_contains(service_page_address(g, i->facts.paged.v[n], a), ts))
            return true;
    }
    return false;
}

void slack_press_handle(struct global *g, const struct chat_press *in, struct out *out)
{
    struct press_origin o = {
        .service = BUTTONS_SLACK, .reply_to = in->reply_to, .answer = answer_slack};
    struct button_press p;

    if (in->data.n == 0 || !identify_press(g, node_config(g)->buttons.slack, in, &o, &p, out))
        return;
    if (p.action != BUTTON_ESCALATE &&
        !is_updated_by_followups(g, p.token.subject, in->message_ts, out_arena(out)))
        o.message = in->message;
    button_press_handle(g, &p, &o, out);
}

/* Status 200 only confirms the receipt of the request. The answer goes to the response URL. */
void slack_button_post(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct chat_buttons_config *c = node_config(g)->buttons.slack;
    const struct engine_reply received = {.request_id = r->id, .status = 200, .body = STR_EMPTY};
    struct chat_press in;

    if (!admit(r, BUTTONS_SLACK, c != NULL, out))
        return;
    if (c->secrets.n == 0) {
        out_reply_error(out, r->id, 404,
                        "this endpoint is disabled because buttons.slack.signing_secrets is not "
                        "set in global.yml");
    } else if (str_starts(r->body,
                          STR("ssl_check=1"))) { /* Slack may not sign its certificate check. */
        out_reply(out, &received);
    } else if (!is_recent(g, r->slack_timestamp)) {
        reject_forged(
            g, r, BUTTONS_SLACK,
            "the timestamp is missing or differs from this node's clock by more than 5 minutes",
            out);
    } else if (!has_slack_signature(c, r)) {
        reject_forged(g, r, BUTTONS_SLACK, "invalid signature; check buttons.slack.signing_secrets",
                      out);
    } else if (!slack_press_parse(r->body, out_arena(out), &in)) {
        out_reply_error(out, r->id, 400, "the request body is not a valid Slack interaction");
    } else {
        out_reply(out, &received);
        slack_press_handle(g, &in, out);
    }
}

/* ---- Telegram ---- */

/* The status is always 200, because Telegram would otherwise repeat the request. */
static uint64_t answer_telegram(struct global *g UNUSED, const struct press_origin *o,
                                const struct press_answer *a, struct out *out)
{
    out_reply_json(out, o->request_id, 200,
                   telegram_answer_body(o->reply_to, a->text, a->status != 200, out_arena(out)));
    return 0;
}

void telegram_button_post(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct chat_buttons_config *c = node_config(g)->buttons.telegram;
    struct press_origin o = {
        .service = BUTTONS_TELEGRAM, .request_id = r->id, .answer = answer_telegram};
    struct button_press p;
    struct chat_press in;
    bool has_secret = false;

    if (!admit(r, o.service, c != NULL, out))
        return;
    for (size_t i = 0; i < c->secrets.n; i++)
        has_secret |= secret_eq(c->secrets.v[i], r->telegram_secret);
    if (!has_secret) {
        reject_forged(g, r, o.service,
                      "invalid secret token; check buttons.telegram.webhook_secrets", out);
    } else if (!telegram_press_parse(r->body, out_arena(out), &in)) {
        out_reply_error(out, r->id, 400, "the request body is not a valid Telegram update");
    } else if (in.data.n == 0) {
        out_reply_json(out, r->id, 200, STR("{}"));
    } else {
        o.reply_to = in.reply_to;
        if (identify_press(g, c, &in, &o, &p, out))
            button_press_handle(g, &p, &o, out);
    }
}
