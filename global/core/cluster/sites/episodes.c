#include "global/core/cluster/sites/episodes.h"

#include "common/base/json/json_fields.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/standby_id.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"

static const struct time_span no_span = {LONG_AGO_MS, LONG_AGO_MS};

int64_t past_wall_to_mono(const struct global *g, int64_t wall_ms)
{
    return node_now(g).mono_ms - max_i64(0, node_now(g).wall_ms - standby_clamp_time(wall_ms));
}

struct report *report_next_peer(const struct report *report, const struct report *after)
{
    struct report *same = report_next_of_alert(report, after);

    while (same != NULL && (same == report || !stream_same_group(same->stream, report->stream)))
        same = report_next_of_alert(report, same);
    return same;
}

/* ---- the times of an episode ---- */

/* The edge's age of an event counts. The event's wall time replaces it only within an outage, in
 * three cases: the update has no age, the row has waited while this node was paused, or
 * the edge itself learned of the event late. */
static int64_t event_mono(const struct global *g, const struct report *report, int64_t age_ms,
                          int64_t wall_ms)
{
    int64_t measured_ms = node_now(g).mono_ms - max_i64(age_ms, 0);
    int64_t estimate_ms =
        max_i64(past_wall_to_mono(g, wall_ms), site_backlog_since(g, report->stream->site));
    bool is_late = report->stream->catch_up_until_mono_ms != 0 &&
                   estimate_ms < measured_ms - RESOLVE_AHEAD_MAX_MS;

    if (wall_ms > 0 &&
        (age_ms < 0 || node_now(g).mono_ms < node_context(g)->caught_up_mono_ms || is_late))
        return min_i64(estimate_ms, measured_ms);
    return measured_ms;
}

/* Without an age, a start from before the outage comes from a wrong clock. */
static int64_t began_mono(const struct global *g, const struct report *report,
                          const struct report_state *row)
{
    bool in_outage = past_wall_to_mono(g, row->first_seen_wall_ms) >=
                     site_backlog_since(g, report->stream->site);

    return event_mono(g, report, row->age_ms, in_outage ? row->first_seen_wall_ms : 0);
}

/* Only such a resolve applies to the other edges of the group (R1). A timeout may only mean that
 * the sender cannot reach this edge, and after a resolve in doubt, another replica may still report
 * the alert. Neither shows that a peer's report is outdated. */
static bool has_certain_end(const struct report *report)
{
    return !report->s.firing && !report->s.in_doubt && row_end_is_conclusive(&report->s);
}

/* Returns when a peer saw the episode resolve, which this edge may have missed, or TIME_NEVER. */
static int64_t end_at_peer(const struct report *report, int64_t starts_wall_ms,
                           int64_t began_mono_ms)
{
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (has_certain_end(p) && is_same_firing(p->s.starts_wall_ms, starts_wall_ms) &&
            p->firing.episode.to_mono_ms >= began_mono_ms)
            return p->firing.episode.to_mono_ms;
        if (is_same_firing(p->previous_starts_wall_ms, starts_wall_ms) &&
            !is_same_firing(p->s.starts_wall_ms, starts_wall_ms) &&
            p->firing.previous.to_mono_ms >= began_mono_ms)
            return p->firing.previous.to_mono_ms;
    }
    return TIME_NEVER;
}

struct time_span episode_of_row(const struct global *g, const struct report *report,
                                const struct report_state *row)
{
    int64_t from_ms = event_mono(g, report, row->age_ms, row->first_seen_wall_ms);
    int64_t to_ms = min_i64(event_mono(g, report, row->resolved_age_ms, row->ends_wall_ms),
                            end_at_peer(report, row->starts_wall_ms, from_ms));

    /* A late resolve does not extend an episode that has already ended elsewhere (R1). An edge that
     * was away learns of the end late. Using its time would shorten or hide the gap, so the next
     * firing could inherit an acknowledgement. */
    if (report->s.firing && !report->holds_open && report->ended_elsewhere_wall_ms > 0 &&
        row->episode == report->s.episode)
        to_ms = min_i64(to_ms, report_ended_episode(g, report).to_mono_ms);
    /* The edge has received only the resolve, which senders repeat long after the end. */
    if (row->age_ms >= 0 && row->transitions == 1 && row->ends_wall_ms > 0)
        to_ms = min_i64(to_ms, past_wall_to_mono(g, row->ends_wall_ms));
    return (struct time_span){min_i64(from_ms, to_ms), to_ms};
}

