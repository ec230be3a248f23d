#include "edge/core/cluster/alert_sharing.h"

#include "common/base/hash.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/gossip/wire/protobuf.h"
#include "common/core/gossip/wire/state_parts.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/peer_alerts.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

#include <errno.h>

#define UNCONFIRMED_MS MS_PER_S
#define BATCH_BYTES KIB(256) /* A batch ends with the alert that exceeds this size. */
#define RETRY_MIN_MS 250
#define RETRY_MAX_MS (10 * MS_PER_S)
#define PEERS_CHECK_MS 500
#define SWEEP_MS (10 * MS_PER_S)
/* The sender may still be repeating its alert to the absent peer, so the copy is kept for long
 * enough to escalate. */
#define ABSENT_PEER_MS MS_PER_H

/* The fields before FIELD_FROM are integers. */
enum {
    FIELD_RUN = 1,
    FIELD_BATCH,
    FIELD_CONFIRMS_RUN,
    FIELD_GROUP,
    FIELD_RETRY,
    FIELD_FRESH,
    FIELD_FROM,
    FIELD_ALERT
};

struct shared_alert {
    uint64_t fp;
    uint64_t change; /* The position in the list of changes, or 0 if the alert is not in it. */
    uint64_t source; /* The ID of the peer that last sent the alert, or 0. */
    int64_t received_mono_ms;
    TAILQ_ENTRY(shared_alert) link;
    UT_hash_handle hh;
};

struct peer {
    char *name;
    uint64_t id;
    uint64_t run;             /* 0 until the peer has responded. */
    uint64_t confirmed, sent; /* The peer has, or is being sent, the changes up to these. */
    uint64_t batch;           /* The number of the unconfirmed batch, or 0. */
    uint64_t received;        /* The number of the peer's newest batch. */
    int64_t retry_mono_ms, backoff_ms;
    bool present;
};

struct alert_sharing {
    struct shared_alert *by_fp;
    TAILQ_HEAD(shared_alerts, shared_alert) changes;
    uint64_t last_change, confirmed_by_all, last_batch;
    struct {
        struct peer *v;
        size_t n, cap;
    } peers;
    uint64_t cursor;         /* The last value of uplink_holder_cursor. */
    uint64_t scanned;        /* The spool rows after `cursor` and up to this one are shared. */
    int64_t waiting_mono_ms; /* Since when `cursor` has been behind without moving, or 0. */
    int64_t peers_mono_ms, sweep_mono_ms;
    int64_t replaced_mono_ms; /* When a peer last started with an empty database. */
    bool restored;            /* The copies from the database are tracked. */
    bool had_uplink;
    bool had_peers;   /* The edge has had a peer since it started. */
    bool is_isolated; /* It has lost all global nodes and all peers. */
    uint64_t sent, applied;
};

struct alert_sharing *alert_sharing_new(void)
{
    struct alert_sharing *s = xcalloc(1, sizeof(*s));

    TAILQ_INIT(&s->changes);
    s->replaced_mono_ms = INT64_MIN;
    return s;
}

static void forget(struct alert_sharing *s, struct shared_alert *shared)
{
    if (shared->change != 0)
        TAILQ_REMOVE(&s->changes, shared, link);
    HASH_DEL(s->by_fp, shared);
    free(shared);
}

void alert_sharing_free(struct alert_sharing *s)
{
    struct shared_alert *shared, *next;

    HASH_ITER (hh, s->by_fp, shared, next)
        forget(s, shared);
    VEC_EACH (&s->peers, struct peer, p)
        free(p->name);
    VEC_CLEAR(&s->peers);
    free(s);
}

/* ---- choosing the alerts ---- */

static struct shared_alert *find(const struct alert_sharing *s, uint64_t fp)
{
    struct shared_alert *shared;

    HASH_FIND(hh, s->by_fp, &fp, sizeof(fp), shared);
    return shared;
}

static struct shared_alert *track(struct alert_sharing *s, uint64_t fp)
{
    struct shared_alert *shared = find(s, fp);

    if (shared == NULL) {
        shared = xcalloc(1, sizeof(*shared));
        shared->fp = fp;
        HASH_ADD(hh, s->by_fp, fp, sizeof(fp), shared);
    }
    return shared;
}

static void share(struct alert_sharing *s, uint64_t fp)
{
    struct shared_alert *shared = track(s, fp);

    if (shared->change != 0)
        TAILQ_REMOVE(&s->changes, shared, link);
    shared->change = ++s->last_change;
    TAILQ_INSERT_TAIL(&s->changes, shared, link);
}

