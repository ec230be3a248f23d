/* Checks notification rules. The rules of a user or an added responder run to completion ("rules"),
 * unless an acknowledgement cancels them or the user goes off call ("stale"). After a failed
 * delivery, the next contact method or step follows without the usual delay ("reach"). */
#include "tests/sim/escalation/checks.h"

/* Returns the page that started the sequence of notification rules to which p belongs, or NULL. */
static const struct esc_page *start_of(const struct esc_incident *i, const struct esc_page *p)
{
    for (size_t n = (size_t)(p - i->pages.v) + 1; n > 0; n--) {
        const struct esc_page *q = &i->pages.v[n - 1];

        if (q->user == p->user && q->rule == 0 && !q->redial && q->responder == p->responder &&
            (p->responder || p->redial || esc_same_step(p, q)))
            return q;
    }
    return NULL;
}

/* Returns the earliest time at which the page may have been due, given the node and link changes
 * that may have delayed it. */
static int64_t earliest_due(const struct esc_incident *i, const struct esc_page *p)
{
    int64_t t = p->t - ESC_SLACK_MS;

    while (t > i->fired_at && !esc_must_page(i, ESC_POLICY, t))
        t -= MS_PER_S;
    return t - ESC_SLACK_MS;
}

/* ---- Pages that must be sent ---- */

static bool stays_on_call(const struct esc_incident *i, struct esc_target target,
                          const struct esc_page *start, int64_t until)
{
    return esc_target_users(i->plan, target, earliest_due(i, start), until + ESC_SLACK_MS) ==
           BIT(start->user);
}

static bool responder_rules_continue(const struct esc_incident *i, const struct esc_page *start,
                                     int64_t until)
{
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (!esc_may_apply(a, ESC_ADD_RESPONDER) || a->asked_at > start->t ||
            (esc_answerers(i, a->target) & BIT(start->user)) == 0)
            continue;
        if (!stays_on_call(i, a->target, start, until) ||
            esc_may_have_acted(i, ESC_ACK, esc_answerers(i, a->target), a->asked_at, until))
            return false;
    }
    return true;
}

/* Returns whether the notification rules that began with `start` must still be running at time
 * `until`. */
static bool rules_continue(const struct esc_incident *i, const struct esc_page *start,
                           int64_t until)
{
    bool on_call = false;

    if (until == ESC_NEVER ||
        esc_may_have_acted(i, ESC_ESCALATE, BIT(start->user), start->t, until))
        return false;
    if (start->responder)
        return responder_rules_continue(i, start, until);
    for (int k = 0; k < esc_step_of(i, start)->targets_n; k++)
        on_call |= stays_on_call(i, esc_step_of(i, start)->targets[k], start, until);
    return on_call && !esc_may_be_acked(i, start->t, until, NULL) &&
           !esc_silent_round_ended(i, until);
}

static bool has_page(const struct esc_incident *i, const struct esc_page *after, int rule,
                     int64_t until)
{
    /* If a step names the user again while a page is still being sent, that page is not sent
     * twice. */
    int64_t from = rule == after->rule ? after->t : after->t - ESC_SLACK_MS;

    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p != after && p->user == after->user && p->rule == rule && p->t >= from &&
            p->t <= until)
            return true;
    }
    return false;
}

static bool is_same_page(const struct esc_page *p, const struct esc_page *q)
{
    return q->user == p->user && q->rule == p->rule && q->reason == p->reason &&
           (p->responder || esc_same_step(p, q));
}

/* Returns whether p repeats an earlier page. Both have the same key, so a delivery report cannot
 * distinguish them. */
static bool repeats_a_page(const struct esc_incident *i, const struct esc_page *p)
{
    for (const struct esc_page *q = i->pages.v; q < p; q++) {
        if (is_same_page(p, q))
            return true;
    }
    return false;
}

/* Returns the last copy of the page. If two nodes sent the same step, the notification rules count
 * from the later one. */
