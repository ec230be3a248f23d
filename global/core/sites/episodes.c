#include "global/core/sites/episodes.h"

#include "common/base/json/json_fields.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/standby_id.h"
#include "global/core/config/config.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

static const struct time_span no_span = {LONG_AGO_MS, LONG_AGO_MS};

int64_t past_wall_to_mono(const struct global *g, int64_t wall_ms)
{
    return node_now(g).mono_ms - max_i64(0, node_now(g).wall_ms - standby_clamp_time(wall_ms));
}

struct member *member_next_peer(const struct member *m, const struct member *after)
{
    struct member *same = member_next_report(m, after);

    while (same != NULL && (same == m || !stream_same_group(same->stream, m->stream)))
        same = member_next_report(m, same);
    return same;
}

/* ---- the times of an episode ---- */

/* The edge's age of an event counts. The event's wall time replaces it only within an outage, in
 * three cases: the edge runs an older release, the row has waited while this node was paused, or
 * the edge itself learned of the event late. */
static int64_t event_mono(const struct global *g, const struct member *m, int64_t age_ms,
                          int64_t wall_ms)
{
    int64_t measured_ms = node_now(g).mono_ms - max_i64(age_ms, 0);
    int64_t estimate_ms =
        max_i64(past_wall_to_mono(g, wall_ms), site_backlog_since(g, m->stream->site));
    bool is_late =
        m->stream->catch_up_until_mono_ms != 0 && estimate_ms < measured_ms - RESOLVE_AHEAD_MAX_MS;

    if (wall_ms > 0 &&
        (age_ms < 0 || node_now(g).mono_ms < node_context(g)->caught_up_mono_ms || is_late))
        return min_i64(estimate_ms, measured_ms);
    return measured_ms;
}

/* Without an age, a start from before the outage comes from a wrong clock. */
static int64_t began_mono(const struct global *g, const struct member *m,
                          const struct member_state *row)
{
    bool in_outage =
        past_wall_to_mono(g, row->first_seen_wall_ms) >= site_backlog_since(g, m->stream->site);

    return event_mono(g, m, row->age_ms, in_outage ? row->first_seen_wall_ms : 0);
}

/* Returns when a peer saw the episode resolve, which this edge may have missed, or TIME_NEVER. */
static int64_t end_at_peer(const struct member *m, int64_t starts_wall_ms, int64_t began_mono_ms)
{
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (!p->s.firing && !p->s.in_doubt && str_eq_c(p->s.reason, "explicit") &&
            is_same_firing(p->s.starts_wall_ms, starts_wall_ms) &&
            p->firing.episode.to_mono_ms >= began_mono_ms)
            return p->firing.episode.to_mono_ms;
        if (is_same_firing(p->previous_starts_wall_ms, starts_wall_ms) &&
            !is_same_firing(p->s.starts_wall_ms, starts_wall_ms) &&
            p->firing.previous.to_mono_ms >= began_mono_ms)
            return p->firing.previous.to_mono_ms;
    }
    return TIME_NEVER;
}

struct time_span episode_of_row(const struct global *g, const struct member *m,
                                const struct member_state *row)
{
    int64_t from_ms = event_mono(g, m, row->age_ms, row->first_seen_wall_ms);
    int64_t to_ms = min_i64(event_mono(g, m, row->resolved_age_ms, row->ends_wall_ms),
                            end_at_peer(m, row->starts_wall_ms, from_ms));

    /* R1: a late resolve does not extend an episode that has already ended elsewhere. */
    if (m->s.firing && !m->holds_open && m->ended_elsewhere_wall_ms > 0 &&
        row->episode == m->s.episode)
        to_ms = min_i64(to_ms, member_ended_episode(g, m).to_mono_ms);
    /* The edge has received only the resolve, which senders repeat long after the end. */
    if (row->age_ms >= 0 && row->transitions == 1 && row->ends_wall_ms > 0)
        to_ms = min_i64(to_ms, past_wall_to_mono(g, row->ends_wall_ms));
    return (struct time_span){min_i64(from_ms, to_ms), to_ms};
}

struct time_span member_ended_episode(const struct global *g, const struct member *m)
{
    struct time_span ret = m->firing.episode;

