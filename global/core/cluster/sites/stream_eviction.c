#include "global/core/cluster/sites/stream_eviction.h"

#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness_internal.h"
#include "global/core/cluster/sites/stream_site_tables.h"

/* Returns whether the stream belongs to an earlier database of the newcomer. A node has only one
 * database at a time, so such a stream is obsolete even if it was active recently. */
static bool is_superseded_by(const struct stream *s, const struct identity *newcomer)
{
    ANALYZER_ASSUME(newcomer != NULL);
    return strcmp(s->site->name, newcomer->site) == 0 && strcmp(s->node, newcomer->node) == 0 &&
           strcmp(s->group, newcomer->group) == 0;
}

static bool can_evict(const struct stream *s, const struct identity *newcomer)
{
    bool is_obsolete = s->silent || is_superseded_by(s, newcomer);

    if (!is_obsolete || s->duty_until_mono_ms != 0)
        return false;
    /* I1: firing alerts need another stream of the site to take them over. */
    return s->firing_n == 0 || s->site->streams_n > 1;
}

static bool evicts_before(const struct stream *a, const struct stream *b)
{
    if (a->silent != b->silent)
        return a->silent;
    return a->silent ? a->silence_order < b->silence_order
                     : a->last_heard_mono_ms < b->last_heard_mono_ms;
}

/* Returns the best stream to evict from `site`, or from any site if `site` is NULL. Returns NULL if
 * no stream can be evicted. */
static struct stream *find_eviction_candidate(const struct global *g, const struct site *site,
                                              const struct identity *newcomer)
{
    struct stream *oldest = NULL;

    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (site != NULL && s->site != site)
            continue;
        if (can_evict(s, newcomer) && (oldest == NULL || evicts_before(s, oldest)))
            oldest = s;
    }
    return oldest;
}

/* Returns another stream's report for the same alert and incident as `report`, or NULL. Prefers a
 * report that holds the incident open. */
static const struct report *find_same_alert(const struct report *report)
{
    const struct report *found = NULL;

    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (same == report || same->incident != report->incident)
            continue;
        if (same->holds_open)
            return same;
        found = same;
    }
    return found;
}

/* Returns the stream that takes over an alert that is firing only in `report`. Prefers a stream
 * that does not know the alert, and then a stream that resolved it before the report's stream was
 * last active. Returns NULL if all other streams have resolved the alert since then. */
static struct stream *find_successor(const struct report *report)
{
    struct stream *s, *successor = NULL;
    int best = 0;

    TAILQ_FOREACH (s, &report->stream->site->streams, site_link) {
        const struct report *own = report_find(s, report->fp);
        int rank = 1 + s->silent + 2 * stream_same_edge(s, report->stream) + 4 * (own == NULL);
        bool can_take_over = own == NULL || (!own->s.firing && !report->doubted);

        if (s != report->stream && can_take_over && rank > best) {
            best = rank;
            successor = s;
        }
    }
    return successor;
}

static void transfer_report(struct global *g, struct report *report, struct out *out)
{
    const struct report *same = find_same_alert(report);
    bool only_holder = report->holds_open && (same == NULL || !same->holds_open);
    struct stream *successor = only_holder ? find_successor(report) : NULL;

    if (successor != NULL) {
        struct report *old = report_find(successor, report->fp);

        if (old != NULL)
            node_events(g)->drop_report(g, old, out);
        node_events(g)->on_heir(g, report, successor, 0, report->s.episode);
        report_move(g, report, successor, out);
        return;
    }
    if (same != NULL)
        node_events(g)->on_heir(g, report, same->stream, same->firing.first.epoch,
                                same->firing.first.episode);
    report->holds_open = false;
    if (only_holder)
        node_events(g)->on_report(g, report, REPORT_RELEASED, out);
    node_events(g)->drop_report(g, report, out);
}

void stream_retire(struct global *g, struct stream *s, struct out *out)
{
    struct report *report, *next;

    TAILQ_FOREACH_SAFE (report, &s->reports, stream_link, next)
        transfer_report(g, report, out);
    stream_delete(g, s, out);
}

static void evict_stream(struct global *g, struct stream *s, struct out *out)
{
    OUT_LOG(out, LOG_INFO, "federation", "edge limit reached; removed an old edge registration",
            KV("site", s->site->name), KV("node", s->node), KV("stream", s->uuid),
            KV("firing", s->firing_n));
    node_modules(g)->streams->evicted++;
    stream_retire(g, s, out);
}

void streams_delete_all(struct global *g, struct site *site, struct out *out)
{
    while (!TAILQ_EMPTY(&site->streams))
        stream_retire(g, TAILQ_FIRST(&site->streams), out);
}

bool stream_make_room(struct global *g, const struct identity *newcomer, struct out *out)
{
    struct site *site = site_find(g, str_from(newcomer->site));
    bool site_full = site != NULL && site->streams_n >= STREAMS_PER_SITE_MAX;
    bool full = stream_count(g) >= node_context(g)->limits.streams_max;
    struct stream *s = site_full ? find_eviction_candidate(g, site, newcomer) : NULL;

    if (site_full && s == NULL && site->streams_n >= STREAMS_LIVE_PER_SITE_MAX)
        return false;
    if (full && s == NULL)
        s = find_eviction_candidate(g, NULL, newcomer);
    if (s != NULL)
        evict_stream(g, s, out);
    return s != NULL || !full;
}

static bool has_settled_replacement(const struct stream *s)
{
    const struct stream *other;

    TAILQ_FOREACH (other, &s->site->streams, site_link) {
        if (!other->silent && other->settled && stream_same_edge(s, other))
            return true;
    }
    return false;
}

void streams_evict_superseded(struct global *g, struct out *out)
{
    struct stream *oldest = NULL;

    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        bool has_stale_reports = s->silent && !TAILQ_EMPTY(&s->reports);

        if (has_stale_reports && (oldest == NULL || evicts_before(s, oldest)) &&
            has_settled_replacement(s))
            oldest = s;
    }
    if (oldest != NULL)
        evict_stream(g, oldest, out);
}
