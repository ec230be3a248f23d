/* PagerDuty's Events API v2 and v1. */
#include "common/base/json/json.h"
#include "common/base/text/search.h"
#include "common/core/template/truncate.h"
#include "edge/core/senders/protocols/protocol.h"

#include <errno.h>

#define DEDUP_KEY_CHARS_MAX 255

static int require(struct sender_request *q, struct str value, const char *name)
{
    return str_trim(value).n > 0 ? 0 : err_set(&q->err, -EINVAL, "'%s' is missing or blank", name);
}

static int parse_action(struct sender_request *q, const struct json_view *body,
                        const char *action_field, const char *key_field)
{
    struct sender_event *ev = q->events;
    struct str action = sender_json_text(body, action_field, q->arena);
    bool too_long = false;

    ev->dedup_key = truncate_runes(sender_json_text(body, key_field, q->arena), DEDUP_KEY_CHARS_MAX,
                                   q->arena, &too_long);
    if (too_long)
        return err_set(&q->err, -EINVAL, "'%s' is too long (maximum is %d characters)", key_field,
                       DEDUP_KEY_CHARS_MAX);
    if (str_eq_nocase(action, STR("trigger")))
        ev->action = SENDER_TRIGGER;
    else if (str_eq_nocase(action, STR("resolve")))
        ev->action = SENDER_RESOLVE;
    else if (str_eq_nocase(action, STR("acknowledge")))
        ev->action = SENDER_ACKNOWLEDGE;
    else
        return err_set(&q->err, -EINVAL, "'%s' must be trigger, acknowledge or resolve",
                       action_field);
    return ev->action == SENDER_TRIGGER ? 0 : require(q, ev->dedup_key, key_field);
}

static void add_links(struct sender_event *ev, const struct json_view *body, const char *field,
                      struct arena *a)
{
    const struct json_view *list = json_view_find_nocase(body, field);
    struct buf b = BUF_EMPTY;

    JSON_VIEW_EACH (json_view_is(list, JSON_ARRAY) ? list : NULL, it) {
        struct str url = sender_json_text(it, "href", a);

        buf_add_str(&b, url.n > 0 ? url : sender_json_text(it, "src", a));
        buf_add_char(&b, '\n');
    }
    sender_event_annotate(ev, str_from(field), str_trim(buf_take(&b, a)), a);
}

static void add_client(struct sender_event *ev, const struct json_view *body, struct arena *a)
{
    ev->url = sender_json_text(body, "client_url", a);
    sender_event_annotate(ev, STR("client"), sender_json_text(body, "client", a), a);
}

static int check_severity(struct sender_request *q, struct str severity)
{
    if (STR_IS_ONE_OF_NOCASE(severity, "critical", "error", "warning", "info"))
        return 0;
    return err_set(&q->err, -EINVAL, "'payload.severity' must be critical, error, warning or info");
}

/* A client whose alerts may never get a resolve, such as tocsin-mail, asks for this check. */
static int check_resolve_after(struct sender_request *q, const struct json_view *body)
{
    if (q->sender->resolve_after_ms > 0 ||
        !str_eq_c(sender_json_text(body, "require_resolve_after", q->arena), "true"))
        return 0;
    return err_set(&q->err, -EINVAL,
                   "the alert might never resolve; set resolve_after in the sender's entry");
}

static int parse_v2(struct sender_request *q, const struct json_view *body)
{
    static const char *const labels[] = {"source", "component", "group", "class"};
    const struct json_view *payload = json_view_find_nocase(body, "payload");
    struct sender_event *ev = sender_request_single(q);
    struct arena *a = q->arena;
    int rc = parse_action(q, body, "event_action", "dedup_key");

    if (rc < 0 || ev->action != SENDER_TRIGGER)
        return rc;
    ev->summary = sender_json_text(payload, "summary", a);
    ev->severity = sender_json_text(payload, "severity", a);
    for (size_t i = 0; i < ARRAY_SIZE(labels); i++)
        sender_event_label(ev, str_from(labels[i]), sender_json_text(payload, labels[i], a), a);
    add_client(ev, body, a);
    add_links(ev, body, "links", a);
    add_links(ev, body, "images", a);
    sender_event_annotate(ev, STR("timestamp"), sender_json_text(payload, "timestamp", a), a);
    sender_json_annotate(ev, json_view_find_nocase(payload, "custom_details"), a);
    if (require(q, ev->summary, "payload.summary") < 0 ||
        require(q, sender_json_text(payload, "source", a), "payload.source") < 0 ||
        check_resolve_after(q, body) < 0)
        return -EINVAL;
    return check_severity(q, ev->severity);
}

