#include "common/core/engine/cluster_driver.h"

#include "common/base/hash.h"
#include "common/core/gossip/gossip_metrics.h"
#include "common/core/gossip/wire/state_parts.h"

/* Makes gossip's seed differ from the other seeds derived from the engine's. */
#define SEED_SALT UINT64_C(0x676f73736970)

/* ---- Gossip events ---- */

static void log_peer(const struct gossip_event *ev, enum log_level level, const char *msg,
                     struct out *out)
{
    OUT_LOG(out, level, "cluster", msg, KV("peer", ev->peer.name),
            KV("address", gossip_address_text(&ev->address, out_arena(out))),
            KV("state", gossip_state_text(ev->peer.state)), KV("tocsin", (bool)ev->peer.is_tocsin));
}

static void log_address(const struct gossip_event *ev, enum log_level level, const char *msg,
                        struct out *out)
{
    OUT_LOG(out, level, "cluster", msg,
            KV("address", gossip_address_text(&ev->address, out_arena(out))), KV("err", ev->text));
}

/* Logs the result of a join attempt. An unreachable peer is retried indefinitely, so only the first
 * of several consecutive failures is a warning. */
static void on_join(struct cluster *m, const struct gossip_event *ev, struct out *out)
{
    if (ev->kind == GOSSIP_JOIN_NAME_CONFLICT) {
        log_address(
            ev, LOG_WARN,
            "a peer has this node's name registered at a different address; will retry joining",
            out);
        return;
    }
    if (ev->kind == GOSSIP_JOIN_OK) {
        m->join_failed_logged = false;
        OUT_LOG(out, LOG_INFO, "cluster", "joined the cluster through a peer",
                KV("address", gossip_address_text(&ev->address, out_arena(out))));
        return;
    }
    log_address(ev, m->join_failed_logged ? LOG_DEBUG : LOG_WARN,
                "failed to join a peer; will retry", out);
    m->join_failed_logged = true;
}

static void on_conflict(const struct gossip_event *ev, struct out *out)
{
    if (ev->peer.self)
        log_peer(ev, LOG_ERROR,
                 "another peer is using this node's name; set a unique --cluster.peer-name", out);
    else
        log_peer(ev, LOG_WARN, "two peers are using the same name", out);
}

static void on_only_tcp(struct cluster *m, const struct gossip_event *ev, struct out *out)
{
    uint64_t n = ++m->only_tcp;

    /* Log only at powers of two, because the problem may persist for a long time. */
    if ((n & (n - 1)) == 0)
        log_peer(ev, LOG_WARN,
                 "peer responds over TCP but not over UDP; check that the firewall allows UDP on "
                 "the cluster port",
                 out);
}

static void on_event(struct cluster *m, const struct gossip_event *ev, struct out *out)
{
    switch (ev->kind) {
    case GOSSIP_JOINED:
        log_peer(ev, LOG_INFO, "peer joined the cluster", out);
        break;
    case GOSSIP_GONE:
        if (!ev->peer.self)
            log_peer(ev, ev->peer.state == GOSSIP_LEFT ? LOG_INFO : LOG_WARN,
                     "peer left the cluster or failed", out);
        break;
    case GOSSIP_SUSPECTED:
        log_peer(ev, LOG_INFO, "peer is not responding and may have failed", out);
        break;
    case GOSSIP_REFUTED:
        log_peer(ev, LOG_INFO, "suspected peer is responding again", out);
        break;
    case GOSSIP_UPDATED:
        log_peer(ev, LOG_INFO, "peer metadata changed", out);
        break;
    case GOSSIP_CONFLICT:
        on_conflict(ev, out);
        break;
    case GOSSIP_ACCUSED:
        OUT_LOG(out, LOG_WARN, "cluster",
                "refuted an incorrect report from a peer about this node's state",
                KV("claim", ev->text));
        break;
    case GOSSIP_JOIN_OK:
    case GOSSIP_JOIN_NAME_CONFLICT:
    case GOSSIP_JOIN_FAILED:
        on_join(m, ev, out);
        break;
    case GOSSIP_UNDELIVERED:
        log_address(ev, LOG_DEBUG, "failed to deliver a message to a peer", out);
        break;
    case GOSSIP_LEFT_DONE:
        m->left = true;
        break;
    case GOSSIP_PROCESS_PAUSED:
        m->settled_logged = discovery_ready(m->discovery);
        break;
    case GOSSIP_ONLY_TCP:
        on_only_tcp(m, ev, out);
        break;
    case GOSSIP_REJECTED:
        log_address(ev, LOG_WARN, "rejected a gossip message or connection from a peer", out);
        break;
    case GOSSIP_MESSAGE:
    case GOSSIP_STATE:
        break;
    }
}

bool cluster_next_event(struct cluster *m, struct gossip_event *ret, struct out *out)
{
    if (m->seen == m->out.events_n)
        return false;
    *ret = m->out.events[m->seen++];
    discovery_event(m->discovery, m->now, ret);
    on_event(m, ret, out);
    return true;
}

/* ---- Engine steps ---- */

void cluster_begin(struct cluster *m, struct now now, struct out *out)
{
    m->now = now;
    m->step = (struct engine_cluster){0};
    m->seen = 0;
    gossip_output_init(&m->out, out_arena(out));
}

