#include "edge/core/health/probe_paths.h"

#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/model/labels_json.h"
#include "common/core/model/matcher_contradictions.h"
#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/silence_reach.h"
#include "common/core/monitoring/team_path.h"
#include "common/core/mute/global_silence_copy.h"
#include "common/core/mute/inhibit.h"
#include "edge/core/alerts/forward_selection.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/health/probe_silences.h"
#include "edge/core/node/node.h"

/* Limits the comparisons in one probe, so that it does not delay alerts. */
#define WORK_MAX 1000000
#define EXAMPLE_WORK 20
#define INTERVAL_STEP_MS (30 * MS_PER_MIN)

struct probed_team {
    struct str name;
    struct matchers owns;
    struct labels seen; /* An alert that this edge has forwarded in the past, or empty. */
};

struct survey {
    struct edge *e;
    const struct edge_config *config;
    struct now now;
    struct arena *a, *scratch;
    struct probed_team *teams;
    struct labels typical;
    struct labels *alerts;      /* Recent alerts, with the label `site`. */
    struct labels *unforwarded; /* Those alerts that may be meant to page, but are not forwarded. */
    const struct silence *const *silences;
    size_t teams_n, alerts_n, unforwarded_n, silences_n, work;
};

/* The search for an example that belongs to the team and is forwarded. */
struct search {
    const struct probed_team *team;
    struct str listed_site; /* The hub's site that the team owns, or "" if it can own the hub. */
    struct labels example;
    bool is_found;
    bool is_uncertain; /* Alerts with other labels than the examples may be forwarded. */
};

/* ---- examples ---- */

static struct labels with_site(const struct survey *v, struct labels l, struct arena *a)
{
    struct str listed = hub_sites_of_alert(&v->config->federation->reports_for, l);

    return labels_with(a, l, STR("site"), listed.n > 0 ? listed : v->config->federation->site);
}

static bool is_owner(struct survey *v, const struct probed_team *team, struct labels l)
{
    l = with_site(v, l, v->scratch);
    v->work += EXAMPLE_WORK;
    if (!matchers_match(&team->owns, l))
        return false;
    for (const struct probed_team *other = v->teams; other < team; other++, v->work++) {
        if (matchers_match(&other->owns, l))
            return false;
    }
    return true;
}

static bool reaches(struct survey *v, const struct probed_team *team, struct labels l)
{
    return is_owner(v, team, l) && edge_forwards(v->e, l);
}

static bool allows(const struct matchers *all, struct str name, struct str value)
{
    const struct label pair = {name, value};

    for (size_t i = 0; i < all->n; i++) {
        if (str_eq(all->v[i].name, name) &&
            !matcher_matches(&all->v[i], (struct labels){&pair, value.n > 0}))
            return false;
    }
    return true;
}

/* Returns whether `m` certainly matches none of the team's alerts. */
static bool excludes(const struct matcher *m, const struct matchers *owns, struct arena *a)
{
    struct matcher_forms forms = matcher_forms(a, m);

    VEC_EACH (owns, const struct matcher, own) {
        struct matcher_forms own_forms = matcher_forms(a, own);

        if (str_eq(own->name, m->name) && matcher_contradicts(m, &forms, own, &own_forms))
            return true;
    }
    return false;
}

/* Changes the labels so that they satisfy `all`, using only values that the team can own. */
static bool satisfy(struct search *s, const struct matchers *all, struct labels *l, struct arena *a)
{
    VEC_EACH (all, const struct matcher, m) {
        struct matcher_forms forms = matcher_forms(a, m);

        for (size_t i = 0; i <= forms.n && !matcher_matches(m, *l); i++) {
            struct str value = i < forms.n ? forms.v[i].text : STR("?");

            if (allows(all, m->name, value) && allows(&s->team->owns, m->name, value))
                *l = labels_with(a, *l, m->name, value);
        }
        if (!matcher_matches(m, *l) && excludes(m, &s->team->owns, a))
            return false;
    }
    s->is_uncertain |= !matchers_match(all, *l);
    return matchers_match(all, *l);
}

static void try_example(struct survey *v, struct search *s, struct labels l)
{
    if (!s->is_found && reaches(v, s->team, l)) {
        s->example = l;
        s->is_found = true;
    }
}

