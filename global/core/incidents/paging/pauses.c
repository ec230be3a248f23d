#include "global/core/incidents/paging/pauses.h"

#include "common/base/vec.h"
#include "common/core/model/forward_wait.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/page_gate.h"

/* Returns whether the incident is suppressed only as far as this node knows. An edge's silence says
 * nothing about the sites that only another node reaches, or about a step that began after its end.
 */
static bool is_suppressed_only_here(const struct global *g, const struct incident *i)
{
    const struct report *report;

    if (i->inhibition.active)
        return false;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->silenced)
            return false;
        if (!str_starts(report->s.suppressed, STR("inhibited:")) &&
            report->s.suppressed_until_wall_ms > 0 &&
            report->s.suppressed_until_wall_ms <= i->facts.shared.step_wall_ms)
            return true;
    }
    return unrelayed_firing_peer(g, i).n > 0;
}

/* M4: a wait for group_wait delays a step as a gap does, so changing labels reach the backup. */
static bool has_waiting_alert(const struct incident *i)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!report->silenced && str_eq_c(report->s.suppressed, FORWARD_WAIT_CAUSE))
            return !i->inhibition.active;
    }
    return false;
}

/* M4: a run is paused while all its firings are suppressed, even if the alerts of an earlier answer
 * are not. */
static bool is_paused(const struct global *g, const struct incident *i)
{
    if (incident_suppressed(g, i))
        return true;
    if (!incident_acked(i))
        return false;
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked && a->run >= i->facts.shared.at.run)
            return false;
    }
    return !ack_coverage_is_complete(i);
}

static void begin_pause(const struct global *g, struct incident *i)
{
    const struct now now = node_now(g);

    REQUIRE(node_violations(g), !i->facts.resolved);
    REQUIRE(node_violations(g), i->facts.shared.at.step >= 0);
    REQUIRE(node_violations(g), i->suppressed_mono_ms == 0);
    i->suppressed_mono_ms =
        i->as_restored && i->claim == CLAIM_RESTORED ? now.mono_ms - TAKEOVER_MS : now.mono_ms;
    if (decide_step_was_running(DECISION_INPUT(g, i, INPUT_POLICY), now.mono_ms))
        i->paused_wall_ms = now.wall_ms;
}

void pauses_resume(const struct global *g, struct incident *i)
{
    i->resumed_mono_ms = node_now(g).mono_ms;
    if (i->paused_wall_ms != 0)
        i->pause_ms = max_i64(i->pause_ms, i->resumed_mono_ms - i->suppressed_mono_ms);
}

static bool counts_as_pause(const struct global *g, const struct incident *i, int64_t length_ms)
{
    /* The node that claimed the step may have seen the suppression end first. */
    if (i->claim == CLAIM_OTHER)
        return length_ms >= TAKEOVER_MS;
    /* M2: even a brief suppression counts if only new firings follow it. */
    return length_ms >= MS_PER_S || named_all_are_new(g, i);
}

/* M5: returns whether the suppression that has just ended has interrupted the current step. */
static bool has_interrupted_step(const struct global *g, const struct incident *i, int64_t since_ms)
{
    if (!counts_as_pause(g, i, node_now(g).mono_ms - since_ms))
        return false;
    if (!decide_step_was_running(DECISION_INPUT(g, i, INPUT_POLICY), since_ms))
        return false;
    /* R7: an unanswered assignment overrides the suppression. */
    return run_assignment(&i->facts) == NULL;
}

/* Notes when a suppression interrupts the current step. */
void pauses_observe(const struct global *g, struct incident *i)
{
    int64_t since_ms = i->suppressed_mono_ms;

    /* The suppressed alerts were only the last ones to resolve. */
    if (i->facts.resolved && i->resolved_mono_ms - since_ms < MS_PER_S)
        i->suppressed_mono_ms = i->paused_wall_ms = 0;
    if (i->facts.resolved || i->facts.shared.at.step < 0)
        return;
    if (is_paused(g, i)) {
        if (since_ms == 0 && !is_suppressed_only_here(g, i) && !has_waiting_alert(i))
            begin_pause(g, i);
        return;
    }
    if (since_ms != 0 && has_interrupted_step(g, i, since_ms))
        pauses_resume(g, i);
    i->suppressed_mono_ms = i->paused_wall_ms = 0;
}
