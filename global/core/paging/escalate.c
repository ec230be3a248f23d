#include "global/core/paging/escalate.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/snooze.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/firings/named_firings.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline.h"
#include "global/core/incident/urgency.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/paging/ack_revoke.h"
#include "global/core/paging/decision.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/reopen_pages.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/shift_changes.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/undelivered_fallback.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

#define COMPONENT "escalate"

struct escalate_state {
    struct escalation_counts counts;
};

struct escalate_state *escalate_state_new(void)
{
    return xcalloc(1, sizeof(struct escalate_state));
}

const struct escalation_counts *escalation_counts(const struct global *g)
{
    return &node_modules(g)->escalate_state->counts;
}

/* ---- scheduling ---- */

bool escalate_retries_expired(const struct global *g, const struct incident *i)
{
    return i->terminal != NULL && node_now(g).mono_ms - i->step_mono_ms >=
                                      max_i64(FINAL_RETRY_MS, escalate_after(g, i).delay_ms);
}

static void update_terminal(struct global *g, struct incident *i, struct out *out)
{
    struct next_step next = escalate_after(g, i);

    if (next.exists && i->terminal != NULL) {
        /* The policy has a next step again, for example after a reload. */
        free(i->terminal);
        i->terminal = NULL;
    }
    if (next.exists || next.end == RUN_CONTINUES || i->terminal != NULL)
        return;
    i->terminal = xstrdup(run_end_text(next.end));
    node_modules(g)->escalate_state->counts.terminal++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_TERMINAL,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .cause = str_from(i->terminal)});
    OUT_LOG(out, LOG_WARN, COMPONENT,
            "escalation policy ended without an acknowledgement; no further steps will be paged",
            KV("incident", incident_id(i)), KV("reason", i->terminal));
    incident_add_entry_once(
        g, i, out, "exhausted", STR_EMPTY, str_from(i->terminal),
        arena_fmt(out_arena(out), "%u/%u/%u", i->at.lap, i->at.phase, i->at.round));
}

/* Returns when this node takes over the step from `winner`, the preferred node. If that node is
 * known to be gone, this is as soon as the step is due. Otherwise it is TAKEOVER_MS later, plus
 * the same time for each node whose turn comes first.
 *
 * The step's delay is measured from when this node learned of the previous step, so wall clocks
 * play no part. If a due time in the past becomes relevant again, for example because a silence has
 * expired, TAKEOVER_MS is counted from that moment, because `winner` also sees the change and needs
 * time to act. */
static int64_t takeover_mono(const struct global *g, const struct incident *i, int64_t due,
                             struct str winner)
{
    if (i->at.step >= 0)
        due = max_i64(due, i->step_received_mono_ms + escalate_next(g, i).delay_ms -
                               min_i64(marks_first_try_ms(g, i, true, 0),
                                       i->step_received_mono_ms - i->step_mono_ms));
    if (global_node_gone(g, winner))
        return due;
    return max_i64(due, i->other_since_mono_ms) +
           (int64_t)(1 + pager_takeover_rank(g, i)) * TAKEOVER_MS;
}

static int64_t acks_end_mono(const struct global *g, const struct incident *i)
{
    struct decision d = escalate_decide(g, i, NULL);

    return min_i64(d.answers_expire_ms, d.answers_outlived_ms);
}

static int64_t next_due(const struct global *g, const struct incident *i)
{
    struct decision d = escalate_decide(g, i, NULL);

    return min_i64(d.next.due_mono_ms, min_i64(d.answers_expire_ms, d.answers_outlived_ms));
}

/* Returns whether this node would page for the incident if its alerts were not suppressed. */
static bool has_duty_while_suppressed(const struct global *g, const struct incident *i)
{
    return i->firing_sites.n > 0 && i->firing_sites.v[0].site->duty && incident_suppressed(g, i);
}

/* Sets the position to a step that was claimed by another node or before a restart. The step's age
 * is computed from wall clocks, so it is clamped to the step's delay. A wrong clock can therefore
 * make the next step early or late by at most that delay, but cannot prevent it. */
