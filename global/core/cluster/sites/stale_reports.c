#include "global/core/cluster/sites/stale_reports.h"

#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/standby_record.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"

/* ---- whether a report holds its incident open ---- */

static bool applies_to_firing(const struct stream *from, const struct report_state *row,
                              const struct report *report)
{
    if (is_same_firing(row->starts_wall_ms, report->s.starts_wall_ms))
        return true;
    /* A start time in the future does not identify a firing. */
    if (report_start_wall_ms(report) != report->s.starts_wall_ms)
        return true;
    /* An edge has one state for each label set, so its replacement also ends earlier firings. */
    return stream_same_edge(from, report->stream) && row->starts_wall_ms > report->s.starts_wall_ms;
}

/* R1: returns whether a row from another stream ends the firing of the report. */
static bool resolves(const struct global *g, const struct stream *from,
                     const struct report_state *row, const struct report *report)
{
    /* M1: the report's own edge has reported this resolve before the current episode. */
    if (row->ends_wall_ms == report->previous_ends_wall_ms)
        return false;
    if (row->firing || !row_end_is_conclusive(row))
        return false;
    if (!applies_to_firing(from, row, report))
        return false;
    /* The end must follow the start, and must not be far in the future. */
    return report_start_wall_ms(report) < row->ends_wall_ms &&
           row->ends_wall_ms <= node_now(g).wall_ms + RESOLVE_AHEAD_MAX_MS;
}

static bool is_overridden(const struct report *report)
{
    const struct stream *s = report->stream;
    bool missed_it =
        s->catch_up_until_mono_ms != 0 && report->end_learned_wall_ms < s->returned_wall_ms;

    missed_it |=
        s->reconnected_mono_ms != 0 && report->ended_elsewhere_wall_ms < s->restarted_wall_ms;
    return report->ended_elsewhere_wall_ms > 0 &&
           (!stream_connected(s) || report->s.is_copy || missed_it);
}

static bool shows_expiry(const struct stream *other, const struct report *report)
{
    const struct report *same = report_find(other, report->fp);

    /* A sender that posts once never repeats its alert to the edge's replacement. */
    if (same == NULL)
        return stream_same_edge(other, report->stream) && !report_is_from_sender(report);
    if (same->s.firing)
        return false;
    /* R1: the resolve must be newer than the report, as any state of a replacement is. */
    return report->doubted || stream_same_edge(other, report->stream);
}

/* Returns whether the alert of a silent stream has expired at a peer, or is unknown to the edge's
 * replacement although its sender has had the time to repeat it. */
static bool has_expired(const struct report *report)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &report->stream->site->streams, site_link) {
        /* A row that is still in transit may report the alert as firing again. */
        if (!stream_live(other) || !other->settled || !stream_is_fully_received(other) ||
            !stream_same_group(other, report->stream))
            continue;
        if (shows_expiry(other, report))
            return true;
    }
    return false;
}

static bool holds_open(const struct global *g, const struct report *report, struct arena *a)
{
    const struct stream *s = report->stream;

    if (is_overridden(report))
        return false;
    if (!stream_live(s))
        return report->holds_open && !has_expired(report) &&
               !(s->site->silent && node_events(g)->resolved_elsewhere(g, report, a));
    if (report->holds_open || !stream_connected(s) || s->last_heard_mono_ms < 0)
        return report->holds_open;
    return (s->catch_up_until_mono_ms == 0 && s->reconnected_mono_ms == 0) ||
           (report->ended_elsewhere_wall_ms == 0 && report_resolved_elsewhere(report) == NULL);
}

/* ---- whether a report is suppressed ---- */

int64_t reports_inhibit_until_mono(const struct global *g, const struct stream *s)
{
    return stream_connected(s) ? TIME_NEVER
                               : max_i64(s->last_heard_mono_ms, node_context(g)->started_mono_ms) +
                                     UNCONFIRMED_INHIBITION_MS;
}

/* An edge that has just returned keeps following its peer, because it needs time to receive the
 * silences that it has missed. */
