/* Follows each alert through the histories of the edges and the global nodes. */
#include "common/base/text/search.h"
#include "common/cli/history/alert_identity.h"
#include "common/cli/history/compare.h"
#include "common/cli/history/history_nodes.h"
#include "common/cli/lib/json_labels.h"
#include "common/core/config/am_config.h"
#include "common/core/integrations/integration.h"
#include "common/core/model/site_label.h"

/* An alert that returns within this time is compared as one firing, because neither a receiver nor
 * the global tier is notified of every short gap. It is the default of group_interval. */
#define GAP_MS (5 * MS_PER_MIN)
#define CLOCK_SKEW_MS MS_PER_MIN

static struct labels labels_of(const struct comparison *c, uint64_t fp, struct arena *a)
{
    struct json_object *o = am_object_of(c->events->labels, arena_fmt(a, "%016lx", fp).p);
    struct labels labels;

    return o != NULL && labels_read_json(o, a, &labels) ? labels : (struct labels){0};
}

/* ---- The edges ---- */

/* `to` has the form RECEIVER/INTEGRATION[INDEX], and a receiver's name may contain a slash. */
static bool is_old_pager(const struct comparison *c, struct str to)
{
    size_t slash = to.n;

    while (slash > 0 && to.p[slash - 1] != '/')
        slash--;
    for (size_t i = 0; i < c->receivers_n && slash > 0; i++) {
        if (str_eq_c(str_sub(to, 0, slash - 1), c->receivers[i]))
            return true;
    }
    to = str_sub(to, slash, to.n);
    return c->receivers_n == 0 &&
           (str_starts(to, STR("pagerduty[")) || str_starts(to, STR("opsgenie[")));
}

static struct compared_firing *add_firing(struct comparison *c, uint64_t fp)
{
    struct compared_firing *f = ARENA_NEW(c->events->arena, struct compared_firing), *replaced;

    *f = (struct compared_firing){.fp = fp, .labels = labels_of(c, fp, c->events->arena)};
    HASH_REPLACE(hh, c->latest, fp, sizeof(f->fp), f, replaced);
    /* A line about a selected alert also names the other alerts in the same message. */
    if (matchers_match(&c->matchers, f->labels))
        *VEC_PUSH(c) = f;
    return f;
}

/* Returns the firing that the event is about. */
static struct compared_firing *firing_of(struct comparison *c, const struct history_event *ev,
                                         uint64_t fp)
{
    struct compared_firing *f;

    HASH_FIND(hh, c->latest, &fp, sizeof(fp), f);
    if (ev->kind != HISTORY_FIRES)
        return f != NULL ? f : add_firing(c, fp);
    if (f == NULL || (f->ended_ms != 0 && ev->at_ms - f->ended_ms >= GAP_MS))
        f = add_firing(c, fp);
    if (f->began_ms == 0) {
        f->began_ms = ev->at_ms;
        f->starts_ms = ev->starts_at_ms;
    }
    f->ended_ms = 0;
    return f;
}

static bool notifies_old_pager(const struct comparison *c, const struct history_event *ev)
{
    return (ev->kind == HISTORY_NOTIFIED || ev->kind == HISTORY_NOTIFIED_BY_PEER) &&
           is_old_pager(c, ev->to);
}

static void apply_notification(struct comparison *c, const struct history_event *ev,
                               struct compared_firing *f)
{
    if (f->receiver.n == 0)
        f->receiver = ev->to;
    else if (!str_eq(f->receiver, ev->to))
        f->second_receiver = ev->to;
    if (f->companion == NULL && f->fp != ev->alerts[0])
        f->companion = firing_of(c, ev, ev->alerts[0]);
    f->window_reopened |= f->window_closed;
}

static void apply(struct comparison *c, const struct history_event *ev, size_t i)
{
    struct compared_firing *f = firing_of(c, ev, ev->alerts[i]);

    if (ev->kind == HISTORY_ENDED)
        f->ended_ms = ev->at_ms;
    else if (ev->kind == HISTORY_FORWARDED && i < ev->alerts_n - ev->suppressed_n)
        f->forwarded = true;
    else if (ev->kind == HISTORY_FORWARDED)
        f->suppressed = true;
    else if (ev->kind == HISTORY_NOT_NOTIFIED)
        f->failed |= is_old_pager(c, ev->to);
    else if (ev->kind == HISTORY_MUTED && str_starts(ev->cause, STR("muted:")))
        f->window_closed = f->receiver.n > 0;
    else if (notifies_old_pager(c, ev))
        apply_notification(c, ev, f);
}