static const struct esc_page *last_copy(const struct esc_incident *i, const struct esc_page *p)
{
    const struct esc_page *last = p;

    VEC_EACH (&i->pages, const struct esc_page, q) {
        if (q > p && is_same_page(p, q))
            last = q;
    }
    return last;
}

static void mark_rule(const struct esc_incident *i, const struct esc_page *start, int64_t due)
{
    history_mark(i->s, esc_connected(i, due) != 0 ? MARK_ESC_RULE : MARK_ESC_RULE_NO_SITE);
    if (start->responder && esc_may_have_acted(i, ESC_ACK, ~0U, start->t, due))
        history_mark(i->s, MARK_ESC_RESPONDER_OUTLASTS_ACK);
}

static void check_later_rules(const struct esc_incident *i, const struct esc_page *start)
{
    const struct esc_user *u = &i->plan->users[start->user];

    for (int k = 1; k < u->rules_n; k++) {
        int64_t due = last_copy(i, start)->t + u->rules[k].after_ms;
        int64_t deadline = esc_deadline(i, ESC_REQUEST, start->node, start->t, due);

        if (!rules_continue(i, start, deadline))
            return;
        mark_rule(i, start, due);
        if (!has_page(i, start, k, deadline))
            history_violation(i->s, deadline, "rules",
                              "%s was paged for %s at %.1f s, but the %s due at %.1f s never came",
                              esc_user_names[start->user], i->name, esc_seconds(start->t),
                              esc_method_names[u->rules[k].method], esc_seconds(due));
    }
}

/* ---- Failed deliveries ---- */

/* Returns whether all pages sent to the users since `from` have failed, and every node knows that
 * by time t. */
static bool all_failed(const struct esc_incident *i, unsigned users, int64_t from, int64_t t)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user >= 0 && (users & BIT(p->user)) != 0 && p->t >= from && p->t <= t &&
            esc_failure_known_at(i, p, t) > t)
            return false;
    }
    return true;
}

static void check_next_method(const struct esc_incident *i, const struct esc_page *p)
{
    const struct esc_user *u = &i->plan->users[p->user];
    const struct esc_page *start = start_of(i, p);
    bool busy = p->outcome == ESC_BUSY;
    int rule = busy ? p->rule : p->rule + 1;
    int64_t deadline = esc_deadline(i, ESC_REQUEST, p->reported_to, p->reported_at,
                                    p->reported_at + (busy ? ESC_REDIAL_MS : 0));

    if (rule == u->rules_n || start == NULL || !rules_continue(i, start, deadline))
        return;
    if (has_page(i, busy ? p : start, rule, deadline))
        history_mark(i->s, MARK_ESC_REJECTED + (int)(p->outcome - ESC_REJECTED));
    else if (all_failed(i, BIT(p->user), start->t, deadline))
        history_violation(
            i->s, deadline, "reach", "the %s to %s for %s failed at %.1f s, but no %s followed",
            esc_method_names[u->rules[p->rule].method], esc_user_names[p->user], i->name,
            esc_seconds(p->reported_at), esc_method_names[u->rules[rule].method]);
}

/* Returns whether the last contact method of every user in the step has had its final attempt by
 * time t. */
static bool tried_everything(const struct esc_incident *i, const struct esc_page *step, int64_t t)
{
    unsigned waiting = 0;

    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user < 0 || p->responder || p->t > t || !esc_same_step(p, step))
            continue;
        if (p->rule + 1 == i->plan->users[p->user].rules_n && p->outcome != ESC_BUSY)
            waiting &= ~BIT(p->user);
        else
            waiting |= BIT(p->user);
    }
    return waiting == 0;
}

