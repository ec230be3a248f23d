/* The rules for the order and the delays of the steps in a run. */
#include "common/core/escalation/decide/run_state.h"

/* ---- the beginning of a run ---- */

/* Round numbers keep increasing, so that each page has its own key. In the first run of the first
 * holder, the root team's rounds start at 0. */
void rule_begin_phase(const struct shared_incident *facts, struct position *at, unsigned phase)
{
    at->round = at->first_round = at->run > 0 || facts->owner.n > 0 ? facts->rounds + 1 : 0;
    at->phase = phase;
    at->is_retry = false;
    at->step = 0;
}

static void put_assignee_first(struct position *at, bool is_first)
{
    at->to_acker = at->to_assignee = is_first;
}

void rule_skip_wait(const struct run_state *in, struct position *at)
{
    if (at->step == 0 && at->phase == 0 && !at->to_acker && in->holder.has_leading_wait)
        at->step = 1;
    at->skips_wait = at->to_acker;
}

/* M4: only the runs that new firings begin give those firings time to resolve. A spaced run has
 * waited before it begins. */
static bool keeps_wait(enum step_cause cause)
{
    return cause == CAUSE_FIRED_AGAIN || cause == CAUSE_FIRING_IN_PAUSE;
}

/* M4: a run begins at the first step. It may page one person first, who is the acknowledger for
 * uncovered firings and otherwise the assignee. */
struct next_step rule_new_run(const struct run_state *in, enum step_cause cause)
{
    struct next_step next = {.exists = true, .cause = cause, .at.run = in->facts->at.run + 1};

    rule_begin_phase(in->facts, &next.at, 0);
    next.at.follows_answer = cause == CAUSE_UNCOVERED_FIRING;
    if (next.at.follows_answer && in->holder.acker_goes_first)
        next.at.to_acker = true;
    else
        put_assignee_first(&next.at, in->holder.has_assignee);
    if (!keeps_wait(cause))
        rule_skip_wait(in, &next.at);
    return next;
}

struct position rule_restart(const struct run_state *in, const char *skip)
{
    struct position at = rule_new_run(in, CAUSE_ANSWER_ENDED).at;

    if (restart_is_pending(in->facts))
        at.run = in->facts->restart.run;
    if (skip[0] != '\0' && strcmp(skip, in->facts->owner.user) == 0 &&
        !in->request.has_replaced_recipients)
        put_assignee_first(&at, false);
    if (!at.to_assignee)
        at.step = in->holder.restart_step;
    rule_skip_wait(in, &at);
    return at;
}

static bool assignee_follows_acker(const struct run_state *in, const struct position *at)
{
    if (!in->holder.has_assignee)
        return false;
    /* The assignee has just been paged, in one role or the other. */
    if (at->to_assignee || in->holder.assignee_is_acker)
        return false;
    return in->holder.has_acker && answers_exist(in->facts);
}

/* The person who was paged first has not answered. */
static void begin_policy(const struct run_state *in, struct position *at)
{
    put_assignee_first(at, assignee_follows_acker(in, at));
    at->phase = 0;
    at->round = at->first_round = in->facts->rounds + 1;
    if (at->skips_wait)
        rule_skip_wait(in, at);
}

/* ---- the following steps ---- */

/* M4: a reload that adds or removes a `wait` step does not move the run. */
static struct position current_position(const struct run_state *in)
{
    struct position at = in->facts->at;

    at.step = position_step(&at, in->policy.waits);
    at.first_paging_step = 0;
    at.is_escalated = at.follows_answer = false;
    return at;
}

/* A new round number gives the pages new keys, and does not count as a repeat of the policy. */
static void renumber(struct position *at)
{
    at->round++;
    at->first_round++;
}

struct next_step rule_repeat_step(const struct run_state *in, enum step_cause cause)
{
    struct next_step next = {.exists = true, .cause = cause, .at = current_position(in)};

    next.at.step = (int)max_i64(0, next.at.step);
    renumber(&next.at);
    return next;
}

/* M4: returns whether the run may end with its policy, instead of continuing at the root team. */
bool rule_may_stop(const struct run_state *in)
{
    if (!in->policy.stops)
        return false;
    /* R7: a request must page someone. */
    if (in->request.must_reach_root)
        return false;
    if (in->step.round_reached)
        return true;
    /* A policy that only waits is meant to page no one. */
    return in->policy.waits && in->policy.steps_n == 1 && in->facts->empty_steps == 0;
}

