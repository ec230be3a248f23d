#include "global/core/paging/next_step.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/firings/ends.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/holder.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/node.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/undelivered_fallback.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/sites/stream_site_tables.h"

/* ---- computing the next step ---- */

const struct team *escalate_team(const struct global *g, const struct incident *i, unsigned phase)
{
    return phase == 0 ? i->team : node_config(g)->root;
}

const struct policy *escalate_policy(const struct global *g, const struct incident *i,
                                     unsigned phase)
{
    return escalate_team(g, i, phase)->policy;
}

/* Returns whether the current step's schedules had no one on call, and its remaining targets, such
 * as a chat or a mailbox, cannot wake anyone. */
static bool woke_nobody(const struct global *g, const struct incident *i, const struct policy *p)
{
    struct reach r = {.always = false};
    bool any = false;

    VEC_EACH (&i->marks, const struct mark, m) {
        const struct person *person;
        const struct receiver *to = target_receiver(node_config(g), str_from(m->target), &person);

        if (is_responder_reason(m->reason))
            continue;
        if (person != NULL || to == NULL || receiver_wakes(to))
            return false;
        any = true;
    }
    if (!any || i->at.to_acker || (size_t)i->at.step >= p->steps_n)
        return false;
    reach_add_step(&r, escalate_team(g, i, i->at.phase), &p->steps[i->at.step]);
    any = r.schedules.n > 0;
    reach_clear(&r);
    return any;
}

bool escalate_round_found_nobody(const struct incident *i, const struct policy *p)
{
    return i->empty_steps >= p->steps_n && i->at.step + 1 >= (int)p->steps_n;
}

/* Returns the unanswered request that was made during the current step, or NULL. */
static const struct incident_action *open_override(const struct incident *i)
{
    const struct incident_action *d = actions_step_override(i);

    return d != NULL && action_is_open(i, d) ? d : NULL;
}

/* The paging node may have taken a step just before the request reached it. Both clocks must show
 * that, because a restart resets one and the other may be wrong. Only another node's step can
 * arrive late. */
const struct incident_action *escalate_assignment(const struct incident *i)
{
    const struct incident_action *d = open_override(i), *last = actions_last_request(i);

    if (d == NULL && last != NULL && responder_request_waits(i, last) && i->at.step >= 0 &&
        !i->at.to_acker && i->step_wall_ms < last->at_wall_ms + MS_PER_S &&
        i->step_received_mono_ms <
            last->received_mono_ms + (i->claim >= CLAIM_TAKEN_OVER ? 0 : MS_PER_S))
        d = last;
    return d != NULL && action_is(d, ACTION_REASSIGNED) ? d : NULL;
}

/* Returns whether a request still needs a step, or an unanswered escalation has ended an
 * acknowledgement. Older releases do not record which acknowledgements a request has ended. */
static bool must_reach_root(const struct incident *i)
{
    VEC_EACH (&i->actions, const struct incident_action, d) {
        if (action_is(d, ACTION_ESCALATED) &&
            (d->outranks ? d->acks[0] != '\0' && action_is_open(i, d)
                         : d->at.lap == i->at.lap && i->acks.n > 0))
            return true;
    }
    return open_override(i) != NULL;
}

/* Returns whether the escalation may stop at the end of the policy. This requires `on_exhausted:
 * stop` and a last round that reached someone and was never acknowledged. Otherwise the root team
 * is paged. */
static bool may_stop(const struct global *g, const struct incident *i, const struct policy *p)
{
    return p->on_exhausted == EXHAUSTED_STOP &&
           (round_reached_someone(g, i) ||
            (policy_first_recipients(p)->wait && i->empty_steps == 0)) &&
           !must_reach_root(i);
}

/* Moves `at` to the first step of the phase. Round numbers keep increasing across laps and changes
 * of owner. In the first lap under the first owner, the root team's rounds start at 0, for
 * compatibility with older releases. */
static void begin_phase(const struct incident *i, struct position *at, unsigned phase)
{
    at->round = at->first_round = at->lap > 0 || i->owner.n > 0 ? i->rounds + 1 : 0;
    at->phase = phase;
    at->step = 0;
}

/* Puts the assignee, if there is one other than the user `skip`, before the policy's first step. */
static void begin_with_assignee(const struct global *g, const struct incident *i, struct str skip,
                                struct position *at)
{
    at->to_acker = at->to_assignee =
        incident_has_assignee(g, i) && (skip.n == 0 || !str_eq_c(skip, i->owner.user));
}