void incident_adopt_step(struct global *g, struct incident *i, struct position at,
                         int64_t step_wall_ms)
{
    const struct policy *p;
    int64_t age, delay, wait = 0;

    i->at = at;
    incident_raise_rounds(i, at.round);
    /* Count the owning team's rounds too, because older releases do not report them. */
    if (at.phase > 0 && i->team != NULL)
        incident_raise_rounds(i, i->team->policy->repeat);
    i->step_wall_ms = step_wall_ms;
    delay = escalate_after(g, i).delay_ms;
    /* Allow for the step's configured delay. The shorter delay of a step that reached no one stops
     * applying if a later page does reach someone. */
    p = escalate_policy(g, i, at.phase);
    if (at.step >= 0 && escalate_step_index(g, i, &at) < p->steps_n)
        delay = max_i64(delay, p->steps[escalate_step_index(g, i, &at)].delay_ms);
    VEC_EACH (&i->marks, const struct mark, m)
        wait = max_i64(wait, m->tried_after_ms > 1 ? min_i64(m->tried_after_ms, MS_PER_DAY) : 0);
    age = clamp_i64(node_now(g).wall_ms - step_wall_ms, 0, delay + wait);
    i->step_mono_ms = node_now(g).mono_ms - age;
    i->step_received_mono_ms = node_now(g).mono_ms;
    i->other_since_mono_ms = 0;
}

/* Sets the timer for the next check of the incident. The timer carries no decision. escalate_fire
 * checks all conditions again, because the incident may be acknowledged or resolved in the
 * meantime. */
void escalate_schedule(struct global *g, struct incident *i)
{
    int64_t due = next_due(g, i);
    struct str winner;
    enum pager who;

    who = due == TIME_NEVER ? PAGER_NONE : escalate_pager(g, i, &winner);
    /* Nodes that have started together all hold back an alarm, so the preferred one is not late. */
    if (who != PAGER_OTHER || due > node_now(g).mono_ms ||
        (i->system != NULL && !escalate_may_send(g, i)))
        i->other_since_mono_ms = 0;
    else if (i->other_since_mono_ms == 0)
        i->other_since_mono_ms = node_now(g).mono_ms;
    /* The incident is rescheduled when paging duty changes, but the paging node may lack its alerts
     * or be rolled back.
     */
    if (who == PAGER_NONE && due != TIME_NEVER && pager_has_only_stale_alerts(i))
        due = max_i64(due, node_now(g).mono_ms + TAKEOVER_MS);
    else if (who == PAGER_NONE)
        due =
            ack_current_snooze(i) != NULL || (due != TIME_NEVER && has_duty_while_suppressed(g, i))
                ? max_i64(acks_end_mono(g, i), node_now(g).mono_ms + TAKEOVER_MS)
                : TIME_NEVER;
    /* Check again within TAKEOVER_MS, because the preferred node may lose paging duty without any
     * event reporting it. */
    else if (who == PAGER_OTHER)
        due = due > node_now(g).mono_ms
                  ? due
                  : min_i64(takeover_mono(g, i, due, winner), node_now(g).mono_ms + TAKEOVER_MS);
    /* Too little of the paging duty term is left. It will soon be renewed or expire. */
    if (due <= node_now(g).mono_ms && !escalate_may_send(g, i))
        due = node_now(g).mono_ms + DUTY_RECHECK_MS;
    /* Support hours follow the wall clock, which may be corrected during a long wait. */
    if (due != TIME_NEVER && due > node_now(g).mono_ms + MS_PER_H && incident_is_low_urgency(g, i))
        due = node_now(g).mono_ms + MS_PER_H;
    incident_due(g, i, due);
}

/* ---- claiming a step ---- */

/* A node detects wrong clocks and unreachable nodes within this time after it starts. */
#define ALARM_DETECTION_MS (3 * MS_PER_MIN)

/* Returns whether the previous process may already have claimed the next step before it crashed. If
 * the database was failing or was restored from a backup, this process can open or reopen an
 * incident that the previous one was already escalating. That process had the time from the first
 * alert until the restart, so it may have reached any step that this process reaches in the same
 * amount of time. */
