#include "global/core/incident/firing_by_site.h"

#include "common/base/vec.h"
#include "global/core/incident/incident.h"
#include "global/core/sites/reported_alerts.h"

/* Returns the index of the site in `firing_sites`, or the index at which to insert it. */
static size_t site_index(const struct incident *i, const struct site *site)
{
    size_t low = 0, high = i->firing_sites.n;

    while (low < high) {
        size_t mid = low + (high - low) / 2;

        if (i->firing_sites.v[mid].site == site)
            return mid;
        if (strcmp(i->firing_sites.v[mid].site->name, site->name) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

static bool is_site_at(const struct incident *i, size_t at, const struct site *site)
{
    return at < i->firing_sites.n && i->firing_sites.v[at].site == site;
}

const struct member *firing_index_first(const struct incident *i, const struct site *site)
{
    size_t at = site_index(i, site);

    return is_site_at(i, at, site) ? i->firing_sites.v[at].member : NULL;
}

const struct member *firing_index_next(const struct member *m)
{
    const struct member *next = TAILQ_NEXT(m, holding_link);

    return next != NULL && next->stream->site == m->stream->site ? next : NULL;
}

const struct member *firing_index_next_group(const struct member *m)
{
    const struct member *next = m->stream->site->has_groups ? firing_index_next(m) : NULL;

    while (next != NULL && stream_same_group(next->stream, m->stream))
        next = firing_index_next(next);
    return next;
}

static void add_member(struct incident *i, struct member *m, size_t at)
{
    if (!is_site_at(i, at, m->stream->site)) {
        (void)VEC_PUSH(&i->firing_sites);
        memmove(&i->firing_sites.v[at + 1], &i->firing_sites.v[at],
                (i->firing_sites.n - 1 - at) * sizeof(i->firing_sites.v[0]));
        i->firing_sites.v[at] = (struct firing_site){m->stream->site, m};
    }
    if (at + 1 < i->firing_sites.n)
        TAILQ_INSERT_BEFORE(i->firing_sites.v[at + 1].member, m, holding_link);
    else
        TAILQ_INSERT_TAIL(&i->holding, m, holding_link);
}

static void remove_member(struct incident *i, struct member *m, size_t at)
{
    if (i->firing_sites.v[at].member == m && firing_index_next(m) != NULL)
        i->firing_sites.v[at].member = TAILQ_NEXT(m, holding_link);
    else if (i->firing_sites.v[at].member == m)
        VEC_REMOVE(&i->firing_sites, at);
    TAILQ_REMOVE(&i->holding, m, holding_link);
    if (i->firing_sites.n == 0)
        VEC_CLEAR(&i->firing_sites);
}

void firing_index_rehash(struct incident *i, struct member *m)
{
    i->holding_hash -= m->episode_hash;
    i->returned_hash -= m->counts_as_returned ? m->episode_hash : 0;
    m->episode_hash = m->held ? hash_mix(m->fp, m->s.episode) : 0;
    m->counts_as_returned = m->covered && m->s.episode != m->joined.episode;
    i->holding_hash += m->episode_hash;
    i->returned_hash += m->counts_as_returned ? m->episode_hash : 0;
}

void firing_index_set(struct incident *i, struct member *m, bool held)
{
    if (held != m->held)
        (held ? add_member : remove_member)(i, m, site_index(i, m->stream->site));
    i->standings.firing[m->suppression.standing] += (size_t)held - m->held;
    i->standings.has_left_out |=
        member_is_left_out(m) || m->suppression.ended_wall_ms > i->opened_wall_ms;
    m->held = held;
    firing_index_rehash(i, m);
    if (held)
        i->newest_episode_mono_ms =
            max_i64(i->newest_episode_mono_ms, m->firing.episode.from_mono_ms);
}
