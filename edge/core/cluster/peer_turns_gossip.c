#include "edge/core/cluster/peer_turns_gossip.h"

#include "common/base/hash.h"
#include "common/base/little_endian.h"
#include "common/base/vec.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/node/node.h"

#include <errno.h>

/* Protobuf field numbers of an announcement (see docs/formats/gossip.md). */
enum { FIELD_PEER = 1, FIELD_SEQ = 2, FIELD_EVENT = 3, FIELD_GROUPS = 4 };

#define GROUP_BYTES 8
/* Maximum number of groups per message, so that it fits into a packet even with the longest peer
 * name. */
#define GROUPS_MAX 48

/* Number of Alertmanagers asked at once. A few are enough, because they replicate their logs to
 * each other. */
#define ASKED_MAX 3
/* Minimum interval between requests. The previous response covers the notifications sent until
 * then. */
#define ASK_AGAIN_MS (TURNS_SPREAD_MS / 2)
/* Each response contains the whole log, so the interval grows by 1 ms for this many log entries. */
#define ASK_ENTRIES_PER_MS 10

static const struct str event_texts[TURN_EVENTS] = {[TURN_BEGUN] = STR_INIT("begun"),
                                                    [TURN_HAS_FAILED] = STR_INIT("failed"),
                                                    [TURN_DONE] = STR_INIT("done"),
                                                    [TURN_ALERT_RESOLVED] = STR_INIT("over")};

/* ---- sending ---- */

void edge_cluster_announce(uint64_t turn_group, enum turn_event event, void *arg)
{
    struct edge *e = arg;
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct queued_announcement announcements = {
        .group = turn_group, .order = cluster->announcements.n, .event = event};

    if (cluster->base.gossip != NULL)
        *VEC_PUSH(&cluster->announcements) = announcements;
}

static void add_groups(struct buf *b, const uint64_t *v, size_t n)
{
    char bytes[GROUPS_MAX * GROUP_BYTES];

    for (size_t i = 0; i < n; i++)
        put_le(bytes + i * GROUP_BYTES, v[i], GROUP_BYTES);
    pb_put_bytes(b, FIELD_GROUPS, (struct str){.p = bytes, .n = n * GROUP_BYTES});
}

static void send_announcement(struct edge_cluster *m, enum turn_event event, const uint64_t *v,
                              size_t n)
{
    struct buf data CLEARED = BUF_EMPTY, part CLEARED = BUF_EMPTY;

    pb_put_bytes(&data, FIELD_PEER, gossip_self(m->base.gossip)->name);
    pb_put_u64(&data, FIELD_SEQ, ++m->message_seq);
    pb_put_u64(&data, FIELD_EVENT, (uint64_t)event + 1);
    add_groups(&data, v, n);
    part_add(&part, STR(PART_TURNS), buf_str(&data));
    if (!gossip_send_all(m->base.gossip, buf_str(&part), &m->base.out))
        (void)gossip_broadcast(m->base.gossip, m->base.now, GOSSIP_TO_TOCSIN, STR_EMPTY,
                               buf_str(&part), &m->base.out);
    m->count.turns_sent[event] += n;
}

static int compare_announcements(const void *x, const void *y)
{
    const struct queued_announcement *a = x, *b = y;

    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    return a->order < b->order ? -1 : a->order > b->order;
}

/* Stores in `ret` the groups whose last announcement in this step was `event`, and returns their
 * number. Earlier announcements are not sent, because peers keep only the latest one per group. */
static size_t groups_with_last_event(const struct edge_cluster *m, enum turn_event event,
                                     uint64_t *ret)
{
    size_t n = 0;

    for (size_t i = 0; i < m->announcements.n; i++) {
        const struct queued_announcement *s = &m->announcements.v[i];

        if (s->event == event && (i + 1 == m->announcements.n || s[1].group != s->group))
            ret[n++] = s->group;
    }
    return n;
}

int64_t edge_cluster_send_turns(struct edge *e, struct now now UNUSED, struct out *out UNUSED)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    uint64_t *groups;

    if (m->announcements.n == 0)
        return turns_next_ms(m->turns);
    groups = xcalloc(m->announcements.n, sizeof(*groups));
    qsort(m->announcements.v, m->announcements.n, sizeof(*m->announcements.v),
          compare_announcements);
    for (enum turn_event event = 0; event < TURN_EVENTS; event++) {
        size_t n = groups_with_last_event(m, event, groups);

        for (size_t i = 0; i < n; i += GROUPS_MAX)
            send_announcement(m, event, groups + i, n - i < GROUPS_MAX ? n - i : GROUPS_MAX);
    }
    m->announcements.n = 0;
    free(groups);
    return turns_next_ms(m->turns);
}

/* ---- Alertmanagers ahead of this edge in the sending order ---- */

void edge_cluster_request_state(void *arg)
{
    struct edge *e = arg;
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct now now = m->base.now;
    const struct gossip_peer **v;
    int64_t again_ms = ASK_AGAIN_MS + (int64_t)nflog_count(edge_nflog(e)) / ASK_ENTRIES_PER_MS;
    struct arena *a CLEARED_ARENA = NULL;
    size_t n, asked = 0;

    if (m->base.gossip == NULL ||
        (m->asked_mono_ms > 0 && now.mono_ms < m->asked_mono_ms + again_ms))
        return;
    m->asked_mono_ms = now.mono_ms;
    a = arena_new(1024);
    n = gossip_peers(m->base.gossip, false, a, &v);
    for (size_t i = 0; i < n && asked < ASKED_MAX; i++)
        asked += !v[i]->is_tocsin && gossip_exchange(m->base.gossip, now, v[i]->name, &m->base.out);
    m->count.asked += asked;
}

