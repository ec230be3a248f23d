/* Checks that a site's receiver is notified of each alert by one of the site's edges. The
 * notification must be prompt while at least one edge is healthy, regardless of the other edges and
 * the links between them, and it must arrive eventually in any case. Duplicate notifications are
 * allowed only around the time of a fault. */
#include "tests/sim/checks/check.h"

#include <stdio.h>
#include <stdlib.h>

/* Deadlines for a firing and a resolved notification, counted from when an edge receives the alert.
 * They allow for group_interval, the wait for two peers and a margin. If a notification was already
 * in progress when the alert changed, the change waits for the next flush. */
#define FIRING_DEADLINE_MS (100 * MS_PER_S)
#define RESOLVED_DEADLINE_MS (FIRING_DEADLINE_MS + MS_PER_MIN)
/* Time after a fault until the affected edge counts as healthy again. */
#define SETTLED_MS (90 * MS_PER_S)
#define NEAR_MS (4 * MS_PER_MIN)
/* After this long, a duplicate may be caused by repeat_interval. */
#define REPEAT_MS (58 * MS_PER_MIN)

/* The notifications that the receivers accepted, in order of arrival. */
struct notifications {
    const struct h_page **v;
    size_t n;
};

static int by_arrival(const void *x, const void *y)
{
    const struct h_page *const *a = x, *const *b = y;

    if ((*a)->got_at != (*b)->got_at)
        return (*a)->got_at < (*b)->got_at ? -1 : 1;
    return *a < *b ? -1 : *a > *b;
}

static struct notifications accepted_notifications(const struct sim *s)
{
    struct notifications w = {.v = xcalloc(s->h.pages.n + 1, sizeof(const struct h_page *))};

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page && p->accepted)
            w.v[w.n++] = p;
    }
    qsort(w.v, w.n, sizeof(const struct h_page *), by_arrival);
    return w;
}

/* ---- Searching the notifications ---- */

static bool has_entry(const struct h_page *p, char what, const char *aid)
{
    char entry[32];

    (void)snprintf(entry, sizeof(entry), " %c%s ", what, aid);
    return strstr(p->alert_list, entry) != NULL;
}

/* Returns the last state notified for the alert by time `by`: '+' for firing, '-' for resolved, or
 * 0 if there is none. */
static char last_notified_state(const struct notifications *w, const char *aid, int64_t by)
{
    for (size_t i = w->n; i-- > 0;) {
        if (w->v[i]->got_at > by)
            continue;
        if (has_entry(w->v[i], '+', aid))
            return '+';
        if (has_entry(w->v[i], '-', aid))
            return '-';
    }
    return 0;
}

static bool was_notified(const struct notifications *w, char what, const char *aid, int64_t from,
                         int64_t to)
{
    for (size_t i = 0; i < w->n && w->v[i]->got_at <= to; i++) {
        if (w->v[i]->got_at >= from && has_entry(w->v[i], what, aid))
            return true;
    }
    return false;
}

/* ---- Prompt notification ---- */

/* Returns whether there was a fault that no edge can work around: a failing receiver, or a wrong
 * clock that makes an alert look resolved. */
static bool has_unavoidable_fault(const struct sim *s, int site, int64_t from, int64_t to)
{
    unsigned kinds = BIT(MARK_FAULT_WALL);

    for (int k = MARK_FAULT_RECEIVER_5XX; k <= MARK_FAULT_RECEIVER_DOWN; k++)
        kinds |= BIT(k);
    return check_site_fault(s, site, from, to, kinds);
}

/* Returns whether a delayed POST gave the edge an outdated alert state, which the edge keeps until
 * the next resend. */
static bool got_stale_alerts(const struct sim *s, int node, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.losses, const struct h_loss, l) {
        if (l->stale_alerts && l->to == node && l->t >= from && l->t <= to)
            return true;
    }
    return false;
}

/* Returns the time by which one of the edges must have notified the transition, or TIME_NEVER if no
 * edge stays healthy for long enough. */
