#include "global/core/incidents/firings/run_firings.h"

#include "common/base/vec.h"
#include "common/core/escalation/decide/decide.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/record/firing_by_site.h"

/* Showing that no firing is named takes a search of all reports. An incident repeats it so rarely
 * that it visits about this many reports for each change. */
#define REPORTS_PER_CHANGE 100

static bool needs_answer(const struct report *report)
{
    return !report->covered && report_is_pageable(report);
}

/* ---- a run that has only unnamed firings ---- */

/* Returns since when the oldest unnamed firing has waited, or TIME_NEVER. If that time is unknown,
 * the start of the firing replaces it. */
static int64_t oldest_unnamed_mono(const struct incident *i)
{
    int64_t oldest_ms = TIME_NEVER;
    const struct report *report = NULL;

    while ((report = firing_index_next_uncovered(i, report)) != NULL) {
        const struct report_firing *f = &report->firing;

        if (needs_answer(report))
            oldest_ms =
                min_i64(oldest_ms, f->unnamed_mono_ms != 0 ? f->unnamed_mono_ms : f->began_mono_ms);
    }
    return oldest_ms;
}

/* M1: a named firing counts as firing while its resolve is in doubt. */
static int64_t named_until_mono(const struct global *g, const struct incident *i)
{
    int64_t until_ms = node_now(g).mono_ms;
    const struct report *report;

    if (!i->activity.has_doubts)
        return until_ms;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        int64_t doubt_ms = report_doubt_until_mono(g, report);

        if (doubt_ms > until_ms && needs_answer(report) && named_includes(g, i, report))
            until_ms = doubt_ms;
    }
    return until_ms;
}

/* The page to a new assignee can precede their run, and is then only among the step pages. */
static bool run_has_paged(const struct incident *i)
{
    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (page->done && i->facts.shared.at.to_assignee)
            return true;
    }
    return deliveries_run_reached(&i->facts);
}

static struct only_unnamed find_only_unnamed(const struct global *g, struct incident *i)
{
    struct only_unnamed ret = {.is_set = false};

    if (i->unnamed_since_mono_ms == 0 || !run_has_paged(i))
        return ret;
    i->named_report = named_find_unanswered(g, i);
    /* A named alert may be firing at a site that only another node reaches. */
    if (i->named_report != NULL || unrelayed_firing_peer(g, i).n > 0)
        return ret;
    ret.oldest_ms = oldest_unnamed_mono(i);
    ret.is_set = ret.oldest_ms != TIME_NEVER;
    ret.since_ms = named_until_mono(g, i);
    if (i->only_unnamed.is_set)
        ret.since_ms = min_i64(ret.since_ms, i->only_unnamed.since_ms);
    return ret;
}

/* ---- firings that return after a finished run ---- */

static bool is_steady_since_step(const struct incident *i, const struct report *report)
{
    return stream_cursors_has(&i->facts.shared.notified_known, report->stream->uuid,
                              report->firing.steady.epoch, report->firing.steady.episode);
}

/* Behind a load balancer, the alert may return at another edge, whose own report has no gap. */
static bool follows_certain_gap(const struct global *g, const struct report *report)
{
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->incident != report->incident || p->s.firing || p->s.in_doubt)
            continue;
        if (row_end_is_conclusive(&p->s) &&
            p->firing.episode.to_mono_ms <= report->firing.steady_mono_ms &&
            report_continues_peer(g, report, p))
            return true;
    }
    return episode_id_cmp(report->firing.steady, report->firing.first) > 0;
}

static bool has_returned_since_step(const struct global *g, const struct incident *i,
                                    const struct report *report)
{
    if (is_steady_since_step(i, report) || !follows_certain_gap(g, report))
        return false;
    /* Another edge may have reported the same return just before the step. */
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->holds_open && is_steady_since_step(i, p) && !report_is_contradicted(p))
            return false;
    }
    return true;
}

static void review_relapses(const struct global *g, struct incident *i)
{
    const struct now now = node_now(g);
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        int64_t returned_ms = report->firing.steady_mono_ms;
        int64_t new_ms = returned_ms + node_config(g)->reopen_window_ms;

        if (!needs_answer(report) || !has_returned_since_step(g, i, report))
            continue;
        if (new_ms <= (report->holds_open ? now.mono_ms : report->firing.episode.to_mono_ms))
            facts_note_new_firing(&i->facts, now.wall_ms - (now.mono_ms - new_ms));
        if (report->holds_open && (!i->relapse.is_set || returned_ms < i->relapse.since_ms))
            i->relapse = (struct relapse){.is_set = true, .since_ms = returned_ms};
    }
}

