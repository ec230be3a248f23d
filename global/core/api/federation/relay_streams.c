#include "global/core/api/federation/relay_streams.h"

#include "common/base/vec.h"
#include "global/core/api/federation/ingest.h"
#include "global/core/api/federation/orphaned_alerts.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stale_reports.h"

/* Two reports of an edge's contact that are this close may describe the same request. */
#define TRANSIT_MS 500

/* The request precedes the disconnection, so an edge that a peer reaches stays connected. */
bool relay_is_needed(const struct global *g, const struct stream *s)
{
    return !stream_is_direct(s) || s->last_heard_mono_ms < 0 ||
           node_now(g).mono_ms - s->last_heard_mono_ms >= disconnected_after_ms(g) * 4 / 5;
}

static bool is_after(uint64_t epoch, uint64_t seq, uint64_t than_epoch, uint64_t than_seq)
{
    return epoch != than_epoch ? epoch > than_epoch : seq > than_seq;
}

/* ---- responding ---- */

static bool lacks_list(const struct global *g, const struct relay_request *r)
{
    return streams_hash(g) != r->streams_hash && streams_hash(g) != r->listed_hash;
}

static bool has_changed(const struct stream *s, const struct relay_request *r,
                        const struct relay_cursor *c)
{
    return s != NULL &&
           (r->revision == 0 || s->revision > r->revision ||
            is_after(stream_known(s)->epoch, stream_known(s)->cursor, c->epoch, c->cursor));
}

bool relay_has_news(const struct global *g, const struct relay_request *r)
{
    for (size_t n = 0; n < r->cursors_n; n++) {
        if (has_changed(stream_find(g, r->cursors[n].uuid), r, &r->cursors[n]))
            return true;
    }
    return r->revision == 0 || lacks_list(g, r);
}

/* Only direct contact is passed on, so that two nodes cannot keep a failed edge alive. */
static struct relay_stream describe(const struct global *g, const struct stream *s)
{
    struct relay_stream ret = {.uuid = str_from(s->uuid),
                               .silent = s->silent,
                               .heard_ago_ms = !stream_is_direct(s) || s->last_heard_mono_ms < 0
                                                   ? -1
                                                   : node_now(g).mono_ms - s->last_heard_mono_ms,
                               .standby_url = str_from(s->standby_url),
                               .high_epoch = s->high_epoch,
                               .high = s->high,
                               .firing = s->firing,
                               .reported = s->reported,
                               .settled = s->settled,
                               .standby = !s->lacks_standby};

    memcpy(ret.edge.site, s->site->name, sizeof(ret.edge.site));
    memcpy(ret.edge.group, s->group, sizeof(ret.edge.group));
    memcpy(ret.edge.node, s->node, sizeof(ret.edge.node));
    memcpy(ret.holder, duty_for_stream(g, s) ? node_name(g) : s->holder, sizeof(ret.holder));
    memcpy(ret.granter, s->granter, sizeof(ret.granter));
    return ret;
}

/* Returns when the firing of a released report ended, or 0 for any other report. */
static int64_t released_wall_ms(const struct global *g, const struct report *report)
{
    if (!report->s.firing || report->holds_open)
        return 0;
    return report->ended_elsewhere_wall_ms > 0 ? report->ended_elsewhere_wall_ms
                                               : node_now(g).wall_ms;
}

static struct relay_row row_of(const struct global *g, const struct report *report)
{
    struct relay_row row = {.fp = report->fp, .state = report->s};

    row.state.age_ms = node_now(g).mono_ms - report->firing.episode.from_mono_ms;
    row.state.resolved_age_ms =
        report->s.firing ? -1 : node_now(g).mono_ms - report->firing.episode.to_mono_ms;
    row.state.ended_elsewhere_wall_ms = released_wall_ms(g, report);
    return row;
}

static int by_version(const void *a, const void *b)
{
    const struct report *x = *(const struct report *const *)a,
                        *y = *(const struct report *const *)b;

    return episode_id_cmp((struct episode_id){x->s.epoch, x->s.seq},
                          (struct episode_id){y->s.epoch, y->s.seq});
}

/* The rows and overrides of all streams of one response. */
struct contents {
    struct relay_row rows[RELAY_ROWS_MAX];
    struct relay_override overrides[RELAY_OVERRIDES_MAX];
    size_t rows_n, rows_bytes, overrides_n;
};

static bool is_full(const struct contents *c)
{
    return c->rows_n == RELAY_ROWS_MAX || c->rows_bytes >= RELAY_ROWS_BYTES_MAX;
}

/* Adds the latest row of each alert that has changed after the cursor, oldest first. */
static void add_rows(const struct global *g, const struct stream *s,
                     const struct relay_cursor *after, struct contents *c, struct relay_stream *ret)
{
    struct {
        const struct report **v;
        size_t n, cap;
    } changed = {0};
    const struct report *report;

    TAILQ_FOREACH (report, &s->reports, stream_link) {
        /* An alert with the epoch 0 was moved here from another stream. */
        if (report->s.epoch > 0 &&
            is_after(report->s.epoch, report->s.seq, after->epoch, after->cursor))
            *VEC_PUSH(&changed) = report;
    }
    if (changed.n > 0)
        qsort(changed.v, changed.n, sizeof(void *), by_version);
    ret->rows = &c->rows[c->rows_n];
    while (ret->rows_n < changed.n && !is_full(c)) {
        c->rows[c->rows_n] = row_of(g, changed.v[ret->rows_n++]);
        c->rows_bytes += relay_row_size(&c->rows[c->rows_n++]);
    }
    ret->epoch = stream_known(s)->epoch;
    ret->cursor = stream_known(s)->cursor;
    report = ret->rows_n < changed.n ? changed.v[ret->rows_n] : NULL;
    if (report != NULL && !is_after(report->s.epoch, report->s.seq, ret->epoch, ret->cursor)) {
        ret->epoch = report->s.epoch;
        ret->cursor = report->s.seq - 1;
    }
    VEC_CLEAR(&changed);
}

