#include "global/core/incidents/firings/ack_coverage.h"

#include "common/base/vec.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/inexact_coverage.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"

/* Alerts from a backlog wait at least this long, because their ack may be in the same backlog. */
#define CATCH_UP_MS (10 * MS_PER_S)

bool ack_coverage_is_total(const struct incident *i, const struct ack *a)
{
    return !a->bounded || (i->rule != NULL && i->rule->ack_covers_all);
}

bool snooze_includes(const struct ack *a, const struct report *report)
{
    const struct firing f = report_firing(report);
    bool lists_all = a->firings.listed.n > 0 && a->firings.listed.n < LISTED_EPISODES_MAX &&
                     a->firings.listed.n >= a->alerts.n;

    if (firing_set_lists_alert(&a->firings, f.alert) || ack_lists_alert(a, f.alert))
        return true;
    return !lists_all && firing_set_rows_apply(&a->firings, &f) &&
           stream_cursors_has(&a->firings.rows, report->stream->uuid, report->joined.epoch,
                              report->joined.episode);
}

/* A report, with the values that are the same for each ack that it is compared with. */
struct candidate {
    const struct report *report;
    struct firing firing;
    bool has_peers;
};

static bool covers(const struct global *g, const struct incident *i, const struct ack *a,
                   const struct candidate *c)
{
    const struct report *report = c->report;

    if (ack_coverage_is_total(i, a))
        return true;
    /* A snooze stays in the list after its end if only the alerts of other answers are firing. */
    if (a->snooze_ms > 0 && report->firing.began_mono_ms < ack_snooze_end_mono(a) &&
        snooze_includes(a, report))
        return true;
    if (a->lapsed)
        return false;
    if (c->has_peers ? report_is_in_set(g, report, &a->firings)
                     : firing_set_has(&a->firings, &c->firing))
        return true;
    return !a->lists_episodes && ack_covers_by_hash(g, a, report);
}

/* Without a snooze, all acks end together, so the first one that covers the alert stands for all.
 * The search begins with the newest ack, which usually covers all alerts of the earlier ones. */
static uint64_t covering_acks(const struct global *g, const struct incident *i,
                              const struct report *report, bool has_snooze)
{
    const struct candidate c = {report, report_firing(report),
                                report_next_peer(report, NULL) != NULL};
    uint64_t ret = 0;

    for (size_t n = i->facts.shared.acks.n; n-- > 0;) {
        const struct ack *a = &i->facts.shared.acks.v[n];

        if (a->revoked || !covers(g, i, a, &c))
            continue;
        if (!has_snooze)
            return ACKS_ALL;
        ret |= ack_bit(&i->facts.shared.acks, a);
    }
    return ret;
}

uint64_t ack_coverage_answers(const struct global *g, const struct incident *i,
                              const struct report *report)
{
    return covering_acks(g, i, report, true);
}

static void set_covered(struct incident *i, struct report *report, uint64_t acks)
{
    ack_list_count_firing(&i->facts.shared.acks, report->answers, -1);
    report->covered = acks != 0;
    report->answers = (struct firing_answers){.acks = report->holds_open ? acks : 0,
                                              .is_suppressed = !report_is_pageable(report)};
    ack_list_count_firing(&i->facts.shared.acks, report->answers, 1);
    firing_index_update(i, report);
}

bool report_is_in_gap(const struct global *g, const struct incident *i, const struct report *report)
{
    return !report->s.firing && report->gaps >= i->facts.shared.ends.notified &&
           node_now(g).mono_ms - report->firing.episode.to_mono_ms <
               node_config(g)->reopen_window_ms;
}

bool ack_coverage_lacks_any(const struct global *g, const struct incident *i,
                            const struct firing_set *firings, bool counts_suppressed)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->covered || !(report->holds_open || report_is_in_gap(g, i, report)))
            continue;
        if ((counts_suppressed || !report_is_left_out(report)) &&
            report_is_in_set(g, report, firings))
            return true;
    }
    return false;
}

