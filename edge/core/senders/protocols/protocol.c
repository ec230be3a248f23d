#include "edge/core/senders/protocols/protocol.h"

#include "common/base/json/json.h"
#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "edge/core/senders/protocols/body_repair.h"

#include <errno.h>

/* Formatting takes up to a kilobyte for each value, and no field has room for more than these. */
#define FORMATTED_VALUES_MAX 2500

/* Returns a copy of `v` with at most *left further values. */
static struct json_view first_values(const struct json_view *v, size_t *left, struct arena *a)
{
    struct json_view copy = *v, *kept;

    if (json_view_count(v) == 0)
        return copy;
    copy.v = kept = ARENA_ARRAY(a, struct json_view, v->n < *left ? v->n : *left);
    for (copy.n = 0; copy.n < v->n && *left > 0; copy.n++) {
        --*left;
        kept[copy.n] = first_values(&v->v[copy.n], left, a);
    }
    return copy;
}

static struct str text_of(const struct json_view *v, struct arena *a)
{
    if (v == NULL)
        return STR_EMPTY;
    if (json_view_is(v, JSON_STRING))
        return arena_str(a, v->text);
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1));
    struct json_view first = first_values(v, &(size_t){FORMATTED_VALUES_MAX}, scratch);

    return json_view_format(&first, a);
}

struct str sender_json_text(const struct json_view *o, const char *key, struct arena *a)
{
    return text_of(json_view_find_nocase(o, key), a);
}

void sender_json_annotate(struct sender_event *ev, const struct json_view *details, struct arena *a)
{
    if (!json_view_is(details, JSON_OBJECT)) {
        sender_event_annotate(ev, STR("details"), text_of(details, a), a);
        return;
    }
    for (size_t i = 0; i < details->n && ev->annotations.n < SENDER_FIELDS_MAX; i++)
        sender_event_annotate(ev, details->v[i].key, text_of(json_view_nonnull(&details->v[i]), a),
                              a);
}

int sender_request_reserve(struct sender_request *q, size_t n)
{
    if (n > SENDER_EVENTS_MAX)
        return err_set(&q->err, -E2BIG, "the request has more than %d events", SENDER_EVENTS_MAX);
    q->events = ARENA_ARRAY(q->arena, struct sender_event, n);
    q->events_n = n;
    return 0;
}

struct sender_event *sender_request_single(struct sender_request *q)
{
    q->events = ARENA_NEW(q->arena, struct sender_event);
    q->events_n = 1;
    return q->events;
}

struct str sender_request_key(const struct engine_request *r, struct arena *a)
{
    struct http_params query = http_query_parse(r->query, a);
    struct str key = http_param_get(&query, "apiKey");

    if (str_starts(r->path, STR(PAGERDUTY_INTEGRATION_PATH))) {
        key = str_sub(r->path, strlen(PAGERDUTY_INTEGRATION_PATH), r->path.n);
        return str_sub(key, 0, str_find_char(key, '/'));
    }
    return key.n > 0 ? key : r->bearer;
}

static bool identify(struct sender_request *q, const struct sender_configs *all, struct str key)
{
    if (q->sender == NULL)
        q->sender = sender_find_by_key(all, key);
    if (q->sender == NULL)
        (void)err_set(&q->err, -EACCES, "the key is missing or does not belong to a sender");
    return q->sender != NULL;
}

static enum sender_action configured_action(enum sender_action action,
                                            const struct sender_config *s)
{
    if ((action != SENDER_ACKNOWLEDGE && action != SENDER_UNACKNOWLEDGE) ||
        s->on_acknowledge == ACK_ACKNOWLEDGES)
        return action;
    return action == SENDER_ACKNOWLEDGE && s->on_acknowledge == ACK_RESOLVES ? SENDER_RESOLVE
                                                                             : SENDER_IGNORE;
}

static enum sender_outcome parse_events(struct sender_request *q, const struct json_view *body)
{
    int rc = q->protocol->parse(q, body);

