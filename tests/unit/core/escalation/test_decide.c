/* Tests the decision about the next step and the end of answers. */
#include "common/core/escalation/decide/run_state.h"

#include "tests/lib/test.h"

/* The current step began at BEGAN. The policy waits, and then pages the primary and the backup. */
enum { BEGAN = 1000000, LATER = BEGAN + 5000, WAIT_MS = 60000, DELAY_MS = 300000 };
enum { ONE_PERSON = -1, WAIT, PRIMARY, BACKUP };

static const int64_t delays_ms[] = {WAIT_MS, DELAY_MS, DELAY_MS};

static struct run_state input(const struct shared_incident *facts, struct run_state in)
{
    in.facts = facts;
    in.step.began_ms = BEGAN;
    in.policy.steps_n = 3;
    in.policy.delays_ms = delays_ms;
    in.policy.waits = in.holder.has_leading_wait = true;
    in.holder.wait_ms = WAIT_MS;
    if (in.urgency.hours_begin_ms == 0)
        in.urgency.hours_begin_ms = in.urgency.finished_hours_begin_ms = NOT_DUE;
    in.reopen_window_ms = DELAY_MS;
    in.now_ms = LATER;
    return in;
}

static int64_t defer_until_later(const void *calendar UNUSED, int64_t ms)
{
    return max_i64(ms, LATER);
}

static struct ack plain_ack = {.at_mono_ms = BEGAN};

static const struct situation {
    const char *name;
    struct shared_incident facts;
    struct run_state in;
    struct {
        enum step_cause cause;
        unsigned run;
        int step;
        int64_t due_ms;
    } next;
} situations[] = {
    {"a new incident", {.at.step = -1}, {0}, {CAUSE_POLICY, 0, WAIT, BEGAN}},
    {"no answer",
     {.at.step = PRIMARY},
     {.step.first_try_ms = 7},
     {CAUSE_POLICY, 0, BACKUP, BEGAN + 7 + DELAY_MS}},
    {"a failed page",
     {.at.step = PRIMARY},
     {.step.failed = true},
     {CAUSE_POLICY, 0, BACKUP, BEGAN + FAILED_STEP_DELAY_MS}},
    {"no one on call",
     {.at.step = PRIMARY, .empty_steps = 1},
     {0},
     {CAUSE_POLICY, 0, BACKUP, BEGAN}},
    {"a gap",
     {.at.step = PRIMARY},
     {.firings.is_resolved = true},
     {CAUSE_POLICY, 0, BACKUP, NOT_DUE}},
    {"a return from a gap",
     {.at.step = PRIMARY, .ends.gaps = 1},
     {0},
     {CAUSE_POLICY, 0, BACKUP, BEGAN + DELAY_MS}},
    {"ended firings",
     {.at.step = PRIMARY, .ends = {1, 1}},
     {.firings.reopened_ms = LATER},
     {CAUSE_FIRED_AGAIN, 1, WAIT, LATER}},
    {"the end of a silence",
     {.at.step = BACKUP},
     {.firings.resumed_ms = LATER},
     {CAUSE_RESUMED, 0, BACKUP, LATER}},
    {"a firing during a pause",
     {.at.step = BACKUP},
     {.firings = {.resumed_ms = LATER, .are_all_new = true}},
     {CAUSE_FIRING_IN_PAUSE, 1, WAIT, LATER}},
    {"a wrong resolved notification",
     {.at.step = BACKUP},
     {.step.was_reported_resolved = true},
     {CAUSE_REPORTED_RESOLVED, 0, BACKUP, BEGAN}},
    {"a firing after a finished run",
     {.at.step = BACKUP},
     {.step.round_reached = true, .firings.unnamed_since_ms = LATER, .policy.stops = true},
     {CAUSE_UNNAMED_FIRING, 1, PRIMARY, LATER + WAIT_MS}},
    {"an answer",
     {.acks = {&plain_ack, 1}, .at.step = PRIMARY},
     {0},
     {CAUSE_POLICY, 0, BACKUP, NOT_DUE}},
    {"a third uncovered firing",
     {.acks = {&plain_ack, 1}, .new_alerts = {1, LATER, 2, .mono_ms = BEGAN}},
     {.holder.acker_goes_first = true},
     {CAUSE_UNCOVERED_FIRING, 1, ONE_PERSON, BEGAN + 2 * NEW_ALERTS_INTERVAL_MS}},
    {"a more severe firing",
     {.acks = {&plain_ack, 1}, .new_alerts = {1, LATER, 2, .mono_ms = BEGAN}},
     {.severity_rose = true},
     {CAUSE_UNCOVERED_FIRING, 1, PRIMARY, LATER + WAIT_MS}},
    {"the end of an answer",
     {.restart = {.run = 1, .mono_ms = LATER}},
     {0},
     {CAUSE_ANSWER_ENDED, 1, PRIMARY, LATER}},
    {"a request to escalate",
     {.at.step = PRIMARY, .low_urgency_step = true},
     {.request = {REQUEST_ESCALATION, LATER - BEGAN, .is_open = true}},
     {CAUSE_POLICY, 0, BACKUP, LATER}},
    {"a request for high urgency",
     {.at.step = PRIMARY, .low_urgency_step = true},
     {.request = {REQUEST_ESCALATION, LATER - BEGAN, .is_open = true, .raises_urgency = true,
                  .by = "sam"}},
     {CAUSE_URGENCY, 1, PRIMARY, LATER}},
    {"an assignee",
     {.at.step = BACKUP},
     {.request.kind = REQUEST_NEW_ASSIGNEE, .holder.has_assignee = true},
     {CAUSE_ASSIGNED, 1, ONE_PERSON, BEGAN}},
    {"no answer from the assignee",
     {.at = {.to_acker = true, .to_assignee = true, .skips_wait = true}},
     {.holder.has_assignee = true},
     {CAUSE_POLICY, 0, PRIMARY, BEGAN + DELAY_MS}},
    {"the start of support hours",
     {.at.step = BACKUP},
     {.urgency.hours_begin_ms = LATER},
     {CAUSE_SUPPORT_HOURS, 1, PRIMARY, LATER}},
    {"a deferred first step",
     {.at.step = -1},
     {.urgency.defer = defer_until_later},
     {CAUSE_POLICY, 0, PRIMARY, LATER}},
    {"an added wait step",
     {.at.first_paging_step = 1},
     {0},
     {CAUSE_POLICY, 0, BACKUP, BEGAN + DELAY_MS}},
};

