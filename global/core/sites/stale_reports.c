#include "global/core/sites/stale_reports.h"

#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/standby_record.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/sites/clock_skew.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

/* ---- whether a report holds its incident open ---- */

/* An edge has one state for each label set, so its replacement also speaks for earlier firings. */
static bool resolves(const struct global *g, const struct stream *from,
                     const struct member_state *row, const struct member *m)
{
    /* M1: the member's own edge has reported this resolve before the current episode. */
    if (row->ends_wall_ms == m->previous_ends_wall_ms)
        return false;
    return !row->firing && str_eq_c(row->reason, "explicit") &&
           (is_same_firing(row->starts_wall_ms, m->s.starts_wall_ms) ||
            member_start_wall_ms(m) != m->s.starts_wall_ms ||
            (stream_same_edge(from, m->stream) && row->starts_wall_ms > m->s.starts_wall_ms)) &&
           member_start_wall_ms(m) < row->ends_wall_ms &&
           row->ends_wall_ms <= node_now(g).wall_ms + RESOLVE_AHEAD_MAX_MS;
}

static bool is_overridden(const struct member *m)
{
    const struct stream *s = m->stream;
    bool missed_it = s->catch_up_until_mono_ms != 0 && m->end_learned_wall_ms < s->returned_wall_ms;

    missed_it |= s->reconnected_mono_ms != 0 && m->ended_elsewhere_wall_ms < s->restarted_wall_ms;
    return m->ended_elsewhere_wall_ms > 0 && (!stream_connected(s) || m->s.is_copy || missed_it);
}

/* Returns whether the alert of a silent stream has expired at a peer, or is unknown to the edge's
 * replacement although its sender has had the time to repeat it. Other senders than Prometheus
 * never repeat an alert. */
static bool has_expired(const struct member *m)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &m->stream->site->streams, site_link) {
        const struct member *same;

        /* A row that is still in transit may report the alert as firing again. */
        if (!stream_live(other) || !other->settled || !stream_is_fully_received(other) ||
            !stream_same_group(other, m->stream))
            continue;
        same = member_find(other, m->fp);
        if ((same == NULL || !same->s.firing) &&
            ((m->doubted && same != NULL) ||
             (stream_same_edge(other, m->stream) && (same != NULL || !member_is_from_sender(m)))))
            return true;
    }
    return false;
}

