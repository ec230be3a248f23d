#include "global/core/incidents/paging/reconcile.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/run_firings.h"
#include "global/core/incidents/paging/delivery_reports.h"
#include "global/core/incidents/paging/duplicate_mark.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/overdue_responders.h"
#include "global/core/incidents/paging/page_records.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/pauses.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/urgency.h"

#define COMPONENT "escalate"
#define BACKLOG_WAIT_MS MS_PER_S

struct reconciler {
    int64_t review_mono_ms; /* When to review the incidents that have `review_later`. */
};

struct reconciler *reconciler_new(void)
{
    struct reconciler *ret = xcalloc(1, sizeof(*ret));

    ret->review_mono_ms = TIME_NEVER;
    return ret;
}

/* ---- scheduling ---- */

bool incident_retries_expired(const struct global *g, const struct incident *i)
{
    return i->terminal != NULL && node_now(g).mono_ms - i->step_mono_ms >=
                                      max_i64(FINAL_RETRY_MS, decision_successor(g, i).delay_ms);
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
    const struct decide_input *in = DECISION_INPUT(g, i, INPUT_WAKE_UP);

    REQUIRE(node_violations(g), !str_eq_c(winner, node_name(g)));
    if (i->facts.shared.at.step >= 0)
        due = max_i64(
            due, i->step_received_mono_ms + decide(in).next.delay_ms -
                     min_i64(decide_first_try_ms(in), i->step_received_mono_ms - i->step_mono_ms));
    if (due == TIME_NEVER || global_node_gone(g, winner))
        return due;
    return max_i64(due, i->other_since_mono_ms) +
           (int64_t)(1 + pager_takeover_rank(g, i)) * TAKEOVER_MS;
}

/* Returns whether this node would page for the incident if its alerts were not suppressed. */
static bool has_duty_while_suppressed(const struct global *g, const struct incident *i)
{
    return i->firing_sites.n > 0 && i->firing_sites.v[0].site->duty && incident_suppressed(g, i);
}

/* The step's age is computed from wall clocks, so it is clamped to the step's delay. A wrong clock
 * can therefore make the next step early or late by at most that delay, but cannot prevent it. */
void incident_adopt_step(struct global *g, struct incident *i)
{
    const struct policy *p = phase_policy(g, i, i->facts.shared.at.phase);
    size_t step = (size_t)max_i64(0, position_step(&i->facts.shared.at, p->steps[0].wait));
    int64_t delay, wait = 0;

    incident_start_timers(g, i);
    if (i->facts.shared.at.step < 0)
        return;
    /* Count the owning team's rounds too, so that round numbers keep increasing. */
    if (i->facts.shared.at.phase > 0)
        facts_raise_rounds(&i->facts, i->team->policy->repeat);
    delay = decision_successor(g, i).delay_ms;
    /* The shorter delay of a step that reached no one ends if a later page does reach someone. */
    if (step < p->steps_n)
        delay = max_i64(delay, p->steps[step].delay_ms);
    VEC_EACH (&i->facts.step_pages, const struct step_page, page)
        wait =
            max_i64(wait, page->tried_after_ms > 1 ? min_i64(page->tried_after_ms, MS_PER_DAY) : 0);
    i->step_mono_ms -=
        clamp_i64(node_now(g).wall_ms - i->facts.shared.step_wall_ms, 0, delay + wait);
}

static bool lost_edge_before_first_step(const struct incident *i)
{
    return i->facts.shared.at.step < 0 && !TAILQ_EMPTY(&i->holding) &&
           !stream_connected(TAILQ_FIRST(&i->holding)->stream);
}

/* Sets the timer for the next check of the incident. The timer carries no decision.
 * reconcile_wake_up checks all conditions again, because the incident may be acknowledged or
 * resolved in the meantime. */
void reconcile_schedule(struct global *g, struct incident *i)
{
    const struct decision d = decision_of(g, i);
    int64_t due = d.wake_ms;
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
    if (who == PAGER_NONE && due != TIME_NEVER && lost_edge_before_first_step(i))
        due = max_i64(due, node_now(g).mono_ms + TAKEOVER_MS);
    else if (who == PAGER_NONE)
        due =
            ack_current_snooze(i) != NULL || (due != TIME_NEVER && has_duty_while_suppressed(g, i))
                ? max_i64(min_i64(d.answers_expire_ms, d.answers_outlived_ms),
                          node_now(g).mono_ms + TAKEOVER_MS)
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
    if (incident_holds_bystanders(i))
        due = incident_bystanders_move_mono(g, i);
    incident_due(g, i, due);
}

