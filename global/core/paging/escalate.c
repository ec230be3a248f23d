#include "global/core/paging/escalate.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/incident/actions.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/paging/ack_revoke.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/shift_changes.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/undelivered.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/replication/cluster.h"
#include "global/core/sites/members.h"

#include <stdio.h>

#define COMPONENT "escalate"

struct escalate_state {
    struct escalation_counts counts;
};

struct escalate_state *escalate_state_new(void)
{
    return xcalloc(1, sizeof(struct escalate_state));
}

void escalate_state_free(struct global *g)
{
    free(node_escalate_state(g));
}

const struct escalation_counts *escalation_counts(const struct global *g)
{
    return &node_escalate_state(g)->counts;
}

/* ---- what is next ---- */

const struct team *escalate_team(const struct global *g, const struct incident *i, unsigned phase)
{
    return phase == 0 ? i->team : node_config(g)->root;
}

const struct policy *escalate_policy(const struct global *g, const struct incident *i,
                                     unsigned phase)
{
    return escalate_team(g, i, phase)->policy;
}

/* Its schedules had nobody, and what else it names wakes nobody: a chat, or a mailbox. */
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

/* … in a whole round? */
static bool found_nobody(const struct incident *i, const struct policy *p)
{
    return i->in_vain >= p->steps_n && i->at.step + 1 >= (int)p->steps_n;
}

/* Returns whether an escalate request ended an acknowledgement in this round. Every other end of an
 * acknowledgement starts a new lap. */
static bool was_escalated_after_ack(const struct incident *i)
{
    bool ended = false, escalated = false;

    VEC_EACH (&i->acks, const struct ack, a)
        ended |= a->revoked && a->lap == i->at.lap;
    VEC_EACH (&i->deeds, const struct deed, d)
        escalated |= deed_is(d, DEED_ESCALATED) && d->at.lap == i->at.lap &&
                     d->at.phase == i->at.phase && d->at.round == i->at.round;
    return ended && escalated;
}

/* A policy may stop only if its last round reached someone and was never acknowledged. Otherwise
 * root is paged. */
static bool may_stop(const struct global *g, const struct incident *i, const struct policy *p)
{
    return p->on_exhausted == EXHAUSTED_STOP && round_reached_someone(g, i) &&
           !was_escalated_after_ack(i);
}

/* Rounds are counted on from lap to lap and from owner to owner. Before there is another one,
 * root's begin with 0, as released nodes have it. */
static void begin_phase(const struct incident *i, struct position *at, unsigned phase)
{
    at->round = at->first_round = at->lap > 0 || i->owner.n > 0 ? i->rounds + 1 : 0;
    at->phase = phase;
    at->step = 0;
}

static struct next_step begin_lap(const struct global *g, const struct incident *i)
{
    struct next_step next = {.exists = true, .at = i->at};

    next.at.lap++;
    next.at.to_acker = new_alerts_acker(g, i) != NULL;
    begin_phase(i, &next.at, 0);
    return next;
}

/* Whoever had acknowledged does not answer: the policy from its first step. */
static void begin_policy(const struct incident *i, struct position *at)
{
    at->to_acker = false;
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
    (void)snprintf(i->restart.skip, sizeof(i->restart.skip), STR_FMT, STR_ARG(skip));
    incident_changed(g, i);
}

static struct next_step restart_step(const struct global *g, const struct incident *i)
{
    struct next_step next = {.exists = true,
                             .at = {.lap = i->restart.lap},
                             .delay_ms = max_i64(0, i->restart.mono_ms - i->step_mono_ms)};

    begin_phase(i, &next.at, 0);
    next.at.step = (int)targets_first_step_without(g, i->team, str_from(i->restart.skip));
    return next;
}