/* Returns the first step of a lap. */
static struct next_step start_over(const struct global *g, const struct incident *i, unsigned lap,
                                   const char *reason)
{
    struct next_step next = {.exists = true, .at = {.lap = lap}, .reason = reason};

    begin_phase(i, &next.at, 0);
    begin_with_assignee(g, i, STR_EMPTY, &next.at);
    return next;
}

static struct next_step begin_lap(const struct global *g, const struct incident *i)
{
    struct next_step next = start_over(g, i, i->at.lap + 1, NULL);

    if (ack_coverage_user_to_page(g, i) != NULL) {
        next.at.to_acker = true;
        next.at.to_assignee = false;
    }
    return next;
}

/* Moves `at` to the start of the policy, after the user who had acknowledged did not respond to the
 * page about new alerts. */
static void begin_policy(const struct global *g, const struct incident *i, struct position *at)
{
    const struct person *acker = ack_coverage_last_user(g, i);

    at->to_acker = at->to_assignee = false;
    if (!i->at.to_assignee && acker != NULL && incident_has_ack(i))
        begin_with_assignee(g, i, acker->user.name, at);
    at->phase = 0;
    at->round = at->first_round = i->rounds + 1;
}

bool escalate_is_restarting(const struct incident *i)
{
    return i->restart.lap > i->at.lap;
}

void escalate_restart(struct global *g, struct incident *i, struct str skip)
{
    i->restart.lap = i->at.lap + 1;
    i->restart.mono_ms = node_now(g).mono_ms;
    str_copy(i->restart.skip, sizeof(i->restart.skip), skip);
    incident_changed(g, i);
}

struct position escalate_restart_position(const struct global *g, const struct incident *i,
                                          struct str skip)
{
    struct position at = {.lap = escalate_is_restarting(i) ? i->restart.lap : i->at.lap + 1};

    begin_phase(i, &at, 0);
    begin_with_assignee(g, i, escalate_assignment(i) != NULL ? STR_EMPTY : skip, &at);
    if (!at.to_assignee)
        at.step = (int)targets_first_step_without(g, i->team, skip);
    return at;
}

static struct next_step restart_step(const struct global *g, const struct incident *i)
{
    return (struct next_step){.exists = true,
                              .at = escalate_restart_position(g, i, str_from(i->restart.skip)),
                              .delay_ms = max_i64(0, i->restart.mono_ms - i->step_mono_ms)};
}

static bool pages_only_parent(const struct policy_step *step)
{
    for (size_t n = 0; n < step->targets_n; n++) {
        if (step->targets[n].kind != TARGET_PARENT)
            return false;
    }
    return true;
}

/* Returns the first step from `step` on that has a target. A low-urgency incident that has reached
 * someone (`stays_in_team`) skips the steps that only page the parent team. */
static size_t next_used_step(const struct policy *p, size_t step, bool stays_in_team)
{
    while (stays_in_team && step < p->steps_n && pages_only_parent(&p->steps[step]))
        step++;
    return step;
}

/* Returns whether the position before the policy was claimed only for added responders, or its user
 * has gone off call before the page was sent. */
static bool awaits_no_one(const struct global *g, const struct incident *i)
{
    if (!i->at.to_acker || i->at.to_assignee)
        return false;
    /* Another node ended the acknowledgement just as this lap began. */
    if (i->at.lap > 0 && i->acks.n > 0 && !incident_has_ack(i))
        return true;
    VEC_EACH (&i->marks, const struct mark, m) {
        if (!is_responder_reason(m->reason))
            return false;
    }
    return i->acks.n > 0 ? i->claim >= CLAIM_TAKEN_OVER && !incident_acked(i)
                         : !incident_has_assignee(g, i);
}

/* Returns the time from the current step to the next one. */
static int64_t current_delay_ms(const struct global *g, const struct incident *i,
                                const struct policy *p, bool is_low_at_root)
{
    size_t step = (size_t)i->at.step;
    int64_t delay_ms = p->steps[step < p->steps_n ? step : p->steps_n - 1].delay_ms;

    if (escalate_assignment(i) != NULL) /* The assignee has replaced the recipients. */
        return delay_ms;
    /* There is no one left to try, and the incident does not justify a retry every 30 seconds. */
    if (is_low_at_root && step + 1 >= p->steps_n)
        return delay_ms;
    if (i->empty_steps > 0) /* The current step had no one to page, so no response can come. */
        return escalate_round_found_nobody(i, p) ? FAILED_STEP_DELAY_MS : 0;
    if (awaits_no_one(g, i))
        return 0;
    /* All pages of the current step failed, so do not wait for the full delay. */
    return step_reached_nobody(g, i) ? min_i64(delay_ms, FAILED_STEP_DELAY_MS) : delay_ms;
}

