#include "edge/core/senders/protocols/opsgenie.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/base/text/search.h"
#include "common/core/api/http_params.h"

#include <errno.h>

#define NO_EFFECT "Accepted without effect"

static const struct operation {
    const char *name; /* the last segment of the path, if the operation has one */
    enum sender_action action;
    const char *title, *status;
} operations[] = {
    {"create", SENDER_TRIGGER, "Create", "Created alert"},
    {"close", SENDER_RESOLVE, "Close", "Closed alert"},
    {"delete", SENDER_RESOLVE, "Delete", "Closed alert"},
    {"message", SENDER_UPDATE, "UpdateMessage", "Updated alert"},
    {"description", SENDER_UPDATE, "UpdateDescription", "Updated alert"},
    {"priority", SENDER_UPDATE, "UpdatePriority", "Updated alert"},
    {"details", SENDER_UPDATE, "AddDetails", "Updated alert"},
    {"acknowledge", SENDER_ACKNOWLEDGE, "Acknowledge", "Processed as on_acknowledge specifies"},
    {"unacknowledge", SENDER_UNACKNOWLEDGE, "UnAcknowledge",
     "Processed as on_acknowledge specifies"},
    {"notes", SENDER_IGNORE, "AddNote", NO_EFFECT},
    {"tags", SENDER_IGNORE, "AddTags", NO_EFFECT},
};

struct str opsgenie_path_after(const struct engine_request *r, const char *prefix)
{
    struct str rest = str_sub(r->path, strlen(prefix), r->path.n);

    while (str_ends(rest, STR("/")))
        rest.n--;
    return rest;
}

/* Removes the last segment from *path and returns it. An alias before it may contain slashes. */
static struct str take_last_segment(struct str *path)
{
    struct str whole = *path;
    size_t at = whole.n;

    while (at > 0 && whole.p[at - 1] != '/')
        at--;
    path->n = at > 0 ? at - 1 : 0;
    return str_sub(whole, at, whole.n);
}

/* The HTTP server leaves these paths encoded, so that they are split before they are decoded. */
static struct str decoded(struct str segment, struct arena *a)
{
    struct buf b = BUF_EMPTY;
    bool valid = url_unescape(&b, segment, false, NULL);
    struct str text = buf_take(&b, a);

    return valid ? text : segment;
}

int opsgenie_identify(struct sender_request *q, struct str identifier, struct sender_event *ev)
{
    struct http_params query = http_query_parse(q->http->query, q->arena);
    struct str type = http_param_get(&query, "identifierType");
    struct opsgenie_request_status request;

    if (str_eq_nocase(type, STR("alias")))
        ev->alert_id = sender_alert_id(q->sender->name, decoded(identifier, q->arena), q->arena);
    else if (type.n > 0 && !str_eq_nocase(type, STR("id")))
        return err_set(&q->err, -EINVAL, "identifierType must be id or alias");
    else if (sender_alert_id_valid(identifier))
        ev->alert_id = identifier;
    else if (opsgenie_request_id_read(identifier,
                                      &request)) /* Apprise uses it as the alert's ID. */
        ev->alert_id = request.alert_id;
    else
        return err_set(&q->err, -EINVAL,
                       "invalid alert ID; to use an alias, add identifierType=alias");
    return 0;
}

/* Reads the fields that both a new alert and an update can have. */
static int parse_texts(struct sender_request *q, const struct json_view *body,
                       struct sender_event *ev)
{
    struct str priority = sender_json_text(body, "priority", q->arena);

    ev->summary = sender_json_text(body, "message", q->arena);
    ev->severity = priority;
    sender_event_annotate(ev, STR("description"), sender_json_text(body, "description", q->arena),
                          q->arena);
    if (priority.n > 0 &&
        (priority.n != 2 || priority.p[0] != 'P' || priority.p[1] < '1' || priority.p[1] > '5'))
        return err_set(&q->err, -EINVAL, "priority must be P1, P2, P3, P4 or P5");
    return 0;
}

static int parse_create(struct sender_request *q, const struct json_view *body,
                        struct sender_event *ev)
{
    static const char *const annotations[] = {"note", "tags", "responders"};
    struct arena *a = q->arena;