struct next_step escalate_after(const struct global *g, const struct incident *i)
{
    const struct policy *p = escalate_policy(g, i, i->at.phase);
    struct next_step next = {.exists = true, .at = i->at};
    size_t step = i->at.step < 0 ? 0 : (size_t)i->at.step;
    unsigned rounds = i->at.round - i->at.first_round; /* before the present one */
    bool is_root = i->at.phase > 0 || i->team == node_config(g)->root, asleep;

    if (escalate_is_restarting(i))
        return restart_step(g, i);
    if (i->at.step < 0) { /* nobody was notified yet: at once */
        next.at.step = 0;
        return next;
    }
    next.delay_ms = p->steps[step < p->steps_n ? step : p->steps_n - 1].delay_ms;
    if (i->in_vain > 0) /* nobody was there, so nobody can answer */
        next.delay_ms = found_nobody(i, p) ? FAILED_STEP_DELAY_MS : 0;
    else if (step_reached_nobody(g, i)) /* nobody can answer, so there is no point in waiting */
        next.delay_ms = min_i64(next.delay_ms, FAILED_STEP_DELAY_MS);
    asleep = woke_nobody(g, i, p);
    next.at.step = 0;
    if (i->at.to_acker) {
        begin_policy(i, &next.at);
    } else if (step + 1 < p->steps_n) {
        next.at.step = (int)step + 1;
    } else if (rounds < p->repeat &&
               !(asleep && p->steps_n == 1 &&
                 !is_root)) { /* NOLINT(bugprone-branch-clone): a rule a line */
        next.at.round++;
    } else if (may_stop(g, i, p)) {
        next.exists = false;
        next.terminal = "policy exhausted, on_exhausted is stop";
    } else if (is_root) {
        next.at.round++; /* root goes on until somebody acknowledges */
    } else {
        begin_phase(i, &next.at, 1); /* the owner's people do not answer: root's are next */
    }
    /* Others are next: they need not wait for an answer of nobody. The same ones would only see
     * more of the same in their chat. */
    if (asleep && (next.at.step > 0 || next.at.phase > i->at.phase))
        next.delay_ms = min_i64(next.delay_ms, FAILED_STEP_DELAY_MS);
    return next;
}

/* Somebody may want it now, or have given the incident to a user, who has as much time to answer as
 * those whom the step has named. */
static int64_t wished_delay(const struct incident *i, int64_t delay_ms)
{
    const struct deed *d = i->at.step >= 0 ? deeds_wish(i) : NULL;

    if (d == NULL)
        return delay_ms;
    if (deed_is(d, DEED_REASSIGNED) && responder_failed(i, d))
        delay_ms = min_i64(delay_ms, FAILED_STEP_DELAY_MS);
    if (deed_is(d, DEED_REASSIGNED))
        return max_i64(0, d->heard_mono_ms - i->step_mono_ms) + delay_ms;
    return clamp_i64(d->heard_mono_ms - i->heard_mono_ms, 0, delay_ms);
}

bool escalate_is_requested(const struct incident *i)
{
    const struct deed *wish = deeds_wish(i);

    if (wish != NULL && deed_is(wish, DEED_ESCALATED))
        return true;
    if (escalate_is_restarting(i))
        return i->restart.skip[0] != '\0';
    return i->at.step < 0 && (responders_wait(i) || (i->at.lap > 0 && i->owner.lap == i->at.lap));
}

/* Returns why the next step waits until the incident's sites are reachable again, or NULL. */
static const char *pause_reason(const struct incident *i, const struct next_step *next)
{
    if (i->rule != NULL && i->rule->hold_on_site_silent)
        return "the site is unreachable and on_site_silent is hold";
    if (i->last_silent_round && i->at.step >= 0 && next->at.lap == i->at.lap &&
        next->at.round != i->at.round)
        return "the site is unreachable and root's policy has run once";
    return NULL;
}

static void wait_for_site(const struct incident *i, struct next_step *next)
{
    next->paused = pause_reason(i, next);
    next->due_mono_ms =
        next->paused != NULL ? TIME_NEVER : max_i64(next->due_mono_ms, unreachable_silent_mono(i));
}