struct next_step escalate_after(const struct global *g, const struct incident *i)
{
    const struct policy *p = escalate_policy(g, i, i->at.phase);
    struct next_step next = {.exists = true, .at = i->at};
    size_t step = i->at.step < 0 ? 0 : (size_t)i->at.step;
    unsigned rounds = i->at.round - i->at.first_round; /* Rounds completed in this phase. */
    bool is_root = i->at.phase > 0 || i->team == node_config(g)->root;
    bool nobody_woken, low, stays_in_team;

    if (escalate_is_restarting(i))
        return restart_step(g, i);
    if (i->at.step < 0) { /* No step has been taken yet, so the first step is due immediately. */
        next.at.step = 0;
        /* A new owner does not wait again for an assignee who has been paged. */
        if (!targets_owner_changed(i, &next.at) || !incident_has_paged(i, str_from(i->owner.user)))
            begin_with_assignee(g, i, STR_EMPTY, &next.at);
        return next;
    }
    low = incident_is_low_urgency(g, i);
    stays_in_team = low && targets_any_reached(i);
    next.delay_ms = current_delay_ms(g, i, p, low && is_root);
    step = next_used_step(p, step + 1, stays_in_team);
    nobody_woken = !low && escalate_assignment(i) == NULL && woke_nobody(g, i, p);
    next.at.step = 0;
    if (i->at.to_acker) {
        begin_policy(g, i, &next.at);
    } else if (step < p->steps_n) {
        next.at.step = (int)step;
    } else if (rounds < p->repeat &&
               !(nobody_woken && p->steps_n == 1 &&
                 !is_root)) { /* NOLINT(bugprone-branch-clone): one branch per rule */
        next.at.round++;
    } else if (stays_in_team && !must_reach_root(i)) {
        next.exists = false;
        next.terminal = "the escalation policy has ended and the incident has low urgency";
    } else if (may_stop(g, i, p)) {
        next.exists = false;
        next.terminal = "the escalation policy has ended and on_exhausted is set to stop";
    } else if (is_root) {
        next.at.round++; /* The root team's policy repeats until someone acknowledges. */
    } else {
        begin_phase(i, &next.at, 1); /* The owning team did not respond, so page the root team. */
    }

    /* If the current step woke no one, move on to the next recipients early. A repeat of the policy
     * keeps the full delay, because it would only post the same message to the same chat again. */
    if (nobody_woken && (next.at.step > 0 || next.at.phase > i->at.phase))
        next.delay_ms = min_i64(next.delay_ms, FAILED_STEP_DELAY_MS);
    if (escalate_assignment(i) == NULL)
        next.delay_ms += marks_first_try_ms(g, i, i->at.to_assignee, 0);
    return next;
}

/* Adjusts the delay of the next step for manual actions. An escalate request makes the step due
 * immediately. A reassignment to a user restarts the delay, so that the user has as much time to
 * respond as the step's own targets had. */
static int64_t delay_after_actions(const struct global *g, const struct incident *i,
                                   int64_t delay_ms)
{
    const struct incident_action *d = i->at.step >= 0 ? actions_step_override(i) : NULL;

    if (d == NULL && i->at.step >= 0)
        d = escalate_assignment(i);
    if (d == NULL)
        return delay_ms;
    if (!action_is(d, ACTION_REASSIGNED))
        return clamp_i64(d->received_mono_ms - i->step_received_mono_ms, 0, delay_ms);
    int64_t from_ms = max_i64(0, d->received_mono_ms - i->step_mono_ms);

    VEC_EACH (&i->marks, const struct mark, m) { /* Another node may have paged much earlier. */
        if (!m->own && m->tried_after_ms > 1 && responder_request(i, m->reason) == d)
            from_ms = clamp_i64(m->tried_after_ms - mark_time_offset_ms(g, i, m), 0, from_ms);
    }
    return marks_first_try_ms(g, i, true, from_ms) +
           (responder_failed(i, d) ? min_i64(delay_ms, FAILED_STEP_DELAY_MS) : delay_ms);
}

bool escalate_is_requested(const struct incident *i)
{
    const struct incident_action *request = actions_step_override(i);

    if (request != NULL && action_is(request, ACTION_ESCALATED))
        return true;
    if (escalate_is_restarting(i))
        return i->restart.skip[0] != '\0';
    return i->at.step < 0 && (responders_wait(i) || (i->at.lap > 0 && i->owner.lap == i->at.lap));
}

