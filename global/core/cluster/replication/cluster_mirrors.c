#include "global/core/cluster/replication/cluster_mirrors.h"

#include "common/core/gossip/wire/state_parts.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/cluster_internal.h"
#include "global/core/cluster/replication/cluster_message.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/cluster/replication/mirrors.h"

#define MESSAGE_BYTES_MAX POLL_ANSWER_MAX
/* Received mirrors take effect immediately and are already stored by their origin, so their commit
 * can wait for the versions that usually follow. */
#define COMMIT_DELAY_MS 20
/* In the `incident` field of a HAVE message, this means that newer mirrors cannot be committed. */
#define STORAGE_FAILING "storage_failing"

static struct cluster_message new_message(const struct global *g, enum cluster_message_kind kind)
{
    return (struct cluster_message){.node = str_from(node_name(g)),
                                    .peer =
                                        gossip_self(node_modules(g)->cluster->base.gossip)->name,
                                    .kind = kind,
                                    .epoch = mirrors_epoch(g),
                                    .last = mirrors_sent_ver(g),
                                    .incident = STR_EMPTY,
                                    .ack = STR_EMPTY};
}

/* ---- sending ---- */

/* Appends this node's committed mirrors that are newer than w->since, as many as fit in one
 * message. Lowers w->upto if some do not fit, and sets w->mirrors_n. */
static void add_mirrors(const struct global *g, struct cluster_message *w, struct buf *b)
{
    size_t n = 0;

    for (const struct mirror *m = mirror_own_after(g, w->since);
         m != NULL && !m->pending && m->ver <= w->upto; m = TAILQ_NEXT(m, link)) {
        if (n > 0 &&
            (b->n + mirror_body_size(m) > MESSAGE_BYTES_MAX || n == CLUSTER_MESSAGE_MIRRORS_MAX)) {
            w->upto = TAILQ_PREV(m, mirror_list, link)->ver;
            break;
        }
        cluster_message_add_mirror(b, m);
        n++;
    }
    w->mirrors_n = n;
}

/* Appends a HAVE message with this node's mirrors that are newer than `since`. If there are none,
 * the message only announces the latest version. Versions above `upto` are left out, unless it is
 * 0. Returns the message's header fields. */
static struct cluster_message build_have_message(const struct global *g, uint64_t since,
                                                 uint64_t upto, struct buf *b)
{
    struct cluster_message w = new_message(g, CLUSTER_MESSAGE_HAVE);
    struct buf mirrors CLEARED = BUF_EMPTY;

    if (node_storage_is_failing(g))
        w.incident = STR(STORAGE_FAILING);
    w.since = since;
    w.upto = upto > since && upto < w.last ? upto : w.last > since ? w.last : since;
    add_mirrors(g, &w, &mirrors);
    cluster_message_add(g, b, &w);
    buf_add_str(b, buf_str(&mirrors));
    return w;
}

/* Broadcasts a message, and returns false if it cannot be queued. Messages that are too long for a
 * packet are sent over connections, one at a time, so that changes made in the meantime are
 * combined into the next message. */
static bool broadcast(struct global_cluster *m, struct str data)
{
    if (data.n > GOSSIP_SINGLE_PACKET_MAX && gossip_stats(m->base.gossip).oversize_waiting > 0)
        return false;
    return cluster_send_all(&m->base, STR(PART_MIRRORS), data);
}

static void send_changes(struct global *g, bool changed)
{
    struct global_cluster *m = node_modules(g)->cluster;
    int64_t now = node_now(g).mono_ms;
    struct cluster_message w;
    struct buf data CLEARED = BUF_EMPTY;

    /* After an epoch change, announce only the new epoch. The other nodes then request all of its
     * mirrors. */
    w = build_have_message(g, mirrors_epoch(g) == m->sent_epoch ? m->sent_ver : mirrors_sent_ver(g),
                           0, &data);
    if (broadcast(m, buf_str(&data))) {
        m->sent_epoch = mirrors_epoch(g);
        m->sent_storage_failing = node_storage_is_failing(g);
        /* If some mirrors did not fit in the message, the other nodes will request them. */
        m->sent_ver = mirrors_sent_ver(g);
        m->count.messages_out++;
        m->count.mirrors_sent += w.mirrors_n;
        m->announce_mono_ms = now + (changed ? CLUSTER_REANNOUNCE_MS : CLUSTER_ANNOUNCE_MS);
        m->retry_mono_ms = TIME_NEVER;
    } else {
        m->count.unsent++;
        m->announce_mono_ms = now + CLUSTER_ANNOUNCE_MS;
        m->retry_mono_ms = now + CLUSTER_RETRY_MS;
    }
}