int64_t edge_cluster_flush_delay_ms(const struct group *group, struct now now, void *arg)
{
    const struct edge *e = arg;
    const struct edge_cluster *cluster = edge_modules(e)->cluster;
    const struct route *r = group_route(group);
    int64_t sent_mono_ms = INT64_MIN, since;

    if (cluster->turns == NULL || !turns_behind_alertmanager(cluster->turns))
        return 0;
    for (size_t i = 0; i < r->receiver->n; i++) {
        const struct nflog_entry *entry = edge_last_sent(e, group, i);

        if (entry != NULL && entry->firing_n > entry->waived_n &&
            entry->expires_mono_ms > now.mono_ms)
            sent_mono_ms = max_i64(sent_mono_ms, entry->at_mono_ms);
    }
    if (sent_mono_ms == INT64_MIN)
        return 0;
    since = (now.mono_ms - sent_mono_ms) % r->group_interval_ms;
    return since > 0 ? r->group_interval_ms - since : -since;
}

/* ---- receiving ---- */

struct received_turns {
    struct str peer;
    uint64_t seq, event;
    struct str groups;
};

static int read_turns(struct str data, struct received_turns *ret, struct err *err)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(data, 0, &fault);
    struct pb_field f;

    *ret = (struct received_turns){.peer = STR_EMPTY, .groups = STR_EMPTY};
    while (pb_next(&r, &f)) {
        if (f.number == FIELD_PEER)
            (void)pb_get_text(&r, &f, &ret->peer);
        else if (f.number == FIELD_SEQ)
            (void)pb_get_u64(&f, &ret->seq);
        else if (f.number == FIELD_EVENT)
            (void)pb_get_u64(&f, &ret->event);
        else if (f.number == FIELD_GROUPS && f.type == PB_BYTES)
            ret->groups = f.bytes;
    }
    return pb_result(&fault, "announcement", err);
}

int edge_cluster_receive_turns(struct edge *e, const struct received_part *in, struct out *out)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct received_turns h;
    struct err err;

    if (read_turns(in->part.data, &h, &err) < 0 || h.groups.n % GROUP_BYTES != 0)
        return -EINVAL;
    if (h.event == 0 || h.event > TURN_EVENTS) /* ignore event types from later versions */
        return 0;
    for (size_t at = 0; at < h.groups.n; at += GROUP_BYTES) {
        uint64_t group = get_le(h.groups.p + at, GROUP_BYTES);

        if (!turns_receive(m->turns, h.peer, h.seq, group, (enum turn_event)(h.event - 1),
                           m->base.now))
            continue;
        m->count.turns_received[h.event - 1]++;
        if (edge_cluster_ready(e))
            notifier_turn_event(edge_notifier(e), group, m->base.now, out);
        else
            m->waits_changed = true;
    }
    return 0;
}

/* ---- peers ---- */

static struct turn_peer peer_of(const struct gossip_peer *m)
{
    static const int states[] = {[GOSSIP_ALIVE] = TURN_PEER_ALIVE,
                                 [GOSSIP_SUSPECT] = TURN_PEER_SUSPECT,
                                 [GOSSIP_DEAD] = TURN_PEER_DEAD,
                                 [GOSSIP_LEFT] = TURN_PEER_LEFT};

    return (struct turn_peer){.name = m->name,
                              .address = xxh64(m->address.bytes, m->address.n, m->address.port),
                              .self = m->self,
                              .is_tocsin = m->is_tocsin,
                              .state = states[m->state],
                              .since_mono_ms = m->since_mono_ms};
}

/* Passes the current list of peers to the turn table, if it has changed or a timer is due. Returns
 * true if the wait times of notifications may have changed. */
static bool update_peers(struct edge_cluster *m)
{
    const struct gossip_peer **v;
    struct turn_peer *peers;
    struct arena *a CLEARED_ARENA = NULL;
    size_t n;

    if (!m->peers_changed && m->base.now.mono_ms < turns_next_ms(m->turns))
        return false;
    a = arena_new(1024);
    n = gossip_peers(m->base.gossip, true, a, &v);
    peers = ARENA_ARRAY(a, struct turn_peer, n);
    for (size_t i = 0; i < n; i++)
        peers[i] = peer_of(v[i]);
    m->peers_changed = false;
    return turns_peers(m->turns, peers, n, m->base.now);
}

void edge_cluster_run_turns(struct edge *e, struct now now, struct out *out)
{
    struct edge_cluster *m = edge_modules(e)->cluster;

    m->waits_changed |= update_peers(m);
    /* After a process pause, the view of the peers is stale until the cluster has settled again. */
    if (!m->waits_changed || !edge_cluster_ready(e))
        return;
    m->waits_changed = false;
    notifier_turns_changed(edge_notifier(e), now, out);
}

void edge_cluster_turns_metrics(const struct edge_cluster *cluster, struct metrics *m)
{
    metrics_family(m, "tocsin_gossip_turns_total", "counter",
                   "Total number of announcements exchanged with peers about notification attempts "
                   "and about alerts that resolved before a notification was sent.");
    for (unsigned i = 0; i < TURN_EVENTS; i++) {
        struct metric_label labels[] = {{"news", event_texts[i]}, {"direction", STR("out")}};

        metrics_u64(m, "tocsin_gossip_turns_total", labels, 2, cluster->count.turns_sent[i]);
        labels[1].value = STR("in");
        metrics_u64(m, "tocsin_gossip_turns_total", labels, 2, cluster->count.turns_received[i]);
    }
    metrics_counter(m, "tocsin_gossip_asked_total",
                    "Total number of times this edge requested the notification log of an "
                    "Alertmanager peer before sending a notification in its place.",
                    cluster->count.asked);
}