static int64_t deadline(const struct sim *s, const struct h_transition *t)
{
    int site = s->alerts.v[t->alert].site;
    int64_t soonest = TIME_NEVER, from = t->t - SETTLED_MS;

    for (int k = 0; from >= 0 && k < s->edges_n; k++) {
        int64_t to = t->received_at[k] + (t->firing ? FIRING_DEADLINE_MS : RESOLVED_DEADLINE_MS);

        /* As in Alertmanager, a resolve that ends in the edge's future waits for a resend, and
         * resends can be lost. */
        to = max_i64(to, t->known_at[k] + FIRING_DEADLINE_MS);
        if (t->known_at[k] > 0 && to < soonest &&
            !check_edge_fault(s, sim_site_edge(s, site, k), from, to) &&
            !got_stale_alerts(s, sim_site_edge(s, site, k), t->t, to))
            soonest = to;
    }
    return soonest;
}

/* Returns whether the last notification was a resolve sent by an unhealthy edge. Its peers may not
 * know of that notification, so they see no reason to notify the next firing. */
static bool resolve_may_be_unreplicated(const struct sim *s, const struct notifications *w,
                                        const char *aid, int64_t by, int64_t to)
{
    const struct h_page *last = NULL;

    for (size_t i = 0; i < w->n && w->v[i]->got_at <= by; i++) {
        if (has_entry(w->v[i], '+', aid) || has_entry(w->v[i], '-', aid))
            last = w->v[i];
    }
    return last != NULL && has_entry(last, '-', aid) &&
           check_edge_fault(s, last->node, last->sent_at - SETTLED_MS, to);
}

/* Returns whether the transition was notified by time `to`. If there was no fault, it must also be
 * the last state notified, so an outdated notification must not follow it. */
static bool notified_in_time(const struct sim *s, const struct notifications *w,
                             const struct h_transition *t, int64_t to)
{
    const struct sim_alert *a = &s->alerts.v[t->alert];
    char what = t->firing ? '+' : '-';

    if (check_site_fault(s, a->site, t->t - NEAR_MS, to, 0) ||
        check_message_lost(s, a->site, t->t, to))
        return was_notified(w, what, a->aid, t->t, to) ||
               (t->firing && (last_notified_state(w, a->aid, t->t) == '+' ||
                              resolve_may_be_unreplicated(s, w, a->aid, t->t, to)));
    return last_notified_state(w, a->aid, to) == what;
}

/* Checks that one transition is notified in time. `began` and `until` are the times of the alert's
 * previous and next transitions. */
static void check_transition(struct sim *s, const struct notifications *w,
                             const struct h_transition *t, int64_t began, int64_t until)
{
    const struct sim_alert *a = &s->alerts.v[t->alert];
    int64_t to = deadline(s, t);
    char before = last_notified_state(w, a->aid, t->t);

    if (a->muted || until <= to || has_unavoidable_fault(s, a->site, t->t - NEAR_MS, to))
        return;
    history_mark(s, check_site_fault(s, a->site, t->t - SETTLED_MS, to, 0)
                        ? MARK_CLUSTER_TURN_IN_FAULT
                        : MARK_CLUSTER_TURN_CALM);
    if (notified_in_time(s, w, t, to))
        return;
    if (t->firing)
        history_violation(s, to, "told", "%s fires since %.1f s, and nobody has told it by then",
                          a->aid, (double)t->t / 1000);
    else if (before == '+' && began >= 0 && began < t->t - SETTLED_MS)
        history_violation(s, to, "told", "%s has ended at %.1f s, and nobody has told it by then",
                          a->aid, (double)t->t / 1000);
}

static void check_transitions(struct sim *s, const struct notifications *w)
{
    const struct h_transition *v = s->h.transitions.v;

    for (size_t i = 0; i < s->h.transitions.n; i++) {
        int64_t until = s->h.end_at, began = -1;
        size_t k = i + 1;

        while (k < s->h.transitions.n && v[k].alert != v[i].alert)
            k++;
        if (k < s->h.transitions.n)
            until = v[k].t;
        for (k = i; k > 0 && began < 0; k--) {
            if (v[k - 1].alert == v[i].alert)
                began = v[k - 1].t;
        }
        check_transition(s, w, &v[i], began, until);
    }
}

