#include "global/core/incidents/lifecycle/lifecycle.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/lifecycle/affected_sites.h"
#include "global/core/incidents/lifecycle/generations.h"
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/recover_from_mirrors.h"
#include "global/core/incidents/lifecycle/suppressed_alerts.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/incidents/silences/silences.h"

#include <assert.h>

struct lifecycle *lifecycle_new(void)
{
    return xcalloc(1, sizeof(struct lifecycle));
}

void lifecycle_bind(struct global *g, struct incident *i)
{
    incident_bind(g, i);
    ack_coverage_review(g, i);
}

/* ---- opening and resolving ---- */

/* Records a state change in the timeline, the ledger and the log, and marks the incident as
 * changed. */
static void record_change(struct global *g, struct incident *i, const char *change, struct str who,
                          struct str text, struct out *out)
{
    incident_add_entry(g, i, out, change, who, text);
    incident_log(i, out, change);
    incident_changed(g, i);
}

void lifecycle_open(struct global *g, struct incident *i, const struct subject *subject)
{
    facts_set_owner(&i->facts, (struct owner_change){subject->team->name, STR_EMPTY, STR_EMPTY});
    i->rule_name = xstrndup(subject->rule.p, subject->rule.n);
    i->title = xstrndup(subject->title.p, subject->title.n);
    i->facts.shared.owner.config_hash = node_config(g)->ownership_hash;
    i->step_mono_ms = i->step_received_mono_ms = node_now(g).mono_ms;
    lifecycle_bind(g, i);
    node_modules(g)->lifecycle->open_n++;
    node_modules(g)->lifecycle->counts.opened++;
}

static struct incident *open_incident(struct global *g, struct dedup *d,
                                      const struct subject *subject, struct out *out)
{
    struct incident *i = incident_new(g, d, generation_next(g, d));

    i->opened_wall_ms = node_now(g).wall_ms;
    i->begun_mono_ms = node_now(g).mono_ms;
    lifecycle_open(g, i, subject);
    record_change(g, i, "opened", STR_EMPTY, subject->title, out);
    actions_merge_mirrors(g, i, out);
    return i;
}

void lifecycle_reopen(struct global *g, struct incident *i, struct out *out)
{
    REQUIRE(node_violations(g), i->facts.resolved);
    REQUIRE(node_violations(g), !i->facts.shared.forced);

    facts_set_resolved(&i->facts, false);
    i->history_only = false;
    i->standings.moved = 0;
    i->resolved_wall_ms = 0;
    i->begun_mono_ms = i->reopened_mono_ms = node_now(g).mono_ms;
    node_modules(g)->lifecycle->open_n++;
    node_modules(g)->lifecycle->counts.reopened++;
    if (run_step_is_untried(&i->facts))
        i->resumed_mono_ms = node_now(g).mono_ms;
    record_change(g, i, "reopened", STR_EMPTY, STR_EMPTY, out);
}

/* Opens a new incident for a key whose last incident cannot reopen. Reuses the last generation
 * number if it is unused. */
static struct incident *next_incident(struct global *g, struct dedup *d,
                                      const struct subject *subject, struct out *out)
{
    struct incident *i = d->last;

    if (i == NULL || !i->facts.resolved || !generation_is_unused(g, i))
        return open_incident(g, d, subject, out);
    generation_reuse(g, i);
    /* This is not added to the timeline, because the earlier incident is not part of the new one's
     * history. */
    incident_log(i, out, "begun anew");
    lifecycle_reopen(g, i, out);
    return i;
}

/* Reopens the incident for `report`, which is NULL for an alarm. incident_review_gaps records the
 * gap once the alert has joined, unless the episodes cannot show that it has ended the firings. */
static void fire_again(struct global *g, struct incident *i, const struct report *report,
                       struct out *out)
{
    int64_t gap_ms = generation_gap_ms(g, i, report);
    bool notified = sent_pages_show_resolved(&i->facts.paged) &&
                    (report == NULL || !incident_has_paged_or_acked(i, report));
    /* Only this node's part of the incident was resolved. */
    bool continues = unrelayed_firing_peer(g, i).n > 0 && !notified;
    const struct incident_gap gap = {
        .ended_by = report,
        .to_mono_ms = report != NULL ? report->firing.episode.from_mono_ms : node_now(g).mono_ms};

