#include "global/core/incident/refire_gap.h"

#include "common/base/vec.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

/* Records when the incident's last alert resolved, by the sender's clock. After an outage, a
 * resolution and a new firing may arrive together, hours after they happened. The senders'
 * timestamps must then decide, so that an earlier ack does not apply to an alert that began long
 * afterwards. */
void incident_record_end_at(const struct global *g, struct incident *i, const struct site *site,
                            int64_t ended_wall_ms)
{
    /* A reconnected edge is reporting a resolution that is not newer than the recorded one. */
    if (ended_wall_ms > 0 && i->ended_site != NULL && ended_wall_ms <= i->ended_wall_ms)
        return;
    i->ended_site = ended_wall_ms > 0 ? site : NULL;
    i->ended_wall_ms = ended_wall_ms;
    i->ended_mono_ms = site_backlog_since(g, site);
}

void incident_record_end(const struct global *g, struct incident *i, const struct member *m)
{
    const struct member *ended = m->s.firing ? member_resolved_elsewhere(g, m) : m;
    int64_t ended_wall_ms = ended != NULL   ? ended->s.ends_wall_ms
                            : m->holds_open ? 0
                                            : m->ended_elsewhere_wall_ms;

    /* Keep the evidence of a long pause, because an ack from before the pause may still arrive. */
    if (ended == NULL && m->holds_open &&
        incident_pause_ms(g, i, m) >= max_i64(node_config(g)->reopen_window_ms, 1))
        return;
    /* At a silent site, only a mirror can have released the member. Pass on that mirror's time. */
    if (ended_wall_ms == 0 && !m->holds_open && m->stream->site->silent)
        ended_wall_ms = dedup_find(g, str_from(i->dedup_key))->mirror_ended_wall_ms;
    incident_record_end_at(g, i, m->stream->site, ended_wall_ms);
}

void incident_extend_end(const struct global *g, struct incident *i, int64_t ended_wall_ms)
{
    if (ended_wall_ms <= i->ended_wall_ms || ended_wall_ms > node_now(g).wall_ms)
        return;
    i->ended_wall_ms = ended_wall_ms;
    i->resolved_mono_ms =
        max_i64(i->resolved_mono_ms, node_now(g).mono_ms - (node_now(g).wall_ms - ended_wall_ms));
}

int64_t incident_end_wall_ms(const struct incident *i)
{
    return i->ended_wall_ms > 0 ? i->ended_wall_ms : i->resolved_wall_ms;
}

int64_t incident_end_backlog_ms(const struct incident *i)
{
    if (i->forced && i->ended_wall_ms > 0)
        return max_i64(0, i->resolved_wall_ms - i->ended_wall_ms);
    if (!i->resolved || i->ended_site == NULL)
        return 0;
    return max_i64(
        0, min_i64(i->resolved_wall_ms - i->ended_wall_ms, i->resolved_mono_ms - i->ended_mono_ms));
}

int64_t member_backlog_ms(const struct global *g, const struct member *m)
{
    int64_t age_ms = node_now(g).wall_ms - m->s.first_seen_wall_ms;
    int64_t outage_ms = node_now(g).mono_ms - site_backlog_since(g, m->stream->site);

    return m->opened_mono_ms != 0 && age_ms > 0 && age_ms <= outage_ms ? age_ms : 0;
}

bool incident_has_paged_or_acked(const struct incident *i, const struct member *m)
{
    if (stream_cursors_has(&i->notified_known, m->stream->uuid, m->s.epoch, m->s.episode))
        return true;
    VEC_EACH (&i->acks, const struct ack, a) {
        if (stream_cursors_has(&a->known, m->stream->uuid, m->s.epoch, m->s.episode))
            return true;
    }
    return false;
}

/* There is no pause if `m` has already been paged or acknowledged as part of this incident. A node
 * that was offline may learn of the incident from other nodes, and only then receive a resolution
 * that belongs to an earlier generation. */
int64_t incident_pause_ms(const struct global *g, const struct incident *i, const struct member *m)
{
    int64_t limit = node_config(g)->reopen_window_ms;

    if (i->ended_site == NULL || member_start_wall_ms(m) <= i->ended_wall_ms ||
        incident_has_paged_or_acked(i, m))
        return 0;
    /* The pause came before this generation, which another node has opened and paged for. */
    if (i->generation > 1 && i->claim == CLAIM_OTHER && i->at.step >= 0 &&
        i->opened_wall_ms >= member_start_wall_ms(m))
        return 0;
    /* The timestamps come from two clocks, and one may be wrong. */
    if (i->ended_site != m->stream->site)
        limit = min_i64(limit, node_now(g).mono_ms - i->ended_mono_ms);
    return min_i64(member_start_wall_ms(m) - i->ended_wall_ms, limit);
}

bool incident_end_is_overlapped(const struct global *g, const struct incident *i,
                                const struct member *m)
{
    return i->ended_site != NULL && i->ended_site != m->stream->site &&
           member_backlog_ms(g, m) > 0 &&
           max_i64(member_start_wall_ms(m), m->s.first_seen_wall_ms) <
               min_i64(i->ended_wall_ms, i->resolved_wall_ms);
}

bool incident_may_pause(const struct incident *i, int64_t ms)
{
    return i->ended_site != NULL && i->started_wall_ms - i->ended_wall_ms >= ms;
}

static bool is_outdated(const struct global *g, const struct member *m,
                        const struct member *refired, int64_t ended_wall_ms)
{
    if (m->fp == refired->fp && m->stream->site == refired->stream->site)
        return member_start_wall_ms(m) <= ended_wall_ms &&
               (m->s.starts_wall_ms != refired->s.starts_wall_ms ||
                member_start_wall_ms(refired) != refired->s.starts_wall_ms);
    return member_resolved_elsewhere(g, m);
}

bool incident_has_hidden_pause(const struct global *g, const struct incident *i,
                               const struct member *m)
{
    int64_t pause_ms = incident_pause_ms(g, i, m);
    bool is_long = pause_ms >= node_config(g)->reopen_window_ms;
    const struct member *other;

    if (i->resolved || !(is_long || (pause_ms > 0 && m->incident == i)))
        return false;
    TAILQ_FOREACH (other, &i->holding, holding_link) {
        if (other != m &&
            !((is_long || other->doubted) && is_outdated(g, other, m, i->ended_wall_ms)))
            return false;
    }
    return true;
}

/* Returns whether there has been no page or ack since `mono_ms`. */
static bool is_quiet_since(const struct incident *i, int64_t mono_ms)
{
    VEC_EACH (&i->acks, struct ack, a) {
        if (!a->revoked && a->at_mono_ms >= mono_ms)
            return false;
    }
    return i->at.step < 0 || i->step_mono_ms < mono_ms;
}

/* This handles a resolution that arrives after the new firing, which has so far been treated as
 * part of the old incident and covered by its ack. */
bool incident_is_new_after_late_end(const struct global *g, const struct incident *i)
{
    int64_t first = TIME_NEVER, window_ms = node_config(g)->reopen_window_ms;
    const struct member *m;

    if (i->resolved || (window_ms > 0 && !incident_may_pause(i, window_ms)))
        return false;
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (member_resolved_elsewhere(g, m))
            continue;
        if (incident_pause_ms(g, i, m) < window_ms)
            return false;
        first = min_i64(first, m->opened_mono_ms);
    }
    return first != TIME_NEVER && is_quiet_since(i, first);
}
