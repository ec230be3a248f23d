#include "global/core/incidents/firings/ends.h"

#include "common/base/vec.h"
#include "common/core/escalation/stale_state.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/record/incident_table.h"

bool report_rules_out_gap(const struct report *report)
{
    return report->holds_open && !report_is_bystander(report) && !report->suppression.spans_gap;
}

/* A set with an episode that is still firing is newer than every gap, even if its node had not
 * learned of them. */
static bool has_firing_episode(const struct incident *i, const struct firing_set *s)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!report_rules_out_gap(report))
            continue;
        if (report_episode_is_in_set(report, s) && !report_is_contradicted(report) &&
            (report->stream->unreachable_pager[0] == '\0' || i->firing_sites.n == 1))
            return true;
    }
    return false;
}

static bool ends_show_start(const struct incident *i, const struct report *report)
{
    return i->facts.shared.reopenings.last_wall_ms > incident_end_wall_ms(i) &&
           is_same_firing(i->facts.shared.reopenings.last_wall_ms, report_start_wall_ms(report));
}

bool ends_include(const struct incident *i, const struct report *report)
{
    /* M9: the end of a suppression has ended the gap, so no row identifies it. */
    if (report->suppression.spans_gap)
        return report->incident == i && i->facts.shared.ends.gaps > report->gaps;
    /* Another node has reopened the incident for this episode, as another edge reported it. */
    if (i->facts.resolved && ends_show_start(i, report))
        return true;
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->holds_open && p->s.starts_wall_ms == report->s.starts_wall_ms &&
            p->firing.episode.from_mono_ms > report->firing.previous.to_mono_ms &&
            stream_cursors_has(&i->facts.shared.ends.rows, p->stream->uuid, p->s.epoch,
                               p->firing.last.episode))
            return true;
    }
    return stream_cursors_has(&i->facts.shared.ends.rows, report->stream->uuid, report->s.epoch,
                              report->firing.last.episode);
}

static bool has_named_alert(const struct incident *i, const struct report *report)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        if (firing_set_lists_alert(&message->firings, report_firing(report).alert))
            return true;
    }
    return false;
}

/* Returns whether any fact is about an episode that is firing, as any edge has reported it. */
static bool has_current_facts(const struct incident *i, const struct report *first)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        if (has_firing_episode(i, &message->firings))
            return true;
    }
    return incident_has_paged_or_acked(i, first) || ends_include(i, first) ||
           has_firing_episode(i, &(struct firing_set){.rows = i->facts.shared.notified_known});
}

void ends_find_earlier(struct incident *i)
{
    struct incident_activity *a = &i->activity;
    const struct report *report = TAILQ_FIRST(&i->reports);

    if (!a->may_lack_beginning || report == NULL ||
        (i->facts.shared.at.step < 0 && i->facts.shared.acks.n == 0))
        return;
    if (has_current_facts(i, report))
        a->may_lack_beginning = false;
    else if (a->mirror_ended_mono_ms != LONG_AGO_MS ||
             (a->alert_ended_mono_ms != LONG_AGO_MS && has_named_alert(i, report)))
        gaps_open_first(i, max_i64(a->mirror_ended_mono_ms, a->alert_ended_mono_ms));
}

bool ends_follow_resolve(const struct incident *i, const struct report *report)
{
    return !report->s.firing && i->facts.shared.ends.gaps > 0 &&
           report->firing.episode.to_mono_ms < i->refired_mono_ms;
}

static bool spans(const struct report *report, int64_t gap_end_mono_ms)
{
    return report->firing.previous.to_mono_ms < gap_end_mono_ms &&
           report->firing.episode.from_mono_ms >= gap_end_mono_ms;
}

static bool last_gap_ended_firings(const struct incident *i)
{
    return i->facts.shared.ends.gaps > 0 &&
           i->facts.shared.ends.notified == i->facts.shared.ends.gaps;
}

void ends_apply_to_report(const struct incident *i, struct report *report)
{
    if (last_gap_ended_firings(i) && spans(report, i->refired_mono_ms))
        episodes_begin_firing(report);
}