static bool holds_open(const struct global *g, const struct member *m, struct arena *a)
{
    const struct stream *s = m->stream;

    if (is_overridden(m))
        return false;
    if (!stream_live(s))
        return m->holds_open && !has_expired(m) &&
               !(s->site->silent && node_events(g)->resolved_elsewhere(g, m, a));
    if (m->holds_open || !stream_connected(s) || s->last_heard_mono_ms < 0)
        return m->holds_open;
    return (s->catch_up_until_mono_ms == 0 && s->reconnected_mono_ms == 0) ||
           (m->ended_elsewhere_wall_ms == 0 && member_resolved_elsewhere(m) == NULL);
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
static bool follows_peer(const struct member *m)
{
    return !stream_connected(m->stream) ||
           (m->stream->catch_up_until_mono_ms != 0 && m->edge_suppressed && m->s.suppressed.n == 0);
}

static const struct member *newest_report(const struct member *m)
{
    const struct member *newest = m, *peer = NULL;

    while (follows_peer(newest) && (peer = member_next_peer(m, peer)) != NULL) {
        if (peer->holds_open &&
            (stream_connected(peer->stream) ||
             (!stream_connected(m->stream) && peer->changed_order > newest->changed_order)))
            newest = peer;
    }
    return newest;
}

/* Returns until when the site suppresses the alert, which may be in the past. */
static int64_t suppressed_until_mono(const struct global *g, const struct member *of)
{
    const struct member *m = newest_report(of);
    int64_t until_ms = standby_clamp_time(m->s.suppressed_until_wall_ms);

    /* The silence ended during the outage, and the edge is about to report that. */
    if (!m->edge_suppressed && m->stream->catch_up_until_mono_ms != 0 && until_ms > 0 &&
        clocks_translate(m->stream, until_ms) <= node_now(g).wall_ms)
        return 0;
    if (m->s.suppressed.n == 0 || stream_connected(m->stream))
        return m->s.suppressed.n == 0 ? 0 : TIME_NEVER;
    if (m->silenced_by_copy) /* The global silence itself decides, because it may have changed. */
        return 0;
    until_ms = node_now(g).mono_ms + clocks_translate(m->stream, until_ms) - node_now(g).wall_ms;
    if (str_starts(m->s.suppressed, STR("inhibited:")))
        return max_i64(until_ms, reports_inhibit_until_mono(g, m->stream));
    /* An edge of an older release reports no end time. */
    return m->s.suppressed_until_wall_ms > 0 ? until_ms : TIME_NEVER;
}

/* ---- applying the decisions ---- */

static void review(struct global *g, struct member *m, struct out *out)
{
    int64_t until_ms = max_i64(suppressed_until_mono(g, m),
                               stream_connected(m->stream) ? 0 : m->peer_silence_ends_mono_ms);
    bool holds, was_suppressed = m->edge_suppressed;

    if (stream_connected(m->stream))
        m->peer_silence_ends_mono_ms = 0;

    /* None of those rows has ended the alert, so the other node has it in a different incident. */
    if (m->ended_by_seq > m->s.seq && stream_known(m->stream)->cursor >= m->ended_by_seq) {
        m->ended_by_seq = 0;
        m->ended_elsewhere_wall_ms = 0;
        report_find_resolve(g, m);
    }
    holds = holds_open(g, m, out_arena(out));
    m->edge_suppressed = until_ms > node_now(g).mono_ms;
    if (holds && m->edge_suppressed)
        stream_review_by(g, m->stream, until_ms);
    if (holds != m->holds_open) {
        m->holds_open = holds;
        stream_revise(g, m->stream);
        node_events(g)->on_member(g, m, holds ? MEMBER_HELD : MEMBER_RELEASED, out);
        member_put(g, m, out);
    } else if (holds && was_suppressed != m->edge_suppressed) {
        members_note_change(g);
        node_events(g)->on_member(g, m, was_suppressed ? MEMBER_UNSUPPRESSED : MEMBER_SUPPRESSED,
                                  out);
    }
}

/* A sender may use the same start time again, so a resolve that arrived first must also have
 * happened after the edge first saw this firing. For a sender that posts once, the edges choose a
 * new start time for each firing. */
static bool began_before(const struct member *m, int64_t starts_wall_ms, int64_t ends_wall_ms)
{
    return m->s.first_seen_wall_ms < ends_wall_ms ||
           (m->s.starts_wall_ms == starts_wall_ms && member_is_from_sender(m));
}

void report_find_resolve(const struct global *g, struct member *m)
{
    for (const struct member *peer = NULL; (peer = member_next_peer(m, peer)) != NULL;) {
        if (resolves(g, peer->stream, &peer->s, m) &&
            (peer->changed_order > m->changed_order ||
             began_before(m, peer->s.starts_wall_ms, peer->s.ends_wall_ms))) {
            m->ended_elsewhere_wall_ms = peer->s.ends_wall_ms;
            m->end_learned_wall_ms = peer->changed_wall_ms;
        } else if (!peer->s.firing &&
                   is_same_firing(peer->previous_starts_wall_ms, m->s.starts_wall_ms) &&
                   began_before(m, peer->previous_starts_wall_ms, peer->previous_ends_wall_ms) &&
                   m->ended_elsewhere_wall_ms == 0) {
            m->ended_elsewhere_wall_ms = peer->previous_ends_wall_ms;
            m->end_learned_wall_ms = peer->changed_wall_ms;
        }
    }
}

bool report_accept(const struct global *g, struct member *m, bool continues)
{
    if (!m->s.firing || !continues || member_start_wall_ms(m) > m->ended_elsewhere_wall_ms)
        m->ended_elsewhere_wall_ms = m->s.ended_elsewhere_wall_ms;
    if (m->s.firing)
        report_find_resolve(g, m);
    return m->s.firing && !is_overridden(m);
}

void report_ended_elsewhere(struct global *g, struct member *m, int64_t wall_ms, struct out *out)
{
    if (m->ended_elsewhere_wall_ms != 0)
        return;
    m->ended_elsewhere_wall_ms = wall_ms;
    m->end_learned_wall_ms = node_now(g).wall_ms;
    stream_probe(g, m->stream);
    review(g, m, out);
}

void reports_compare(struct global *g, const struct member *m, const struct member_state *row,
                     struct out *out)
{
    for (struct member *peer = NULL; (peer = member_next_peer(m, peer)) != NULL;) {
        if (peer->s.firing && resolves(g, m->stream, row, peer))
            report_ended_elsewhere(g, peer, row->ends_wall_ms, out);
        else if (peer->holds_open && stream_connected(peer->stream) && follows_peer(peer))
            review(g, peer, out);
        else if (peer->holds_open && m->edge_suppressed && !peer->edge_suppressed)
            stream_probe(g, peer->stream);
    }
}

void reports_review_stream(struct global *g, struct stream *s, struct out *out)
{
    struct member *m, *next;

    if (s->firing_n == 0)
        return;
    TAILQ_FOREACH_SAFE (m, &s->members, stream_link, next) {
        if (m->s.firing)
            review(g, m, out);
    }
}

void reports_note_uptime(struct global *g, struct stream *s, int64_t up_ms, struct out *out)
{
    if (!s->site->was_long_unheard || up_ms < 0 || up_ms >= MEMBER_CATCH_UP_MS)
        return;
    s->restarted_wall_ms = node_now(g).wall_ms - up_ms;
    s->reconnected_mono_ms = node_now(g).mono_ms;
    reports_review_stream(g, s, out);
}

void members_review_site(struct global *g, struct site *site, struct out *out)
{
    struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        int64_t now_ms = node_now(g).mono_ms;
        bool caught_up = s->catch_up_until_mono_ms != 0 && now_ms >= s->catch_up_until_mono_ms;
        bool expired =
            s->reconnected_mono_ms != 0 && now_ms - s->reconnected_mono_ms >= MEMBER_CATCH_UP_MS;

        if (caught_up)
            s->catch_up_until_mono_ms = 0;
        if (expired)
            s->reconnected_mono_ms = 0;
        if (caught_up || expired || !stream_connected(s))
            reports_review_stream(g, s, out);
    }
}
