/* Checks I7: after recovery, every node lists exactly the firing alerts. An incident resolves only
 * after its site has reported the resolve, and a resolved incident is not paged. */
#include "tests/sim/checks/check.h"

#include <stdio.h>

#define SLACK_MS (10 * MS_PER_S)
#define ANTI_ENTROPY_MS (130 * MS_PER_S) /* Time for two anti-entropy digests. */

static bool shows(const struct sim *s, int node, const char *aid)
{
    VEC_EACH (&s->h.views, const struct h_view, v) {
        if (v->node == node && strcmp(v->aid, aid) == 0)
            return true;
    }
    return false;
}

static void check_listed_alerts(struct sim *s, int node)
{
    const struct sim_node *n = &s->nodes[node];

    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        bool shown = shows(s, node, a->aid), wanted = a->firing;

        if (strcmp(a->severity, "warning") == 0 ||
            (n->edge && strcmp(s->site_names[a->site], n->site) != 0))
            continue;
        if (shown != wanted)
            history_violation(s, s->now, "I7", "%s %s %s at rest", n->id,
                              shown ? "shows the zombie" : "does not show", a->aid);
    }
}

/* ---- Resolves must come from the site ---- */

/* The latest state of an alert at one edge or global node. */
struct alert_state {
    struct {
        uint64_t fp;
        int64_t node;
    } key;
    /* When an edge accepted the resolve and the firing, or -1 if none has. */
    int64_t resolved_at, fired_at;
    int64_t unsuppressed_at; /* When an edge accepted the last unsuppressed row of a firing. */
    int64_t applied_at;      /* When the global node last applied a row for the alert. */
    /* The process that applied that row but ended without storing it, or 0. */
    unsigned lost_by_life;
    /* The incident and site to which the global node assigned the alert. */
    const char *incident, *site;
    UT_hash_handle hh;
};

/* The time at which an edge accepted a row. */
struct accepted {
    struct {
        const char *stream;
        uint64_t epoch, seq;
    } key;
    int64_t t;
    UT_hash_handle hh;
};

struct tables {
    struct alert_state *edges, *globals;
    struct accepted *rows;
};

static struct alert_state *alert_state_of(struct alert_state **table, uint64_t fp, int node)
{
    struct alert_state probe = {.key = {.fp = fp, .node = node}}, *w;

    HASH_FIND(hh, *table, &probe.key, sizeof(probe.key), w);
    if (w == NULL) {
        w = xcalloc(1, sizeof(*w));
        w->key = probe.key;
        w->incident = w->site = "";
        w->resolved_at = w->fired_at = -1;
        HASH_ADD(hh, *table, key, sizeof(w->key), w);
    }
    return w;
}

static bool is_resolve(const char *reason)
{
    return strcmp(reason, "explicit") == 0 || strcmp(reason, "timeout") == 0 ||
           strcmp(reason, "anti_entropy") == 0;
}

static struct accepted *row_of(struct tables *w, const struct h_ledger *l)
{
    struct accepted probe = {.key = {.stream = l->stream, .epoch = l->epoch, .seq = l->seq}}, *a;

    HASH_FIND(hh, w->rows, &probe.key, sizeof(probe.key), a);
    if (a == NULL) {
        a = xcalloc(1, sizeof(*a));
        a->key = probe.key;
        a->t = l->t;
        HASH_ADD(hh, w->rows, key, sizeof(a->key), a);
    }
    return a;
}