static bool may_have_claimed_before_crash(const struct global *g, const struct incident *i)
{
    int64_t started_mono_ms = node_context(g)->started_mono_ms;
    int64_t started_wall_ms = node_now(g).wall_ms - (node_now(g).mono_ms - started_mono_ms);
    int64_t fired_wall_ms = started_wall_ms + 1;
    const struct member *m;

    if (i->begun_mono_ms == 0 || urgency_defer_mono(g, i, started_mono_ms) > started_mono_ms)
        return false;
    /* The previous process cannot have followed a step that was taken after it had crashed. */
    if (i->at.step >= 0 &&
        ((i->claim == CLAIM_HERE && i->step_mono_ms >= i->begun_mono_ms && !i->at.to_acker) ||
         (i->claim == CLAIM_OTHER && i->step_wall_ms > started_wall_ms + MS_PER_MIN)))
        return false;
    /* An alarm has no start time, so only a lost database could tell whether it is new. */
    if (i->system != NULL)
        return node_context(g)->fresh && !system_alert_is_manual(i->system) &&
               i->begun_mono_ms - started_mono_ms <= ALARM_DETECTION_MS;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->holds_open)
            fired_wall_ms = min_i64(fired_wall_ms, m->s.first_seen_wall_ms);
    }
    return fired_wall_ms <= started_wall_ms &&
           ((i->at.step < 0 && i->step_mono_ms <= i->begun_mono_ms) ||
            node_now(g).mono_ms - i->begun_mono_ms <= started_wall_ms - fired_wall_ms);
}

/* Returns the kind of claim, which determines whether the step's pages are marked as possible
 * duplicates. A step that was already overdue when the incident was restored has the process's
 * start time as its due time. */
static enum claim classify_claim(const struct global *g, const struct incident *i, enum pager who,
                                 int64_t due_mono_ms)
{
    if ((who == PAGER_OTHER && !pager_lacks_alarm(g, i)) ||
        pager_may_have_missed_claim(g, i, due_mono_ms) ||
        node_events(g)->standby_may_have_paged(g, i))
        return CLAIM_TAKEN_OVER;
    /* The previous step had no one to page, so this step inherits its kind of claim. */
    if (i->empty_steps > 0 && (i->claim == CLAIM_TAKEN_OVER || i->claim == CLAIM_HERE_AGAIN))
        return i->claim;
    return node_context(g)->crashed && (due_mono_ms <= node_context(g)->started_mono_ms ||
                                        may_have_claimed_before_crash(g, i))
               ? CLAIM_HERE_AGAIN
               : CLAIM_HERE;
}

static const char *claim_cause(enum claim how)
{
    return how == CLAIM_TAKEN_OVER ? "takeover" : how == CLAIM_HERE_AGAIN ? "restart" : "";
}

/* Returns the `reason` that the pages of the next step show. */
static const char *page_reason(const struct global *g, const struct incident *i,
                               enum step_cause cause, bool owner_changed, struct out *out)
{
    static const char *const names[] = {[CAUSE_ANSWER_ENDED] = "ack_ended",
                                        [CAUSE_UNNAMED_FIRING] = "step",
                                        [CAUSE_ASSIGNEE_REMOVED] = "shift_change",
                                        [CAUSE_URGENCY] = "urgency",
                                        [CAUSE_SUPPORT_HOURS] = "support_hours",
                                        [CAUSE_FIRED_AGAIN] = REASON_FIRING_AGAIN,
                                        [CAUSE_FIRING_IN_PAUSE] = "step",
                                        [CAUSE_REPORTED_RESOLVED] = REASON_FIRING_AGAIN,
                                        [CAUSE_UNTRIED] = "step",
                                        [CAUSE_RESUMED] = "suppression_ended"};
    bool is_later_run = i->at.step < 0 && i->at.lap > 0;

