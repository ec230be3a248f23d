#include "global/core/incidents/lifecycle/link_restored_state.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/reassign.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/page_records.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"

static void link_reports(struct global *g)
{
    for (struct report *report = report_first(g); report != NULL; report = report_next(report)) {
        if (report->restored_incident == NULL || report->incident != NULL)
            continue;
        struct incident *i = incident_get(g, str_from(report->restored_incident));

        if (i != NULL)
            lifecycle_link_report(i, report);
        free(report->restored_incident);
        report->restored_incident = NULL;
    }
}

/* A suppression may have begun or ended while the node was down. */
static void restore_standings(const struct global *g, struct incident *i, struct out *out)
{
    struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (standing_update(g, report))
            report_put(g, report, out);
    }
}

/* Only the last episode of each alert is stored, so the gaps before them count as closed. */
static void restore_activity(const struct global *g, struct incident *i)
{
    const struct shared_incident *shared = &i->facts.shared;
    int64_t began_ms = LONG_AGO_MS;
    struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        /* A report that was released at an unknown time must not count as firing until now. */
        if (!report->s.firing || report->holds_open || report->ended_elsewhere_wall_ms > 0)
            gaps_note_report(g, i, report);
        if (!report_is_bystander(report) && !report->suppression.spans_gap)
            began_ms = max_i64(began_ms, report->firing.episode.from_mono_ms);
        report->gaps = (unsigned)min_i64(report->gaps, shared->ends.gaps);
    }
    gaps_close(i, began_ms);
    if (i->facts.resolved && !shared->forced && incident_idle_since_mono(i) < i->resolved_mono_ms &&
        i->ended_site == NULL)
        gaps_close(i, i->resolved_mono_ms);
    i->refired_mono_ms = shared->ends.at_wall_ms > 0 ? past_wall_to_mono(g, shared->ends.at_wall_ms)
                                                     : node_now(g).mono_ms;
}

/* M2: an answer begins the wait of the firings that it leaves out, without a write of their rows.
 * The review of the coverage then clears the time of all other firings. */
static void restore_uncovered_waits(const struct global *g, struct incident *i)
{
    int64_t answered_ms = TIME_NEVER;
    struct report *report;

    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked)
            answered_ms = min_i64(answered_ms, a->at_mono_ms);
    }
    if (answered_ms == TIME_NEVER)
        return;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        struct report_firing *f = &report->firing;
        int64_t since_ms = max_i64(answered_ms, f->began_mono_ms);

        if (report->suppression.ended_wall_ms != 0)
            since_ms = max_i64(since_ms, past_wall_to_mono(g, report->suppression.ended_wall_ms));
        f->uncovered_mono_ms = max_i64(f->uncovered_mono_ms, since_ms);
    }
}

/* M5: a restart does not shorten a pause. */
static void restore_step(struct global *g, struct incident *i)
{
    int64_t paused_wall_ms = i->paused_wall_ms;

    incident_adopt_step(g, i);
    if (paused_wall_ms <= 0)
        return;
    i->paused_wall_ms = paused_wall_ms;
    i->suppressed_mono_ms = past_wall_to_mono(g, paused_wall_ms);
}

/* The next review clears the time if every firing has been named. */
static void restore_unnamed_wait(const struct global *g, struct incident *i)
{
    const struct report *report;

    if (i->system != NULL || i->facts.resolved)
        return;
    i->unnamed_since_mono_ms = node_now(g).mono_ms;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report->firing.unnamed_mono_ms != 0 && named_awaits_page(g, i, report))
            i->unnamed_since_mono_ms =
                min_i64(i->unnamed_since_mono_ms, report->firing.unnamed_mono_ms);
    }
}

/* Opens incidents for firing reports whose incident was lost. This may page again, but a duplicate
 * page is better than a missed one. */
static void reopen_lost_incidents(struct global *g, struct out *out)
{
    for (struct report *report = report_first(g); report != NULL; report = report_next(report)) {
        if (report->incident == NULL && report->holds_open) {
            lifecycle_join(g, report, out);
            report_put(g, report, out);
        }
    }
}

void incident_start(struct global *g, struct out *out)
{
    incidents_sort(g);
    link_reports(g);
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->facts.shared.owner.run > 0)
            owner_apply_silences(g, i);
        restore_standings(g, i, out);
        restore_uncovered_waits(g, i);
        lifecycle_bind(g, i);
        i->reopened_mono_ms = node_now(g).mono_ms;
        restore_step(g, i);
        i->resolved_mono_ms =
            node_now(g).mono_ms - clamp_i64(node_now(g).wall_ms - i->resolved_wall_ms, 0,
                                            node_config(g)->reopen_window_ms);
        restore_activity(g, i);
        restore_unnamed_wait(g, i);
        group_wait_restore(g, i);
    }
    mirror_kinds_replay_incidents(g, out);
    for (struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->facts.shared.owner.linked ||
            i->facts.shared.owner.config_hash != node_config(g)->ownership_hash)
            owner_link_keys(g, i, out);
        if (i->facts.resolved) {
            pages_record_interrupted(g, i, out);
            page_records_review(g, i, out);
            followups_review(g, i, out);
            inhibition_restore(g, i);
            if (incident_holds_bystanders(i))
                incident_changed(g, i);
        } else {
            bool changed;

            incident_resolve_if_idle(g, i, "all alerts are resolved", out);
            changed = i->dirty;
            incident_changed(g, i);
            i->as_restored = !changed;
        }
    }
    reopen_lost_incidents(g, out);
}
