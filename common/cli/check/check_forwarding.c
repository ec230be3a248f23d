#include "common/cli/check/check_forwarding.h"

#include "common/base/vec.h"
#include "common/cli/lib/time_args.h"
#include "common/core/config/lint.h"
#include "common/core/model/matcher_contradictions.h"
#include "edge/core/alerts/forward_selection.h"
#include "edge/core/health/route_typos.h"

#define SHOWN(s) STR_ARG(str_sub((s), 0, 120))

struct review {
    const struct federation_config *f;
    const struct am_config *am;
    struct error_list *notes;
    struct arena *scratch;
    size_t comparisons;
    const struct route *longest_wait; /* Among the routes whose alerts do not wait, or NULL. */
};

/* ---- which alerts a route handles ---- */

/* The result borrows the regular expressions of both lists. */
static struct matchers join(struct matchers x, const struct matchers *y, struct arena *a)
{
    struct matcher *v = ARENA_ARRAY(a, struct matcher, x.n + y->n + 1);

    for (size_t i = 0; i < x.n + y->n; i++)
        v[i] = i < x.n ? x.v[i] : y->v[i - x.n];
    return (struct matchers){.v = v, .n = x.n + y->n};
}

static bool can_match(const struct matchers *m, struct arena *a)
{
    return m->n < 2 || matchers_contradiction(m, a).n == 0;
}

/* Returns true only if every alert that satisfies `known` also satisfies `m`. */
static bool implies(const struct matcher *known, const struct matcher *m, struct arena *a)
{
    struct matcher_forms values;

    if (!str_eq(known->name, m->name))
        return false;
    if (matcher_eq(known, m))
        return true;
    values = matcher_forms(a, known);
    for (size_t i = 0; i < values.n; i++) {
        struct label pair = {.name = m->name, .value = values.v[i].text};

        if (!values.v[i].exact ||
            !matcher_matches(m, (struct labels){.v = &pair, .n = pair.value.n > 0}))
            return false;
    }
    return values.n > 0;
}

static bool takes_all(struct review *v, const struct matchers *m, const struct matchers *alerts)
{
    for (size_t i = 0; i < m->n; i++) {
        bool implied = false;

        for (size_t k = 0; k < alerts->n && !implied; k++)
            implied = implies(&alerts->v[k], &m->v[i], v->scratch);
        if (!implied)
            return false;
    }
    return true;
}

static bool has_budget(struct review *v)
{
    return v->comparisons++ < LINT_COMPARISONS_MAX;
}

/* Returns false only if the route handles no alert that satisfies `alerts`. */
static bool may_handle(struct review *v, const struct route *route, struct matchers alerts)
{
    for (const struct route *r = route; r != NULL; r = r->parent)
        alerts = join(alerts, &r->matchers, v->scratch);
    if (!can_match(&alerts, v->scratch))
        return false;
    for (size_t i = 0; i < route->children_n && has_budget(v); i++) {
        if (takes_all(v, &route->children[i]->matchers, &alerts))
            return false;
    }
    for (const struct route *r = route; r->parent != NULL; r = r->parent) {
        for (size_t i = 0; i < r->child_index && has_budget(v); i++) {
            const struct route *earlier = r->parent->children[i];

            if (!earlier->continue_matching && takes_all(v, &earlier->matchers, &alerts))
                return false;
        }
    }
    return true;
}

/* Returns whether forward.matchers selects the alerts that Prometheus posts. */
static bool uses_matchers(const struct federation_config *f)
{
    return f->forward_receivers.n == 0 || f->has_forward_matchers;
}

/* ---- time intervals ---- */

static bool has_intervals(const struct route *r)
{
    return r->intervals.mute_n + r->intervals.active_n > 0;
}

static struct str interval_names(const struct route *r, struct arena *a)
{
    const struct interval_use *use = &r->intervals;
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < use->mute_n; i++)
        buf_add_fmt(&b, "%s\"" STR_FMT "\"", i == 0 ? "during " : " and ",
                    SHOWN(use->mute[i]->name));
    if (use->mute_n > 0 && use->active_n > 0)
        buf_add_str(&b, STR(", and "));
    for (size_t i = 0; i < use->active_n; i++)
        buf_add_fmt(&b, "%s\"" STR_FMT "\"", i == 0 ? "outside " : " and ",
                    SHOWN(use->active[i]->name));
    return buf_take(&b, a);
}