/* Returns the time of the oldest line that the edges return, or TIME_NEVER. Unless `cause` is NULL,
 * only the lines with that cause count. */
static int64_t find_oldest(const struct history_events *e, const struct history_request *q,
                           const char *cause)
{
    int64_t oldest_ms = TIME_NEVER;

    for (size_t i = 0; i < e->edges_n; i++) {
        struct cli_response response CLEARED_RESPONSE = {0};
        struct am edge = *e->sources->am;
        struct err err;

        if (e->sources->all.v[i].global || e->edges[i].error.n > 0)
            continue;
        edge.http = e->sources->all.v[i].http;
        edge.http.deadline_mono_ms = 0;
        if (history_get(&edge, q, &response, &err) < 0) {
            cli_warn("cannot find when the history of " STR_FMT " begins: %s",
                     STR_ARG(e->edges[i].name), err.text);
            continue;
        }
        JSON_EACH (am_list_of(response.json, "lines"), it) {
            if (cause == NULL || str_eq_c(am_text_of(it.o, "cause"), cause))
                oldest_ms = min_i64(oldest_ms, am_int_of(it.o, "at_ms"));
        }
    }
    return oldest_ms;
}

/* This needs its own queries, because the command's matchers hide starts and other alerts. */
static int64_t find_takeover(const struct comparison *c)
{
    struct history_request q = {.since_wall_ms = c->since_ms, .limit = 1, .types = "configuration"};
    int64_t started_ms = find_oldest(c->events, &q, "start");

    if (started_ms == TIME_NEVER)
        return 0;
    q.until_wall_ms = started_ms - 1;
    q.types = "fires,ended,notified";
    return find_oldest(c->events, &q, NULL) == TIME_NEVER ? started_ms : 0;
}

static void read_edges(struct comparison *c)
{
    VEC_EACH (c->events, const struct history_event, ev) {
        if (ev->page || c->events->sources->all.v[ev->edge].global)
            continue;
        c->repeats += notifies_old_pager(c, ev) && str_eq_c(ev->cause, "repeat interval elapsed");
        for (size_t i = 0; i < ev->alerts_n; i++)
            apply(c, ev, i);
    }
}

static bool leads_to_old_pager(const struct comparison *c, const struct receiver *r,
                               struct arena *scratch)
{
    for (size_t i = 0; i < r->n; i++) {
        if (is_old_pager(c, compared_integration_name(r, i, scratch)))
            return true;
    }
    return false;
}

static const struct route *find_route(const struct comparison *c, const struct compared_firing *f)
{
    struct arena *scratch CLEARED_ARENA = arena_new(KIB(1));
    const struct am_config *config = c->events->sources->config;
    struct route_list routes = {0};

    if (config != NULL)
        routes = route_match(config->root, f->labels, scratch);
    for (size_t i = 0; i < routes.n; i++) {
        const struct receiver *r = routes.v[i]->receiver;
        struct str prefix = arena_fmt(scratch, STR_FMT "/", STR_ARG(r->name));

        if (f->receiver.n > 0 ? str_starts(f->receiver, prefix) : leads_to_old_pager(c, r, scratch))
            return routes.v[i];
    }
    return NULL;
}

static enum compared_outcome outcome_of(const struct comparison *c, const struct compared_firing *f)
{
    bool notified = f->receiver.n > 0;

    /* The alert's first notification and its forwarding may be missing from the events. */
    if (f->began_ms == 0)
        return notified || f->forwarded ? COMPARED_BEFORE_PERIOD : COMPARED_NEITHER;
    if (notified)
        return f->forwarded ? COMPARED_BOTH : COMPARED_ONLY_OLD;
    /* An edge does not repeat the notifications of the Alertmanager that it has replaced. */
    if (f->starts_ms < c->takeover_ms && f->route != NULL && !f->failed)
        return COMPARED_BEFORE_TAKEOVER;
    return f->forwarded ? COMPARED_ONLY_FORWARDED : COMPARED_NEITHER;
}

