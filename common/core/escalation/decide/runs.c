/* The rules that begin, interrupt and postpone runs. */
#include "common/core/escalation/decide/run_state.h"

int64_t decide_spacing_ms(unsigned runs)
{
    int64_t ms = NEW_ALERTS_INTERVAL_MS;

    for (unsigned n = 1; n < runs && ms < NEW_ALERTS_INTERVAL_MAX_MS; n++)
        ms *= 2;
    return min_i64(ms, NEW_ALERTS_INTERVAL_MAX_MS);
}

/* M2: the spacing saves pages for brief failures, and must not hide a lasting one. */
static int64_t spacing_ends_ms(const struct run_state *in)
{
    const struct incident_new_alerts *last = &in->facts->new_alerts;
    const struct steady_firing *steady = &in->firings.steady;
    int64_t ends_ms = last->mono_ms + decide_spacing_ms(last->rounds - last->earlier_rounds);

    return steady->is_set ? min_i64(ends_ms, steady->since_ms + LASTING_FIRING_MS) : ends_ms;
}

/* M2: after an answer, the other sites get as long to fail as before a first page. */
static int64_t new_firing_wait_ms(const struct run_state *in)
{
    if (in->holder.has_leading_wait)
        return in->holder.wait_ms;
    return max_i64(NEW_ALERTS_WAIT_MS, answers_stop_run(in->facts) ? in->firings.group_wait_ms : 0);
}

/* M2: a new firing gets time to resolve, and the pages for new firings are spaced, unless the
 * severity rose. */
static int64_t new_firing_due_ms(const struct run_state *in, int64_t since_ms)
{
    const struct incident_new_alerts *last = &in->facts->new_alerts;
    int64_t due_ms = since_ms + new_firing_wait_ms(in);

    if (last->rounds <= last->earlier_rounds || in->severity_rose)
        return due_ms;
    return max_i64(due_ms, spacing_ends_ms(in));
}

static struct next_step spaced_run(const struct run_state *in, enum step_cause cause,
                                   int64_t since_ms)
{
    struct next_step next = rule_new_run(in, cause);

    next.due_mono_ms = in->policy.skips_spacing ? since_ms : new_firing_due_ms(in, since_ms);
    return next;
}

/* M4: the firings that an answer leaves uncovered begin a new run. */
static struct next_step after_answer(const struct run_state *in)
{
    struct next_step next;

    if (in->facts->new_alerts.n > 0)
        return spaced_run(in, CAUSE_UNCOVERED_FIRING, in->facts->new_alerts.since_mono_ms);
    next = rule_successor(in);
    next.due_mono_ms = NOT_DUE;
    return next;
}

/* R7: an escalation makes the next step due. An assignee gets the step's whole delay. */
static int64_t delay_after_request(const struct decide_request *r, int64_t delay_ms)
{
    if (r->kind == REQUEST_ESCALATION)
        return clamp_i64(r->after_ms, 0, delay_ms);
    if (r->kind == REQUEST_ASSIGNMENT)
        return r->after_ms + (r->failed ? min_i64(delay_ms, FAILED_STEP_DELAY_MS) : delay_ms);
    return delay_ms;
}

static struct next_step due_at(const struct run_state *in, struct next_step next, int64_t ms)
{
    next.delay_ms = ms - in->step.began_ms;
    return next;
}

/* R8: the team takes over from an assignee whom a reload has removed. */
static bool has_lost_assignee(const struct run_state *in)
{
    /* The current step does not wait for an assignee. */
    if (!in->facts->at.to_assignee && !in->request.has_replaced_recipients)
        return false;
    if (in->facts->owner.user[0] == '\0')
        return false;
    /* The assignee is still configured. */
    if (in->holder.has_assignee)
        return false;
    /* A step that began after the reload has already used the new configuration. */
    return in->configured_ms >= in->step.began_ms;
}

/* R9: when a suppression ends, the current step is paged and its delay starts again. M2: a firing
 * does not join a paused run. M5: after a long pause, the earlier steps must be paged again. */
static struct next_step after_interruption(const struct run_state *in)
{
    bool was_paused = !in->step.is_untried || in->firings.resumed_ms != in->firings.reopened_ms;

    if (was_paused && in->firings.are_all_new)
        return rule_new_run(in, CAUSE_FIRING_IN_PAUSE);
    if (in->firings.pause_ms > in->reopen_window_ms)
        return rule_new_run(in, CAUSE_LONG_PAUSE);
    return rule_repeat_step(in, in->step.is_untried ? CAUSE_UNTRIED : CAUSE_RESUMED);
}

/* M4: a request for high urgency begins a run. It skips the user who asked, who needs no page. */
static struct next_step requested_run(const struct run_state *in)
{
    return (struct next_step){
        .exists = true, .cause = CAUSE_URGENCY, .at = rule_restart(in, in->request.by)};
}

/* Returns the next step of a run that has begun, or the step that interrupts it. */
static struct next_step continue_run(const struct run_state *in)
{
    struct next_step next = rule_successor(in);
    int64_t reopened_ms = max_i64(in->firings.reopened_ms, in->step.began_ms);