    if (cause == CAUSE_FIRED_AGAIN && !escalate_step_was_running(g, i, node_now(g).mono_ms))
        return "reopened";
    if (names[cause] != NULL)
        return names[cause];
    /* This reason applies to the acknowledger's page, and to the step that follows it. */
    if (cause == CAUSE_UNCOVERED_FIRING ||
        (i->at.to_acker && i->new_alerts.rounds > 0 && (!i->at.to_assignee || incident_has_ack(i))))
        return arena_fmt(out_arena(out), "new_alerts:%u", i->new_alerts.rounds).p;
    if (owner_changed || (is_later_run && i->owner.lap == i->at.lap))
        return "owner";
    return is_later_run ? "reopened" : "step";
}

/* Records the start of a lap for new alerts that no acknowledgement covers. */
static void begin_new_alerts_lap(struct global *g, struct incident *i, struct out *out)
{
    size_t n = ack_coverage_uncovered_count(g, i);

    ack_coverage_begin_lap(g, i);
    node_modules(g)->escalate_state->counts.new_alerts_laps++;
    incident_log(g, i, out, "uncovered");
    incident_add_entry(g, i, out, "new alerts", STR_EMPTY,
                       arena_fmt(out_arena(out), "%zu not covered by an acknowledgement", n));
}

static void begin_unnamed_lap(struct global *g, struct incident *i, struct out *out)
{
    ack_coverage_begin_lap(g, i);
    node_modules(g)->escalate_state->counts.new_alerts_laps++;
    incident_add_entry(g, i, out, "new alerts", STR_EMPTY,
                       STR("the escalation policy had ended and starts again"));
}

/* Drops the marks and pages of the current step, and resets the step's start time. Pages for added
 * responders are kept. If the policy continues, so are the pending notification rules of users who
 * have already been paged. */
static void leave_step(struct global *g, struct incident *i, bool policy_continues, struct out *out)
{
    if (!policy_continues)
        pages_record_interrupted(g, i, out);
    if (policy_continues || responders_wait(i)) {
        marks_leave_step(g, i, policy_continues);
        pages_drop_done(g, i, out);
    } else {
        pages_drop(g, i, "superseded", out);
        marks_clear(i);
    }
    i->step_mono_ms = i->step_received_mono_ms = node_now(g).mono_ms;
    i->other_since_mono_ms = i->suppressed_mono_ms = i->resumed_mono_ms = 0;
}

/* Records the severity and the number of sites, so that only a later increase pages again. */
static void note_paged_extent(const struct global *g, struct incident *i)
{
    if (incident_severity(g, i) > i->severity_paged)
        i->severity_paged = incident_severity(g, i);
    if (i->sites.n > i->sites_paged)
        i->sites_paged = i->sites.n;
}

/* Advances the incident's position to the next step. Returns the reason for that step's pages. */
static const char *advance_position(struct global *g, struct incident *i, enum pager who,
                                    const struct next_step *next, bool owner_changed,
                                    struct out *out)
{
    bool new_lap = next->at.lap > i->at.lap;
    const char *reason;

    i->split = pager_may_be_duplicated(g, i) || (i->empty_steps > 0 && i->split);
    i->claim = classify_claim(g, i, who, next->due_mono_ms);
    if (new_lap)
        notified_clear(&i->notified);
    if (next->cause == CAUSE_UNNAMED_FIRING)
        begin_unnamed_lap(g, i, out);
    else if (next->cause == CAUSE_UNCOVERED_FIRING)
        begin_new_alerts_lap(g, i, out);
    reason = page_reason(g, i, next->cause, owner_changed, out);
    /* A repeated step cancels all pending pages, so a successor among them must be found again. */
    VEC_EACH (&i->marks, const struct mark, m) {
        if (cause_interrupts(next->cause) && !m->failed && !is_responder_reason(m->reason))
            notified_withdraw(&i->notified, str_from(m->target));
    }
    leave_step(g, i, !new_lap && !owner_changed && !cause_interrupts(next->cause), out);
    escalate_enter_step(g, i, next->at, owner_changed);
    incident_snapshot_cursors(i, &i->notified_known);
    reopen_note_step(g, i);
    note_paged_extent(g, i);
    return reason;
}