void cluster_input(struct cluster *m, const struct engine_cluster_input *in)
{
    switch (in->what) {
    case CLUSTER_PACKET:
        gossip_packet(m->gossip, m->now, &in->address, in->bytes, &m->out);
        break;
    case CLUSTER_ACCEPTED:
        m->step.accepted.number = in->number;
        m->step.accepted.conn_id = gossip_accept(m->gossip, m->now, &in->address);
        break;
    case CLUSTER_OPENED:
        gossip_conn_opened(m->gossip, m->now, in->conn_id, &m->out);
        break;
    case CLUSTER_BYTES:
        gossip_conn_bytes(m->gossip, m->now, in->conn_id, in->bytes, &m->out);
        break;
    case CLUSTER_CLOSED:
        gossip_conn_closed(m->gossip, m->now, in->conn_id, in->bytes, &m->out);
        break;
    case CLUSTER_RESOLVED:
        discovery_resolved(m->discovery, m->now, m->gossip, in->addresses, in->addresses_n,
                           &m->out);
        break;
    }
}

void cluster_run(struct cluster *m)
{
    if (m->now.mono_ms >= gossip_next_ms(m->gossip))
        gossip_tick(m->gossip, m->now, &m->out);
    if (!m->leaving && m->now.mono_ms >= discovery_next_ms(m->discovery) &&
        discovery_tick(m->discovery, m->now, m->gossip, &m->out))
        m->step.resolve = true;
}

bool cluster_has_settled(struct cluster *m)
{
    if (m->settled_logged || !discovery_ready(m->discovery))
        return false;
    m->settled_logged = true;
    return true;
}

void cluster_leave(struct cluster *m)
{
    if (m->leaving)
        return;
    m->leaving = true;
    gossip_leave(m->gossip, m->now, &m->out);
}

int64_t cluster_end(struct cluster *m, struct out *out)
{
    int64_t wake = gossip_next_ms(m->gossip);

    m->step.packets = m->out.packets;
    m->step.packets_n = m->out.packets_n;
    m->step.conns = m->out.ops;
    m->step.conns_n = m->out.ops_n;
    m->step.left = m->left;
    out_cluster(out, &m->step);
    return m->leaving ? wake : min_i64(wake, discovery_next_ms(m->discovery));
}

/* ---- Sending to tocsin peers ---- */

bool cluster_send_all(struct cluster *m, struct str key, struct str data)
{
    struct buf part CLEARED = BUF_EMPTY;
    bool sent;

    part_add(&part, key, data);
    sent =
        part.n <= GOSSIP_SINGLE_PACKET_MAX && gossip_send_all(m->gossip, buf_str(&part), &m->out);
    if (!sent)
        sent = gossip_broadcast(m->gossip, m->now, GOSSIP_TO_TOCSIN, STR_EMPTY, buf_str(&part),
                                &m->out);
    return sent;
}

bool cluster_send(struct cluster *m, struct str peer, struct str key, struct str data)
{
    struct buf part CLEARED = BUF_EMPTY;

    part_add(&part, key, data);
    return gossip_send(m->gossip, m->now, peer, buf_str(&part), &m->out);
}

/* ---- Status and metrics ---- */

bool cluster_settled(const struct cluster *m)
{
    return m->gossip == NULL || discovery_ready(m->discovery);
}

bool cluster_found_no_peers(const struct cluster *m)
{
    return m->gossip != NULL && discovery_found_no_peers(m->discovery);
}

void cluster_metrics(const struct cluster *m, struct metrics *metrics, struct arena *a)
{
    bool enabled = m->gossip != NULL;

    metrics_gauge(metrics, "alertmanager_cluster_enabled", "Whether clustering is enabled.",
                  enabled);
    if (!enabled)
        return;
    gossip_metrics(metrics, m->gossip, m->discovery, a);
    metrics_gauge(metrics, "tocsin_gossip_settled", "Whether cluster membership has settled.",
                  cluster_settled(m));
}

/* ---- Startup and cleanup ---- */

/* Returns the gossip fan-out and retransmit multiplier. As in Alertmanager, both grow with the size
 * of the cluster. */
static unsigned fan_out(size_t peers)
{
    return peers / 2 > 3 ? (unsigned)(peers / 2) : 3;
}

/* Builds the discovery options. A node does not wait for peers if none are configured, none are
 * expected, and it had none in its previous run. */
static struct discovery_options discovery_options_from(const struct cluster_options *o)
{
    return (struct discovery_options){
        .reconnect_interval_ms = o->reconnect_interval_ms,
        .reconnect_timeout_ms = o->reconnect_timeout_ms,
        .settle_interval_ms = 10 * o->timing.gossip_interval_ms,
        .settle_timeout_ms = o->settle_timeout_ms <= 0 ? -1 : o->settle_timeout_ms,
        .has_configured_peers = o->peers_n > 0,
        .skip_initial_settle = o->peers_n == 0 && o->expected <= 1 && !o->had_peers};
}

bool cluster_start(struct cluster *m, const struct cluster_options *options, struct now now,
                   struct out *out)
{
    struct str web = options->web;
    struct gossip_options o = {.name = options->name,
                               .address = options->at,
                               .meta = arena_fmt(out_arena(out), GOSSIP_TOCSIN_META "%s" STR_FMT,
                                                 web.n > 0 ? " " : "", STR_ARG(web)),
                               .label = options->label,
                               .seed = hash_mix(options->seed, SEED_SALT),
                               .timing = options->timing,
                               .local_state = options->local_state,
                               .arg = options->arg};
    struct err err;

    o.timing.user_mult = o.timing.gossip_nodes = fan_out(options->peers_n);
    if (gossip_options_check(&o, &err) < 0) {
        OUT_LOG(out, LOG_ERROR, "cluster", "invalid cluster settings; clustering is disabled",
                KV("err", (const char *)err.text));
        return false;
    }
    m->gossip = gossip_new(&o, now);
    m->discovery = discovery_new(discovery_options_from(options), now);
    discovery_expect(m->discovery, options->expected);
    return true;
}

void cluster_clear(struct cluster *m)
{
    gossip_free(m->gossip);
    discovery_free(m->discovery);
}