void alert_sharing_on_post(struct edge *e, struct alert *a, enum alert_change change,
                           struct now now, struct out *out)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    struct shared_alert *shared = find(s, a->fp);
    bool may_be_copy = a->forwarded && alert_is_reported_firing(a) && (a->from_peer || !a->posted);

    a->posted = true;
    a->posted_resolved = !alert_is_reported_firing(a);
    a->from_peer = a->missed_posts = false;
    a->lost_uplink = s->is_isolated; /* A post that gets through says nothing about the next one. */
    if (may_be_copy && edge_is_federated(e))
        forward_no_longer_copy(e, a, now, out);
    if (shared != NULL && change == ALERT_REFIRED && shared->change <= s->confirmed_by_all)
        forget(s, shared); /* The new firing takes the usual path first. */
    else if (shared != NULL && change != ALERT_QUIET)
        share(s, a->fp);
}

void alert_sharing_add(struct edge *e, const struct alert *a)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;

    if (s->peers.n == 0 || find(s, a->fp) != NULL)
        return;
    if (a->posted)
        share(s, a->fp);
    else /* A restored alert waits for its sender's next post. */
        (void)track(s, a->fp);
}

/* A backlog that the paging node is working through needs no help. Returns when to check again. */
static int64_t share_unconfirmed(struct edge *e, struct now now)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    const struct spool *spool = uplink_spool(edge_uplink(e));
    uint64_t cursor = uplink_holder_cursor(edge_uplink(e));
    struct spool_row row;

    if (cursor != s->cursor || s->scanned > spool_high(spool)) {
        s->waiting_mono_ms = 0;
        s->scanned = 0;
    }
    s->cursor = cursor;
    if (cursor >= spool_high(spool))
        return TIME_NEVER;
    if (s->waiting_mono_ms == 0)
        s->waiting_mono_ms = now.mono_ms;
    if (now.mono_ms < s->waiting_mono_ms + UNCONFIRMED_MS)
        return s->waiting_mono_ms + UNCONFIRMED_MS;
    for (s->scanned = s->scanned > cursor ? s->scanned : cursor;
         spool_next(spool, s->scanned + 1, &row); s->scanned = row.seq) {
        const struct alert *a = alerts_find(edge_alerts(e), row.fp);

        if (a != NULL)
            alert_sharing_add(e, a);
    }
    return TIME_NEVER;
}

/* A peer that was away gets the resolves that it may have missed. It also gets its own alerts back,
 * so that it continues to share them after a restart. */
static void welcome(struct edge *e, struct peer *p)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    p->confirmed = p->batch = 0;
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (alert_fires_for_paging(a)
                ? a->from_peer
                : a->posted_resolved && edge_forwards(e, alert_labels(a, scratch)))
            share(edge_modules(e)->alert_sharing, a->fp);
        arena_reset(scratch);
    }
}

/* ---- peers ---- */

static uint64_t id_of(struct str name)
{
    return xxh64(name.p, name.n, 0);
}

static struct peer *find_peer(const struct alert_sharing *s, uint64_t id)
{
    VEC_EACH (&s->peers, struct peer, p) {
        if (p->id == id)
            return p;
    }
    return NULL;
}

static void update_peers(struct edge *e, struct now now, struct arena *a)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    const struct str *names;
    size_t n = gossip_parts_peers(e, a, &names);

    s->peers_mono_ms = now.mono_ms + (n > 0 ? PEERS_CHECK_MS : 0);
    for (size_t i = 0; i < n; i++) {
        struct peer *p = find_peer(s, id_of(names[i]));

        if (p == NULL) {
            p = VEC_PUSH(&s->peers);
            *p = (struct peer){.name = xstrndup(names[i].p, names[i].n), .id = id_of(names[i])};
        }
        p->present = true;
    }
    for (size_t i = s->peers.n; i-- > 0;) {
        if (s->peers.v[i].present) {
            s->peers.v[i].present = false;
        } else {
            free(s->peers.v[i].name);
            VEC_REMOVE(&s->peers, i);
        }
    }
}

static void restore_copy(const struct spool_row *row, void *e)
{
    struct alert *a = alerts_find(edge_alerts(e), row->fp);

    if (a != NULL)
        peer_alert_restore_origin(e, a);
    if (a != NULL && a->from_peer)
        track(edge_modules(e)->alert_sharing, a->fp)->received_mono_ms = edge_started_at(e).mono_ms;
}

static void mark_lost_uplink(const struct spool_row *row, void *e)
{
    struct alert *a = alerts_find(edge_alerts(e), row->fp);

    if (a != NULL)
        a->lost_uplink = true;
}

