#include "edge/core/cluster/silence_nflog_sync.h"

#include "common/base/vec.h"
#include "common/core/gossip/am_snapshot_reader.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/mute/silence.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/alerts/am_records.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/node/node.h"

#include <errno.h>

static const struct str channel_keys[CLUSTER_CHANNELS] = {
    [CLUSTER_SILENCES] = STR_INIT(PART_SILENCES), [CLUSTER_NFLOG] = STR_INIT(PART_NFLOG)};

/* ---- sending ---- */

/* Builds the name of a broadcast. A broadcast replaces a queued one with the same name, so only the
 * newest version of a silence or log entry is sent. */
static void add_name(struct buf *b, enum cluster_channel c, struct str id)
{
    buf_add_str(b, channel_keys[c]);
    buf_add_char(b, '/');
    buf_add_str(b, id);
}

static bool broadcast(struct edge_cluster *m, enum cluster_channel c, enum gossip_scope scope,
                      struct str name, struct str data)
{
    struct buf part CLEARED = BUF_EMPTY;
    bool room;

    part_add(&part, channel_keys[c], data);
    room = gossip_broadcast(m->base.gossip, m->base.now, scope, name, buf_str(&part), &m->base.out);
    if (part.n > GOSSIP_PACKED_MAX)
        (room ? m->count.long_sent : m->count.long_dropped)[c]++;
    return room;
}

/* A peer receives one packet per gossip interval, and a packet holds about ten records. If more
 * than that are queued, new records are collected for BULK_MS and sent to each peer over TCP. */
#define QUEUED_MAX 10
#define BULK_BYTES KIB(64)
#define BULK_MS 100

static bool is_busy(const struct edge_cluster *m, enum cluster_channel c)
{
    return m->bulk[c].n > 0 || gossip_stats(m->base.gossip).broadcasts_waiting >= QUEUED_MAX;
}

static void flush_bulk(struct edge_cluster *m, enum cluster_channel c)
{
    bool room = broadcast(m, c, GOSSIP_TO_ALL, STR_EMPTY, buf_str(&m->bulk[c].data));

    (room ? m->count.sent : m->count.unsent)[c] += m->bulk[c].n;
    m->count.in_bulk[c] += room ? m->bulk[c].n : 0;
    buf_reset(&m->bulk[c].data);
    m->bulk[c].n = 0;
    m->bulk[c].at_mono_ms = TIME_NEVER;
}

static void put_bulk(struct edge_cluster *m, enum cluster_channel c, struct str data)
{
    if (m->bulk[c].n > 0 && m->bulk[c].data.n + data.n > BULK_BYTES)
        flush_bulk(m, c);
    buf_add_str(&m->bulk[c].data, data);
    if (m->bulk[c].n++ == 0)
        m->bulk[c].at_mono_ms = m->base.now.mono_ms + BULK_MS;
}

/* Sends the collected records if they are due. Returns the next wake-up time (monotonic). */
static int64_t send_bulk(struct edge_cluster *m, enum cluster_channel c, struct now now)
{
    if (m->bulk[c].at_mono_ms <= now.mono_ms)
        flush_bulk(m, c);
    return m->bulk[c].at_mono_ms;
}

int64_t edge_cluster_send_bulk_silences(struct edge *e, struct now now, struct out *out UNUSED)
{
    return send_bulk(edge_modules(e)->cluster, CLUSTER_SILENCES, now);
}

int64_t edge_cluster_send_bulk_nflog(struct edge *e, struct now now, struct out *out UNUSED)
{
    return send_bulk(edge_modules(e)->cluster, CLUSTER_NFLOG, now);
}

/* Broadcasts the single record in `data`, or adds it to the next bulk message if the queue is
 * busy. */
static void broadcast_record(struct edge_cluster *m, enum cluster_channel c,
                             enum gossip_scope scope, struct str id, struct str data)
{
    struct buf name CLEARED = BUF_EMPTY;

    if (scope == GOSSIP_TO_ALL && is_busy(m, c)) {
        put_bulk(m, c, data);
        return;
    }
    add_name(&name, c, id);
    if (broadcast(m, c, scope, buf_str(&name), data))
        m->count.sent[c]++;
    else
        m->count.unsent[c]++;
}

