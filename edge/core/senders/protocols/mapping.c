#include "edge/core/senders/protocols/mapping.h"

#include "common/base/json/json.h"
#include "common/base/utf8.h"

#include <errno.h>

#define NO_VALUE "<no value>" /* what a template prints for a missing field */
/* The events of a request share these budgets, so that a request cannot delay pages. */
#define STEPS_PER_TEMPLATE 1000000
#define ARENA_BYTES_MAX MIB(128)

static struct tv to_value(const struct json_view *o, bool for_key, struct arena *a);

static struct tv to_list(const struct json_view *o, bool for_key, struct arena *a)
{
    struct tv *v = ARENA_ARRAY(a, struct tv, json_view_count(o));
    size_t n = 0;

    JSON_VIEW_EACH (o, it)
        v[n++] = to_value(it, for_key, a);
    return tv_list(TVT_LIST, v, n);
}

static struct tv to_dict(const struct json_view *o, bool for_key, struct arena *a)
{
    struct tv_entry *v = ARENA_ARRAY(a, struct tv_entry, json_view_count(o));
    size_t n = 0;

    JSON_VIEW_EACH (o, it)
        v[n++] = (struct tv_entry){it->key, to_value(it, for_key, a)};
    return (struct tv){.type = TVT_DICT, .map = {v, tv_map_sort(v, n)}};
}

/* JSON has one number type, so 12345678.0 must produce the same key as 12345678. */
static struct tv to_number(double v, bool for_key)
{
    return for_key && v > -0x1p53 && v < 0x1p53 &&
                   !((double)(int64_t)v < v || (double)(int64_t)v > v)
               ? tv_int((int64_t)v)
               : tv_float(v);
}

/* The result borrows its strings from `o`. The JSON parser limits the depth of the recursion. */
static struct tv to_value(const struct json_view *o, bool for_key, struct arena *a)
{
    switch (o->kind) {
    case JSON_BOOL:
        return tv_bool(o->truth);
    case JSON_NUMBER:
        if (!json_view_is_integer(o))
            return to_number(json_view_double(o), for_key);
        /* Unsigned 64-bit IDs become strings, so that they stay distinct. */
        return json_view_clamped_u64(o) > INT64_MAX ? tv_str(json_view_format(o, a))
                                                    : tv_int(json_view_clamped_i64(o));
    case JSON_STRING:
        return tv_str(o->text);
    case JSON_ARRAY:
        return to_list(o, for_key, a);
    case JSON_OBJECT:
        return to_dict(o, for_key, a);
    default:
        return (struct tv){.type = TVT_NIL};
    }
}

static int render(struct sender_request *q, struct str template, struct tv data, struct str *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1));
    struct template_env env = q->env;
    struct buf b = BUF_EMPTY;
    struct template_set *no_files = template_set_new();
    size_t bytes = (size_t)min_i64((int64_t)q->http->body.n, SENDER_WEBHOOK_BYTES_MAX);
    uint64_t work = 0;
    struct str text;
    int rc;

    env.mixed_numbers = true;
    env.work = &work;
    env.limits = (struct template_limits){.output_bytes = SENDER_WEBHOOK_BYTES_MAX,
                                          .steps = (STEPS_PER_TEMPLATE + bytes / 2) / q->events_n};
    rc = template_execute(no_files, TEMPLATE_TEXT, template, data, &env, scratch, &text, &q->err);
    template_set_free(no_files);
    if (rc < 0)
        return -EINVAL;
    utf8_add_repaired(&b, str_eq_c(str_trim(text), NO_VALUE) ? STR_EMPTY : str_trim(text));
    *ret = buf_take(&b, q->arena);
    return 0;
}

/* A failed template leaves its field empty and is reported in the alert, which still pages. */
static struct str render_field(struct sender_request *q, struct str template, struct tv data,
                               struct sender_event *ev)
{
    struct str text = STR_EMPTY;
    struct buf why = BUF_EMPTY;

    if (render(q, template, data, &text) < 0) {
        utf8_add_repaired(&why, str_from(q->err.text));
        sender_event_annotate(ev, STR("mapping_error"), buf_take(&why, q->arena), q->arena);
    }
    return text;
}

static int map_action(struct sender_request *q, struct tv data, struct sender_event *ev)
{
    struct str action;

    if (render(q, q->sender->mapping->action, data, &action) < 0)
        return -EINVAL;
    if (str_eq_c(action, "trigger"))
        ev->action = SENDER_TRIGGER;
    else if (str_eq_c(action, "resolve"))
        ev->action = SENDER_RESOLVE;
    else if (str_eq_c(action, "acknowledge"))
        ev->action = SENDER_ACKNOWLEDGE;
    else if (str_eq_c(action, "ignore"))
        ev->action = SENDER_IGNORE;
    else
        return err_set(&q->err, -EINVAL,
                       "the mapping's action must produce trigger, resolve, acknowledge or ignore");
    return 0;
}

static int map_event(struct sender_request *q, const struct json_view *o, struct sender_event *ev)
{
    const struct sender_mapping *m = q->sender->mapping;
    struct tv data = to_value(o, false, q->arena);
    /* A template that formats the number itself expects a float. */
    bool formats_key = str_contains(m->dedup_key, STR("f\""));

    if (map_action(q, data, ev) < 0)
        return -EINVAL;
    ev->dedup_key =
        render_field(q, m->dedup_key, formats_key ? data : to_value(o, true, q->arena), ev);
    /* An incomplete key would merge unrelated problems into one alert. */
    if (str_contains(ev->dedup_key, STR(NO_VALUE)))
        ev->dedup_key = STR_EMPTY;
    if (ev->action != SENDER_TRIGGER)
        return 0;
    ev->summary = render_field(q, m->summary, data, ev);
    ev->severity = render_field(q, m->severity, data, ev);
    ev->url = render_field(q, m->url, data, ev);
    LABELS_EACH (&m->labels, it)
        sender_event_label(ev, it->name, render_field(q, it->value, data, ev), q->arena);
    LABELS_EACH (&m->annotations, it)
        sender_event_annotate(ev, it->name, render_field(q, it->value, data, ev), q->arena);
    return 0;
}

int sender_mapping_parse(struct sender_request *q, const struct json_view *body)
{
    struct str path, name;
    bool is_list;
    int rc;

    if (q->sender->mapping == NULL)
        return err_set(&q->err, -EINVAL,
                       "this sender has no \"mapping\" in the edge's configuration");
    path = q->sender->mapping->events;
    while (path.n > 0 && str_split(&path, '.', &name))
        body = json_view_find_nocase(body, arena_str(q->arena, name).p);
    is_list = json_view_is(body, JSON_ARRAY);
    if (!is_list && !json_view_is(body, JSON_OBJECT))
        return err_set(
            &q->err, -EINVAL,
            "expected a JSON object or a list of events; check \"events\" in the mapping");
    rc = sender_request_reserve(q, is_list ? json_view_count(body) : 1);
    for (size_t i = 0; i < q->events_n && rc == 0; i++) {
        rc = map_event(q, is_list ? &body->v[i] : body, &q->events[i]);
        if (arena_bytes(q->arena) > ARENA_BYTES_MAX)
            rc = err_set(&q->err, -E2BIG, "the mapping produces too much text for this request");
    }
    return rc;
}