/* If the whole host is isolated, the senders' posts may reach only the peers. */
static void watch_uplink(struct edge *e, struct alert_sharing *s)
{
    bool has_uplink = uplink_is_reachable(edge_uplink(e));
    bool is_isolated = !has_uplink && s->had_peers && s->peers.n == 0;

    if ((s->had_uplink && !has_uplink) || (is_isolated && !s->is_isolated))
        spool_each_firing(uplink_spool(edge_uplink(e)), mark_lost_uplink, e);
    s->had_uplink = has_uplink;
    s->had_peers |= s->peers.n > 0;
    s->is_isolated = is_isolated;
    doubt_set_isolated(e, is_isolated);
}

int64_t alert_sharing_run(struct edge *e, struct now now, struct out *out)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    struct shared_alert *shared, *next;

    if (!s->restored && edge_is_federated(e))
        spool_each_firing(uplink_spool(edge_uplink(e)), restore_copy, e);
    s->restored = true;
    if (edge_is_federated(e))
        watch_uplink(e, s);
    if (s->by_fp == NULL || now.mono_ms < s->sweep_mono_ms)
        return s->by_fp != NULL ? s->sweep_mono_ms : TIME_NEVER;
    HASH_ITER (hh, s->by_fp, shared, next) {
        struct alert *a = alerts_find(edge_alerts(e), shared->fp);

        if (a == NULL)
            forget(s, shared);
        else if (alert_fires_for_paging(a) && a->from_peer &&
                 find_peer(s, shared->source) == NULL &&
                 now.mono_ms < shared->received_mono_ms + ABSENT_PEER_MS)
            peer_alert_extend(e, a, MS_PER_MIN + SWEEP_MS, now, out);
    }
    return s->sweep_mono_ms = now.mono_ms + SWEEP_MS;
}

/* ---- messages ---- */

static uint64_t own_run(const struct edge *e)
{
    return id_of(str_from(edge_start_info(e)->boot)) | 1;
}

static uint64_t own_group(const struct edge *e)
{
    struct str group = edge_options(e)->group;

    return xxh64(group.p, group.n, id_of(edge_config(e)->federation->site));
}

static void send_message(struct edge *e, const struct peer *p, uint64_t batch, struct buf *b,
                         bool allow_packet, struct now now)
{
    pb_put_u64(b, FIELD_RUN, own_run(e));
    pb_put_u64(b, FIELD_BATCH, batch);
    pb_put_u64(b, FIELD_GROUP, own_group(e));
    pb_put_u64(b, FIELD_RETRY, !allow_packet);
    if (edge_start_info(e)->fresh)
        pb_put_u64(b, FIELD_FRESH, (uint64_t)(now.mono_ms - edge_started_at(e).mono_ms) + 1);
    pb_add_bytes(b, FIELD_FROM, edge_options(e)->cluster.name);
    (void)gossip_parts_send_to(e, str_from(p->name), STR(PART_ALERTS), buf_str(b), allow_packet);
}

/* Adds the alerts that have changed after `after`, and returns the last change that they cover. */
static uint64_t add_alerts(struct buf *b, struct edge *e, uint64_t after, struct now now,
                           struct arena *scratch)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    const struct shared_alert *shared, *next = NULL;

    TAILQ_FOREACH_REVERSE(shared, &s->changes, shared_alerts, link)
    {
        if (shared->change <= after)
            break;
        next = shared;
    }
    for (; next != NULL && b->n < BATCH_BYTES; next = TAILQ_NEXT(next, link)) {
        const struct alert *a = alerts_find(edge_alerts(e), next->fp);
        size_t opened;

        if (a == NULL ||
            !(alert_fires_for_paging(a) || a->posted_resolved)) /* A copy expires by itself. */
            continue;
        opened = pb_open(b, FIELD_ALERT);
        peer_alert_encode(b, e, a, now, scratch);
        pb_close(b, opened);
        s->sent++;
    }
    return next != NULL ? next->change - 1 : s->last_change;
}

/* Sends one batch at a time. The first is empty, and retries use a connection, in case packets are
 * blocked. */
static int64_t run_peer(struct edge *e, struct peer *p, struct now now, struct arena *scratch)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    struct buf b CLEARED = BUF_EMPTY;
    bool is_retry = p->batch != 0;

    if (p->run != 0 && p->confirmed == s->last_change)
        return TIME_NEVER;
    if (is_retry && now.mono_ms < p->retry_mono_ms)
        return p->retry_mono_ms;
    p->sent = p->run != 0 ? add_alerts(&b, e, p->confirmed, now, scratch) : 0;
    p->batch = ++s->last_batch;
    p->backoff_ms = is_retry ? min_i64(2 * p->backoff_ms, RETRY_MAX_MS) : RETRY_MIN_MS;
    send_message(e, p, p->batch, &b, !is_retry, now);
    return p->retry_mono_ms = now.mono_ms + p->backoff_ms;
}

