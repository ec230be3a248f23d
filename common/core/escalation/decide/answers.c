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
    /* The answer for the current run is usually the last one. */
    for (size_t n = facts->acks.n; n-- > 0;) {
        const struct ack *a = &facts->acks.v[n];

        if (!a->revoked && (facts->new_alerts.n == 0 || a->run >= facts->at.run))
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
    return answers_exist(facts) && !ack_list_snoozes_all(&facts->acks);
}

bool answers_precede_end(const struct shared_incident *facts)
{
    VEC_EACH (&facts->acks, const struct ack, a) {
        if (!a->revoked && !a->lapsed)
            return false;
    }
    return answers_precede_gap(facts);
}

/* M3, R6: returns the end of the answers for a firing that `acks` cover. That is the end of its
 * snooze, or else ack_timeout after the incident's newest answer. */
static int64_t expiry_of(const struct ack_list *l, uint64_t acks, int64_t timeout_ms)
{
    const struct ack *snooze = ack_list_snooze_of(l, acks);
    int64_t newest_ms = INT64_MIN;

    if (snooze != NULL)
        return ack_snooze_end_mono(snooze);
    if (timeout_ms <= 0)
        return NOT_DUE;
    VEC_EACH (l, const struct ack, a) {
        if (!a->revoked)
            newest_ms = max_i64(newest_ms, a->at_mono_ms);
    }
    return newest_ms + timeout_ms;
}

/* R6: no answer expires while the policy is escalating for other firings. */
static bool answers_may_expire(const struct run_state *in)
{
    const struct shared_incident *facts = in->facts;

    if (in->firings.is_resolved || !answers_exist(facts))
        return false;
    if (answers_stop_run(facts) || position_pages_acker(&facts->at))
        return true;
    /* M3: after a finished run, the end of an answer pages only for the answer's own firings. */
    if (!ack_list_covers_unsuppressed(&facts->acks))
        return false;
    return !in->step.has_pages_left && !rule_successor(in).exists;
}

/* M3, M9: the first end that concerns an unsuppressed firing counts. Without such a firing, the
 * answers stay until the last end, because each firing may return before its own. */
int64_t rule_answers_expire(const struct run_state *in)
{
    const struct ack_list *l = &in->facts->acks;
    int64_t first_ms = NOT_DUE, last_ms;

    if (!answers_may_expire(in))
        return NOT_DUE;
    last_ms = expiry_of(l, ACKS_ALL, in->policy.ack_timeout_ms);
    VEC_EACH (&l->groups, const struct answered_group, group) {
        int64_t ms = expiry_of(l, group->by.acks, in->policy.ack_timeout_ms);

        last_ms = max_i64(last_ms, ms);
        if (!group->by.is_suppressed)
            first_ms = min_i64(first_ms, ms);
    }
    return min_i64(first_ms, last_ms);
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

    if (facts->restart.run != at->run)
        return facts->restart.run > at->run;
    if (at->follows_answer && facts->restart.skip[0] != '\0')
        return !answers_exist(facts);
    return at->run > 0 && position_pages_acker(at) && !answers_exist(facts);
}

bool answers_leave_no_run(const struct shared_incident *facts, bool had_stopped)
{
    if (had_stopped)
        return !answers_stop_run(facts);
    return position_pages_acker(&facts->at) && !answers_exist(facts);
}

/* ---- the facts that end answers ---- */

static void end_answer(const struct decide_input *in, const struct ack *a, struct new_facts *ret)
{
    REQUIRE(in->violations, !a->revoked);
    add_indexed(ret, FACT_ANSWER_ENDED, (size_t)(a - in->facts->shared.acks.v));
}

/* The pages that an answer has stopped do not resume. */
static void cancel_stopped_pages(const struct decide_input *in, struct new_facts *ret)
{
    VEC_EACH (&in->facts->step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && !step_page_is_requested(page) && is_answered(in))
            (void)change_page(ret, FACT_PAGE_CANCELED, page);
    }
}

/* M3: a snooze stays while its alerts are in a gap, unless one of the ending snoozes replaced it.
 */
