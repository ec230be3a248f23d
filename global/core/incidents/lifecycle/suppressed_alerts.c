#include "global/core/incidents/lifecycle/suppressed_alerts.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/lifecycle/generations.h"
#include "global/core/incidents/lifecycle/incident_rows.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"

static void set_aside(const struct global *g, struct report *report)
{
    standing_set(g, report, STANDING_BYSTANDER);
    report->suppression.spans_gap = true;
    report->gaps = report->incident->facts.shared.ends.gaps;
}

/* ---- resolving ---- */

static bool may_resolve(const struct incident *i)
{
    if (i->facts.resolved || TAILQ_EMPTY(&i->holding))
        return false;
    if (i->standings.firing[STANDING_UNSUPPRESSED] > 0)
        return false;
    /* R7: a request overrides the suppression of the alerts that it is about. */
    return incident_involved_count(i) == 0 || !incident_has_open_request(i);
}

static void resolve(struct global *g, struct incident *i, struct out *out)
{
    int64_t idle_ms = incident_idle_since_mono(i);
    struct report *report;

    lifecycle_resolve(g, i, "resolved", "all unsuppressed alerts are resolved", STR_EMPTY, out);
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        bool is_stored = report_is_bystander(report) && report->suppression.spans_gap;

        /* The alert has kept the incident open so far, so that time has no gap. */
        if (!report_is_bystander(report))
            gaps_add_episode(
                i,
                (struct time_span){min_i64(report->firing.episode.from_mono_ms, idle_ms), idle_ms});
        set_aside(g, report);
        if (!is_stored)
            report_put(g, report, out);
    }
}

static bool fires_at_peer(const struct report *report)
{
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->held && p->incident == report->incident)
            return true;
    }
    return false;
}

void suppressed_resolve_after(struct global *g, const struct report *report, struct out *out)
{
    struct incident *i = report->incident;

    if (report_is_bystander(report) || !may_resolve(i))
        return;
    if (ends_follow_resolve(i, report)) /* Another node has reopened the incident since. */
        return;
    /* M5: a suppression by itself only pauses the run. */
    if (incident_involved_count(i) > 0 &&
        (report_has_suppressed_standing(report) || fires_at_peer(report)))
        return;
    resolve(g, i, out);
}

void suppressed_follow_resolve(struct global *g, struct incident *i, const struct incident *remote,
                               struct out *out)
{
    /* The incident has reopened since that resolve. */
    if (remote->facts.shared.ends.gaps < i->facts.shared.ends.gaps ||
        facts_step_cmp(&remote->facts, &i->facts) < 0)
        return;
    if (!may_resolve(i))
        return;
    gaps_close(i, past_wall_to_mono(g, incident_end_wall_ms(remote)));
    resolve(g, i, out);
}

/* ---- alerts that begin to fire under a suppression ---- */

/* Otherwise, no one is affected if the incident reopens. */
static bool has_concerned_anyone(const struct incident *i)
{
    return i->facts.shared.at.step >= 0 || i->facts.shared.at.run > 0 || i->facts.shared.acks.n > 0;
}

static bool is_open_at_peer(const struct global *g, const struct incident *i)
{
    const struct dedup *d = dedup_find(g, str_from(i->dedup_key));

    return d->last == i && d->mirror_generation == i->generation && d->mirror_open;
}

bool suppressed_stays_aside(const struct global *g, const struct incident *i,
                            const struct report *report)
{
    REQUIRE(node_violations(g), i->facts.resolved);

    if (!standing_is_suppressed(report) || !has_concerned_anyone(i))
        return false;
    /* M10: the firing has paged at another node before it was suppressed. */
    if (is_open_at_peer(g, i) && incident_has_paged_or_acked(i, report))
        return false;
    if (report->incident != i || report_is_bystander(report))
        return true;
    /* M1: a firing that the incident is about outlasts a short gap, with its answer or request. */
    return !incident_is_in_gap(g, i) && gap_ends_firings(g, i, generation_gap_ms(g, i, report));
}

bool suppressed_were_alone(const struct incident *i)
{
    const struct report *report;

    if (has_concerned_anyone(i))
        return false;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (!report_is_bystander(report))
            return false;
    }
    return i->reports_n > 0;
}

void suppressed_note_return(const struct global *g, struct report *report)
{
    if (!report_has_suppressed_standing(report) || report->incident->facts.shared.forced)
        return;
    if (report->incident->facts.resolved)
        set_aside(g, report);
    else
        standing_set(g, report,
                     has_concerned_anyone(report->incident) ? STANDING_SUPPRESSED
                                                            : STANDING_BYSTANDER);
}