static bool follows_peer(const struct report *report)
{
    return !stream_connected(report->stream) ||
           (report->stream->catch_up_until_mono_ms != 0 && report->edge_suppressed &&
            report->s.suppressed.n == 0);
}

static const struct report *newest_report(const struct report *report)
{
    const struct report *newest = report, *peer = NULL;

    while (follows_peer(newest) && (peer = report_next_peer(report, peer)) != NULL) {
        if (peer->holds_open &&
            (stream_connected(peer->stream) ||
             (!stream_connected(report->stream) && peer->changed_order > newest->changed_order)))
            newest = peer;
    }
    return newest;
}

/* Returns until when the site suppresses the alert, which may be in the past. */
static int64_t suppressed_until_mono(const struct global *g, const struct report *of)
{
    const struct report *report = newest_report(of);
    int64_t until_ms = standby_clamp_time(report->s.suppressed_until_wall_ms);

    /* The silence ended during the outage, and the edge is about to report that. */
    if (!report->edge_suppressed && report->stream->catch_up_until_mono_ms != 0 && until_ms > 0 &&
        clocks_translate(report->stream, until_ms) <= node_now(g).wall_ms)
        return 0;
    if (report->s.suppressed.n == 0 || stream_connected(report->stream))
        return report->s.suppressed.n == 0 ? 0 : TIME_NEVER;
    /* The global silence itself decides, because it may have changed. */
    if (report->silenced_by_copy)
        return 0;
    until_ms =
        node_now(g).mono_ms + clocks_translate(report->stream, until_ms) - node_now(g).wall_ms;
    if (str_starts(report->s.suppressed, STR("inhibited:")))
        return max_i64(until_ms, reports_inhibit_until_mono(g, report->stream));
    /* The end time is optional. */
    return report->s.suppressed_until_wall_ms > 0 ? until_ms : TIME_NEVER;
}

/* ---- applying the decisions ---- */

static void review(struct global *g, struct report *report, struct out *out)
{
    int64_t until_ms =
        max_i64(suppressed_until_mono(g, report),
                stream_connected(report->stream) ? 0 : report->peer_silence_ends_mono_ms);
    bool holds, was_suppressed = report->edge_suppressed, followed_copy = report->follows_copy;

    if (stream_connected(report->stream))
        report->peer_silence_ends_mono_ms = 0;

    /* None of those rows has ended the alert, so the other node has it in a different incident. */
    if (report->ended_by_seq > report->s.seq &&
        stream_known(report->stream)->cursor >= report->ended_by_seq) {
        report->ended_by_seq = 0;
        report->ended_elsewhere_wall_ms = 0;
        report_find_resolve(g, report);
    }
    holds = holds_open(g, report, out_arena(out));
    report->edge_suppressed = until_ms > node_now(g).mono_ms;
    report->follows_copy = report_cites_copy(newest_report(report));
    if (holds && report->edge_suppressed)
        stream_review_by(g, report->stream, until_ms);
    if (holds != report->holds_open) {
        report->holds_open = holds;
        stream_revise(g, report->stream);
        node_events(g)->on_report(g, report, holds ? REPORT_HELD : REPORT_RELEASED, out);
        report_put(g, report, out);
    } else if (holds && was_suppressed != report->edge_suppressed) {
        reports_note_change(g);
        node_events(g)->on_report(g, report,
                                  was_suppressed ? REPORT_UNSUPPRESSED : REPORT_SUPPRESSED, out);
    } else if (holds && was_suppressed && followed_copy != report->follows_copy) {
        reports_note_change(g);
        node_events(g)->on_report(g, report,
                                  followed_copy ? REPORT_SUPPRESSED : REPORT_UNSUPPRESSED, out);
    }
}

/* A sender may use the same start time again, so a resolve that arrived first must also have
 * happened after the edge first saw this firing. For a sender that posts once, the edges choose a
 * new start time for each firing. */
