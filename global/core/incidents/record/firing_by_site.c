#include "global/core/incidents/record/firing_by_site.h"

#include "common/base/heap_walk.h"
#include "common/base/vec.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/incident.h"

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

const struct report *firing_index_first(const struct incident *i, const struct site *site)
{
    size_t at = site_index(i, site);

    return is_site_at(i, at, site) ? i->firing_sites.v[at].report : NULL;
}

const struct report *firing_index_next(const struct report *report)
{
    const struct report *next = TAILQ_NEXT(report, holding_link);

    return next != NULL && next->stream->site == report->stream->site ? next : NULL;
}

const struct report *firing_index_next_group(const struct report *report)
{
    const struct report *next = report->stream->site->has_groups ? firing_index_next(report) : NULL;

    while (next != NULL && stream_same_group(next->stream, report->stream))
        next = firing_index_next(next);
    return next;
}

const struct report *firing_index_next_steady(const struct incident *i, const struct report *after,
                                              int64_t mono_ms)
{
    struct heap_node *next =
        heap_walk(&i->uncovered, after != NULL ? &after->uncovered : NULL, mono_ms);

    return next != NULL ? CONTAINER_OF(next, struct report, uncovered) : NULL;
}

const struct report *firing_index_next_alert_site(const struct incident *i,
                                                  const struct report *after)
{
    size_t at;

    if (after == NULL)
        return TAILQ_FIRST(&i->holding);
    if (i->has_alert_sites) /* A hub's reports are not sorted by the alerts' sites. */
        return TAILQ_NEXT(after, holding_link);
    at = site_index(i, after->stream->site) + 1;
    return at < i->firing_sites.n ? i->firing_sites.v[at].report : NULL;
}

const struct report *firing_index_next_uncovered(const struct incident *i,
                                                 const struct report *after)
{
    return firing_index_next_steady(i, after, TIME_NEVER);
}

static void add_report(struct incident *i, struct report *report, size_t at)
{
    if (!is_site_at(i, at, report->stream->site)) {
        (void)VEC_PUSH(&i->firing_sites);
        memmove(&i->firing_sites.v[at + 1], &i->firing_sites.v[at],
                (i->firing_sites.n - 1 - at) * sizeof(i->firing_sites.v[0]));
        i->firing_sites.v[at] = (struct firing_site){report->stream->site, report};
    }
    if (at + 1 < i->firing_sites.n)
        TAILQ_INSERT_BEFORE(i->firing_sites.v[at + 1].report, report, holding_link);
    else
        TAILQ_INSERT_TAIL(&i->holding, report, holding_link);
}

static void remove_report(struct incident *i, struct report *report, size_t at)
{
    if (i->firing_sites.v[at].report == report && firing_index_next(report) != NULL)
        i->firing_sites.v[at].report = TAILQ_NEXT(report, holding_link);
    else if (i->firing_sites.v[at].report == report)
        VEC_REMOVE(&i->firing_sites, at);
    TAILQ_REMOVE(&i->holding, report, holding_link);
    if (i->firing_sites.n == 0)
        VEC_CLEAR(&i->firing_sites);
}

static void update_uncovered(struct incident *i, struct report *report)
{
    if (report->held && !report->covered) {
        heap_set(&i->uncovered, &report->uncovered, report->firing.steady_mono_ms);
    } else if (heap_has(&report->uncovered)) {
        heap_remove(&i->uncovered, &report->uncovered);
        if (i->named_report == report)
            i->named_report = NULL;
        if (i->uncovered.n == 0)
            heap_clear(&i->uncovered);
    }
}

void firing_index_update(struct incident *i, struct report *report)
{
    update_uncovered(i, report);
    i->holding_hash -= report->episode_hash;
    i->returned_hash -= report->counts_as_returned ? report->episode_hash : 0;
    report->episode_hash = report->held ? hash_mix(report->fp, report->s.episode) : 0;
    report->counts_as_returned = report->covered && report->s.episode != report->joined.episode;
    i->holding_hash += report->episode_hash;
    i->returned_hash += report->counts_as_returned ? report->episode_hash : 0;
}

void firing_index_set(struct incident *i, struct report *report, bool held)
{
    if (held != report->held)
        (held ? add_report : remove_report)(i, report, site_index(i, report->stream->site));
    i->standings.firing[report->suppression.standing] += (size_t)held - report->held;
    i->standings.has_left_out |=
        report_is_left_out(report) || report->suppression.ended_wall_ms > i->opened_wall_ms;
    i->inhibition.has_alerts |= held && report_is_inhibited(report);
    report->held = held;
    firing_index_update(i, report);
    if (held)
        i->newest_episode_mono_ms =
            max_i64(i->newest_episode_mono_ms, report->firing.episode.from_mono_ms);
}