/* Worked out anew whenever it is asked for: a time that was noted when the last step was claimed
 * would still page after an ack, or wait a delay that the configuration has changed. */
struct next_step escalate_next(const struct global *g, const struct incident *i)
{
    bool acked = incident_acked(i);
    struct next_step next = acked && i->new_alerts.n > 0 ? begin_lap(g, i) : escalate_after(g, i);

    if (!acked && !escalate_is_restarting(i))
        next.delay_ms = wished_delay(i, next.delay_ms);
    if (i->resolved || !next.exists || incident_suppressed(g, i))
        next.due_mono_ms = TIME_NEVER;
    else
        next.due_mono_ms = acked ? new_alerts_due_mono(g, i) : i->step_mono_ms + next.delay_ms;
    if (next.due_mono_ms == TIME_NEVER || (!acked && escalate_is_requested(i)))
        return next;
    if (incident_is_unreachable(g, i))
        wait_for_site(i, &next);
    return next;
}

/* ---- when ---- */

/* With ack_timeout an ack lapses; the node that pages revokes it. */
int64_t escalate_ack_ends_mono(const struct global *g, const struct incident *i)
{
    int64_t timeout = escalate_policy(g, i, i->at.phase)->ack_timeout_ms, newest = 0;

    if (timeout == 0 || i->resolved || !incident_acked(i))
        return TIME_NEVER;
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked)
            newest = max_i64(newest, a->at_mono_ms);
    }
    return newest + timeout;
}

/* Whoever acknowledged has seen the end, and may be asleep again. For as long as what fires again
 * is the same incident it is no news; then it is. */
static int64_t ack_outlived_mono(const struct global *g, const struct incident *i)
{
    if (i->resolved || !incident_has_ack(i) || incident_suppressed(g, i) ||
        (i->rule != NULL && i->rule->ack_covers_all))
        return TIME_NEVER;
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked && !a->outlived)
            return TIME_NEVER;
    }
    return reopen_ack_ends_mono(i->reopened_mono_ms, node_config(g)->reopen_window_ms);
}

bool escalate_is_long_over(const struct global *g, const struct incident *i)
{
    return i->terminal != NULL && node_now(g).mono_ms - i->step_mono_ms >=
                                      max_i64(OWED_LAST_MS, escalate_after(g, i).delay_ms);
}

static void note_terminal(struct global *g, struct incident *i, struct out *out)
{
    struct next_step next = escalate_after(g, i);

    if (next.exists && i->terminal != NULL) { /* another configuration goes on */
        free(i->terminal);
        i->terminal = NULL;
    }
    if (next.exists || next.terminal == NULL || i->terminal != NULL)
        return;
    i->terminal = xstrdup(next.terminal);
    node_escalate_state(g)->counts.terminal++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_TERMINAL,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .cause = str_from(next.terminal)});
    OUT_LOG(out, LOG_WARN, COMPONENT, "nobody acknowledged and the policy has ended",
            KV("incident", incident_id(i)), KV("reason", next.terminal));
    incident_add_entry_once(
        g, i, out, "exhausted", STR_EMPTY, str_from(next.terminal),
        arena_fmt(out_arena(out), "%u/%u/%u", i->at.lap, i->at.phase, i->at.round));
}

/* When this node steps in for the one that comes first: TAKEOVER_MS after that could have been seen
 * to act, or as soon as the step is due when it is known to be gone. Not by wall clocks, not before
 * the step's delay has passed here, and not at once when an old due time comes back (an ack
 * revoked, a silence ended): the other one sees that too. */
static int64_t takeover_mono(const struct global *g, const struct incident *i, int64_t due,
                             struct str winner)
{
    if (i->at.step >= 0)
        due = max_i64(due, i->heard_mono_ms + escalate_next(g, i).delay_ms);
    if (global_node_gone(g, winner))
        return due;
    return max_i64(due, i->other_since_mono_ms) + TAKEOVER_MS;
}