static void add_overrides(const struct global *g, const struct stream *s, struct contents *c,
                          struct relay_stream *ret)
{
    const struct report *report;

    ret->overrides = &c->overrides[c->overrides_n];
    TAILQ_FOREACH (report, &s->reports, stream_link) {
        const struct relay_override o = {
            report->fp, report->s.epoch, report->s.seq, released_wall_ms(g, report),
            max_i64(0, report->peer_silence_ends_mono_ms - node_now(g).mono_ms)};

        if ((o.ended_wall_ms > 0 || o.silenced_ms > 0) && c->overrides_n < RELAY_OVERRIDES_MAX) {
            c->overrides[c->overrides_n++] = o;
            ret->overrides_n++;
        }
    }
}

void relay_collect(const struct global *g, const struct relay_request *r, struct arena *a,
                   struct relay_response *ret)
{
    struct contents *c = arena_alloc_raw(a, sizeof(*c));

    c->rows_n = c->rows_bytes = c->overrides_n = 0;
    if (lacks_list(g, r)) {
        ret->streams = ARENA_ARRAY(a, struct relay_stream, stream_count(g) + 1);
        for (const struct stream *s = stream_first(g);
             s != NULL && ret->streams_n < RELAY_STREAMS_MAX; s = stream_next(s))
            ret->streams[ret->streams_n++] = describe(g, s);
        ret->revision = 0; /* The next response has the rows. */
        return;
    }
    ret->streams = ARENA_ARRAY(a, struct relay_stream, r->cursors_n + 1);
    for (size_t n = 0; n < r->cursors_n; n++) {
        /* The first stream varies, so that a storm at one site does not block the others. */
        const struct relay_cursor *after = &r->cursors[(n + ret->revision) % r->cursors_n];
        const struct stream *s = stream_find(g, after->uuid);
        struct relay_stream *to = &ret->streams[ret->streams_n];

        if (!has_changed(s, r, after))
            continue;
        ret->streams_n++;
        *to = describe(g, s);
        if (!is_full(c))
            add_rows(g, s, after, c, to);
        if (!stream_connected(s))
            add_overrides(g, s, c, to);
    }
}

/* ---- applying a response ---- */

/* A relayed heartbeat names the holder of paging duty, but never grants it. */
static void apply_contact(struct global *g, struct stream *s, const struct relay_stream *from,
                          struct out *out)
{
    int64_t heard_ms = node_now(g).mono_ms - from->heard_ago_ms;
    bool has_moved = strcmp(s->holder, from->holder) != 0;

    if (heard_ms < max_i64(0, s->last_heard_mono_ms - TRANSIT_MS) || !relay_is_needed(g, s))
        return;
    if (heard_ms > s->last_heard_mono_ms + TRANSIT_MS ? !site_heard_by_peer(g, s, heard_ms, out)
                                                      : !s->is_relayed)
        return;
    duty_note_holder(g, s, str_from(from->holder), str_from(from->granter));
    s->settled = from->settled;
    s->high_epoch = from->high_epoch;
    s->high = from->high;
    s->firing = from->firing;
    bool changed = stream_set_report(s, from->reported);

    if (stream_set_standby(s, from->standby, from->standby_url) || changed)
        stream_put(s, out);
    if (has_moved)
        node_events(g)->on_duty_change(g, s->site, out);
}

static void apply_override(struct global *g, const struct stream *s, const struct relay_override *o,
                           struct out *out)
{
    struct report *report = report_find(s, o->fp);

    if (report == NULL || !report->holds_open || report->s.epoch != o->epoch ||
        report->s.seq != o->seq)
        return;
    report->peer_silence_ends_mono_ms =
        node_now(g).mono_ms + clamp_i64(o->silenced_ms, 0, ORPHAN_SILENCE_MAX_MS);
    if (o->ended_wall_ms > 0)
        report_ended_elsewhere(g, report, o->ended_wall_ms, out);
}

bool relay_apply(struct global *g, const struct relay_stream *from, struct out *out)
{
    struct stream *s = stream_adopt(g, from->uuid, &from->edge, from->silent, out);
    bool has_room;

    if (s == NULL)
        return true;
    if (from->heard_ago_ms >= 0)
        apply_contact(g, s, from, out);
    has_room = ingest_relayed(g, s, from, out);
    if (!has_room)
        OUT_LOG(out, LOG_WARN, "federation",
                "alert limit reached; postponing the alerts that another global node relays",
                KV("site", s->site->name));
    for (size_t n = 0; n < from->overrides_n && !stream_connected(s); n++)
        apply_override(g, s, &from->overrides[n], out);
    reports_review_site(g, s->site, out);
    return has_room;
}
