#include "common/core/gossip/gossip_metrics.h"

static void add_by_type(struct metrics *m, const char *name, const char *help, uint64_t state,
                        uint64_t update)
{
    metrics_family(m, name, "counter", help);
    metrics_labeled(m, name, "msg_type", "full_state", state);
    metrics_labeled(m, name, "msg_type", "update", update);
}

static void add_message_metrics(struct metrics *m, const struct gossip_stats *s)
{
    add_by_type(m, "alertmanager_cluster_messages_received_total",
                "Total number of cluster messages received.", s->states_in.n, s->updates_in.n);
    add_by_type(m, "alertmanager_cluster_messages_received_size_total",
                "Total size of cluster messages received, in bytes.", s->states_in.bytes,
                s->updates_in.bytes);
    add_by_type(m, "alertmanager_cluster_messages_sent_total",
                "Total number of cluster messages sent.", s->states_out.n, s->updates_out.n);
    add_by_type(m, "alertmanager_cluster_messages_sent_size_total",
                "Total size of cluster messages sent, in bytes.", s->states_out.bytes,
                s->updates_out.bytes);
    metrics_gauge(m, "alertmanager_cluster_messages_queued",
                  "Number of cluster messages waiting to be sent.",
                  (int64_t)(s->broadcasts_waiting + s->oversize_waiting));
    metrics_counter(m, "alertmanager_cluster_messages_pruned_total",
                    "Total number of cluster messages dropped because the queue was full.",
                    s->broadcasts_dropped + s->oversize_dropped);
}

static void add_peer_metrics(struct metrics *m, const struct gossip *g, const struct discovery *p)
{
    const struct gossip_stats s = gossip_stats(g);
    const struct discovery_stats ps = discovery_stats(p);

    metrics_gauge(m, "alertmanager_cluster_members",
                  "Number of members in the cluster, including this node.",
                  (int64_t)gossip_present(g));
    metrics_gauge(m, "alertmanager_cluster_failed_peers",
                  "Number of unreachable peers that this node is trying to reconnect to.",
                  (int64_t)ps.failed);
    metrics_gauge(
        m, "alertmanager_cluster_health_score",
        "Health score of this node in the cluster. Lower values are better, and 0 means healthy.",
        gossip_health(g));
    metrics_gauge(
        m, "alertmanager_peer_position",
        "Position of this node in the list of cluster members sorted by name, starting at 0.",
        (int64_t)gossip_position(g));
    metrics_counter(m, "alertmanager_cluster_peer_name_conflicts_total",
                    "Total number of times two peers with different addresses used the same name.",
                    s.conflicts);
    metrics_counter(m, "alertmanager_cluster_peers_joined_total",
                    "Total number of peers that joined the cluster.", ps.joined);
    metrics_counter(m, "alertmanager_cluster_peers_left_total",
                    "Total number of peers that left the cluster or failed.", ps.left);
    metrics_counter(m, "alertmanager_cluster_peers_update_total",
                    "Total number of times a peer's metadata was updated.", ps.updated);
    metrics_counter(m, "alertmanager_cluster_reconnections_total",
                    "Total number of successful reconnections to lost peers.", ps.reconnections);
    metrics_counter(m, "alertmanager_cluster_reconnections_failed_total",
                    "Total number of failed attempts to reconnect to lost peers.",
                    ps.reconnections_failed);
    metrics_counter(m, "alertmanager_cluster_refresh_join_total",
                    "Total number of configured peers joined during a periodic refresh.",
                    ps.refreshes);
    metrics_counter(
        m, "alertmanager_cluster_refresh_join_failed_total",
        "Total number of failed attempts to join a configured peer during a periodic refresh.",
        ps.refreshes_failed);
}

static void ping_histogram(struct metrics *m, struct str peer, const struct gossip_peer_stats *s,
                           struct arena *a)
{
    struct metric_label labels[2] = {{"peer", peer}, {"le", STR_EMPTY}};
    uint64_t n = 0;

    for (size_t i = 0; i < GOSSIP_PING_BUCKETS; i++) {
        n += s->pings[i];
        labels[1].value = i < GOSSIP_PING_BUCKETS - 1
                              ? arena_fmt(a, "%g", gossip_ping_bounds_ms[i] / 1000.0)
                              : STR("+Inf");
        metrics_u64(m, "alertmanager_cluster_pings_seconds_bucket", labels, 2, n);
    }
    metrics_milli(m, "alertmanager_cluster_pings_seconds_sum", labels, 1, (int64_t)s->pings_ms);
    metrics_u64(m, "alertmanager_cluster_pings_seconds_count", labels, 1, n);
}