static int64_t next_due(const struct global *g, const struct incident *i)
{
    return min_i64(min_i64(escalate_next(g, i).due_mono_ms, escalate_ack_ends_mono(g, i)),
                   ack_outlived_mono(g, i));
}

/* A step that happened elsewhere or before a restart: its age comes from wall clocks, so it is
 * bounded by what the step may last: a wrong clock makes the next step at most a whole delay late,
 * or early, but never lost. */
void incident_adopt_step(struct global *g, struct incident *i, struct position at,
                         int64_t step_wall_ms)
{
    const struct policy *p;
    int64_t age, delay;

    i->at = at;
    incident_count_rounds(i, at.round);
    if (at.phase > 0 && i->team != NULL) /* the owner's, of which an earlier version says nothing */
        incident_count_rounds(i, i->team->policy->repeat);
    i->step_wall_ms = step_wall_ms;
    delay = escalate_after(g, i).delay_ms;
    /* A step that reached nobody gets its full delay back if a later page reaches someone. */
    p = escalate_policy(g, i, at.phase);
    if (at.step >= 0 && (size_t)at.step < p->steps_n)
        delay = max_i64(delay, p->steps[at.step].delay_ms);
    age = clamp_i64(node_now(g).wall_ms - step_wall_ms, 0, delay);
    i->step_mono_ms = node_now(g).mono_ms - age;
    i->heard_mono_ms = node_now(g).mono_ms;
    i->other_since_mono_ms = 0;
}

/* When this node has to look at the incident again. It is a wake-up, no job: escalate_fire asks all
 * of it once more, since an ack or a resolve may come in between. */
void escalate_schedule(struct global *g, struct incident *i)
{
    int64_t due = next_due(g, i);
    struct str winner;
    enum pager who;

    who = due == TIME_NEVER ? PAGER_NONE : escalate_pager(g, i, &winner);
    if (who != PAGER_OTHER || due > node_now(g).mono_ms)
        i->other_since_mono_ms = 0;
    else if (i->other_since_mono_ms == 0)
        i->other_since_mono_ms = node_now(g).mono_ms;
    if (who == PAGER_NONE)
        due = TIME_NEVER;        /* a change of duty brings it back */
    else if (who == PAGER_OTHER) /* unless it loses the duty before that, which nobody may say */
        due = min_i64(takeover_mono(g, i, due, winner),
                      max_i64(due, node_now(g).mono_ms) + TAKEOVER_MS);
    if (due <= node_now(g).mono_ms && !escalate_may_send(g, i))
        due =
            node_now(g).mono_ms + DUTY_RECHECK_MS; /* the term is about to be renewed, or to end */
    incident_due(g, i, due);
}

/* ---- the claim ---- */

/* After a crash an incident may have begun, or begun again, only for this process: the last one,
 * with a disk that took nothing or was replaced by a backup, may have come as far in the time that
 * it had. */
static bool is_relived(const struct global *g, const struct incident *i)
{
    int64_t started_wall_ms =
        node_now(g).wall_ms - (node_now(g).mono_ms - node_context(g)->started_mono_ms);
    int64_t fired_wall_ms = started_wall_ms + 1;
    const struct member *m;

    if (i->begun_mono_ms == 0)
        return false;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->holds_open)
            fired_wall_ms = min_i64(fired_wall_ms, m->s.first_seen_wall_ms);
    }
    return fired_wall_ms <= started_wall_ms &&
           (i->at.step < 0 ||
            node_now(g).mono_ms - i->begun_mono_ms <= started_wall_ms - fired_wall_ms);
}