int64_t alert_sharing_send(struct edge *e, struct now now, struct out *out)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    int64_t wake;

    if (!edge_is_federated(e) || !gossip_parts_can_send(e))
        return TIME_NEVER;
    if (now.mono_ms >= s->peers_mono_ms)
        update_peers(e, now, out_arena(out));
    wake = s->peers.n > 0 ? share_unconfirmed(e, now) : TIME_NEVER;
    s->confirmed_by_all = s->last_change;
    VEC_EACH (&s->peers, struct peer, p) {
        wake = min_i64(wake, run_peer(e, p, now, out_arena(out)));
        if (p->run != 0 && p->confirmed < s->confirmed_by_all)
            s->confirmed_by_all = p->confirmed;
    }
    return wake;
}

/* Returns false if any of the alerts is invalid. */
static bool merge_alerts(struct edge *e, const struct peer *p, const struct received_part *in,
                         struct out *out)
{
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(in->part.data, 0, &fault);
    struct pb_field f;

    bool all_valid = true;

    while (pb_next(&r, &f)) {
        enum peer_alert_result result;
        struct alert *a;

        if (f.number != FIELD_ALERT || f.type != PB_BYTES)
            continue;
        result = peer_alert_merge(e, f.bytes, in->now, &a, out);
        all_valid &= result != PEER_ALERT_INVALID;
        s->applied += result == PEER_ALERT_APPLIED;
        if (result == PEER_ALERT_OUTDATED) {
            share(s, a->fp);
        } else if (a != NULL && (alert_fires_for_paging(a) || result == PEER_ALERT_APPLIED)) {
            struct shared_alert *shared = track(s, a->fp);

            shared->source = p->id;
            shared->received_mono_ms = in->now.mono_ms;
        }
    }
    return all_valid;
}

int alert_sharing_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(in->part.data, 0, &fault);
    struct alert_sharing *s = edge_modules(e)->alert_sharing;
    struct buf reply CLEARED = BUF_EMPTY;
    uint64_t field[FIELD_FROM] = {0};
    struct str from = STR("");
    struct pb_field f;
    struct peer *p;

    while (pb_next(&r, &f)) {
        if (f.number < FIELD_FROM)
            (void)pb_get_u64(&f, &field[f.number]);
        else if (f.number == FIELD_FROM)
            (void)pb_get_text(&r, &f, &from);
    }
    if (fault.why != NULL || field[FIELD_RUN] == 0)
        return -EINVAL;
    if (!edge_is_federated(e) || !gossip_parts_can_send(e) || field[FIELD_GROUP] != own_group(e))
        return 0;
    update_peers(e, in->now, out_arena(out));
    p = find_peer(s, id_of(from));
    if (p == NULL)
        return 0;
    if (p->run != field[FIELD_RUN]) {
        p->run = field[FIELD_RUN];
        p->received = 0;
        if (field[FIELD_FRESH] != 0 && field[FIELD_FRESH] < STANDBY_TIMEOUT_MAX_MS)
            s->replaced_mono_ms =
                max_i64(s->replaced_mono_ms, in->now.mono_ms - (int64_t)field[FIELD_FRESH]);
        welcome(e, p);
    }
    if (field[FIELD_CONFIRMS_RUN] == own_run(e) && field[FIELD_BATCH] == p->batch &&
        p->batch != 0) {
        p->confirmed = p->sent;
        p->batch = 0;
    }
    if (field[FIELD_CONFIRMS_RUN] != 0 || field[FIELD_BATCH] <= p->received)
        return 0;
    p->received = field[FIELD_BATCH];
    pb_put_u64(&reply, FIELD_CONFIRMS_RUN, p->run);
    send_message(e, p, p->received, &reply, field[FIELD_RETRY] == 0, in->now);
    return merge_alerts(e, p, in, out) ? 0 : -EINVAL;
}

bool alert_sharing_reaches_peers(const struct edge *e)
{
    VEC_EACH (&edge_modules(e)->alert_sharing->peers, const struct peer, p) {
        if (p->run == 0 || (p->batch != 0 && p->backoff_ms == RETRY_MAX_MS))
            return false;
    }
    return edge_modules(e)->alert_sharing->peers.n > 0;
}

int64_t alert_sharing_peer_replaced_mono(const struct edge *e)
{
    return edge_modules(e)->alert_sharing->replaced_mono_ms;
}

void alert_sharing_metrics(const struct edge *e, struct metrics *m)
{
    metrics_counter(m, "tocsin_shared_alerts_sent_total",
                    "Total number of critical alert updates that this edge has sent to its peers.",
                    edge_modules(e)->alert_sharing->sent);
    metrics_counter(
        m, "tocsin_shared_alerts_applied_total",
        "Total number of critical alert updates from peers that this edge did not have yet.",
        edge_modules(e)->alert_sharing->applied);
}
