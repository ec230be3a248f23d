#include "edge/core/senders/status_api.h"

#include "common/base/json/json_fields.h"
#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/senders/replies.h"
#include "edge/core/senders/sender_alerts_internal.h"

/* Limits for one request, so that it cannot delay pages or fill the write queue. */
#define ALERTS_MAX 1000
#define ROW_BYTES_MAX MIB(2)

static void write_alert(const struct edge *e, const struct sender_entry *entry,
                        struct json_writer *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct record_trigger *t = record_current(&entry->record);
    struct labels labels = record_content(t, a).labels;
    struct str sender = str_from(entry->account->name);

    JSON_OBJECT(w, KV("sender", sender), KV("dedup_key", labels_get(labels, STR("dedup_key"))),
                KV("alertname", labels_get(labels, STR("alertname"))),
                KV("severity", labels_get(labels, STR("severity"))),
                kv_bool("configured", sender_find(&edge_config(e)->watch.senders, sender) != NULL),
                KV_TIME("starts_at", t->starts_wall_ms), KV_TIME("triggered_at", t->wall_ms));
}

void sender_serve_list(struct edge *e, const struct engine_request *r, struct now now UNUSED,
                       struct out *out)
{
    struct http_params query = http_query_parse(r->query, out_arena(out));
    struct str sender = http_param_get(&query, "sender");
    const struct sender_entry *entry;
    struct json_writer *w;
    size_t total = 0;

    if (!str_eq_c(r->method, "GET")) {
        out_reply_error(out, r->id, 405, "method_not_allowed");
        return;
    }
    w = json_start(out_arena(out));
    json_key_array(w, "alerts");
    TAILQ_FOREACH (entry, &edge_modules(e)->sender_alerts->table.open, open_link) {
        if ((sender.n == 0 || str_eq_c(sender, entry->account->name)) && total++ < ALERTS_MAX)
            write_alert(e, entry, w);
    }
    json_close_array(w);
    json_put_u64(w, "total", total);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* Resolves the account's open alert with this ID, or a slice of all its alerts if `id` is empty. */
static size_t resolve_matching(struct edge *e, const struct sender_account *account, struct str id,
                               struct now now, struct out *out)
{
    struct sender_entry *entry, *next;
    size_t n = 0;

    TAILQ_FOREACH_SAFE (entry, &edge_modules(e)->sender_alerts->table.open, open_link, next) {
        if (entry->account != account || (id.n > 0 && !str_eq_c(id, entry->id)))
            continue;
        sender_alerts_resolve(e, entry, now, out);
        if (++n == ALERTS_MAX || out_row_bytes(out) > ROW_BYTES_MAX)
            break;
    }
    return n;
}

void sender_serve_resolve(struct edge *e, const struct engine_request *r, struct now now,
                          struct out *out)
{
    struct engine_reply reply = response_json(r->id, 200, STR_EMPTY);
    struct str sender = STR_EMPTY, key = STR_EMPTY;
    const struct sender_account *account;
    struct arena *a = out_arena(out);
    const struct json_view *o;
    bool all = false;
    size_t n;

    if (!str_eq_c(r->method, "POST")) {
        out_reply_error(out, r->id, 405, "method_not_allowed");
        return;
    }
    if (json_view_parse_object(r->body, a, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("sender", &sender), INTO("dedup_key", &key), INTO("all", &all)) <
            0 ||
        sender.n == 0 || all == (key.n > 0)) {
        out_reply_error(
            out, r->id, 400,
            "send a JSON object with \"sender\" and either \"dedup_key\" or \"all\": true");
        return;
    }
    account = sender_account_find(&edge_modules(e)->sender_alerts->table, sender);
    n = resolve_matching(e, account, all ? STR_EMPTY : sender_alert_id(sender, key, a), now, out);
    if (account == NULL || (n == 0 && !all)) {
        out_reply_error(out, r->id, 404,
                        "no open alert matches; list the alerts with \"tocsinctl sender alerts\"");
        return;
    }
    reply.body = arena_fmt(a, "{\"resolved\":%zu,\"open\":%zu}", n, account->open_n);
    sender_reply_when_safe(e, &protocol_json, &reply, now, out);
}

/* ---- metrics ---- */

static void request_metrics(const struct sender_table *t, struct metrics *m)
{
    static const char *const results[SENDER_OUTCOMES] = {
        [SENDER_ACCEPTED] = "accepted",         [SENDER_MALFORMED] = "malformed",
        [SENDER_INVALID] = "invalid",           [SENDER_TOO_LARGE] = "too_large",
        [SENDER_RATE_LIMITED] = "rate_limited", [SENDER_FULL] = "full",
        [SENDER_UNAVAILABLE] = "unavailable"};

    metrics_family(m, "tocsin_sender_requests_total", "counter",
                   "Total number of requests with events, by sender and result.");
    for (const struct sender_account *it = t->accounts; it != NULL; it = it->hh.next) {
        for (size_t i = 0; i < SENDER_OUTCOMES; i++) {
            const struct metric_label labels[] = {{"sender", str_from(it->name)},
                                                  {"result", str_from(results[i])}};

            if (results[i] != NULL)
                metrics_u64(m, "tocsin_sender_requests_total", labels, 2, it->requests[i]);
        }
    }
}

static void account_metrics(const struct sender_table *t, struct metrics *m)
{
    static const struct {
        const char *name, *type, *help;
    } families[] = {
        {"tocsin_sender_open_alerts", "gauge", "Number of open alerts of a sender."},
        {"tocsin_sender_open_bytes", "gauge", "Total size of the open alerts of a sender."},
        {"tocsin_sender_resolved_alerts", "gauge",
         "Number of resolved alerts that are remembered for peers that were offline."},
        {"tocsin_sender_ignored_events_total", "counter",
         "Total number of accepted events that have no effect, such as notes."},
        {"tocsin_sender_unmatched_pings_total", "counter",
         "Total number of pings that matched no heartbeat monitor."},
    };

    for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
        metrics_family(m, families[i].name, families[i].type, families[i].help);
        for (const struct sender_account *it = t->accounts; it != NULL; it = it->hh.next) {
            const uint64_t values[] = {it->open_n, it->open_bytes, sender_account_tombstones(it),
                                       it->ignored, it->unmatched_pings};

            metrics_labeled(m, families[i].name, "sender", it->name, values[i]);
        }
    }
}

void sender_alerts_metrics(const struct edge *e, struct metrics *m)
{
    const struct sender_alerts *s = edge_modules(e)->sender_alerts;

    if (s->table.accounts == NULL && s->unidentified == 0)
        return;
    request_metrics(&s->table, m);
    account_metrics(&s->table, m);
    metrics_counter(m, "tocsin_sender_unidentified_requests_total",
                    "Total number of requests with events whose key was unknown or unreadable.",
                    s->unidentified);
    metrics_counter(
        m, "tocsin_sender_unconfirmed_responses_total",
        "Total number of events that were answered before all peers had confirmed them.",
        s->unconfirmed);
    metrics_counter(
        m, "tocsin_sender_peer_events_dropped_total",
        "Total number of events from peers that were dropped because the edge was full.",
        s->dropped);
}