struct time_span report_ended_episode(const struct global *g, const struct report *report)
{
    struct time_span ret = report->firing.episode;

    /* The edges receive one episode at different times, and the earliest report counts. Otherwise,
     * the difference between the arrival times could look like a gap and end an acknowledgement. */
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (p->holds_open && p->s.starts_wall_ms == report->s.starts_wall_ms &&
            p->firing.episode.from_mono_ms > report->firing.previous.to_mono_ms)
            ret.from_mono_ms = min_i64(ret.from_mono_ms, p->firing.episode.from_mono_ms);
    }
    if (!report->s.firing)
        return ret;
    ret.to_mono_ms =
        end_at_peer(report, report->s.starts_wall_ms, report->firing.episode.from_mono_ms);
    if (ret.to_mono_ms == TIME_NEVER)
        ret.to_mono_ms = report->ended_elsewhere_wall_ms > 0
                             ? past_wall_to_mono(g, report->ended_elsewhere_wall_ms)
                             : node_now(g).mono_ms;
    ret.from_mono_ms = min_i64(ret.from_mono_ms, ret.to_mono_ms);
    return ret;
}

int64_t report_gap_ms(const struct report *report, int64_t ends_wall_ms, int64_t measured_ms)
{
    int64_t starts_ms = standby_clamp_time(report->s.starts_wall_ms);
    int64_t ends_ms = standby_clamp_time(ends_wall_ms);

    return is_same_firing(starts_ms - measured_ms, ends_ms) ? starts_ms - ends_ms : measured_ms;
}

int64_t report_backlog_ms(const struct report *report)
{
    return report->opened_mono_ms != 0
               ? max_i64(0, report->opened_mono_ms - report->firing.episode.from_mono_ms)
               : 0;
}

int64_t report_doubt_until_mono(const struct global *g, const struct report *report)
{
    if (report->s.firing || !report->s.in_doubt)
        return LONG_AGO_MS;
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (has_certain_end(p) && p->s.transitions > 1 &&
            p->firing.episode.to_mono_ms >= report->firing.episode.from_mono_ms)
            return LONG_AGO_MS;
    }
    return report->firing.episode.to_mono_ms + node_config(g)->reopen_window_ms;
}

/* ---- joining episodes into firings ---- */

static void begin_firing(struct report_firing *f, int64_t starts_wall_ms, int64_t earlier_wall_ms)
{
    f->first = f->last;
    f->needs_standing = true;
    f->first_starts_wall_ms = starts_wall_ms;
    f->began_mono_ms = f->episode.from_mono_ms;
    f->earlier_starts_wall_ms = earlier_wall_ms;
    f->uncovered_mono_ms = f->unnamed_mono_ms = 0;
    f->earlier_ended_mono_ms = f->previous.to_mono_ms;
}

void episodes_begin_firing(struct report *report)
{
    if (episode_id_cmp(report->firing.first, report->firing.last) != 0)
        begin_firing(&report->firing, report->s.starts_wall_ms,
                     report->firing.first_starts_wall_ms);
}

/* Each edge has its own report, and the alert may return at another edge than the one that saw it
 * resolve. The report therefore adopts the ends that its peers have seen. Without them,
 * report_continues_peer would join it to the ended firing, and the old answer would cover it. */
void episodes_follow_end(const struct global *g, struct report *report, unsigned gap)
{
    struct report_firing *f = &report->firing;

    if (report->gaps < gap && !f->overtook_resolve)
        episodes_begin_firing(report);
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        int64_t ended_ms = p->holds_open ? TIME_NEVER : report_ended_episode(g, p).to_mono_ms;

        if (p->incident == report->incident && p->gaps < gap && ended_ms <= f->began_mono_ms)
            f->earlier_ended_mono_ms = max_i64(f->earlier_ended_mono_ms, ended_ms);
    }
}

/* Returns whether the edge counts the report's episode and the row's episode as one firing. */
static bool row_continues_firing(const struct report *report, const struct report_state *row)
{
    return row->epoch == report->s.epoch && row->first_episode != 0 &&
           row->first_episode <= report->s.episode;
}