    /* The edges receive one episode at different times, and the earliest report counts. */
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (p->holds_open && p->s.starts_wall_ms == m->s.starts_wall_ms &&
            p->firing.episode.from_mono_ms > m->firing.previous.to_mono_ms)
            ret.from_mono_ms = min_i64(ret.from_mono_ms, p->firing.episode.from_mono_ms);
    }
    if (!m->s.firing)
        return ret;
    ret.to_mono_ms = end_at_peer(m, m->s.starts_wall_ms, m->firing.episode.from_mono_ms);
    if (ret.to_mono_ms == TIME_NEVER)
        ret.to_mono_ms = m->ended_elsewhere_wall_ms > 0
                             ? past_wall_to_mono(g, m->ended_elsewhere_wall_ms)
                             : node_now(g).mono_ms;
    ret.from_mono_ms = min_i64(ret.from_mono_ms, ret.to_mono_ms);
    return ret;
}

int64_t member_gap_ms(const struct member *m, int64_t ends_wall_ms, int64_t measured_ms)
{
    int64_t starts_ms = standby_clamp_time(m->s.starts_wall_ms);
    int64_t ends_ms = standby_clamp_time(ends_wall_ms);

    return is_same_firing(starts_ms - measured_ms, ends_ms) ? starts_ms - ends_ms : measured_ms;
}

int64_t member_backlog_ms(const struct member *m)
{
    return m->opened_mono_ms != 0 ? max_i64(0, m->opened_mono_ms - m->firing.episode.from_mono_ms)
                                  : 0;
}

int64_t member_doubt_until_mono(const struct global *g, const struct member *m)
{
    if (m->s.firing || !m->s.in_doubt)
        return LONG_AGO_MS;
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (!p->s.firing && !p->s.in_doubt && str_eq_c(p->s.reason, "explicit") &&
            p->s.transitions > 1 && p->firing.episode.to_mono_ms >= m->firing.episode.from_mono_ms)
            return LONG_AGO_MS;
    }
    return m->firing.episode.to_mono_ms + node_config(g)->reopen_window_ms;
}

/* ---- joining episodes into firings ---- */

static void begin_firing(struct member_firing *f, int64_t starts_wall_ms, int64_t earlier_wall_ms)
{
    f->first = f->last;
    f->first_starts_wall_ms = starts_wall_ms;
    f->began_mono_ms = f->episode.from_mono_ms;
    f->earlier_starts_wall_ms = earlier_wall_ms;
    f->uncovered_mono_ms = f->unnamed_mono_ms = 0;
    f->earlier_ended_mono_ms = f->previous.to_mono_ms;
}

void episodes_begin_firing(struct member *m)
{
    if (episode_id_cmp(m->firing.first, m->firing.last) != 0)
        begin_firing(&m->firing, m->s.starts_wall_ms, m->firing.first_starts_wall_ms);
}

void episodes_follow_end(const struct global *g, struct member *m, unsigned gap)
{
    struct member_firing *f = &m->firing;

    if (m->gaps < gap && !f->overtook_resolve)
        episodes_begin_firing(m);
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        int64_t ended_ms = p->holds_open ? TIME_NEVER : member_ended_episode(g, p).to_mono_ms;

        if (p->incident == m->incident && p->gaps < gap && ended_ms <= f->began_mono_ms)
            f->earlier_ended_mono_ms = max_i64(f->earlier_ended_mono_ms, ended_ms);
    }
}

/* Returns the episode before the one that the row begins at `began_mono_ms`. */
static struct time_span previous_episode(const struct global *g, const struct member *m,
                                         const struct member_state *row, bool known,
                                         int64_t began_mono_ms)
{
    bool has_ended = known && (!m->s.firing || m->ended_elsewhere_wall_ms > 0);
    struct time_span ret = has_ended ? member_ended_episode(g, m) : no_span;

    /* A stale report never bridges a gap. This one was released after the next episode began. */
    if (m->s.firing && row->age_ms >= 0 && row->episode != m->s.episode &&
        ret.to_mono_ms > began_mono_ms)
        ret = no_span;
    /* The relay skips the episodes in between, but the edge has seen no gap that ends a firing. */
    if (row->is_relayed && known && row->gap_ms >= 0 && row->epoch == m->s.epoch &&
        row->first_episode != 0 && row->first_episode <= m->s.episode)
        return (struct time_span){
            min_i64(m->firing.episode.from_mono_ms, began_mono_ms - row->gap_ms),
            began_mono_ms - row->gap_ms};
    if (row->gap_ms < 0 ||
        (has_ended && !m->s.firing && !row->is_relayed &&
         stream_known(m->stream)->cursor >= row->episode && m->s.epoch == row->epoch))
        return ret;
    /* The backlog may have further episodes, whose gaps are judged when they arrive. */
    return (struct time_span){began_mono_ms - row->gap_ms, began_mono_ms - row->gap_ms};
}

