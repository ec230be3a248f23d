#include "global/core/incidents/record/gaps.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

/* ---- the union of the ended episodes ---- */

static int64_t gap_after(const struct incident_activity *l, size_t n)
{
    return l->v[n + 1].from_mono_ms - l->v[n].to_mono_ms;
}

static void close_shortest(struct incident_activity *l)
{
    size_t at = 0;

    for (size_t n = 1; n + 1 < l->n; n++)
        at = gap_after(l, n) < gap_after(l, at) ? n : at;
    l->v[at].to_mono_ms = l->v[at + 1].to_mono_ms;
    VEC_REMOVE(l, at + 1);
}

void gaps_add_episode(struct incident *i, struct time_span episode)
{
    struct incident_activity *l = &i->activity;
    size_t at = 0;

    if (episode.to_mono_ms == LONG_AGO_MS)
        return;
    while (at < l->n && l->v[at].to_mono_ms < episode.from_mono_ms)
        at++;
    while (at < l->n && l->v[at].from_mono_ms <= episode.to_mono_ms) {
        episode.from_mono_ms = min_i64(episode.from_mono_ms, l->v[at].from_mono_ms);
        episode.to_mono_ms = max_i64(episode.to_mono_ms, l->v[at].to_mono_ms);
        VEC_REMOVE(l, at);
    }
    (void)VEC_PUSH(l);
    memmove(&l->v[at + 1], &l->v[at], (l->n - 1 - at) * sizeof(episode));
    l->v[at] = episode;
    if (l->n > ACTIVE_SPANS_MAX)
        close_shortest(l);
}

void gaps_close(struct incident *i, int64_t until_mono_ms)
{
    gaps_add_episode(i, (struct time_span){LONG_AGO_MS, until_mono_ms});
}

void gaps_note_report(const struct global *g, struct incident *i, const struct report *report)
{
    int64_t ended_wall_ms =
        report->s.firing ? report->ended_elsewhere_wall_ms : report->s.ends_wall_ms;
    struct time_span episode;

    /* M9: a bystander counts only for an incident that is about nothing else. */
    if (report_is_bystander(report) && !i->standings.had_only_bystanders)
        return;
    gaps_add_episode(i, report->firing.previous);
    if (report->holds_open)
        return;
    i->activity.may_lack_beginning = false;
    episode = report_ended_episode(g, report);
    /* At a silent site, only a mirror can have released the report. Pass on that mirror's time. */
    if (ended_wall_ms == 0 && report->stream->site->silent) {
        ended_wall_ms = dedup_find(g, str_from(i->dedup_key))->mirror_ended_wall_ms;
        if (ended_wall_ms > 0)
            episode.to_mono_ms = max_i64(episode.from_mono_ms, past_wall_to_mono(g, ended_wall_ms));
    }
    gaps_add_episode(i, episode);
    i->activity.has_doubts |= report->s.in_doubt;
    if (!i->facts.shared.forced &&
        (ended_wall_ms > 0 ? i->ended_site == NULL || ended_wall_ms > i->ended_wall_ms
                           : !i->facts.resolved)) {
        i->ended_site = ended_wall_ms > 0 ? report->stream->site : NULL;
        i->ended_wall_ms = ended_wall_ms;
    }
}

void gaps_note_standings(const struct global *g, struct incident *i)
{
    bool has_others = incident_involved_count(i) > 0;

    if (i->standings.had_only_bystanders && has_others)
        gaps_close(i, node_now(g).mono_ms);
    i->standings.had_only_bystanders = !i->facts.resolved && !has_others;
}

void gaps_note_remote_end(const struct global *g, struct incident *i, int64_t ended_wall_ms)
{
    if (ended_wall_ms <= i->ended_wall_ms || ended_wall_ms > node_now(g).wall_ms)
        return;
    i->ended_wall_ms = ended_wall_ms;
    i->resolved_mono_ms = max_i64(i->resolved_mono_ms, past_wall_to_mono(g, ended_wall_ms));
    gaps_close(i, past_wall_to_mono(g, ended_wall_ms));
}

void gaps_begin(struct incident *i, const struct report *report)
{
    i->activity.may_lack_beginning = true;
    i->activity.alert_ended_mono_ms = report->firing.previous.to_mono_ms;
    i->activity.mirror_ended_mono_ms = LONG_AGO_MS;
    gaps_close(i, report->firing.episode.from_mono_ms);
}

void gaps_open_first(struct incident *i, int64_t ended_mono_ms)
{
    i->activity.may_lack_beginning = false;
    i->activity.n = 0;
    gaps_close(i, ended_mono_ms);
}

/* ---- finding gaps ---- */

static int64_t longest_gap_before(const struct incident_activity *l, int64_t mono_ms)
{
    int64_t longest_ms = 0;

    for (size_t n = 0; n < l->n; n++) {
        int64_t next_ms = n + 1 < l->n ? min_i64(l->v[n + 1].from_mono_ms, mono_ms) : mono_ms;

        longest_ms = max_i64(longest_ms, next_ms - l->v[n].to_mono_ms);
    }
    return longest_ms;
}

