/* Checks I13: an open, unacknowledged incident always has a page due within a bounded time.
 *
 * The checker samples the incident every few seconds and computes the deadline for its next page.
 * It fails if the deadline has passed although the responsible tier was able to page. */
#include "tests/sim/escalation/checks.h"

#define SAMPLE_EVERY_MS (4 * MS_PER_S)

/* A reload applies immediately, so this uses the longer of the old and the new delay. */
int64_t esc_step_ends_at(const struct esc_incident *i, const struct esc_page *p, int64_t t)
{
    const struct esc_policy *current = &esc_version_at(i->plan, t)->policies[p->phase];

    return p->t + max_i64(esc_step_of(i, p)->delay_ms, current->steps[p->step].delay_ms);
}

/* Returns when the next page is due for the nodes of one tier. These nodes do not know what the
 * other tier did after the site was last connected. */
static int64_t due_at(const struct esc_incident *i, unsigned nodes, int64_t t)
{
    bool of_edges = (nodes & i->edges) != 0;
    unsigned tier = of_edges ? i->edges : i->globals;
    int64_t connected_at = esc_last_connected(i, t), due = i->fired_at;
    bool owner_paged = false;

    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->t > ((tier & BIT(p->node)) != 0 ? t : connected_at))
            continue;
        owner_paged |= esc_is_step(p);
        if (esc_is_step(p))
            due = max_i64(due, esc_step_ends_at(i, p, t));
        else if (p->user < 0 && (of_edges || owner_paged))
            due = max_i64(due, p->t + i->plan->standby_delay_ms);
    }
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (esc_may_apply(a, ESC_ACK) &&
            a->asked_at <= ((tier & BIT(a->node)) != 0 ? t : connected_at))
            due = max_i64(due, esc_ack_ended_at(i, a, nodes));
    }
    return due;
}

static int64_t last_round_from(const struct esc_incident *i, const struct esc_page *final)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (esc_is_step(p) && esc_same_round(p, final))
            return p->t;
    }
    return final->t;
}

/* Returns when root's policy is due despite `on_exhausted: stop`, or ESC_NEVER. The policy may stop
 * only if its last round reached a person and was never acknowledged. */
static int64_t root_due_at(const struct esc_incident *i, const struct esc_page *final, int64_t t)
{
    int64_t from = last_round_from(i, final), due = 0;

    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a->verb == ESC_ACK && esc_accepted(a) && a->asked_at > from &&
            esc_ack_ended_at(i, a, BIT(a->node)) <= t &&
            esc_known_at(i, a->node, a->answered_at, esc_running(i, i->globals, t)) <= t)
            return 0;
    }
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user >= 0 && !p->responder && p->t >= from && p->t <= t)
            due = max_i64(due, esc_failure_known_at(i, p, t) + ESC_FAILED_STEP_MS +
                                   (p->outcome == ESC_BUSY ? ESC_REDIAL_MS : 0));
    }
    return due;
}

/* Returns the page of the policy's final step like esc_final_step(), but ignores the steps of an
 * isolated node, because the node with paging duty cannot know of them. */
static const struct esc_page *known_final_step(const struct esc_incident *i, int64_t t)
{
    const struct esc_page *last = esc_last_step(i, t);
    int64_t until = t;

    while (last != NULL && esc_final_step(i, until) == NULL && esc_is_isolated_page(i, last, t)) {
        until = last->t - 1;
        last = esc_last_step(i, until);
    }
    return esc_final_step(i, until);
}

int64_t esc_global_overdue(const struct esc_incident *i, int64_t t)
{
    const struct esc_page *final;
    int64_t due;

    if (!esc_must_page(i, ESC_POLICY, t))
        return ESC_NEVER;
    due = due_at(i, esc_running(i, i->globals, t), t);
    if (due + ESC_SLACK_MS > t || esc_silent_round_ended(i, t))
        return ESC_NEVER;
    final = known_final_step(i, t);
    if (final != NULL)
        due = max_i64(due, root_due_at(i, final, t));
    return due + ESC_SLACK_MS <= t ? due : ESC_NEVER;
}

/* Returns the time since which a standby page from the edges is overdue, or ESC_NEVER. An edge that
 * has just started may have to wait until Prometheus resends the alert. */
static int64_t standby_overdue(const struct esc_incident *i, int64_t t)
{
    unsigned edges = esc_running(i, i->edges, t);
    int64_t due;

    if (i->plan->standby_delay_ms == 0 || edges == 0 || esc_connected(i, t) != 0 ||
        t - esc_last_change(i, t) < ESC_DUTY_MS + ESC_RESEND_MS)
        return ESC_NEVER;
    due = max_i64(due_at(i, edges, t), esc_received_at(i, edges));
    if (due + ESC_SLACK_MS > t || esc_final_step(i, esc_last_connected(i, t)) != NULL)
        return ESC_NEVER;
    return due;
}

static void mark_coverage(const struct esc_incident *i)
{
    const struct esc_page *previous = NULL;

    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user < 0)
            history_mark(i->s, MARK_ESC_STANDBY_PAGE);
        if (!esc_is_step(p))
            continue;
        if (previous == NULL && p > i->pages.v && p[-1].user < 0)
            history_mark(i->s, MARK_ESC_OWNER_AFTER_STANDBY);
        if (previous != NULL && previous->phase == ESC_OWNER && p->phase == ESC_ROOT)
            history_mark(i->s, i->plan->stop ? MARK_ESC_ROOT_DESPITE_STOP : MARK_ESC_ROOT);
        if (previous != NULL && p->phase == ESC_OWNER && p->round > previous->round &&
            strcmp(p->reason, "step") == 0)
            history_mark(i->s, MARK_ESC_REPEAT);
        previous = p;
    }
    if (esc_final_step(i, i->ended_at) != NULL)
        history_mark(i->s, MARK_ESC_STOPPED);
}

void esc_check_due(const struct esc_incident *i)
{
    mark_coverage(i);
    for (int64_t t = i->fired_at; t < i->ended_at; t += SAMPLE_EVERY_MS) {
        int64_t global = esc_global_overdue(i, t), standby = standby_overdue(i, t);

        if (global == ESC_NEVER && standby == ESC_NEVER)
            continue;
        history_violation(i->s, t, "I13", "%s is unacknowledged, and %s overdue since %.1f s",
                          i->name, global != ESC_NEVER ? "the next step is" : "a standby page is",
                          esc_seconds(min_i64(global, standby)));
        return;
    }
}