static int parse_change(struct sender_request *q, const struct json_view *body)
{
    sender_request_single(q)->action = SENDER_IGNORE;
    return require(q, sender_json_text(json_view_find_nocase(body, "payload"), "summary", q->arena),
                   "payload.summary");
}

static int parse_v1(struct sender_request *q, const struct json_view *body)
{
    struct sender_event *ev = sender_request_single(q);
    int rc = parse_action(q, body, "event_type", "incident_key");

    if (rc < 0 || ev->action != SENDER_TRIGGER)
        return rc;
    ev->summary = sender_json_text(body, "description", q->arena);
    add_client(ev, body, q->arena);
    add_links(ev, body, "contexts", q->arena);
    sender_json_annotate(ev, json_view_find_nocase(body, "details"), q->arena);
    return require(q, ev->summary, "description");
}

/* An integration URL accepts the events of either version. */
static int parse_any(struct sender_request *q, const struct json_view *body)
{
    return json_view_find_nocase(body, "event_action") == NULL &&
                   json_view_find_nocase(body, "event_type") != NULL
               ? parse_v1(q, body)
               : parse_v2(q, body);
}

static void write_v2(struct json_writer *w, const struct sender_request *q)
{
    JSON_PUT(w, KV("status", "success"), KV("message", "Event processed"),
             KV("dedup_key", q->events->dedup_key));
}

static void write_change(struct json_writer *w, const struct sender_request *q UNUSED)
{
    JSON_PUT(w, KV("status", "success"), KV("message", "Change event processed"));
}

static void write_v1(struct json_writer *w, const struct sender_request *q)
{
    JSON_PUT(w, KV("status", "success"), KV("message", "Event processed"),
             KV("incident_key", q->events->dedup_key));
}

static void write_error(struct json_writer *w, enum sender_outcome outcome, const char *why)
{
    if (outcome == SENDER_RATE_LIMITED || outcome == SENDER_FULL)
        JSON_PUT(w, KV("status", "throttle exceeded"), KV("message", why));
    else if (outcome == SENDER_UNAVAILABLE)
        JSON_PUT(w, KV("status", "unavailable"), KV("message", why));
    else
        JSON_PUT(w, KV("status", "invalid event"), KV("message", "Event object is invalid"));
    json_key_array(w, "errors");
    json_add_str(w, outcome == SENDER_UNKNOWN_KEY ? STR("Invalid routing key") : str_from(why));
    json_close_array(w);
}

static const int v2_statuses[SENDER_OUTCOMES] = {
    [SENDER_ACCEPTED] = 202, [SENDER_UNKNOWN_KEY] = 400, [SENDER_MALFORMED] = 400,
    [SENDER_INVALID] = 400,  [SENDER_TOO_LARGE] = 400,   [SENDER_RATE_LIMITED] = 429,
    [SENDER_FULL] = 429,     [SENDER_UNAVAILABLE] = 503};

/* In v1, status 403 asks the client to retry later. */
static const int v1_statuses[SENDER_OUTCOMES] = {
    [SENDER_ACCEPTED] = 200, [SENDER_UNKNOWN_KEY] = 400, [SENDER_MALFORMED] = 400,
    [SENDER_INVALID] = 400,  [SENDER_TOO_LARGE] = 400,   [SENDER_RATE_LIMITED] = 403,
    [SENDER_FULL] = 403,     [SENDER_UNAVAILABLE] = 503};

const struct sender_protocol protocol_pagerduty_v2 = {
    .name = "pagerduty",
    .key_field = "routing_key",
    .bytes_max = SENDER_VENDOR_BYTES_MAX,
    .statuses = v2_statuses,
    .parse = parse_v2,
    .write_success = write_v2,
    .write_error = write_error,
};

const struct sender_protocol protocol_pagerduty_change = {
    .name = "pagerduty-change",
    .key_field = "routing_key",
    .bytes_max = SENDER_VENDOR_BYTES_MAX,
    .statuses = v2_statuses,
    .parse = parse_change,
    .write_success = write_change,
    .write_error = write_error,
};

const struct sender_protocol protocol_pagerduty_v1 = {
    .name = "pagerduty-v1",
    .key_field = "service_key",
    .bytes_max = SENDER_VENDOR_BYTES_MAX,
    .statuses = v1_statuses,
    .parse = parse_v1,
    .write_success = write_v1,
    .write_error = write_error,
};

const struct sender_protocol protocol_pagerduty_url = {
    .name = "pagerduty",
    .bytes_max = SENDER_VENDOR_BYTES_MAX,
    .statuses = v2_statuses,
    .parse = parse_any,
    .write_success = write_v2,
    .write_error = write_error,
};
