#include "common/cli/history/history_merge.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/json/json.h"
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/cli/history/history.h"
#include "common/cli/history/history_nodes.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/matcher_args.h"

#include <errno.h>

#define BATCHES_MAX 200 /* Maximum number of responses read from one node. */

/* ---- Converting history lines to events ---- */

/* Represents an incident as a pseudo-alert whose alertname is the incident's title. */
static void add_incident(struct history_events *e, struct history_event *ev, struct str id,
                         struct str title)
{
    struct json_object *labels = json_object_new_object();
    char text[17];

    ev->alerts = ARENA_ARRAY(e->arena, uint64_t, 1);
    ev->alerts[0] = str_hash(id);
    ev->alerts_n = 1;
    (void)snprintf(text, sizeof(text), "%016lx", ev->alerts[0]);
    objects_set_text(labels, "alertname", title);
    (void)json_object_object_add(e->labels, text, labels);
}

/* Returns the number of fingerprints that were stored in `ret`. */
static size_t read_fingerprints(struct json_object *list, uint64_t *ret)
{
    size_t n = 0;

    JSON_EACH (list, it) {
        if (json_object_is_type(it.o, json_type_string) && str_to_hex_u64(json_str(it.o), &ret[n]))
            n++;
    }
    return n;
}

static void move_suppressed_last(struct history_event *ev, struct json_object *list,
                                 struct arena *a)
{
    uint64_t *suppressed = ARENA_ARRAY(a, uint64_t, am_length(list) + 1);
    size_t n = read_fingerprints(list, suppressed);

    qsort(suppressed, n, sizeof(*suppressed), order_by_u64);
    for (size_t i = ev->alerts_n; i-- > 0;) {
        uint64_t fp = ev->alerts[i], *last = &ev->alerts[ev->alerts_n - ev->suppressed_n - 1];

        if (bsearch(&fp, suppressed, n, sizeof(*suppressed), order_by_u64) == NULL)
            continue;
        ev->alerts[i] = *last;
        *last = fp;
        ev->suppressed_n++;
    }
}

static void add_alerts(struct history_events *e, struct history_event *ev, struct json_object *line)
{
    struct json_object *list = am_list_of(line, "alerts");

    ev->alerts = ARENA_ARRAY(e->arena, uint64_t, am_length(list) + 1);
    if (ev->kind < HISTORY_NOTIFIED)
        ev->alerts_n = str_to_hex_u64(am_text_of(line, "fp"), &ev->alerts[0]) ? 1 : 0;
    else
        ev->alerts_n = read_fingerprints(list, ev->alerts);
    if (ev->kind == HISTORY_FORWARDED)
        move_suppressed_last(ev, am_list_of(line, "suppressed"), e->arena);
}

static bool kind_of(struct str what, enum history_event_kind *ret)
{
    static const struct {
        const char *what;
        enum history_event_kind kind;
    } kinds[] = {{"fires", HISTORY_FIRES},
                 {"ended", HISTORY_ENDED},
                 {"timed_out", HISTORY_ENDED},
                 {"muted", HISTORY_MUTED},
                 {"configuration", HISTORY_STARTED},
                 {"notified", HISTORY_NOTIFIED},
                 {"opened", HISTORY_FIRES},
                 {"reopened", HISTORY_FIRES},
                 {"resolved", HISTORY_ENDED},
                 {"paged", HISTORY_NOTIFIED},
                 {"notified_by_another", HISTORY_NOTIFIED_BY_PEER},
                 {"not_notified", HISTORY_NOT_NOTIFIED},
                 {"forwarded", HISTORY_FORWARDED}};

    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (str_eq_c(what, kinds[i].what)) {
            *ret = kinds[i].kind;
            return true;
        }
    }
    return false;
}

/* Returns whether another global node has already reported the same standby page. */
static bool is_copy(struct history_events *e, struct json_object *line)
{
    const char *id = json_object_get_string(json_object_object_get(line, "page_id"));

    if (id == NULL || json_object_object_get_ex(e->page_ids, id, NULL))
        return id != NULL;
    (void)json_object_object_add(e->page_ids, id, NULL);
    return false;
}