static void record_claim(struct global *g, struct incident *i, struct out *out)
{
    const struct policy *p = escalate_policy(g, i, i->at.phase);

    node_modules(g)->escalate_state->counts.claims++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_STEP_CLAIMED,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .phase = i->at.phase,
                                         .round = i->at.round,
                                         .step = (unsigned)i->at.step,
                                         .cause = str_from(claim_cause(i->claim))});
    incident_add_entry(g, i, out, "step", STR_EMPTY,
                       i->at.to_assignee ? STR("the assignee is paged first")
                       : i->at.to_acker
                           ? STR("the user who last acknowledged the incident is paged first")
                           : arena_fmt(out_arena(out), "policy " STR_FMT ", round %u, step %d",
                                       STR_ARG(p->name), i->at.round - i->at.first_round + 1,
                                       i->at.step + 1));
    if (i->empty_steps > 0) {
        bool whole_round = escalate_round_found_nobody(i, p);

        node_modules(g)->escalate_state->counts.empty_rounds += whole_round;
        incident_add_entry(g, i, out, "nobody", STR_EMPTY,
                           whole_round
                               ? STR("no one is on call for any step of the escalation policy")
                               : STR("no one is on call for this step"));
        OUT_LOG(out, whole_round ? LOG_ERROR : LOG_WARN, COMPONENT,
                "no one is on call for the escalation step", KV("incident", incident_id(i)),
                KV("policy", p->name), KV("step", i->at.step + 1), KV("whole_round", whole_round));
    }
    incident_changed(g, i);
}

/* Returns whether another node is preferred and still has time to claim the step. */
static bool must_wait(const struct global *g, const struct incident *i, enum pager who,
                      struct str winner)
{
    if (who != PAGER_OTHER)
        return false;
    return (i->other_since_mono_ms == 0 && !global_node_gone(g, winner)) ||
           takeover_mono(g, i, next_due(g, i), winner) > node_now(g).mono_ms;
}

/* Revokes the acknowledgements if they have expired, and restarts the policy. Returns true if it
 * did. The change causes the incident to be rescheduled, so the caller must not claim a step
 * now. */
static bool revoke_expired_acks(struct global *g, struct incident *i, struct out *out)
{
    struct decision d = escalate_decide(g, i, NULL);
    bool policy_runs = escalate_policy_runs(i);

    if (d.answers_outlived_ms <= node_now(g).mono_ms) {
        incident_revoke_acks(g, i, STR("reopen_window"),
                             "the incident was resolved but is firing again", out);
        if (!policy_runs)
            escalate_begin_lap(g, i, out);
        return true;
    }
    if (d.answers_expire_ms <= node_now(g).mono_ms) {
        if (ack_current_snooze(i) != NULL)
            incident_revoke_acks(g, i, STR(SNOOZE_ACTOR),
                                 "the snooze ended before the incident was resolved", out);
        else
            incident_revoke_acks(g, i, STR("ack_timeout"),
                                 "the acknowledgement timed out before the incident was resolved",
                                 out);
        escalate_restart(g, i, STR_EMPTY);
        return true;
    }
    return false;
}

/* Returns whether this node may claim a step now, and stores that step in *ret. If it returns
 * false, the incident is checked again when the obstacle may be gone.
 *
 * The order of the checks matters. First, wait for a preferred node, because anything done here in
 * the meantime would be done twice. Second, revoke expired acknowledgements, because a claim must
 * not depend on them. Finally, check that the step is still due, because the incident may have been
 * acknowledged or resolved since the timer was set. */
static bool may_claim(struct global *g, struct incident *i, enum pager who, struct str winner,
                      struct next_step *ret, struct out *out)
{
    if (must_wait(g, i, who, winner)) {
        escalate_schedule(g, i);
        return false;
    }
    if (pager_escalates_elsewhere(g, i)) {
        incident_due(g, i, node_now(g).mono_ms + TAKEOVER_MS);
        return false;
    }
    if ((who != PAGER_NONE || has_duty_while_suppressed(g, i) ||
         (ack_current_snooze(i) != NULL && pager_ignores_snoozes(g, winner))) &&
        revoke_expired_acks(g, i, out))
        return false;
    *ret = escalate_next(g, i);
    if (ret->due_mono_ms > node_now(g).mono_ms || who == PAGER_NONE || !escalate_may_send(g, i)) {
        escalate_schedule(g, i);
        return false;
    }
    int64_t earliest_ms =
        max_i64(pager_first_step_mono(g, i), i->at.step >= 0 ? pager_backlog_mono(g, i) : 0);