/* Returns whether this node has received every row between the report and the row's episode. */
static bool has_earlier_rows(const struct report *report, const struct report_state *row)
{
    return !row->is_relayed && stream_known(report->stream)->cursor >= row->episode &&
           report->s.epoch == row->epoch;
}

/* Returns the episode before the one that the row begins at `began_mono_ms`. */
static struct time_span previous_episode(const struct global *g, const struct report *report,
                                         const struct report_state *row, bool known,
                                         int64_t began_mono_ms)
{
    bool has_ended = known && (!report->s.firing || report->ended_elsewhere_wall_ms > 0);
    struct time_span ret = has_ended ? report_ended_episode(g, report) : no_span;

    /* This stale report was released only after the next episode began, so its end merely shows
     * when this node stopped trusting it. Counting the alert as firing until then would hide the
     * gap, and the new firing would inherit an acknowledgement. */
    if (report->s.firing && row->age_ms >= 0 && row->episode != report->s.episode &&
        ret.to_mono_ms > began_mono_ms)
        ret = no_span;
    /* The edge has not measured the gap. */
    if (row->gap_ms < 0)
        return ret;
    /* The relay skips the episodes in between, but the edge has seen no gap that ends a firing. */
    if (row->is_relayed && known && row_continues_firing(report, row))
        return (struct time_span){
            min_i64(report->firing.episode.from_mono_ms, began_mono_ms - row->gap_ms),
            began_mono_ms - row->gap_ms};
    if (has_ended && !report->s.firing && has_earlier_rows(report, row))
        return ret;
    /* The backlog may have further episodes, whose gaps are judged when they arrive. */
    return (struct time_span){began_mono_ms - row->gap_ms, began_mono_ms - row->gap_ms};
}

/* Returns whether the gap that the row ends at `began_ms` was still in doubt at that time (M1).
 * Only the edge sees the individual replicas, but this node also has the resolves of the other
 * edges. The gap is certain if either knows it to be, because a wrong doubt would keep an old
 * acknowledgement and miss a page. */
static bool gap_is_in_doubt(const struct global *g, const struct report *report,
                            const struct report_state *row, bool known, int64_t began_ms)
{
    bool has_resolve_in_doubt = known && !report->s.firing && report->s.in_doubt;

    if (!has_resolve_in_doubt)
        return row->gap_in_doubt;
    /* The doubt has timed out, or another edge has confirmed the resolve. */
    if (report_doubt_until_mono(g, report) <= began_ms)
        return false;
    /* An edge that has measured the gap must agree. */
    return row->gap_ms < 0 || row->gap_in_doubt;
}

static void begin_episode(const struct global *g, struct report *report,
                          const struct report_state *row, bool known, struct episode_id id)
{
    struct report_firing *f = &report->firing;
    const struct episode_id first = {row->epoch, row->first_episode}, last_known = f->last;
    int64_t began_ms = id.episode == row->episode ? began_mono(g, report, row)
                                                  : past_wall_to_mono(g, row->starts_wall_ms);
    bool follows_doubt = gap_is_in_doubt(g, report, row, known, began_ms);
    bool continues;

    f->previous = previous_episode(g, report, row, known, began_ms);
    f->overtook_resolve =
        known && report->s.firing && id.episode == row->episode && row->epoch == report->s.epoch;
    f->episode = (struct time_span){began_ms, began_ms};
    f->last = id;
    continues =
        !row->new_firing && (began_ms - f->previous.to_mono_ms < node_config(g)->reopen_window_ms ||
                             (row->age_ms < 0 && f->overtook_resolve));
    if (!continues || !known) {
        begin_firing(f, row->starts_wall_ms, known ? report->s.starts_wall_ms : 0);
        f->earlier_ended_mono_ms = continues ? LONG_AGO_MS : f->previous.to_mono_ms;
    }
    /* The firing began in rows that this node has not received. */
    if (continues && first.episode != 0 && (!known || episode_id_cmp(first, last_known) > 0)) {
        f->first = first;
        f->first_starts_wall_ms = row->starts_wall_ms;
        f->began_mono_ms = f->previous.from_mono_ms;
        f->earlier_ended_mono_ms = known ? f->began_mono_ms : LONG_AGO_MS;
    }
    /* The problem may never have stopped, for example if one replica missed a scrape. The gap
     * therefore counts as part of the previous episode, so that it neither ends an acknowledgement
     * (R6) nor restarts the time after which a lasting alert skips the spacing (M2). */
    if (continues && follows_doubt) {
        f->previous.to_mono_ms = began_ms;
        return;
    }
    f->steady = id;
    f->steady_mono_ms = began_ms;
}

