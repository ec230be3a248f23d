#include "edge/core/cluster/paging_duty_gossip.h"

#include "common/base/hash.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/node/node.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

#include <errno.h>

/* Protobuf field numbers of the paging duty message (see docs/formats/gossip.md). */
enum {
    FIELD_PEER = 1,
    FIELD_SEQ = 2,
    FIELD_SITE = 3,
    FIELD_GROUP = 4,
    FIELD_EDGE = 5,
    FIELD_NODE = 6,
    FIELD_LEFT = 7,
    FIELD_GRANTING = 8
};

/* Maximum time that a new grant waits for the cluster to settle. */
#define DUTY_LISTEN_MS (10 * MS_PER_S)

/* Returns the paging duty state, or NULL if the edge has no cluster or no federation. */
static struct edge_duty *duty_of(const struct edge *e)
{
    const struct federation_config *f = edge_config(e) != NULL ? edge_config(e)->federation : NULL;

    return edge_modules(e)->cluster->base.gossip != NULL && f != NULL ? uplink_duty(edge_uplink(e))
                                                                      : NULL;
}

/* ---- sending ---- */

int64_t edge_cluster_send_duty(struct edge *e, struct now now, struct out *out UNUSED)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct edge_duty *d = duty_of(e);
    struct edge_duty_message w;
    struct buf data CLEARED = BUF_EMPTY;

    if (d == NULL || !d->must_announce || m->base.leaving)
        return TIME_NEVER;
    d->must_announce = false;
    if (!edge_duty_message(d, now.mono_ms, &w))
        return TIME_NEVER;
    pb_put_bytes(&data, FIELD_PEER, gossip_self(m->base.gossip)->name);
    pb_put_u64(&data, FIELD_SEQ, ++m->message_seq);
    pb_put_bytes(&data, FIELD_SITE, edge_config(e)->federation->site);
    pb_put_bytes(&data, FIELD_GROUP, edge_options(e)->group);
    pb_put_bytes(&data, FIELD_EDGE, str_from(w.edge));
    pb_put_bytes(&data, FIELD_NODE, str_from(w.node));
    pb_put_u64(&data, FIELD_LEFT, (uint64_t)w.left_ms);
    pb_put_u64(&data, FIELD_GRANTING, w.granting);
    /* A failure is harmless, because the message is repeated with the next heartbeat. */
    (void)cluster_send_all(&m->base, STR(PART_DUTY), buf_str(&data));
    m->duty.sent++;
    return TIME_NEVER;
}

/* ---- receiving ---- */

struct received_duty {
    struct str peer, site, group, edge, node;
    uint64_t seq, left_ms, granting;
};

static void read_field(struct pb_reader *r, const struct pb_field *f, struct received_duty *ret)
{
    struct str *const strings[] = {[FIELD_PEER] = &ret->peer,
                                   [FIELD_SITE] = &ret->site,
                                   [FIELD_GROUP] = &ret->group,
                                   [FIELD_EDGE] = &ret->edge,
                                   [FIELD_NODE] = &ret->node};

    if (f->number == FIELD_SEQ)
        (void)pb_get_u64(f, &ret->seq);
    else if (f->number == FIELD_LEFT)
        (void)pb_get_u64(f, &ret->left_ms);
    else if (f->number == FIELD_GRANTING)
        (void)pb_get_u64(f, &ret->granting);
    else if (f->number < ARRAY_SIZE(strings) && strings[f->number] != NULL)
        (void)pb_get_text(r, f, strings[f->number]);
}

static int read_duty(struct str data, struct received_duty *ret, struct err *err)
{
    struct pb_error fault = {0};
    struct pb_reader r = pb_reader(data, 0, &fault);
    struct pb_field f;

    *ret = (struct received_duty){.peer = STR_EMPTY,
                                  .site = STR_EMPTY,
                                  .group = STR_EMPTY,
                                  .edge = STR_EMPTY,
                                  .node = STR_EMPTY};
    while (pb_next(&r, &f))
        read_field(&r, &f, ret);
    if (fault.why == NULL && (!identity_name_valid(ret->edge) || !identity_name_valid(ret->node)))
        pb_fail(&r, 0, "invalid edge or global node name");
    return pb_result(&fault, "paging duty message", err);
}

/* Returns whether a message is newer than the last one from this peer, and records it if so.
 * Packets are reordered only briefly, so after DUTY_MESSAGE_MS a lower sequence number is accepted
 * too. It means that the peer has restarted with its clock set back. If the table is full, the peer
 * that has been silent the longest is forgotten. */
static bool is_newer(struct edge_cluster_duty *m, struct str peer, uint64_t seq, int64_t now_ms)
{
    uint64_t id = xxh64(peer.p, peer.n, 0);
    struct duty_sender *s = &m->senders[0];

    for (size_t i = 0; i < ARRAY_SIZE(m->senders); i++) {
        if (m->senders[i].id == id) {
            s = &m->senders[i];
            break;
        }
        if (m->senders[i].at_mono_ms < s->at_mono_ms)
            s = &m->senders[i];
    }
    if (s->id == id && seq <= s->seq && now_ms - s->at_mono_ms < DUTY_MESSAGE_MS)
        return false;
    *s = (struct duty_sender){.id = id, .seq = seq, .at_mono_ms = now_ms};
    return true;
}