static bool names_team(const struct route *r, const struct matchers *owns)
{
    for (; r != NULL; r = r->parent) {
        VEC_EACH (&r->matchers, const struct matcher, m) {
            if (!allows(owns, m->name, STR_EMPTY) && !matcher_matches(m, (struct labels){0}))
                return true;
        }
    }
    return false;
}

static bool has_team_route(struct survey *v, const struct search *s, struct labels l)
{
    struct route_list routes = route_match(v->config->am->root, l, v->scratch);

    return is_owner(v, s->team, l) && names_team(routes.v[routes.n - 1], &s->team->owns);
}

/* Tries the labels that each route requires. A route that is not specific to the team proves
 * nothing, because the team's alerts may never have its labels. The recursion is at most
 * ROUTE_DEPTH_MAX deep. */
static void try_routes(struct survey *v, struct search *s, const struct route *r, struct labels l)
{
    v->work += EXAMPLE_WORK;
    if (!satisfy(s, &r->matchers, &l, v->scratch))
        return;
    if (forward_uses_route(v->config->federation, r)) {
        if (names_team(r, &s->team->owns))
            try_example(v, s, l);
        else
            s->is_uncertain |= reaches(v, s->team, l);
    } else if (r->receiver->n == 0 && !has_team_route(v, s, s->example) &&
               has_team_route(v, s, l)) {
        s->example = l; /* This receiver may be missing from forward.receivers. */
    }
    for (size_t i = 0; i < r->children_n && !s->is_found && v->work < WORK_MAX; i++)
        try_routes(v, s, r->children[i], l);
}

/* Alarms and the events of senders are forwarded without the routes. */
static bool bypasses_routes(struct labels l)
{
    return str_starts(labels_get(l, STR("alertname")), STR(ROUTE_ALARM_PREFIX)) ||
           labels_get(l, STR("dedup_key")).n > 0;
}

/* Keeps only the labels of a real alert that its path needs, so that a silence for that one alert
 * does not count as a silence for the team. */
static void try_alert(struct survey *v, struct search *s, struct labels alert)
{
    struct labels l = alert;

    if (s->is_found || alert.n == 0 || !reaches(v, s->team, alert))
        return;
    s->is_uncertain = true;
    if (bypasses_routes(alert))
        return;
    LABELS_EACH (&alert, it) {
        struct labels fewer = labels_with(v->scratch, l, it->name, STR_EMPTY);

        l = reaches(v, s->team, fewer) ? fewer : l;
    }
    try_example(v, s, l);
}

/* Returns a real alert of the team that should page but is not forwarded, or no labels. */
static struct labels try_alerts(struct survey *v, struct search *s)
{
    struct str severity = labels_get(v->typical, STR("severity"));
    struct labels dropped = {0};

    for (size_t i = 0; i < v->alerts_n && !s->is_found; i++, v->work++) {
        struct labels l = v->alerts[i];

        if (!matchers_match(&s->team->owns, l) || !is_owner(v, s->team, l))
            continue;
        try_alert(v, s, l);
        if (str_eq(labels_get(l, STR("severity")), severity) && !edge_forwards(v->e, l))
            dropped = l;
    }
    return dropped;
}

static bool has_own_sender(struct survey *v, const struct probed_team *team)
{
    VEC_EACH (&v->config->watch.senders, const struct sender_config, it) {
        if (is_owner(v, team, labels_with(v->scratch, it->labels, STR("sender"), it->name)))
            return true;
    }
    VEC_EACH (&v->config->watch.heartbeats, const struct monitor_rule, it) {
        if (is_owner(v, team, monitor_job_labels(it, it->name, STR(MONITOR_ALERTNAME), v->scratch)))
            return true;
    }
    return false;
}

/* Returns the labels of a typical page, without those that assign it to another team. */
static struct labels typical_for(struct survey *v, struct search *s)
{
    struct labels l = labels_of_any_alert((struct labels){0}, v->scratch);

