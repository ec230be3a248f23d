/* The rules for the effect and the end of answers. */
#include "common/core/escalation/decide_rules.h"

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
int64_t rule_answers_expire(const struct decide_input *in)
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
int64_t rule_answers_outlived(const struct decide_input *in)
{
    if (in->firings.is_resolved || in->firings.is_one_problem || !answers_precede_gap(in->facts))
        return NOT_DUE;
    if (answers_precede_end(in->facts))
        return in->firings.reopened_ms;
    return in->firings.is_suppressed ? NOT_DUE : in->firings.gap_ended_ms + in->reopen_window_ms;
}
