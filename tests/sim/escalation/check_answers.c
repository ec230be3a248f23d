/* Checks I15: API responses are accurate. A page that the API has accepted or announced must be
 * sent. */
#include "tests/sim/escalation/checks.h"

static void mark_request(const struct esc_incident *i, const struct esc_action *a,
                         enum mark_kind connected, enum mark_kind disconnected)
{
    history_mark(i->s, esc_connected(i, a->asked_at) != 0 ? connected : disconnected);
}

static void check_responder(const struct esc_incident *i, const struct esc_action *a)
{
    int64_t deadline = esc_deadline(i, ESC_REQUEST, a->node, a->answered_at, a->answered_at);
    unsigned users = esc_target_users(i->plan, a->target, a->asked_at - ESC_SLACK_MS, deadline);

    if (deadline == ESC_NEVER ||
        esc_may_have_acted(i, ESC_ACK, esc_answerers(i, a->target), a->asked_at, deadline))
        return;
    mark_request(i, a, MARK_ESC_RESPONDER, MARK_ESC_RESPONDER_NO_SITE);
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user >= 0 && (users & BIT(p->user)) != 0 && p->t >= a->asked_at && p->t <= deadline)
            return;
    }
    history_violation(i->s, deadline, "I15",
                      "%s accepted a responder for %s at %.1f s, but nobody was paged",
                      i->s->nodes[a->node].id, i->name, esc_seconds(a->asked_at));
}

static bool has_step(const struct esc_incident *i, int64_t from, int64_t to)
{
    const struct esc_page *p = esc_last_step(i, to);

    return p != NULL && p->t >= from;
}

static void check_escalate(const struct esc_incident *i, const struct esc_action *a)
{
    int64_t deadline = esc_deadline(i, ESC_REQUEST, a->node, a->answered_at, a->answered_at);

    if (deadline == ESC_NEVER || esc_may_have_acted(i, ESC_ACK, ~0U, a->asked_at, deadline))
        return;
    mark_request(i, a, MARK_ESC_ESCALATE, MARK_ESC_ESCALATE_NO_SITE);
    /* A step that another node sent at the same moment also fulfills the request. */
    if (!has_step(i, a->asked_at - ESC_SLACK_MS, deadline))
        history_violation(i->s, deadline, "I15",
                          "%s accepted escalate for %s at %.1f s, but no step was paged",
                          i->s->nodes[a->node].id, i->name, esc_seconds(a->asked_at));
}

/* Returns whether a page was sent or a failure was reported in [from, to]. Either can change the
 * time of the next step, because a failed step has a shorter delay. */
static bool has_delivery(const struct esc_incident *i, int64_t from, int64_t to)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user >= 0 && !p->responder &&
            ((p->t >= from && p->t <= to) || (p->reported_at >= from && p->reported_at <= to)))
            return true;
    }
    return false;
}

/* Checks that the next step comes at the time that the API announced. This is required only if the
 * node's state was current and nothing has changed since. */
static void check_next_step(const struct esc_incident *i, const struct esc_action *a)
{
    int64_t deadline = max_i64(a->next_step_at, a->answered_at) + ESC_SLACK_MS;
    int64_t steady_since = a->asked_at - i->plan->silent_after_ms - ESC_DUTY_MS;

    if (deadline >= i->ended_at || esc_last_change(i, deadline) > steady_since ||
        (i->plan->changed_at >= a->asked_at && i->plan->changed_at <= deadline) ||
        esc_known_at(i, a->node, steady_since, esc_running(i, i->globals, deadline)) >
            a->asked_at ||
        esc_may_have_acted(i, ESC_ACK, ~0U, a->asked_at, deadline))
        return;
    history_mark(i->s, MARK_ESC_ANNOUNCED);
    if (!has_delivery(i, a->asked_at - ESC_SLACK_MS, deadline))
        history_violation(i->s, deadline, "I15",
                          "%s announced at %.1f s the next step of %s for %.1f s, but none came",
                          i->s->nodes[a->node].id, esc_seconds(a->asked_at), i->name,
                          esc_seconds(a->next_step_at));
}

void esc_check_answers(const struct esc_incident *i)
{
    VEC_EACH (&i->actions, const struct esc_action, a) {
        if (a->verb == ESC_ADD_RESPONDER && esc_accepted(a))
            check_responder(i, a);
        if (a->verb == ESC_ESCALATE && esc_accepted(a))
            check_escalate(i, a);
        if (a->verb == ESC_SHOW && a->next_step_at != ESC_NEVER)
            check_next_step(i, a);
    }
}