/* ---- wake-ups ---- */

static bool has_rows_in_transit(const struct stream *s)
{
    return s->high_epoch == stream_known(s)->epoch && s->high > stream_known(s)->cursor;
}

/* The report may have waited for group_wait when the outage began. A request from that time can
 * also be the first to arrive when the link returns. */
static bool may_predate_outage(const struct global *g, const struct report *report)
{
    const struct site *site = report->stream->site;

    return site_backlog_since(g, site) < node_now(g).mono_ms &&
           report->opened_mono_ms <= site->duty_since_mono_ms;
}

int64_t incident_backlog_mono(const struct global *g, const struct incident *i)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        const struct stream *s = report->stream;
        /* R1: the report may be from a backup, and another edge may have granted the duty. */
        bool is_from_backup = node_context(g)->regressed && !s->digest_matched;
        int64_t until_ms =
            s->site->duty_since_mono_ms +
            (is_from_backup || s->last_heard_mono_ms < 0 ? TAKEOVER_MS : BACKLOG_WAIT_MS);

        /* The wait applies only just after this node has received paging duty. */
        if (!s->site->duty || until_ms <= node_now(g).mono_ms)
            continue;
        /* A first page waits only if its report may be older than the site's outage. */
        if (i->facts.shared.at.step < 0 && !may_predate_outage(g, report))
            continue;
        /* The alert's resolve may be about to arrive. */
        if (is_from_backup || has_rows_in_transit(s) || report_resolved_elsewhere(report) != NULL)
            return until_ms;
    }
    return 0;
}

/* Returns whether another node is preferred and still has time to claim the step. */
static bool must_wait(const struct global *g, const struct incident *i, enum pager who,
                      struct str winner)
{
    if (who != PAGER_OTHER)
        return false;
    return (i->other_since_mono_ms == 0 && !global_node_gone(g, winner)) ||
           takeover_mono(g, i, decision_of(g, i).wake_ms, winner) > node_now(g).mono_ms;
}

static bool end_expired_answers(struct global *g, struct incident *i, struct out *out)
{
    struct new_facts facts CLEARED_FACTS = {.n = 0};

    /* I4: an answer on standby may have been for the report that has ended the gap. */
    if (acks_need_renewal(i) && node_events(g)->standby_acknowledge(g, i, out))
        return true;
    if (node_events(g)->release_expired_attachment(g, i, out))
        return true;
    if (incident_has_ack(i))
        facts = decide_facts(DECISION_INPUT(g, i, INPUT_WAKE_UP), RULES_AT_WAKE_UP);
    return incident_record(g, i, &facts, out);
}

static bool page_unnamed_firings(struct global *g, struct incident *i, struct out *out)
{
    struct new_facts facts CLEARED_FACTS = {.n = 0};

    if (i->only_unnamed.is_set && escalate_may_send(g, i))
        facts = decide_facts(DECISION_INPUT(g, i, INPUT_WAKE_UP), RULE_BIT(RULE_UNNAMED_FIRINGS));
    return incident_record(g, i, &facts, out);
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
        reconcile_schedule(g, i);
        return false;
    }
    /* R6: an answer ends on time even during a suppression. */
    if ((who != PAGER_NONE || has_duty_while_suppressed(g, i)) && end_expired_answers(g, i, out))
        return false;
    if (who != PAGER_NONE && page_unnamed_firings(g, i, out))
        return false;
    *ret = decision_of(g, i).next;
    if (ret->due_mono_ms > node_now(g).mono_ms || who == PAGER_NONE || !escalate_may_send(g, i)) {
        reconcile_schedule(g, i);
        return false;
    }
    int64_t earliest_ms = incident_backlog_mono(g, i);

    if (!run_step_is_requested(&i->facts) && !cause_interrupts(ret->cause) &&
        pages_are_catching_up(g, i))
        earliest_ms = node_now(g).mono_ms + DUTY_RECHECK_MS;
    if (earliest_ms > node_now(g).mono_ms) {
        incident_due(g, i, earliest_ms);
        return false;
    }
    if (node_events(g)->standby_acknowledge(g, i, out))
        return false;
    if (who == PAGER_OTHER) {
        node_modules(g)->escalation_counts->takeovers++;
        out_ledger(out, &(struct ledger_row){.verdict = LEDGER_NOT_OWNER,
                                             .incident = incident_id(i),
                                             .node = winner,
                                             .cause = STR("takeover")});
    }
    return true;
}