    if (notified || report == NULL)
        ends_record(g, i, &gap, notified || gap_ends_firings(g, i, gap_ms), out);
    continues |= !notified && report != NULL &&
                 report->firing.previous.to_mono_ms == gap.to_mono_ms && report->s.gap_in_doubt;
    /* M9: suppressed alerts do not make the incident flap. */
    continues |= suppressed_were_alone(i);
    if (notified || continues)
        gaps_close(i, gap.to_mono_ms);
    else if (i->activity.n == 0)
        gaps_close(i, gap.to_mono_ms - gap_ms);
    group_wait_note_reopen(g, i);
    lifecycle_reopen(g, i, out);
}

/* Returns the next generation for `report`, which may be NULL. */
static struct incident *begin_generation(struct global *g, struct dedup *d,
                                         const struct subject *subject, const struct report *report,
                                         struct out *out)
{
    struct incident *i = next_incident(g, d, subject, out);

    if (report != NULL)
        gaps_begin(i, report);
    /* Another node may already have paged for this generation or accepted an ack for it. */
    if (d->mirror_generation >= i->generation)
        incident_merge_mirrors(g, i, out);
    return i;
}

/* Returns whether `report`, which is NULL for an alarm, may reopen the key's last incident. */
static bool may_reopen_last(const struct global *g, const struct dedup *d,
                            const struct report *report)
{
    const struct incident *i = d->last;

    if (i->facts.shared.forced)
        return false;
    if (generation_gap_ms(g, i, report) >= node_config(g)->reopen_window_ms)
        return false;
    /* Another node has a later generation open, and all nodes must use the same incident. */
    if (d->mirror_open && d->mirror_generation > i->generation)
        return false;
    return true;
}

/* Returns the incident that a firing report with this key joins. That is the open incident, a
 * recently resolved one that reopens, or a new one. */
static struct incident *incident_for(struct global *g, struct dedup *d,
                                     const struct subject *subject, const struct report *report,
                                     struct out *out)
{
    struct incident *i = d->last;

    if (i != NULL && !i->facts.resolved)
        return i;
    if (i == NULL || !may_reopen_last(g, d, report))
        return begin_generation(g, d, subject, report, out);
    if (i->rule_name[0] == '\0') { /* The incident was recovered, and mirrors name no rule. */
        free(i->rule_name);
        i->rule_name = xstrndup(subject->rule.p, subject->rule.n);
        lifecycle_bind(g, i);
    }
    if (report == NULL || !suppressed_stays_aside(g, i, report))
        fire_again(g, i, report, out);
    return i;
}

void lifecycle_resolve(struct global *g, struct incident *i, const char *change, const char *cause,
                       struct str who, struct out *out)
{
    REQUIRE(node_violations(g), !i->facts.resolved);

    facts_set_resolved(&i->facts, true);
    i->standings.had_only_bystanders = false;
    i->resolved_wall_ms = node_now(g).wall_ms;
    i->resolved_mono_ms = node_now(g).mono_ms;
    node_modules(g)->lifecycle->open_n--;
    node_modules(g)->lifecycle->counts.resolved++;
    record_change(g, i, change, who, str_from(cause), out);
    pages_drop_waiting(g, i, "resolved", out);
}

/* ---- reports ---- */

void lifecycle_link_report(struct incident *i, struct report *report)
{
    assert(report->incident == NULL);
    report->incident = i;
    report->incident_id = i->id;
    TAILQ_INSERT_TAIL(&i->reports, report, incident_link);
    i->reports_n++;
    report->was_audible = report->holds_open && !report_suppressed(report);
    firing_index_set(i, report, report->holds_open);
}

void incident_remove_report(struct report *report)
{
    struct incident *i = report->incident;

    ack_coverage_leave(report);
    firing_index_set(i, report, false);
    TAILQ_REMOVE(&i->reports, report, incident_link);
    i->reports_n--;
    report->incident = NULL;
    report->carried_over = false;
}

/* Updates the report's coverage in an incident that has an ack. This can change the incident's
 * state, because an uncovered alert may resolve or fire again after it has been paged. */
static void review_coverage(struct global *g, struct report *report, struct out *out)
{
    struct incident *i = report->incident;
    bool was_acked = incident_acked(i);

    ack_coverage_update_report(g, i, report);
    if (was_acked != incident_acked(i) && !i->facts.resolved) {
        incident_log(i, out, was_acked ? "uncovered" : "covered");
        incident_changed(g, i);
    }
}