void ends_apply_to_reports(struct global *g, struct incident *i, struct out *out)
{
    struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        struct episode_id first = report->firing.first;

        ends_apply_to_report(i, report);
        if (episode_id_cmp(first, report->firing.first) != 0)
            report_put(g, report, out);
    }
    ack_coverage_review(g, i);
}

static void begin_firings(const struct global *g, struct incident *i, int64_t after_mono_ms,
                          struct out *out)
{
    struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (spans(report, after_mono_ms)) {
            episodes_begin_firing(report);
            report_put(g, report, out);
        }
        if (i->unnamed_since_mono_ms == 0)
            i->unnamed_since_mono_ms = new_alert_since_mono(g, report);
    }
}

void ends_record(struct global *g, struct incident *i, const struct incident_gap *gap,
                 bool notified, struct out *out)
{
    const struct report *report = gap->ended_by;
    bool is_known = report != NULL && ends_include(i, report);
    struct gap_fact fact = {.is_known = is_known,
                            .notified = notified,
                            .ended_wall_ms =
                                node_now(g).wall_ms - (node_now(g).mono_ms - gap->to_mono_ms)};

    if (is_known && (!notified || i->facts.shared.ends.notified == i->facts.shared.ends.gaps))
        return;
    i->refired_mono_ms = gap->to_mono_ms;
    i->flapping |= notified;
    if (notified)
        begin_firings(g, i, gap->to_mono_ms, out);
    if (report != NULL) {
        fact.stream = str_from(report->stream->uuid);
        fact.episode = (struct episode_id){report->s.epoch, report->firing.last.episode};
        if (report_start_wall_ms(report) > incident_end_wall_ms(i))
            fact.starts_wall_ms = report_start_wall_ms(report);
    }
    facts_add_gap(&i->facts, &fact);
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked && has_firing_episode(i, &a->firings))
            (void)facts_answer_follows(&i->facts, a, i->facts.shared.ends.gaps);
    }
    VEC_EACH (&i->facts.messages, const struct message_fact, message) {
        if (notified && has_firing_episode(i, &message->firings))
            facts_message_follows_gaps(&i->facts, message);
    }
    if (has_firing_episode(i, &(struct firing_set){.rows = i->facts.shared.notified_known}))
        facts_run_follows_gaps(&i->facts);
    incident_changed(g, i);
}

bool ends_apply_to_acks(struct incident *i)
{
    bool changed = false;

    i->flapping |= i->facts.shared.ends.notified > 0;
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        bool outlived = a->gaps < i->facts.shared.ends.gaps,
             lapsed = a->gaps < i->facts.shared.ends.notified;

        if (a->revoked)
            continue;
        /* I4: an answer for an episode that is still firing is newer than the gaps. A lost site can
         * confirm that episode long after the gap. */
        if (outlived && has_firing_episode(i, &a->firings))
            outlived = lapsed = false;
        if (a->outlived == outlived && a->lapsed == lapsed)
            continue;
        facts_age_answer(&i->facts, a, outlived, lapsed);
        changed = true;
    }
    return changed;
}

bool message_has_ended(const struct incident *i, const struct message_fact *m)
{
    return m->gaps < i->facts.shared.ends.notified && !has_firing_episode(i, &m->firings);
}

/* R6: with `ack_covers: incident`, an acknowledgement outlasts the incident's gaps. */
static bool gaps_can_end_acks(const struct incident *i)
{
    return i->rule == NULL || !i->rule->ack_covers_all;
}

bool acks_need_renewal(const struct incident *i)
{
    return !i->facts.resolved && answers_precede_gap(&i->facts.shared) && gaps_can_end_acks(i);
}

bool acks_have_lapsed(const struct incident *i)
{
    return acks_need_renewal(i) && answers_precede_end(&i->facts.shared);
}

bool acks_are_about_to_lapse(const struct incident *i)
{
    return i->activity.has_unrecorded_end && incident_has_ack(i) &&
           ack_list_snooze(&i->facts.shared.acks) == NULL && gaps_can_end_acks(i);
}