static bool is_running_snooze(const struct decide_input *in, const struct ack *a, uint64_t ending)
{
    const struct ack_list *l = &in->facts->shared.acks;

    return ack_list_snooze_of(l, ending | ack_bit(l, a)) == a &&
           ack_snooze_end_mono(a) > in->now_ms;
}

/* M3: returns the answers that stay in effect, because they cover no firing that is due for a page.
 * If `are_outlived` is set, that page is due for every firing that is not snoozed. */
static uint64_t lasting_answers(const struct decide_input *in, bool are_outlived)
{
    const struct ack_list *l = &in->facts->shared.acks;
    int64_t timeout_ms = in->policies[in->facts->shared.at.phase].ack_timeout_ms;
    uint64_t ending = 0, lasting = 0;

    if (!ack_list_covers_unsuppressed(l))
        return 0;
    VEC_EACH (&l->groups, const struct answered_group, group) {
        bool is_outlived = are_outlived && ack_list_snooze_of(l, group->by.acks) == NULL;

        if (is_outlived || expiry_of(l, group->by.acks, timeout_ms) <= in->now_ms)
            ending |= group->by.acks;
        else
            lasting |= group->by.acks;
    }
    VEC_EACH (l, const struct ack, a) {
        if (is_running_snooze(in, a, ending))
            lasting |= ack_bit(l, a);
    }
    return lasting & ~ending;
}

/* Ends all answers except `lasting`. Returns whether one of those has ended the current run. */
static bool end_other_answers(const struct decide_input *in, uint64_t lasting,
                              struct new_facts *ret)
{
    bool stays_ended = false;

    cancel_stopped_pages(in, ret);
    VEC_EACH (&in->facts->shared.acks, const struct ack, a) {
        if (a->revoked)
            continue;
        if ((lasting & ack_bit(&in->facts->shared.acks, a)) == 0)
            end_answer(in, a, ret);
        else if (a->run >= in->facts->shared.at.run)
            stays_ended = true;
    }
    return stays_ended;
}

/* R6: an escalation or a reassignment also ends the answers that a partition kept from it. */
void rule_missed_answer(const struct decide_input *in, struct new_facts *ret)
{
    const struct incident_action *d = actions_last_request(in->facts);

    if (d == NULL || d->answered)
        return;
    VEC_EACH (&in->facts->shared.acks, const struct ack, a) {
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
    const char *checked = NULL; /* Consecutive answers are usually from the same user. */

    if (in->facts->resolved)
        return;
    VEC_EACH (&in->facts->shared.acks, const struct ack, a) {
        if (a->revoked)
            continue;
        /* A name that was never in the configuration has not been removed from it. */
        if (!a->by_user)
            continue;
        if (checked != NULL && a->user != NULL && strcmp(a->user, checked) == 0)
            continue;
        checked = a->user;
        if (user_is(in, str_from(a->user), USER_HAS_ACCESS))
            continue;
        end_answer(in, a, ret);
        return;
    }
}

/* M3, M4: outlived answers begin a run, unless one is still paging for other firings. */
static bool outlived_answers_begin_run(const struct decide_input *in)
{
    if (is_answered(in) || position_pages_acker(&in->facts->shared.at))
        return true;
    if (!in->run_has_finished)
        return false;
    if (ack_list_covers_unsuppressed(&in->facts->shared.acks))
        return true;
    return in->step_began_ms < in->firings.reopened_ms && answers_precede_end(&in->facts->shared);
}

void rule_end_outlived_answers(const struct decide_input *in, struct new_facts *ret)
{
    if (in->facts->shared.acks.n == 0 || decide(in).answers_outlived_ms > in->now_ms)
        return;
    (void)end_other_answers(in, lasting_answers(in, true), ret);
    if (outlived_answers_begin_run(in))
        add_fact(ret, FACT_RESET)->reset.begins_run = true;
}

void rule_end_expired_answers(const struct decide_input *in, struct new_facts *ret)
{
    if (in->facts->shared.acks.n == 0 || decide(in).answers_expire_ms > in->now_ms)
        return;
    /* Leave the run that a lasting answer has ended, or the firings would wait like new ones. */
    if (end_other_answers(in, lasting_answers(in, false), ret))
        add_fact(ret, FACT_RESET)->reset.begins_run = true;
    add_fact(ret, FACT_RESTART)->restart.skip = STR_EMPTY;
}
