/* Checks that a firing, unacknowledged alert is paged immediately and again after each step's
 * delay, even while one tier is unreachable. */
#include "tests/sim/checks/check.h"

#define DELAY_MAX_MS (5 * MS_PER_MIN) /* Longest step delay in the policies of ../config.c. */
#define BOUND_MS (45 * MS_PER_S)      /* Allows for the lease, a heartbeat and a round trip. */
#define RESEND_MS MS_PER_MIN          /* Interval at which Prometheus resends firing alerts. */

/* If all edges of the site are down at time t, returns when the first of them starts again.
 * Otherwise returns 0. */
static int64_t all_edges_down_until(const struct sim *s, int site, int64_t t)
{
    int64_t next = s->h.end_at;

    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (!s->nodes[l->node].edge || l->node / s->edges_n != site)
            continue;
        if (l->from <= t && (l->to < 0 || l->to > t))
            return 0;
        if (l->from > t)
            next = min_i64(next, l->from);
    }
    return next;
}

/* Extends the deadline to t + BOUND_MS if a node or link changed at a time t between `due` and the
 * deadline. */
static void extend_deadline(int64_t *deadline, int64_t due, int64_t t, bool *moved)
{
    if (t < due || t > *deadline || t + BOUND_MS <= *deadline)
        return;
    *deadline = t + BOUND_MS;
    *moved = true;
}

static int64_t deadline_of(const struct sim *s, int site, int64_t due)
{
    int64_t deadline = due + BOUND_MS;
    bool moved = true;

    while (moved) {
        int64_t up = all_edges_down_until(s, site, deadline);

        moved = false;
        VEC_EACH (&s->h.faults, const struct h_fault, f) {
            if (f->kind != MARK_FAULT_CUT_SITE || f->other != site)
                continue;
            extend_deadline(&deadline, due, f->from, &moved);
            extend_deadline(&deadline, due, f->to, &moved);
        }
        VEC_EACH (&s->h.lives, const struct h_life, l) {
            if (!check_concerns(s, l->node, site))
                continue;
            extend_deadline(&deadline, due, l->from, &moved);
            extend_deadline(&deadline, due, l->to, &moved);
        }
        if (up > deadline) {
            deadline = up + BOUND_MS;
            moved = true;
        }
    }
    return deadline;
}

/* Returns the deadline, extended for wrong clocks. An edge with a wrong clock may treat a firing
 * alert as resolved until Prometheus has resent it twice. A node that restarts with a wrong clock
 * does not know how long ago the last step was, so it may wait one more step delay. */
static int64_t deadline_with_clock_skew(const struct sim *s, int site, int64_t from, int64_t due)
{
    int64_t deadline = deadline_of(s, site, due), off;

    if (check_site_fault(s, site, from, deadline, BIT(MARK_FAULT_WALL)))
        deadline = deadline_of(s, site, due + 2 * RESEND_MS);
    while ((off = check_skewed_restart_at(s, site, from, deadline)) > 0 &&
           off + RESEND_MS + DELAY_MAX_MS > due) {
        due = off + RESEND_MS + DELAY_MAX_MS;
        deadline = deadline_of(s, site, due);
    }
    return deadline;
}

/* Returns when a user first requested an acknowledgement for the episode without getting an error,
 * or `to` if none did. The user may have responded to a page for an earlier episode, because the
 * incident keeps its ID. */
static int64_t acked_at(const struct sim *s, const struct sim_alert *a, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page || p->got_at < from || p->got_at >= to || !check_reports_firing(p, a))
            continue;
        VEC_EACH (&s->h.user_actions, const struct h_action, act) {
            if ((act->status == 200 || act->status == 202 || act->status == 0) &&
                act->asked_at >= p->got_at && act->incident == p->incident)
                to = min_i64(to, act->asked_at);
        }
    }
    return to;
}

/* Returns when the edges receive a new firing. If all edges of the site are down, they receive it
 * when Prometheus resends it after the first edge has started. */
static int64_t first_received_at(const struct sim *s, const struct h_transition *t, int site)
{
    int64_t up = all_edges_down_until(s, site, t->t);

    /* The same applies if the last edge crashes before it has stored the alert and responded. */
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (up == 0 && l->lost && l->verdict == LEDGER_ACCEPTED &&
            l->fp == s->alerts.v[t->alert].fp && l->t == t->received_at[l->node % s->edges_n])
            up = all_edges_down_until(s, site, check_stopped_at(s, l->node, l->life));
    }
    return up > 0 ? up + RESEND_MS : t->t;
}

/* Returns whether an edge sees this firing as a continuation of the previous one, so that no new
 * page is due. An edge whose clock is behind reads a resolve as an end time in the future, as
 * Alertmanager does, and the alert may fire again before that time. */
static bool continues_last_firing(const struct sim *s, size_t transition, int site)
{
    const struct h_transition *t = &s->h.transitions.v[transition], *resolve = NULL;

    for (size_t i = transition; i-- > 0 && resolve == NULL;) {
        if (s->h.transitions.v[i].alert == t->alert)
            resolve = &s->h.transitions.v[i];
    }
    if (resolve == NULL || resolve->firing ||
        !check_site_fault(s, site, resolve->t, t->t, BIT(MARK_FAULT_WALL)))
        return false;
    for (int edge = 0; edge < s->edges_n; edge++) {
        if (resolve->received_at[edge] != 0 && resolve->known_at[edge] == 0)
            return true;
    }
    return false;
}

static void check_episode(struct sim *s, size_t transition)
{
    const struct h_transition *t = &s->h.transitions.v[transition];
    const struct sim_alert *a = &s->alerts.v[t->alert];
    int64_t until = acked_at(s, a, t->t, check_episode_end(s, transition)),
            due = first_received_at(s, t, a->site);
    const struct h_page *last = NULL;

    if (continues_last_firing(s, transition, a->site))
        return;
    for (size_t i = 0; i <= s->h.pages.n; i++) {
        const struct h_page *p = i < s->h.pages.n ? &s->h.pages.v[i] : NULL;
        int64_t at = p != NULL ? p->got_at : INT64_MAX, deadline;

        if (p != NULL && (!p->page || !p->accepted || at < t->t || !check_reports_firing(p, a)))
            continue;
        deadline = deadline_with_clock_skew(s, a->site, last != NULL ? last->got_at : t->t, due);
        if (until <= deadline)
            return;
        if (at > deadline) {
            history_violation(
                s, deadline, "late", "%s fires since %.1f s; paged last by %s at %.1f s, and %s",
                a->aid, (double)t->t / 1000, last != NULL ? s->nodes[last->node].id : "nobody",
                last != NULL ? (double)last->got_at / 1000 : 0,
                p != NULL ? "later" : "never again");
            return;
        }
        last = p;
        due = max_i64(due, at + config_delay_ms(s, p));
    }
}

void check_page_delay(struct sim *s)
{
    for (size_t i = 0; i < s->h.transitions.n; i++) {
        if (s->h.transitions.v[i].firing)
            check_episode(s, i);
    }
}
