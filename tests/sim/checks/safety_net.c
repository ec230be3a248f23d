/* Checks that a fault explains each TocsinAlertNotPaged. Otherwise either a page was missed or the
 * alarm is false. */
#include "global/core/health/safety_net.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/escalation/escalation.h"

/* --escalation keeps its own record of outages and failed pages. Its first topology is healthy. */
static bool has_escalation_fault(const struct escalation *x, struct str log_line, int64_t since)
{
    const struct esc_topology *first = x->topologies.v, *last = first + x->topologies.n - 1;

    VEC_EACH (&x->pages, const struct esc_page, p) {
        if (p->t >= since && p->outcome != ESC_DELIVERED &&
            str_contains(log_line, str_from(p->incident)))
            return true;
    }
    return last->from >= since || memcmp(first->links, last->links, sizeof(last->links)) != 0;
}

void check_safety_net(struct sim *s, const struct sim_node *n, const struct log_record *r)
{
    int64_t since = s->now - SAFETY_NET_GRACE_MS;
    struct buf line CLEARED = BUF_EMPTY;

    if (strcmp(r->msg, SAFETY_NET_LOG_MESSAGE) != 0 || check_fault_near(s, since, s->now))
        return;
    log_format_logfmt(&line, SIM_WALL_START + s->now, r);
    if (s->escalation == NULL || !has_escalation_fault(s->escalation, buf_str(&line), since))
        history_violation(s, s->now, "safety net", "%s raised an alarm without a fault: " STR_FMT,
                          n->id, STR_ARG(str_trim(buf_str(&line))));
}
