#include "global/core/api/webhooks/slack_socket.h"

#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "common/base/utf8.h"
#include "common/core/engine/websocket_sends.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/findings.h"
#include "common/core/schema/http_config.h"
#include "global/core/api/webhooks/button_press.h"
#include "global/core/api/webhooks/button_webhooks.h"
#include "global/core/api/webhooks/chat_payloads.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"

#define COMPONENT "buttons"
#define CONNECT_TIMEOUT_MS (10 * MS_PER_S)
#define HELLO_TIMEOUT_MS (2 * CONNECT_TIMEOUT_MS)
#define RETRY_FIRST_MS MS_PER_S
#define RETRY_LAST_MS (30 * MS_PER_S)
#define RETRY_AFTER_LIMIT_MS (5 * MS_PER_MIN)
#define STABLE_MS MS_PER_MIN /* A connection that lasts this long resets the backoff. */
#define SLACK_ERROR_CHARS 64
#define CONNECTIONS 2

enum connection_state {
    CONNECTION_FREE,
    CONNECTION_REQUESTING, /* Waits for the URL. */
    CONNECTION_CANCELED,   /* Waits for a URL that is no longer needed. */
    CONNECTION_OPENING,    /* Waits for Slack's hello. */
    CONNECTION_ACTIVE,
    CONNECTION_EXPIRING, /* Is used until its replacement is active. */
    CONNECTION_CLOSING,
};

struct connection {
    enum connection_state state;
    uint64_t send_id;
    int64_t since_mono_ms; /* When the WebSocket was opened. */
};

struct slack_socket {
    struct connection connections[CONNECTIONS];
    uint64_t configs; /* The number of the configuration that new connections use. */
    int64_t backoff_ms, attempt_mono_ms;
    char error[256]; /* The last failure since a connection became active, or "". */
    uint64_t opened, failures, envelopes, malformed;
};

struct slack_socket *slack_socket_new(void)
{
    return xcalloc(1, sizeof(struct slack_socket));
}

static struct connection *find(struct slack_socket *s, enum connection_state state)
{
    for (struct connection *c = s->connections; c < s->connections + CONNECTIONS; c++) {
        if (c->state == state)
            return c;
    }
    return NULL;
}

static bool is_connected(struct slack_socket *s)
{
    return find(s, CONNECTION_ACTIVE) != NULL || find(s, CONNECTION_EXPIRING) != NULL;
}

static bool is_enabled(const struct global *g)
{
    return buttons_config_has_socket_mode(node_config(g)->buttons.slack) &&
           !node_context(g)->dry_run && !node_context(g)->stopping;
}

static void note_failure(struct slack_socket *s, struct str why, struct out *out)
{
    why.n = utf8_truncated_length(why, sizeof(s->error) - 1);
    s->failures++;
    if (!str_eq_c(why, s->error))
        OUT_LOG(out, LOG_WARN, COMPONENT, "the connection to Slack failed; retrying",
                KV("err", why));
    str_copy(s->error, sizeof(s->error), why);
}

/* Slack counts a connection toward its limit until the connection is closed. */
static void close_connection(struct connection *c, struct out *out)
{
    if (c->state == CONNECTION_REQUESTING) {
        c->state = CONNECTION_CANCELED;
    } else if (c->state == CONNECTION_OPENING || c->state == CONNECTION_ACTIVE ||
               c->state == CONNECTION_EXPIRING) {
        out_websocket_close(out, c->send_id);
        c->state = CONNECTION_CLOSING;
    }
}

/* ---- connecting ---- */

static void request_url(struct global *g, struct slack_socket *s, struct connection *c,
                        struct out *out)
{
    const struct chat_buttons_config *config = node_config(g)->buttons.slack;
    struct arena *a = out_arena(out);
    struct authorization *token = ARENA_NEW(a, struct authorization);
    struct http_config *http = ARENA_NEW(a, struct http_config);
    uint64_t jitter = xxh64(node_context(g)->boot, sizeof(node_context(g)->boot), s->failures);

    *token = (struct authorization){.type = STR("Bearer"),
                                    .credentials = config->app_token,
                                    .credentials_file = config->app_token_file};
    if (slack_http_config(g) != NULL)
        *http = *slack_http_config(g);
    http->authorization = token;
    http->basic_auth = NULL;
    http->oauth2 = NULL;
    c->state = CONNECTION_REQUESTING;
    c->send_id = out_send(
        out, &(struct engine_send){.kind = SEND_RECEIVER,
                                   .queue = STR("slack-socket"),
                                   .method = "POST",
                                   .url = arena_fmt(a, STR_FMT "%sapps.connections.open",
                                                    STR_ARG(config->api_url),
                                                    str_ends(config->api_url, STR("/")) ? "" : "/"),
                                   .content_type = "application/x-www-form-urlencoded",
                                   .body = STR_EMPTY,
                                   .http = http,
                                   .timeout_ms = CONNECT_TIMEOUT_MS});
    s->backoff_ms = clamp_i64(2 * s->backoff_ms, RETRY_FIRST_MS, RETRY_LAST_MS);
    s->attempt_mono_ms =
        node_now(g).mono_ms + s->backoff_ms - (int64_t)(jitter % (uint64_t)(s->backoff_ms / 4));
}