static void note_intervals(struct review *v, const struct route *r)
{
    if (forward_uses_route(v->f, r)) {
        if (may_handle(v, r, (struct matchers){0}))
            error_list_add_note(v->notes, r->line,
                                "the alerts of this route do not page " STR_FMT
                                ", unless they also have an active route to forward.receivers",
                                STR_ARG(interval_names(r, v->scratch)));
    } else if (uses_matchers(v->f) && may_handle(v, r, v->f->forward)) {
        error_list_add_note(v->notes, r->line,
                            "the critical alerts of this route do not page " STR_FMT
                            ", unless they also have an active route; to ignore this route's time "
                            "intervals, route the alerts to one of forward.receivers too",
                            STR_ARG(interval_names(r, v->scratch)));
    }
}

/* The alerts that the edge raises itself are suppressed if all of their routes are muted, with or
 * without forward.receivers. Returns whether it has added a note. */
static bool note_own_alert(struct review *v, const char *kind, struct str name,
                           struct labels labels)
{
    struct route_list routes = route_match(v->am->root, labels, v->scratch);
    bool may_stop = matchers_match(&v->f->forward, labels);
    size_t notes_n = v->notes->n;

    for (size_t i = 0; i < routes.n; i++)
        may_stop = may_stop && has_intervals(routes.v[i]);
    for (size_t i = 0; i < routes.n && may_stop; i++) {
        if (!forward_uses_route(v->f, routes.v[i]))
            error_list_add_note(v->notes, routes.v[i]->line,
                                "the alerts of %s \"" STR_FMT "\" can match only routes with time "
                                "intervals, and this route stops their pages " STR_FMT,
                                kind, SHOWN(name),
                                STR_ARG(interval_names(routes.v[i], v->scratch)));
    }
    arena_reset(v->scratch);
    return v->notes->n > notes_n;
}

/* With per_site, each alarm names a listed site in `site` and in the hub's label. Only the first
 * affected site gets a note. */
static void note_monitor(struct review *v, const struct monitor_rule *m)
{
    const struct hub_sites *hub = &v->f->reports_for;
    struct arena *a = v->scratch;

    for (size_t i = 0; i < (m->per_site ? hub->sites_n : 1); i++) {
        struct str site = m->per_site ? hub->sites[i] : v->f->site, name = m->name;
        struct labels l = monitor_job_labels(m, m->name, STR(MONITOR_ALERTNAME), a);

        if (m->per_site) {
            l = labels_with(a, l, hub->label, site);
            name = arena_fmt(a, STR_FMT "." STR_FMT, STR_ARG(name), STR_ARG(site));
        }
        if (note_own_alert(v, "heartbeat monitor", name, labels_with(a, l, STR("site"), site)))
            return;
    }
}

static void note_own_alerts(struct review *v)
{
    struct arena *a = v->scratch;

    VEC_EACH (&v->f->watch.senders, const struct sender_config, s) {
        struct labels l = labels_with(a, s->labels, STR("sender"), s->name);

        if (labels_get(l, STR("severity")).n == 0)
            l = labels_with(a, l, STR("severity"), STR("critical"));
        (void)note_own_alert(v, "sender", s->name, l);
    }
    VEC_EACH (&v->f->watch.heartbeats, const struct monitor_rule, m)
        note_monitor(v, m);
}

/* ---- empty receivers ---- */

/* Returns whether the route leaves the forwarded alerts to the global tier on purpose. Such a route
 * repeats forward.matchers, and at most excludes some alert names. */
static bool repeats_matchers(const struct route *r, const struct matchers *forward)
{
    size_t repeated = 0;

    if (r->parent == NULL || r->parent->parent != NULL)
        return false;
    for (size_t i = 0; i < r->matchers.n; i++) {
        const struct matcher *m = &r->matchers.v[i];
        bool found = false;

        for (size_t k = 0; k < forward->n; k++)
            found = found || matcher_eq(m, &forward->v[k]);
        if (!found && (!str_eq_c(m->name, "alertname") || m->op == MATCH_EQ || m->op == MATCH_RE))
            return false;
        repeated += found;
    }
    return repeated >= forward->n;
}

