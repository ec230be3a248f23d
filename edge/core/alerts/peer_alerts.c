#include "edge/core/alerts/peer_alerts.h"

#include "common/core/escalation/stale_state.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/gossip/wire/protobuf.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/forwarded_alert_row.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"

enum { FIELD_ROW = 1, FIELD_AGE };

/* A peer's repeat counts only if it outlasts this edge's own by more than a message may take. */
#define TRANSIT_MS (5 * MS_PER_S)

struct version {
    int64_t starts_wall_ms, ends_wall_ms;
    int64_t
        age_ms; /* The time since the edge first saw the firing, or last received the resolve. */
};

/* Edges share alerts for paging, so they do not compare Alertmanager's view. */
static struct alert paging_view(const struct edge *e, const struct alert *a, struct now now)
{
    struct alert view = *a;

    view.firing = alert_fires_for_paging(a);
    view.starts_wall_ms = paging_starts_wall_ms(e, a);
    view.ends_wall_ms = paging_ends_wall_ms(e, a);
    if (a->kept_firing) {
        view.until_mono_ms = doubt_ends_mono(e, a);
        view.ends_wall_ms = now.wall_ms + view.until_mono_ms - now.mono_ms;
    }
    return view;
}

/* Returns NULL for an alert without reports, whose sender speaks for the whole alert. */
static const struct row_reports *shared_reports(const struct edge *e, const struct alert *a,
                                                struct now now, struct arena *arena)
{
    const struct row_reports *row = doubt_row(e, a, now, arena);

    return row != NULL && row->reports.n > 0 ? row : NULL;
}

static struct version version_of(const struct edge *e, const struct alert *a, struct now now)
{
    int64_t age_ms =
        a->firing ? now.mono_ms - a->changed_state_mono_ms : now.wall_ms - a->updated_wall_ms;
    struct spool_row row;

    /* Only the spool remembers the beginning across a restart. */
    if (a->firing && spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) && row.firing)
        age_ms = now.mono_ms - row.first_seen_mono_ms;
    return (struct version){a->starts_wall_ms, a->ends_wall_ms, max_i64(age_ms, 0)};
}

/* A sender may use the same start time again, so the resolve must also be the later event. Equal
 * end times mean that an edge with a slow clock has received the same resolve, and still counts it
 * as firing. */
static bool ends(struct version resolve, struct version firing, struct now now)
{
    return (start_is_in_future(firing.starts_wall_ms, now.wall_ms) ||
            (is_same_firing(resolve.starts_wall_ms, firing.starts_wall_ms) &&
             firing.starts_wall_ms < resolve.ends_wall_ms)) &&
           (resolve.age_ms <= firing.age_ms || resolve.ends_wall_ms == firing.ends_wall_ms);
}

void peer_alert_encode(struct buf *b, const struct edge *e, const struct alert *a, struct now now,
                       struct arena *scratch)
{
    size_t opened = pb_open(b, FIELD_ROW);
    struct alert view = paging_view(e, a, now);

    alert_row_add(b, &view, shared_reports(e, a, now, scratch), now, scratch);
    pb_close(b, opened);
    /* The arrival time of a copy says nothing about its firing, so it must not outrank a resolve.
     */
    pb_put_u64(b, FIELD_AGE,
               (uint64_t)(view.firing && a->from_peer ? STANDBY_TIMEOUT_MAX_MS
                                                      : version_of(e, &view, now).age_ms));
}

static bool is_sorted(struct labels l)
{
    for (size_t i = 1; i < l.n; i++) {
        if (str_cmp(l.v[i - 1].name, l.v[i].name) >= 0)
            return false;
    }
    return true;
}

static bool decode(struct str bytes, struct arena *a, struct alert_row *row, struct version *ret)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(bytes, 0, &fault);
    struct str json = STR("");
    struct pb_field f;
    uint64_t age_ms = 0;
    struct err err;

    while (pb_next(&r, &f)) {
        if (f.number == FIELD_ROW)
            (void)pb_get_text(&r, &f, &json);
        else if (f.number == FIELD_AGE)
            (void)pb_get_u64(&f, &age_ms);
    }
    if (fault.why != NULL || alert_row_read(json, a, row, &err) < 0)
        return false;
    *ret =
        (struct version){standby_clamp_time(row->in.starts_wall_ms),
                         standby_clamp_time(row->in.ends_wall_ms), (int64_t)(age_ms & INT64_MAX)};
    row->left_ms = clamp_i64(row->left_ms, 1, STANDBY_TIMEOUT_MAX_MS);
    return is_sorted(row->in.labels) && is_sorted(row->in.annotations);
}

void peer_alert_restore_origin(const struct edge *e, struct alert *a)
{
    struct spool_row row;

    if (a->posted || !spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row))
        return;
    a->from_peer = alert_fires_for_paging(a) && str_contains(row.json, STR(",\"copy\":true"));
    a->posted_resolved =
        !alert_is_reported_firing(a) && str_contains(row.json, STR(",\"reason\":\"explicit\""));
}

/* A copy must not replace another sender's firing, which would then resolve with the copy. */
static bool is_separate_firing(const struct alert *a, struct version peer)
{
    return !a->from_peer && !is_same_firing(a->starts_wall_ms, peer.starts_wall_ms);
}