/* A step from which no answer can come does not get its full delay. */
static int64_t delay_of_step(const struct run_state *in)
{
    const struct decide_policy *p = &in->policy;
    const struct shared_incident *facts = in->facts;
    /* The person who is paged first gets as much time as the first recipients of the policy. */
    int step = facts->at.to_acker ? p->waits : current_position(in).step;
    bool is_last = step + 1 >= p->steps_n;
    int64_t delay_ms = step < 0 ? 0 : p->delays_ms[is_last ? p->steps_n - 1 : step];

    /* R7: the assignee gets the whole delay, whatever has happened to the step's own pages. */
    if (in->request.has_replaced_recipients)
        return delay_ms;
    /* At the root team, no one is left to try, and low urgency does not justify fast retries. */
    if (in->urgency.is_low && p->is_root && is_last)
        return delay_ms;
    if (facts->empty_steps > 0)
        return is_last && facts->empty_steps >= (unsigned)p->steps_n ? FAILED_STEP_DELAY_MS : 0;
    if (in->step.is_abandoned)
        return 0;
    return in->step.failed ? min_i64(delay_ms, FAILED_STEP_DELAY_MS) : delay_ms;
}

/* M4: before a policy stops, it takes the steps that reached no one once more. Moves `at` to the
 * next of these steps, and returns whether there is one. */
static bool retry_step(const struct run_state *in, struct position *at)
{
    const struct position from = current_position(in);

    for (int step = from.is_retry ? from.step + 1 : 0; step < in->policy.steps_n; step++) {
        if ((in->step.unreached_steps >> step & 1) == 0)
            continue;
        if (!from.is_retry)
            renumber(at);
        at->step = step;
        at->is_retry = true;
        return true;
    }
    return false;
}

/* Moves `at` through the steps, the repeats and the fallback to the root team. A low-urgency run
 * that has reached someone stays in its team, and skips the steps that page all members. */
static enum run_end advance(const struct run_state *in, bool woke_no_one, struct position *at)
{
    const struct decide_policy *p = &in->policy;
    bool stays_in_team = in->urgency.is_low && in->step.run_reached;
    bool repeats =
        at->round - at->first_round < p->repeat && !(woke_no_one && p->steps_n == 1 && !p->is_root);
    int step = at->is_retry ? p->steps_n : at->step + 1;

    while (stays_in_team && step < p->steps_n && (p->backup_steps >> step & 1) != 0)
        step++;
    at->step = 0;
    at->is_retry = false;
    if (at->to_acker)
        begin_policy(in, at);
    else if (step < p->steps_n)
        at->step = step;
    else if (!repeats && stays_in_team && !in->request.must_reach_root)
        return RUN_STOPS_AT_LOW_URGENCY;
    else if (!repeats && rule_may_stop(in))
        return RUN_STOPS;
    else if (repeats || p->is_root)
        at->round++;
    else
        rule_begin_phase(in->facts, at, 1);
    return RUN_CONTINUES;
}

struct next_step rule_successor(const struct run_state *in)
{
    const struct shared_incident *facts = in->facts;
    struct next_step next = {.exists = true, .at = current_position(in)};
    bool woke_no_one =
        in->step.woke_no_one && !in->urgency.is_low && !in->request.has_replaced_recipients;

    /* M1: new firings inherit nothing from the restart or the move of earlier ones. */
    if ((restart_is_pending(facts) || in->holder.inherits_run) && run_has_lost_firings(facts)) {
        next = rule_new_run(in, CAUSE_FIRED_AGAIN);
        (void)RAISE(next.at.run, facts->restart.run);
        next.delay_ms = max_i64(0, in->firings.reopened_ms - in->step.began_ms);
        return next;
    }
    if (restart_is_pending(facts)) {
        next.cause = CAUSE_ANSWER_ENDED;
        next.at = rule_restart(in, facts->restart.skip);
        next.delay_ms = max_i64(0, facts->restart.mono_ms - in->step.began_ms);
        return next;
    }
    if (in->request.kind == REQUEST_NEW_ASSIGNEE) {
        next = rule_new_run(in, CAUSE_ASSIGNED);
        next.delay_ms = in->request.after_ms;
        return next;
    }
    if (facts->at.step < 0) {
        next.at.step = 0;
        if (!in->holder.assignee_was_paged)
            put_assignee_first(&next.at, in->holder.has_assignee);
        next.at.skips_wait = false;
        if (facts->at.run > 0 && !run_has_lost_firings(facts))
            rule_skip_wait(in, &next.at);
        return next;
    }
    next.end = advance(in, woke_no_one, &next.at);
    if (next.end != RUN_CONTINUES && retry_step(in, &next.at))
        next.end = RUN_CONTINUES;
    next.exists = next.end == RUN_CONTINUES;
    if (next.exists && position_cmp(&next.at, &facts->at) <= 0)
        renumber(&next.at);
    next.delay_ms = delay_of_step(in);
    /* A repeat keeps the full delay, because it would only post to the same chat again. */
    if (woke_no_one && (next.at.step > 0 || next.at.phase > facts->at.phase))
        next.delay_ms = min_i64(next.delay_ms, FAILED_STEP_DELAY_MS);
    /* R9: the delay starts with the first attempt. */
    if (!in->request.has_replaced_recipients)
        next.delay_ms += in->step.first_try_ms;
    return next;
}