/* Returns the reason why the next step must wait until the incident's sites are reachable again, or
 * NULL if it does not have to wait. */
static const char *pause_reason(const struct incident *i, const struct next_step *next)
{
    if (i->rule != NULL && i->rule->hold_on_site_silent)
        return "escalation is paused because the site is unreachable and on_site_silent is set to "
               "hold";
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        /* The site has confirmed the alerts since that round. */
        if (first->site->last_heard_mono_ms > i->step_received_mono_ms &&
            member_may_page(first->member) && !first->site->has_groups)
            return NULL;
    }
    if (i->last_silent_round && i->at.step >= 0 && next->at.lap == i->at.lap &&
        next->at.round != i->at.round)
        return "escalation is paused because the site is unreachable and the root team's policy "
               "has already run once";
    return NULL;
}

static void wait_for_site(const struct incident *i, struct next_step *next)
{
    next->paused = pause_reason(i, next);
    next->due_mono_ms =
        next->paused != NULL ? TIME_NEVER : max_i64(next->due_mono_ms, unreachable_silent_mono(i));
}

/* Postpones the next step until support hours begin if the incident waits for them, and replaces
 * the step with a restart of the policy if they begin first. The policy also restarts if a reload
 * has raised the urgency, because the steps so far may have woken no one. */
static void apply_urgency(const struct global *g, const struct incident *i, bool acked,
                          struct next_step *next)
{
    const char *reason = "support_hours";
    int64_t restart_ms;
    bool has_ended;

    next->due_mono_ms = urgency_defer_mono(g, i, next->due_mono_ms);
    if (acked || i->at.step < 0 || escalate_is_restarting(i) || open_override(i) != NULL)
        return;
    /* A policy that lacks a next step only because the urgency has dropped has not ended. */
    has_ended = !next->exists &&
                (i->low_urgency_step || may_stop(g, i, escalate_policy(g, i, i->at.phase)));
    restart_ms = urgency_restart_mono(g, i, has_ended);
    if (restart_ms > node_now(g).mono_ms && i->low_urgency_step && !incident_is_low_urgency(g, i)) {
        reason = "urgency";
        restart_ms = max_i64(node_context(g)->configured_mono_ms, i->step_mono_ms);
    }
    if (restart_ms == TIME_NEVER || restart_ms > max_i64(next->due_mono_ms, node_now(g).mono_ms))
        return;
    *next = start_over(g, i, i->at.lap + 1, reason);
    next->due_mono_ms = restart_ms;
}

static void skip_wait(const struct policy *p, struct position *at)
{
    if (at->step == 0 && !at->to_acker && p->steps_n > 1 && p->steps[0].wait)
        at->step = 1;
}

/* Replaces the next step if the current one was cut short. A removed assignee is replaced by the
 * team. An interrupted step is taken again, under a new round number so that its pages have new
 * keys. */
static void apply_interruption(const struct global *g, const struct incident *i,
                               struct next_step *next)
{
    bool is_assigned = i->at.to_assignee || escalate_assignment(i) != NULL;

    if (i->at.step < 0)
        return;
    if (is_assigned && !incident_has_assignee(g, i) &&
        node_context(g)->configured_mono_ms >= i->step_mono_ms && i->owner.user[0] != '\0') {
        *next = start_over(g, i, i->at.lap + 1, "shift_change");
        next->delay_ms = node_context(g)->configured_mono_ms - i->step_mono_ms;
    } else if (i->resumed_mono_ms != 0 && open_override(i) == NULL && next->delay_ms > 0) {
        *next =
            (struct next_step){.exists = true,
                               .at = i->at,
                               .reason = marks_step_is_untried(i) ? "step" : "suppression_ended",
                               .delay_ms = i->resumed_mono_ms - i->step_mono_ms};
        next->at.round++;
        next->at.first_round++;
    }
}

static bool has_pages_left(const struct incident *i)
{
    VEC_EACH (&i->marks, const struct mark, m) {
        if (!m->done && !m->failed && !is_responder_reason(m->reason))
            return true;
    }
    return false;
}

/* The result is recomputed on every call. A due time that was saved when the last step was claimed
 * would still trigger a page after an acknowledgement, and would ignore a delay changed by a
 * reload. */
struct next_step escalate_next(const struct global *g, const struct incident *i)
{
    bool acked = incident_acked(i), for_unnamed;
    struct next_step next = acked && i->new_alerts.n > 0 ? begin_lap(g, i) : escalate_after(g, i);

