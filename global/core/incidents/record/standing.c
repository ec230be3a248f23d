#include "global/core/incidents/record/standing.h"

#include "common/base/id_map.h"
#include "common/core/model/forward_wait.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"

/* ---- the standing of a report ---- */

bool standing_is_suppressed(const struct report *report)
{
    return report->silenced ||
           (report_suppressed(report) && !str_eq_c(report->s.suppressed, FORWARD_WAIT_CAUSE));
}

void standing_set(const struct global *g, struct report *report, enum standing standing)
{
    if (report->held) {
        ANALYZER_ASSUME(report->incident != NULL);
        report->incident->standings.firing[report->suppression.standing]--;
        report->incident->standings.firing[standing]++;
        report->incident->standings.has_left_out |= standing != STANDING_UNSUPPRESSED;
    }
    if (report_has_suppressed_standing(report) && standing == STANDING_UNSUPPRESSED)
        report->suppression.ended_wall_ms = node_now(g).wall_ms;
    report->suppression.standing = standing;
}

void standing_begin(const struct global *g, struct report *report)
{
    enum standing standing = STANDING_BYSTANDER;

    /* The incident may already be about this firing, as another edge has reported it. */
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->held && p->incident == report->incident && !report_is_bystander(p) &&
            report_continues_peer(g, report, p))
            standing = STANDING_SUPPRESSED;
    }
    report->suppression.spans_gap = false;
    standing_set(g, report, standing_is_suppressed(report) ? standing : STANDING_UNSUPPRESSED);
}

void standing_follow_firing(const struct global *g, struct report *report)
{
    if (report->firing.needs_standing && report->holds_open && report->incident != NULL &&
        report->suppression.standing == STANDING_SUPPRESSED)
        standing_begin(g, report);
    report->firing.needs_standing = false;
}

bool standing_update(const struct global *g, struct report *report)
{
    if (standing_is_suppressed(report) == report_has_suppressed_standing(report))
        return false;
    /* For a resolved incident, a bystander begins to fire when its suppression ends. */
    if (report_is_bystander(report) && report->incident != NULL &&
        report->incident->facts.resolved && !report->incident->facts.shared.forced) {
        report->firing.previous = (struct time_span){LONG_AGO_MS, LONG_AGO_MS};
        if (report->suppression.spans_gap)
            report->firing.episode.from_mono_ms = report->incident->newest_episode_mono_ms =
                node_now(g).mono_ms;
    }
    standing_set(g, report,
                 report_has_suppressed_standing(report) ? STANDING_UNSUPPRESSED
                                                        : STANDING_SUPPRESSED);
    return true;
}

void standing_set_inhibition(const struct global *g, struct report *report, enum standing standing)
{
    if (report_is_inhibited(report) && standing == STANDING_UNSUPPRESSED)
        report->suppression.ended_wall_ms = node_now(g).wall_ms;
    report->incident->standings.has_left_out |= standing != STANDING_UNSUPPRESSED;
    report->suppression.inhibition = standing;
}

/* ---- the incident ---- */

bool incident_has_only_left_out(const struct incident *i)
{
    const struct report *report;

    if (i->standings.firing[STANDING_UNSUPPRESSED] == 0)
        return true;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!report_is_left_out(report))
            return false;
    }
    return true;
}

bool incident_is_about_other_alerts(const struct incident *i)
{
    return i->facts.messages.n > 0 || i->facts.paged.n > 0 || !incident_has_only_left_out(i);
}

size_t incident_involved_count(const struct incident *i)
{
    return i->standings.firing[STANDING_UNSUPPRESSED] + i->standings.firing[STANDING_SUPPRESSED];
}

bool incident_holds_bystanders(const struct incident *i)
{
    return i->facts.resolved && !i->facts.shared.forced && !TAILQ_EMPTY(&i->holding);
}

int64_t incident_bystanders_move_mono(const struct global *g, const struct incident *i)
{
    return incident_idle_since_mono(i) + node_config(g)->reopen_window_ms;
}

size_t incident_left_count(const struct incident *i)
{
    size_t n = i->standings.moved;
    const struct report *report;

    if (!i->facts.resolved || i->facts.shared.forced)
        return 0;
    TAILQ_FOREACH (report, &i->holding, holding_link)
        n += !report_is_duplicate(report, i);
    return n;
}

static bool add_site(struct id_map *sites, const struct report *report)
{
    uint64_t id = str_hash(report_site(report));

    if (id_map_next(sites, id, NULL) != NULL)
        return false;
    id_map_add(sites, id, (uintptr_t)report);
    return true;
}

/* A site counts if only another node knows its alerts. */
size_t incident_unsuppressed_site_count(const struct incident *i)
{
    struct id_map seen = {0};
    size_t n = incident_alert_sites(i)->n;
    const struct report *report;

    if (!i->standings.has_left_out)
        return n;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (!report_is_left_out(report))
            (void)add_site(&seen, report);
    }
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report_is_left_out(report) && add_site(&seen, report))
            n -= incident_has_alert_site(i, report_site(report));
    }
    id_map_clear(&seen);
    return n;
}