void cluster_mirrors_answer(struct global *g, struct cluster_node *n,
                            const struct cluster_message *w, struct out *out)
{
    struct global_cluster *m = node_modules(g)->cluster;
    uint64_t since;
    struct buf data CLEARED = BUF_EMPTY;

    m->count.requests_in++;
    if (!mirrors_check_reported_version(g, w->epoch, w->since, out))
        return;
    since = w->epoch == mirrors_epoch(g) ? w->since : 0;
    if (node_now(g).mono_ms < n->answer_mono_ms && since == n->answered_since)
        return; /* The same request was answered a moment ago. */
    n->answered_since = since;
    n->answer_mono_ms = node_now(g).mono_ms + CLUSTER_REQUEST_MS / 2;
    m->count.mirrors_sent +=
        build_have_message(g, since, w->epoch == mirrors_epoch(g) ? w->upto : 0, &data).mirrors_n;
    m->count.messages_out +=
        cluster_send(&m->base, str_from(n->peer), STR(PART_MIRRORS), buf_str(&data));
}

/* ---- receiving ---- */

static void request_mirrors(struct global *g, struct str peer, uint64_t epoch,
                            struct version_range gap)
{
    struct cluster_message w = new_message(g, CLUSTER_MESSAGE_ASK);
    struct buf data CLEARED = BUF_EMPTY;

    w.epoch = epoch;
    w.since = gap.since;
    w.upto = gap.upto;
    w.last = 0;
    cluster_message_add(g, &data, &w);
    node_modules(g)->cluster->count.requests_out +=
        cluster_send(&node_modules(g)->cluster->base, peer, STR(PART_MIRRORS), buf_str(&data));
}

/* Returns the first range of missing versions. Its `upto` is 0 if no later version has arrived. */
static struct version_range first_gap(const struct cluster_node *n)
{
    struct version_range gap = {.since = n->upto};

    for (size_t i = 0; i < n->early_n; i++) {
        if (gap.upto == 0 || n->early[i].since < gap.upto)
            gap.upto = n->early[i].since;
    }
    return gap;
}

/* Repeats the request to each node whose mirrors are still missing, unless the cluster reports that
 * node as dead. Returns the next wake-up time. */
static int64_t repeat_requests(struct global *g)
{
    int64_t now = node_now(g).mono_ms, wake = TIME_NEVER;

    for (size_t i = 0; i < node_modules(g)->cluster->nodes_n; i++) {
        struct cluster_node *n = &node_modules(g)->cluster->nodes[i];

        if (!n->needs_request || global_cluster_liveness(g, str_from(n->name)) == CLUSTER_NODE_DEAD)
            continue;
        if (now >= n->request_mono_ms) {
            n->request_mono_ms = now + CLUSTER_REQUEST_MS;
            request_mirrors(g, str_from(n->peer), n->epoch, first_gap(n));
        }
        wake = min_i64(wake, n->request_mono_ms);
    }
    return wake;
}

void cluster_mirrors_joined(struct global *g, struct str peer)
{
    /* By default, a node's name in the cluster is the name in its certificate. Otherwise, the
     * stored position applies from the second request on. */
    struct peer_position stored = peer_position_of(g, peer);

    for (size_t i = 0; i < node_modules(g)->cluster->nodes_n; i++) {
        if (str_eq_c(peer, node_modules(g)->cluster->nodes[i].peer)) {
            node_modules(g)->cluster->nodes[i].needs_request = true;
            return;
        }
    }
    request_mirrors(g, peer, stored.epoch, (struct version_range){.since = stored.upto});
}

/* Passes the message's mirrors to mirror_receive. Returns false if any of them was rejected because
 * the mirror table is full. */
static bool receive_mirrors(struct global *g, const struct cluster_message *w, struct out *out)
{
    bool room = true;

    for (size_t i = 0; i < w->mirrors_n; i++) {
        switch (mirror_receive(g, &w->mirrors[i], out)) {
        case MIRROR_NEW:
            node_modules(g)->cluster->count.mirrors_accepted++;
            out_delay_rows(out, COMMIT_DELAY_MS);
            break;
        case MIRROR_OLD:
            break;
        /* The mirror may be signed with an older key, so requesting it again would not help. */
        case MIRROR_FORGED:
            node_modules(g)->cluster->count.rejected[CLUSTER_REJECTED_MAC]++;
            break;
        case MIRROR_NO_ROOM:
            room = false;
            break;
        }
    }
    return room;
}