static void add_event(struct history_events *e, unsigned edge, struct json_object *line)
{
    struct history_event ev = {.edge = edge, .order = SIZE_MAX - e->n};
    struct str *const texts[] = {&ev.to,       &ev.group, &ev.cause, &ev.duplicate_cause,
                                 &ev.incident, &ev.site,  &ev.team};
    struct str what = STR_EMPTY, title = STR_EMPTY;

    if (JSON_GET(line, NULL, INTO("what", &what), INTO("at_ms", &ev.at_ms), INTO("to", &ev.to),
                 INTO("incident", &ev.incident), INTO("site", &ev.site), INTO("team", &ev.team),
                 INTO("happened_at_ms", &ev.happened_at_ms), INTO("title", &title),
                 INTO("group", &ev.group), INTO("cause", &ev.cause),
                 INTO("maybe_twice", &ev.duplicate_cause), INTO("starts_at_ms", &ev.starts_at_ms),
                 INTO("flushed_at_ms", &ev.flushed_at_ms), INTO("begun_at_ms", &ev.begun_at_ms),
                 INTO("tries", &ev.tries)) < 0 ||
        !kind_of(what, &ev.kind) || is_copy(e, line) ||
        (ev.kind == HISTORY_STARTED && !str_eq_c(ev.cause, "start")))
        return;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        *texts[i] = arena_str(e->arena, *texts[i]);
    ev.page = ev.incident.n > 0 && !json_object_object_get_ex(line, "fp", NULL);
    if (ev.page)
        add_incident(e, &ev, ev.incident, title);
    else
        add_alerts(e, &ev, line);
    if (ev.page && ev.kind == HISTORY_FIRES)
        ev.starts_at_ms = ev.at_ms;
    *VEC_PUSH(e) = ev;
}

static void merge_labels(struct history_events *e, struct json_object *alerts)
{
    json_object_object_foreach(alerts, fp, labels)
    {
        if (!json_object_object_get_ex(e->labels, fp, NULL))
            (void)json_object_object_add(e->labels, fp, json_object_get(labels));
    }
}

/* ---- Querying the nodes ---- */

static int fetch_batch(struct history_events *e, unsigned edge, const struct am *am,
                       struct history_request *q, struct err *err)
{
    struct json_object *lines = NULL, *alerts = NULL;
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str next = STR_EMPTY;
    int rc = history_get(am, q, &response, err);

    if (rc == 0)
        rc = JSON_GET(response.json, err, INTO_ARRAY("lines", &lines),
                      INTO_OBJECT("alerts", &alerts), INTO("next", &next));
    if (rc == 0) {
        JSON_EACH (lines, it)
            add_event(e, edge, it.o);
        if (alerts != NULL)
            merge_labels(e, alerts);
        q->before = next.n > 0 ? arena_str(e->arena, next).p : NULL;
    }
    return rc;
}

static int query_node(struct history_events *e, unsigned edge, const struct am *am,
                      struct history_request q, struct err *err)
{
    for (unsigned i = 0; i < BATCHES_MAX; i++) {
        int rc = fetch_batch(e, edge, am, &q, err);

        if (rc < 0 || q.before == NULL)
            return rc;
    }
    e->edges[edge].from_ms = e->n > 0 ? e->v[e->n - 1].at_ms : 0;
    return 0;
}

/* Returns the node's display name. An edge with an auto-generated name (a ULID) is shown by its
 * address, because users would not recognize the name. */
static struct str name_of(struct history_events *e, const struct history_source *w)
{
    size_t ulid = str_find_char(w->name, ' ') + 1;
    struct str url = str_from(w->http.url);
    size_t scheme = str_starts(url, STR("https://")) ? 8 : 7;

    if (w->global || w->name.n != ulid + 26 || url.n == 0)
        return w->name;
    return arena_fmt(e->arena, "edge " STR_FMT, STR_ARG(str_sub(url, scheme, url.n)));
}

static int by_time(const void *a, const void *b)
{
    const struct history_event *x = a, *y = b;

    return x->at_ms != y->at_ms ? COMPARE(x->at_ms, y->at_ms) : COMPARE(x->order, y->order);
}

