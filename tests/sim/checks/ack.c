/* Checks I4: after an acknowledgement returns 200, no further step of the incident is paged, unless
 * the incident is unacknowledged or the acknowledgement times out. */
#include "tests/sim/checks/check.h"

#define SLACK_MS (8 * MS_PER_S) /* Allows for a page that was already being sent. */

static bool was_unacked(const struct inc *i, int64_t from, int64_t to)
{
    VEC_EACH (&i->events, const struct inc_event, e) {
        if (e->what == INC_UNACKED && e->t >= from && e->t <= to)
            return true;
    }
    return false;
}

/* Returns whether the paging node ended the acknowledgement in memory only. A node with a failing
 * disk still applies the acknowledgement timeout and pages. A later crash loses that record, but
 * the page was due anyway. */
static bool was_unacked_in_memory(const struct sim *s, const struct h_action *a,
                                  const struct h_page *p)
{
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->lost && l->node == p->node && l->life == p->life && l->incident == p->incident &&
            l->verdict == LEDGER_INCIDENT && strcmp(l->cause, "unacked") == 0 && l->t >= a->t &&
            l->t <= p->sent_at)
            return true;
    }
    return false;
}

/* Returns whether the page belongs to a new incident that reuses the ID of the acknowledged one.
 * This happens if only the paging node knew the incident (one about the node itself), resolved it,
 * and then lost its database, because no other node can restore it. */
static bool is_new_incident_with_same_id(const struct sim *s, const struct inc *i,
                                         const struct h_action *a, const struct h_page *p)
{
    int64_t resolved_at = -1;

    VEC_EACH (&i->events, const struct inc_event, e) {
        if (e->node != p->node)
            return false;
        if (e->what == INC_RESOLVED && e->t > a->t && e->t < p->sent_at)
            resolved_at = e->t;
    }
    return resolved_at >= 0 && check_store_lost(s, p->node, resolved_at, p->sent_at);
}

static void check_pages_after_ack(struct sim *s, struct inc *table, const struct h_action *a)
{
    const struct inc *i = inc_find(table, a->incident);

    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (p->incident != a->incident || p->generation != a->generation ||
            p->sent_at <= a->t + SLACK_MS || strcmp(p->reason, "step") != 0 ||
            check_is_site_silent(p))
            continue;
        /* The unacknowledge may have been processed just before the response to the acknowledgement
         * arrived. */
        if (i != NULL && was_unacked(i, a->t - 10 * MS_PER_S, p->sent_at))
            return;
        if (was_unacked_in_memory(s, a, p) ||
            (i != NULL && is_new_incident_with_same_id(s, i, a, p)))
            continue;
        history_violation(s, p->sent_at, "I4",
                          "%s paged step %u.%u.%u of %.8s, acknowledged with 200 by %s at %.1f s",
                          s->nodes[p->node].id, p->phase, p->round, p->step, p->incident,
                          s->nodes[a->node].id, (double)a->t / 1000);
        return;
    }
}

void check_ack(struct sim *s)
{
    struct inc *table = inc_table(s);

    VEC_EACH (&s->h.user_actions, const struct h_action, a) {
        if (strcmp(a->verb, "ack") == 0 && a->status == 200)
            check_pages_after_ack(s, table, a);
    }
    inc_free(table);
}
