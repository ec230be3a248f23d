/* Finds the alerts that both systems received but paged for differently. */
#include "common/base/arrays.h"
#include "common/base/json/json_output.h"
#include "common/base/text/search.h"
#include "common/cli/history/compare.h"
#include "common/cli/history/history_nodes.h"
#include "common/cli/lib/time_args.h"
#include "common/core/integrations/services/opsgenie_settings.h"
#include "common/core/integrations/services/pagerduty_settings.h"
#include "common/core/route/route.h"
#include "common/core/template/data.h"
#include "common/core/template/template.h"
#include "common/io/sys/clock_and_entropy.h"

/* Each comparison of urgency costs a simulation at a global node. */
#define URGENCIES_MAX 500

enum urgency { URGENCY_UNKNOWN, URGENCY_LOW, URGENCY_HIGH };

static bool have_same(const struct compared_firing *a, const struct compared_firing *b,
                      const char *label)
{
    return str_eq(labels_get(a->labels, str_from(label)), labels_get(b->labels, str_from(label)));
}

static bool is_for_route(enum difference_kind kind)
{
    return kind == DIFFERENCE_MERGED || kind == DIFFERENCE_SPLIT;
}

static void add_difference(struct comparison *c, enum difference_kind kind,
                           const struct compared_firing *f)
{
    VEC_EACH (&c->differences, struct difference, d) {
        if (d->kind != kind || d->example->route != f->route)
            continue;
        if (is_for_route(kind) ||
            (have_same(d->example, f, "alertname") && have_same(d->example, f, "severity"))) {
            d->count++;
            return;
        }
    }
    *VEC_PUSH(&c->differences) = (struct difference){.kind = kind, .example = f, .count = 1};
}

/* ---- Grouping ---- */

/* An incident cannot be split by severity, and pages again when its severity rises. */
static struct labels group_of(const struct compared_firing *f, struct arena *a)
{
    return labels_with(a, route_group_labels(f->route, f->labels, a), STR("severity"), STR_EMPTY);
}

static void compare_grouping(struct comparison *c, const struct compared_firing *f,
                             struct arena *scratch)
{
    const struct compared_firing *first = f->incident->first_grouped;
    const struct compared_incident *other = f->companion != NULL ? f->companion->incident : NULL;

    if (first == NULL)
        f->incident->first_grouped = f;
    else if (first->route != f->route || !labels_eq(group_of(first, scratch), group_of(f, scratch)))
        add_difference(c, DIFFERENCE_MERGED, f);
    /* No rule can merge the incidents of two teams. */
    if (other != NULL && other != f->incident && str_eq(other->team, f->incident->team))
        add_difference(c, DIFFERENCE_SPLIT, f);
}

/* ---- Urgency ---- */

/* Returns the template for the priority or severity in the old pager, or NULL if there is none. */
static const struct str *find_priority(const struct compared_firing *f, struct arena *scratch)
{
    const struct receiver *r = f->route->receiver;

    for (size_t i = 0; i < r->n; i++) {
        if (!str_eq(compared_integration_name(r, i, scratch), f->receiver))
            continue;
        if (strcmp(r->v[i].integration->name, "opsgenie") == 0)
            return &((const struct opsgenie_config *)r->v[i].config)->priority;
        if (strcmp(r->v[i].integration->name, "pagerduty") == 0)
            return &((const struct pagerduty_config *)r->v[i].config)->severity;
    }
    return NULL;
}

static enum urgency old_urgency(const struct compared_firing *f, const struct template_set *set,
                                struct arena *scratch)
{
    const struct str *priority = find_priority(f, scratch);
    const struct notice_alert alert = {.labels = f->labels, .starts_wall_ms = f->starts_ms};
    const struct notice notice = {.receiver = f->route->receiver->name,
                                  .group_labels = route_group_labels(f->route, f->labels, scratch),
                                  .common_labels = f->labels,
                                  .alerts = &alert,
                                  .alerts_n = 1};
    struct tv data = data_from_notice(scratch, &notice, f->route->labels);
    struct template_env env = {.now = clock_now(),
                               .zones = cli_template_zones(),
                               .route_labels = data.fields[DATA_ROUTE_LABELS],
                               .raw_route_labels = true};
    struct str text;
    struct err err;

    if (priority == NULL)
        return URGENCY_UNKNOWN;
    if (priority->n == 0)
        return URGENCY_HIGH;
    /* The history has no annotations, and the edge does not serve its template files. */
    if (str_contains(*priority, STR("Annotations")) ||
        template_execute(set, TEMPLATE_TEXT, *priority, data, &env, scratch, &text, &err) < 0)
        return URGENCY_UNKNOWN;
    return STR_IS_ONE_OF(str_trim(text), "P4", "P5", "warning", "info") ? URGENCY_LOW
                                                                        : URGENCY_HIGH;
}

