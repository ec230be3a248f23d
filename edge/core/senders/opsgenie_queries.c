#include "edge/core/senders/opsgenie_queries.h"

#include "common/base/json/json.h"
#include "common/core/api/http_params.h"
#include "common/core/escalation/sender_ack.h"
#include "common/core/model/labels.h"
#include "edge/core/senders/protocols/opsgenie.h"
#include "edge/core/senders/sender_alerts_internal.h"

/* Writes the members of `data`. Returns false if the object does not exist. */
typedef bool write_data(const struct edge *e, struct sender_request *q, struct json_writer *w);

static const struct sender_entry *find_entry(const struct edge *e, const struct sender_request *q,
                                             struct str id)
{
    return sender_entry_find(
        sender_account_find(&edge_modules(e)->sender_alerts->table, q->sender->name), id);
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

static void write_entry(const struct sender_entry *entry, struct json_writer *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct record_trigger *t = record_current(&entry->record);
    struct alert_strings alert;

    JSON_PUT(w, KV("id", str_from(entry->id)),
             KV("status", t != NULL ? STR("open") : STR("closed")));
    if (t == NULL)
        return;
    alert = record_content(t, a);
    JSON_PUT(w, KV("alias", labels_get(alert.labels, STR("dedup_key"))),
             KV("message", labels_get(alert.annotations, STR("summary"))),
             KV("description", labels_get(alert.annotations, STR("description"))),
             KV("priority", labels_get(alert.annotations, STR("sender_severity"))),
             kv_bool("acknowledged", sender_ack_wall_ms(alert.annotations) > 0));
    labels_put_json(w, "details", alert.annotations);
    json_put_time(w, "createdAt", t->starts_wall_ms);
    json_put_time(w, "lastOccurredAt", t->wall_ms);
}

static bool write_alert(const struct edge *e, struct sender_request *q, struct json_writer *w)
{
    struct sender_event *ev = sender_request_single(q);
    const struct sender_entry *entry = NULL;

    if (opsgenie_identify(q, opsgenie_path_after(q->http, OPSGENIE_ALERTS_PATH), ev) == 0)
        entry = find_entry(e, q, ev->alert_id);
    if (entry == NULL || entry->record.n == 0)
        return false;
    write_entry(entry, w);
    return true;
}

#define LIST_DEFAULT 20
#define LIST_MAX 100

/* Removes a prefix and the spaces after it. Returns false if the text does not start with it. */
static bool skip(struct str *text, const char *prefix)
{
    bool found = str_eq_nocase(str_sub(*text, 0, strlen(prefix)), str_from(prefix));

    if (found)
        *text = str_trim(str_sub(*text, strlen(prefix), text->n));
    return found;
}

/* Reads a search such as `status: open AND alias: "disk /"`. Other searches fail, because a client
 * might close the alerts that it did not ask for. */
static bool read_search(struct str text, struct str *ret_alias)
{
    for (text = str_trim(text); text.n > 0; (void)skip(&text, "AND ")) {
        bool is_alias = skip(&text, "alias"), is_quoted;
        struct str value;

        if ((!is_alias && !skip(&text, "status")) || (!skip(&text, ":") && !skip(&text, "=")))
            return false;
        is_quoted = skip(&text, "\"");
        value = str_sub(text, 0, str_find_char(text, is_quoted ? '"' : ' '));
        text = str_trim(str_sub(text, value.n + 1, text.n));
        if (is_alias ? value.n == 0 || str_ends(value, STR("*"))
                     : !str_eq_nocase(value, STR("open")))
            return false;
        if (is_alias)
            *ret_alias = value;
    }
    return true;
}

static bool read_count(const struct http_params *query, const char *name, uint64_t *ret)
{
    return http_param_get(query, name).n == 0 || str_to_u64(http_param_get(query, name), ret);
}

/* Lists the sender's open alerts, newest first. */
static bool write_alerts(const struct edge *e, struct sender_request *q, struct json_writer *w)
{
    struct http_params query = http_query_parse(q->http->query, q->arena);
    uint64_t offset = 0, limit = LIST_DEFAULT, n = 0;
    const struct sender_entry *entry;
    struct str alias = STR_EMPTY, id;

    if (!read_search(http_param_get(&query, "query"), &alias) ||
        http_param_get(&query, "searchIdentifier").n > 0 ||
        !read_count(&query, "offset", &offset) || !read_count(&query, "limit", &limit) ||
        limit > LIST_MAX)
        return false;
    id = sender_alert_id(q->sender->name, alias, q->arena);
    TAILQ_FOREACH_REVERSE(entry, &edge_modules(e)->sender_alerts->table.open, sender_entries,
                          open_link)
    {
        if (!str_eq_c(q->sender->name, entry->account->name) ||
            (alias.n > 0 && !str_eq_c(id, entry->id)) || n++ < offset)
            continue;
        if (n - offset > limit)
            break;
        json_open_object(w);
        write_entry(entry, w);
        json_close_object(w);
    }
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
    bool is_list = write == write_alerts;
    struct engine_reply error;
    struct json_writer w;
    struct buf b;

    q.sender = sender_find_by_key(&edge_config(e)->watch.senders, sender_request_key(r, q.arena));
    json_begin(&w, &b);
    (is_list ? json_key_array : json_key_object)(&w, "data");
    if (q.sender != NULL && write(e, &q, &w)) {
        (is_list ? json_close_array : json_close_object)(&w);
        opsgenie_write_trailer(&w);
        out_reply_json(out, r->id, 200, arena_str(q.arena, json_end(&w)));
    } else {
        error = sender_error_reply(
            &protocol_opsgenie, r->id, q.sender != NULL ? SENDER_INVALID : SENDER_UNKNOWN_KEY,
            is_list ? "A query can use only \"status: open\" and \"alias\", and the limit is 100"
                    : "The alert or request does not exist",
            q.arena);
        if (q.sender != NULL && !is_list)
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

void sender_serve_opsgenie_list(struct edge *e, const struct engine_request *r, struct now now,
                                struct out *out)
{
    serve(e, write_alerts, r, now, out);
}