/* Adds `report` to the incident, and updates the title, the ack coverage and the affected sites.
 * `report` must not be in an incident. */
static void add_report(struct global *g, struct incident *i, struct report *report, struct out *out)
{
    struct str title = title_with(str_from(i->title), report, out_arena(out));

    if (!str_eq_c(title, i->title)) {
        free(i->title);
        i->title = xstrndup(title.p, title.n);
    }
    report->joined.epoch = report->s.epoch;
    report->joined.episode = report->s.episode;
    report->gaps = i->facts.shared.ends.gaps;
    /* The previous episode belongs to an earlier incident, unless this one was already paging. */
    if (i->facts.shared.at.step < 0 ||
        report->firing.episode.from_mono_ms - report->firing.previous.to_mono_ms >=
            node_config(g)->reopen_window_ms)
        report->firing.previous.from_mono_ms = report->firing.previous.to_mono_ms = LONG_AGO_MS;
    lifecycle_link_report(i, report);
    /* Which silences apply depends on the holder of the incident. */
    (void)global_silences_apply(g, report);
    report->was_audible = report->holds_open && !report_suppressed(report);
    if (report->holds_open) {
        standing_begin(g, report);
        inhibition_note_report(g, report);
    }
    urgency_add_alert(g, i, report);
    if (incident_has_ack(i))
        review_coverage(g, report, out);
    incident_affect_site(g, i, report_reporting_site(report), report_site(report), out);
}

void lifecycle_add_resolved(struct global *g, struct incident *i, struct report *report,
                            struct out *out)
{
    if (report->incident == i)
        return;
    if (report->incident != NULL)
        incident_remove_report(report);
    add_report(g, i, report, out);
    gaps_note_report(g, i, report);
    report_put(g, report, out);
}

/* Moves the reports that hold `old` open to its successor `i`. */
static void move_firing_reports(struct global *g, struct incident *i, struct incident *old,
                                struct out *out)
{
    struct report *report, *next;

    TAILQ_FOREACH_SAFE (report, &old->reports, incident_link, next) {
        if (!report->holds_open)
            continue;
        incident_remove_report(report);
        add_report(g, i, report, out);
        report->carried_over = report_resolved_elsewhere(report) != NULL;
        report_put(g, report, out);
    }
}

/* R8: the next generation belongs to the owner of the alerts, even if this one was reassigned. */
static struct subject subject_of_successor(const struct global *g, const struct incident *i)
{
    const struct team *owner = incident_expected_owner(g, i);

    return (struct subject){.key = str_from(i->dedup_key),
                            .team = owner != NULL ? owner : i->team,
                            .rule = str_from(i->rule_name),
                            .title = str_from(i->title)};
}

/* Replaces the incident with the next generation, because a late report shows that it was resolved
 * for longer than reopen_window. */
static void replace_with_next_generation(struct global *g, struct incident *old,
                                         const struct incident_gap *gap, struct out *out)
{
    struct subject subject = subject_of_successor(g, old);
    struct incident *i;

    if (generation_is_untouched(g, old))
        return; /* `old` can serve as the new incident. */
    lifecycle_resolve(
        g, old, "superseded",
        "the alerts had been resolved for longer than reopen_window when they fired again",
        STR_EMPTY, out);
    old->resolved_mono_ms = gap->to_mono_ms - gap->longest_ms;
    i = begin_generation(g, dedup_get(g, subject.key), &subject, NULL, out);
    gaps_close(i, gap->to_mono_ms);
    move_firing_reports(g, i, old, out);
    incident_changed(g, i);
}

/* A node without paging duty may have received only part of a backlog, but a resolved notification
 * confirms the gap. */
static bool may_record_gap(const struct global *g, const struct incident *i,
                           const struct report *report)
{
    VEC_EACH (&i->facts.paged, struct sent_page *, p) {
        if ((*p)->last_sent == NOTICE_RESOLVED && (*p)->reopened_n < (*p)->page_count)
            return true;
    }
    return node_config(g)->nodes_n <= 1 || report->stream->site->duty || ends_include(i, report) ||
           pager_role(g, i) == PAGER_SELF;
}

static void judge_gap(struct global *g, struct incident *i, const struct incident_gap *gap,
                      struct out *out)
{
    const struct report *report = gap->ended_by;
    bool is_long = gap->longest_ms >= node_config(g)->reopen_window_ms && !gap->is_partial;

