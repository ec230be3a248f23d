/* Judges the alarm TocsinAlertNotPaged. Unless a fault explains it, either a page was missed or the
 * alarm is false. */
#include "common/base/vec.h"
#include "tests/sim/oracle/paths.h"
#include "tests/sim/oracle/watch.h"

#include <stdlib.h>

/* The safety net waits this long after a page was due, so an earlier fault explains nothing. */
#define GRACE_S 300

static bool is_explained(const struct paths *p, int incident, int t)
{
    VEC_EACH (&p->record->messages, const struct message, m) {
        if (m->t >= t - GRACE_S && m->t <= t && m->is_page && (m->incidents & ONE(incident)) &&
            (m->delivery != DELIVERED || m->is_unconfirmed))
            return true;
    }
    return is_faulty(p, EDGES, t - GRACE_S, t);
}

void safety_net_judge(const struct record *r, struct verdict *v)
{
    struct paths *p = NULL;
    unsigned judged = 0;

    VEC_EACH (&r->messages, const struct message, m) {
        EACH_IN (m->not_paged & ~judged, incident) {
            p = p != NULL ? p : paths_new(r);
            if (!is_explained(p, (int)incident, m->t))
                fail(v, (struct failure){NAMED, "safety_net", m->t, (int)incident, m->to}, false);
        }
        judged |= m->not_paged;
    }
    free(p);
}