/* ---- a reopening that this node has missed ---- */

static bool has_moved_too_early(const struct global *g, const struct incident *i,
                                const struct incident *remote)
{
    const struct incident *next = dedup_find(g, str_from(i->dedup_key))->last;

    if (!i->facts.resolved || i->facts.shared.forced ||
        remote->facts.shared.ends.gaps <= i->facts.shared.ends.gaps)
        return false;
    if (i->standings.moved == 0 && !i->standings.has_left_out)
        return false;
    /* The other node has moved them too by now. */
    if (remote->facts.resolved &&
        node_now(g).wall_ms - remote->resolved_wall_ms >= node_config(g)->reopen_window_ms)
        return false;
    if (next == NULL || next->generation != i->generation + 1)
        return false;
    /* Once the next generation has any facts, the other nodes follow it instead. */
    return !next->facts.resolved && generation_is_unused(g, next);
}

void suppressed_undo_move(struct global *g, struct incident *i, const struct incident *remote,
                          struct out *out)
{
    struct dedup *d = dedup_get(g, str_from(i->dedup_key));
    struct incident *unused = d->last;
    struct report *report, *next;

    if (!has_moved_too_early(g, i, remote))
        return;
    lifecycle_resolve(g, unused, "superseded", "another node has reopened the previous incident",
                      STR_EMPTY, out);
    d->last = i;
    d->generation = i->generation;
    i->standings.moved = 0;
    TAILQ_FOREACH_SAFE (report, &unused->reports, incident_link, next) {
        lifecycle_add_resolved(g, i, report, out);
        report->suppression.spans_gap = report->held;
        report_put(g, report, out);
    }
    incident_put_row(unused, out); /* The history takes the resolve from this row. */
    incident_forget(g, unused, out);
    incident_changed(g, i);
}

static bool has_reopened_at_peer(const struct global *g, const struct incident *i)
{
    return is_open_at_peer(g, i) && i->facts.shared.ends.gaps > TAILQ_FIRST(&i->holding)->gaps;
}

/* ---- reviews ---- */

/* R7: a request for an incident whose alerts are all suppressed is about all of them. */
static void apply_request(struct global *g, struct incident *i, struct out *out)
{
    struct report *report;

    if (incident_involved_count(i) > 0 || !incident_has_open_request(i))
        return;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        standing_set(g, report, STANDING_SUPPRESSED);
        report_put(g, report, out);
    }
}

static struct report *first_unsuppressed(const struct incident *i)
{
    struct report *report = TAILQ_FIRST(&i->holding);

    while (report != NULL && report_has_suppressed_standing(report))
        report = TAILQ_NEXT(report, holding_link);
    return report;
}

static void move_bystanders(struct global *g, struct incident *i, struct out *out)
{
    size_t left = i->reports_n; /* If the generation is reused, each report moves to the end. */
    struct report *report, *next;

    i->standings.moved = (unsigned)incident_left_count(i);
    TAILQ_FOREACH_SAFE (report, &i->reports, incident_link, next) {
        if (left-- == 0)
            break;
        if (!report->held)
            continue;
        incident_remove_report(report);
        lifecycle_join(g, report, out);
        report_put(g, report, out);
    }
}

static void move_spared(struct global *g, struct incident *i, struct out *out)
{
    struct report *report, *next;

    TAILQ_FOREACH_SAFE (report, &i->holding, holding_link, next) {
        if (!forced_alerts_spare(i, report))
            continue;
        i->standings.moved += !fires_at_peer(report);
        lifecycle_join(g, report, out);
        report_put(g, report, out);
    }
}

void suppressed_review(struct global *g, struct incident *i, struct out *out)
{
    if (i->facts.shared.forced && i->forced_alerts.spared.n > 0)
        move_spared(g, i, out);
    if (!i->facts.resolved)
        apply_request(g, i, out);
    /* A restart or a new holder has ended a suppression. */
    while (incident_holds_bystanders(i) && i->standings.firing[STANDING_UNSUPPRESSED] > 0) {
        struct report *report = first_unsuppressed(i);

        incident_on_report(g, report, REPORT_UNSUPPRESSED, out);
        report_put(g, report, out);
    }
    if (!incident_holds_bystanders(i) || incident_bystanders_move_mono(g, i) > node_now(g).mono_ms)
        return;
    if (has_reopened_at_peer(g, i))
        lifecycle_reopen(g, i, out);
    else
        move_bystanders(g, i, out);
}
