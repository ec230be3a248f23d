#include "common/cli/history/history_nodes.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/cli/config/routes.h"
#include "common/cli/lib/discovered_node.h"

#include <errno.h>

/* ---- Discovering the nodes ---- */

static struct history_source *add(struct history_sources *w, bool global, struct str name,
                                  const struct cli_http *http)
{
    struct history_source *x = VEC_PUSH(&w->all);

    *x = (struct history_source){.global = global, .http = *http};
    x->name =
        arena_fmt(w->am->arena, "%s " STR_FMT, global ? "global node" : "edge", STR_ARG(name));
    return x;
}

/* Adds a node at the URL that another node of its tier reported. */
static void add_discovered_node(struct history_sources *w, bool global, struct str name,
                                struct str url, const struct cli_http *first)
{
    struct history_source *x = add(w, global, name, first);

    x->unavailable_reason = discovered_node_open(first, url, &x->http);
    if (url.n == 0)
        x->unavailable_reason = STR("it is an Alertmanager or an older edge that keeps no history");
}

static void add_peers(struct history_sources *w, struct json_object *status)
{
    struct json_object *cluster = NULL, *peers = NULL;
    struct str self = STR_EMPTY;

    if (json_get_object(status, "cluster", &cluster, NULL) < 0 || cluster == NULL ||
        JSON_GET(cluster, NULL, INTO("name", &self), INTO_ARRAY("peers", &peers)) < 0)
        return;
    if (self.n > 0)
        w->all.v[0].name = arena_fmt(w->am->arena, "edge " STR_FMT, STR_ARG(self));
    JSON_EACH (peers, it) {
        struct str name = am_text_of(it.o, "name");

        if (!str_eq(name, self))
            add_discovered_node(w, false, arena_str(w->am->arena, name), am_text_of(it.o, "url"),
                                &w->am->http);
    }
}

/* Returns whether the edge has global nodes configured, and sets w->partition_reason if it reaches
 * none of them. */
static bool read_uplink(struct history_sources *w, struct json_object *status)
{
    struct json_object *cluster = NULL, *nodes = NULL;
    struct str why = STR_EMPTY;
    bool any = false, reached = false;

    if (json_get_object(status, "cluster", &cluster, NULL) < 0 || cluster == NULL ||
        json_get_array(cluster, "globalNodes", &nodes, NULL) < 0)
        return false;
    JSON_EACH (nodes, it) {
        bool answers = false;

        any = true;
        if (json_get_bool(it.o, "answers", &answers, NULL) == 0)
            reached |= answers;
        why = am_text_of(it.o, "error");
    }
    if (any && !reached)
        w->partition_reason = why.n > 0 ? arena_str(w->am->arena, why) : STR("no response");
    return any;
}

static bool add_edges(struct history_sources *w)
{
    struct cli_response response = {0};
    bool uplink = false;

    (void)add(w, false, str_from(w->am->http.url), &w->am->http);
    if (am_get(w->am, "/status", json_type_object, &response, NULL) == 0) {
        add_peers(w, response.json);
        uplink = read_uplink(w, response.json);
        w->config = routes_of_status(response.json, w->am->mode);
    }
    cli_response_clear(&response);
    return uplink;
}

static void add_globals(struct history_sources *w, const struct cli_http *first)
{
    size_t at = w->all.n;
    struct cli_response response = {0};
    struct json_object *globals = NULL;
    struct str self = STR_EMPTY;

    (void)add(w, true, str_from(first->url), first);
    if (cli_http_get(first, "/api/v1/incidents?limit=1", &response, NULL) == 0 &&
        JSON_GET(response.json, NULL, INTO("node", &self), INTO_ARRAY("globals", &globals)) == 0 &&
        self.n > 0) {
        w->all.v[at].name = arena_fmt(w->am->arena, "global node " STR_FMT, STR_ARG(self));
        JSON_EACH (globals, it) {
            struct str name = am_text_of(it.o, "name");

            if (!str_eq(name, self))
                add_discovered_node(w, true, arena_str(w->am->arena, name), am_text_of(it.o, "url"),
                                    first);
        }
    }
    cli_response_clear(&response);
}