    if (!acked && !escalate_is_restarting(i)) {
        next.delay_ms = delay_after_actions(g, i, next.delay_ms);
        apply_interruption(g, i, &next);
    }
    /* M2: a firing that no page has named begins a new run once the policy has ended. */
    for_unnamed = !acked && !next.exists && i->unnamed_since_mono_ms != 0 && !has_pages_left(i);
    if (for_unnamed)
        next = start_over(g, i, i->at.lap + 1, NULL);
    if (!acked && escalate_is_requested(i))
        skip_wait(escalate_policy(g, i, next.at.phase), &next.at);
    next.due_mono_ms = TIME_NEVER;
    if (i->resolved || incident_suppressed(g, i))
        return next;
    if (next.exists)
        next.due_mono_ms = acked || for_unnamed ? ack_coverage_lap_due_mono(g, i)
                                                : i->step_mono_ms + next.delay_ms;
    apply_urgency(g, i, acked, &next);
    if (i->inhibition.wait_until_mono_ms != 0 && !incident_outranks(i))
        next.due_mono_ms = max_i64(next.due_mono_ms, i->inhibition.wait_until_mono_ms);
    if (next.due_mono_ms != TIME_NEVER && (acked || !escalate_is_requested(i)) &&
        incident_is_unreachable(g, i))
        wait_for_site(i, &next);
    return next;
}

/* ---- the end of acknowledgements ---- */

/* The policy's ack_timeout is measured from the newest active acknowledgement, and the end of a
 * snooze takes precedence over it. The paging node revokes the acknowledgements when it expires. */
int64_t escalate_ack_ends_mono(const struct global *g, const struct incident *i)
{
    int64_t timeout = escalate_policy(g, i, i->at.phase)->ack_timeout_ms, newest = 0;
    const struct ack *snooze = ack_current_snooze(i);

    if ((timeout == 0 && snooze == NULL) || i->resolved ||
        !(incident_acked(i) || (i->at.to_acker && !i->at.to_assignee && incident_has_ack(i))))
        return TIME_NEVER;
    if (snooze != NULL)
        return snooze->at_mono_ms + snooze->snooze_ms;
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked)
            newest = max_i64(newest, a->at_mono_ms);
    }
    return newest + timeout;
}

int64_t escalate_reopened_ack_expiry_mono(const struct global *g, const struct incident *i)
{
    if (acks_have_lapsed(i))
        return i->reopened_mono_ms;
    if (!acks_need_renewal(i) || incident_suppressed(g, i))
        return TIME_NEVER;
    return reopen_ack_ends_mono(i->refired_mono_ms, node_config(g)->reopen_window_ms);
}

/* ---- rules that predictions share with the engine ---- */

bool escalate_policy_runs(const struct incident *i)
{
    return !incident_acked(i) && (!i->at.to_acker || i->at.to_assignee) &&
           (i->terminal == NULL || i->step_mono_ms > i->reopened_mono_ms);
}

bool escalate_step_was_running(const struct global *g, const struct incident *i, int64_t mono_ms)
{
    return i->terminal == NULL || mono_ms < i->step_mono_ms + escalate_after(g, i).delay_ms;
}

void escalate_enter_step(const struct global *g, struct incident *i, struct position at,
                         bool owner_changed)
{
    const struct team *team = escalate_team(g, i, at.phase);
    bool begins_round = i->at.step < 0 || at.phase != i->at.phase || at.round != i->at.round;

    i->last_silent_round = incident_is_unreachable(g, i) && team == node_config(g)->root &&
                           !at.to_acker && (begins_round || i->last_silent_round);
    i->low_urgency_step = incident_is_low_urgency(g, i);
    i->unnamed_since_mono_ms = 0;
    i->at = at;
    if (owner_changed && !at.to_assignee)
        i->at.step = (int)targets_first_step(g, i, team);
    incident_raise_rounds(i, at.round);
    i->step_wall_ms = node_now(g).wall_ms;
}

bool escalate_begins_repetition(const struct global *g, const struct incident *i,
                                const struct position *from, const struct position *to)
{
    const struct team *team = escalate_team(g, i, to->phase);
    bool may_end = team->policy->on_exhausted == EXHAUSTED_STOP || incident_is_low_urgency(g, i);

    return team == node_config(g)->root && to->phase == from->phase &&
           to->first_round == from->first_round && to->round > from->round &&
           (!may_end || to->round - to->first_round > team->policy->repeat);
}