/* Returns "" and sets the URL, or returns why the response has no usable URL. */
static struct str read_url(const struct global *g, const struct engine_delivery *d, struct arena *a,
                           struct str *ret)
{
    bool allows_plain = str_starts(node_config(g)->buttons.slack->api_url, STR("http://"));
    const struct json_view *body;
    struct str error;

    if (d->outcome != SEND_ANSWERED)
        return arena_fmt(a, "apps.connections.open failed: " STR_FMT, STR_ARG(d->error));
    if (d->status != 200)
        return arena_fmt(a, "apps.connections.open returned status %d", d->status);
    if (json_view_parse_object(d->body, a, &body, NULL) < 0)
        return STR("apps.connections.open returned invalid JSON");
    error = json_view_text(body, "error");
    error.n = utf8_truncated_length(error, SLACK_ERROR_CHARS);
    if (error.n > 0)
        return arena_fmt(a, "apps.connections.open returned the error " STR_FMT, STR_ARG(error));
    *ret = json_view_text(body, "url");
    if (str_starts(*ret, STR("wss://")) || (allows_plain && str_starts(*ret, STR("ws://"))))
        return STR_EMPTY;
    return STR("apps.connections.open returned no wss URL");
}

static void on_url(struct global *g, struct slack_socket *s, struct connection *c,
                   const struct engine_delivery *d, struct out *out)
{
    struct str url = STR_EMPTY, problem = read_url(g, d, out_arena(out), &url);
    int64_t now_mono_ms = node_now(g).mono_ms;

    if (problem.n > 0) {
        c->state = CONNECTION_FREE;
        s->attempt_mono_ms = max_i64(
            s->attempt_mono_ms, now_mono_ms + min_i64(d->retry_after_ms, RETRY_AFTER_LIMIT_MS));
        note_failure(s, problem, out);
        return;
    }
    *c = (struct connection){
        .state = CONNECTION_OPENING,
        .since_mono_ms = now_mono_ms,
        .send_id = out_websocket_open(out, url, slack_http_config(g), CONNECT_TIMEOUT_MS)};
}

/* Any reload replaces the connection, because the token, a certificate or a proxy may have changed.
 */
static void on_reload(struct slack_socket *s, struct out *out)
{
    s->backoff_ms = s->attempt_mono_ms = 0;
    for (struct connection *c = s->connections; c < s->connections + CONNECTIONS; c++) {
        if (c->state == CONNECTION_ACTIVE)
            c->state = CONNECTION_EXPIRING;
        else if (c->state != CONNECTION_EXPIRING)
            close_connection(c, out);
    }
}

int64_t slack_socket_run(struct global *g, struct out *out)
{
    struct slack_socket *s = button_presses_slack_socket(g);
    int64_t now_mono_ms = node_now(g).mono_ms;
    struct connection *c;

    if (!is_enabled(g)) {
        for (struct connection *it = s->connections; it < s->connections + CONNECTIONS; it++)
            close_connection(it, out);
        s->error[0] = '\0';
        return TIME_NEVER;
    }
    if (s->configs != node_context(g)->reloads)
        on_reload(s, out);
    s->configs = node_context(g)->reloads;
    c = find(s, CONNECTION_OPENING);
    if (c != NULL && now_mono_ms < c->since_mono_ms + HELLO_TIMEOUT_MS)
        return c->since_mono_ms + HELLO_TIMEOUT_MS;
    if (c != NULL) {
        note_failure(s, STR("Slack did not send its hello message"), out);
        close_connection(c, out);
    }
    c = find(s, CONNECTION_ACTIVE);
    if (c != NULL && now_mono_ms >= c->since_mono_ms + STABLE_MS)
        s->backoff_ms = 0;
    if (c != NULL)
        return s->backoff_ms > 0 ? c->since_mono_ms + STABLE_MS : TIME_NEVER;
    c = find(s, CONNECTION_FREE);
    if (c == NULL || find(s, CONNECTION_REQUESTING) != NULL)
        return TIME_NEVER;
    if (now_mono_ms < s->attempt_mono_ms)
        return s->attempt_mono_ms;
    request_url(g, s, c, out);
    return TIME_NEVER;
}

/* ---- messages ---- */