    if (s->listed_site.n > 0) {
        l = labels_with(v->scratch, l, v->config->federation->reports_for.label, s->listed_site);
        l = with_site(v, l, v->scratch);
    }
    (void)satisfy(s, &s->team->owns, &l, v->scratch);
    LABELS_EACH (&v->typical, it) {
        struct labels more = labels_with(v->scratch, l, it->name, it->value);

        l = is_owner(v, s->team, more) ? more : l;
    }
    s->is_uncertain |= !is_owner(v, s->team, l);
    return l;
}

/* Returns whether the alert would be forwarded if another team owned it. */
static bool pages_other_team(struct survey *v, const struct probed_team *team, struct labels alert)
{
    struct str severity = labels_get(alert, STR("severity"));

    if (str_eq(severity, labels_get(v->typical, STR("severity"))))
        return true;
    VEC_EACH (&team->owns, const struct matcher, m)
        alert = labels_with(v->scratch, alert, m->name, STR_EMPTY);
    for (size_t i = 0; i < v->teams_n && v->work < WORK_MAX; i++) {
        struct search other = {.team = &v->teams[i]};
        struct labels l = alert;

        (void)satisfy(&other, &other.team->owns, &l, v->scratch);
        l = labels_with(v->scratch, l, STR("severity"), severity);
        if (other.team == team || !reaches(v, other.team, l))
            continue;
        /* A route that accepts every severity does not show that an unusual one should page. */
        if (STR_IS_ONE_OF(severity, "critical", "page") ||
            !edge_forwards(v->e, labels_with(v->scratch, l, STR("severity"), STR("?"))))
            return true;
    }
    return false;
}

/* Returns whether the alert is dropped even with the labels of the forwarded example, which means
 * that another of its labels excludes it on purpose, such as env="staging". */
static bool is_excluded(struct survey *v, const struct search *s, struct labels alert)
{
    LABELS_EACH (&s->example, it) {
        if (!str_eq_c(it->name, "alertname"))
            alert = labels_with(v->scratch, alert, it->name, it->value);
    }
    return !edge_forwards(v->e, alert);
}

/* The forwarded example may have labels that no real alert has, so the team's real alerts take
 * precedence. Replaces the example if the result is PATH_DROPPED. */
static enum path_state check_example(struct survey *v, struct search *s)
{
    struct str required = labels_get(s->example, STR("severity")), tried = STR_EMPTY;
    enum path_state state = PATH_FORWARDED;

    if (s->team->owns.n == 0) /* The root team also owns alerts such as Watchdog. */
        return state;
    for (size_t i = 0; i < v->unforwarded_n; i++, v->work++) {
        struct labels l = v->unforwarded[i];
        struct str severity = labels_get(l, STR("severity"));

        if (v->work >= WORK_MAX)
            return PATH_UNKNOWN;
        if (!matchers_match(&s->team->owns, l) || !is_owner(v, s->team, l) || is_excluded(v, s, l))
            continue;
        state = PATH_UNKNOWN;
        /* If the route also requires another label, such as env="prod", that may be intended. */
        if (str_eq(severity, tried) ||
            !edge_forwards(v->e, labels_with(v->scratch, l, STR("severity"), required)))
            continue;
        tried = severity;
        if (pages_other_team(v, s->team, l)) {
            s->example = l;
            s->is_found = false;
            return PATH_DROPPED;
        }
    }
    return state;
}

static enum path_state find_example(struct survey *v, struct search *s)
{
    const struct federation_config *f = v->config->federation;
    struct labels typical = typical_for(v, s), selected = typical, seen = s->team->seen, dropped;
    bool has_stopped = seen.n > 0 && !edge_forwards(v->e, seen);

    s->example = typical;
    try_example(v, s, typical);
    if (!s->is_found && f->forward_receivers.n > 0)
        try_routes(v, s, v->config->am->root, typical);
    try_alert(v, s, seen);
    dropped = try_alerts(v, s);
    if (s->is_found) {
        enum path_state state = check_example(v, s);

        /* The routes may exclude the previously forwarded alert on purpose. */
        return state == PATH_FORWARDED && has_stopped ? PATH_UNKNOWN : state;
    }
    if (v->work >= WORK_MAX)
        return PATH_UNKNOWN;
    if (has_stopped || dropped.n > 0) {
        s->example = has_stopped ? seen : dropped;
        return PATH_DROPPED;
    }
    if (satisfy(s, &f->forward, &selected, v->scratch) && reaches(v, s->team, selected))
        return PATH_UNKNOWN;
    return s->is_uncertain || has_own_sender(v, s->team) ? PATH_UNKNOWN : PATH_NO_ROUTE;
}