/* A restored step that was overdue is due at the start, not before. */
static enum claim how_claimed(const struct global *g, const struct incident *i, enum pager who,
                              int64_t due_mono_ms)
{
    if (who == PAGER_OTHER || pager_came_blind(g, i, due_mono_ms) ||
        node_events(g)->standby_may_have_paged(g, i))
        return CLAIM_TAKEN_OVER;
    if (i->in_vain > 0 && (i->claim == CLAIM_TAKEN_OVER || i->claim == CLAIM_HERE_AGAIN))
        return i->claim; /* of a step that found nobody: this one pages in its place */
    return node_context(g)->crashed &&
                   (due_mono_ms <= node_context(g)->started_mono_ms || is_relived(g, i))
               ? CLAIM_HERE_AGAIN
               : CLAIM_HERE;
}

static const char *claim_cause(enum claim how)
{
    return how == CLAIM_TAKEN_OVER ? "takeover" : how == CLAIM_HERE_AGAIN ? "restart" : "";
}

/* Of the last lap for alerts that no ack covers. */
static const char *news_reason(const struct incident *i, struct out *out)
{
    return arena_fmt(out_arena(out), "new_alerts:%u", i->new_alerts.rounds).p;
}

/* A lap begins for alerts that no ack covers. */
static void begin_news(struct global *g, struct incident *i, struct out *out)
{
    size_t n = new_alerts_count(g, i);

    new_alerts_begin(g, i);
    node_escalate_state(g)->counts.new_alerts_laps++;
    incident_log(g, i, out, "uncovered");
    incident_add_entry(g, i, out, "new alerts", STR_EMPTY,
                       arena_fmt(out_arena(out), "%zu that no ack covers", n));
}

/* What belongs to the present step ends, and the time begins anew. When the policy goes on, so do
 * the rules of those users whom it has called. */
static void leave_step(struct global *g, struct incident *i, bool goes_on, struct out *out)
{
    if (goes_on || responders_wait(i)) {
        marks_leave_step(g, i, goes_on);
        pages_drop_done(g, i, out);
    } else {
        pages_drop(g, i, "superseded", out);
        marks_clear(i);
    }
    i->step_mono_ms = i->heard_mono_ms = node_now(g).mono_ms;
    i->other_since_mono_ms = 0;
}

static bool is_last_silent_round(const struct global *g, const struct incident *i,
                                 const struct position *at)
{
    bool begins = i->at.step < 0 || at->phase != i->at.phase || at->round != i->at.round;

    return incident_is_unreachable(g, i) &&
           escalate_team(g, i, at->phase) == node_config(g)->root && !at->to_acker &&
           (begins || i->last_silent_round);
}

/* The position moves on to the next step. Returns why those whom that names are paged. */
static const char *take_step(struct global *g, struct incident *i, enum pager who,
                             const struct next_step *next, bool handed_over, struct out *out)
{
    bool new_lap = next->at.lap > i->at.lap;
    bool restarted = escalate_is_restarting(i) && !incident_acked(i);
    bool reopened = i->at.step < 0 && i->at.lap > 0; /* a lap by itself */
    bool given = reopened && i->owner.lap == i->at.lap;
    const char *reason = handed_over || given ? "owner" : reopened ? "reopened" : "step";

    i->split = pager_may_be_duplicated(g, i) || (i->in_vain > 0 && i->split);
    i->claim = how_claimed(g, i, who, next->due_mono_ms);
    if (new_lap)
        notified_clear(&i->notified);
    if (new_lap && !restarted)
        begin_news(g, i, out);
    if (restarted)
        reason = "ack_ended";
    else if (new_lap || (i->at.to_acker && i->new_alerts.rounds > 0))
        reason = news_reason(i, out); /* those who come in for the acker hear why, too */
    leave_step(g, i, !new_lap && !handed_over, out);
    i->last_silent_round = is_last_silent_round(g, i, &next->at);
    i->at = next->at;
    if (handed_over)
        i->at.step = (int)targets_first_step(g, i, escalate_team(g, i, i->at.phase));
    incident_count_rounds(i, i->at.round);
    i->step_wall_ms = node_now(g).wall_ms;
    incident_note_known(i, &i->notified_known);
    if (incident_severity(g, i) > i->severity_paged)
        i->severity_paged = incident_severity(g, i);
    if (i->sites.n > i->sites_paged)
        i->sites_paged = i->sites.n;
    return reason;
}