    /* M3: a gap in doubt does not count. Neither does a gap of this node's sites alone. */
    if (incident_doubt_until_mono(g, i) > gap->to_mono_ms || unrelayed_firing_peer(g, i).n > 0) {
        gaps_close(i, gap->to_mono_ms);
    } else if (is_long) {
        gaps_close(i, gap->to_mono_ms);
        if (!incident_has_paged_or_acked(i, report) && !ends_include(i, report))
            replace_with_next_generation(g, i, gap, out);
    } else if (may_record_gap(g, i, report)) {
        gaps_close(i, gap->to_mono_ms);
        if (!ends_include(i, report))
            ends_record(g, i, gap, !gap->is_partial && gap_ends_firings(g, i, gap->longest_ms),
                        out);
        if (i->reopened_mono_ms < gap->to_mono_ms)
            i->reopened_mono_ms = node_now(g).mono_ms;
    } else {
        i->activity.has_unrecorded_end = !gap->is_partial &&
                                         gap_ends_firings(g, i, gap->longest_ms) &&
                                         !incident_has_paged_or_acked(i, report);
    }
}

void incident_review_gaps(struct global *g, struct incident *i, struct out *out)
{
    struct incident_gap gap = {.ended_by = NULL};

    gaps_note_standings(g, i);
    if (!i->facts.resolved) {
        ends_find_earlier(i);
        gap = gaps_find(g, i);
    }
    i->activity.has_unrecorded_end = false;
    if (gap.longest_ms > 0)
        judge_gap(g, i, &gap, out);
    if (ends_apply_to_acks(i))
        ack_coverage_review(g, i);
}

/* Returns whether a forced resolve has covered the report's last firing. A firing that had ended
 * with an earlier resolved notification is not covered (M3). */
static bool was_forced(const struct global *g, const struct report *report)
{
    const struct incident *i = report->incident;

    if (i == NULL || !i->facts.shared.forced || forced_alerts_spare(i, report))
        return false;
    return report->gaps >= i->facts.shared.ends.notified &&
           report_is_in_set(g, report,
                            &(struct firing_set){.rows = i->facts.shared.notified_known});
}

/* M1: a forced resolve lasts as long as the firing, except for a sender that posts once. */
static bool continues_forced_firing(const struct global *g, const struct report *report)
{
    struct incident *i = report->incident;
    struct incident_gap gap;

    if (!was_forced(g, report) || report_is_from_sender(report) ||
        episode_id_cmp(report->firing.first, report->firing.last) == 0)
        return false;
    if (report_is_bystander(report)) /* M9: the gaps of the other alerts do not concern it. */
        return !gap_ends_firings(
            g, i, report->firing.episode.from_mono_ms - report->firing.previous.to_mono_ms);
    gaps_note_report(g, i, report);
    gap = gaps_find(g, i);
    if (gap.longest_ms == 0)
        return true;
    /* M1: a firing outlasts a short gap. */
    if (!gap_ends_firings(g, i,
                          report_gap_ms(report, report->previous_ends_wall_ms, gap.longest_ms)))
        return true;
    /* A gap in doubt does not count. */
    return incident_doubt_until_mono(g, i) > gap.to_mono_ms;
}

/* Returns the incident that was resolved by force if its alert has returned at another edge. */
static struct incident *forced_at_peer(const struct global *g, const struct report *report)
{
    int64_t began_ms = report->firing.episode.from_mono_ms;

    if (report_is_from_sender(report))
        return NULL;
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        struct incident *i = p->incident;
        int64_t gap_ms =
            report_gap_ms(report, p->s.ends_wall_ms, began_ms - p->firing.episode.to_mono_ms);

        if (!was_forced(g, p) || p->s.firing)
            continue;
        if (!report_continues_peer(g, report, p))
            continue;
        /* M1: a firing outlasts a gap that is short or in doubt. */
        if (!gap_ends_firings(g, i, gap_ms) || report_doubt_until_mono(g, p) > began_ms)
            return i;
    }
    return NULL;
}

/* Returns the incident in which a user has resolved this firing, as any edge reported it, or
 * NULL. */