static void each_situation_has_its_next_step(void **state UNUSED)
{
    for (const struct situation *s = situations; s < situations + ARRAY_SIZE(situations); s++) {
        const struct run_state in = input(&s->facts, s->in);
        struct next_step next = rule_next(&in).next;
        int step = next.at.to_acker ? ONE_PERSON : next.at.step;

        if (!next.exists || next.cause != s->next.cause || next.at.run != s->next.run ||
            step != s->next.step || next.due_mono_ms != s->next.due_ms)
            fail_msg("%s: cause %d, run %u, step %d, due at %ld", s->name, (int)next.cause,
                     next.at.run, step, next.due_mono_ms);
        assert_true(position_cmp(&next.at, &s->facts.at) > 0);
    }
}

/* The next step has the same number as the current one had, and must still be later in a merge. */
static void removing_the_wait_step_does_not_move_the_run(void **state UNUSED)
{
    for (int step = WAIT; step <= PRIMARY; step++) {
        const struct shared_incident facts = {.at = {.step = step, .first_paging_step = 2}};
        struct run_state in = input(&facts, (struct run_state){0});
        struct next_step next;

        in.policy = (struct decide_policy){.steps_n = 2, .delays_ms = delays_ms + 1};
        in.holder.has_leading_wait = false;
        next = rule_next(&in).next;
        assert_int_equal(next.at.step, step);
        assert_int_equal(next.due_mono_ms, step == WAIT ? BEGAN : BEGAN + DELAY_MS);
        assert_int_equal(next.at.round, next.at.first_round);
        assert_true(position_cmp(&next.at, &facts.at) > 0);
    }
}

static void answers_end_by_time_or_after_a_gap(void **state UNUSED)
{
    struct {
        struct ack ack;
        int64_t expire_ms, outlived_ms;
    } cases[] = {
        {{.at_mono_ms = BEGAN}, BEGAN + MS_PER_H, NOT_DUE},
        {{.at_mono_ms = BEGAN, .outlived = true}, BEGAN + MS_PER_H, LATER + DELAY_MS},
        {{.at_mono_ms = BEGAN, .outlived = true, .lapsed = true}, BEGAN + MS_PER_H, LATER},
        {{.at_mono_ms = BEGAN, .snooze_ms = MS_PER_DAY, .outlived = true, .lapsed = true},
         BEGAN + MS_PER_DAY,
         NOT_DUE},
        {{.revoked = true}, NOT_DUE, NOT_DUE},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        const struct shared_incident facts = {.acks = {&cases[n].ack, 1}};
        const struct run_state in = input(
            &facts, (struct run_state){.firings = {.gap_ended_ms = LATER, .reopened_ms = LATER},
                                       .policy.ack_timeout_ms = MS_PER_H});

        assert_int_equal(rule_next(&in).answers_expire_ms, cases[n].expire_ms);
        assert_int_equal(rule_next(&in).answers_outlived_ms, cases[n].outlived_ms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_situation_has_its_next_step),
        cmocka_unit_test(removing_the_wait_step_does_not_move_the_run),
        cmocka_unit_test(answers_end_by_time_or_after_a_gap),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
