/* Applies an engine's output in the order that engine.h specifies: rows, sends, replies and then
 * the wake-up timer. Rows that may be delayed are queued after the sends. This file also passes
 * delivery and commit results back to the engine. */
#include "common/core/engine/websocket_sends.h"
#include "common/core/sharing/snapshot.h"
#include "common/daemon/daemon_internal.h"
#include "common/io/client/engine_adapter.h"
#include "common/io/sys/log_writer.h"
#include "common/io/websocket/websocket.h"

#define LOG_COMPONENT "daemon"
#define RECEIVER_RESPONSE_BYTES_MAX MIB(1)

static struct pending_input *queue_input(struct daemon *d, enum engine_input_kind kind)
{
    struct pending_input *p = daemon_queue_input(d);

    p->input.kind = kind;
    return p;
}

static void sending_add(struct daemon *d, uint64_t id)
{
    struct sending *s = xcalloc(1, sizeof(*s));

    s->id = id;
    HASH_ADD(hh, d->sending, id, sizeof(s->id), s);
}

static void sending_remove(struct daemon *d, uint64_t id)
{
    struct sending *s;

    HASH_FIND(hh, d->sending, &id, sizeof(id), s);
    if (s == NULL)
        return;
    HASH_DEL(d->sending, s);
    free(s);
}

void sending_clear(struct daemon *d)
{
    while (d->sending != NULL)
        sending_remove(d, d->sending->id);
    websockets_free(d->websockets);
    d->websockets = NULL;
}

static void send_to_websocket(struct daemon *d, const struct engine_send *s)
{
    const struct websockets_options options = {.loop = d->loop,
                                               .destinations = &d->settings->destinations,
                                               .user_agent = d->program->user_agent,
                                               .on_result = daemon_on_delivered,
                                               .arg = d};

    if (d->websockets == NULL)
        d->websockets = websockets_new(&options);
    if (s->cancel)
        websocket_close(d->websockets, s->id);
    else if (s->url.n > 0)
        websocket_open(d->websockets, s->id, s->url, s->http, s->timeout_ms);
    else
        websocket_send(d->websockets, s->id, s->body);
}

static void send_one(struct daemon *d, const struct engine_send *s)
{
    struct client_header headers[CLIENT_ENGINE_HEADERS_MAX];
    struct client_request r = {.id = s->id,
                               .method = s->method,
                               .url = s->url,
                               .headers = headers,
                               .body = s->body,
                               .timeout_ms = s->timeout_ms,
                               .queue = s->queue};
    struct pending_input *p;
    struct err err = {0};

    if (send_is_for_websocket(s)) {
        send_to_websocket(d, s);
        return;
    }
    if (s->cancel) {
        (void)client_cancel(d->client, s->id);
        sending_remove(d, s->id);
        return;
    }
    r.headers_n = client_headers_of(s, headers);
    if (s->kind == SEND_UPLINK) {
        r.tls = d->uplink_tls;
        r.is_background = str_eq(s->queue, STR(SNAPSHOT_QUEUE));
        r.peer =
            arena_fmt(d->arena, "spiffe://%s/global/" STR_FMT, d->trust_domain, STR_ARG(s->peer));
        r.response_bytes_max = MIB(8);
    } else {
        r.receiver = true;
        r.http = s->http;
        r.mail = s->mail;
        r.response_bytes_max = RECEIVER_RESPONSE_BYTES_MAX;
    }
    if (client_send(d->client, &r, &err) == 0) {
        if (s->kind == SEND_RECEIVER)
            sending_add(d, s->id);
        return;
    }
    p = queue_input(d, ENGINE_DELIVERED);
    (void)snprintf(p->error, sizeof(p->error), "%s", err.text);
    p->input.delivery = (struct engine_delivery){.send_id = s->id,
                                                 .outcome = SEND_NOT_SENT,
                                                 .retry_after_ms = -1,
                                                 .error = str_from(p->error)};
}

static void put_rows(struct daemon *d, const struct engine_output *o)
{
    struct pending_input *p;

    if (o->rows_n == 0 ||
        store_put_within(d->store, o->txn, o->rows, o->rows_n, o->rows_wait_ms) == 0)
        return;
    p = queue_input(d, ENGINE_STORED);
    p->input.stored.txn = o->txn;
    p->input.stored.result = STORE_FULL;
}

/* Applies one engine output. Sends start before replies and before delayable rows are queued,
 * because responding to an alert's POST or waking the store's thread takes about as long as sending
 * the notification. */
