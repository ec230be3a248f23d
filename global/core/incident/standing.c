#include "global/core/incident/standing.h"

#include "common/base/id_map.h"
#include "common/core/model/forward_wait.h"
#include "global/core/config/config.h"
#include "global/core/incident/incident.h"
#include "global/core/node/node.h"

/* ---- the standing of a member ---- */

bool standing_is_suppressed(const struct member *m)
{
    return m->silenced || (member_suppressed(m) && !str_eq_c(m->s.suppressed, FORWARD_WAIT_CAUSE));
}

void standing_set(const struct global *g, struct member *m, enum standing standing)
{
    if (m->held) {
        ANALYZER_ASSUME(m->incident != NULL);
        m->incident->standings.firing[m->suppression.standing]--;
        m->incident->standings.firing[standing]++;
        m->incident->standings.has_left_out |= standing != STANDING_UNSUPPRESSED;
    }
    if (member_is_left_out(m) && standing == STANDING_UNSUPPRESSED)
        m->suppression.ended_wall_ms = node_now(g).wall_ms;
    m->suppression.standing = standing;
}

void standing_begin(const struct global *g, struct member *m)
{
    enum standing standing = STANDING_BYSTANDER;

    /* The incident may already be about this alert, as another edge has reported it. */
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (p->held && p->incident == m->incident && !member_is_bystander(p))
            standing = STANDING_SUPPRESSED;
    }
    m->suppression.spans_gap = false;
    standing_set(g, m, standing_is_suppressed(m) ? standing : STANDING_UNSUPPRESSED);
}

bool standing_update(const struct global *g, struct member *m)
{
    if (standing_is_suppressed(m) == member_is_left_out(m))
        return false;
    /* For a resolved incident, a bystander begins to fire when its suppression ends. */
    if (member_is_bystander(m) && m->incident != NULL && m->incident->resolved &&
        !m->incident->forced) {
        m->firing.previous = (struct time_span){LONG_AGO_MS, LONG_AGO_MS};
        if (m->suppression.spans_gap)
            m->firing.episode.from_mono_ms = m->incident->newest_episode_mono_ms =
                node_now(g).mono_ms;
    }
    standing_set(g, m, member_is_left_out(m) ? STANDING_UNSUPPRESSED : STANDING_SUPPRESSED);
    return true;
}

/* ---- the incident ---- */

size_t incident_involved_count(const struct incident *i)
{
    return i->standings.firing[STANDING_UNSUPPRESSED] + i->standings.firing[STANDING_SUPPRESSED];
}

bool incident_holds_bystanders(const struct incident *i)
{
    return i->resolved && !i->forced && !TAILQ_EMPTY(&i->holding);
}

int64_t incident_bystanders_move_mono(const struct global *g, const struct incident *i)
{
    return incident_idle_since_mono(i) + node_config(g)->reopen_window_ms;
}

size_t incident_left_count(const struct incident *i)
{
    size_t n = i->standings.moved;
    const struct member *m;

    if (!i->resolved || i->forced)
        return 0;
    TAILQ_FOREACH (m, &i->holding, holding_link)
        n += !member_is_duplicate(m, i);
    return n;
}

static bool add_site(struct id_map *sites, const struct member *m)
{
    uint64_t id = str_hash(str_from(m->stream->site->name));

    if (id_map_next(sites, id, NULL) != NULL)
        return false;
    id_map_add(sites, id, (uintptr_t)m);
    return true;
}

/* A site counts if only another node knows its alerts. */
size_t incident_unsuppressed_site_count(const struct incident *i)
{
    struct id_map seen = {0};
    size_t n = i->sites.n;
    const struct member *m;

    if (!i->standings.has_left_out)
        return n;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (!member_is_left_out(m))
            (void)add_site(&seen, m);
    }
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (member_is_left_out(m) && add_site(&seen, m))
            n -= incident_has_site(i, member_site(m));
    }
    id_map_clear(&seen);
    return n;
}
