/* I2 from the first to the last: when an alert begins to fire, and nothing of its incident has
 * fired for longer than a closed one is reopened, some human is paged for it. Whoever had
 * acknowledged the last one does not know of this. */
#include "tests/sim/checks/check.h"

#define REOPEN_MS (2 * MS_PER_MIN) /* config.c's reopen_window */
#define MARGIN_MS (60 * MS_PER_S)  /* an end takes its way, too */
#define BOUND_MS (330 * MS_PER_S)  /* the longest delay of a step, lease, heartbeat, backoff */

/* The dedup key of each alert, by its place in sim.alerts; NULL: no global node has heard of it. */
static const char **keys_of(const struct sim *s, struct inc *table)
{
    const char **keys = xcalloc(s->alerts.n + 1, sizeof(*keys));

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        const struct inc *i;

        if (l->verdict != LEDGER_APPLIED || l->incident[0] == '\0')
            continue;
        i = inc_find(table, l->incident);
        for (size_t n = 0; i != NULL && n < s->alerts.n; n++) {
            if (s->alerts.v[n].fp == l->fp)
                keys[n] = i->key;
        }
    }
    return keys;
}

/* Since when nothing under the key fires, before that turn; -1: something does. */
static int64_t quiet_since(const struct sim *s, const char *const *keys, size_t turn)
{
    const struct h_turn *v = s->h.turns.v;
    size_t firing = 0;
    int64_t since = 0;

    for (size_t i = 0; i < turn; i++) {
        if (keys[v[i].alert] != keys[v[turn].alert])
            continue;
        firing = v[i].firing ? firing + 1 : firing - 1;
        if (firing == 0)
            since = v[i].t;
    }
    return firing == 0 ? since : -1;
}

static bool paged(const struct sim *s, struct inc *table, const char *key, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        const struct inc *i = p->accepted && p->page ? inc_find(table, p->incident) : NULL;

        if (i != NULL && i->key == key && p->got_at >= from && p->got_at <= to)
            return true;
    }
    return false;
}

void check_woken(struct sim *s)
{
    struct inc *table = inc_table(s);
    const char **keys = keys_of(s, table);

    for (size_t n = 0; n < s->h.turns.n; n++) {
        const struct h_turn *t = &s->h.turns.v[n];
        const struct sim_alert *a = &s->alerts.v[t->alert];
        int64_t since, deadline = check_deadline(s, t->t, BOUND_MS);

        if (!t->firing || a->muted || keys[t->alert] == NULL || check_episode_end(s, n) <= deadline)
            continue;
        since = quiet_since(s, keys, n);
        if (since < 0 || since + REOPEN_MS + MARGIN_MS > t->t)
            continue;
        /* A page that came after the end of the last one, by the word of an edge with a restored
         * store, is for the same alert, and its ack holds. */
        if (!paged(s, table, keys[t->alert], since + MARGIN_MS, deadline))
            history_violation(s, deadline, "I2",
                              "%s fires since %.1f s, after a pause of %.0f s, and nobody is paged",
                              a->aid, (double)t->t / 1000, (double)(t->t - since) / 1000);
    }
    free((void *)keys);
    inc_free(table);
}
