#include "global/core/api/federation/orphaned_alerts.h"

#include "common/base/json/json_fields.h"
#include "common/core/escalation/stale_state.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/record/incident.h"

#define LIST_BYTES_MAX KIB(48) /* The list ends with the alert that exceeds this size. */

static bool is_absent_peer(const struct stream *other, const struct stream *s)
{
    return other->firing_n > 0 && !stream_connected(other) && stream_same_group(other, s);
}

static bool is_orphaned(const struct report *report, const struct stream *s)
{
    const struct report *same = report_find(s, report->fp);

    return report->holds_open && report->incident != NULL && (same == NULL || !same->s.firing);
}

/* Returns the age of a sender's resolve that the report's edge missed while it was away, or -1. */
static int64_t missed_resolve_age_ms(const struct global *g, const struct report *report)
{
    if (!report->s.firing || report->holds_open || !report_is_from_sender(report))
        return -1;
    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (!same->s.firing && same->s.ends_wall_ms > 0 &&
            same->s.ends_wall_ms == report->ended_elsewhere_wall_ms)
            return node_now(g).wall_ms - min_i64(same->s.ends_wall_ms, same->changed_wall_ms);
    }
    return -1;
}

void orphans_ask(const struct global *g, const struct stream *s, struct json_writer *w)
{
    const struct stream *other;
    size_t n = 0;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        const struct report *report =
            is_absent_peer(other, s) || (other == s && s->catch_up_until_mono_ms != 0)
                ? TAILQ_FIRST(&other->reports)
                : NULL;

        for (; report != NULL && n < ORPHANED_ALERTS_MAX && w->out->n < LIST_BYTES_MAX;
             report = TAILQ_NEXT(report, stream_link)) {
            int64_t ago_ms = other == s ? missed_resolve_age_ms(g, report) : -1;

            if (ago_ms < 0 && !is_orphaned(report, s))
                continue;
            if (n++ == 0)
                json_key_array(w, "orphaned");
            json_open_object(w);
            JSON_PUT(w, KV_HEX("fp", report->fp), KV("ended_ago_ms", ago_ms));
            labels_put_json(w, "labels", report->s.labels);
            json_close_object(w);
        }
    }
    if (n > 0)
        json_close_array(w);
}

static void apply_answer(struct global *g, struct report *report, int64_t silenced_ms,
                         int64_t resolved_ago_ms, struct out *out)
{
    struct now now = node_now(g);

    /* The edge's copies of global silences follow the labels, and not a reassignment. */
    if (report->incident->facts.shared.owner.run == 0)
        report->peer_silence_ends_mono_ms =
            now.mono_ms + clamp_i64(silenced_ms, 0, ORPHAN_SILENCE_MAX_MS);
    if (silenced_ms > 0)
        stream_revise(g, report->stream);
    /* While the other edge was connected, it may have accepted a trigger that changed no report. */
    if (resolved_ago_ms >= 0 && resolved_ago_ms < now.wall_ms - report->changed_wall_ms &&
        (report->stream->last_heard_mono_ms < 0 ||
         resolved_ago_ms < now.mono_ms - report->stream->last_heard_mono_ms))
        report_ended_elsewhere(g, report, now.wall_ms - resolved_ago_ms, out);
}

void orphans_read_answers(struct global *g, const struct stream *s,
                          const struct json_view *heartbeat, struct out *out)
{
    const struct json_view *list = NULL;

    if (JSON_GET(heartbeat, NULL, INTO_ARRAY("orphaned", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        const struct stream *other;
        struct str text = STR_EMPTY;
        int64_t for_ms = 0, ago_ms = -1;
        uint64_t fp;

        if (!json_view_is(it, JSON_OBJECT) ||
            JSON_GET(it, NULL, INTO("fp", &text), INTO("silenced_ms", &for_ms),
                     INTO("resolved_ago_ms", &ago_ms)) < 0 ||
            !str_to_hex_u64(text, &fp))
            continue;
        TAILQ_FOREACH (other, &s->site->streams, site_link) {
            struct report *report = is_absent_peer(other, s) ? report_find(other, fp) : NULL;

            if (report == NULL)
                continue;
            report->peer_silence_ends_mono_ms = 0;
            if (is_orphaned(report, s))
                apply_answer(g, report, for_ms, ago_ms, out);
        }
    }
}