/* Returns whether the message continues from the versions already received from the node, without a
 * gap. */
static bool is_contiguous(const struct cluster_node *n, const struct cluster_message *w)
{
    return w->epoch == n->epoch ? w->since <= n->upto : w->epoch > n->epoch && w->since == 0;
}

/* Remembers the versions in a message that arrived after a gap. If there is no room, these versions
 * are requested again later. */
static void remember_early(struct cluster_node *n, const struct cluster_message *w)
{
    if (n->early_n > 0 && n->early[n->early_n - 1].upto == w->since)
        n->early[n->early_n - 1].upto = w->upto;
    else if (n->early_n < CLUSTER_EARLY_RANGES_MAX)
        n->early[n->early_n++] = (struct version_range){w->since, w->upto};
}

/* Advances the position to the end of a contiguous message, and then past the versions that arrived
 * early and follow without a gap. */
static void advance_position(struct cluster_node *n, const struct cluster_message *w)
{
    size_t i = 0;

    if (w->epoch != n->epoch)
        n->early_n = 0;
    n->epoch = w->epoch;
    n->upto = w->upto;
    while (i < n->early_n) {
        if (n->early[i].since > n->upto) {
            i++;
            continue;
        }
        if (n->early[i].upto > n->upto)
            n->upto = n->early[i].upto;
        n->early[i] = n->early[--n->early_n];
        i = 0;
    }
}

void cluster_mirrors_receive(struct global *g, struct cluster_node *n,
                             const struct cluster_message *w, struct out *out)
{
    node_modules(g)->cluster->count.messages_in++;
    n->storage_failing = str_eq_c(w->incident, STORAGE_FAILING);
    if (!receive_mirrors(g, w, out)) {
        node_modules(g)->cluster->count.rejected[CLUSTER_REJECTED_FULL]++;
        n->needs_request = true;
        n->request_mono_ms = node_now(g).mono_ms + CLUSTER_FULL_MS;
        return;
    }
    if (is_contiguous(n, w) && (w->epoch > n->epoch || w->upto > n->upto)) {
        advance_position(n, w);
        peer_position_advance(g, w->node, n->epoch, n->upto, out);
        n->needs_request = w->last > n->upto || n->early_n > 0;
        /* Request the rest of a truncated message immediately. */
        n->request_mono_ms = min_i64(
            n->request_mono_ms, node_now(g).mono_ms + (w->last > n->upto ? 0 : CLUSTER_REQUEST_MS));
        return;
    }
    if (w->epoch == n->epoch && w->since > n->upto && w->upto > w->since)
        remember_early(n, w);
    /* Send a request even if the node is behind the versions received from it. It may have lost its
     * database, and the request lets it detect that. */
    n->needs_request = w->epoch != n->epoch || w->last != n->upto;
}

bool cluster_mirrors_expect(const struct global *g, const struct mirror_wire *w)
{
    for (size_t i = 0; i < node_modules(g)->cluster->nodes_n; i++) {
        const struct cluster_node *n = &node_modules(g)->cluster->nodes[i];

        if (str_eq_c(w->origin, n->name))
            return n->epoch == w->epoch && n->upto < w->ver &&
                   global_cluster_liveness(g, w->origin) == CLUSTER_NODE_ALIVE;
    }
    return false;
}

/* ---- end of the engine step ---- */

int64_t cluster_mirrors_send(struct global *g)
{
    struct global_cluster *m = node_modules(g)->cluster;
    int64_t now = node_now(g).mono_ms;
    bool changed = mirrors_epoch(g) != m->sent_epoch || mirrors_sent_ver(g) != m->sent_ver ||
                   node_storage_is_failing(g) != m->sent_storage_failing;
    bool may_send = m->retry_mono_ms == TIME_NEVER || now >= m->retry_mono_ms;

    /* This node is alone. A node that joins later receives an announcement and requests what it
     * needs. */
    if (gossip_present_tocsin(m->base.gossip) <= 1)
        return TIME_NEVER;
    if ((changed && may_send) || now >= m->announce_mono_ms)
        send_changes(g, changed);
    return min_i64(repeat_requests(g), min_i64(m->announce_mono_ms, m->retry_mono_ms));
}