static void tell_claimed(struct global *g, struct incident *i, struct out *out)
{
    const struct policy *p = escalate_policy(g, i, i->at.phase);

    node_escalate_state(g)->counts.claims++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_STEP_CLAIMED,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .phase = i->at.phase,
                                         .round = i->at.round,
                                         .step = (unsigned)i->at.step,
                                         .cause = str_from(claim_cause(i->claim))});
    incident_add_entry(g, i, out, "step", STR_EMPTY,
                       i->at.to_acker
                           ? STR("whoever has acknowledged, before the policy")
                           : arena_fmt(out_arena(out), "policy " STR_FMT ", round %u, step %d",
                                       STR_ARG(p->name), i->at.round - i->at.first_round + 1,
                                       i->at.step + 1));
    if (i->in_vain > 0) {
        bool whole_round = found_nobody(i, p);

        node_escalate_state(g)->counts.in_vain += whole_round;
        incident_add_entry(g, i, out, "nobody", STR_EMPTY,
                           whole_round ? STR("a whole round has found nobody")
                                       : STR("the step has found nobody"));
        OUT_LOG(out, whole_round ? LOG_ERROR : LOG_WARN, COMPONENT, "nobody is on call",
                KV("incident", incident_id(i)), KV("policy", p->name), KV("step", i->at.step + 1),
                KV("whole_round", whole_round));
    }
    incident_changed(g, i);
}

/* Whether another node comes first and still has time to act. */
static bool must_wait(const struct global *g, const struct incident *i, enum pager who,
                      struct str winner)
{
    if (who != PAGER_OTHER)
        return false;
    return (i->other_since_mono_ms == 0 && !global_node_gone(g, winner)) ||
           takeover_mono(g, i, next_due(g, i), winner) > node_now(g).mono_ms;
}

/* Acks that hold no longer go before any claim. True: the incident has changed by that, so it comes
 * back with what is due then. */
static bool end_acks(struct global *g, struct incident *i, struct out *out)
{
    if (ack_outlived_mono(g, i) <= node_now(g).mono_ms) {
        incident_revoke_acks(g, i, STR("reopen_window"), "it was over, and fires again", out);
        escalate_begin_lap(g, i, out);
        return true;
    }
    if (escalate_ack_ends_mono(g, i) <= node_now(g).mono_ms) {
        incident_revoke_acks(g, i, STR("ack_timeout"), "nobody resolved it in time", out);
        escalate_restart(g, i, STR_EMPTY);
        return true;
    }
    return false;
}

/* Another node's right comes first: what this one did meanwhile would be done twice. Then acks that
 * have ended, since a claim must not build on them. Only then is there a step to claim, if it is
 * still due: this wake-up may be older than an ack or an end. Whatever stands against it, the
 * incident comes back when that may be over. */
static bool may_claim(struct global *g, struct incident *i, enum pager who, struct str winner,
                      struct next_step *ret, struct out *out)
{
    if (must_wait(g, i, who, winner)) {
        escalate_schedule(g, i);
        return false;
    }
    if (who != PAGER_NONE && end_acks(g, i, out))
        return false;
    *ret = escalate_next(g, i);
    if (ret->due_mono_ms > node_now(g).mono_ms || who == PAGER_NONE || !escalate_may_send(g, i)) {
        escalate_schedule(g, i);
        return false;
    }
    if (node_events(g)->standby_delays_step(g, i, out))
        return false;
    if (who == PAGER_OTHER) {
        node_escalate_state(g)->counts.takeovers++;
        out_ledger(out, &(struct ledger_row){.verdict = LEDGER_NOT_OWNER,
                                             .incident = incident_id(i),
                                             .node = winner,
                                             .cause = STR("takeover")});
    }
    return true;
}