static struct incident *forced_original(const struct global *g, const struct dedup *d,
                                        const struct report *report)
{
    /* A sender may use the same start time again. */
    bool is_first_report =
        report->incident == NULL ||
        (report->joined.episode != report->s.episode && report->previous_ends_wall_ms != 0 &&
         report->previous_ends_wall_ms < report->s.starts_wall_ms);
    uint64_t newest = d->generation > d->mirror_generation ? d->generation : d->mirror_generation;
    struct incident *previous = incident_before(g, d->key, newest);
    struct incident *continued =
        continues_forced_firing(g, report) ? report->incident : forced_at_peer(g, report);

    /* M8: the node that has opened the next incident may have seen a gap that a backlog hides. */
    if (continued != NULL && generation_is_open_elsewhere(d, newest) &&
        !stream_cursors_has(&continued->facts.shared.notified_known, report->stream->uuid,
                            report->s.epoch, report->s.episode))
        return NULL;
    if (continued != NULL) {
        forced_alerts_add(continued, report);
        if (!report_is_bystander(report))
            gaps_close(continued, report->firing.episode.from_mono_ms);
        return continued;
    }
    if (forced_alerts_match_exactly(previous, report))
        return previous;
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same == report || !is_first_report)
            continue;
        /* R1: the last report of another edge may be stale if that edge is disconnected. */
        if (!report->s.is_copy && !stream_connected(same->stream) &&
            !stream_same_edge(same->stream, report->stream))
            continue;
        if (!same->holds_open || same->incident == NULL || !same->incident->facts.shared.forced)
            continue;
        if (!is_same_firing(same->s.starts_wall_ms, report->s.starts_wall_ms) ||
            forced_alerts_spare(same->incident, report))
            continue;
        /* M7: a peer may have received this report first, and opened an incident for it. */
        forced_alerts_add(same->incident, report);
        return same->incident;
    }
    return NULL;
}

void lifecycle_join(struct global *g, struct report *report, struct out *out)
{
    struct subject subject = subject_of(g, report, out_arena(out));
    struct dedup *d = generation_key_for(g, subject.key, report);
    struct incident *forced = forced_original(g, d, report),
                    *last = forced != NULL ? forced : d->last, *old, *i;
    bool over = last != NULL && last->facts.resolved;
    bool stays_resolved = forced != NULL || (over && d->mirror_generation <= last->generation &&
                                             forced_alerts_contain(last, report));

    i = stays_resolved ? last : incident_for(g, d, &subject, report, out);
    ANALYZER_ASSUME(i != NULL);
    i->facts.shared.owner.linked |= !str_eq_c(subject.key, i->dedup_key);
    /* Remove and re-add the report if it stays resolved by force, or if the incident has restarted
     * since the report joined, either under a reused generation number or without this alert. */
    if (report->incident == i &&
        (stays_resolved || !incident_has_reporting_site(i, report_reporting_site(report)) ||
         report->carried_over))
        incident_remove_report(report);
    old = report->incident;
    /* M1: a firing does not outlast its incident. */
    if (old != NULL && old != i && old->facts.resolved && !stays_resolved)
        episodes_begin_firing(report);
    if (old != i) {
        if (old != NULL) {
            incident_remove_report(report);
            incident_changed(g, old);
            incident_resolve_if_idle(g, old, "all alerts moved to another incident", out);
        }
        add_report(g, i, report, out);
    } else {
        inhibition_note_report(g, report);
    }
    episodes_follow_end(g, report, i->facts.shared.ends.notified);
    if (!over || i != last) /* Otherwise, this report has just ended the gap. */
        ends_apply_to_report(i, report);
    standing_follow_firing(g, report);
    if (over && i == last)
        suppressed_note_return(g, report);
    if (!incident_has_ack(i))
        report->joined = (struct episode_id){report->s.epoch, report->s.episode};
    incident_alerts_changed(g, i);
}

struct incident *incident_for_resolved_report(struct global *g, struct report *report,
                                              struct out *out)
{
    struct subject subject = subject_of(g, report, out_arena(out));
    struct dedup *d = generation_key_for(g, subject.key, report);
    struct incident *i = d->last;

    if (i == NULL ||
        (i->facts.resolved &&
         report->s.first_seen_wall_ms > i->resolved_wall_ms + node_config(g)->reopen_window_ms)) {
        i = next_incident(g, d, &subject, out);
        i->opened_wall_ms = clamp_i64(report->s.first_seen_wall_ms, 0, node_now(g).wall_ms);
    }
    lifecycle_add_resolved(g, i, report, out);
    incident_changed(g, i);
    incident_resolve_if_idle(g, i, "the alerts resolved before the site reconnected", out);
    return i;
}