static bool put(struct edge *e, struct alert_input in, const struct row_reports *reports,
                struct now now, struct alert **ret, struct out *out)
{
    enum alert_change change;

    in.starts_wall_ms = min_i64(in.starts_wall_ms, in.ends_wall_ms);
    if (alerts_put(edge_alerts(e), &in, now, ret, &change) < 0 || change == ALERT_IGNORED)
        return false;
    doubt_on_peer(e, *ret, change, &in, reports, now);
    (*ret)->posted = (*ret)->from_peer = true;
    (*ret)->posted_resolved = !(*ret)->firing;
    edge_alert_changed(e, *ret, change, forward_admits(e, 1, out), now, out);
    edge_events_alert(e, *ret, change);
    return true;
}

/* Decides whether the peer's state replaces that of `a`, which is NULL for an unknown alert. */
static enum peer_alert_result compare(const struct edge *e, const struct alert *a,
                                      const struct alert_row *row, struct version peer,
                                      struct now now)
{
    struct version own = a != NULL ? version_of(e, a, now) : (struct version){0};

    if (a != NULL && row->firing && !a->firing && a->posted_resolved && ends(own, peer, now))
        return PEER_ALERT_OUTDATED;
    /* A copy that returns must not revive an alert whose resolve this edge has forgotten. */
    if (row->firing && peer.age_ms == STANDBY_TIMEOUT_MAX_MS && (a == NULL || !a->firing) &&
        !edge_start_info(e)->fresh)
        return PEER_ALERT_IGNORED;
    /* A peer that has missed a pause still has the earlier start time, and may be about to apply
     * the same resolve. Its next repeat shows whether the alert still fires there. */
    if (a != NULL && row->firing && !a->firing && a->posted_resolved && own.age_ms < TRANSIT_MS &&
        own.age_ms <= peer.age_ms && peer.starts_wall_ms < own.starts_wall_ms)
        return PEER_ALERT_IGNORED;
    if (a != NULL && row->firing && a->firing &&
        (is_separate_firing(a, peer) ||
         a->until_mono_ms + TRANSIT_MS >= now.mono_ms + row->left_ms))
        return PEER_ALERT_IGNORED;
    /* A copy follows its peer, even if it has missed that the alert fired again in between. */
    if (a != NULL && !row->firing && (a->firing || peer.starts_wall_ms <= own.ends_wall_ms) &&
        !(a->firing &&
          (ends(peer, own, now) || (a->from_peer && own.starts_wall_ms <= peer.starts_wall_ms))))
        return PEER_ALERT_IGNORED;
    return PEER_ALERT_APPLIED;
}

enum peer_alert_result peer_alert_merge(struct edge *e, struct str bytes, struct now now,
                                        struct alert **ret, struct out *out)
{
    struct alert_row row;
    struct version peer;
    enum peer_alert_result result;
    struct alert view;
    const struct alert *a = NULL;

    *ret = NULL;
    if (!decode(bytes, out_arena(out), &row, &peer))
        return PEER_ALERT_INVALID;
    if (!edge_forwards(e, row.in.labels) ||
        (!row.firing && peer.ends_wall_ms - RESOLVE_AHEAD_MAX_MS > now.wall_ms - peer.age_ms))
        return PEER_ALERT_IGNORED;
    *ret = alerts_find(edge_alerts(e), labels_fingerprint(row.in.labels));
    if (*ret != NULL) {
        peer_alert_restore_origin(e, *ret);
        view = paging_view(e, *ret, now);
        a = &view;
    }
    if (a != NULL && !row.firing && doubt_is_repeated_resolve(e, a, row.reports, now))
        return PEER_ALERT_IGNORED;
    if (a != NULL && !row.firing && a->in_doubt && row.reports != NULL) {
        doubt_on_peer(e, *ret, ALERT_QUIET, NULL, row.reports, now);
        edge_paging_changed(e, *ret, ALERT_QUIET, now, out);
        return PEER_ALERT_APPLIED;
    }
    result = compare(e, a, &row, peer, now);
    if (result != PEER_ALERT_APPLIED) {
        if (a != NULL && a->firing)
            doubt_merge_reports(e, a, row.reports, now);
        return result;
    }
    row.in.starts_wall_ms = peer.starts_wall_ms;
    row.in.ends_wall_ms =
        row.firing ? now.wall_ms + row.left_ms : min_i64(peer.ends_wall_ms, now.wall_ms);
    return put(e, row.in, row.reports, now, ret, out) ? PEER_ALERT_APPLIED : PEER_ALERT_IGNORED;
}

void peer_alert_extend(struct edge *e, struct alert *a, int64_t for_ms, struct now now,
                       struct out *out)
{
    struct alert_strings text;

    if (paging_view(e, a, now).until_mono_ms >= now.mono_ms + for_ms)
        return;
    text = alert_strings_copy(a, out_arena(out));
    (void)put(e,
              (struct alert_input){.labels = text.labels,
                                   .annotations = text.annotations,
                                   .generator_url = text.generator_url,
                                   .starts_wall_ms = a->starts_wall_ms,
                                   .ends_wall_ms = now.wall_ms + 2 * for_ms,
                                   .timeout = true},
              shared_reports(e, a, now, out_arena(out)), now, &a, out);
}