/* ---- Final state ---- */

static bool any_store_lost(const struct sim *s, int site)
{
    for (int k = 0; k < s->edges_n; k++) {
        if (check_store_lost(s, sim_site_edge(s, site, k), 0, s->h.end_at))
            return true;
    }
    return false;
}

static void check_final_state(struct sim *s, const struct notifications *w)
{
    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        char last = last_notified_state(w, a->aid, s->h.end_at);

        if (a->muted)
            continue;
        if (a->firing && last != '+')
            history_violation(s, s->h.end_at, "told", "%s fires, and its receiver %s", a->aid,
                              last == '-' ? "believes that it has ended" : "has not heard of it");
        if (!a->firing && last == '+' && !any_store_lost(s, a->site))
            history_violation(s, s->h.end_at, "told",
                              "%s has ended, and its receiver has not heard of that", a->aid);
    }
}

/* ---- Duplicates ---- */

struct group {
    struct {
        const char *receiver, *key;
    } key;
    const struct h_page *last;
    UT_hash_handle hh;
};

/* Returns whether p reports a new firing of an alert that is sometimes muted. A muted resolve is
 * not sent, so two firings can produce identical notifications in a row. */
static bool reports_new_firing(const struct sim *s, const struct h_page *first,
                               const struct h_page *p)
{
    VEC_EACH (&s->h.transitions, const struct h_transition, t) {
        const struct sim_alert *a = &s->alerts.v[t->alert];

        if (a->muted && t->firing && t->t > first->sent_at && t->t < p->sent_at &&
            has_entry(p, '+', a->aid))
            return true;
    }
    return false;
}

static void check_duplicate(struct sim *s, const struct h_page *first, const struct h_page *p)
{
    int64_t from = min_i64(first->sent_at, p->sent_at), to = max_i64(first->sent_at, p->sent_at);
    int site = p->node / s->edges_n;

    if (first->alert_list != p->alert_list || p->got_at - first->got_at >= REPEAT_MS ||
        reports_new_firing(s, first, p))
        return;
    s->h.notifications_repeated++;
    if (check_site_fault(s, site, from - NEAR_MS, to, 0) || check_message_lost(s, site, from, to))
        history_mark(s, MARK_CLUSTER_TOLD_TWICE);
    else if (p->node != first->node && to - from <= H_CLUSTER_MS)
        s->h.notifications_concurrent++; /* Neither edge could have known of the other's
                                            notification. */
    else
        history_violation(s, p->got_at, "told",
                          "%s is told the same twice:%s by %s at %.3f, by %s at %.3f", p->receiver,
                          p->alert_list, s->nodes[first->node].id, (double)first->sent_at / 1000,
                          s->nodes[p->node].id, (double)p->sent_at / 1000);
}

static void check_duplicates_by_group(struct sim *s, const struct notifications *w)
{
    struct group *table = NULL, *g, *next;

    for (size_t i = 0; i < w->n; i++) {
        const struct h_page *p = w->v[i];
        /* The strings are interned, so the pointers are the key. */
        struct group probe = {.key = {p->receiver, p->key}};

        HASH_FIND(hh, table, &probe.key, sizeof(probe.key), g);
        if (g == NULL) {
            g = xcalloc(1, sizeof(*g));
            g->key = probe.key;
            HASH_ADD(hh, table, key, sizeof(g->key), g);
        } else {
            check_duplicate(s, g->last, p);
        }
        g->last = p;
    }
    HASH_ITER (hh, table, g, next) {
        HASH_DEL(table, g);
        free(g);
    }
}

void check_site_notifications(struct sim *s)
{
    struct notifications w = accepted_notifications(s);

    if (cluster_is_on(s)) {
        check_transitions(s, &w);
        check_final_state(s, &w);
        check_duplicates_by_group(s, &w);
    }
    free(w.v);
}