/* The next step is due. Once it is this node's, whoever it names is owed a page, which leaves after
 * the incident's row is stored: a node that crashes in between knows that it may have paged. */
void escalate_fire(struct global *g, struct incident *i, struct out *out)
{
    struct str winner = STR_EMPTY;
    enum pager who = escalate_pager(g, i, &winner);
    struct next_step next;
    const char *reason;
    int64_t previous_step_wall_ms = i->step_wall_ms;
    bool handed_over, continues;

    if (!may_claim(g, i, who, winner, &next, out))
        return;
    handed_over = targets_handed_over(i, &next.at);
    continues = i->at.step >= 0 && next.at.lap == i->at.lap;
    reason = take_step(g, i, who, &next, handed_over, out);
    targets_bind(g, i, reason, handed_over);
    if (continues)
        shift_changes_apply(g, i, previous_step_wall_ms);
    tell_claimed(g, i, out);
}

void escalate_begin_anew(struct global *g, struct incident *i, struct out *out)
{
    leave_step(g, i, false, out);
    if (i->at.step >= 0)
        i->at.round = i->rounds + 1;
    i->at.phase = 0;
    i->at.first_round = i->at.round;
    i->at.step = -1;
    i->at.to_acker = false;
    free(i->terminal);
    i->terminal = NULL;
}

void escalate_begin_lap(struct global *g, struct incident *i, struct out *out)
{
    i->at.lap++;
    notified_clear(&i->notified);
    escalate_begin_anew(g, i, out);
}

/* ---- pages besides the steps ---- */

/* Those whom the present step names are notified again. A second time within a step the reason says
 * which, so that it is a page of its own. */
static void page_again(struct global *g, struct incident *i, const char *reason, struct str which,
                       struct out *out)
{
    targets_again(g, i, reason, arena_fmt(out_arena(out), "%s:" STR_FMT, reason, STR_ARG(which)).p);
    incident_add_entry(g, i, out, reason, STR_EMPTY, which);
    incident_changed(g, i);
}

/* Pages belong to a position, but an incident can be acknowledged before its first step, for
 * example on standby. Added responders then use the position before the policy, which pages nobody
 * else. */
static void claim_before_policy(struct global *g, struct incident *i)
{
    i->at.step = 0;
    i->at.to_acker = true;
    i->claim = CLAIM_HERE;
    i->step_wall_ms = node_now(g).wall_ms;
    i->step_mono_ms = i->heard_mono_ms = node_now(g).mono_ms;
    incident_changed(g, i);
}

/* Those who were paged heard of something smaller: they hear of the rest now, not with the next
 * step. Only from the node that pages, or each would send it. */
void escalate_review(struct global *g, struct incident *i, struct out *out)
{
    unsigned severity;
    struct str winner;

    if (i->at.step < 0 && incident_acked(i) && responders_wait(i) &&
        escalate_pager(g, i, &winner) == PAGER_SELF)
        claim_before_policy(g, i);
    if (i->resolved || i->at.step < 0) /* its first step tells all that there is */
        return;
    responders_review(g, i, out);
    undelivered_review(g, i, out);
    shift_changes_apply(g, i, i->step_wall_ms);
    note_terminal(g, i, out); /* on every node: the one that pages may have come in second */
    if (incident_acked(i) || escalate_pager(g, i, &winner) != PAGER_SELF)
        return;
    severity = incident_severity(g, i);
    if (severity > i->severity_paged) {
        i->severity_paged = severity;
        page_again(g, i, "severity", str_from(severity_name(severity)), out);
    }
    for (size_t n = 0; i->rule != NULL && n < i->rule->on_sites_n; n++) {
        uint64_t threshold = i->rule->on_sites[n];

        if (threshold > i->sites_paged && i->sites.n >= threshold) {
            i->sites_paged = i->sites.n;
            page_again(g, i, "threshold", arena_fmt(out_arena(out), "%zu", i->sites.n), out);
            break;
        }
    }
}