    if (!escalate_is_requested(i) && !cause_interrupts(ret->cause) && pages_are_catching_up(g, i))
        earliest_ms = node_now(g).mono_ms + DUTY_RECHECK_MS;
    if (earliest_ms > node_now(g).mono_ms) {
        incident_due(g, i, earliest_ms);
        return false;
    }
    if (node_events(g)->standby_delays_step(g, i, out))
        return false;
    if (who == PAGER_OTHER) {
        node_modules(g)->escalate_state->counts.takeovers++;
        out_ledger(out, &(struct ledger_row){.verdict = LEDGER_NOT_OWNER,
                                             .incident = incident_id(i),
                                             .node = winner,
                                             .cause = STR("takeover")});
    }
    return true;
}

/* Claims the next step if it is due, and adds a mark for each of its targets. The pages normally
 * wait until the incident's row is stored, so a node that crashes in between knows that it may have
 * paged. */
void escalate_fire(struct global *g, struct incident *i, struct out *out)
{
    struct str winner = STR_EMPTY;
    enum pager who = escalate_pager(g, i, &winner);
    struct next_step next;
    const char *reason;
    int64_t previous_step_wall_ms = i->step_wall_ms;
    bool owner_changed, continues, is_assigned = escalate_assignment(i) != NULL;

    if (!may_claim(g, i, who, winner, &next, out))
        return;
    owner_changed = targets_owner_changed(i, &next.at);
    continues = i->at.step >= 0 && next.at.lap == i->at.lap;
    reason = advance_position(g, i, who, &next, owner_changed, out);
    /* The request itself pages the assignee. */
    if (is_assigned && i->at.to_assignee && !cause_interrupts(next.cause))
        i->empty_steps = 0;
    else
        targets_bind(g, i, reason, owner_changed);
    if (continues)
        shift_changes_apply(g, i, previous_step_wall_ms, out);
    record_claim(g, i, out);
}

void escalate_reset_position(struct global *g, struct incident *i, struct out *out)
{
    leave_step(g, i, false, out);
    if (i->at.step >= 0)
        i->at.round = i->rounds + 1;
    i->at.phase = 0;
    i->at.first_round = i->at.round;
    i->at.step = -1;
    i->at.to_acker = i->at.to_assignee = false;
    free(i->terminal);
    i->terminal = NULL;
}

void escalate_begin_lap(struct global *g, struct incident *i, struct out *out)
{
    i->at.lap++;
    notified_clear(&i->notified);
    escalate_reset_position(g, i, out);
}

/* ---- pages between steps ---- */

/* Pages the targets of the current step again. If a target has already been paged for `reason` in
 * this step, `which` is appended to the reason, so that the new page has a different key. */
static void page_again(struct global *g, struct incident *i, const char *reason, struct str which,
                       struct out *out)
{
    targets_page_again(g, i, reason,
                       arena_fmt(out_arena(out), "%s:" STR_FMT, reason, STR_ARG(which)).p);
    incident_add_entry(g, i, out, reason, STR_EMPTY, which);
    incident_changed(g, i);
}

/* Claims the position before the policy's first step, without paging anyone. Every page needs a
 * position, but an incident can be acknowledged before its first step, for example at an edge on
 * standby, or it can be suppressed. Pages for added responders then use this
 * position. */
static void claim_before_policy(struct global *g, struct incident *i)
{
    i->at.step = 0;
    i->at.to_acker = true;
    i->claim = CLAIM_HERE;
    i->step_wall_ms = node_now(g).wall_ms;
    note_paged_extent(g, i);
    i->step_mono_ms = i->step_received_mono_ms = node_now(g).mono_ms;
    incident_changed(g, i);
}

