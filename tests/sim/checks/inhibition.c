/* Checks inhibitions. While one edge of a site knows the source alert, no edge of the site notifies
 * the target alert and no page is sent for it. After the source resolves, the target must be both
 * notified and paged. */
#include "tests/sim/checks/check.h"

#include <stdio.h>

/* Time for the source alert to reach all edges and global nodes. */
#define KNOWN_MS (20 * MS_PER_S)
/* Time until the next flush, plus the margin that site_notifications.c allows. */
#define NOTIFIED_MS (130 * MS_PER_S)
/* Time after a fault until the edges have each other's source alerts again. */
#define SETTLED_MS (90 * MS_PER_S)
/* An alert that fires again after this long opens a new incident. */
#define REOPEN_MS (3 * MS_PER_MIN)
#define PAGED_MS (330 * MS_PER_S) /* Same as BOUND_MS in first_page.c. */

struct pair {
    size_t target, source; /* Indexes into sim.alerts. */
    int site;
    const char *key;    /* Dedup key of the target's incidents, or NULL if it has none. */
    int64_t known;      /* When the firing source alert reached its edge, or 0 if it has not. */
    int64_t open_since; /* Earliest time at which the target's current incident may have opened. */
    int64_t ended;      /* When the target last resolved. */
};

static bool notifies_firing(const struct h_page *p, const struct sim_alert *a)
{
    char entry[32];

    (void)snprintf(entry, sizeof(entry), " +%s ", a->aid);
    return !p->page && strstr(p->alert_list, entry) != NULL;
}

static bool pages_target(const struct h_page *p, const struct pair *pair, struct inc *table)
{
    const struct inc *i = p->page && pair->key != NULL ? inc_find(table, p->incident) : NULL;

    return i != NULL && i->key == pair->key;
}

/* Returns whether a lost or late message may have affected the inhibition. A lost packet matters
 * only for SETTLED_MS, because the next update replaces it. A stale POST matters since `from`,
 * because it may resolve the source. */
static bool message_lost(const struct sim *s, int site, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.losses, const struct h_loss, l) {
        if (l->to / s->edges_n == site && l->t >= (l->stale_alerts ? from : to - SETTLED_MS) &&
            l->t <= to)
            return true;
    }
    return false;
}

/* Checks a period in which both the source and the target are firing. */
static void check_inhibited(struct sim *s, const struct pair *pair, struct inc *table, int64_t from,
                            int64_t to)
{
    const struct sim_alert *a = &s->alerts.v[pair->target];

    if (pair->known == 0)
        return;
    from = max_i64(from, pair->known) + KNOWN_MS;
    if (from < to && !check_site_fault(s, pair->site, from - SETTLED_MS, from, 0))
        history_mark(s, MARK_INHIBITED);
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (p->sent_at < from || p->sent_at >= to || message_lost(s, pair->site, from, p->sent_at))
            continue;
        if (notifies_firing(p, a) && p->node / s->edges_n == pair->site &&
            !check_site_fault(s, pair->site, pair->known - SETTLED_MS, p->sent_at, 0))
            history_violation(s, p->sent_at, "inhibit", "%s told %s, whose source %s knows",
                              s->nodes[p->node].id, a->aid, s->site_names[pair->site]);
        if (pages_target(p, pair, table) &&
            !check_site_fault(s, pair->site, pair->known - SETTLED_MS, p->sent_at, 0) &&
            !check_fault_near(s, pair->known - SETTLED_MS, p->sent_at))
            history_violation(s, p->sent_at, "inhibit", "%s paged %.8s, whose source %s knows",
                              s->nodes[p->node].id, p->incident, s->site_names[pair->site]);
    }
}

static char last_notified_state(const struct sim *s, const struct sim_alert *a, int64_t by)
{
    const struct h_page *last = NULL;

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page && p->accepted && p->got_at <= by && strstr(p->alert_list, a->aid) != NULL &&
            (last == NULL || p->got_at >= last->got_at))
            last = p;
    }
    if (last == NULL)
        return 0;
    return notifies_firing(last, a) ? '+' : '-';
}

/* Checks a period in which the target is firing and the source is not. */
static void check_not_inhibited(struct sim *s, const struct pair *pair, struct inc *table,
                                int64_t from, int64_t to)
{
    const struct sim_alert *a = &s->alerts.v[pair->target];
    int64_t paged_by = check_deadline(s, from, PAGED_MS);
    bool paged = false;

    if (from + NOTIFIED_MS < to &&
        !message_lost(s, pair->site, from - SETTLED_MS, from + NOTIFIED_MS) &&
        !check_site_fault(s, pair->site, from - 2 * SETTLED_MS, from + NOTIFIED_MS, 0)) {
        history_mark(s, MARK_INHIBITION_OVER);
        if (last_notified_state(s, a, from + NOTIFIED_MS) != '+')
            history_violation(s, from + NOTIFIED_MS, "inhibit",
                              "%s fires and is not inhibited since %.1f s, and is not told", a->aid,
                              (double)from / 1000);
    }
    VEC_EACH (&s->h.pages, const struct h_page, p)
        paged |= p->accepted && p->got_at >= pair->open_since && p->got_at <= paged_by &&
                 pages_target(p, pair, table);
    if (paged_by < to && !paged)
        history_violation(s, paged_by, "inhibit",
                          "%s fires and is not inhibited since %.1f s, and nobody is paged", a->aid,
                          (double)from / 1000);
}

static void check_pair(struct sim *s, struct pair *pair, struct inc *table)
{
    const struct sim_alert *source = &s->alerts.v[pair->source];
    bool fires = false, inhibited = false;
    int64_t since = 0;

    for (size_t n = 0; n <= s->h.transitions.n; n++) {
        const struct h_transition *t = n < s->h.transitions.n ? &s->h.transitions.v[n] : NULL;
        int64_t now = t != NULL ? t->t : s->h.end_at;

        if (t != NULL && t->alert != pair->target && t->alert != pair->source)
            continue;
        if (fires && inhibited)
            check_inhibited(s, pair, table, since, now);
        else if (fires)
            check_not_inhibited(s, pair, table, since, now);
        if (t == NULL)
            return;
        since = now;
        if (t->alert == pair->source) {
            inhibited = t->firing;
            pair->known = t->firing ? t->received_at[source->edge] : 0;
        } else {
            fires = t->firing;
            if (fires && now - pair->ended > REOPEN_MS)
                pair->open_since = now;
            if (!fires)
                pair->ended = now;
        }
    }
}

void check_inhibition(struct sim *s)
{
    struct inc *table = inc_table(s);

    for (size_t n = 0; n < s->alerts.n; n++) {
        struct pair pair = {.target = n, .source = n - 1, .site = s->alerts.v[n].site};

        if (!s->alerts.v[n].inhibited)
            continue;
        VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
            const struct inc *i = l->verdict == LEDGER_APPLIED && l->fp == s->alerts.v[n].fp
                                      ? inc_find(table, l->incident)
                                      : NULL;

            if (i != NULL)
                pair.key = i->key;
        }
        check_pair(s, &pair, table);
    }
    inc_free(table);
}
