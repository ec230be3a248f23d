#include "global/core/views/sharing/receive.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/model/site_label.h"
#include "common/core/schema/scalar.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/edge_snapshot.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"

#include <errno.h>

/* These limits leave room for the counts of omitted alerts, and for inherited records. */
#define EDGE_RECORDS_MAX 8192
#define EDGE_MEMORY_MAX (3 * SNAPSHOT_BYTES_MAX)
/* A new snapshot cannot use the last tenth, so that the existing ones can still change. */
#define ADMISSION_MEMORY_MAX (SNAPSHOTS_MEMORY_MAX / 10 * 9)
#define FRESH_MS (INT64_C(3) * SNAPSHOT_CONFIRM_MS)

struct snapshots {
    uint64_t version, rejected;
};

struct snapshots *snapshots_new(void)
{
    return xcalloc(1, sizeof(struct snapshots));
}

uint64_t snapshots_version(const struct global *g)
{
    uint64_t version = node_modules(g)->snapshots->version;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (s->snapshot != NULL && !stream_connected(s))
            version = hash_mix(version, s->number);
    }
    return version;
}

static size_t memory_used(const struct global *g)
{
    size_t bytes = 0;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
        bytes += s->snapshot != NULL ? s->snapshot->bytes : 0;
    return bytes;
}

bool snapshot_is_fresh(const struct global *g, const struct stream *s)
{
    return s->snapshot != NULL && s->snapshot->series != 0 && stream_connected(s) &&
           node_now(g).mono_ms - s->snapshot->received_mono_ms <= FRESH_MS;
}

void snapshots_on_heartbeat(struct global *g, struct stream *s)
{
    struct stream *edge;

    if (s->reported.snapshots)
        return;
    TAILQ_FOREACH (edge, &s->site->streams, site_link) {
        if (edge->snapshot == NULL || !stream_same_group(edge, s) ||
            (edge != s && stream_live(edge)))
            continue;
        edge_snapshot_free(edge->snapshot);
        edge->snapshot = NULL;
        node_modules(g)->snapshots->version++;
    }
}

static void begin_series(struct stream *s, const struct snapshot_part *p)
{
    struct err err;
    bool has_url = p->url.n <= STREAM_URL_MAX && config_check_url(p->url, &err) == 0;

    if (s->snapshot == NULL)
        s->snapshot = xcalloc(1, sizeof(*s->snapshot));
    VEC_EACH (s->snapshot, struct snapshot_entry, e)
        e->inherited = true;
    s->snapshot->series = p->series;
    free(s->snapshot->url);
    s->snapshot->url = has_url ? xstrndup(p->url.p, p->url.n) : NULL;
}

static void apply_changes(const struct global *g, const struct stream *s,
                          const struct snapshot_part *p, struct arena *a)
{
    for (size_t i = 0; i < p->removed_n; i++)
        edge_snapshot_remove(s->snapshot, p->removed[i]);
    for (size_t i = 0; i < p->records_n; i++) {
        struct snapshot_record r = p->records[i];

        /* A hub's silences and omitted alerts can be about any of its sites. */
        if (r.kind == SNAPSHOT_ALERT)
            r.labels = labels_at_site(a, r.labels, hub_site_of(g, s, r.labels, r.for_site));
        else if (!site_is_hub(node_config(g), str_from(s->site->name)))
            r.labels = labels_at_site(a, r.labels, str_from(s->site->name));
        edge_snapshot_put(s->snapshot, &r);
    }
}

/* Returns the limit that the snapshot exceeds, or NULL. */
static const char *exceeded_limit(const struct global *g, const struct edge_snapshot *s)
{
    if (s->n > EDGE_RECORDS_MAX || s->bytes > EDGE_MEMORY_MAX)
        return "the edge shares too many alerts and silences";
    if (memory_used(g) > (s->was_complete ? SNAPSHOTS_MEMORY_MAX : ADMISSION_MEMORY_MAX))
        return "the global node has no room for more local alerts; limit them with share.matchers";
    return NULL;
}

/* Removes the records that the complete snapshot of a settled edge has superseded. */
static void remove_superseded(struct global *g, const struct stream *by)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &by->site->streams, site_link) {
        if (s->snapshot == NULL || s->snapshot->series == 0 || !stream_same_group(s, by))
            continue;
        size_t before = s->snapshot->n;

        if (s != by && !snapshot_is_fresh(g, s))
            edge_snapshot_discard(s->snapshot);
        else if (s->snapshot->complete)
            edge_snapshot_remove_inherited(s->snapshot);
        node_modules(g)->snapshots->version += s->snapshot->n != before;
    }
}

static void reject(struct global *g, const struct engine_request *r, int status, const char *why,
                   struct out *out)
{
    node_modules(g)->snapshots->rejected++;
    OUT_LOG(out, LOG_WARN, "sharing",
            "rejected the local alerts of an edge; paging is not affected",
            KV("site", r->who.identity.site), KV("node", r->who.identity.node), KV("error", why));
    out_reply_error(out, r->id, status, "%s", why);
}

static void accept_part(struct global *g, const struct engine_request *r, const struct stream *s,
                        const struct snapshot_part *p, struct out *out)
{
    struct edge_snapshot *snapshot = s->snapshot;
    const char *limit = NULL;

    apply_changes(g, s, p, out_arena(out));
    node_modules(g)->snapshots->version += p->records_n + p->removed_n;
    if (p->records_n > 0 && exceeded_limit(g, snapshot) != NULL) {
        edge_snapshot_remove_inherited(snapshot);
        limit = exceeded_limit(g, snapshot);
    }
    if (limit != NULL) {
        edge_snapshot_discard(snapshot);
        snapshot->over_limit = true;
        reject(g, r, 507, limit, out);
        return;
    }
    snapshot->received_mono_ms = node_now(g).mono_ms;
    snapshot->complete = p->complete;
    snapshot->was_complete |= p->complete;
    snapshot->settled = p->settled;
    snapshot->silences_off = p->silences_off;
    if (p->complete && p->settled)
        remove_superseded(g, s);
    out_reply_json(out, r->id, 200, STR("{\"v\":1}"));
}

static bool belongs_to(const struct stream *s, const struct identity *id)
{
    return strcmp(s->site->name, id->site) == 0 && strcmp(s->group, id->group) == 0 &&
           strcmp(s->node, id->node) == 0;
}

void snapshot_request(struct global *g, const struct engine_request *r, struct out *out)
{
    struct snapshot_part p;
    struct stream *s;
    struct err err;
    int rc = snapshot_part_decode(r->body, out_arena(out), &p, &err);

    if (rc < 0) {
        reject(g, r, rc == -E2BIG ? 413 : 400, err.text, out);
        return;
    }
    s = stream_find(g, p.stream);
    if (s != NULL && !belongs_to(s, &r->who.identity)) {
        reject(g, r, 403, "foreign_stream", out);
        return;
    }
    if (s != NULL && p.first)
        begin_series(s, &p);
    if (s == NULL || s->snapshot == NULL || s->snapshot->series != p.series)
        out_reply_error(out, r->id, 409, "unknown_series");
    else
        accept_part(g, r, s, &p, out);
}

void snapshots_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(m, "tocsin_global_snapshot_bytes",
                  "Memory that the local alerts and silences of the sites use.",
                  (int64_t)memory_used(g));
    metrics_counter(m, "tocsin_global_snapshots_rejected_total",
                    "Total number of requests with local alerts and silences that were rejected "
                    "because they were invalid or exceeded a limit.",
                    node_modules(g)->snapshots->rejected);
}