/* Returns which peers may receive the silence. A silence that some Alertmanagers cannot handle is
 * sent only to tocsin edges. */
static enum gossip_scope scope_of(const struct silence *s)
{
    return edge_record_is_portable(s) ? GOSSIP_TO_ALL : GOSSIP_TO_TOCSIN;
}

void edge_cluster_send_silence(struct edge *e, const struct silence *s)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct buf b CLEARED = BUF_EMPTY;

    if (cluster->base.gossip == NULL)
        return;
    edge_record_add_silence(&b, s);
    broadcast_record(cluster, CLUSTER_SILENCES, scope_of(s), s->id, buf_str(&b));
}

void edge_cluster_send_entry(struct str key, const struct nflog_entry *entry, void *arg)
{
    struct edge *e = arg;
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct buf b CLEARED = BUF_EMPTY;

    if (cluster->base.gossip == NULL)
        return;
    edge_record_add_entry(&b, key, entry);
    if (b.n > 0)
        broadcast_record(cluster, CLUSTER_NFLOG, GOSSIP_TO_ALL, key, buf_str(&b));
}

/* ---- full state ---- */

#define PART_HEAD_MAX 32 /* maximum size of a part's header in a full state */

/* Collects the records of one part up to a size limit. Only complete records are added, because a
 * truncated record would make the rest of the message unreadable. */
struct record_list {
    struct buf data;
    struct buf record; /* the record that record_list_add adds next */
    size_t room;
    uint64_t left_out;
};

static void record_list_add(struct record_list *r)
{
    if (r->data.n + r->record.n <= r->room)
        buf_add_str(&r->data, buf_str(&r->record));
    else
        r->left_out++;
    buf_reset(&r->record);
}

/* Adds the active silences first, then the pending ones, then the expired ones with the most recent
 * first. `to_tocsin` is true if the recipient is a tocsin edge. */
static void add_silences(struct edge *e, struct record_list *r, bool to_tocsin)
{
    static const struct silence_query all = {.states = BIT(SILENCE_PENDING) | BIT(SILENCE_ACTIVE) |
                                                       BIT(SILENCE_EXPIRED)};
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n =
        silence_set_query(edge_silence_set(e), &all, edge_modules(e)->cluster->base.now, a, &v);

    for (size_t i = 0; i < n; i++) {
        if (!to_tocsin && !edge_record_is_portable(v[i]))
            continue;
        edge_record_add_silence(&r->record, v[i]);
        record_list_add(r);
    }
}

struct live_entry { /* Both members are borrowed from the notification log. */
    struct str key;
    const struct nflog_entry *entry;
};

struct live_entries {
    struct live_entry *v;
    size_t n, cap;
    int64_t now_mono_ms;
};

static void list_live_entry(struct str key, const struct nflog_entry *entry, void *arg)
{
    struct live_entries *live = arg;

    if (entry->expires_mono_ms > live->now_mono_ms)
        *VEC_PUSH(live) = (struct live_entry){.key = key, .entry = entry};
}

static int latest_first(const void *a, const void *b)
{
    const struct live_entry *x = a, *y = b;

    if (x->entry->at_wall_ms != y->entry->at_wall_ms)
        return x->entry->at_wall_ms > y->entry->at_wall_ms ? -1 : 1;
    return str_cmp(x->key, y->key);
}

static void add_live_entries(struct record_list *r, const struct live_entries *live)
{
    for (size_t i = 0; i < live->n; i++) {
        edge_record_add_entry(&r->record, live->v[i].key, live->v[i].entry);
        record_list_add(r);
    }
}

/* Adds the unexpired notification log entries. If they do not all fit, the newest are preferred,
 * because a peer is most likely to have missed those. */
static void add_entries(struct edge *e, struct record_list *r)
{
    struct live_entries live = {.now_mono_ms = edge_modules(e)->cluster->base.now.mono_ms};

    nflog_each(edge_nflog(e), list_live_entry, &live);
    add_live_entries(r, &live);
    if (r->left_out > 0) {
        qsort(live.v, live.n, sizeof(*live.v), latest_first);
        buf_reset(&r->data);
        r->left_out = 0;
        add_live_entries(r, &live);
    }
    VEC_CLEAR(&live);
}