/* ---- firings that outlast the spacing ---- */

static bool waits_for_spacing(const struct incident *i)
{
    const struct incident_new_alerts *last = &i->facts.shared.new_alerts;

    if (last->rounds <= last->earlier_rounds)
        return false;
    if (incident_acked(i))
        return last->n > 0;
    if (i->only_unnamed.is_set || i->relapse.is_set)
        return true;
    return i->terminal != NULL && i->unnamed_since_mono_ms != 0;
}

/* M2: a firing counts from the last spaced page that included it. Otherwise, a page that fails
 * would be repeated without a pause. */
static int64_t steady_since_mono(const struct global *g, const struct incident *i,
                                 const struct report *report)
{
    int64_t since_ms = report->firing.steady_mono_ms, paged_ms = i->facts.shared.new_alerts.mono_ms;
    struct firing_set included = incident_stepped_firings(i);

    if (included.omits_wall_ms != 0)
        included.omits_wall_ms = i->facts.shared.new_alerts.wall_ms;
    return since_ms < paged_ms && report_is_in_set(g, report, &included) ? paged_ms : since_ms;
}

static struct steady_firing find_steady(const struct global *g, const struct incident *i)
{
    bool is_answered = incident_acked(i);
    int64_t since_ms = TIME_NEVER;
    const struct report *report = NULL;

    while ((report = firing_index_next_steady(i, report, since_ms)) != NULL) {
        if (!needs_answer(report))
            continue;
        if (is_answered || !named_includes(g, i, report))
            since_ms = min_i64(since_ms, steady_since_mono(g, i, report));
    }
    /* A firing that has returned counts only once it is new. */
    if (i->relapse.is_set)
        since_ms =
            min_i64(since_ms, i->relapse.since_ms +
                                  max_i64(0, node_config(g)->reopen_window_ms - LASTING_FIRING_MS));
    return (struct steady_firing){.is_set = since_ms != TIME_NEVER, .since_ms = since_ms};
}

static void review(const struct global *g, struct incident *i, bool keeps_only_unnamed)
{
    bool has_run = i->facts.shared.at.step >= 0 && !incident_acked(i);

    i->changes_since_search = keeps_only_unnamed ? i->changes_since_search + 1 : 0;
    if (!has_run)
        i->only_unnamed = (struct only_unnamed){.is_set = false};
    else if (!keeps_only_unnamed)
        i->only_unnamed = find_only_unnamed(g, i);
    i->relapse.is_set = false;
    if (has_run && i->terminal != NULL)
        review_relapses(g, i);
    i->steady = waits_for_spacing(i) ? find_steady(g, i) : (struct steady_firing){.is_set = false};
}

void run_firings_review(const struct global *g, struct incident *i)
{
    review(g, i, false);
}

void run_firings_after_change(const struct global *g, struct incident *i)
{
    review(g, i,
           i->only_unnamed.is_set && i->changes_since_search < i->uncovered.n / REPORTS_PER_CHANGE);
}

/* ---- a run whose firings have ended ---- */

/* Returns whether the report has a firing of the run that had not ended at that time. */
static bool continues_run(const struct global *g, const struct incident *i,
                          const struct report *report, int64_t mono_ms)
{
    if (report->covered || report_was_always_left_out(report))
        return false;
    if (report->holds_open)
        return named_includes(g, i, report);
    return mono_ms - report_ended_episode(g, report).to_mono_ms < node_config(g)->reopen_window_ms;
}

bool run_firings_have_ended(const struct global *g, const struct incident *i)
{
    const struct report *report;

    if (i->facts.shared.new_alerts.n == 0 || incident_acked(i))
        return false;
    /* The next run is already due. */
    if (i->facts.shared.at.step < 0 || restart_is_pending(&i->facts.shared) ||
        run_has_lost_firings(&i->facts.shared))
        return false;
    /* The run has had a firing at all times since its last step. */
    if (i->facts.shared.new_alerts.since_mono_ms <= i->step_mono_ms)
        return false;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (continues_run(g, i, report, i->facts.shared.new_alerts.since_mono_ms))
            return false;
    }
    return unrelayed_firing_peer(g, i).n == 0;
}