static void on_hello(struct slack_socket *s, struct connection *c, struct out *out)
{
    struct connection *old = find(s, CONNECTION_EXPIRING);

    if (old == NULL)
        OUT_LOG(out, LOG_INFO, COMPONENT, "connected to Slack", KV("failures", s->failures));
    if (old != NULL)
        close_connection(old, out);
    c->state = CONNECTION_ACTIVE;
    s->error[0] = '\0';
    s->opened++;
}

static void on_disconnect(struct slack_socket *s, struct connection *c, struct str reason,
                          struct out *out)
{
    if (str_eq_c(reason, "too_many_websockets")) {
        note_failure(s, STR("the Slack app has reached its limit of 10 connections"), out);
        /* There is no room for an overlap, so the old connection must make room for the next. */
        for (struct connection *it = s->connections; it < s->connections + CONNECTIONS; it++)
            close_connection(it, out);
    } else if (str_eq_c(reason, "link_disabled")) {
        note_failure(s, STR("Socket Mode is turned off in the Slack app"), out);
        close_connection(c, out);
    } else if (c->state == CONNECTION_OPENING) {
        note_failure(s, STR("Slack ended the connection before its hello message"), out);
        close_connection(c, out);
    } else {
        c->state = CONNECTION_EXPIRING;
    }
}

/* A redelivered press needs no special case, because a replay changes nothing (button_actions.h).
 */
static void on_message(struct global *g, struct slack_socket *s, struct connection *c,
                       struct str text, struct out *out)
{
    struct slack_message m;
    bool is_valid = slack_message_parse(text, out_arena(out), &m);

    if (m.envelope_id.n > 0) {
        struct json_writer *w = json_start(out_arena(out));

        json_put_str(w, "envelope_id", m.envelope_id);
        out_websocket_send(out, c->send_id, json_finish(w));
        s->envelopes++;
    }
    if (!is_valid)
        s->malformed++;
    else if (m.type == SLACK_INTERACTIVE)
        slack_press_handle(g, &m.press, out);
    else if (m.type == SLACK_HELLO && c->state == CONNECTION_OPENING)
        on_hello(s, c, out);
    else if (m.type == SLACK_DISCONNECT && c->state != CONNECTION_CLOSING)
        on_disconnect(s, c, m.reason, out);
}

static void on_end(struct slack_socket *s, struct connection *c, struct str why, struct out *out)
{
    /* Slack may end an expiring connection before its replacement is ready. */
    if (c->state == CONNECTION_OPENING || c->state == CONNECTION_ACTIVE)
        note_failure(s, why, out);
    c->state = CONNECTION_FREE;
}

bool slack_socket_on_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    struct slack_socket *s = button_presses_slack_socket(g);

    for (struct connection *c = s->connections; c < s->connections + CONNECTIONS; c++) {
        if (c->state == CONNECTION_FREE || c->send_id != d->send_id)
            continue;
        if (c->state == CONNECTION_REQUESTING)
            on_url(g, s, c, d, out);
        else if (c->state == CONNECTION_CANCELED || d->outcome != SEND_ANSWERED)
            on_end(s, c, d->error, out);
        else if (buttons_config_has_socket_mode(node_config(g)->buttons.slack))
            on_message(g, s, c, d->body, out);
        return true;
    }
    return false;
}

/* ---- monitoring ---- */

void slack_socket_findings(const struct global *g, struct findings *f)
{
    struct slack_socket *s = button_presses_slack_socket(g);

    if (s->error[0] != '\0')
        findings_add(f, CHECK_RECEIVERS, CHECK_WARNING,
                     "Check buttons.slack in global.yml, the Slack app's Socket Mode settings, and "
                     "the node's network.",
                     "Global node %s %s: %s.", node_name(g),
                     is_connected(s)
                         ? "cannot renew its connection to Slack"
                         : "is not connected to Slack, so it receives no button presses",
                     s->error);
}

void slack_socket_metrics(const struct global *g, struct metrics *m)
{
    struct slack_socket *s = button_presses_slack_socket(g);

    if (!buttons_config_has_socket_mode(node_config(g)->buttons.slack))
        return;
    metrics_gauge(m, "tocsin_global_slack_socket_connected",
                  "Whether this node is connected to Slack. The Slack socket metrics exist only in "
                  "Socket Mode.",
                  is_connected(s));
    metrics_counter(m, "tocsin_global_slack_socket_connections_total",
                    "Total number of connections that Slack has accepted.", s->opened);
    metrics_counter(m, "tocsin_global_slack_socket_failures_total",
                    "Total number of failed attempts to connect to Slack, and of lost connections.",
                    s->failures);
    metrics_counter(m, "tocsin_global_slack_socket_envelopes_total",
                    "Total number of envelopes received from Slack.", s->envelopes);
    metrics_counter(m, "tocsin_global_slack_socket_malformed_messages_total",
                    "Total number of malformed messages from Slack that were ignored.",
                    s->malformed);
}