    next.delay_ms = delay_after_request(&in->request, next.delay_ms);
    if (run_has_lost_firings(in->facts))
        return due_at(in, rule_new_run(in, CAUSE_FIRED_AGAIN), reopened_ms);
    if (in->request.raises_urgency && in->facts->low_urgency_step)
        return due_at(in, requested_run(in), in->step.began_ms + next.delay_ms);
    if (has_lost_assignee(in))
        return due_at(in, rule_new_run(in, CAUSE_ASSIGNEE_REMOVED), in->configured_ms);
    if (in->request.is_open || next.cause == CAUSE_ASSIGNED || next.delay_ms == 0)
        return next;
    /* R8: the page to a user who has gone off call is not repeated. */
    if (in->step.is_abandoned)
        return next;
    if (in->firings.resumed_ms != 0)
        return due_at(in, after_interruption(in), in->firings.resumed_ms);
    /* M8: the resolved notification was wrong, so its recipient must be paged again. */
    if (in->step.was_reported_resolved)
        return due_at(in, rule_repeat_step(in, CAUSE_REPORTED_RESOLVED), reopened_ms);
    return next;
}

static bool has_run(const struct shared_incident *facts)
{
    return facts->at.step >= 0 && !restart_is_pending(facts) && !answers_stop_run(facts);
}

/* M2: a firing cannot join a run that has no page left to send. A firing that has returned from a
 * gap counts as new once it has lasted for reopen_window. */
static struct next_step after_finished_run(const struct run_state *in, struct next_step next)
{
    const struct relapse *relapse = &in->firings.relapse;
    struct next_step run;

    if (in->firings.unnamed_since_ms != 0)
        next = spaced_run(in, CAUSE_UNNAMED_FIRING, in->firings.unnamed_since_ms);
    if (!relapse->is_set)
        return next;
    run = spaced_run(in, CAUSE_UNNAMED_FIRING, relapse->since_ms);
    run.due_mono_ms = max_i64(run.due_mono_ms, relapse->since_ms + in->reopen_window_ms);
    return run.due_mono_ms < next.due_mono_ms ? run : next;
}

static struct next_step without_answer(const struct run_state *in)
{
    struct next_step next = has_run(in->facts) ? continue_run(in) : rule_successor(in);

    next.due_mono_ms = next.exists ? in->step.began_ms + next.delay_ms : NOT_DUE;
    if (!next.exists && !in->step.has_pages_left)
        next = after_finished_run(in, next);
    if (in->request.is_awaited)
        rule_skip_wait(in, &next.at);
    return next;
}

/* M4: a rise in urgency and the start of support hours begin a new run, because the steps so far
 * may have woken no one. Returns that run if it comes before `next`. */
static struct next_step after_urgency(const struct run_state *in, struct next_step next)
{
    bool was_low = in->facts->low_urgency_step;
    /* A run that lacks a next step only because the urgency has dropped has not finished. */
    bool has_finished = !next.exists && (was_low || rule_may_stop(in));
    int64_t begins_ms =
        has_finished ? in->urgency.finished_hours_begin_ms : in->urgency.hours_begin_ms;
    enum step_cause cause = CAUSE_SUPPORT_HOURS;

    if (!has_run(in->facts) || in->request.is_open || next.cause == CAUSE_FIRED_AGAIN)
        return next;
    if (begins_ms > in->now_ms && was_low && !in->urgency.is_low) {
        cause = CAUSE_URGENCY;
        begins_ms = max_i64(in->configured_ms, in->step.began_ms);
    }
    if (begins_ms == NOT_DUE || begins_ms > max_i64(next.due_mono_ms, in->now_ms))
        return next;
    next = rule_new_run(in, cause);
    next.due_mono_ms = begins_ms;
    return next;
}

/* M4: a run that has waited for support hours does not wait again. */
static struct next_step within_support_hours(const struct run_state *in, struct next_step next)
{
    int64_t due_ms = next.due_mono_ms;

    if (in->urgency.defer != NULL)
        next.due_mono_ms = in->urgency.defer(in->urgency.calendar, due_ms);
    if (next.due_mono_ms > due_ms)
        rule_skip_wait(in, &next.at);
    return next;
}

/* M2: if all earlier pages are about alerts that are gone, the remaining firings do not wait for
 * the next step. */
static int64_t unnamed_page_ms(const struct run_state *in, const struct next_step *next)
{
    const struct only_unnamed *unnamed = &in->firings.only_unnamed;
    int64_t due_ms;

    if (!unnamed->is_set || !has_run(in->facts))
        return NOT_DUE;
    due_ms = max_i64(new_firing_due_ms(in, unnamed->oldest_ms),
                     unnamed->since_ms + ONLY_UNNAMED_WAIT_MS);
    due_ms = max_i64(due_ms, in->firings.inhibited_until_ms);
    if (in->urgency.defer != NULL)
        due_ms = in->urgency.defer(in->urgency.calendar, due_ms);
    return max_i64(due_ms, in->now_ms) < next->due_mono_ms ? due_ms : NOT_DUE;
}

struct decision rule_next(const struct run_state *in)
{
    struct decision d = {.next =
                             answers_stop_run(in->facts) ? after_answer(in) : without_answer(in),
                         .answers_expire_ms = rule_answers_expire(in),
                         .answers_outlived_ms = rule_answers_outlived(in),
                         .unnamed_page_ms = NOT_DUE};

    /* M4: a run takes no step during a gap or a suppression. */
    if (in->firings.is_resolved || in->firings.is_suppressed) {
        d.next.due_mono_ms = NOT_DUE;
        return d;
    }
    d.next = after_urgency(in, within_support_hours(in, d.next));
    d.unnamed_page_ms = unnamed_page_ms(in, &d.next);
    return d;
}
