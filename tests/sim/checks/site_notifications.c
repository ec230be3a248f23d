/* A site's own receiver hears of each alert from some edge of the site: soon, while one of them is
 * well, whatever becomes of the others and of what is between them; and in the end in any case. It
 * hears the same twice only when something was wrong near that time. */
#include "tests/sim/checks/check.h"

#include <stdio.h>
#include <stdlib.h>

/* From when an edge has heard of it: group_interval, the wait for two members, and a rest. What was
 * about to be told when it changed is for the next flush. */
#define SOON_MS (100 * MS_PER_S)
#define ENDED_MS (SOON_MS + MS_PER_MIN)
#define SETTLED_MS (90 * MS_PER_S) /* after a fault of its own an edge is well again */
#define NEAR_MS (4 * MS_PER_MIN)
#define REPEAT_MS (58 * MS_PER_MIN) /* from then on it may be repeat_interval */

struct words { /* notifications that the receivers took, in the order of their arrival */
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

static struct words words_of(const struct sim *s)
{
    struct words w = {.v = xcalloc(s->h.pages.n + 1, sizeof(*w.v))};

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page && p->accepted)
            w.v[w.n++] = p;
    }
    qsort(w.v, w.n, sizeof(*w.v), by_arrival);
    return w;
}

/* ---- what was said of an alert ---- */

static bool says(const struct h_page *p, char what, const char *aid)
{
    char word[32];

    (void)snprintf(word, sizeof(word), " %c%s ", what, aid);
    return strstr(p->told, word) != NULL;
}

/* The last word by that time: '+', '-', or 0 for none. */
static char last_word(const struct words *w, const char *aid, int64_t by)
{
    char last = 0;

    for (size_t i = 0; i < w->n && w->v[i]->got_at <= by; i++) {
        if (says(w->v[i], '+', aid))
            last = '+';
        else if (says(w->v[i], '-', aid))
            last = '-';
    }
    return last;
}

static bool said(const struct words *w, char what, const char *aid, int64_t from, int64_t to)
{
    for (size_t i = 0; i < w->n && w->v[i]->got_at <= to; i++) {
        if (w->v[i]->got_at >= from && says(w->v[i], what, aid))
            return true;
    }
    return false;
}

/* ---- soon ---- */

/* Something that no edge can help: the receiver, or a clock by which an alert looks ended. */
static bool hopeless(const struct sim *s, int site, int64_t from, int64_t to)
{
    unsigned kinds = BIT(MARK_FAULT_WALL);

    for (int k = MARK_FAULT_RECEIVER_5XX; k <= MARK_FAULT_RECEIVER_DOWN; k++)
        kinds |= BIT(k);
    return check_site_fault(s, site, from, to, kinds);
}

/* A late copy told the edge what was so before: until it is told anew it knows no better. */
static bool misled(const struct sim *s, int node, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.losses, const struct h_loss, l) {
        if (l->stale_alerts && l->to == node && l->t >= from && l->t <= to)
            return true;
    }
    return false;
}

/* By when one of the edges has to have told it; TIME_NEVER: none is well for so long. */
static int64_t deadline(const struct sim *s, const struct h_turn *t)
{
    int site = s->alerts.v[t->alert].site;
    int64_t soonest = TIME_NEVER, from = t->t - SETTLED_MS;

    for (int k = 0; from >= 0 && k < s->edges_n; k++) {
        int64_t to = t->heard_at[k] + (t->firing ? SOON_MS : ENDED_MS);

        if (t->heard_at[k] > 0 && to < soonest &&
            !check_edge_fault(s, sim_site_edge(s, site, k), from, to) &&
            !misled(s, sim_site_edge(s, site, k), t->t, to))
            soonest = to;
    }
    return soonest;
}

/* An edge that was not well told that it had ended: the others may not have heard of that, and have
 * nothing new to tell. */
static bool ended_unheard(const struct sim *s, const struct words *w, const char *aid, int64_t by,
                          int64_t to)
{
    const struct h_page *last = NULL;

    for (size_t i = 0; i < w->n && w->v[i]->got_at <= by; i++) {
        if (says(w->v[i], '+', aid) || says(w->v[i], '-', aid))
            last = w->v[i];
    }
    return last != NULL && says(last, '-', aid) &&
           check_edge_fault(s, last->node, last->sent_at - SETTLED_MS, to);
}