/* Records once for each wait that the incident's next step waits for support hours. */
static void record_deferral(struct global *g, struct incident *i, struct out *out)
{
    int64_t until_ms = urgency_defer_mono(g, i, node_now(g).mono_ms) - node_now(g).mono_ms;
    struct str until, key;

    if (until_ms == 0 || escalate_next(g, i).due_mono_ms == TIME_NEVER)
        return;
    until = zone_format_readable(out_arena(out), node_config(g)->time_zone,
                                 node_now(g).wall_ms + until_ms, &node_context(g)->zones);
    key = arena_fmt(out_arena(out), "deferred/%ld", node_now(g).wall_ms + until_ms);
    if (!timeline_has(i, key))
        incident_add_entry_once(g, i, out, "deferred", STR_EMPTY, until, key);
}

/* Returns whether the incident is suppressed only as far as this node knows. An edge's silence says
 * nothing about the sites that only another node reaches, or about a step that began after its end.
 */
static bool is_suppressed_only_here(const struct global *g, const struct incident *i)
{
    const struct member *m;

    if (i->inhibition.active)
        return false;
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (m->silenced)
            return false;
        if (!str_starts(m->s.suppressed, STR("inhibited:")) && m->s.suppressed_until_wall_ms > 0 &&
            m->s.suppressed_until_wall_ms <= i->step_wall_ms)
            return true;
    }
    return pager_fires_at_remote_site(g, i);
}

/* M4: a run is paused while all its firings are suppressed, even if the alerts of an earlier answer
 * are not. */
static bool is_paused(const struct global *g, const struct incident *i)
{
    const struct member *m;

    if (incident_suppressed(g, i))
        return true;
    if (!incident_acked(i))
        return false;
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && a->lap >= i->at.lap)
            return false;
    }
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (!m->covered)
            return true;
    }
    return false;
}

/* Notes when a suppression interrupts the current step. Another node's step counts as interrupted
 * only after TAKEOVER_MS, because that node may have seen the suppression end first. */
static void watch_suppression(const struct global *g, struct incident *i)
{
    int64_t now_ms = node_now(g).mono_ms, since_ms = i->suppressed_mono_ms;

    /* The suppressed alerts were only the last ones to resolve. */
    if (i->resolved && i->resolved_mono_ms - since_ms < MS_PER_S)
        i->suppressed_mono_ms = 0;
    if (i->resolved || i->at.step < 0)
        return;
    if (is_paused(g, i)) {
        if (since_ms == 0 && !is_suppressed_only_here(g, i))
            i->suppressed_mono_ms =
                i->as_restored && i->claim == CLAIM_RESTORED ? now_ms - TAKEOVER_MS : now_ms;
        return;
    }
    i->suppressed_mono_ms = 0;
    if (since_ms != 0 &&
        (now_ms - since_ms >= (i->claim == CLAIM_OTHER ? TAKEOVER_MS : MS_PER_S) ||
         (i->claim != CLAIM_OTHER && named_all_are_new(g, i))) &&
        escalate_step_was_running(g, i, since_ms) && escalate_assignment(i) == NULL)
        i->resumed_mono_ms = now_ms;
}

/* If the incident has grown since the last page, the recipients are paged again immediately instead
 * of at the next step. Only the paging node does this, or every node would send the page. */
void escalate_review(struct global *g, struct incident *i, struct out *out)
{
    unsigned severity;

    responders_record_answers(g, i);
    watch_suppression(g, i);
    record_deferral(g, i, out);
    if (i->at.step < 0 && responders_wait(i) && escalate_assignment(i) == NULL &&
        incident_gate(g, i) != GATE_OPEN && pager_role(g, i) == PAGER_SELF)
        claim_before_policy(g, i);
    /* No extra page is needed before the first step, which will show the current state anyway. */
    if (i->resolved || i->at.step < 0)
        return;
    responders_review(g, i, out);
    undelivered_review(g, i, out);
    shift_changes_apply(g, i, i->step_wall_ms, out);
    shift_changes_apply_config(g, i, out);
    /* Runs on every node, because the node that claimed the step may not be the preferred one. */
    update_terminal(g, i, out);
    if (i->terminal != NULL)
        named_review(g, i);
    if (incident_acked(i) || escalate_step_is_interrupted(i) || pager_role(g, i) != PAGER_SELF)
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