static void begin_episode(const struct global *g, struct member *m, const struct member_state *row,
                          bool known, struct episode_id id)
{
    struct member_firing *f = &m->firing;
    const struct episode_id first = {row->epoch, row->first_episode}, last_known = f->last;
    int64_t began_ms = id.episode == row->episode ? began_mono(g, m, row)
                                                  : past_wall_to_mono(g, row->starts_wall_ms);
    bool follows_doubt =
        known && !m->s.firing && m->s.in_doubt
            ? member_doubt_until_mono(g, m) > began_ms && (row->gap_ms < 0 || row->gap_in_doubt)
            : row->gap_in_doubt;
    bool continues;

    f->previous = previous_episode(g, m, row, known, began_ms);
    f->overtook_resolve =
        known && m->s.firing && id.episode == row->episode && row->epoch == m->s.epoch;
    f->episode = (struct time_span){began_ms, began_ms};
    f->last = id;
    continues =
        !row->new_firing && (began_ms - f->previous.to_mono_ms < node_config(g)->reopen_window_ms ||
                             (row->age_ms < 0 && f->overtook_resolve));
    if (!continues || !known) {
        begin_firing(f, row->starts_wall_ms, known ? m->s.starts_wall_ms : 0);
        f->earlier_ended_mono_ms = continues ? LONG_AGO_MS : f->previous.to_mono_ms;
    }
    /* The firing began in rows that this node has not received. */
    if (continues && first.episode != 0 && (!known || episode_id_cmp(first, last_known) > 0)) {
        f->first = first;
        f->first_starts_wall_ms = row->starts_wall_ms;
        f->began_mono_ms = f->previous.from_mono_ms;
        f->earlier_ended_mono_ms = known ? f->began_mono_ms : LONG_AGO_MS;
    }
    if (continues && follows_doubt) {
        f->previous.to_mono_ms = began_ms;
        return;
    }
    f->steady = id;
    f->steady_mono_ms = began_ms;
}

void episodes_apply(const struct global *g, struct member *m, const struct member_state *row,
                    bool known, bool opens)
{
    const struct episode_id id = {row->epoch, row->episode};
    struct member_firing *f = &m->firing;
    /* An edge renumbers its episodes in a new epoch. */
    bool is_renumbered = known && m->s.firing && row->epoch != m->s.epoch &&
                         (!opens || is_same_firing(row->starts_wall_ms, m->s.starts_wall_ms));

    if (!is_renumbered && (!known || opens || (!row->firing && episode_id_cmp(id, f->last) > 0)))
        begin_episode(g, m, row, known, id);
    /* The edge was down during a gap that its peer has seen, and corrects the start time. */
    else if (row->firing && m->ended_elsewhere_wall_ms > 0 &&
             row->starts_wall_ms > m->ended_elsewhere_wall_ms &&
             row->starts_wall_ms != m->s.starts_wall_ms)
        begin_episode(g, m, row, known, (struct episode_id){row->epoch, row->seq});
    else if (episode_id_cmp(id, f->last) > 0)
        f->last = id;
    if (!row->firing) {
        f->episode.to_mono_ms = episode_of_row(g, m, row).to_mono_ms;
        f->episode.from_mono_ms = min_i64(f->episode.from_mono_ms, f->episode.to_mono_ms);
    }
}

/* ---- matching the reports of several edges ---- */

bool member_is_contradicted(const struct member *m)
{
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (p->s.firing && !p->s.gap_in_doubt &&
            p->previous_ends_wall_ms >= member_start_wall_ms(m) &&
            p->firing.previous.to_mono_ms >= m->firing.episode.from_mono_ms &&
            (p->s.starts_wall_ms != m->s.starts_wall_ms ||
             member_start_wall_ms(p) != p->s.starts_wall_ms))
            return true;
    }
    return m->ended_elsewhere_wall_ms > 0 || member_resolved_elsewhere(m) != NULL;
}

/* Returns 0 for a start time that an earlier firing had too. */
static int64_t unique_start(const struct member *m, int64_t starts_wall_ms)
{
    return is_same_firing(starts_wall_ms, m->firing.earlier_starts_wall_ms) ? 0 : starts_wall_ms;
}

struct firing member_firing(const struct member *m)
{
    return (struct firing){.stream = m->stream->uuid,
                           .alert = firing_alert_id(str_from(m->stream->site->name), m->fp),
                           .first = m->firing.first,
                           .last = m->firing.last,
                           .first_starts_wall_ms = unique_start(m, m->firing.first_starts_wall_ms),
                           .last_starts_wall_ms = unique_start(m, m->s.starts_wall_ms),
                           .suppressed_until_wall_ms =
                               member_is_left_out(m) ? TIME_NEVER : m->suppression.ended_wall_ms};
}