static bool is_alive(const struct edge_cluster *m, struct str peer)
{
    const struct gossip_peer *g = gossip_find(m->base.gossip, peer);

    return g != NULL && g->is_tocsin && !g->self && g->state == GOSSIP_ALIVE;
}

int edge_cluster_receive_duty(struct edge *e, const struct received_part *in,
                              struct out *out UNUSED)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct edge_duty *d = duty_of(e);
    struct edge_duty_message w = {0};
    struct received_duty h;
    struct err err;

    if (read_duty(in->part.data, &h, &err) < 0)
        return -EINVAL;
    if (d != NULL && is_alive(m, h.peer))
        (void)other_sites_note(e, h.site);
    if (d == NULL || !str_eq(h.site, edge_config(e)->federation->site) ||
        !str_eq(h.group, edge_options(e)->group) || !is_alive(m, h.peer) ||
        !is_newer(&m->duty, h.peer, h.seq, in->now.mono_ms)) {
        m->duty.ignored++;
        return 0;
    }
    memcpy(w.edge, h.edge.p, h.edge.n);
    memcpy(w.node, h.node.p, h.node.n);
    /* cap the value at more than any real term, to prevent overflow */
    w.left_ms = h.left_ms < MS_PER_H ? (int64_t)h.left_ms : MS_PER_H;
    w.granting = h.granting != 0;
    edge_duty_receive(d, &w, in->now.mono_ms);
    if (strcmp(d->granter, w.edge) == 0) {
        memcpy(m->duty.granter, h.peer.p, h.peer.n);
        m->duty.granter_n = h.peer.n;
    }
    m->duty.received++;
    return 0;
}

/* ---- membership ---- */

/* Returns how long this edge waits before it begins a new term, which is DUTY_TURN_MS for each edge
 * that sorts before it. This uses the cluster member names and not the certificate names, which
 * works because any unique order will do. */
static int64_t turn_ms(const struct edge_cluster *m)
{
    struct arena *a CLEARED_ARENA = arena_new(1024);
    const struct gossip_peer **v;
    size_t n = gossip_peers(m->base.gossip, false, a, &v), before = 0;

    for (size_t i = 0; i < n && !v[i]->self; i++)
        before += v[i]->is_tocsin;
    return DUTY_TURN_MS * (int64_t)(before < DUTY_TURNS_MAX ? before : DUTY_TURNS_MAX);
}

/* Delays new grants until the cluster has settled, because the peers may have granted the duty to
 * another node while this edge was down or paused. The delay is limited to DUTY_LISTEN_MS, because
 * there may be no peers. */
static void wait_for_peers(struct edge *e, struct edge_duty *d)
{
    struct edge_cluster *m = edge_modules(e)->cluster;

    if (edge_cluster_ready(e)) {
        m->duty.listens = false;
        d->listen_until_ms = 0;
    } else if (!m->duty.listens) {
        m->duty.listens = true;
        d->listen_until_ms = m->base.now.mono_ms + DUTY_LISTEN_MS;
    }
}

static void log_granter(struct edge *e, const struct edge_duty *d, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_cluster_duty *m = &cluster->duty;
    const char *granter = edge_duty_granter(d, cluster->base.now.mono_ms);

    if (granter[0] == '\0' || strcmp(granter, m->logged) == 0)
        return;
    /* both buffers hold IDENTITY_NAME_MAX + 1 bytes */
    memcpy(m->logged, granter, strlen(granter) + 1);
    OUT_LOG(out, LOG_INFO, "duty", "an edge has assigned paging duty for this site",
            KV("edge", str_from(m->logged)), KV("node", str_from(d->granted)),
            KV("self", (bool)(strcmp(m->logged, d->self) == 0)));
}

void edge_cluster_run_duty(struct edge *e, struct out *out)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    struct edge_duty *d = duty_of(e);

    if (d == NULL)
        return;
    if (m->peers_changed) {
        d->turn_ms = turn_ms(m);
        d->must_announce = true; /* a peer may have joined, so announce the grant again */
    }
    /* A peer that has lost contact with this edge grants full leases, and this edge does not
     * receive their announcements. */
    if (m->peers_changed || m->base.leaving || !edge_cluster_ready(e))
        edge_duty_assume_full_lease(d, m->base.now.mono_ms);
    wait_for_peers(e, d);
    edge_duty_check_granter(d, is_alive(m, (struct str){m->duty.granter, m->duty.granter_n}),
                            m->base.now.mono_ms);
    if (d->splits > m->duty.splits_logged) {
        m->duty.splits_logged = d->splits;
        OUT_LOG(out, LOG_WARN, "duty",
                "edges at this site assigned paging duty to different global nodes; duplicate "
                "pages may have been sent",
                KV("node", str_from(d->granted)), KV("cause", STR("dc_split")));
    }
    log_granter(e, d, out);
}

void edge_cluster_duty_metrics(const struct edge *e, struct metrics *m)
{
    const struct edge_cluster_duty *s = &edge_modules(e)->cluster->duty;
    const char *name = "tocsin_gossip_duty_total";

    metrics_family(m, name, "counter",
                   "Total number of paging duty messages exchanged with the other edges at this "
                   "site, by direction.");
    metrics_labeled(m, name, "direction", "out", s->sent);
    metrics_labeled(m, name, "direction", "in", s->received);
    metrics_counter(m, "tocsin_gossip_duty_ignored_total",
                    "Total number of paging duty messages ignored because they were outdated, for "
                    "another site or not from a live peer.",
                    s->ignored);
}