/* When all was well it is also the last word: nobody says what was so before. */
static bool told_in_time(const struct sim *s, const struct words *w, const struct h_turn *t,
                         int64_t to)
{
    const struct sim_alert *a = &s->alerts.v[t->alert];
    char what = t->firing ? '+' : '-';

    if (check_site_fault(s, a->site, t->t - NEAR_MS, to, 0) ||
        check_word_lost(s, a->site, t->t, to))
        return said(w, what, a->aid, t->t, to) ||
               (t->firing &&
                (last_word(w, a->aid, t->t) == '+' || ended_unheard(s, w, a->aid, t->t, to)));
    return last_word(w, a->aid, to) == what;
}

/* until: when the alert turns again. */
static void judge_turn(struct sim *s, const struct words *w, const struct h_turn *t, int64_t began,
                       int64_t until)
{
    const struct sim_alert *a = &s->alerts.v[t->alert];
    int64_t to = deadline(s, t);
    char before = last_word(w, a->aid, t->t);

    if (a->muted || until <= to || hopeless(s, a->site, t->t - NEAR_MS, to))
        return;
    history_mark(s, check_site_fault(s, a->site, t->t - SETTLED_MS, to, 0)
                        ? MARK_CLUSTER_TURN_IN_FAULT
                        : MARK_CLUSTER_TURN_CALM);
    if (told_in_time(s, w, t, to))
        return;
    if (t->firing)
        history_violation(s, to, "told", "%s fires since %.1f s, and nobody has told it by then",
                          a->aid, (double)t->t / 1000);
    else if (before == '+' && began >= 0 && began < t->t - SETTLED_MS)
        history_violation(s, to, "told", "%s has ended at %.1f s, and nobody has told it by then",
                          a->aid, (double)t->t / 1000);
}

static void judge_turns(struct sim *s, const struct words *w)
{
    const struct h_turn *v = s->h.turns.v;

    for (size_t i = 0; i < s->h.turns.n; i++) {
        int64_t until = s->h.end_at, began = -1;
        size_t k = i + 1;

        while (k < s->h.turns.n && v[k].alert != v[i].alert)
            k++;
        if (k < s->h.turns.n)
            until = v[k].t;
        for (k = i; k > 0 && began < 0; k--) {
            if (v[k - 1].alert == v[i].alert)
                began = v[k - 1].t;
        }
        judge_turn(s, w, &v[i], began, until);
    }
}

/* ---- in the end ---- */

static bool any_store_lost(const struct sim *s, int site)
{
    for (int k = 0; k < s->edges_n; k++) {
        if (check_store_lost(s, sim_site_edge(s, site, k), 0, s->h.end_at))
            return true;
    }
    return false;
}

static void judge_end(struct sim *s, const struct words *w)
{
    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        char last = last_word(w, a->aid, s->h.end_at);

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

/* ---- twice ---- */

struct group {
    struct {
        const char *receiver, *key;
    } key;
    const struct h_page *last;
    UT_hash_handle hh;
};

static void judge_pair(struct sim *s, const struct h_page *first, const struct h_page *p)
{
    int64_t from = min_i64(first->sent_at, p->sent_at), to = max_i64(first->sent_at, p->sent_at);
    int site = p->node / s->edges_n;

    if (first->told != p->told || p->got_at - first->got_at >= REPEAT_MS)
        return;
    s->h.notes_again++;
    if (check_site_fault(s, site, from - NEAR_MS, to, 0) || check_word_lost(s, site, from, to))
        history_mark(s, MARK_CLUSTER_TOLD_TWICE);
    else if (p->node != first->node && to - from <= H_CLUSTER_MS)
        s->h.notes_at_once++; /* neither could have heard of the other */
    else
        history_violation(s, p->got_at, "told",
                          "%s is told the same twice:%s by %s at %.3f, by %s at %.3f", p->receiver,
                          p->told, s->nodes[first->node].id, (double)first->sent_at / 1000,
                          s->nodes[p->node].id, (double)p->sent_at / 1000);
}

static void judge_twice(struct sim *s, const struct words *w)
{
    struct group *table = NULL, *g, *next;

    for (size_t i = 0; i < w->n; i++) {
        const struct h_page *p = w->v[i];
        struct group probe = {.key = {p->receiver, p->key}}; /* interned: by address */

        HASH_FIND(hh, table, &probe.key, sizeof(probe.key), g);
        if (g == NULL) {
            g = xcalloc(1, sizeof(*g));
            g->key = probe.key;
            HASH_ADD(hh, table, key, sizeof(g->key), g);
        } else {
            judge_pair(s, g->last, p);
        }
        g->last = p;
    }
    HASH_ITER (hh, table, g, next) {
        HASH_DEL(table, g);
        free(g);
    }
}

void check_told(struct sim *s)
{
    struct words w = words_of(s);

    if (cluster_is_on(s)) {
        judge_turns(s, &w);
        judge_end(s, &w);
        judge_twice(s, &w);
    }
    free(w.v);
}