/* Silences get the available space first, because a missing silence pages people unnecessarily. */
void edge_cluster_add_state(struct buf *b, const struct gossip_peer *peer, void *arg)
{
    struct edge *e = arg;
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    for (enum cluster_channel c = 0; c < CLUSTER_CHANNELS; c++) {
        struct record_list r = {.data = BUF_EMPTY, .record = BUF_EMPTY, .room = b->max - b->n};

        r.room -= r.room < PART_HEAD_MAX ? r.room : PART_HEAD_MAX;
        if (c == CLUSTER_SILENCES)
            add_silences(e, &r, peer != NULL && peer->is_tocsin);
        else
            add_entries(e, &r);
        full_state_add(b, channel_keys[c], buf_str(&r.data));
        cluster->left_out[c] += r.left_out;
        cluster->count.left_out[c] += r.left_out;
        buf_clear(&r.record);
        buf_clear(&r.data);
    }
}

void edge_cluster_log_left_out(struct edge *e, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    uint64_t *v = cluster->left_out, n;

    if (v[CLUSTER_SILENCES] + v[CLUSTER_NFLOG] == 0)
        return;
    n = ++cluster->count.states_truncated;
    /* Log only when the count is a power of two, because this recurs with every exchange. */
    if ((n & (n - 1)) == 0)
        OUT_LOG(out, LOG_WARN, "cluster",
                "cluster state is too large for a full state sync; some records were omitted",
                KV("silences", v[CLUSTER_SILENCES]), KV("notifications", v[CLUSTER_NFLOG]),
                KV("times", n));
    memset(cluster->left_out, 0, sizeof(cluster->left_out));
}

/* ---- receiving ---- */

/* The result of parsing and merging one record from a message. */
struct merged_record {
    enum import_step step;
    enum import_result result;
    struct err err;
    struct str id;           /* allocated in the scratch arena */
    enum gossip_scope scope; /* the peers to which the record may be relayed */
};

/* How long a peer lists a silence as expired after it was corrected. */
#define CORRECTION_KEPT_MS MS_PER_H

/* M10: corrects a peer that still applies a silence of which this edge has only a tombstone. The
 * record gets a new expiry time, because Alertmanager ignores a record that is past its retention.
 */
static void correct_revived_silence(struct edge *e, const struct silence *stale)
{
    struct now now = edge_modules(e)->cluster->base.now;
    struct silence ended;

    if (silence_state(stale, now) == SILENCE_EXPIRED ||
        silence_set_find(edge_silence_set(e), stale->id) != NULL)
        return;
    ended = *silence_set_find_stored(edge_silence_set(e), stale->id);
    ended.expires_wall_ms = now.wall_ms + CORRECTION_KEPT_MS;
    edge_cluster_send_silence(e, &ended);
}

static void merge_silence(struct edge *e, struct import *im, struct arena *scratch,
                          struct merged_record *t, struct out *out)
{
    struct silence s;

    t->step = import_silence(im, scratch, &s, &t->err);
    if (t->step != IMPORT_RECORD)
        return;
    t->result = edge_import_silence(e, &s, edge_modules(e)->cluster->base.now, out, &t->err);
    if (t->result == IMPORT_KNOWN)
        correct_revived_silence(e, &s);
    t->id = s.id;
    t->scope = scope_of(&s);
}

static void merge_entry(struct edge *e, struct import *im, struct arena *scratch,
                        struct merged_record *t, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct nflog_record r;
    struct buf key = BUF_EMPTY;
    bool just_now;

    t->step = import_nflog(im, scratch, &r, &t->err);
    if (t->step != IMPORT_RECORD)
        return;
    just_now = turns_recently_announced(cluster->turns, turns_group(r.group_key, r.receiver),
                                        cluster->base.now);
    t->result = edge_import_entry(e, &r, just_now, cluster->base.now, scratch, out, &t->err);
    nflog_add_key(&key, r.group_key, r.receiver, arena_str(scratch, r.integration).p, r.index);
    t->id = buf_take(&key, scratch);
    if (t->result == IMPORT_MERGED)
        notifier_sent_by_peer(edge_notifier(e), r.group_key, r.receiver, cluster->base.now, out);
}