static void apply_ledger_row(struct tables *w, const struct h_ledger *l)
{
    struct alert_state *m;

    if (l->verdict == LEDGER_ACCEPTED) {
        row_of(w, l)->t = l->t;
        if (is_resolve(l->cause))
            alert_state_of(&w->edges, l->fp, l->node)->resolved_at = l->t;
    }
    if (l->verdict == LEDGER_APPLIED && strncmp(l->stream, "aaaaaaaa", 8) != 0) {
        m = alert_state_of(&w->globals, l->fp, l->node);
        m->incident = l->incident;
        m->site = l->site;
        m->applied_at = l->t;
        m->lost_by_life = l->lost ? l->life : 0;
        /* A change of the suppression does not show that the sender has posted the alert again. */
        if (!is_resolve(l->reason) && (m->fired_at < 0 || strstr(l->cause, "suppressed") == NULL) &&
            row_of(w, l)->t > m->fired_at)
            m->fired_at = row_of(w, l)->t;
        if (!is_resolve(l->reason) && l->what[0] == '\0') /* `what` names the suppression. */
            m->unsuppressed_at = max_i64(m->unsuppressed_at, row_of(w, l)->t);
    }
}

/* Returns whether an edge of the site resolved the alert after the last firing that the global node
 * knows of. An edge that lost its database also counts, because it does not remember which alerts
 * it reported as firing. */
static bool site_resolved(struct sim *s, struct tables *w, const struct alert_state *m)
{
    for (int i = 0; i < s->nodes_n; i++) {
        const struct sim_node *n = &s->nodes[i];

        if (!n->edge || strcmp(n->site, m->site) != 0)
            continue;
        const struct alert_state *at_edge = alert_state_of(&w->edges, m->key.fp, i);

        if (n->store_life > 1 || at_edge->resolved_at >= m->fired_at)
            return true;
        /* M9: a later firing that has always been suppressed does not keep the incident open. */
        if (at_edge->resolved_at >= m->unsuppressed_at)
            return true;
    }
    return false;
}

/* Returns whether a user has resolved this firing at a node where its incident has another ID. That
 * happens if one node received the alert within the reopen window and another one after it. */
static bool resolved_under_other_id(const struct sim *s, struct tables *w,
                                    const struct alert_state *m, int64_t t)
{
    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        if (strcmp(a->verb, "resolve") == 0 && a->status == 200 && a->t >= m->fired_at &&
            a->t <= t && alert_state_of(&w->globals, m->key.fp, a->node)->incident == a->incident)
            return true;
    }
    return false;
}

/* M1: a forced resolve outlasts a short gap. A node that receives the gap late may open a new
 * incident, until another node shows that the same firing belongs to the resolved one (M7). */
static bool stays_resolved_elsewhere(const struct sim *s, struct tables *w,
                                     const struct alert_state *m, int64_t t)
{
    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        if (strcmp(a->verb, "resolve") != 0 || a->status != 200 || a->t > t)
            continue;
        for (int node = 0; node < s->nodes_n; node++) {
            const struct alert_state *other = alert_state_of(&w->globals, m->key.fp, node);

            if (other->incident == a->incident && other->fired_at >= m->fired_at)
                return true;
        }
    }
    return false;
}

static void check_resolve(struct sim *s, struct tables *w, const struct h_ledger *l)
{
    for (const struct alert_state *m = w->globals; m != NULL; m = m->hh.next) {
        if (m->key.node != l->node || m->incident != l->incident || m->fired_at < 0)
            continue;
        if (check_store_lost(s, (int)l->node, m->applied_at, l->t))
            continue; /* The node lost its database and has not received the alert again yet. */
        if (m->lost_by_life != 0 && m->lost_by_life != l->life)
            continue; /* The node never confirmed the row, so the edge is still sending it. */
        if (!site_resolved(s, w, m) && !resolved_under_other_id(s, w, m, l->t) &&
            !stays_resolved_elsewhere(s, w, m, l->t))
            history_violation(s, l->t, "I7",
                              "%s resolved incident %.8s, and no edge of %s has resolved fp %016lx",
                              s->nodes[l->node].id, l->incident, m->site, m->key.fp);
    }
}

static bool was_force_resolved(const struct sim *s, const char *incident)
{
    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        if (a->incident == incident && strcmp(a->verb, "resolve") == 0)
            return true;
    }
    /* An action is recorded with its response, which may be in transit when the run ends. */
    for (const struct sim_call *c = s->calls; c != NULL; c = c->hh.next) {
        if (strstr(c->path, incident) != NULL && strstr(c->path, "/resolve") != NULL)
            return true;
    }
    return false;
}