void daemon_apply_output(struct daemon *d, const struct engine_output *o)
{
    d->stays = o->keep_http;
    if (o->rows_wait_ms == 0)
        put_rows(d, o);
    for (size_t i = 0; i < o->sends_n; i++)
        send_one(d, &o->sends[i]);
    if (o->sends_n > 0 && o->replies_n > 0)
        client_flush(d->client);
    if (o->rows_wait_ms > 0)
        put_rows(d, o);
    if (d->transport != NULL)
        cluster_apply_output(d, &o->cluster);
    audit_log_record(d, o);
    for (size_t i = 0; i < o->replies_n; i++)
        daemon_reply(d, &o->replies[i]);
    log_out_all(o->logs, o->logs_n);
    for (size_t i = 0; i < o->ledger_n; i++)
        d->ledger[o->ledger[i].verdict]++;
    if (d->events != NULL && o->events_n > 0)
        recorder_add(d->events, o->events, o->events_n);
    if (d->history != NULL && d->program->history_lines != NULL)
        d->program->history_lines(history_feed_history(d->history), o, loop_now(d->loop),
                                  d->program->arg);
    else if (d->history != NULL)
        history_feed_record(d->history, o, loop_now(d->loop));
    loop_timer_set(&d->wake, o->wake_mono_ms);
}

void daemon_on_delivered(const struct client_result *r, void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_DELIVERED, .delivery = client_delivery_of(r)};
    struct pending_input *p;

    if (d->settings->accept_web_pages)
        in.delivery.redirected_to_other_page = false;
    sending_remove(d, r->id);
    if (!d->stepping) {
        daemon_step(d, &in);
        return;
    }
    p = queue_input(d, ENGINE_DELIVERED);
    (void)snprintf(p->error, sizeof(p->error), "%s", r->error);
    p->body = xstrndup(r->body.n > 0 ? r->body.p : "", r->body.n);
    str_copy(p->content_type, sizeof(p->content_type), r->content_type);
    in.delivery.error = str_from(p->error);
    in.delivery.body.p = p->body;
    in.delivery.content_type = str_from(p->content_type);
    p->input = in;
}

/* During teardown, the store still reports finished commits, but no timer may remain set. */
void daemon_report_health(struct daemon *d)
{
    if (!d->tearing_down)
        loop_timer_set(&d->health, loop_now(d->loop).mono_ms);
}

static void on_store_failing(struct daemon *d, const struct store_stats *stats)
{
    if (d->store_failing)
        return;
    d->store_failing = true;
    daemon_report_health(d);
    log_error("failed to write to the database; alerts are still processed, but changes are not "
              "saved to disk",
              KV("err", (const char *)stats->last_error_text));
}

/* Returns true if the daemon must stop because rows were rejected by the database or lost from it.
 * An edge keeps running and rewrites its state from memory. A global node cannot do that, so it
 * stops, and the edges resend their data after it restarts. */
static bool must_stop(const struct daemon *d, const struct store_report *report)
{
    return (report->incomplete || report->lost > 0) && !d->program->rewrites_rejected_rows;
}

void daemon_on_stored(const struct store_report *report, void *arg)
{
    struct daemon *d = arg;
    struct engine_input in = {.kind = ENGINE_STORED,
                              .stored = {.txn = report->txn,
                                         .result = report->result == 0         ? STORE_OK
                                                   : report->result == -ENOSPC ? STORE_FULL
                                                                               : STORE_UNKNOWN}};
    struct store_stats stats;

    if (report->result < 0 || report->recovered)
        store_stats(d->store, &stats);
    if (report->result < 0) {
        on_store_failing(d, &stats);
    } else if (report->recovered) {
        d->store_failing = false;
        daemon_report_health(d);
        log_warn("database writes are working again", KV("refused_transactions", report->lost),
                 KV("last_err", (const char *)stats.last_error_text));
        if (must_stop(d, report)) {
            log_error("some changes are missing from the database; shutting down so that the node "
                      "resynchronizes when it restarts");
            d->exit_status = 1;
            loop_stop(d->loop);
            return;
        }
        if (report->incomplete) {
            /* Report STORE_FULL first, so that the engine writes all its rows again. */
            in.stored.txn = 0;
            in.stored.result = STORE_FULL;
            daemon_step(d, &in);
            in.stored.txn = report->txn;
            in.stored.result = STORE_OK;
        }
    }
    daemon_step(d, &in);
}
