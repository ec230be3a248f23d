#include "global/core/paging/decision.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/firings/named_firings.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/holder.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/node.h"
#include "global/core/paging/reopen_pages.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/undelivered_fallback.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/sites/stream_site_tables.h"

_Static_assert(NOT_DUE - TIME_NEVER == 0, "decide and the timers must agree");

/* ---- observations ---- */

const struct team *escalate_team(const struct global *g, const struct incident *i, unsigned phase)
{
    return phase == 0 ? i->team : node_config(g)->root;
}

const struct policy *escalate_policy(const struct global *g, const struct incident *i,
                                     unsigned phase)
{
    return escalate_team(g, i, phase)->policy;
}

size_t escalate_step_index(const struct global *g, const struct incident *i,
                           const struct position *at)
{
    return (size_t)max_i64(0, position_step(at, escalate_policy(g, i, at->phase)->steps[0].wait));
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
    if (!any || i->at.to_acker || escalate_step_index(g, i, &i->at) >= p->steps_n)
        return false;
    reach_add_step(&r, escalate_team(g, i, i->at.phase),
                   &p->steps[escalate_step_index(g, i, &i->at)]);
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

/* A request names the run in which it was made, so it does not matter if the paging node has taken
 * a step before the request reached it. The assignee's own run is the next one. */
const struct incident_action *escalate_assignment(const struct incident *i)
{
    const struct incident_action *d = open_override(i), *last = actions_last_request(i);

    if (d == NULL && last != NULL && last->begins_run && responder_request_waits(i, last) &&
        strcmp(last->name, i->owner.user) == 0 &&
        (last->at.lap == i->at.lap || (last->at.lap + 1 == i->at.lap && i->at.to_assignee)))
        d = last;
    return d != NULL && action_is(d, ACTION_REASSIGNED) ? d : NULL;
}

/* The request and the new holder are replicated separately, and the run needs both. */
static bool has_new_assignee(const struct incident *i)
{
    const struct incident_action *d = escalate_assignment(i);

    return d != NULL && d->begins_run && d->at.lap == i->at.lap &&
           strcmp(d->name, i->owner.user) == 0;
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

bool escalate_step_is_interrupted(const struct incident *i)
{
    return i->resumed_mono_ms != 0 || run_has_lost_firings(&i->shared);
}

static bool pages_only_parent(const struct policy_step *step)
{
    for (size_t n = 0; n < step->targets_n; n++) {
        if (step->targets[n].kind != TARGET_PARENT)
            return false;
    }
    return true;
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

bool escalate_is_requested(const struct incident *i)
{
    const struct incident_action *request = actions_step_override(i);

    if ((request != NULL && action_is(request, ACTION_ESCALATED)) || has_new_assignee(i))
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

static bool has_pages_left(const struct incident *i)
{
    VEC_EACH (&i->marks, const struct mark, m) {
        if (!m->done && !m->failed && !is_responder_reason(m->reason))
            return true;
    }
    return false;
}

/* ---- the input of decide ---- */

/* The input, together with everything that it points to. */
struct gathered {
    struct decide_input in;
    const struct global *g;
    const struct incident *i;
    int64_t delays_ms[POLICY_STEPS_MAX];
};

static struct decide_policy policy_of(const struct global *g, const struct incident *i,
                                      int64_t delays_ms[POLICY_STEPS_MAX])
{
    const struct policy *p = escalate_policy(g, i, i->at.phase);
    struct decide_policy ret = {.steps_n = (int)p->steps_n,
                                .delays_ms = delays_ms,
                                .repeat = p->repeat,
                                .ack_timeout_ms = p->ack_timeout_ms,
                                .waits = p->steps[0].wait,
                                .stops = p->on_exhausted == EXHAUSTED_STOP,
                                .is_root =
                                    escalate_team(g, i, i->at.phase) == node_config(g)->root};

    for (size_t n = 0; n < p->steps_n; n++) {
        delays_ms[n] = p->steps[n].delay_ms;
        ret.parent_steps |= (uint64_t)pages_only_parent(&p->steps[n]) << n;
    }
    return ret;
}

static struct decide_holder holder_of(const struct global *g, const struct incident *i,
                                      const char *skip)
{
    const struct person *acker = ack_coverage_last_user(g, i);
    const struct policy *p = i->team->policy;

    return (struct decide_holder){
        .has_leading_wait = p->steps_n > 1 && p->steps[0].wait,
        .restart_step = (int)targets_first_step_without(g, i->team, str_from(skip)),
        .has_assignee = incident_has_assignee(g, i),
        .assignee_was_paged =
            targets_owner_changed(i, &i->at) && incident_has_paged(i, str_from(i->owner.user)),
        .assignee_is_acker = acker != NULL && str_eq_c(acker->user.name, i->owner.user),
        .has_acker = acker != NULL,
        .acker_is_on_call =
            i->new_alerts.n > 0 && incident_acked(i) && ack_coverage_user_to_page(g, i) != NULL};
}

/* The costly parts are left out if no rule can need them. */
static struct decide_outcome outcome_of(const struct global *g, const struct incident *i,
                                        const struct decide_input *in)
{
    if (i->at.step < 0)
        return (struct decide_outcome){.began_ms = i->step_mono_ms};
    return (struct decide_outcome){
        .began_ms = i->step_mono_ms,
        .first_try_ms = marks_first_try_ms(g, i, i->at.to_assignee, 0),
        .failed = step_reached_nobody(g, i),
        .woke_no_one = woke_nobody(g, i, escalate_policy(g, i, i->at.phase)),
        .is_abandoned = awaits_no_one(g, i),
        .is_untried = i->resumed_mono_ms != 0 && marks_step_is_untried(i),
        .has_pages_left = i->unnamed_since_mono_ms != 0 && has_pages_left(i),
        .round_reached = in->policy.stops && round_reached_someone(g, i),
        .run_reached = in->urgency.is_low && targets_any_reached(i)};
}

static struct decide_firings firings_of(const struct global *g, const struct incident *i)
{
    bool is_spaced =
        i->new_alerts.rounds > 0 && (i->new_alerts.n > 0 || i->unnamed_since_mono_ms != 0);

    return (struct decide_firings){
        .is_resolved = i->resolved,
        .is_suppressed = !i->resolved && incident_suppressed(g, i),
        .severity_rose = is_spaced && incident_severity(g, i) > i->severity_paged,
        .are_all_new = i->resumed_mono_ms != 0 && named_all_are_new(g, i),
        .is_one_problem = i->rule != NULL && i->rule->ack_covers_all,
        .unnamed_since_ms = i->unnamed_since_mono_ms,
        .resumed_ms = i->resumed_mono_ms,
        .gap_ended_ms = i->refired_mono_ms,
        .reopened_ms = i->reopened_mono_ms};
}

/* Returns the time from the beginning of the step to the first attempt to page the assignee. */
static int64_t assignee_paged_after_ms(const struct global *g, const struct incident *i,
                                       const struct incident_action *d)
{
    int64_t from_ms =
        d->at.lap == i->at.lap ? max_i64(0, d->received_mono_ms - i->step_mono_ms) : 0;

    VEC_EACH (&i->marks, const struct mark, m) { /* Another node may have paged much earlier. */
        if (!m->own && m->tried_after_ms > 1 && responder_request(i, m->reason) == d)
            from_ms = clamp_i64(m->tried_after_ms - mark_time_offset_ms(g, i, m), 0, from_ms);
    }
    return marks_first_try_ms(g, i, true, from_ms);
}

static struct decide_request request_of(const struct global *g, const struct incident *i)
{
    const struct incident_action *d = actions_step_override(i),
                                 *assignment = escalate_assignment(i);
    struct decide_request ret = {.is_open = open_override(i) != NULL,
                                 .has_replaced_recipients = assignment != NULL,
                                 .must_reach_root = must_reach_root(i),
                                 .is_awaited = escalate_is_requested(i)};

    d = d != NULL ? d : assignment;
    if (d != NULL && has_new_assignee(i)) {
        ret.kind = REQUEST_NEW_ASSIGNEE;
        ret.after_ms = max_i64(0, d->received_mono_ms - i->step_mono_ms);
    } else if (d != NULL && action_is(d, ACTION_REASSIGNED)) {
        ret.kind = REQUEST_ASSIGNMENT;
        ret.after_ms = assignee_paged_after_ms(g, i, d);
        ret.failed = responder_failed(i, d);
    } else if (d != NULL) {
        ret.kind = REQUEST_ESCALATION;
        ret.raises_urgency = d->urgent && ret.is_open;
        ret.by = d->by;
        ret.after_ms = d->received_mono_ms - i->step_received_mono_ms;
    }
    return ret;
}

static int64_t defer(const void *calendar, int64_t mono_ms)
{
    const struct gathered *of = calendar;

    return urgency_defer_mono(of->g, of->i, mono_ms);
}

static const char *restarting_user(const struct incident *i)
{
    const struct incident_action *d = open_override(i);

    if (escalate_is_restarting(i))
        return i->restart.skip;
    return d != NULL && d->urgent ? d->by : "";
}

/* Gathers what the order of steps depends on. */
static void gather(struct gathered *ret, const struct global *g, const struct incident *i)
{
    struct decide_input *in = &ret->in;

    ret->g = g;
    ret->i = i;
    *in = (struct decide_input){
        .facts = &i->shared,
        .request = request_of(g, i),
        .policy = policy_of(g, i, ret->delays_ms),
        .holder = holder_of(g, i, restarting_user(i)),
        .urgency = {.is_low = incident_is_low_urgency(g, i), .defer = defer, .calendar = ret},
        .reopen_window_ms = node_config(g)->reopen_window_ms,
        .configured_ms = node_context(g)->configured_mono_ms,
        .now_ms = node_now(g).mono_ms};
    in->step = outcome_of(g, i, in);
}

/* ---- decisions ---- */

struct next_step escalate_after(const struct global *g, const struct incident *i)
{
    struct gathered of;

    gather(&of, g, i);
    return decide_successor(&of.in);
}

struct position escalate_restart_position(const struct global *g, const struct incident *i,
                                          struct str skip)
{
    char user[ACK_USER_MAX + 1];
    struct gathered of;

    str_copy(user, sizeof(user), skip);
    gather(&of, g, i);
    of.in.holder = holder_of(g, i, user);
    return decide_restart(&of.in, user);
}

struct decision escalate_decide(const struct global *g, const struct incident *i,
                                const char **ret_paused)
{
    const char *paused = NULL;
    struct gathered of;
    struct decision d;

    gather(&of, g, i);
    of.in.firings = firings_of(g, i);
    of.in.step.was_reported_resolved = reopen_step_is_misinformed(g, i);
    of.in.urgency.hours_begin_ms = urgency_restart_mono(g, i, false);
    of.in.urgency.finished_hours_begin_ms = urgency_restart_mono(g, i, true);
    d = decide(&of.in);
    if (i->inhibition.wait_until_mono_ms != 0 && !incident_outranks(i))
        d.next.due_mono_ms = max_i64(d.next.due_mono_ms, i->inhibition.wait_until_mono_ms);
    if (d.next.due_mono_ms != TIME_NEVER && (incident_acked(i) || !of.in.request.is_awaited) &&
        incident_is_unreachable(g, i)) {
        paused = pause_reason(i, &d.next);
        d.next.due_mono_ms =
            paused != NULL ? TIME_NEVER : max_i64(d.next.due_mono_ms, unreachable_silent_mono(i));
    }
    if (ret_paused != NULL)
        *ret_paused = paused;
    return d;
}

struct next_step escalate_next(const struct global *g, const struct incident *i)
{
    return escalate_decide(g, i, NULL).next;
}

const char *run_end_text(enum run_end end)
{
    static const char *const texts[] = {
        [RUN_STOPS] = "the escalation policy has ended and on_exhausted is set to stop",
        [RUN_STOPS_AT_LOW_URGENCY] =
            "the escalation policy has ended and the incident has low urgency"};

    return texts[end];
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
    i->ends.before_run = i->ends.gaps;
    i->at = at;
    i->at.first_paging_step = 1 + team->policy->steps[0].wait;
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