    for (size_t i = 0; i < q->events_n && rc == 0; i++) {
        struct sender_event *ev = &q->events[i];

        ev->action = configured_action(ev->action, q->sender);
        if (ev->dedup_key.n > SENDER_DEDUP_KEY_MAX)
            rc = err_set(&q->err, -EINVAL, "the deduplication key is longer than %d bytes",
                         SENDER_DEDUP_KEY_MAX);
        else if (ev->action == SENDER_RESOLVE && ev->dedup_key.n + ev->alert_id.n == 0)
            rc = err_set(&q->err, -EINVAL, "a resolve needs a deduplication key");
    }
    if (rc == -E2BIG)
        return SENDER_TOO_LARGE;
    return rc < 0 ? SENDER_INVALID : SENDER_ACCEPTED;
}

#define KEYS_TRIED_MAX 8

static int parse_json(struct sender_request *q, struct str text, struct arena *scratch,
                      const struct json_view **ret)
{
    static const struct json_opt opt = {
        .repair_utf8 = true, .unique_keys = true, .values_max = SENDER_JSON_VALUES_MAX};

    return json_view_parse_with(text, opt, scratch, ret, &q->err);
}

static struct str events_path(const struct sender_request *q)
{
    if (q->protocol == &protocol_grafana)
        return STR("alerts");
    return q->protocol == &protocol_json && q->sender->mapping != NULL ? q->sender->mapping->events
                                                                       : STR_EMPTY;
}

/* Only a body with a valid key is repaired. If the repair fails, that key decides whom the alarm
 * pages. */
static enum sender_outcome parse_body(struct sender_request *q, const struct sender_configs *all,
                                      struct arena *scratch, const struct json_view **ret)
{
    const struct sender_protocol *p = q->protocol;
    struct str text = q->http->body, rest = text, key;

    if (p->ignores_body || http_body_blank(text) ||
        (text.n <= p->bytes_max && parse_json(q, text, scratch, ret) == 0))
        return SENDER_ACCEPTED;
    for (int n = 0; q->sender == NULL && n < KEYS_TRIED_MAX &&
                    sender_body_next_value(&rest, p->key_field, &key);
         n++)
        q->sender = sender_find_by_key(all, key);
    if (q->sender != NULL ? !sender_body_repair(text, p->bytes_max, events_path(q), scratch, &text)
                          : text.n > p->bytes_max) {
        (void)err_set(&q->err, -E2BIG, "the request is larger than %zu KiB, or has over %d values",
                      p->bytes_max / 1024, SENDER_JSON_VALUES_MAX);
        return SENDER_TOO_LARGE;
    }
    return q->sender != NULL && parse_json(q, text, scratch, ret) == 0 ? SENDER_ACCEPTED
                                                                       : SENDER_MALFORMED;
}

enum sender_outcome sender_request_parse(struct sender_request *q, const struct sender_configs *all)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct sender_protocol *p = q->protocol;
    const struct sender_config *given = q->sender;
    const struct json_view *body = NULL;
    enum sender_outcome outcome;

    if (p->key_field == NULL && !identify(q, all, sender_request_key(q->http, q->arena)))
        return SENDER_UNKNOWN_KEY;
    outcome = parse_body(q, all, scratch, &body);
    if (outcome != SENDER_ACCEPTED)
        return outcome;
    if (p->key_field != NULL) /* The search may have found another sender's key in the details. */
        q->sender = given;
    return p->key_field == NULL || identify(q, all, sender_json_text(body, p->key_field, q->arena))
               ? parse_events(q, body)
               : SENDER_UNKNOWN_KEY;
}

struct engine_reply sender_success_reply(const struct sender_request *q)
{
    struct json_writer *w = json_start(q->arena);

    q->protocol->write_success(w, q);
    return response_json(q->http->id, q->protocol->statuses[SENDER_ACCEPTED], json_finish(w));
}

struct engine_reply sender_error_reply(const struct sender_protocol *p, uint64_t request_id,
                                       enum sender_outcome outcome, const char *why,
                                       struct arena *a)
{
    struct engine_reply reply;
    struct json_writer *w = json_start(a);

    p->write_error(w, outcome, why);
    reply = response_json(request_id, p->statuses[outcome], json_finish(w));
    if (outcome == SENDER_RATE_LIMITED || outcome == SENDER_FULL || outcome == SENDER_UNAVAILABLE)
        reply.headers[0] = (struct engine_header){"Retry-After", STR("5")};
    return reply;
}
