#include "global/core/views/sharing/site_union.h"

#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/views/sharing/receive.h"

/* Connected edges report in turns, so the time of their reports must not decide between them. */
static bool is_preferred(struct site_record a, struct site_record b)
{
    if (a.entry->inherited != b.entry->inherited)
        return b.entry->inherited;
    if (stream_connected(a.stream) != stream_connected(b.stream))
        return stream_connected(a.stream);
    if (stream_connected(a.stream))
        return a.entry->omitted > b.entry->omitted ||
               (a.entry->state == SNAPSHOT_ACTIVE && b.entry->state != SNAPSHOT_ACTIVE);
    return a.stream->snapshot->received_mono_ms > b.stream->snapshot->received_mono_ms;
}

/* Different edge groups omit different alerts, so their counts add up. */
static bool is_same(struct site_record a, struct site_record b)
{
    return a.entry->key == b.entry->key &&
           (a.entry->omitted == 0 || stream_same_group(a.stream, b.stream));
}

/* Writes the union of `old` and the stream's records to `to`, and returns its size. */
static size_t merge(struct site_record *to, struct site_union old, const struct stream *s)
{
    size_t n = 0, at = 0;

    for (size_t i = 0; i < s->snapshot->n; i++) {
        struct site_record r = {&s->snapshot->v[i], s};

        while (at < old.n && old.v[at].entry->key <= r.entry->key) {
            struct site_record other = old.v[at++];

            if (!is_same(other, r))
                to[n++] = other;
            else if (!is_preferred(r, other))
                r = other;
        }
        to[n++] = r;
    }
    while (at < old.n)
        to[n++] = old.v[at++];
    return n;
}

struct site_union site_union_of(const struct site *site, struct arena *a)
{
    struct site_union u = {0};
    struct site_record *spare;
    const struct stream *s;
    size_t most = 0;

    TAILQ_FOREACH (s, &site->streams, site_link)
        most += s->snapshot != NULL ? s->snapshot->n : 0;
    u.v = arena_alloc_raw(a, most * sizeof(*u.v));
    spare = arena_alloc_raw(a, most * sizeof(*spare));
    TAILQ_FOREACH (s, &site->streams, site_link) {
        struct site_union old = u;

        if (s->snapshot == NULL)
            continue;
        u = (struct site_union){spare, merge(spare, old, s)};
        spare = old.v;
    }
    return u;
}

struct sharing_status edge_sharing_status(const struct global *g, const struct stream *s)
{
    const struct edge_snapshot *snapshot = s->snapshot;
    enum sharing_state state = SHARING_STALE;

    if (snapshot == NULL)
        return (struct sharing_status){s->reported.snapshots ? SHARING_NO_DATA : SHARING_OFF, -1};
    if (snapshot->series == 0)
        return (struct sharing_status){snapshot->over_limit ? SHARING_OVER_LIMIT : SHARING_NO_DATA,
                                       -1};
    if (snapshot_is_fresh(g, s))
        state = snapshot->complete && snapshot->settled ? SHARING_CURRENT : SHARING_PARTIAL;
    return (struct sharing_status){state, node_now(g).mono_ms - snapshot->received_mono_ms};
}

static struct sharing_status group_status(const struct global *g, const struct stream *of)
{
    struct sharing_status best = {SHARING_OFF, -1};
    const struct stream *s;

    TAILQ_FOREACH (s, &of->site->streams, site_link) {
        struct sharing_status edge = edge_sharing_status(g, s);

        if (edge.state == SHARING_NO_DATA && !stream_live(s) && !group_silent(s))
            continue; /* The remaining edges determine whether the group shares. */
        if (stream_same_group(s, of) &&
            (edge.state > best.state || (edge.state == best.state && edge.age_ms < best.age_ms)))
            best = edge;
    }
    return best;
}

struct sharing_status site_sharing_status(const struct global *g, const struct site *site)
{
    struct sharing_status with_data = {SHARING_CURRENT, -1}, without = {SHARING_OFF, -1};
    const struct stream *s;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        if (!stream_is_first_of_group(s))
            continue;
        struct sharing_status group = group_status(g, s);

        if (group.age_ms < 0) {
            without = group.state > without.state ? group : without;
            group.state = SHARING_PARTIAL;
        }
        with_data.state = group.state < with_data.state ? group.state : with_data.state;
        with_data.age_ms = max_i64(with_data.age_ms, group.age_ms);
    }
    return with_data.age_ms >= 0 ? with_data : without;
}

const char *sharing_state_name(enum sharing_state state)
{
    static const char *const names[] = {"off",   "no_data", "over_limit",
                                        "stale", "partial", "current"};

    return names[state];
}

struct str edge_web_url(const struct stream *s)
{
    return str_from(s->snapshot != NULL && s->snapshot->url != NULL ? s->snapshot->url
                                                                    : s->standby_url);
}

bool site_name_may_match(struct str site, const struct matchers *m)
{
    const struct label l = {STR("site"), site};

    return snapshot_labels_allowed(m, (struct labels){&l, 1});
}

bool site_may_match(const struct global *g, const struct site *site, const struct matchers *m)
{
    return site_is_hub(node_config(g), str_from(site->name)) ||
           site_name_may_match(str_from(site->name), m);
}