bool member_continues_peer(const struct global *g, const struct member *m,
                           const struct member *peer)
{
    int64_t began_ms = m->firing.began_mono_ms;

    /* An edge that was down measures a longer gap than its peer, which saw the episode begin. */
    if (peer->firing.began_mono_ms < m->firing.earlier_ended_mono_ms)
        return peer->holds_open && peer->ended_elsewhere_wall_ms == 0 &&
               peer->firing.episode.from_mono_ms >= m->firing.earlier_ended_mono_ms &&
               peer->firing.episode.from_mono_ms + RESOLVED_DELAY_MS < began_ms &&
               is_same_firing(peer->s.starts_wall_ms,
                              unique_start(m, m->firing.first_starts_wall_ms));
    if (!peer->s.firing || peer->ended_elsewhere_wall_ms > 0)
        return began_ms - member_ended_episode(g, peer).to_mono_ms <
               node_config(g)->reopen_window_ms;
    /* A stale report does not bridge a gap that may have ended the firing. */
    return is_same_firing(peer->s.starts_wall_ms, m->firing.first_starts_wall_ms) ||
           began_ms - max_i64(peer->stream->last_heard_mono_ms, peer->firing.episode.from_mono_ms) <
               RESOLVED_DELAY_MS;
}

bool member_is_in_set(const struct global *g, const struct member *m, const struct firing_set *s)
{
    struct firing f = member_firing(m);

    if (firing_set_has(s, &f))
        return true;
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        f = member_firing(p);
        if (p->incident == m->incident && firing_set_has(s, &f) && member_continues_peer(g, m, p))
            return true;
    }
    return false;
}

bool member_episode_is_in_set(const struct member *m, const struct firing_set *s)
{
    struct firing f = member_firing(m);

    if (is_same_firing(m->s.starts_wall_ms, m->previous_starts_wall_ms))
        f.last_starts_wall_ms = 0;
    f.first = f.last;
    f.first_starts_wall_ms = f.last_starts_wall_ms;
    return firing_set_has(s, &f);
}

/* ---- the database row ---- */

void member_firing_write(struct json_writer *w, const struct global *g, const struct member *m)
{
    const struct member_firing *f = &m->firing;
    int64_t offset_ms = node_now(g).wall_ms - node_now(g).mono_ms;

    if (episode_id_cmp(f->first, m->joined) != 0 || f->first_starts_wall_ms != m->s.starts_wall_ms)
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
    if (!m->s.firing)
        JSON_PUT(w, KV("resolved_ms", f->episode.to_mono_ms + offset_ms), KV("gaps", m->gaps));
}

/* Returns 0 if the row does not have the field. */
static int64_t restore_wait(const struct global *g, const struct json_view *o, const char *field)
{
    int64_t wall_ms = 0;

    (void)!JSON_GET(o, NULL, INTO(field, &wall_ms));
    return wall_ms != 0 ? past_wall_to_mono(g, wall_ms) : 0;
}

/* In the row of an older release, the firing began when the alert joined its incident. */
void member_firing_restore(const struct global *g, struct member *m, const struct json_view *o)
{
    struct member_firing *f = &m->firing;
    int64_t began_ms = m->s.first_seen_wall_ms, earlier_ms = 0, steady_ms = 0;
    int64_t resolved_ms = m->s.ends_wall_ms > 0 ? m->s.ends_wall_ms : m->changed_wall_ms;
    uint64_t gaps = UINT32_MAX; /* Linking the member limits it to the gaps of its incident. */

    *f = (struct member_firing){.first = m->joined,
                                .last = {m->s.epoch, m->s.episode},
                                .first_starts_wall_ms = m->s.starts_wall_ms,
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
    m->gaps = (unsigned)gaps;
    if (episode_id_cmp(f->first, f->last) > 0)
        f->last = f->first;
    f->began_mono_ms = past_wall_to_mono(g, began_ms);
    f->earlier_ended_mono_ms = earlier_ms != 0 ? past_wall_to_mono(g, earlier_ms) : LONG_AGO_MS;
    f->episode.to_mono_ms = past_wall_to_mono(g, resolved_ms);
    f->episode.from_mono_ms =
        min_i64(past_wall_to_mono(g, m->s.first_seen_wall_ms), f->episode.to_mono_ms);
}