static bool may_end_doubt(const struct report *report)
{
    if (report->s.firing || report_is_bystander(report))
        return false;
    return report->incident->activity.has_doubts && report->incident->facts.resolved &&
           !report->incident->facts.shared.forced;
}

/* Checks, after a report has changed, whether the incident is now resolved. */
static void review_end(struct global *g, struct report *report, enum report_change change,
                       struct out *out)
{
    archive_activate(g, report->incident);
    gaps_note_report(g, report->incident, report);
    if (!report->holds_open)
        report->gaps = report->incident->facts.shared.ends.gaps;
    /* The last replica has resolved the alert, so the resolve counts from now. */
    if (change == REPORT_REFRESHED && may_end_doubt(report))
        report->incident->resolved_mono_ms =
            max_i64(report->incident->resolved_mono_ms, report->firing.episode.to_mono_ms);
    if (change == REPORT_RESOLVED)
        forced_alerts_remove_resolved(report->incident, report);
    incident_resolve_if_idle(g, report->incident,
                             change == REPORT_RELEASED
                                 ? "no reachable edge reports the alerts as firing"
                                 : "all alerts are resolved",
                             out);
}

/* Handles a firing that began and ended during an outage, so that its edge reports only the end. It
 * pages no one, but it is part of the incident that other nodes have seen. */
static void note_missed_firing(struct global *g, struct report *report, struct out *out)
{
    struct dedup *d = generation_key_for(g, incident_key_of(g, report, out_arena(out)), report);
    struct incident *i = d->last;
    int64_t pause_ms =
        i != NULL ? report->firing.episode.from_mono_ms - incident_idle_since_mono(i) : 0;

    d->missed_fp = report->fp;
    recovery_schedule_missed(g, d);
    if (i == NULL || !i->facts.resolved || i->facts.shared.forced)
        return;
    /* It is unknown when the incident's last alert resolved, so the ends cannot be compared. */
    if (i->ended_site == NULL)
        return;
    /* The firing may belong to a later generation that another node has opened. */
    if (d->mirror_generation > i->generation)
        return;
    if (!row_end_is_conclusive(&report->s))
        return;
    /* The incident already lasts until the end of this firing. */
    if (report->s.ends_wall_ms <= i->ended_wall_ms)
        return;
    /* The firing began too late to have reopened the incident. */
    if (pause_ms >= node_config(g)->reopen_window_ms)
        return;

    if (pause_ms > 0 && !report->s.gap_in_doubt && !incident_has_paged_or_acked(i, report) &&
        may_record_gap(g, i, report))
        ends_record(g, i,
                    &(struct incident_gap){.ended_by = report,
                                           .to_mono_ms = report->firing.episode.from_mono_ms},
                    gap_ends_firings(g, i, pause_ms), out);
    gaps_add_episode(i, report->firing.episode);
    if (ends_include(i, report))
        gaps_close(i, report->firing.episode.to_mono_ms);
    i->ended_wall_ms = report->s.ends_wall_ms;
    i->resolved_mono_ms = max_i64(i->resolved_mono_ms, report->firing.episode.to_mono_ms);
    if (d->mirror_open)
        lifecycle_add_resolved(g, i, report, out);
    incident_changed(g, i);
}

void incident_on_past_episode(struct global *g, struct report *report,
                              const struct report_state *row, struct out *out UNUSED)
{
    struct time_span episode = episode_of_row(g, report, row);

    if (report->incident == NULL || report->incident->facts.resolved ||
        !report->firing.overtook_resolve)
        return;
    if (report_is_bystander(report))
        return;
    if (row->gap_in_doubt)
        episode.from_mono_ms -= row->gap_ms;
    gaps_add_episode(report->incident, episode);
    incident_alerts_changed(g, report->incident);
}

/* M5: a resolve in doubt counts once the doubt or the firing ends. An alert that returns under a
 * suppression keeps the time of its resolve, and so does one that a person has resolved. */
