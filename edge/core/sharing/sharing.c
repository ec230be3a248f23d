#include "edge/core/sharing/sharing.h"

#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/sharing/snapshot.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"
#include "edge/core/sharing/parts.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

#define SCAN_INTERVAL_MS (5 * MS_PER_S)
#define LARGE_SCAN_INTERVAL_MS (15 * MS_PER_S) /* Applies while the alerts exceed the limits. */
#define TIMEOUT_MS (5 * MS_PER_S)
#define REJECTED_RETRY_MS (5 * MS_PER_MIN)
#define PARTS_PER_S 8
#define REQUEST_OVERHEAD_BYTES 300 /* HTTP headers and TLS framing. */

struct recipient {
    char name[IDENTITY_NAME_MAX + 1];
    struct sent_records sent;
    uint64_t series; /* 0 if the next part begins a new series. */
    bool may_lack_changes;
    int64_t confirm_mono_ms, retry_mono_ms;
};

struct edge_sharing {
    struct encoded_snapshot snapshot;
    struct snapshot_scan *scan; /* NULL between scans. */
    uint64_t scanned_version;
    int64_t scan_mono_ms;

    struct recipient nodes[UPLINK_GLOBALS_MAX]; /* Indexed like uplink.globals. */
    size_t last;                                /* The recipient of the latest request. */
    uint64_t send_id;                           /* 0 if no request is in flight. */
    bool has_sent_changes;                      /* The latest request was not empty. */
    int64_t pause_ms;                           /* The latest request's size divided by the rate. */
    int64_t send_mono_ms;                       /* When the rate allows the next request. */
    uint64_t series_n, bytes, failures;
};

static bool is_enabled(const struct edge *e)
{
    return edge_is_federated(e) && edge_config(e)->federation->share.enabled;
}

static void begin_again(struct recipient *n)
{
    VEC_CLEAR(&n->sent);
    n->series = 0;
    n->confirm_mono_ms = 0;
}

static void discard_snapshot(struct edge_sharing *s)
{
    encoded_snapshot_clear(&s->snapshot);
    snapshot_scan_free(s->scan);
    s->scan = NULL;
    s->scan_mono_ms = 0;
}

struct edge_sharing *edge_sharing_new(void)
{
    return xcalloc(1, sizeof(struct edge_sharing));
}

void edge_sharing_free(struct edge_sharing *s)
{
    discard_snapshot(s);
    for (size_t i = 0; i < UPLINK_GLOBALS_MAX; i++)
        VEC_CLEAR(&s->nodes[i].sent);
    free(s);
}

void edge_sharing_config(struct edge *e)
{
    const struct federation_config *f = edge_config(e)->federation;
    struct edge_sharing *s = edge_modules(e)->sharing;

    discard_snapshot(s); /* It may contain alerts that must not leave the site anymore. */
    for (size_t i = 0; i < UPLINK_GLOBALS_MAX; i++) {
        struct str name =
            is_enabled(e) && i < f->uplink.globals_n ? f->uplink.globals[i].name : STR_EMPTY;
        struct recipient *n = &s->nodes[i];

        if (!str_eq_c(name, n->name))
            begin_again(n);
        str_copy(n->name, sizeof(n->name), name);
        n->retry_mono_ms = 0;
    }
}

static int64_t run_scan(struct edge_sharing *s, const struct edge *e, struct now now)
{
    if (s->scan == NULL) {
        bool settled = uplink_settled(edge_uplink(e), now);
        uint64_t version = hash_mix(
            hash_mix(alerts_changes(edge_alerts(e)), silence_set_changes(edge_silence_set(e))),
            hash_mix(edge_mute_version(e), spool_high(uplink_spool(edge_uplink(e)))));

        if (s->snapshot.arena != NULL && version == s->scanned_version &&
            settled == s->snapshot.settled)
            return TIME_NEVER;
        if (now.mono_ms < s->scan_mono_ms)
            return s->scan_mono_ms;
        s->scanned_version = version;
        s->scan = snapshot_scan_new(e, settled, now);
    }
    if (!snapshot_scan_run(s->scan, e, now, &s->snapshot))
        return now.mono_ms;
    snapshot_scan_free(s->scan);
    s->scan = NULL;
    s->scan_mono_ms =
        now.mono_ms + (s->snapshot.omitted_alerts > 0 ? LARGE_SCAN_INTERVAL_MS : SCAN_INTERVAL_MS);
    for (size_t i = 0; i < UPLINK_GLOBALS_MAX; i++)
        s->nodes[i].may_lack_changes = true;
    return s->scan_mono_ms;
}

/* Returns "" if the node needs no request yet. */
static struct str next_part(struct edge_sharing *s, const struct edge *e, struct recipient *n,
                            struct now now, struct arena *a)
{
    uint64_t rate = edge_config(e)->federation->share.bytes_per_s;
    struct json_writer *w = json_start(a);
    bool first = n->series == 0;
    struct part_result part;
    struct str body;