static void check_resolves(struct sim *s)
{
    struct tables w = {0};
    struct alert_state *m, *next_m;
    struct accepted *a, *next_a;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        apply_ledger_row(&w, l);
        if (l->verdict == LEDGER_INCIDENT && strcmp(l->cause, "resolved") == 0 &&
            !was_force_resolved(s, l->incident))
            check_resolve(s, &w, l);
    }
    HASH_ITER (hh, w.edges, m, next_m) {
        HASH_DEL(w.edges, m);
        free(m);
    }
    HASH_ITER (hh, w.globals, m, next_m) {
        HASH_DEL(w.globals, m);
        free(m);
    }
    HASH_ITER (hh, w.rows, a, next_a) {
        HASH_DEL(w.rows, a);
        free(a);
    }
}

/* ---- Pages for resolved incidents ---- */

static bool open_elsewhere(const struct inc *i, const struct h_page *p, const struct inc_event *end)
{
    bool open = false;

    VEC_EACH (&i->events, const struct inc_event, e) {
        if (e->node == p->node || e->t <= end->t || e->t > p->sent_at)
            continue;
        if (e->what == INC_REOPENED || e->what == INC_OPENED)
            open = true;
        if (e->what == INC_RESOLVED)
            open = false;
    }
    return open;
}

/* Returns whether the page reports an alert that Prometheus has fired since the resolve, and that
 * is still firing. */
static bool reports_new_firing(const struct sim *s, const struct h_page *p,
                               const struct inc_event *end)
{
    for (size_t i = 0; i < s->h.transitions.n; i++) {
        const struct h_transition *t = &s->h.transitions.v[i];

        if (t->firing && t->t > end->t && t->t <= p->sent_at &&
            check_reports_firing(p, &s->alerts.v[t->alert]) && p->sent_at < check_episode_end(s, i))
            return true;
    }
    return false;
}

/* Returns whether the page is allowed because the node's database lost the resolve. The node then
 * treats the alert as firing, and pages to be safe, until two digests from the edges, a minute
 * apart, have corrected it. If the incident has opened again meanwhile, only the other nodes record
 * that, and only if they saw it resolve. */
static bool lost_the_resolve(const struct sim *s, const struct inc *i, const struct h_page *p,
                             const struct inc_event *end)
{
    if (!end->forgotten)
        return false;
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == p->node && (l->regressed || l->wiped) && l->from > end->t)
            return p->sent_at >= l->from &&
                   (p->sent_at <= check_deadline(s, l->from, ANTI_ENTROPY_MS) ||
                    open_elsewhere(i, p, end) || reports_new_firing(s, p, end));
    }
    return false;
}

static void check_pages_after_resolve(struct sim *s)
{
    struct inc *table = inc_table(s);

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        const struct inc *i = p->page ? inc_find(table, p->incident) : NULL;
        const struct inc_event *end = NULL;

        if (i == NULL)
            continue;
        VEC_EACH (&i->events, const struct inc_event, e) {
            if (e->node != p->node || e->t > p->sent_at)
                continue;
            if (e->what == INC_RESOLVED)
                end = e;
            if (e->what == INC_REOPENED || e->what == INC_OPENED)
                end = NULL;
        }
        if (end != NULL && p->sent_at > end->t + SLACK_MS && !lost_the_resolve(s, i, p, end))
            history_violation(s, p->sent_at, "I7", "%s paged %.8s, which it resolved at %.1f s",
                              s->nodes[p->node].id, p->incident, (double)end->t / 1000);
    }
    inc_free(table);
}

void check_api_views(struct sim *s)
{
    if (!s->o.quiet) {
        for (int i = 0; i < s->nodes_n; i++)
            check_listed_alerts(s, i);
    }
    check_resolves(s);
    check_pages_after_resolve(s);
}
