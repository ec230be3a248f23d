/* A reference model that computes the expected outcome of each firing at each integration. It works
 * minute by minute from the routes, the muting rules and the alert transitions. It is deliberately
 * simple and shares no code with the edge. */
#include "tests/sim/workloads/verdicts.h"

#include <stdio.h>

#define ALERTS_MAX 16

/* The last notification that an integration accepted for a group. */
struct sent {
    bool any;
    bool fires[ALERTS_MAX], ended[ALERTS_MAX];
    /* The alert was notified as firing but then resolved while muted, so its next firing must be
     * notified again. */
    bool resolved_while_muted[ALERTS_MAX];
};

struct group {
    int route;
    char key[160];
    bool alive;
    int due; /* The minute of the next flush. */
    bool has[ALERTS_MAX];
    struct sent sent[V_HOOKS_MAX];
    /* Alerts whose notification has been retried since the last flush. */
    bool failing[V_HOOKS_MAX][ALERTS_MAX];
    struct group *next;
};

/* The latest firing of an alert. */
struct firing {
    /* Index of the transition that started it, or SIZE_MAX if the alert never fired. */
    size_t transition;
    bool on;
};

struct model {
    const struct sim *s;
    struct group *groups;
    struct firing alerts[ALERTS_MAX];
    struct v_expected *v;
    size_t n, cap;
};

static bool matches(const struct v_matcher *m, const struct sim_alert *a)
{
    const char *is = verdicts_label(a, m->label);
    bool first = strcmp(is, m->values[0]) == 0;

    switch (m->op) {
    case V_IS:
        return first;
    case V_IS_NOT:
        return !first;
    default:
        return first || strcmp(is, m->values[1]) == 0;
    }
}

/* Sets ret[k] for each route k in the subtree of route i that handles the alert, following the
 * Alertmanager documentation. Returns false if route i does not match. */
static bool route(const struct v_plan *p, int i, const struct sim_alert *a, bool *ret)
{
    bool below = false;

    for (size_t k = 0; k < p->routes[i].matchers_n; k++) {
        if (!matches(&p->routes[i].matchers[k], a))
            return false;
    }
    for (int k = i + 1; k < p->routes_n; k++) {
        if (p->routes[k].parent != i || !route(p, k, a, ret))
            continue;
        below = true;
        if (!p->routes[k].continues)
            break;
    }
    ret[i] = !below;
    return true;
}

/* ---- Expected outcomes ---- */

static struct v_expected *expected(struct model *m, size_t alert, int route_index, int hook)
{
    for (size_t i = m->n; i > 0; i--) {
        struct v_expected *e = &m->v[i - 1];

        if (e->transition == m->alerts[alert].transition && e->route == route_index &&
            e->hook == hook)
            return e;
    }
    return NULL;
}

static void set_outcome(struct model *m, const struct group *g, size_t alert, int hook,
                        enum v_verdict verdict)
{
    struct v_expected *e = expected(m, alert, g->route, hook);

    if (e != NULL && verdict > e->verdict)
        e->verdict = verdict;
}

/* ---- Alert transitions ---- */

static struct group *group_of(struct model *m, int route_index, const struct sim_alert *a)
{
    const struct v_route *r = &m->s->plan->routes[route_index];
    char key[sizeof(m->groups->key)] = "";
    struct group *g;

    for (int l = 0; l < V_LABELS; l++) {
        if ((r->by & BIT(l)) != 0)
            (void)snprintf(key + strlen(key), sizeof(key) - strlen(key), "%s,",
                           verdicts_label(a, (enum v_label)l));
    }
    for (g = m->groups; g != NULL; g = g->next) {
        if (g->route == route_index && strcmp(g->key, key) == 0)
            return g;
    }
    g = xcalloc(1, sizeof(*g));
    g->route = route_index;
    memcpy(g->key, key, sizeof(key));
    g->next = m->groups;
    m->groups = g;
    return g;
}

static void start_firing(struct model *m, size_t alert, size_t transition, int minute)
{
    const struct v_plan *p = m->s->plan;
    const struct sim_alert *a = &m->s->alerts.v[alert];
    bool to[V_ROUTES_MAX] = {false};

    (void)route(p, 0, a, to);
    for (int i = 0; i < p->routes_n; i++) {
        struct group *g = to[i] ? group_of(m, i, a) : NULL;

        for (int k = 0; g != NULL && k < (int)p->routes[i].hooks_n; k++) {
            struct v_expected *old = expected(m, alert, i, k);

            /* The previous firing started and resolved between two flushes. */
            if (old != NULL && old->verdict == V_NONE)
                old->verdict = V_ENDED;
        }
    }
    m->alerts[alert] = (struct firing){.transition = transition, .on = true};
    for (int i = 0; i < p->routes_n; i++) {
        struct group *g = to[i] ? group_of(m, i, a) : NULL;

        if (g == NULL)
            continue;
        for (int k = 0; k < (int)p->routes[i].hooks_n; k++)
            *VEC_PUSH(m) = (struct v_expected){.transition = transition, .route = i, .hook = k};
        if (!g->alive)
            g->due = minute;
        g->alive = g->has[alert] = true;
    }
}

/* ---- Flushes ---- */

static bool is_within(const struct v_window *w, int minute)
{
    return minute >= w->from && minute < w->to;
}

