#include "common/cli/history/history_nodes.h"

#include "common/base/vec.h"
#include "common/cli/config/routes.h"
#include "common/cli/lib/amtool_list_helpers.h"
#include "common/cli/lib/discovered_node.h"
#include "common/cli/lib/human_output.h"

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

/* Adds the nodes in `list`, except the one that reported them. */
static void add_discovered(struct history_sources *w, bool global, struct str self,
                           struct json_object *list, const struct cli_http *first)
{
    JSON_EACH (list, it) {
        struct history_source *x;

        if (str_eq(am_text_of(it.o, "name"), self))
            continue;
        x = add(w, global, am_text_of(it.o, "name"), first);
        x->unavailable_reason = discovered_node_open(first, am_text_of(it.o, "url"), &x->http);
        if (am_text_of(it.o, "url").n == 0)
            x->unavailable_reason = STR("it is an Alertmanager, which keeps no history");
    }
}

/* Returns whether the edge has global nodes configured, and sets w->partition_reason if it reaches
 * none of them. */
static bool read_uplink(struct history_sources *w, struct json_object *nodes)
{
    struct str why = STR_EMPTY;
    bool any = am_length(nodes) > 0, reached = false;

    JSON_EACH (nodes, it) {
        reached |= am_flag_of(it.o, "answers", false);
        why = am_text_of(it.o, "error");
    }
    if (any && !reached)
        w->partition_reason = why.n > 0 ? arena_str(w->am->arena, why) : STR("no response");
    return any;
}

static bool add_edges(struct history_sources *w)
{
    const struct cli_http *first = &w->am->http;
    struct cli_response response CLEARED_RESPONSE = {0};
    bool responded = am_get(w->am, "/status", json_type_object, &response, NULL) == 0;
    struct json_object *cluster = responded ? am_object_of(response.json, "cluster") : NULL;
    struct str self = am_text_of(cluster, "name");

    (void)add(w, false, self.n > 0 ? self : str_from(first->url), first);
    add_discovered(w, false, self, am_list_of(cluster, "peers"), first);
    if (responded)
        w->config = routes_of_status(response.json, w->am->mode);
    return read_uplink(w, am_list_of(cluster, "globalNodes"));
}

static void add_globals(struct history_sources *w, const struct cli_http *first)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    bool responded = cli_http_get(first, "/api/v1/incidents?limit=1", &response, NULL) == 0;
    struct str self = responded ? am_text_of(response.json, "node") : STR_EMPTY;

    (void)add(w, true, self.n > 0 ? self : str_from(first->url), first);
    if (self.n > 0)
        add_discovered(w, true, self, am_list_of(response.json, "globals"), first);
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

/* Negates the time of a line, so that the newest line sorts first. */
static struct go_time newest_first(struct json_object *line, const char *key)
{
    return (struct go_time){.sec = -am_int_of(line, key)};
}

static void merge_response(struct merged_history *t, const struct history_source *x,
                           struct json_object *response)
{
    JSON_EACH (am_list_of(response, "lines"), it) {
        objects_set_text(it.o, "node", x->name);
        (void)json_object_array_add(t->lines, json_object_get(it.o));
    }
    objects_merge(t->alerts, am_object_of(response, "alerts"));
}

int history_sources_query(struct history_sources *w, const struct history_request *q,
                          struct merged_history *ret, struct err *err)
{
    bool any = false;

    *ret = (struct merged_history){json_object_new_array(), json_object_new_object()};
    VEC_EACH (&w->all, struct history_source, x) {
        struct cli_response response CLEARED_RESPONSE = {0};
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
    }
    list_sort(ret->lines, "at_ms", newest_first);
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