int64_t new_alert_since_mono(const struct global *g, const struct report *report)
{
    return max_i64(1, node_now(g).mono_ms -
                          min_i64(report_backlog_ms(report), NEW_ALERTS_WAIT_MS - CATCH_UP_MS));
}

void new_alert_begin_wait(const struct global *g, const struct report *report, int64_t *firing_ms,
                          int64_t *incident_ms)
{
    if (*firing_ms == 0)
        *firing_ms = new_alert_since_mono(g, report);
    *incident_ms = *incident_ms != 0 ? min_i64(*incident_ms, *firing_ms) : *firing_ms;
}

/* Counts the report among the incident's new alerts, or stops counting it. */
static void set_new(struct incident *i, struct report *report, bool is_new)
{
    i->facts.shared.new_alerts.n += (size_t)is_new - report->new_alerts;
    report->new_alerts = is_new;
    if (i->facts.shared.new_alerts.n == 0)
        i->facts.shared.new_alerts.since_mono_ms = 0;
}

static void update_report(struct global *g, struct incident *i, struct report *report,
                          bool has_snooze)
{
    bool needs_page;

    set_covered(i, report, covering_acks(g, i, report, has_snooze));
    needs_page = !report->covered && report_is_pageable(report) && incident_has_ack(i);
    if (!needs_page)
        report->firing.uncovered_mono_ms = 0;
    else if (report->holds_open && !report->new_alerts)
        new_alert_begin_wait(g, report, &report->firing.uncovered_mono_ms,
                             &i->facts.shared.new_alerts.since_mono_ms);
    set_new(i, report, needs_page && report->holds_open);
}

void ack_coverage_update_report(struct global *g, struct incident *i, struct report *report)
{
    bool has_snooze = ack_list_has_snooze(&i->facts.shared.acks);

    /* An ack can arrive before the episode that it was given for. */
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (a->outlived && !a->revoked && report_rules_out_gap(report) &&
            report_episode_is_in_set(report, &a->firings))
            facts_age_answer(&i->facts, a, false, false);
    }
    update_report(g, i, report, has_snooze);
    for (struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->incident == i && !p->covered)
            update_report(g, i, p, has_snooze);
    }
}

void ack_coverage_leave(struct report *report)
{
    set_covered(report->incident, report, 0);
    set_new(report->incident, report, false);
}

void ack_coverage_review(struct global *g, struct incident *i)
{
    bool has_snooze = ack_list_has_snooze(&i->facts.shared.acks);
    struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link)
        update_report(g, i, report, has_snooze);
}

void incident_on_heir(struct global *g, struct report *report, const struct stream *heir,
                      uint64_t epoch, uint64_t episode)
{
    struct incident *i = report->incident;
    struct firing_set inherited = {0};

    if (i == NULL)
        return;
    stream_cursors_add_row(&inherited.rows, str_from(heir->uuid), epoch, episode);
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (report_is_in_set(g, report, &a->firings))
            (void)facts_extend_answer(&i->facts, a, &inherited);
    }
    if (stream_cursors_has(&i->facts.shared.notified_known, report->stream->uuid,
                           report->joined.epoch, report->joined.episode))
        facts_add_known_rows(&i->facts, &inherited.rows);
    firing_set_clear(&inherited);
    incident_changed(g, i);
}

bool ack_coverage_is_complete(const struct incident *i)
{
    const struct report *report = NULL;

    while ((report = firing_index_next_uncovered(i, report)) != NULL) {
        if (!report_was_always_left_out(report))
            return false;
    }
    return true;
}

size_t ack_coverage_uncovered_count(const struct incident *i)
{
    const struct report *report;
    size_t n = 0;

    if (i->facts.shared.new_alerts.n == 0)
        return 0;
    TAILQ_FOREACH (report, &i->reports, incident_link)
        n += report->new_alerts && !report_is_duplicate(report, i);
    return n;
}
