/* Distinguishes a missed page from a late one. The promise checker does that only for the first
 * page about a firing. */
#include "tests/sim/oracle/oracle.h"

#include "common/base/vec.h"

/* Like the promise checker, wait this long for an overdue page. */
#define PATIENCE_S 120

static bool may_cancel_page(const struct record *r, const struct event *e, int incident)
{
    if (e->verb == ANSWER)
        return HAS(r->messages.v[e->message].subjects | r->messages.v[e->message].earlier,
                   incident);
    if (e->verb == SILENCE)
        return e->incident == incident || e->incident == 0;
    return e->incident == incident &&
           (e->verb == RESOLVE || e->verb == FORCE_RESOLVE || e->verb == ACK || e->verb == SNOOZE);
}

static bool was_never_sent(const struct record *r, const struct failure *f)
{
    VEC_EACH (&r->messages, const struct message, m) {
        bool is_about = f->incident != 0 ? HAS(m->incidents, f->incident) : m->alarms != 0;

        if (m->t >= f->t && m->is_page && m->delivery == DELIVERED && is_about)
            return false;
    }
    VEC_EACH (&r->events, const struct event, e) {
        if (e->t >= f->t && e->t <= f->t + PATIENCE_S && may_cancel_page(r, e, f->incident))
            return false;
    }
    return f->t + PATIENCE_S < r->end;
}

void missed_pages_mark(const struct record *r, struct verdict *v)
{
    for (struct failure *f = v->failures; f < v->failures + v->failures_n; f++)
        f->is_missed_page = (f->rule == PAGED || f->rule == ESCALATES) && was_never_sent(r, f);
}