static void log_bad(struct edge *e, enum cluster_channel c, const struct err *err, struct out *out)
{
    uint64_t n = edge_modules(e)->cluster->count.records[c][IMPORT_INVALID];

    /* Log only when the count is a power of two, because the record may arrive with every
     * exchange. */
    if ((n & (n - 1)) == 0)
        OUT_LOG(out, LOG_WARN, "cluster", "cannot apply a record from a peer; ignoring it",
                KV("channel", channel_keys[c]), KV("err", (const char *)err->text), KV("times", n));
}

/* Returns whether `data`, together with its channel key, fits into a gossip packet. */
static bool fits_packet(enum cluster_channel c, struct str data)
{
    struct buf part CLEARED = BUF_EMPTY;

    part_add(&part, channel_keys[c], data);
    return part.n <= GOSSIP_PACKED_MAX;
}

/* Relays a message that contained new records, unchanged, as Alertmanager does. A message that is
 * too large for a packet is not relayed, because its origin has sent it to every peer. */
static void relay_message(struct edge_cluster *m, enum cluster_channel c, enum gossip_scope scope,
                          struct str id, struct str data)
{
    struct buf name CLEARED = BUF_EMPTY;

    if (!fits_packet(c, data))
        return;
    if (id.n > 0)
        add_name(&name, c, id);
    m->count.relayed[c] += broadcast(m, c, scope, buf_str(&name), data);
}

/* Merges the records of a received part, and relays the new ones. New records from a full state are
 * relayed individually, because after a network partition it can take minutes until other peers
 * exchange their states. An edge that has not settled yet does not relay them, because to a new
 * member every record is new. */
static void merge_records(struct edge *e, enum cluster_channel c, const struct received_part *in,
                          struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    const struct part *p = &in->part;
    bool relay_records = in->in_full_state && edge_cluster_ready(e);
    struct import im = {.records = p->data, .base = p->data_at};
    struct arena *scratch CLEARED_ARENA = arena_new(0), *ids CLEARED_ARENA = arena_new(256);
    struct str id = STR_EMPTY; /* the record's ID if the message has exactly one record */
    enum gossip_scope scope = GOSSIP_TO_ALL;
    size_t n = 0, new_records = 0;

    for (;;) {
        struct merged_record t = {
            .result = IMPORT_INVALID, .scope = GOSSIP_TO_ALL, .id = STR_EMPTY};
        size_t at = im.at;

        arena_reset(scratch);
        if (c == CLUSTER_SILENCES)
            merge_silence(e, &im, scratch, &t, out);
        else
            merge_entry(e, &im, scratch, &t, out);
        if (t.step == IMPORT_END)
            break;
        id = n++ == 0 ? arena_str(ids, t.id) : STR_EMPTY;
        new_records += t.result == IMPORT_MERGED;
        if (t.scope == GOSSIP_TO_TOCSIN)
            scope = t.scope;
        cluster->count.records[c][t.result]++;
        if (t.result == IMPORT_INVALID)
            log_bad(e, c, &t.err, out);
        if (t.result == IMPORT_MERGED && relay_records)
            broadcast_record(cluster, c, t.scope, t.id, str_sub(p->data, at, im.at));
    }
    if (new_records > 0 && !in->in_full_state)
        relay_message(cluster, c, scope, id, p->data);
}

int edge_cluster_receive_silences(struct edge *e, const struct received_part *in, struct out *out)
{
    merge_records(e, CLUSTER_SILENCES, in, out);
    return 0;
}

int edge_cluster_receive_nflog(struct edge *e, const struct received_part *in, struct out *out)
{
    merge_records(e, CLUSTER_NFLOG, in, out);
    return 0;
}

/* Returns the channel for a part's key, or CLUSTER_CHANNELS if the key is unknown. */
static enum cluster_channel channel_of(struct str key)
{
    enum cluster_channel c = 0;

    while (c < CLUSTER_CHANNELS && !str_eq(key, channel_keys[c]))
        c++;
    return c;
}

void edge_cluster_undelivered(struct edge *e, struct str bytes)
{
    struct part p;
    struct err err;

    if (part_read(bytes, &p, &err) == 0 && channel_of(p.key) < CLUSTER_CHANNELS)
        edge_modules(e)->cluster->count.long_failed[channel_of(p.key)]++;
}