/* ---- The global nodes ---- */

static void index_selected(struct comparison *c)
{
    HASH_CLEAR(hh, c->latest);
    for (size_t i = 0; i < c->n; i++) {
        struct compared_firing *f = c->v[i];

        HASH_REPLACE(hh, c->latest, fp, sizeof(f->fp), f, f->previous);
    }
}

/* Adds the firing with the labels `sent` to the incident, if the global node's event is about it.
 */
static void join_firing(struct comparison *c, const struct history_event *ev, struct labels global,
                        struct labels sent, struct compared_incident *incident)
{
    uint64_t fp = labels_fingerprint(sent);
    struct compared_firing *f;

    HASH_FIND(hh, c->latest, &fp, sizeof(fp), f);
    while (f != NULL && f->began_ms > ev->at_ms + CLOCK_SKEW_MS)
        f = f->previous;
    if (f == NULL || !alert_is_global_form(global, ev->site, sent))
        return;
    f->incident = incident;
    *VEC_PUSH(incident) = f;
}

/* The global tier may have kept, added or replaced the `site` label. */
static void join_incident(struct comparison *c, const struct history_event *ev,
                          struct compared_incident *incident)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    const struct labels l = labels_of(c, ev->alerts[0], a);

    join_firing(c, ev, l, l, incident);
    join_firing(c, ev, l, labels_with(a, l, STR(SITE_LABEL), STR_EMPTY), incident);
    LABELS_EACH (&l, it) {
        if (!label_is_exported_site(it->name))
            continue;
        struct labels without = labels_with(a, l, it->name, STR_EMPTY);

        join_firing(c, ev, l, labels_with(a, without, STR(SITE_LABEL), it->value), incident);
    }
}

static void apply_page(struct compared_incident *incident, int64_t at_ms)
{
    for (size_t i = 0; i < incident->n; i++) {
        struct compared_firing *f = incident->v[i];

        f->paged |= f->ended_ms == 0 || at_ms < f->ended_ms + CLOCK_SKEW_MS;
    }
    incident->n = 0;
}

static void read_global_nodes(struct comparison *c)
{
    VEC_EACH (c->events, const struct history_event, ev) {
        struct compared_incident *incident;

        if (ev->incident.n == 0 || ev->alerts_n == 0)
            continue;
        HASH_FIND(hh, c->incidents, ev->incident.p, ev->incident.n, incident);
        if (incident == NULL) {
            incident = ARENA_NEW(c->events->arena, struct compared_incident);
            *incident = (struct compared_incident){.id = ev->incident};
            HASH_ADD_KEYPTR(hh, c->incidents, incident->id.p, incident->id.n, incident);
        }
        if (ev->team.n > 0)
            incident->team = ev->team;
        if (ev->page && ev->kind == HISTORY_NOTIFIED)
            apply_page(incident, ev->happened_at_ms != 0 ? ev->happened_at_ms : ev->at_ms);
        else if (!ev->page && ev->kind == HISTORY_FIRES && str_eq(ev->site, c->site))
            join_incident(c, ev, incident);
    }
}

void compare_firings(struct comparison *c)
{
    c->takeover_ms = find_takeover(c);
    read_edges(c);
    for (size_t i = 0; i < c->n; i++) {
        c->v[i]->route = find_route(c, c->v[i]);
        c->v[i]->outcome = outcome_of(c, c->v[i]);
        c->counts[c->v[i]->outcome]++;
    }
    index_selected(c);
    read_global_nodes(c);
}

struct str compared_integration_name(const struct receiver *r, size_t i, struct arena *a)
{
    return arena_fmt(a, STR_FMT "/%s[%zu]", STR_ARG(r->name), r->v[i].integration->name,
                     r->v[i].index);
}

void comparison_clear(struct comparison *c)
{
    for (struct compared_incident *i = c->incidents; i != NULL; i = i->hh.next)
        VEC_CLEAR(i);
    HASH_CLEAR(hh, c->incidents);
    HASH_CLEAR(hh, c->latest);
    matchers_clear(&c->matchers);
    VEC_CLEAR(&c->differences);
    VEC_CLEAR(c);
}