static bool row_begins_episode(const struct report *report, const struct report_state *row,
                               bool opens)
{
    const struct episode_id id = {row->epoch, row->episode};

    /* An edge renumbers its episodes in a new epoch, so only the start time shows a new one. */
    if (report->s.firing && row->epoch != report->s.epoch)
        return opens && !is_same_firing(row->starts_wall_ms, report->s.starts_wall_ms);
    /* A resolve may be the first row that this node receives of an episode. */
    return opens || (!row->firing && episode_id_cmp(id, report->firing.last) > 0);
}

/* Prometheus stops repeating a resolve once the alert fires again, so edges that were down receive
 * only a new startsAt. A restart of Prometheus can change startsAt too, and should not page for an
 * acknowledged alert. The new start therefore counts only if this node has measured an outage that
 * could hide a gap of reopen_window (M1). */
bool row_follows_unobserved_gap(const struct global *g, const struct report *report,
                                const struct report_state *row)
{
    const struct site *site = report->stream->site;
    const struct time_span outage = {site->outage_start_mono_ms, site->outage_end_mono_ms};
    bool is_same_episode = row->firing && report->s.firing && row->epoch == report->s.epoch &&
                           row->episode == report->s.episode;
    bool is_measured =
        outage.to_mono_ms != 0 && outage.from_mono_ms >= node_context(g)->started_mono_ms;
    int64_t began_ms = past_wall_to_mono(g, row->starts_wall_ms);

    /* An edge moves the start of an episode only after it has missed posts. */
    if (!is_same_episode || row->starts_wall_ms <= report->s.starts_wall_ms ||
        report->ended_elsewhere_wall_ms > 0)
        return false;
    if (!is_measured || report->firing.episode.from_mono_ms > outage.from_mono_ms)
        return false;
    /* The alert would have expired after the edge's grace period, so a post has confirmed it. */
    if (began_ms > outage.to_mono_ms + ALERTS_GRACE_MS)
        return false;
    return min_i64(began_ms, outage.to_mono_ms) - outage.from_mono_ms >=
           node_config(g)->reopen_window_ms;
}

static void begin_after_unobserved_gap(const struct global *g, struct report *report,
                                       struct report_state row)
{
    row.gap_ms = -1; /* The gap that the edge has measured is an earlier one. */
    begin_episode(g, report, &row, true, (struct episode_id){row.epoch, row.seq});
}

void episodes_apply(const struct global *g, struct report *report, const struct report_state *row,
                    bool known, bool opens)
{
    const struct episode_id id = {row->epoch, row->episode};
    struct report_firing *f = &report->firing;

    if (known && row_follows_unobserved_gap(g, report, row))
        begin_after_unobserved_gap(g, report, *row);
    else if (!known || row_begins_episode(report, row, opens))
        begin_episode(g, report, row, known, id);
    /* The edge was down during a gap that its peer has seen, and corrects the start time. */
    else if (row->firing && report->ended_elsewhere_wall_ms > 0 &&
             row->starts_wall_ms > report->ended_elsewhere_wall_ms &&
             row->starts_wall_ms != report->s.starts_wall_ms)
        begin_episode(g, report, row, known, (struct episode_id){row->epoch, row->seq});
    else if (episode_id_cmp(id, f->last) > 0)
        f->last = id;
    if (!row->firing) {
        f->episode.to_mono_ms = episode_of_row(g, report, row).to_mono_ms;
        f->episode.from_mono_ms = min_i64(f->episode.from_mono_ms, f->episode.to_mono_ms);
    }
}

/* ---- matching the reports of several edges ---- */

/* Returns whether the peer has seen the report's episode end and a later one begin (R1). The peer's
 * new episode has replaced its resolve, so only its gap still shows that the report is stale. A gap
 * in doubt does not show that, because the two edges may just have kept the start times of
 * different replicas. */