static void note_stop(const struct global *g, struct report *report)
{
    int64_t now_ms = node_now(g).mono_ms;

    if (report->incident != NULL && report->incident->facts.shared.forced && report->was_audible)
        report->stopped_mono_ms = report->incident->resolved_mono_ms;
    else if (report->holds_open && !report_suppressed(report))
        report->stopped_mono_ms = 0;
    else if (!report->holds_open && (report->was_audible || report->stopped_mono_ms > now_ms))
        report->stopped_mono_ms = max_i64(now_ms, report_doubt_until_mono(g, report));
    for (struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->stopped_mono_ms > now_ms)
            p->stopped_mono_ms = max_i64(now_ms, report_doubt_until_mono(g, p));
    }
}

static bool needs_incident(const struct report *report)
{
    if (!report->holds_open)
        return false;
    return report->incident == NULL ||
           (incident_holds_bystanders(report->incident) && !report_has_suppressed_standing(report));
}

void incident_on_report(struct global *g, struct report *report, enum report_change change,
                        struct out *out)
{
    bool has_stopped = report->held && !report->holds_open, has_new_standing;

    (void)global_silences_apply(g, report);
    if (change == REPORT_OPENED)
        report->suppression.spans_gap = false;
    has_new_standing = report->holds_open && standing_update(g, report);
    standing_follow_firing(g, report);
    if (report->incident != NULL && report->holds_open)
        urgency_add_alert(g, report->incident, report);
    note_stop(g, report);
    report->was_audible = report->holds_open && !report_suppressed(report);
    if (report->incident != NULL)
        firing_index_set(report->incident, report, report->holds_open);
    switch (change) {
    case REPORT_OPENED:
        lifecycle_join(g, report, out);
        break;
    case REPORT_HELD:
        if (report->incident == NULL ||
            (report->incident->facts.resolved && !report->incident->facts.shared.forced))
            lifecycle_join(g, report, out);
        break;
    case REPORT_UNSUPPRESSED:
    case REPORT_REFRESHED:
    case REPORT_SUPPRESSED:
        if (needs_incident(report))
            lifecycle_join(g, report, out);
        break;
    case REPORT_RESOLVED:
        if (has_stopped && report_is_bystander(report))
            break;
        if (report->incident == NULL ||
            (report->incident->facts.resolved && !was_forced(g, report)))
            note_missed_firing(g, report, out);
        break;
    case REPORT_RELEASED:
        break;
    }
    if (report->incident == NULL)
        return;
    if (incident_has_ack(report->incident))
        review_coverage(g, report, out);
    /* R18: a change of reports_for or of `hubs` gives a firing alert another site. */
    if (report->holds_open && (report->s.via_hub || report->incident->has_alert_sites) &&
        !report->incident->facts.resolved)
        incident_affect_site(g, report->incident, report_reporting_site(report),
                             report_site(report), out);
    if (report->holds_open) {
        group_wait_note_report(g, report->incident, report);
        named_note_report(g, report->incident, report);
    }
    incident_alerts_changed(g, report->incident);
    review_end(g, report, change, out);
    if (has_stopped)
        suppressed_resolve_after(g, report, out);
    gaps_note_standings(g, report->incident);
    if (has_new_standing) /* A global silence changes it without a row from the edge. */
        report_put(g, report, out);
    /* A restart would lose a gap that waits for a throttled review. */
    if (throttle_applies(report->incident) && report->incident->firing_sites.n == 1 &&
        incident_has_ack(report->incident))
        incident_review_gaps(g, report->incident, out);
    /* Remove a carried-over report once it resolves, so that a later firing counts as a new alert
     * that no existing ack covers. */
    if (change == REPORT_RESOLVED && report->carried_over)
        incident_remove_report(report);
}

void incident_resolve_if_idle(struct global *g, struct incident *i, const char *cause,
                              struct out *out)
{
    if (i->facts.resolved || (i->system != NULL && !i->system->resolved))
        return;
    /* This is always true for a system incident, which has no reports. */
    if (TAILQ_EMPTY(&i->holding))
        lifecycle_resolve(g, i, "resolved", cause, STR_EMPTY, out);
}