/* ---- suppressions ---- */

static bool are_muted(struct survey *v, struct route_list routes, int64_t after_ms)
{
    for (size_t i = 0; i < routes.n; i++, v->work++) {
        if (!interval_mutes(&routes.v[i]->intervals, v->now.wall_ms + after_ms,
                            edge_options(v->e)->zones, NULL, NULL))
            return false;
    }
    return true;
}

static void check_intervals(struct survey *v, struct route_list routes, struct team_path *p)
{
    int64_t muted_ms = 0;

    while (muted_ms <= LONG_SILENCE_MS && are_muted(v, routes, muted_ms))
        muted_ms += INTERVAL_STEP_MS;
    if (muted_ms > LONG_SILENCE_MS) {
        p->cause = STR("time intervals for more than 7 days");
        p->action = arena_fmt(v->scratch,
                              "Correct the time intervals of the route at line %d of the site's "
                              "alertmanager.yml.",
                              routes.v[0]->line);
    } else if (muted_ms > 0) {
        p->cause = STR("time intervals");
    }
}

/* Real alerts have more labels than the example, so a rule that needs those proves nothing. */
static bool has_labels_of(const struct inhibit_rule *rule, struct labels l)
{
    for (size_t i = 0; i < rule->equal_n; i++) {
        if (labels_get(l, rule->equal[i]).n == 0)
            return false;
    }
    VEC_EACH (&rule->target, const struct matcher, m) {
        if (labels_get(l, m->name).n == 0)
            return false;
    }
    return true;
}

static void check_inhibition(const struct survey *v, struct team_path *p)
{
    const struct alert *source;
    struct inhibit_result r;

    if (p->action.n > 0 || !inhibit_decide(edge_inhibit(v->e), p->labels, &r) ||
        !has_labels_of(&v->config->am->inhibit.v[r.rule], p->labels))
        return;
    p->cause = STR("an inhibition rule");
    source = alerts_find(edge_alerts(v->e), r.source_fp);
    if (source != NULL && v->now.wall_ms - source->starts_wall_ms > MAINTENANCE_WINDOW_MS)
        p->action = arena_fmt(
            v->scratch,
            "Resolve the alert " STR_FMT ", which has fired for over 12 hours, or "
            "correct the rule at line %d of the site's alertmanager.yml.",
            STR_ARG(alert_label(source, STR("alertname"))), v->config->am->inhibit.lines[r.rule]);
}

static void check_silences(struct survey *v, const struct matchers *owns, struct team_path *p)
{
    struct labels fixed = team_path_fixed_labels(p->labels, owns, v->scratch);

    for (size_t i = 0; i < v->silences_n; i++, v->work++) {
        const struct silence *s = v->silences[i];

        if (!silence_is_copy_id(s->id) && silence_matches_scope(s, fixed, owns))
            team_path_set_silence(p, s, probe_expire_command(v->e, s, v->scratch), v->now,
                                  v->scratch);
    }
}

/* ---- the report ---- */

/* Returns false if the team can own no alert of this edge. */
static bool choose_site(struct survey *v, struct search *s)
{
    const struct federation_config *f = v->config->federation;

    if (allows(&s->team->owns, STR("site"), f->site))
        return true;
    for (size_t i = 0; i < f->reports_for.sites_n && s->listed_site.n == 0; i++, v->work++) {
        if (allows(&s->team->owns, STR("site"), f->reports_for.sites[i]))
            s->listed_site = f->reports_for.sites[i];
    }
    return s->listed_site.n > 0;
}

static struct team_path follow(struct survey *v, const struct probed_team *team)
{
    const struct federation_config *f = v->config->federation;
    struct team_path p = {.team = team->name, .state = PATH_ELSEWHERE};
    struct search s = {.team = team};
    struct route_list routes;