static void check_next_step(const struct esc_incident *i, const struct esc_page *p)
{
    const struct esc_page *step = esc_last_step(i, p->t);
    int64_t due = p->reported_at + ESC_FAILED_STEP_MS;
    int64_t deadline = esc_deadline(i, ESC_POLICY, p->reported_to, p->reported_at, due);

    if (step == NULL || deadline == ESC_NEVER || !tried_everything(i, step, p->t) ||
        esc_may_be_acked(i, step->t, deadline, NULL) || esc_final_step(i, p->t) != NULL ||
        esc_silent_round_ended(i, deadline))
        return;
    VEC_EACH (&i->pages, const struct esc_page, q) {
        if (q->user >= 0 && !q->responder && q->t >= step->t - ESC_SLACK_MS && q->t <= deadline &&
            !(esc_is_step(q) && q->t > p->t) &&
            (q->reported_at > p->reported_at || esc_failure_known_at(i, q, deadline) > deadline))
            return;
    }
    history_mark(i->s, MARK_ESC_FAILED_STEP);
    VEC_EACH (&i->pages, const struct esc_page, q) {
        if (q->t >= step->t && q->t <= deadline &&
            (q->user < 0 || (esc_is_step(q) && !esc_same_step(q, step))))
            return;
    }
    history_violation(i->s, deadline, "reach",
                      "step %d.%d.%d of %s had failed at %.1f s, but the next one did not follow",
                      step->phase, step->round, step->step, i->name, esc_seconds(p->reported_at));
}

/* ---- Pages that must not be sent ---- */

/* Returns the users that any step of either policy names at any time in [from, to]. */
static unsigned on_call(const struct esc_incident *i, int64_t from, int64_t to)
{
    unsigned users = 0;

    for (int phase = 0; phase < ESC_PHASES; phase++) {
        const struct esc_policy *policy = &i->plan->versions[0].policies[phase];

        for (int k = 0; k < policy->steps_n; k++)
            users |= esc_step_users(i, &policy->steps[k], from, to);
    }
    return users;
}

static void check_on_call(const struct esc_incident *i, const struct esc_page *p)
{
    int64_t from = esc_is_step(p) ? earliest_due(i, p) : p->t - ESC_SLACK_MS;

    if ((on_call(i, from, p->t + ESC_SLACK_MS) & BIT(p->user)) == 0)
        history_violation(i->s, p->t, "stale", "%s pages %s for %s, who is not on call",
                          i->s->nodes[p->node].id, esc_user_names[p->user], i->name);
}

static void check_not_canceled(const struct esc_incident *i, const struct esc_page *p)
{
    const struct esc_page *start = start_of(i, p);

    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (start == NULL || a->verb != ESC_ACK || !esc_accepted(a) ||
            (p->responder && a->user != p->user) ||
            a->asked_at <= esc_known_at(i, start->node, start->t, BIT(a->node)) ||
            esc_known_at(i, a->node, a->answered_at, BIT(p->node)) >= p->t)
            continue;
        history_violation(
            i->s, p->t, "stale",
            "%s pages %s for %s by a rule that the acknowledgement at %.1f s canceled",
            i->s->nodes[p->node].id, esc_user_names[p->user], i->name, esc_seconds(a->asked_at));
        return;
    }
}

static void mark_canceled(const struct esc_incident *i, const struct esc_page *start)
{
    const struct esc_user *u = &i->plan->users[start->user];
    int64_t due = start->t + u->rules[u->rules_n - 1].after_ms;

    if (has_page(i, start, u->rules_n - 1, due) || u->rules_n == 1 || due >= i->ended_at)
        return;
    if (esc_may_have_acted(i, ESC_ACK, ~0U, start->t, due))
        history_mark(i->s, MARK_ESC_RULE_CANCELED);
    else if ((on_call(i, due, due) & BIT(start->user)) == 0)
        history_mark(i->s, MARK_ESC_RULE_OFF_CALL);
}

void esc_check_rules(const struct esc_incident *i)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user < 0)
            continue;
        if (p->rule > 0 || p->redial)
            check_not_canceled(i, p);
        else if (!repeats_a_page(i, p))
            check_later_rules(i, p);
        if (p->reported_at != ESC_NEVER && !repeats_a_page(i, p))
            check_next_method(i, p);
        if (p->responder)
            continue;
        check_on_call(i, p);
        if (esc_is_step(p))
            mark_canceled(i, p);
        if (p->reported_at != ESC_NEVER)
            check_next_step(i, p);
    }
}
