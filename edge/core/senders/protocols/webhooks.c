/* Grafana's webhook and the generic JSON webhook, which have the same responses. */
#include "common/base/json/json.h"
#include "common/base/text/time_text.h"
#include "common/core/model/labels_json.h"
#include "edge/core/senders/protocols/mapping.h"

#include <errno.h>

static int64_t time_of(const struct json_view *o, const char *key, struct arena *a)
{
    int64_t wall_ms;

    return time_parse(sender_json_text(o, key, a), &wall_ms, NULL) == 0 ? max_i64(wall_ms, 0) : 0;
}

static int parse_grafana_alert(struct sender_request *q, const struct json_view *o,
                               struct sender_event *ev)
{
    static const struct {
        const char *field, *annotation;
    } extras[] = {{"dashboardURL", "dashboard_url"},
                  {"panelURL", "panel_url"},
                  {"imageURL", "image_url"},
                  {"valueString", "values"}};
    const struct json_view *label_object = json_view_find_nocase(o, "labels");
    struct arena *a = q->arena;
    struct str status = sender_json_text(o, "status", a);
    struct labels labels;

    if (!str_eq_c(status, "firing") && !str_eq_c(status, "resolved"))
        return err_set(&q->err, -EINVAL, "the \"status\" of an alert must be firing or resolved");
    if (!json_view_is(label_object, JSON_OBJECT) || !labels_read_view(label_object, a, &labels))
        return err_set(&q->err, -EINVAL, "the \"labels\" of an alert must be an object of strings");
    labels = labels_copy(a, labels);
    ev->action = str_eq_c(status, "firing") ? SENDER_TRIGGER : SENDER_RESOLVE;
    ev->dedup_key = sender_json_text(o, "fingerprint", a);
    if (ev->dedup_key.n == 0)
        ev->dedup_key = arena_fmt(a, "%016lx", labels_fingerprint(labels));
    ev->starts_wall_ms = time_of(o, "startsAt", a);
    ev->ends_wall_ms = time_of(o, "endsAt", a);
    ev->severity = labels_get(labels, STR("severity"));
    ev->url = sender_json_text(o, "generatorURL", a);
    LABELS_EACH (&labels, it)
        sender_event_label(ev, it->name, it->value, a);
    sender_json_annotate(ev, json_view_find_nocase(o, "annotations"), a);
    for (size_t i = 0; i < ARRAY_SIZE(extras); i++)
        sender_event_annotate(ev, str_from(extras[i].annotation),
                              sender_json_text(o, extras[i].field, a), a);
    return 0;
}

/* An alert that is absent from the list stays open, because Grafana may have truncated the list. */
static int parse_grafana(struct sender_request *q, const struct json_view *body)
{
    const struct json_view *alerts = json_view_find_nocase(body, "alerts");
    int rc;

    if (!json_view_is(alerts, JSON_ARRAY))
        return err_set(
            &q->err, -EINVAL,
            "the request has no \"alerts\" list; for a custom payload, use /webhooks/json");
    rc = sender_request_reserve(q, json_view_count(alerts));
    for (size_t i = 0; i < q->events_n && rc == 0; i++)
        rc = parse_grafana_alert(q, &alerts->v[i], &q->events[i]);
    return rc;
}

static void write_success(struct json_writer *w, const struct sender_request *q)
{
    json_key_array(w, "dedup_keys");
    for (size_t i = 0; i < q->events_n; i++)
        json_add_str(w, q->events[i].dedup_key);
    json_close_array(w);
}

static void write_error(struct json_writer *w, enum sender_outcome outcome UNUSED, const char *why)
{
    JSON_PUT(w, KV("error", why));
}

static const int statuses[SENDER_OUTCOMES] = {
    [SENDER_ACCEPTED] = 200, [SENDER_UNKNOWN_KEY] = 401, [SENDER_MALFORMED] = 400,
    [SENDER_INVALID] = 400,  [SENDER_TOO_LARGE] = 413,   [SENDER_RATE_LIMITED] = 429,
    [SENDER_FULL] = 429,     [SENDER_UNAVAILABLE] = 503};

const struct sender_protocol protocol_grafana = {
    .name = "grafana",
    .bytes_max = SENDER_WEBHOOK_BYTES_MAX,
    .statuses = statuses,
    .parse = parse_grafana,
    .write_success = write_success,
    .write_error = write_error,
};

const struct sender_protocol protocol_json = {
    .name = "json",
    .bytes_max = SENDER_WEBHOOK_BYTES_MAX,
    .statuses = statuses,
    .parse = sender_mapping_parse,
    .write_success = write_success,
    .write_error = write_error,
};