/* The pages normally wait until the incident's row is stored, so a node that crashes in between
 * knows that it may have paged. */
void reconcile_wake_up(struct global *g, struct incident *i, struct out *out)
{
    struct str winner = STR_EMPTY;
    enum pager who = escalate_pager(g, i, &winner);
    struct new_facts facts CLEARED_FACTS = {.n = 0};
    struct next_step next;

    run_firings_review(g, i);
    if (!may_claim(g, i, who, winner, &next, out))
        return;
    i->step_doubt = doubt_of_next_step(g, i, who == PAGER_OTHER);
    i->claim = CLAIM_HERE;
    facts = decide_step(DECISION_INPUT(g, i, INPUT_WAKE_UP), &next);
    (void)incident_record(g, i, &facts, out);
}

/* ---- facts between steps ---- */

int64_t reconciler_next_ms(const struct global *g)
{
    return node_modules(g)->reconciler->review_mono_ms;
}

static void review_at(struct global *g, struct incident *i, int64_t mono_ms)
{
    i->review_later |= mono_ms != TIME_NEVER;
    node_modules(g)->reconciler->review_mono_ms = min_i64(reconciler_next_ms(g), mono_ms);
}

void reconciler_tick(struct global *g)
{
    if (reconciler_next_ms(g) > node_now(g).mono_ms)
        return;
    node_modules(g)->reconciler->review_mono_ms = TIME_NEVER;
    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (i->review_later && !i->facts.resolved)
            incident_changed(g, i);
        i->review_later = false;
    }
}

/* Returns whether this node may record the facts. Like a step, they are left to the preferred node
 * for TAKEOVER_MS, and then the node that has claimed the step takes over. `since_mono_ms` is when
 * that wait began. */
static bool may_record(struct global *g, struct incident *i, const struct new_facts *facts,
                       int64_t since_mono_ms)
{
    int64_t now_ms = node_now(g).mono_ms, takeover_ms = since_mono_ms + TAKEOVER_MS;
    struct str winner;
    enum pager who;

    REQUIRE(node_violations(g), facts->n > 0);
    if ((RULE_BIT(facts->rule) & RULES_THAT_PAGE) == 0)
        return true;
    who = escalate_pager(g, i, &winner);
    if (who != PAGER_OTHER)
        return who == PAGER_SELF;
    if (facts->rule == RULE_SUCCESSORS && !new_facts_have(facts, FACT_PAGE))
        return i->claim == CLAIM_HERE;
    if (pager_is_absent(g, i, winner) || (i->claim == CLAIM_HERE && takeover_ms <= now_ms))
        return true;
    i->left_since_mono_ms = since_mono_ms;
    /* No event reports that the preferred node has failed, so keep checking. */
    review_at(g, i, takeover_ms > now_ms ? takeover_ms : now_ms + TAKEOVER_MS);
    return false;
}

void reconcile_facts(struct global *g, struct incident *i, unsigned rules, struct out *out)
{
    int64_t since_ms = i->left_since_mono_ms != 0 ? i->left_since_mono_ms : node_now(g).mono_ms;

    i->left_since_mono_ms = 0;
    for (;;) {
        struct new_facts facts CLEARED_FACTS =
            decide_facts(DECISION_INPUT(g, i, INPUT_PAGES), rules);

        if (facts.n == 0)
            return;
        if (!may_record(g, i, &facts, since_ms) || !incident_record(g, i, &facts, out))
            rules &= ~RULE_BIT(facts.rule);
    }
}

/* If the paging node has not scheduled the pages of a request in time, this node adds them to the
 * step, so that they are taken over like other overdue pages. */
static void announce_requests(struct global *g, struct incident *i, struct out *out)
{
    REQUIRE(node_violations(g), !i->facts.resolved);
    REQUIRE(node_violations(g), i->facts.shared.at.step >= 0);
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        struct new_facts facts CLEARED_FACTS = {.n = 0};

        if (d->paged || d->announced || !request_waits(&i->facts, d))
            continue;
        if (d->received_mono_ms + TAKEOVER_MS > node_now(g).mono_ms)
            review_at(g, i, d->received_mono_ms + TAKEOVER_MS);
        else
            facts = decide_announcement(DECISION_INPUT(g, i, INPUT_POLICY), d);
        (void)incident_record(g, i, &facts, out);
    }
}