static enum urgency new_urgency(const struct comparison *c, const struct compared_firing *f,
                                struct cli_http node, struct arena *scratch)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct json_writer *w = json_start(scratch);
    struct str name;

    node.deadline_mono_ms = 0;
    labels_put_json(w, "labels", f->labels);
    JSON_PUT(w, KV("site", c->site), KV_TIME("at", f->began_ms));
    if (cli_http_call(&node, "POST", "/api/v1/simulate", arena_str(scratch, json_finish(w)).p,
                      &response, NULL) < 0)
        return URGENCY_UNKNOWN;
    name = am_text_of(am_object_of(response.json, "urgency"), "name");
    if (name.n == 0)
        return URGENCY_UNKNOWN;
    return str_eq_c(name, "high") ? URGENCY_HIGH : URGENCY_LOW;
}

struct urgency_check {
    const struct cli_http *node;
    struct template_set *templates;
    size_t simulations_left;
};

static void compare_urgency(struct comparison *c, const struct compared_firing *f,
                            struct urgency_check *check, struct arena *scratch)
{
    enum urgency before = old_urgency(f, check->templates, scratch), after = URGENCY_UNKNOWN;

    if (before != URGENCY_UNKNOWN && check->simulations_left > 0) {
        after = new_urgency(c, f, *check->node, scratch);
        /* A node that has failed is not asked again. */
        check->simulations_left = after != URGENCY_UNKNOWN ? check->simulations_left - 1 : 0;
    }
    if (after == URGENCY_UNKNOWN)
        c->unknown_urgencies++;
    else if (after != before)
        add_difference(c, after == URGENCY_HIGH ? DIFFERENCE_MORE_URGENT : DIFFERENCE_LESS_URGENT,
                       f);
}

/* ---- All firings ---- */

/* Only the node that sent a page records it, so this returns NULL unless all nodes were read. */
static const struct cli_http *find_global_node(const struct history_events *e)
{
    const struct cli_http *node = NULL;

    for (size_t i = e->edges_n; i-- > 0;) {
        if (!e->sources->all.v[i].global)
            continue;
        if (e->edges[i].error.n > 0 || e->edges[i].from_ms != 0)
            return NULL;
        node = &e->sources->all.v[i].http;
    }
    return node;
}

static bool is_recurring(const struct compared_firing *f)
{
    if (f->route == NULL || f->route->intervals.mute_n + f->route->intervals.active_n == 0)
        return false;
    /* The previous window of a weekly drill is often before the period. */
    return f->began_ms == 0 ? f->receiver.n > 0 : f->window_reopened;
}

static void compare_firing(struct comparison *c, const struct compared_firing *f,
                           struct urgency_check *check)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    if (f->second_receiver.n > 0)
        add_difference(c, DIFFERENCE_SEVERAL_PAGERS, f);
    if (check->node == NULL || f->incident == NULL) {
        c->unknown_pages++;
        return;
    }
    if (!f->paged)
        add_difference(c, DIFFERENCE_NOT_PAGED, f);
    if (f->route == NULL || f->second_receiver.n > 0) {
        c->unknown_routes++;
        return;
    }
    compare_grouping(c, f, scratch);
    compare_urgency(c, f, check, scratch);
}

static bool is_below(const struct route *r, const struct route *ancestor)
{
    while (r != NULL && r != ancestor)
        r = r->parent;
    return r != NULL;
}

/* The first matching rule applies, so the rules for whole routes come last, and in the order in
 * which those routes match. */
static int by_importance(const void *a, const void *b)
{
    const struct difference *x = a, *y = b;
    const struct route *p = x->example->route, *q = y->example->route;

    if (!is_for_route(x->kind) || !is_for_route(y->kind) || p == q)
        return COMPARE(x->kind, y->kind);
    if (is_below(p, q) || is_below(q, p))
        return COMPARE(q->index, p->index);
    return COMPARE(p->index, q->index);
}

void compare_pages(struct comparison *c)
{
    struct urgency_check check = {.node = find_global_node(c->events),
                                  .templates = template_set_new(),
                                  .simulations_left = URGENCIES_MAX};

    for (size_t i = c->n; i-- > 0;) {
        if (is_recurring(c->v[i]))
            add_difference(c, DIFFERENCE_RECURRING, c->v[i]);
        if (c->v[i]->outcome == COMPARED_BOTH)
            compare_firing(c, c->v[i], &check);
    }
    if (c->differences.n > 0)
        qsort(c->differences.v, c->differences.n, sizeof(*c->differences.v), by_importance);
    template_set_free(check.templates);
}