int history_sources_find(const struct cli_args *a, struct am *am, struct history_sources *ret,
                         struct err *err)
{
    struct history_sources w = {.am = am};
    const char *edge = cli_get(a, "alertmanager.url");
    bool has_edge = edge != NULL && edge[0] != '\0', uplink = false;
    struct cli_http global;
    struct err why = {0};
    /* Without an edge URL, this sets an error that names the missing option. */
    int rc = am_connect(a, am, false, err);

    if (rc < 0 && (has_edge || cli_http_timeout(cli_get(a, "timeout"), &am->http.timeout_ms, err)))
        return rc;
    am->http.arena = am->arena;
    if (has_edge)
        uplink = add_edges(&w);
    rc = cli_http_open_with_edge(a, &am->http, &global, &why);
    if (rc < 0 && (rc != -ENOENT || !has_edge)) {
        if (rc != -ENOENT)
            *err = why;
        history_sources_clear(&w);
        return rc;
    }
    if (rc == 0)
        add_globals(&w, &global);
    else if (uplink)
        *VEC_PUSH(&w.all) =
            (struct history_source){.name = STR("the global tier"),
                                    .global = true,
                                    .http = am->http,
                                    .unavailable_reason = arena_str(am->arena, str_from(why.text))};
    *ret = w;
    return 0;
}

void history_sources_clear(struct history_sources *w)
{
    am_config_free(w->config);
    VEC_CLEAR(&w->all);
}

/* ---- Querying and merging ---- */

struct sort_entry {
    struct json_object *line;
    int64_t at_ms;
    size_t n; /* Original index, so that each node's lines keep their order. */
};

static int newest_first(const void *a, const void *b)
{
    const struct sort_entry *x = a, *y = b;

    if (x->at_ms != y->at_ms)
        return x->at_ms > y->at_ms ? -1 : 1;
    return x->n < y->n ? -1 : x->n > y->n;
}

static void sort(struct merged_history *t)
{
    size_t n = json_object_array_length(t->lines);
    struct sort_entry *v = xcalloc(n + 1, sizeof(*v));
    struct json_object *sorted = json_object_new_array();

    for (size_t i = 0; i < n; i++) {
        v[i] = (struct sort_entry){.line = json_object_array_get_idx(t->lines, i), .n = i};
        (void)!json_get_i64(v[i].line, "at_ms", &v[i].at_ms, NULL);
    }
    qsort(v, n, sizeof(*v), newest_first);
    for (size_t i = 0; i < n; i++)
        (void)json_object_array_add(sorted, json_object_get(v[i].line));
    json_object_put(t->lines);
    t->lines = sorted;
    free(v);
}

static void merge_response(struct merged_history *t, const struct history_source *x,
                           struct json_object *response)
{
    struct json_object *lines = NULL, *alerts = NULL;

    if (JSON_GET(response, NULL, INTO_ARRAY("lines", &lines), INTO_OBJECT("alerts", &alerts)) < 0)
        return;
    JSON_EACH (lines, it) {
        (void)json_object_object_add(it.o, "node",
                                     json_object_new_string_len(x->name.p, (int)x->name.n));
        (void)json_object_array_add(t->lines, json_object_get(it.o));
    }
    if (alerts == NULL)
        return;
    json_object_object_foreach(alerts, fp, labels)
    {
        (void)json_object_object_add(t->alerts, fp, json_object_get(labels));
    }
}

int history_sources_query(struct history_sources *w, const struct history_request *q,
                          struct merged_history *ret, struct err *err)
{
    bool any = false;

    *ret = (struct merged_history){json_object_new_array(), json_object_new_object()};
    VEC_EACH (&w->all, struct history_source, x) {
        struct cli_response response = {0};
        struct am am = *w->am;
        struct err why = {0};

        if (x->unavailable_reason.n > 0)
            continue;
        am.http = x->http;
        if (history_get(&am, q, &response, &why) == 0) {
            merge_response(ret, x, response.json);
            any = true;
        } else {
            x->unavailable_reason = arena_str(w->am->arena, str_from(why.text));
        }
        cli_response_clear(&response);
    }
    sort(ret);
    if (!any)
        return err_set(err, -EIO, "cannot query " STR_FMT ": " STR_FMT, STR_ARG(w->all.v[0].name),
                       STR_ARG(w->all.v[0].unavailable_reason));
    return 0;
}

void merged_history_clear(struct merged_history *t)
{
    json_object_put(t->lines);
    json_object_put(t->alerts);
}
