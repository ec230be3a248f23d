/* Checks that an acknowledgement stops the policy's pages ("I4"), and that the policy restarts at
 * step 1 with the users who are on call when the acknowledgement ends ("restart"). */
#include "tests/sim/escalation/checks.h"

/* Returns the first request that may have ended the acknowledgement, or NULL. */
static const struct esc_action *ended_by(const struct esc_incident *i, const struct esc_action *ack)
{
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if ((esc_may_apply(a, ESC_UNACK) || esc_may_apply(a, ESC_ESCALATE)) &&
            esc_known_at(i, a->node, a->answered_at, BIT(ack->node)) >= ack->asked_at)
            return a;
    }
    return NULL;
}

static int64_t duration_ms(const struct esc_incident *i, const struct esc_action *ack)
{
    return ack->snooze_ms > 0 ? ack->snooze_ms : i->plan->ack_timeout_ms;
}

static int64_t times_out_at(const struct esc_incident *i, const struct esc_action *ack)
{
    return duration_ms(i, ack) > 0 ? ack->asked_at + duration_ms(i, ack) : ESC_NEVER;
}

/* Returns the earliest time at which the acknowledgement can time out, or end with a later snooze.
 */
static int64_t earliest_end_at(const struct esc_incident *i, const struct esc_action *ack)
{
    int64_t at = times_out_at(i, ack);

    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a->snooze_ms > 0 && esc_may_apply(a, ESC_ACK) && a->asked_at >= ack->asked_at)
            at = min_i64(at, times_out_at(i, a));
    }
    return at;
}

static void check_quiet(const struct esc_incident *i, const struct esc_action *ack, int64_t until)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->responder || p->t <= ack->answered_at || p->t >= until ||
            p->t <= esc_known_at(i, ack->node, ack->answered_at, BIT(p->node)))
            continue;
        history_violation(i->s, p->t, "I4", "%s pages %s, which was acknowledged at %s at %.1f s",
                          i->s->nodes[p->node].id, i->name, i->s->nodes[ack->node].id,
                          esc_seconds(ack->answered_at));
        return;
    }
}

/* Returns the step at which the policy must restart, or -1 if several steps are valid. A step that
 * would page only the user who unacknowledged is skipped, if the policy has another step. */
static int first_step(const struct esc_incident *i, const struct esc_action *unack, int64_t from,
                      int64_t to)
{
    const struct esc_policy *policy = &i->plan->versions[0].policies[ESC_OWNER];

    if (unack == NULL || policy->steps_n == 1)
        return 0;
    for (int k = 0; k < policy->steps_n; k++) {
        unsigned users = esc_step_users(i, &policy->steps[k], from, to);

        if ((users & BIT(unack->user)) == 0)
            return k;
        if (users != BIT(unack->user))
            return -1;
    }
    return -1;
}

static bool was_paged(const struct esc_incident *i, int step, struct esc_target target,
                      int64_t from, int64_t to)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->t < from || p->t > to)
            continue;
        /* An edge on standby restarted the escalation, and the global tier continues it. */
        if (p->user < 0 && p->t <= esc_last_connected(i, to))
            return true;
        if (esc_is_step(p) && p->phase == ESC_OWNER && p->step == step &&
            (esc_target_users(i->plan, target, from, to) & BIT(p->user)) != 0)
            return true;
    }
    return false;
}

static void mark_restart(const struct esc_incident *i, const struct esc_action *ack,
                         const struct esc_action *unack, int step, int64_t at)
{
    const struct esc_step *first = &i->plan->versions[0].policies[ESC_OWNER].steps[0];

    history_mark(i->s, unack != NULL ? MARK_ESC_UNACK : MARK_ESC_TIMEOUT);
    if (unack == NULL && ack->snooze_ms > 0)
        history_mark(i->s, MARK_ESC_SNOOZE);
    if (step > 0)
        history_mark(i->s, MARK_ESC_UNACK_SKIPS);
    if (esc_final_step(i, ack->asked_at - 1) != NULL)
        history_mark(i->s, MARK_ESC_RESTART_AFTER_STOP);
    if (esc_step_users(i, first, ack->asked_at, ack->asked_at) != esc_step_users(i, first, at, at))
        history_mark(i->s, MARK_ESC_RESTART_NEW_SHIFT);
    if (esc_connected(i, at) == 0)
        history_mark(i->s, i->plan->standby_delay_ms > 0 && esc_running(i, i->edges, at) != 0
                               ? MARK_ESC_RESTART_ON_STANDBY
                               : MARK_ESC_RESTART_NO_SITE);
}

/* Checks that the policy restarts after the acknowledgement ends. `unack` is the request that ended
 * it, or NULL if it timed out. */
static void check_restart(const struct esc_incident *i, const struct esc_action *ack,
                          const struct esc_action *unack)
{
    const struct esc_action *cause = unack != NULL ? unack : ack;
    int64_t from = (unack != NULL ? unack->asked_at : times_out_at(i, ack)) - ESC_SLACK_MS;
    int64_t due = unack != NULL ? unack->answered_at : ack->answered_at + duration_ms(i, ack);
    int64_t deadline = esc_deadline(i, ESC_POLICY, cause->node, cause->answered_at, due);
    const struct esc_step *step;
    int k;

    if (deadline == ESC_NEVER || esc_may_be_acked(i, ack->asked_at, deadline, ack) ||
        esc_may_have_acted(i, ESC_ESCALATE, ~0U, ack->asked_at, deadline) ||
        (unack == NULL && esc_may_have_acted(i, ESC_UNACK, ~0U, ack->asked_at, deadline)))
        return;
    k = first_step(i, unack, from, deadline);
    if (k < 0)
        return;
    mark_restart(i, ack, unack, k, due);
    step = &i->plan->versions[0].policies[ESC_OWNER].steps[k];
    for (int n = 0; n < step->targets_n; n++) {
        if (!was_paged(i, k, step->targets[n], from, deadline))
            history_violation(
                i->s, deadline, "restart",
                "the acknowledgement of %s ended at %.1f s, but step %d was not paged", i->name,
                esc_seconds(due), k + 1);
    }
}

static void check_ack(const struct esc_incident *i, const struct esc_action *ack)
{
    const struct esc_action *end = ended_by(i, ack);
    int64_t timeout = times_out_at(i, ack), asked = end != NULL ? end->asked_at : ESC_NEVER;

    history_mark(i->s, (i->edges & BIT(ack->node)) != 0 ? MARK_ESC_EDGE_ACK : MARK_ESC_ACK);
    check_quiet(i, ack, min_i64(asked, earliest_end_at(i, ack) - ESC_SLACK_MS));
    if (timeout < asked)
        check_restart(i, ack, NULL);
    else if (end != NULL && end->verb == ESC_UNACK && esc_accepted(end) &&
             asked + ESC_SLACK_MS < earliest_end_at(i, ack) &&
             esc_known_at(i, ack->node, ack->answered_at, BIT(end->node)) <= asked)
        check_restart(i, ack, end);
}

void esc_check_acks(const struct esc_incident *i)
{
    /* Check only the first acknowledgement, because a repeated one has no effect and does not start
     * a new timeout. */
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a->verb == ESC_ACK && esc_accepted(a) &&
            !esc_may_be_acked(i, a->asked_at, a->answered_at, a))
            check_ack(i, a);
    }
}