static int query_all_nodes(struct history_events *e, const struct history_sources *w,
                           const struct history_request *q, struct err *err)
{
    size_t failed = 0;

    e->edges = ARENA_ARRAY(e->arena, struct history_edge, e->edges_n);
    for (unsigned i = 0; i < e->edges_n; i++) {
        const struct history_source *x = &w->all.v[i];
        struct am node_client = *w->am;
        struct err why = {0};

        node_client.http = x->http;
        /* Apply --timeout to each request, because there may be many. */
        node_client.http.deadline_mono_ms = 0;
        e->edges[i] = (struct history_edge){.name = name_of(e, x), .error = x->unavailable_reason};
        if (x->unavailable_reason.n == 0 && query_node(e, i, &node_client, *q, &why) < 0)
            e->edges[i].error = arena_str(e->arena, str_from(why.text));
        failed += e->edges[i].error.n > 0;
    }
    if (failed == e->edges_n)
        return err_set(err, -EIO, "cannot query " STR_FMT ": " STR_FMT, STR_ARG(e->edges[0].name),
                       STR_ARG(e->edges[0].error));
    if (e->n > 0)
        qsort(e->v, e->n, sizeof(*e->v), by_time);
    return 0;
}

static int collect_events(const struct cli_args *a, struct am *am, struct history_sources *w,
                          struct history_events *ret, struct err *err)
{
    struct history_request q = {.limit = 1000, .names = 10000, .filters_n = a->args_n};

    *ret = (struct history_events){.arena = am->arena,
                                   .sources = w,
                                   .labels = json_object_new_object(),
                                   .page_ids = json_object_new_object()};
    q.filters = args_expand_matchers(a->args, &q.filters_n, am->mode, am->arena);
    if (history_time(a, "since", &q.since_wall_ms, err) < 0 ||
        history_sources_find(a, am, w, err) < 0)
        return -EINVAL;
    ret->edges_n = cli_on(a, "cluster") ? w->all.n : 1;
    return query_all_nodes(ret, w, &q, err);
}

/* Warns about nodes that could not be queried or were only partly read. */
static void warn(const struct history_events *e)
{
    for (size_t i = 0; i < e->edges_n; i++) {
        const struct history_edge *edge = &e->edges[i];

        if (edge->error.n > 0)
            cli_warn("results may be incomplete because " STR_FMT " could not be queried: " STR_FMT,
                     STR_ARG(edge->name), STR_ARG(edge->error));
        if (edge->from_ms != 0)
            cli_warn(STR_FMT " has too much history to read, so its entries before %s are not "
                             "included; use --since or matchers to narrow the query",
                     STR_ARG(edge->name), history_local_time(edge->from_ms).p);
    }
}

int history_events_run(const struct cli_args *a, history_report_fn print_report)
{
    struct history_events events = {0};
    struct history_sources sources = {0};
    uint64_t limit = 0;
    struct err err = {0};
    struct am am;
    int rc = am_open(a, &am, &err);

    if (rc < 0)
        return cli_fail("%s", err.text);
    if (!str_to_u64(str_from(cli_get(a, "limit")), &limit))
        return cli_fail("--limit must be a non-negative integer");
    rc = collect_events(a, &am, &sources, &events, &err);
    if (rc == 0) {
        rc = print_report(&events, a, am.output == AM_JSON, limit);
        warn(&events);
    }
    json_object_put(events.labels);
    json_object_put(events.page_ids);
    VEC_CLEAR(&events);
    history_sources_clear(&sources);
    return rc < 0 ? cli_fail("%s", err.text) : rc;
}

void history_events_end_json(const struct history_events *e, struct json_writer *w, struct buf *b)
{
    json_key(w, "alerts");
    am_put_json(w, e->labels);
    (void)json_end(w);
    printf("%s\n", b->p);
    buf_clear(b);
}

void history_events_add_alert(const struct history_events *e, uint64_t fp, struct buf *b)
{
    char text[17];

    (void)snprintf(text, sizeof(text), "%016lx", fp);
    history_add_alert(b, str_from(text), e->labels, e->arena);
}