    if (parse_texts(q, body, ev) < 0)
        return -EINVAL;
    if (str_trim(ev->summary).n == 0)
        return err_set(&q->err, -EINVAL, "Message can not be empty.");
    if (ev->severity.n == 0)
        ev->severity = STR("P3");
    ev->dedup_key = sender_json_text(body, "alias", a);
    ev->url = sender_json_text(body, "source", a);
    sender_event_label(ev, STR("source"), ev->url, a);
    sender_event_label(ev, STR("entity"), sender_json_text(body, "entity", a), a);
    for (size_t i = 0; i < ARRAY_SIZE(annotations); i++) {
        struct str text = sender_json_text(body, annotations[i], a);

        if (!str_eq_c(text, "[]"))
            sender_event_annotate(ev, str_from(annotations[i]), text, a);
    }
    sender_json_annotate(ev, json_view_find_nocase(body, "details"), a);
    return 0;
}

static int parse_alert(struct sender_request *q, const struct json_view *body)
{
    struct str identifier = opsgenie_path_after(q->http, OPSGENIE_ALERTS_PATH),
               name = STR("create");
    struct sender_event *ev = sender_request_single(q);
    const struct operation *op;

    if (identifier.n > 0)
        name = str_eq_c(q->http->method, "DELETE") ? STR("delete") : take_last_segment(&identifier);
    op = TABLE_FIND(operations, name, name);
    if (op == NULL)
        return err_set(&q->err, -EINVAL,
                       "this operation is not supported; change the incident in tocsin instead");
    q->operation = op->name;
    ev->action = op->action;
    if (ev->action == SENDER_TRIGGER)
        return parse_create(q, body, ev);
    if (ev->action == SENDER_UPDATE && parse_texts(q, body, ev) < 0)
        return -EINVAL;
    if (str_eq_c(name, "details"))
        sender_json_annotate(ev, json_view_find_nocase(body, "details"), q->arena);
    return opsgenie_identify(q, identifier, ev);
}

static int parse_ping(struct sender_request *q, const struct json_view *body UNUSED)
{
    struct sender_event *ev = sender_request_single(q);

    ev->action = SENDER_PING;
    ev->summary = opsgenie_path_after(q->http, "/v2/heartbeats/");
    (void)take_last_segment(&ev->summary);
    ev->summary = decoded(ev->summary, q->arena);
    return 0;
}

bool opsgenie_request_id_read(struct str id, struct opsgenie_request_status *ret)
{
    const struct operation *op =
        TABLE_FIND(operations, name, str_sub(id, SENDER_ALERT_ID_CHARS + 1, id.n));
    struct str alert_id = str_sub(id, 0, SENDER_ALERT_ID_CHARS);

    if (op == NULL || !sender_alert_id_valid(alert_id))
        return false;
    *ret = (struct opsgenie_request_status){alert_id, op->title, op->status};
    return true;
}

void opsgenie_write_trailer(struct json_writer *w)
{
    JSON_PUT(w, KV("took", 0), KV("requestId", "00000000-0000-0000-0000-000000000000"));
}

static void write_accepted(struct json_writer *w, const struct sender_request *q)
{
    struct str id = arena_fmt(q->arena, STR_FMT "-%s", STR_ARG(q->events->alert_id), q->operation);

    JSON_PUT(w, KV("result", "Request will be processed"), KV("took", 0), KV("requestId", id));
}

static void write_pong(struct json_writer *w, const struct sender_request *q UNUSED)
{
    JSON_PUT(w, KV("result", "PONG - Heartbeat received"));
    opsgenie_write_trailer(w);
}

static void write_error(struct json_writer *w, enum sender_outcome outcome, const char *why)
{
    JSON_PUT(w, KV("message", outcome == SENDER_UNKNOWN_KEY ? "Could not authenticate" : why));
    opsgenie_write_trailer(w);
}

static const int statuses[SENDER_OUTCOMES] = {
    [SENDER_ACCEPTED] = 202, [SENDER_UNKNOWN_KEY] = 401, [SENDER_MALFORMED] = 400,
    [SENDER_INVALID] = 422,  [SENDER_TOO_LARGE] = 422,   [SENDER_RATE_LIMITED] = 429,
    [SENDER_FULL] = 429,     [SENDER_UNAVAILABLE] = 503};

const struct sender_protocol protocol_opsgenie = {
    .name = "opsgenie",
    .bytes_max = SENDER_VENDOR_BYTES_MAX,
    .statuses = statuses,
    .parse = parse_alert,
    .write_success = write_accepted,
    .write_error = write_error,
};

const struct sender_protocol protocol_opsgenie_ping = {
    .name = "opsgenie-heartbeat",
    .bytes_max = SENDER_VENDOR_BYTES_MAX,
    .statuses = statuses,
    .parse = parse_ping,
    .ignores_body = true,
    .write_success = write_pong,
    .write_error = write_error,
};