static void note_empty_receiver(struct review *v, const struct route *r)
{
    if (uses_matchers(v->f) && !forward_uses_route(v->f, r) &&
        !repeats_matchers(r, &v->f->forward) && may_handle(v, r, v->f->forward))
        error_list_add_note(v->notes, r->line,
                            "receiver \"" STR_FMT "\" has no integrations, but the critical alerts "
                            "of this route are forwarded and page; to page by routes, use "
                            "forward.receivers instead of forward.matchers",
                            SHOWN(r->receiver->name));
}

/* ---- group_wait ---- */

static bool has_only_inhibition_targets(struct review *v, const struct route *r)
{
    struct matchers alerts = {0};

    for (; r != NULL; r = r->parent)
        alerts = join(alerts, &r->matchers, v->scratch);
    for (size_t i = 0; i < v->am->inhibit.n && has_budget(v); i++) {
        if (!v->am->inhibit.v[i].never && takes_all(v, &v->am->inhibit.v[i].target, &alerts))
            return true;
    }
    return false;
}

/* A wait up to Alertmanager's default only collects alerts, so it needs no note. */
static void find_longest_wait(struct review *v, const struct route *r)
{
    int64_t longest_ms =
        v->longest_wait != NULL ? v->longest_wait->group_wait_ms : GROUP_WAIT_MS_DEFAULT;

    if (r->group_wait_ms <= longest_ms || !forward_uses_route(v->f, r))
        return;
    if (may_handle(v, r, (struct matchers){0}) && !has_only_inhibition_targets(v, r))
        v->longest_wait = r;
}

static void note_longest_wait(struct review *v)
{
    if (v->longest_wait == NULL || v->f->has_honor_group_wait)
        return;
    error_list_add_note(v->notes, v->longest_wait->line,
                        "the alerts of this route can page before its group_wait of %s has passed; "
                        "set forward.honor_group_wait to true to wait on all routes, or to false "
                        "to hide this note",
                        cli_duration(v->longest_wait->group_wait_ms));
}

/* ---- the whole file ---- */

/* The recursion is at most ROUTE_DEPTH_MAX deep. */
static void note_routes(struct review *v, const struct route *r)
{
    if (has_intervals(r))
        note_intervals(v, r);
    if (r->receiver->n == 0)
        note_empty_receiver(v, r);
    find_longest_wait(v, r);
    arena_reset(v->scratch);
    for (size_t i = 0; i < r->children_n; i++)
        note_routes(v, r->children[i]);
}

static void note_inhibitions(struct review *v)
{
    for (size_t i = 0; i < v->am->inhibit.n; i++) {
        const struct inhibit_rule *rule = &v->am->inhibit.v[i];
        struct matchers targets = join(v->f->forward, &rule->target, v->scratch);

        if (!rule->never && can_match(&targets, v->scratch))
            error_list_add_note(v->notes, v->am->inhibit.lines[i],
                                "a critical alert pages if it arrives before the source alert of "
                                "this inhibition rule, because forward.matchers does not wait for "
                                "group_wait; use forward.receivers instead");
        arena_reset(v->scratch);
    }
}

void check_forwarding(const struct federation_config *f, const struct am_config *am,
                      struct error_list *ret)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct review v = {.f = f, .am = am, .notes = ret, .scratch = scratch};

    note_routes(&v, am->root);
    route_typos_find(f, am->root, ret);
    note_longest_wait(&v);
    if (uses_matchers(f))
        note_inhibitions(&v);
    else
        note_own_alerts(&v);
}

void check_probe_forwarding(const struct federation_config *f, const struct am_config *am, int line,
                            struct error_list *ret)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    bool uses_routes = f->forward_receivers.n > 0;

    if (uses_routes && (am == NULL || f->probe_labels.n == 0))
        return;
    if (forward_selects(f, am != NULL ? am->root : NULL, forward_probe_labels(f, a)))
        return;
    /* The Ansible role stops a rollout if it finds "does not select a typical alert". */
    error_list_add_note(ret, line,
                        "forward.%s does not select a typical alert with %s, so it would not page; "
                        "correct the setting, or set forward.probe_labels to the labels of an "
                        "alert that must page",
                        uses_routes ? "receivers" : "matchers",
                        f->probe_labels.n > 0 ? "the labels in forward.probe_labels"
                                              : "severity=\"critical\"");
}
