/* Checks I6: an open, unacknowledged incident either advances to its next step or records why there
 * is none. Faults extend the deadline. */
#include "tests/sim/checks/check.h"

#define DELAY_MAX_MS (3 * MS_PER_MIN) /* Longest step delay in the policies of ../config.c. */
#define DELAY_MIN_MS (2 * MS_PER_MIN) /* Shortest step delay in the policies of ../config.c. */
#define LEASE_MS (30 * MS_PER_S)
#define SLACK_MS (100 * MS_PER_S) /* Allows for the lease, a takeover and clock skew. */

#define BOUND_MS (DELAY_MAX_MS + SLACK_MS)

/* Returns whether the incident does not have to advance, because it is escalating under another
 * generation, no node that has it holds paging duty, or a database was lost.
 *
 * An incident that was force-resolved at another node is exempt only if no node held duty for it
 * during the fault-free period before `due`. A lease that ends before the shortest step delay has
 * passed is ignored, because no step is due during it. */
static bool is_exempt(const struct sim *s, struct inc *table, const struct inc *i, int64_t since,
                      int64_t due)
{
    return inc_other_open(table, i, due) || !inc_in_duty(s, i, since, due) ||
           inc_forgotten(s, i, due) || inc_renumbered(s, table, i, due) ||
           (!inc_in_duty(s, i, due - BOUND_MS + DELAY_MIN_MS - LEASE_MS, due) &&
            inc_closed_before(s, table, i, due));
}

static void check_incident(struct sim *s, struct inc *table, const struct inc *i)
{
    /* Time of the last progress, or -1 while the incident is acknowledged or resolved. */
    int64_t since = -1;
    bool acked = false, resolved = true;
    size_t n = i->events.n;

    for (size_t k = 0; k <= n; k++) {
        const struct inc_event *e = k < n ? &i->events.v[k] : NULL;
        int64_t t = e != NULL ? e->t : s->h.end_at;
        int64_t due;

        if (since >= 0) {
            due = check_deadline(s, since, BOUND_MS);
            if (t > due && !is_exempt(s, table, i, since, due)) {
                history_violation(s, due, "I6",
                                  "incident %.8s is open, not acknowledged, and rests since %.1f s",
                                  i->id, (double)since / 1000);
                return;
            }
        }
        if (e == NULL)
            return;
        switch (e->what) {
        case INC_TERMINAL:
            return; /* The reason for stopping is recorded. */
        case INC_OPENED:
        case INC_REOPENED:
            resolved = false;
            break;
        case INC_RESOLVED:
            resolved = true;
            break;
        case INC_ACKED:
            /* A user whose acknowledgement failed expects the escalation to continue. */
            acked |= !e->rejected;
            break;
        case INC_UNACKED:
        case INC_ACK_REJECTED:
            acked = false;
            break;
        case INC_CLAIMED:
            break;
        }
        since = acked || resolved ? -1 : e->t;
    }
}

void check_escalation_progress(struct sim *s)
{
    struct inc *table = inc_table(s);

    for (const struct inc *i = table; i != NULL; i = i->hh.next) {
        if (!i->adversary && !i->muted)
            check_incident(s, table, i);
    }
    inc_free(table);
}
