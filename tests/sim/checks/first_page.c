/* Checks I2 end to end: when an alert starts to fire, and no alert of its incident has fired for
 * longer than reopen_window, a person must be paged. An earlier acknowledgement does not apply,
 * because the user who made it does not know of the new firing. */
#include "tests/sim/checks/check.h"

#define REOPEN_MS (2 * MS_PER_MIN) /* reopen_window in ../config.c. */
#define MARGIN_MS (60 * MS_PER_S)  /* Time for a resolve to reach the global tier. */
/* Allows for the longest step delay, the lease, a heartbeat and retry backoff. */
#define BOUND_MS (330 * MS_PER_S)

/* Returns the dedup key of each alert, indexed like sim.alerts. An element is NULL if no global
 * node has received the alert. The caller frees the array. */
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

/* Returns when the last alert with the same dedup key resolved before the given transition, or -1
 * if such an alert is still firing. */
static int64_t quiet_since(const struct sim *s, const char *const *keys, size_t transition)
{
    const struct h_transition *v = s->h.transitions.v;
    size_t firing = 0;
    int64_t since = 0;

    for (size_t i = 0; i < transition; i++) {
        if (keys[v[i].alert] != keys[v[transition].alert])
            continue;
        firing = v[i].firing ? firing + 1 : firing - 1;
        if (firing == 0)
            since = v[i].t;
    }
    return firing == 0 ? since : -1;
}

static bool was_paged(const struct sim *s, struct inc *table, const char *key, int64_t from,
                      int64_t to)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        const struct inc *i = p->accepted && p->page ? inc_find(table, p->incident) : NULL;

        if (i != NULL && i->key == key && p->got_at >= from && p->got_at <= to)
            return true;
    }
    return false;
}

void check_first_page(struct sim *s)
{
    struct inc *table = inc_table(s);
    const char **keys = keys_of(s, table);

    for (size_t n = 0; n < s->h.transitions.n; n++) {
        const struct h_transition *t = &s->h.transitions.v[n];
        const struct sim_alert *a = &s->alerts.v[t->alert];
        int64_t since, deadline = check_deadline(s, t->t, BOUND_MS);

        if (!t->firing || a->muted || keys[t->alert] == NULL || check_episode_end(s, n) <= deadline)
            continue;
        since = quiet_since(s, keys, n);
        if (since < 0 || since + REOPEN_MS + MARGIN_MS > t->t)
            continue;
        /* An edge with a restored database can cause a page after the previous firing has resolved.
         * Such a page counts, because it is for the same alert and its acknowledgement still
         * applies. */
        if (!was_paged(s, table, keys[t->alert], since + MARGIN_MS, deadline))
            history_violation(s, deadline, "I2",
                              "%s fires since %.1f s, after a pause of %.0f s, and nobody is paged",
                              a->aid, (double)t->t / 1000, (double)(t->t - since) / 1000);
    }
    free((void *)keys);
    inc_free(table);
}