static bool began_before(const struct report *report, int64_t starts_wall_ms, int64_t ends_wall_ms)
{
    return report->s.first_seen_wall_ms < ends_wall_ms ||
           (report->s.starts_wall_ms == starts_wall_ms && report_is_from_sender(report));
}

void report_find_resolve(const struct global *g, struct report *report)
{
    for (const struct report *peer = NULL; (peer = report_next_peer(report, peer)) != NULL;) {
        if (resolves(g, peer->stream, &peer->s, report) &&
            (peer->changed_order > report->changed_order ||
             began_before(report, peer->s.starts_wall_ms, peer->s.ends_wall_ms))) {
            report->ended_elsewhere_wall_ms = peer->s.ends_wall_ms;
            report->end_learned_wall_ms = peer->changed_wall_ms;
        } else if (!peer->s.firing &&
                   is_same_firing(peer->previous_starts_wall_ms, report->s.starts_wall_ms) &&
                   began_before(report, peer->previous_starts_wall_ms,
                                peer->previous_ends_wall_ms) &&
                   report->ended_elsewhere_wall_ms == 0) {
            report->ended_elsewhere_wall_ms = peer->previous_ends_wall_ms;
            report->end_learned_wall_ms = peer->changed_wall_ms;
        }
    }
}

bool report_accept(const struct global *g, struct report *report, bool continues)
{
    if (!report->s.firing || !continues ||
        report_start_wall_ms(report) > report->ended_elsewhere_wall_ms)
        report->ended_elsewhere_wall_ms = report->s.ended_elsewhere_wall_ms;
    if (report->s.firing)
        report_find_resolve(g, report);
    return report->s.firing && !is_overridden(report);
}

void report_ended_elsewhere(struct global *g, struct report *report, int64_t wall_ms,
                            struct out *out)
{
    if (report->ended_elsewhere_wall_ms != 0)
        return;
    report->ended_elsewhere_wall_ms = wall_ms;
    report->end_learned_wall_ms = node_now(g).wall_ms;
    stream_probe(g, report->stream);
    review(g, report, out);
}

void reports_compare(struct global *g, const struct report *report, const struct report_state *row,
                     struct out *out)
{
    for (struct report *peer = NULL; (peer = report_next_peer(report, peer)) != NULL;) {
        if (peer->s.firing && resolves(g, report->stream, row, peer))
            report_ended_elsewhere(g, peer, row->ends_wall_ms, out);
        else if (peer->holds_open && stream_connected(peer->stream) && follows_peer(peer))
            review(g, peer, out);
        else if (peer->holds_open && report->edge_suppressed && !peer->edge_suppressed)
            stream_probe(g, peer->stream);
    }
}

void reports_review_stream(struct global *g, struct stream *s, struct out *out)
{
    struct report *report, *next;

    if (s->firing_n == 0)
        return;
    TAILQ_FOREACH_SAFE (report, &s->reports, stream_link, next) {
        if (report->s.firing)
            review(g, report, out);
    }
}

void reports_note_uptime(struct global *g, struct stream *s, int64_t up_ms, struct out *out)
{
    if (!s->site->was_long_unheard || up_ms < 0 || up_ms >= REPORT_CATCH_UP_MS)
        return;
    s->restarted_wall_ms = node_now(g).wall_ms - up_ms;
    s->reconnected_mono_ms = node_now(g).mono_ms;
    reports_review_stream(g, s, out);
}

void reports_review_site(struct global *g, struct site *site, struct out *out)
{
    struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        int64_t now_ms = node_now(g).mono_ms;
        bool caught_up = s->catch_up_until_mono_ms != 0 && now_ms >= s->catch_up_until_mono_ms;
        bool expired =
            s->reconnected_mono_ms != 0 && now_ms - s->reconnected_mono_ms >= REPORT_CATCH_UP_MS;

        if (caught_up)
            s->catch_up_until_mono_ms = 0;
        if (expired)
            s->reconnected_mono_ms = 0;
        if (caught_up || expired || !stream_connected(s))
            reports_review_stream(g, s, out);
    }
}