static bool has_fired_again_since(const struct report *peer, const struct report *report)
{
    if (!peer->s.firing || peer->s.gap_in_doubt)
        return false;
    /* The peer's gap must follow the report's start, by the sender's clock and by this node's. */
    if (peer->previous_ends_wall_ms < report_start_wall_ms(report) ||
        peer->firing.previous.to_mono_ms < report->firing.episode.from_mono_ms)
        return false;
    /* Equal start times mean the same episode, unless they were in the future. */
    return peer->s.starts_wall_ms != report->s.starts_wall_ms ||
           report_start_wall_ms(peer) != peer->s.starts_wall_ms;
}

bool report_is_contradicted(const struct report *report)
{
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        if (has_fired_again_since(p, report))
            return true;
    }
    return report->ended_elsewhere_wall_ms > 0 || report_resolved_elsewhere(report) != NULL;
}

/* Returns 0 for a start time that an earlier firing had too. Sets also match firings by start time,
 * so the answer to the earlier firing would otherwise cover this one. */
static int64_t unique_start(const struct report *report, int64_t starts_wall_ms)
{
    return is_same_firing(starts_wall_ms, report->firing.earlier_starts_wall_ms) ? 0
                                                                                 : starts_wall_ms;
}

struct firing report_firing(const struct report *report)
{
    return (struct firing){
        .stream = report->stream->uuid,
        .alert = report->alert_id,
        .first = report->firing.first,
        .last = report->firing.last,
        .first_starts_wall_ms = unique_start(report, report->firing.first_starts_wall_ms),
        .last_starts_wall_ms = unique_start(report, report->s.starts_wall_ms),
        .suppressed_until_wall_ms =
            report_is_left_out(report) ? TIME_NEVER : report->suppression.ended_wall_ms};
}

static bool saw_episode_begin_earlier(const struct report *peer, const struct report *report)
{
    const struct report_firing *f = &report->firing;
    int64_t from_ms = peer->firing.episode.from_mono_ms;

    if (!peer->holds_open || peer->ended_elsewhere_wall_ms != 0)
        return false;
    /* The peer's episode must have begun within the report's gap, and well before its end. */
    if (from_ms < f->earlier_ended_mono_ms || from_ms + RESOLVED_DELAY_MS >= f->began_mono_ms)
        return false;
    return is_same_firing(peer->s.starts_wall_ms, unique_start(report, f->first_starts_wall_ms));
}

bool report_continues_peer(const struct global *g, const struct report *report,
                           const struct report *peer)
{
    int64_t began_ms = report->firing.began_mono_ms;

    /* An edge that was down measures a longer gap than its peer, which saw the episode begin. */
    if (peer->firing.began_mono_ms < report->firing.earlier_ended_mono_ms)
        return saw_episode_begin_earlier(peer, report);
    if (!peer->s.firing || peer->ended_elsewhere_wall_ms > 0)
        return began_ms - report_ended_episode(g, peer).to_mono_ms <
               node_config(g)->reopen_window_ms;
    /* The peer still reports the alert as firing, but that is known only up to its last contact.
     * After RESOLVED_DELAY_MS without contact, an unseen gap may have ended the firing (M1). A
     * different start time then counts as new, so that an old answer cannot hide it. */
    return is_same_firing(peer->s.starts_wall_ms, report->firing.first_starts_wall_ms) ||
           began_ms - max_i64(peer->stream->last_heard_mono_ms, peer->firing.episode.from_mono_ms) <
               RESOLVED_DELAY_MS;
}

bool report_is_in_set(const struct global *g, const struct report *report,
                      const struct firing_set *s)
{
    struct firing f = report_firing(report);

    if (firing_set_has(s, &f))
        return true;
    for (const struct report *p = NULL; (p = report_next_peer(report, p)) != NULL;) {
        f = report_firing(p);
        if (p->incident == report->incident && firing_set_has(s, &f) &&
            report_continues_peer(g, report, p))
            return true;
    }
    return false;
}

bool report_episode_is_in_set(const struct report *report, const struct firing_set *s)
{
    struct firing f = report_firing(report);

    if (is_same_firing(report->s.starts_wall_ms, report->previous_starts_wall_ms))
        f.last_starts_wall_ms = 0;
    f.first = f.last;
    f.first_starts_wall_ms = f.last_starts_wall_ms;
    return firing_set_has(s, &f);
}

/* ---- the database row ---- */

