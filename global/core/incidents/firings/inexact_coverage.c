#include "global/core/incidents/firings/inexact_coverage.h"

#include "common/base/vec.h"
#include "global/core/cluster/sites/reported_alerts.h"

static bool is_listed_by_ack(const struct incident *i, uint64_t alert)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked && ack_lists_alert(a, alert))
            return true;
    }
    return false;
}

/* Returns whether `a` covers the report's firing, and no acknowledgement lists its alert yet. */
static bool needs_listing(const struct global *g, const struct incident *i, const struct ack *a,
                          const struct report *report)
{
    uint64_t alert;

    /* M1: the firing ended when the resolved notification was due. */
    if (!report->holds_open && report->gaps < i->facts.shared.ends.notified)
        return false;
    if (!report_is_in_set(g, report, &a->firings))
        return false;
    alert = report_firing(report).alert;
    return !ack_lists_alert(a, alert) && !is_listed_by_ack(i, alert);
}

void ack_add_rows_and_hashes(const struct global *g, const struct incident *i, struct ack *a)
{
    const struct report *report;
    size_t listed = 0;

    VEC_EACH (&i->facts.shared.acks, const struct ack, other)
        listed += other->revoked ? 0 : other->alerts.n;
    VEC_EACH (&a->firings.listed, const struct listed_episode, e)
        stream_cursors_add_row(&a->firings.rows, str_from(e->stream), e->id.epoch, e->id.episode);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        /* An edge compares times if the ack does not list its stream at all. */
        stream_cursors_add(&a->firings.rows, str_from(report->stream->uuid),
                           &(struct stream_position){.epoch = report->firing.first.epoch});
        if (listed < ACK_ALERTS_MAX && needs_listing(g, i, a, report)) {
            *VEC_PUSH(&a->alerts) = report_firing(report).alert;
            listed++;
        }
    }
}

/* The fingerprint 0 stands for all alerts that a site had at the time. */
bool ack_covers_by_hash(const struct global *g, const struct ack *a, const struct report *report)
{
    int64_t at_ms = past_wall_to_mono(g, a->at_wall_ms);

    if (a->lists_episodes)
        return false;
    if (ack_lists_alert(a, report_firing(report).alert))
        return report->firing.earlier_ended_mono_ms == LONG_AGO_MS ||
               report->firing.began_mono_ms <= at_ms;
    return report->firing.began_mono_ms <= at_ms &&
           ack_lists_alert(a, firing_alert_id(str_from(report->stream->site->name), 0));
}

void firings_begun_by(const struct global *g, const struct incident *i, int64_t sent_wall_ms,
                      int64_t rounded_up_ms, struct firing_set *ret)
{
    int64_t until_ms = past_wall_to_mono(g, sent_wall_ms - rounded_up_ms);
    const struct report *report;

    if (i->standings.has_left_out)
        ret->omits_wall_ms = sent_wall_ms - rounded_up_ms;
    if (i->facts.shared.step_wall_ms <= sent_wall_ms)
        stream_cursors_add_all(&ret->rows, &i->facts.shared.notified_known);
    TAILQ_FOREACH (report, &i->reports, incident_link) {
        struct firing f = report_firing(report);

        if (report->firing.began_mono_ms > until_ms || !firing_set_rows_apply(ret, &f))
            continue;
        stream_cursors_add_row(&ret->rows, str_from(f.stream), f.first.epoch, f.first.episode);
        if (report->firing.episode.from_mono_ms <= until_ms)
            (void)firing_set_add(ret, &f);
    }
}
