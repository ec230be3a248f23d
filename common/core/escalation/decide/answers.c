/* The rules for the effect and the end of answers. */
#include "common/core/escalation/decide/rules.h"

#include "common/base/vec.h"

bool answers_exist(const struct shared_incident *facts)
{
    VEC_EACH (&facts->acks, const struct ack, a) {
        if (!a->revoked)
            return true;
    }
    return false;
}

/* M4: a run ends when an answer covers any of its firings. */
bool answers_stop_run(const struct shared_incident *facts)
{
    VEC_EACH (&facts->acks, const struct ack, a) {
        if (!a->revoked && (facts->new_alerts.n == 0 || a->lap >= facts->at.lap))
            return true;
    }
    return false;
}

bool answers_precede_gap(const struct shared_incident *facts)
{
    VEC_EACH (&facts->acks, const struct ack, a) {
        if (!a->revoked && !a->outlived)
            return false;
    }
    return answers_exist(facts) && ack_list_snooze(&facts->acks) == NULL;
}

bool answers_precede_end(const struct shared_incident *facts)
{
    VEC_EACH (&facts->acks, const struct ack, a) {
        if (!a->revoked && !a->lapsed)
            return false;
    }
    return answers_precede_gap(facts);
}

/* R6: ack_timeout counts from the newest answer, and the end of a snooze takes precedence. Neither
 * matters while the policy is paging for uncovered firings. */
int64_t rule_answers_expire(const struct run_state *in)
{
    const struct shared_incident *facts = in->facts;
    const struct ack *snooze = ack_list_snooze(&facts->acks);
    bool pages_acker = facts->at.to_acker && !facts->at.to_assignee && answers_exist(facts);
    int64_t newest_ms = 0;

    if (in->firings.is_resolved || !(answers_stop_run(facts) || pages_acker))
        return NOT_DUE;
    if (snooze != NULL)
        return snooze->at_mono_ms + snooze->snooze_ms;
    VEC_EACH (&facts->acks, const struct ack, a) {
        if (!a->revoked)
            newest_ms = max_i64(newest_ms, a->at_mono_ms);
    }
    return in->policy.ack_timeout_ms > 0 ? newest_ms + in->policy.ack_timeout_ms : NOT_DUE;
}

/* R6: an acknowledgement ends with its firings, or one reopen_window after a shorter gap. */
int64_t rule_answers_outlived(const struct run_state *in)
{
    if (in->firings.is_resolved || in->firings.is_one_problem || !answers_precede_gap(in->facts))
        return NOT_DUE;
    if (answers_precede_end(in->facts))
        return in->firings.reopened_ms;
    return in->firings.is_suppressed ? NOT_DUE : in->firings.gap_ended_ms + in->reopen_window_ms;
}

/* A run for uncovered firings may have begun at the same time, and does not replace the restart. */
bool restart_is_pending(const struct shared_incident *facts)
{
    const struct position *at = &facts->at;

    if (facts->restart.lap != at->lap)
        return facts->restart.lap > at->lap;
    return at->lap > 0 && at->to_acker && !at->to_assignee && !answers_exist(facts);
}

bool answers_leave_no_run(const struct shared_incident *facts, bool had_stopped)
{
    return had_stopped ? !answers_stop_run(facts)
                       : facts->at.to_acker && !facts->at.to_assignee && !answers_exist(facts);
}

/* ---- the facts that end answers ---- */

static void end_answer(const struct decide_input *in, const struct ack *a, struct new_facts *ret)
{
    add_indexed(ret, FACT_ANSWER_ENDED, (size_t)(a - in->facts->acks.v));
}

/* The pages that an answer has stopped do not resume. */
static void cancel_stopped_pages(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->marks, const struct mark, m) {
        if (mark_is_pending(m) && !mark_is_requested(m) && is_answered(in))
            (void)change_page(ret, FACT_PAGE_CANCELED, m);
    }
}

static void end_all_answers(const struct decide_input *in, struct new_facts *ret)
{
    cancel_stopped_pages(in, ret);
    VEC_EACH (&in->facts->acks, const struct ack, a) {
        if (!a->revoked)
            end_answer(in, a, ret);
    }
}

/* R6: an escalation or a reassignment also ends the answers that a partition kept from it. */
void rule_missed_answer(const struct decide_input *in, struct new_facts *ret)
{
    const struct incident_action *d = actions_last_request(in->facts);

    if (d == NULL || d->answered || !in->requests_are_ordered)
        return;
    VEC_EACH (&in->facts->acks, const struct ack, a) {
        if (a->revoked || !request_missed_answer(d, a))
            continue;
        if (actions_step_override(in->facts) == d)
            cancel_stopped_pages(in, ret);
        end_answer(in, a, ret);
        return;
    }
}

/* R6: an answer ends when its user is removed. */
void rule_removed_user(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->acks, const struct ack, a) {
        if (ret->n == 0 && !in->facts->resolved && !a->revoked && a->by_user &&
            !user_is(in, str_from(a->user), USER_HAS_ACCESS))
            end_answer(in, a, ret);
    }
}

/* M4: no run begins if one has been paging for other firings since the incident reopened. */
void rule_end_outlived_answers(const struct decide_input *in, struct new_facts *ret)
{
    const struct position *at = &in->facts->at;

    if (in->facts->acks.n == 0 || decide(in).answers_outlived_ms > in->now_ms)
        return;
    end_all_answers(in, ret);
    if (is_answered(in) || (at->to_acker && !at->to_assignee) ||
        (in->run_has_finished && in->step_began_ms < in->firings.reopened_ms))
        add_fact(ret, FACT_RESET)->reset.begins_run = true;
}

void rule_end_expired_answers(const struct decide_input *in, struct new_facts *ret)
{
    if (in->facts->acks.n == 0 || decide(in).answers_expire_ms > in->now_ms)
        return;
    end_all_answers(in, ret);
    add_fact(ret, FACT_RESTART)->restart.skip = STR_EMPTY;
}