    if (first)
        n->series = hash_mix(str_hash(str_from(edge_start_info(e)->boot)), ++s->series_n) | 1;
    JSON_PUT(w, KV("v", 1), KV("stream", spool_stream(uplink_spool(edge_uplink(e)))),
             KV_HEX("series", n->series), kv_bool("settled", s->snapshot.settled));
    json_put_flag(w, "silences_off", !edge_config(e)->federation->share.silences);
    if (first)
        JSON_PUT(w, kv_bool("first", true), KV("url", edge_options(e)->external_url));
    part = part_write_changes(
        w, &n->sent, &s->snapshot,
        (size_t)min_i64((int64_t)rate / PARTS_PER_S, SNAPSHOT_PART_BYTES_MAX / 2), now);
    body = json_finish(w);
    n->may_lack_changes = part.has_more;
    s->has_sent_changes = part.changes > 0;
    return part.changes > 0 || now.mono_ms >= n->confirm_mono_ms ? body : STR_EMPTY;
}

static void send_part(struct edge_sharing *s, const struct federation_config *f, size_t node,
                      struct str body, struct now now, struct out *out)
{
    const struct config_node *to = &f->uplink.globals[node];

    s->last = node;
    s->bytes += body.n;
    s->nodes[node].confirm_mono_ms = now.mono_ms + SNAPSHOT_CONFIRM_MS;
    s->pause_ms =
        1 + (int64_t)((body.n + REQUEST_OVERHEAD_BYTES) * MS_PER_S / f->share.bytes_per_s);
    s->send_id =
        out_send(out, &(struct engine_send){.kind = SEND_UPLINK,
                                            .peer = to->name,
                                            .queue = STR(SNAPSHOT_QUEUE),
                                            .method = "POST",
                                            .url = arena_fmt(out_arena(out),
                                                             STR_FMT "/federation/v1/snapshots",
                                                             STR_ARG(to->url)),
                                            .content_type = "application/json",
                                            .body = body,
                                            .timeout_ms = TIMEOUT_MS});
}

/* Serves the nodes in turn. A node that is not ready needs no timer, because each heartbeat causes
 * a step. */
static int64_t run_requests(struct edge_sharing *s, const struct edge *e, struct now now,
                            struct out *out)
{
    const struct federation_config *f = edge_config(e)->federation;
    int64_t wake = TIME_NEVER;

    for (size_t turn = 1; turn <= f->uplink.globals_n && s->send_id == 0; turn++) {
        size_t i = (s->last + turn) % f->uplink.globals_n;
        struct recipient *n = &s->nodes[i];
        int64_t due = max_i64(max_i64(s->send_mono_ms, n->retry_mono_ms),
                              n->may_lack_changes ? 0 : n->confirm_mono_ms);

        if (!uplink_accepts_snapshots(edge_uplink(e), i, now))
            continue;
        if (due <= now.mono_ms) {
            struct str body = next_part(s, e, n, now, out_arena(out));

            if (body.n > 0)
                send_part(s, f, i, body, now, out);
            due = n->confirm_mono_ms;
        }
        wake = min_i64(wake, due);
    }
    return wake;
}

int64_t edge_sharing_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_sharing *s = edge_modules(e)->sharing;
    int64_t wake;

    if (!is_enabled(e) || edge_is_stopping(e))
        return TIME_NEVER;
    wake = run_scan(s, e, now);
    return s->snapshot.arena != NULL ? min_i64(wake, run_requests(s, e, now, out)) : wake;
}

bool edge_sharing_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                            struct out *out)
{
    struct edge_sharing *s = edge_modules(e)->sharing;
    struct recipient *n = &s->nodes[s->last];
    int status = d->outcome == SEND_ANSWERED ? d->status : 0;
    bool is_rejected = status == 400 || status == 413 || status == 507;

    if (s->send_id == 0 || d->send_id != s->send_id)
        return false;
    s->send_id = 0;
    /* The pause begins after the response, so that a slow link stays idle for part of the time. */
    s->send_mono_ms = now.mono_ms + s->pause_ms;
    if (status == 200)
        return true;
    if (status != 0 || s->has_sent_changes)
        begin_again(n);
    if (status == 409) { /* The node does not have the earlier parts, as after a restart. */
        n->retry_mono_ms = now.mono_ms + MS_PER_S;
        return true;
    }
    s->failures++;
    n->retry_mono_ms = now.mono_ms + (is_rejected ? REJECTED_RETRY_MS : SNAPSHOT_CONFIRM_MS);
    OUT_LOG(
        out, is_rejected ? LOG_WARN : LOG_DEBUG, "sharing",
        "failed to share local alerts with a global node; will retry, and paging is not affected",
        KV("node", n->name), KV("status", status),
        KV("error", status != 0 ? snapshot_text(d->body) : d->error));
    return true;
}

void edge_sharing_metrics(const struct edge *e, struct metrics *m)
{
    const struct edge_sharing *s = edge_modules(e)->sharing;

    if (!edge_is_federated(e))
        return;
    metrics_gauge(m, "tocsin_snapshot_alerts",
                  "Number of local alerts that the edge lists for the global nodes.",
                  (int64_t)s->snapshot.alerts);
    metrics_gauge(m, "tocsin_snapshot_alerts_omitted",
                  "Number of local alerts that the edge only counts for the global nodes, because "
                  "they exceed the limits.",
                  (int64_t)s->snapshot.omitted_alerts);
    metrics_counter(m, "tocsin_snapshot_sent_bytes_total",
                    "Total size of the requests that share local alerts and silences.", s->bytes);
    metrics_counter(m, "tocsin_snapshot_requests_failed_total",
                    "Total number of failed requests to share local alerts and silences.",
                    s->failures);
}