static void add_per_peer_metrics(struct metrics *m, const struct gossip *g, struct arena *a)
{
    const struct gossip_peer **v;
    size_t n = gossip_peers(g, false, a, &v);

    metrics_family(m, "alertmanager_cluster_peer_info", "gauge",
                   "A metric with a constant value of 1, labeled with this node's peer name.");
    metrics_u64(m, "alertmanager_cluster_peer_info",
                &(struct metric_label){"peer", gossip_self(g)->name}, 1, 1);
    metrics_family(m, "alertmanager_cluster_alive_messages_total", "counter",
                   "Total number of alive messages received, by peer.");
    for (size_t i = 0; i < n; i++)
        metrics_u64(m, "alertmanager_cluster_alive_messages_total",
                    &(struct metric_label){"peer", v[i]->name}, 1,
                    gossip_peer_stats(g, v[i]->name).alive_messages);
    metrics_family(m, "alertmanager_cluster_pings_seconds", "histogram",
                   "Round-trip time of successful probes to peers, in seconds.");
    for (size_t i = 0; i < n; i++) {
        struct gossip_peer_stats s = gossip_peer_stats(g, v[i]->name);

        if (!v[i]->self)
            ping_histogram(m, v[i]->name, &s, a);
    }
}

static void add_tocsin_metrics(struct metrics *m, const struct gossip *g, const struct discovery *p)
{
    const struct gossip_stats s = gossip_stats(g);

    metrics_family(m, "tocsin_gossip_nodes", "gauge", "Number of known cluster members, by state.");
    for (enum gossip_state i = GOSSIP_ALIVE; i <= GOSSIP_LEFT; i++)
        metrics_labeled(m, "tocsin_gossip_nodes", "state", gossip_state_text(i), s.by_state[i]);
    metrics_family(
        m, "tocsin_gossip_refused_total", "counter",
        "Total number of gossip messages and connections that were rejected, by reason.");
    for (enum gossip_reject_reason i = 0; i < GOSSIP_REJECT_REASONS; i++)
        metrics_labeled(m, "tocsin_gossip_refused_total", "reason", gossip_reject_reason_text(i),
                        s.rejected[i]);
    metrics_counter(m, "tocsin_gossip_packets_received_total",
                    "Total number of gossip packets received.", s.packets_in.n);
    metrics_counter(m, "tocsin_gossip_packets_received_bytes_total",
                    "Total size of gossip packets received, in bytes.", s.packets_in.bytes);
    metrics_counter(m, "tocsin_gossip_packets_sent_total", "Total number of gossip packets sent.",
                    s.packets_out.n);
    metrics_counter(m, "tocsin_gossip_packets_sent_bytes_total",
                    "Total size of gossip packets sent, in bytes.", s.packets_out.bytes);
    metrics_counter(m, "tocsin_gossip_streams_accepted_total",
                    "Total number of incoming gossip connections.", s.conns_in.n);
    metrics_counter(m, "tocsin_gossip_streams_opened_total",
                    "Total number of outgoing gossip connections.", s.conns_out.n);
    metrics_counter(m, "tocsin_gossip_probes_total", "Total number of health probes sent to peers.",
                    s.probes);
    metrics_counter(m, "tocsin_gossip_probes_failed_total",
                    "Total number of health probes that received no response.", s.probes_failed);
    metrics_counter(m, "tocsin_gossip_probes_tcp_only_total",
                    "Total number of health probes that succeeded over TCP but not over UDP.",
                    s.tcp_probes_ok);
    metrics_counter(m, "tocsin_gossip_suspicions_total",
                    "Total number of times a peer was suspected of having failed.", s.suspicions);
    metrics_counter(m, "tocsin_gossip_refutations_total",
                    "Total number of times this node refuted a report that it had failed.",
                    s.refutations);
    metrics_counter(
        m, "tocsin_gossip_untold_total",
        "Total number of gossip messages sent over TCP that could not be delivered to a peer.",
        s.undelivered);
    metrics_counter(m, "tocsin_gossip_peers_given_up_total",
                    "Total number of lost peers that this node stopped retrying, because the "
                    "reconnect timeout expired or too many peers were lost.",
                    discovery_stats(p).given_up + discovery_stats(p).evicted);
}

void gossip_metrics(struct metrics *m, const struct gossip *g, const struct discovery *p,
                    struct arena *arena)
{
    const struct gossip_stats s = gossip_stats(g);

    add_peer_metrics(m, g, p);
    add_message_metrics(m, &s);
    add_per_peer_metrics(m, g, arena);
    add_tocsin_metrics(m, g, p);
}