void report_firing_write(struct json_writer *w, const struct global *g, const struct report *report)
{
    const struct report_firing *f = &report->firing;
    int64_t offset_ms = node_now(g).wall_ms - node_now(g).mono_ms;

    if (episode_id_cmp(f->first, report->joined) != 0 ||
        f->first_starts_wall_ms != report->s.starts_wall_ms)
        JSON_PUT(w, KV("firing_epoch", f->first.epoch), KV("firing_episode", f->first.episode),
                 KV("firing_starts_at_ms", f->first_starts_wall_ms),
                 KV("firing_began_ms", f->began_mono_ms + offset_ms));
    if (episode_id_cmp(f->steady, f->first) > 0)
        JSON_PUT(w, KV("steady_epoch", f->steady.epoch), KV("steady_episode", f->steady.episode),
                 KV("steady_since_ms", f->steady_mono_ms + offset_ms));
    if (f->earlier_ended_mono_ms != LONG_AGO_MS)
        JSON_PUT(w, KV("earlier_starts_at_ms", f->earlier_starts_wall_ms),
                 KV("earlier_ended_ms", f->earlier_ended_mono_ms + offset_ms));
    if (f->uncovered_mono_ms != 0)
        JSON_PUT(w, KV("uncovered_since_ms", f->uncovered_mono_ms + offset_ms));
    if (f->unnamed_mono_ms != 0)
        JSON_PUT(w, KV("unnamed_since_ms", f->unnamed_mono_ms + offset_ms));
    if (!report->s.firing)
        JSON_PUT(w, KV("resolved_ms", f->episode.to_mono_ms + offset_ms), KV("gaps", report->gaps));
}

/* Returns 0 if the row does not have the field. */
static int64_t restore_wait(const struct global *g, const struct json_view *o, const char *field)
{
    int64_t wall_ms = 0;

    (void)!JSON_GET(o, NULL, INTO(field, &wall_ms));
    return wall_ms != 0 ? past_wall_to_mono(g, wall_ms) : 0;
}

/* Unless the row says otherwise, the firing began when the alert joined its incident. */
void report_firing_restore(const struct global *g, struct report *report, const struct json_view *o)
{
    struct report_firing *f = &report->firing;
    int64_t began_ms = report->s.first_seen_wall_ms, earlier_ms = 0, steady_ms = 0;
    int64_t resolved_ms =
        report->s.ends_wall_ms > 0 ? report->s.ends_wall_ms : report->changed_wall_ms;
    uint64_t gaps = UINT32_MAX; /* Linking the report limits it to the gaps of its incident. */

    *f = (struct report_firing){.first = report->joined,
                                .last = {report->s.epoch, report->s.episode},
                                .first_starts_wall_ms = report->s.starts_wall_ms,
                                .previous = no_span};
    (void)!JSON_GET(
        o, NULL, INTO("firing_epoch", &f->first.epoch), INTO("firing_episode", &f->first.episode),
        INTO("firing_starts_at_ms", &f->first_starts_wall_ms), INTO("firing_began_ms", &began_ms),
        INTO("earlier_starts_at_ms", &f->earlier_starts_wall_ms),
        INTO("earlier_ended_ms", &earlier_ms), INTO("resolved_ms", &resolved_ms),
        INTO("gaps", &gaps));
    f->steady = f->first;
    (void)!JSON_GET(o, NULL, INTO("steady_epoch", &f->steady.epoch),
                    INTO("steady_episode", &f->steady.episode),
                    INTO("steady_since_ms", &steady_ms));
    f->steady_mono_ms = past_wall_to_mono(g, steady_ms != 0 ? steady_ms : began_ms);
    f->uncovered_mono_ms = restore_wait(g, o, "uncovered_since_ms");
    f->unnamed_mono_ms = restore_wait(g, o, "unnamed_since_ms");
    report->gaps = (unsigned)gaps;
    if (episode_id_cmp(f->first, f->last) > 0)
        f->last = f->first;
    f->began_mono_ms = past_wall_to_mono(g, began_ms);
    f->earlier_ended_mono_ms = earlier_ms != 0 ? past_wall_to_mono(g, earlier_ms) : LONG_AGO_MS;
    f->episode.to_mono_ms = past_wall_to_mono(g, resolved_ms);
    f->episode.from_mono_ms =
        min_i64(past_wall_to_mono(g, report->s.first_seen_wall_ms), f->episode.to_mono_ms);
}