/* Every page needs a position, but an incident can be acknowledged or suppressed before its first
 * step. The pages of added responders then use the position before the policy. */
static void claim_for_responders(struct global *g, struct incident *i)
{
    if (i->facts.shared.at.step >= 0 || !requests_wait(&i->facts))
        return;
    /* An ordinary step will provide the position. */
    if (run_assignment(&i->facts) != NULL || incident_gate(g, i) == GATE_OPEN)
        return;
    if (pager_role(g, i) != PAGER_SELF)
        return;
    facts_begin_before_policy(&i->facts, node_now(g).wall_ms, incident_severity(g, i),
                              incident_unsuppressed_site_count(i));
    i->claim = CLAIM_HERE;
    incident_start_timers(g, i);
    incident_changed(g, i);
}

/* ---- reviews ---- */

/* Records once for each wait that the incident's next step waits for support hours. */
static void record_deferral(struct global *g, struct incident *i, struct out *out)
{
    int64_t until_ms = urgency_defer_mono(g, i, node_now(g).mono_ms) - node_now(g).mono_ms;
    struct str until, key;

    if (until_ms == 0 || decision_of(g, i).next.due_mono_ms == TIME_NEVER)
        return;
    until = zone_format_readable(out_arena(out), node_config(g)->time_zone,
                                 node_now(g).wall_ms + until_ms, &node_context(g)->zones);
    key = arena_fmt(out_arena(out), "deferred/%ld", node_now(g).wall_ms + until_ms);
    if (!timeline_has(i, key))
        incident_add_entry_once(g, i, out, "deferred", STR_EMPTY, until, key);
}

static void update_terminal(struct global *g, struct incident *i, struct out *out)
{
    struct next_step next = decision_successor(g, i);

    if (next.exists && i->terminal != NULL) {
        /* The policy has a next step again, for example after a reload. */
        free(i->terminal);
        i->terminal = NULL;
    }
    if (next.exists || next.end == RUN_CONTINUES || i->terminal != NULL)
        return;
    i->terminal = xstrdup(run_end_text(next.end));
    node_modules(g)->escalation_counts->terminal++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_TERMINAL,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .cause = str_from(i->terminal)});
    OUT_LOG(out, LOG_WARN, COMPONENT,
            "escalation policy ended without an acknowledgement; no further steps will be paged",
            KV("incident", incident_id(i)), KV("reason", i->terminal));
    incident_add_entry_once(g, i, out, "exhausted", STR_EMPTY, str_from(i->terminal),
                            arena_fmt(out_arena(out), "%u/%u/%u", i->facts.shared.at.run,
                                      i->facts.shared.at.phase, i->facts.shared.at.round));
}

/* A page without a receiver is not in the outbox, so nothing else notices when it is due. */
static void watch_removed_receivers(struct global *g, struct incident *i)
{
    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (step_page_is_pending(page) && page->due_mono_ms > node_now(g).mono_ms &&
            !target_has_trait(node_config(g), str_from(page->target), TARGET_EXISTS))
            review_at(g, i, page->due_mono_ms);
    }
}

/* M4: a run ends with its firings, so the next uncovered firing begins a new one. */
static void end_run_without_firings(struct global *g, struct incident *i, struct out *out)
{
    if (!run_firings_have_ended(g, i) || pager_role(g, i) != PAGER_SELF)
        return;
    facts_answers_end_run(&i->facts);
    incident_log(i, out, "covered");
    incident_changed(g, i);
}

void reconcile(struct global *g, struct incident *i, struct out *out)
{
    end_run_without_firings(g, i, out);
    pauses_observe(g, i);
    claim_for_responders(g, i);
    locked_pages_review(g, i, out);
    reconcile_facts(g, i, RULES_AFTER_CHANGE, out);
    record_deferral(g, i, out);
    if (!i->facts.resolved && i->facts.shared.at.step >= 0) {
        announce_requests(g, i, out);
        watch_removed_receivers(g, i);
        review_at(g, i, overdue_responders_review(g, i, out));
        review_at(g, i, missing_reports_review(g, i, out));
        update_terminal(g, i, out);
        if (i->terminal != NULL)
            named_review(g, i);
    }
    run_firings_after_change(g, i);
    pages_review(g, i, out);
    page_records_review(g, i, out);
    followups_review(g, i, out);
    reconcile_schedule(g, i);
}