static bool is_muted(const struct model *m, const struct v_route *r, size_t alert, int minute)
{
    const struct v_plan *p = m->s->plan;
    const struct sim_alert *a = &m->s->alerts.v[alert];

    if ((r->mute > 0 && is_within(&p->windows[r->mute - 1], minute)) ||
        (r->active > 0 && !is_within(&p->windows[r->active - 1], minute)))
        return true;
    for (size_t i = 0; i < p->silences_n; i++) {
        if (is_within(&p->silences[i].when, minute) && matches(&p->silences[i].matcher, a))
            return true;
    }
    for (size_t i = 0; i < m->s->alerts.n; i++) {
        /* Apply the inhibition rule from verdicts_plan(). */
        const struct sim_alert *by = &m->s->alerts.v[i];

        if (m->alerts[i].on && strcmp(by->alertname, "Up") == 0 &&
            strcmp(a->severity, "warning") == 0 && strcmp(a->service, by->service) == 0)
            return true;
    }
    return false;
}

/* Returns whether the group's unmuted alerts have changed in a way that requires notifying the
 * integration. */
static bool needs_notification(const struct model *m, const struct group *g, const bool *muted,
                               int hook)
{
    const struct sent *x = &g->sent[hook];
    bool fires = false, fired = false, ended = false;

    for (size_t i = 0; i < m->s->alerts.n; i++) {
        fired |= x->fires[i];
        if (!g->has[i] || muted[i])
            continue;
        if (m->alerts[i].on && (!x->fires[i] || x->resolved_while_muted[i]))
            return true;
        fires |= m->alerts[i].on;
        ended |= !m->alerts[i].on && !x->ended[i];
    }
    return x->any && (fires ? ended && m->s->plan->routes[g->route].send_resolved : fired);
}

/* Sets the outcome of a resolved alert that has none yet, because it was not firing at any
 * flush. */
static void set_resolved_outcome(struct model *m, const struct group *g, size_t alert, int hook)
{
    const struct v_expected *e = expected(m, alert, g->route, hook);

    if (e != NULL && e->verdict == V_NONE)
        set_outcome(m, g, alert, hook, g->sent[hook].fires[alert] ? V_KNOWN : V_ENDED);
}

/* Models one notification to an integration. Returns false if it failed and must be retried. */
static bool notify(struct model *m, struct group *g, const bool *muted, int hook)
{
    const struct v_route *r = &m->s->plan->routes[g->route];
    struct sent *x = &g->sent[hook];
    bool needed = needs_notification(m, g, muted, hook), fires = false, accepted;

    for (size_t i = 0; i < m->s->alerts.n; i++)
        fires |= g->has[i] && !muted[i] && m->alerts[i].on;
    accepted = strcmp(r->hosts[hook], "well") == 0 || (!fires && !r->send_resolved);
    for (size_t i = 0; i < m->s->alerts.n; i++) {
        if (!g->has[i] || muted[i])
            continue;
        if (!m->alerts[i].on)
            set_resolved_outcome(m, g, i, hook);
        else if (!needed)
            set_outcome(m, g, i, hook, V_KNOWN);
        else if (accepted)
            set_outcome(m, g, i, hook, V_NOTIFIED);
        else if (strcmp(r->hosts[hook], "fails") == 0)
            g->failing[hook][i] = true;
        else
            set_outcome(m, g, i, hook, V_FAILED);
    }
    if (!needed || !accepted)
        return !needed;
    *x = (struct sent){.any = true};
    for (size_t i = 0; i < m->s->alerts.n; i++) {
        x->fires[i] = g->has[i] && !muted[i] && m->alerts[i].on;
        x->ended[i] = g->has[i] && !muted[i] && !m->alerts[i].on;
    }
    return true;
}

static void flush(struct model *m, struct group *g, int minute)
{
    const struct v_route *r = &m->s->plan->routes[g->route];
    bool muted[ALERTS_MAX] = {false}, left = false, done = true;

    for (size_t i = 0; i < m->s->alerts.n; i++) {
        muted[i] = g->has[i] && is_muted(m, r, i, minute);
        left |= g->has[i] && !muted[i];
        for (int k = 0; k < (int)r->hooks_n; k++) {
            if (g->failing[k][i]) /* The retries end at this flush. */
                set_outcome(m, g, i, k, V_FAILED);
            g->failing[k][i] = false;
            if (muted[i]) /* Any other outcome takes precedence over V_MUTED. */
                set_outcome(m, g, i, k, V_MUTED);
            if (muted[i] && !m->alerts[i].on)
                g->sent[k].resolved_while_muted[i] = true;
        }
    }
    for (int k = 0; left && k < (int)r->hooks_n; k++)
        done &= notify(m, g, muted, k);
    g->due = minute + r->interval_min;
    g->alive = false;
    for (size_t i = 0; i < m->s->alerts.n; i++) {
        g->has[i] &= m->alerts[i].on || !done;
        g->alive |= g->has[i];
    }
}

struct v_expected *verdicts_expect(const struct sim *s, size_t *ret_n)
{
    struct model m = {.s = s};
    struct group *g;
    size_t at = 0;

    for (size_t i = 0; i < ALERTS_MAX; i++)
        m.alerts[i].transition = SIZE_MAX;
    for (int minute = 0; minute < V_MINUTES; minute++) {
        for (; at < s->h.transitions.n && s->h.transitions.v[at].t < (minute + 1) * MS_PER_MIN;
             at++) {
            const struct h_transition *t = &s->h.transitions.v[at];

            if (t->firing)
                start_firing(&m, t->alert, at, minute);
            else
                m.alerts[t->alert].on = false;
        }
        for (g = m.groups; g != NULL; g = g->next) {
            if (g->alive && g->due == minute)
                flush(&m, g, minute);
        }
    }
    while ((g = m.groups) != NULL) {
        m.groups = g->next;
        free(g);
    }
    *ret_n = m.n;
    return m.v;
}
