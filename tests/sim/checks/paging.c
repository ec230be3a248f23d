/* Checks I2 for the incidents that the global nodes have opened. An open, unacknowledged incident
 * must be paged within a deadline, which faults extend. A page that is still needed may be dropped
 * only if its receiver rejects it. */
#include "tests/sim/checks/check.h"

#define RECENT_MS (10 * MS_PER_MIN)
/* Allows for the lease, the next heartbeat and retry backoff. */
#define BOUND_MS (150 * MS_PER_S)

/* Returns whether the incident was paged by the deadline. A recent page for another generation also
 * counts, because nodes that were partitioned may number the generations differently. */
static bool was_paged(const struct sim *s, struct inc *table, const struct inc *i, int64_t opened,
                      int64_t deadline)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        const struct inc *of = p->accepted && p->page ? inc_find(table, p->incident) : NULL;

        if (of == NULL || of->key != i->key || p->got_at > deadline)
            continue;
        if (of == i || p->got_at >= opened - RECENT_MS)
            return true;
    }
    return false;
}

static void check_incident(struct sim *s, struct inc *table, const struct inc *i)
{
    int64_t opened = -1, handled_at = s->h.end_at, terminal = INT64_MAX, deadline;

    VEC_EACH (&i->events, const struct inc_event, e) {
        if (e->what == INC_OPENED && opened < 0)
            opened = e->t;
        if ((e->what == INC_RESOLVED || (e->what == INC_ACKED && !e->rejected)) &&
            e->t < handled_at)
            handled_at = e->t;
        if (e->what == INC_TERMINAL)
            terminal = min_i64(terminal, e->t);
    }
    if (opened < 0 || i->adversary || i->muted)
        return;
    deadline = check_deadline(s, opened, BOUND_MS);
    /* A policy with `on_exhausted: stop` may end before a receiver that rejects pages recovers. */
    if (handled_at <= deadline || terminal <= deadline)
        return;
    if (!was_paged(s, table, i, opened, deadline) && !inc_other_open(table, i, deadline) &&
        inc_in_duty(s, i, opened, deadline) && !inc_forgotten(s, i, deadline))
        history_violation(s, deadline, "I2", "incident %.8s opened at %.1f s was not paged by then",
                          i->id, (double)opened / 1000);
}

static bool was_rejected(const struct sim *s, const struct h_ledger *l)
{
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (p->node == l->node && p->incident == l->incident && p->target == l->target &&
            p->phase == l->phase && p->round == l->round && p->step == l->step &&
            p->status >= 400 && p->status < 500)
            return true;
    }
    return false;
}

static bool muted(struct inc *table, const char *incident)
{
    const struct inc *i = inc_find(table, incident);

    return i != NULL && i->muted;
}

void check_paging(struct sim *s)
{
    struct inc *table = inc_table(s);

    for (const struct inc *i = table; i != NULL; i = i->hh.next)
        check_incident(s, table, i);
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict != LEDGER_PAGE_DROPPED || muted(table, l->incident) ||
            strcmp(l->cause, "acked") == 0 || strcmp(l->cause, "resolved") == 0 ||
            strcmp(l->cause, "superseded") == 0 || strcmp(l->cause, "policy ended") == 0)
            continue;
        if (!was_rejected(s, l))
            history_violation(s, l->t, "I2", "%s gave up the page of %.8s to %s: %s",
                              s->nodes[l->node].id, l->incident, l->target, l->cause);
    }
    inc_free(table);
}