void incident_follow_generation(struct global *g, struct dedup *d, struct out *out)
{
    struct incident *old = d->last, *i;
    struct subject subject;

    if (!node_context(g)->started)
        return;
    if (old == NULL || old->facts.resolved)
        return;
    /* No other node has a later generation open. */
    if (!d->mirror_open || d->mirror_generation <= old->generation)
        return;

    node_modules(g)->lifecycle->counts.superseded++;
    lifecycle_resolve(g, old, "superseded", "a later occurrence of the incident is open", STR_EMPTY,
                      out);
    subject = subject_of_successor(g, old);
    i = open_incident(g, d, &subject, out);
    if (old->system != NULL) {
        i->system = system_alert_new(old->system->labels, old->system->summary);
        old->system->resolved = true;
    }
    /* Keep every site that people have already been notified of. */
    incident_copy_sites(i, old);
    gaps_close(i, node_now(g).mono_ms);
    move_firing_reports(g, i, old, out);
    incident_merge_mirrors(g, i, out);
    incident_changed(g, i);
}

void incident_follow_paged_firings(struct global *g, struct dedup *d, const struct incident *remote,
                                   struct out *out)
{
    struct incident *old = d->last, *i = NULL;
    struct report *report, *next;

    if (!node_context(g)->started || old == NULL || !old->facts.shared.forced ||
        !generation_is_open_elsewhere(d, remote->generation))
        return;
    TAILQ_FOREACH_SAFE (report, &old->holding, holding_link, next) {
        if (!named_lists_episode(remote, report))
            continue;
        forced_alerts_remove_resolved(old, report);
        incident_remove_report(report);
        episodes_begin_firing(report);
        if (i == NULL) {
            struct subject subject = subject_of(g, report, out_arena(out));

            i = open_incident(g, d, &subject, out);
        }
        add_report(g, i, report, out);
        report_put(g, report, out);
    }
    if (i == NULL)
        return;
    gaps_close(i, node_now(g).mono_ms);
    incident_merge_mirrors(g, i, out);
    incident_changed(g, old);
}

void incident_follow_key(struct global *g, struct dedup *d, struct str current_key, struct out *out)
{
    struct incident *own = dedup_get(g, current_key)->last;
    struct report *report, *next;

    /* The link redirects later alerts. There is nothing to do if both keys are the same. */
    if (!dedup_link(g, current_key, (struct str){d->key, DEDUP_KEY_N}))
        return;
    if (!node_context(g)->started)
        return;
    if (own == NULL || own->facts.resolved)
        return;
    /* Keep an incident that someone has been notified of or has acted on. */
    if (!generation_is_untouched(g, own))
        return;
    if (TAILQ_EMPTY(&own->holding) || !generation_continues(g, d, TAILQ_FIRST(&own->holding)))
        return;

    lifecycle_resolve(g, own, "superseded",
                      "the alerts are part of an incident from before a configuration change",
                      STR_EMPTY, out);
    TAILQ_FOREACH_SAFE (report, &own->holding, holding_link, next) {
        lifecycle_join(g, report, out);
        report_put(g, report, out);
    }
}

/* ---- system incidents ---- */

static bool same_severity(const struct system_alert *a, const struct system_alert *b)
{
    return str_eq(labels_get(a->labels, STR("severity")), labels_get(b->labels, STR("severity")));
}

struct incident *incident_update_system(struct global *g, struct str key_text,
                                        const struct system_alert *alert, struct str rule,
                                        struct str title, const char *resolve_cause,
                                        struct out *out)
{
    char hex[2 * SHA256_BYTES + 1];
    struct system_alert *now;
    struct subject subject;
    struct incident *i;
    struct dedup *d;

    sha256_hex(key_text.p, key_text.n, hex);
    d = dedup_get(g, (struct str){hex, DEDUP_KEY_N});
    i = d->last;
    now = i != NULL ? i->system : NULL;
    if (now != NULL && !now->resolved && alert->resolved) {
        now->resolved = true;
        incident_changed(g, i);
        incident_resolve_if_idle(g, i, resolve_cause, out);
        return i;
    }
    if (alert->resolved || (now != NULL && !now->resolved && same_severity(now, alert)))
        return i;
    subject = (struct subject){
        .team = system_alert_team(node_config(g), alert->labels), .rule = rule, .title = title};
    i = incident_for(g, d, &subject, NULL, out);
    system_alert_free(i->system);
    i->system = system_alert_new(alert->labels, alert->summary);
    incident_changed(g, i);
    return i;
}

void incident_set_system_summary(struct global *g, struct incident *i, struct str summary)
{
    struct system_alert *updated;

    if (i->facts.resolved || str_eq(i->system->summary, summary))
        return;
    updated = system_alert_new(i->system->labels, summary);
    system_alert_free(i->system);
    i->system = updated;
    incident_changed(g, i);
}