/* Returns whether an earlier episode of the report is still in its edge's backlog. */
static bool awaits_backlog(const struct report *report)
{
    return report->firing.overtook_resolve &&
           stream_known(report->stream)->epoch == report->s.epoch &&
           stream_known(report->stream)->cursor + 1 < report->s.episode &&
           stream_connected(report->stream);
}

static bool is_from_lost_site(const struct incident *i, const struct report *report)
{
    return report->stream->unreachable_pager[0] != '\0' && i->firing_sites.n > 1;
}

/* A shortcut for large incidents. One report that began early enough rules out a gap, and the first
 * report of each site is usually its oldest. */
static bool first_reports_rule_out_gap(const struct incident *i)
{
    VEC_EACH (&i->firing_sites, const struct firing_site, first) {
        const struct report *report = first->report;

        if (report->firing.episode.from_mono_ms > i->activity.v[0].to_mono_ms)
            continue;
        if (!report_is_bystander(report) && !report_is_contradicted(report) &&
            !is_from_lost_site(i, report))
            return true;
    }
    return false;
}

struct incident_gap gaps_find(const struct global *g, const struct incident *i)
{
    const struct incident_activity *l = &i->activity;
    const struct incident_gap none = {.ended_by = NULL};
    struct incident_gap gap = {.to_mono_ms = TIME_NEVER};
    int64_t stale_heard_ms = LONG_AGO_MS;
    bool is_disputed = false;
    const struct report *report;

    if (l->n == 0 || incident_involved_count(i) == 0 ||
        i->newest_episode_mono_ms <= l->v[0].to_mono_ms || first_reports_rule_out_gap(i))
        return none;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        int64_t began_ms = report->firing.episode.from_mono_ms;

        if (report_is_bystander(report))
            continue;
        if (report_is_contradicted(report)) {
            is_disputed |= !report->doubted && stream_connected(report->stream);
        } else if (is_from_lost_site(i, report)) {
            stale_heard_ms = max_i64(stale_heard_ms, report->stream->last_heard_mono_ms);
        } else if (began_ms <= l->v[0].to_mono_ms || awaits_backlog(report)) {
            return none;
        } else if (began_ms < gap.to_mono_ms) {
            gap.to_mono_ms = began_ms;
            gap.ended_by = report;
        }
    }
    if (gap.ended_by == NULL || gap.to_mono_ms <= stale_heard_ms)
        return none;
    gap.longest_ms = longest_gap_before(l, gap.to_mono_ms);
    gap.is_partial = stale_heard_ms != LONG_AGO_MS;
    VEC_EACH (l, const struct time_span, s) {
        if (s->to_mono_ms >= gap.to_mono_ms)
            gap.to_mono_ms = min_i64(gap.to_mono_ms, s->from_mono_ms);
    }
    /* A connected edge has kept the incident open (R1), and only the alert's own gap ends a firing.
     */
    return is_disputed && gap.longest_ms < node_config(g)->reopen_window_ms ? none : gap;
}

bool gap_ends_firings(const struct global *g, const struct incident *i, int64_t gap_ms)
{
    return gap_ms >=
           reopen_resolved_delay_ms(i->flapping || sent_pages_have_reopened(&i->facts.paged),
                                    node_config(g)->reopen_window_ms);
}

/* ---- resolved incidents ---- */

int64_t incident_idle_since_mono(const struct incident *i)
{
    return i->activity.n > 0 && i->system == NULL ? i->activity.v[i->activity.n - 1].to_mono_ms
                                                  : i->resolved_mono_ms;
}

int64_t incident_doubt_until_mono(const struct global *g, const struct incident *i)
{
    int64_t until_ms = LONG_AGO_MS;
    const struct report *report;

    if (!i->activity.has_doubts)
        return until_ms;
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (!report_is_bystander(report))
            until_ms = max_i64(until_ms, report_doubt_until_mono(g, report));
    }
    return until_ms;
}

bool incident_is_in_gap(const struct global *g, const struct incident *i)
{
    int64_t window_ms = node_config(g)->reopen_window_ms;
    int64_t idle_ms = node_now(g).mono_ms - incident_idle_since_mono(i);

    return i->facts.resolved && !i->facts.shared.forced && idle_ms < window_ms &&
           !system_alert_is_manual(i->system) && dedup_find(g, str_from(i->dedup_key))->last == i &&
           (idle_ms < reopen_resolved_delay_ms(i->flapping, window_ms) ||
            node_now(g).mono_ms < incident_doubt_until_mono(g, i));
}

int64_t incident_end_wall_ms(const struct incident *i)
{
    return i->ended_wall_ms > 0 ? i->ended_wall_ms : i->resolved_wall_ms;
}

int64_t incident_end_backlog_ms(const struct incident *i)
{
    if (i->facts.shared.forced)
        return i->ended_wall_ms > 0 ? max_i64(0, i->resolved_wall_ms - i->ended_wall_ms) : 0;
    return i->facts.resolved ? max_i64(0, i->resolved_mono_ms - incident_idle_since_mono(i)) : 0;
}
