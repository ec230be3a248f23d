#include "common/core/escalation/decide/rules.h"

static struct run_state run_state_of(const struct decide_input *in, const char *skip)
{
    REQUIRE(in->violations, in->facts->shared.at.phase < ARRAY_SIZE(in->policies));
    REQUIRE(in->violations, in->policies[in->facts->shared.at.phase].steps_n > 0);
    REQUIRE(in->violations, in->firings.is_resolved == in->facts->resolved);
    return (struct run_state){.facts = &in->facts->shared,
                              .step = outcome_of(in),
                              .firings = in->firings,
                              .request = request_of(in),
                              .policy = in->policies[in->facts->shared.at.phase],
                              .holder = holder_of(in, skip),
                              .urgency = in->urgency,
                              .reopen_window_ms = in->reopen_window_ms,
                              .configured_ms = in->configured_ms,
                              .now_ms = in->now_ms};
}

/* R1: stale alerts escalate through one round of the root team's policy. */
static enum run_pause pause_at_unreachable_sites(const struct decide_input *in,
                                                 const struct position *next)
{
    const struct shared_incident *shared = &in->facts->shared;

    REQUIRE(in->violations, in->sites.are_unreachable);
    if (in->sites.hold)
        return PAUSED_BY_RULE;
    /* A site has confirmed the alerts since the current step, so they were not stale then. */
    if (in->sites.were_heard)
        return NOT_PAUSED;
    /* The root team's round for the stale alerts has not begun. */
    if (!shared->last_silent_round || shared->at.step < 0)
        return NOT_PAUSED;
    /* A new run begins with the team again. */
    if (next->run != shared->at.run)
        return NOT_PAUSED;
    /* The round has steps left. */
    if (next->round == shared->at.round)
        return NOT_PAUSED;
    return PAUSED_AFTER_ROOT_ROUND;
}

static void limit_at_unreachable_sites(const struct decide_input *in,
                                       const struct decide_request *request, struct decision *d)
{
    /* R1: stale alerts get only the steps of the policy. */
    d->unnamed_page_ms = NOT_DUE;
    if (d->next.due_mono_ms == NOT_DUE)
        return;
    /* R7: a step that a person has asked for does not wait for the sites. */
    if (request->is_awaited && !is_answered(in))
        return;
    d->pause = pause_at_unreachable_sites(in, &d->next.at);
    if (d->pause != NOT_PAUSED)
        d->next.due_mono_ms = NOT_DUE;
    else
        d->next.due_mono_ms = max_i64(d->next.due_mono_ms, in->sites.silent_ms);
}

/* M2: a higher severity skips the spacing. The lookup is made only if a spacing can apply. */
static bool severity_skips_spacing(const struct decide_input *in)
{
    const struct shared_incident *shared = &in->facts->shared;

    if (shared->new_alerts.rounds == 0)
        return false;
    if (shared->new_alerts.n == 0 && in->firings.unnamed_since_ms == 0)
        return false;
    return in->lookups->severity(in->of, shared->severity_paged) > shared->severity_paged;
}

static struct next_step follow_escalation(const struct decide_input *in,
                                          const struct decide_request *r, struct next_step next)
{
    if (r->kind != REQUEST_ESCALATION || !r->is_open)
        return next;
    if (next.cause == CAUSE_POLICY || next.cause == CAUSE_ANSWER_ENDED)
        next.at = decide_escalation(in, next.at, r->by);
    return next;
}

static bool is_leading_wait(const struct decide_input *in, const struct position *at)
{
    return in->policies[0].waits && at->phase == 0 && at->step == 0 && !at->to_acker;
}

struct decision decide(const struct decide_input *in)
{
    struct run_state run = run_state_of(in, restarting_user(in->facts));
    struct decision d;

    run.severity_rose = severity_skips_spacing(in);
    run.step.was_reported_resolved = step_is_misinformed(in) && in->lookups->is_confirmed(in->of);
    d = rule_next(&run);
    d.next = follow_escalation(in, &run.request, d.next);
    if (in->firings.inhibited_until_ms != 0)
        d.next.due_mono_ms = max_i64(d.next.due_mono_ms, in->firings.inhibited_until_ms);
    /* M2: a leading `wait` step runs at the same time as group_wait. */
    if (in->firings.group_wait_ends_ms != 0 && !is_leading_wait(in, &d.next.at))
        d.next.due_mono_ms = max_i64(d.next.due_mono_ms, in->firings.group_wait_ends_ms);
    if (in->sites.are_unreachable)
        limit_at_unreachable_sites(in, &run.request, &d);
    d.wake_ms = min_i64(d.next.due_mono_ms, min_i64(d.answers_expire_ms, d.answers_outlived_ms));
    d.wake_ms = min_i64(d.wake_ms, d.unnamed_page_ms);
    return d;
}

struct next_step decide_successor(const struct decide_input *in)
{
    const struct run_state run = run_state_of(in, restarting_user(in->facts));

    return follow_escalation(in, &run.request, rule_successor(&run));
}

struct position decide_restart(const struct decide_input *in, const char *skip)
{
    const struct run_state run = run_state_of(in, skip);

    return rule_restart(&run, skip);
}

bool decide_step_was_running(const struct decide_input *in, int64_t ms)
{
    return !in->run_has_finished || ms < in->step_began_ms + decide_successor(in).delay_ms;
}

struct new_facts decide_facts(const struct decide_input *in, unsigned rules)
{
    static fact_rule *const all[RULE_STEP] = {
        [RULE_MISSED_ANSWER] = rule_missed_answer,
        [RULE_REMOVED_USER] = rule_removed_user,
        [RULE_ANSWERS_OUTLIVED] = rule_end_outlived_answers,
        [RULE_ANSWERS_EXPIRED] = rule_end_expired_answers,
        [RULE_REQUEST_ANSWERED] = rule_request_answered,
        [RULE_REQUEST_CANCELS] = rule_request_cancels,
        [RULE_REQUEST_PAGES] = rule_request_pages,
        [RULE_REMINDERS] = rule_reminders,
        [RULE_REJECTED_PAGE] = rule_rejected_page,
        [RULE_UNDELIVERED_PAGE] = rule_undelivered_page,
        [RULE_SUCCESSORS] = rule_successors,
        [RULE_REPLACED_RECIPIENT] = rule_replaced_recipient,
        [RULE_OFF_CALL] = rule_off_call,
        [RULE_REMOVED_RECEIVER] = rule_removed_receiver,
        [RULE_SEVERITY] = rule_severity,
        [RULE_THRESHOLD] = rule_threshold,
        [RULE_UNNAMED_FIRINGS] = rule_unnamed_firings,
    };
    struct new_facts ret = {.n = 0};

    /* M4: a run sends nothing during a gap. Before the first step, no extra page is needed. */
    if (in->facts->resolved || in->facts->shared.at.step < 0)
        rules &= ~(RULES_THAT_PAGE | RULE_BIT(RULE_REMINDERS));
    for (enum decide_rule rule = 0; rule < RULE_STEP && ret.n == 0; rule++) {
        ret.rule = rule;
        if ((rules & RULE_BIT(rule)) != 0)
            all[rule](in, &ret);
    }
    return ret;
}