    if (!choose_site(v, &s))
        return p;
    p.state = find_example(v, &s);
    p.labels = s.example;
    routes = forward_routes(f, v->config->am->root, p.labels, v->scratch);
    if (routes.n == 0)
        routes = route_match(v->config->am->root, p.labels, v->scratch);
    if (f->forward_receivers.n > 0 && s.is_found == forward_uses_route(f, routes.v[0]) &&
        s.is_found == (p.state == PATH_FORWARDED))
        p.receiver = routes.v[routes.n - 1]->receiver->name;
    if (s.is_found) {
        check_intervals(v, routes, &p);
        check_inhibition(v, &p);
        check_silences(v, &team->owns, &p);
    }
    return p;
}

static bool read_team(const struct json_view *o, struct arena *a, struct probed_team *ret)
{
    const struct json_view *owns = json_view_find(o, STR("owns"));
    const struct json_view *seen = json_view_find(o, STR("seen"));

    ret->name = json_view_text(o, "name");
    if (!json_view_is(seen, JSON_OBJECT) || !labels_read_view(seen, a, &ret->seen))
        return false;
    JSON_VIEW_EACH (owns, it) {
        unsigned op = 0;
        struct matcher m;
        struct err err;

        if (JSON_GET(it, NULL, INTO("op", &op)) < 0 || op > MATCH_NRE ||
            matcher_make(op, json_view_text(it, "name"), json_view_text(it, "value"), a, &m, &err) <
                0) {
            matchers_clear(&ret->owns);
            return false;
        }
        matchers_add(&ret->owns, m, a);
    }
    return true;
}

static void find_unforwarded(struct survey *v)
{
    v->unforwarded = ARENA_ARRAY(v->a, struct labels, PATH_ALERTS_MAX);
    for (size_t i = 0; i < v->alerts_n; i++) {
        struct labels l = v->alerts[i];

        if (STR_IS_ONE_OF(labels_get(l, STR("severity")), "warning", "warn", "info", "none"))
            continue;
        if (!bypasses_routes(l) && !edge_forwards(v->e, l))
            v->unforwarded[v->unforwarded_n++] = l;
    }
}

static void read_inputs(struct survey *v, const struct json_view *teams)
{
    struct alert *alert;
    size_t place = 0;

    v->teams = ARENA_ARRAY(v->a, struct probed_team, PATH_TEAMS_MAX);
    JSON_VIEW_EACH (teams, it) {
        if (v->teams_n == PATH_TEAMS_MAX || !read_team(it, v->a, &v->teams[v->teams_n]))
            break;
        v->teams_n++;
    }
    v->alerts = ARENA_ARRAY(v->a, struct labels, PATH_ALERTS_MAX);
    while (v->alerts_n < PATH_ALERTS_MAX && alerts_next(edge_alerts(v->e), &place, &alert, 1) > 0)
        v->alerts[v->alerts_n++] = with_site(v, alert_labels(alert, v->a), v->a);
    find_unforwarded(v);
    v->typical = labels_of_any_alert(probe_labels(v->e, v->a), v->a);
    v->silences_n = silence_set_query(edge_silence_set(v->e),
                                      &(struct silence_query){.states = BIT(SILENCE_ACTIVE)},
                                      v->now, v->a, &v->silences);
}

void probe_write_paths(struct edge *e, struct str request, struct now now, struct json_writer *w)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct survey v = {.e = e, .config = edge_config(e), .now = now, .a = a, .scratch = scratch};
    const struct json_view *o = NULL;
    size_t end = w->out->n + PATHS_BYTES_MAX;

    if (json_view_parse_object(request, a, &o, NULL) < 0)
        return;
    read_inputs(&v, json_view_find(o, STR("probe_teams")));
    json_put_str(w, "severity", labels_get(v.typical, STR("severity")));
    json_key_array(w, "paths");
    for (size_t i = 0; i < v.teams_n && v.work < WORK_MAX && w->out->n < end; i++) {
        struct team_path p = follow(&v, &v.teams[i]);

        team_path_write(w, &p);
        arena_reset(scratch);
    }
    json_close_array(w);
    for (size_t i = 0; i < v.teams_n; i++)
        matchers_clear(&v.teams[i].owns);
}
