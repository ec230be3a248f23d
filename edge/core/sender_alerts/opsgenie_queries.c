#include "edge/core/sender_alerts/opsgenie_queries.h"

#include "common/base/json/json.h"
#include "edge/core/sender_alerts/sender_alerts_internal.h"
#include "edge/core/senders/opsgenie.h"

/* Writes the members of `data`. Returns false if the object does not exist. */
typedef bool write_data(const struct edge *e, struct sender_request *q, struct json_writer *w);

static const struct sender_entry *find_entry(const struct edge *e, const struct sender_request *q,
                                             struct str id)
{
    return sender_entry_find(
        sender_account_find(&edge_sender_alerts_state(e)->table, q->sender->name), id);
}

static bool write_request(const struct edge *e, struct sender_request *q, struct json_writer *w)
{
    struct opsgenie_request_status status;
    const struct sender_entry *entry;
    struct labels labels = {0};

    if (!opsgenie_request_id_read(opsgenie_path_after(q->http, OPSGENIE_ALERTS_PATH "requests/"),
                                  &status))
        return false;
    entry = find_entry(e, q, status.alert_id);
    if (entry != NULL && entry->bytes > 0)
        labels = record_content(record_current(&entry->record), q->arena).labels;
    /* The specification has `isSuccess`, but Zabbix reads `success`. */
    JSON_PUT(w, kv_bool("success", true), kv_bool("isSuccess", true), KV("action", status.action),
             KV("status", status.status), KV("alertId", status.alert_id),
             KV("alias", labels_get(labels, STR("dedup_key"))),
             KV("integrationId", q->sender->name));
    json_put_time(w, "processedAt", q->env.now.wall_ms);
    return true;
}

static bool write_alert(const struct edge *e, struct sender_request *q, struct json_writer *w)
{
    struct sender_event *ev = sender_request_single(q);
    const struct sender_entry *entry = NULL;
    const struct record_trigger *t;
    struct alert_strings alert;

    if (opsgenie_identify(q, opsgenie_path_after(q->http, OPSGENIE_ALERTS_PATH), ev) == 0)
        entry = find_entry(e, q, ev->alert_id);
    if (entry == NULL || entry->record.n == 0)
        return false;
    t = record_current(&entry->record);
    JSON_PUT(w, KV("id", ev->alert_id), KV("status", t != NULL ? STR("open") : STR("closed")));
    if (t == NULL)
        return true;
    alert = record_content(t, q->arena);
    JSON_PUT(w, KV("alias", labels_get(alert.labels, STR("dedup_key"))),
             KV("message", labels_get(alert.annotations, STR("summary"))),
             KV("description", labels_get(alert.annotations, STR("description"))),
             KV("priority", labels_get(alert.annotations, STR("sender_severity"))));
    json_put_time(w, "createdAt", t->starts_wall_ms);
    json_put_time(w, "lastOccurredAt", t->wall_ms);
    return true;
}

struct labels sender_ping_labels(struct str sender, struct str heartbeat, struct arena *a)
{
    return labels_with(a, labels_with(a, (struct labels){0}, STR("sender"), sender),
                       STR("heartbeat"), heartbeat);
}

static struct str heartbeat_name(const struct monitor_rule *rule)
{
    for (size_t i = 0; i < rule->matchers.n; i++) {
        if (rule->matchers.v[i].op == MATCH_EQ && str_eq_c(rule->matchers.v[i].name, "heartbeat"))
            return rule->matchers.v[i].value;
    }
    return rule->name;
}

static bool write_heartbeats(const struct edge *e, struct sender_request *q, struct json_writer *w)
{
    const struct monitor_rules *rules = &edge_config(e)->watch.heartbeats;

    json_key_array(w, "heartbeats");
    for (size_t i = 0; i < rules->n; i++) {
        const struct monitor_rule *rule = &rules->v[i];
        struct str name = heartbeat_name(rule);

        if (matchers_match(&rule->matchers, sender_ping_labels(q->sender->name, name, q->arena)))
            JSON_OBJECT(w, KV("name", name),
                        KV("interval", max_i64(rule->every_ms / MS_PER_MIN, 1)),
                        KV("intervalUnit", "minutes"), kv_bool("enabled", true));
    }
    json_close_array(w);
    return true;
}

static void serve(struct edge *e, write_data *write, const struct engine_request *r, struct now now,
                  struct out *out)
{
    struct sender_request q = {.http = r, .env.now = now, .arena = out_arena(out)};
    struct engine_reply error;
    struct json_writer w;
    struct buf b;

    q.sender = sender_find_by_key(&edge_config(e)->watch.senders, sender_request_key(r, q.arena));
    json_begin(&w, &b);
    json_key_object(&w, "data");
    if (q.sender != NULL && write(e, &q, &w)) {
        json_close_object(&w);
        opsgenie_write_trailer(&w);
        out_reply_json(out, r->id, 200, arena_str(q.arena, json_end(&w)));
    } else {
        error = sender_error_reply(&protocol_opsgenie, r->id,
                                   q.sender != NULL ? SENDER_INVALID : SENDER_UNKNOWN_KEY,
                                   "The alert or request does not exist", q.arena);
        if (q.sender != NULL)
            error.status = 404;
        out_reply(out, &error);
    }
    buf_clear(&b);
}

void sender_serve_opsgenie_request(struct edge *e, const struct engine_request *r, struct now now,
                                   struct out *out)
{
    serve(e, write_request, r, now, out);
}

void sender_serve_opsgenie_alert(struct edge *e, const struct engine_request *r, struct now now,
                                 struct out *out)
{
    serve(e, write_alert, r, now, out);
}

void sender_serve_opsgenie_heartbeats(struct edge *e, const struct engine_request *r,
                                      struct now now, struct out *out)
{
    serve(e, write_heartbeats, r, now, out);
}
