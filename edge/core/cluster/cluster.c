#include "edge/core/cluster/cluster.h"

#include "common/base/vec.h"
#include "common/core/api/cluster_status.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/cluster/inhibit_receive.h"
#include "edge/core/cluster/inhibit_send.h"
#include "edge/core/cluster/paging_duty_gossip.h"
#include "edge/core/cluster/peer_turns_gossip.h"
#include "edge/core/cluster/silence_nflog_sync.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"

/* ---- events ---- */

static bool is_about_peers(enum gossip_event_kind kind)
{
    return kind == GOSSIP_JOINED || kind == GOSSIP_GONE || kind == GOSSIP_SUSPECTED ||
           kind == GOSSIP_REFUTED || kind == GOSSIP_UPDATED;
}

/* Records in the database whether an edge without configured peers has had peers anyway. After a
 * restart, those peers need a few seconds to find this edge again, so it must know to wait for
 * them. */
static void set_had_peers(struct edge *e, bool had, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    if (had == cluster->had_peers || edge_options(e)->cluster.peers_n > 0)
        return;
    cluster->had_peers = had;
    edge_cluster_put_rows(e, out);
}

void edge_cluster_put_rows(struct edge *e, struct out *out)
{
    static const struct str key = STR_INIT("others");

    if (edge_modules(e)->cluster->had_peers)
        out_put_delayed(out, EDGE_ROW_CLUSTER, key, STR("{}"));
    else
        out_delete(out, EDGE_ROW_CLUSTER, key);
}

void edge_cluster_restore(struct edge *e)
{
    edge_modules(e)->cluster->had_peers = true;
}

static void on_event(struct edge *e, const struct gossip_event *ev, struct out *out)
{
    edge_modules(e)->cluster->peers_changed |= is_about_peers(ev->kind);
    switch (ev->kind) {
    case GOSSIP_JOINED:
        set_had_peers(e, true, out);
        edge_cluster_sources_joined(e, ev->peer.name);
        break;
    case GOSSIP_GONE:
        edge_cluster_sources_gone(e, ev->peer.name, out);
        break;
    case GOSSIP_MESSAGE:
        gossip_parts_receive_message(e, ev->bytes, out);
        break;
    case GOSSIP_STATE:
        gossip_parts_receive_state(e, ev->bytes, out);
        break;
    case GOSSIP_UNDELIVERED:
        edge_cluster_undelivered(e, ev->bytes);
        break;
    case GOSSIP_PROCESS_PAUSED:
        OUT_LOG(out, LOG_WARN, "cluster",
                "process was paused for several seconds; syncing with peers before sending "
                "notifications");
        break;
    default: /* cluster_next_event has already logged the other events */
        break;
    }
}

static void handle_events(struct edge *e, struct out *out)
{
    struct gossip_event ev;

    while (cluster_next_event(&edge_modules(e)->cluster->base, &ev, out))
        on_event(e, &ev, out);
}

/* ---- steps ---- */

void edge_cluster_begin(struct edge *e, struct now now, struct out *out)
{
    cluster_begin(&edge_modules(e)->cluster->base, now, out);
}

void edge_cluster_input(struct edge *e, const struct engine_cluster_input *in, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    if (cluster->base.gossip == NULL)
        return;
    /* Expire the leases of inhibition sources first, so that a queued message cannot renew an
     * expired lease. */
    edge_cluster_run_sources(e, out);
    cluster_input(&cluster->base, in);
    handle_events(e, out);
}

static void log_if_settled(struct edge *e, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    const struct gossip *g = cluster->base.gossip;

    if (!cluster_has_settled(&cluster->base))
        return;
    set_had_peers(e, gossip_present(g) > 1, out);
    OUT_LOG(out, LOG_INFO, "cluster", "cluster has settled; sending notifications",
            KV("members", gossip_present(g)), KV("position", gossip_position(g)));
}

/* Returns whether a stopping edge may leave the cluster. It first finishes its notifications and
 * gossips their log entries, because the peers would otherwise send those notifications again. It
 * waits for that gossip for at most TURNS_SPREAD_MS, which is also how long the peers wait for
 * it. */
static bool may_leave(struct edge *e, struct now now)
{
    struct edge_cluster *m = edge_modules(e)->cluster;

    if (!edge_is_stopping(e) || notifier_sending(edge_notifier(e)) > 0)
        return false;
    if (m->leave_mono_ms == 0)
        m->leave_mono_ms = now.mono_ms + TURNS_SPREAD_MS;
    return now.mono_ms >= m->leave_mono_ms ||
           (m->bulk[CLUSTER_NFLOG].n == 0 && !gossip_is_sending(m->base.gossip));
}

void edge_cluster_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    if (cluster->base.gossip == NULL)
        return;
    cluster_run(&cluster->base);
    if (may_leave(e, now))
        cluster_leave(&cluster->base);
    handle_events(e, out);
    log_if_settled(e, out);
    edge_cluster_run_duty(e, out); /* must run before edge_cluster_run_turns clears peers_changed */
    edge_cluster_run_turns(e, now, out);
    edge_cluster_run_sources(e, out);
}

int64_t edge_cluster_end(struct edge *e, struct out *out)
{
    struct edge_cluster *m = edge_modules(e)->cluster;
    int64_t wake;

    if (m->base.gossip == NULL)
        return TIME_NEVER;
    wake = gossip_parts_send(e, out);
    handle_events(e, out); /* handle the events caused by the messages sent in this step */
    edge_cluster_log_left_out(e, out);
    return min_i64(wake, cluster_end(&m->base, out));
}

/* ---- life cycle ---- */

struct edge_cluster *edge_cluster_new(const struct edge_options *o,
                                      const struct gossip_part_type *parts, size_t parts_n)
{
    struct edge_cluster *m = xcalloc(1, sizeof(*m));

    m->parts = parts;
    m->parts_n = parts_n;
    if (o->cluster.name.n > 0)
        m->turns = turns_new(o->peer_timeout_ms);
    return m;
}

void edge_cluster_start(struct edge *e, struct now now, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct cluster_options o = edge_options(e)->cluster;

    o.expected = edge_peers_expected(e);
    o.had_peers = cluster->had_peers;
    o.seed = edge_options(e)->seed;
    o.timing.hold_ms = TURNS_HOLD_MS;
    o.local_state = edge_cluster_add_state;
    o.arg = e;
    if (o.name.n == 0 || !cluster_start(&cluster->base, &o, now, out))
        return;
    cluster->peers_changed = true; /* this edge itself is the first member */
    /* Start from the wall clock, so that the numbers exceed those of earlier runs. */
    cluster->message_seq = (uint64_t)max_i64(now.wall_ms, 0) << 20;
    for (unsigned i = 0; i < CLUSTER_CHANNELS; i++) {
        buf_init(&cluster->bulk[i].data, GOSSIP_MESSAGE_MAX);
        cluster->bulk[i].at_mono_ms = TIME_NEVER;
    }
    nflog_watch(edge_nflog(e), edge_cluster_send_entry, e);
    edge_cluster_sources_start(e);
}

void edge_cluster_free(struct edge_cluster *m)
{
    if (m == NULL)
        return;
    for (unsigned i = 0; i < CLUSTER_CHANNELS; i++)
        buf_clear(&m->bulk[i].data);
    VEC_CLEAR(&m->announcements);
    edge_cluster_sources_free(m->sources);
    cluster_clear(&m->base);
    turns_free(m->turns);
    free(m);
}

/* ---- queries ---- */

bool edge_cluster_ready(const struct edge *e)
{
    return cluster_settled(&edge_modules(e)->cluster->base);
}

struct turns *edge_cluster_turns(const struct edge *e)
{
    return edge_modules(e)->cluster->turns;
}

const struct gossip *edge_cluster_gossip(const struct edge *e)
{
    return edge_modules(e)->cluster->base.gossip;
}

bool edge_cluster_found_no_peers(const struct edge *e)
{
    return cluster_found_no_peers(&edge_modules(e)->cluster->base);
}

size_t edge_cluster_position(const struct edge *e)
{
    const struct edge_cluster *cluster = edge_modules(e)->cluster;

    return cluster->base.gossip != NULL ? gossip_position(cluster->base.gossip) : 0;
}

size_t edge_cluster_edge_count(const struct edge *e)
{
    const struct edge_cluster *cluster = edge_modules(e)->cluster;

    return cluster->base.gossip != NULL ? gossip_present_tocsin(cluster->base.gossip) : 1;
}

size_t edge_peers_expected(const struct edge *e)
{
    const struct federation_config *f = edge_config(e) != NULL ? edge_config(e)->federation : NULL;

    return f != NULL ? f->peers.expected : 0;
}

size_t edge_peers_missing(const struct edge *e)
{
    size_t expected = edge_peers_expected(e), here;

    if (expected == 0) /* avoid counting the peers in every step if no number is configured */
        return 0;
    here = edge_cluster_edge_count(e);
    return expected > here ? expected - here : 0;
}

void edge_cluster_expect(struct edge *e, size_t edges)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    if (cluster->base.discovery != NULL)
        discovery_expect(cluster->base.discovery, edges);
}

void edge_cluster_status(const struct edge *e, struct arena *a, struct api_status *ret)
{
    cluster_status(&edge_modules(e)->cluster->base, a, ret);
}

static const struct str channels[CLUSTER_CHANNELS] = {
    [CLUSTER_SILENCES] = STR_INIT("sil"), [CLUSTER_NFLOG] = STR_INIT("nfl")};

static void by_channel(struct metrics *m, const char *name, const char *label,
                       const uint64_t v[CLUSTER_CHANNELS], const char *help)
{
    metrics_family(m, name, "counter", help);
    for (unsigned c = 0; c < CLUSTER_CHANNELS; c++)
        metrics_u64(m, name, &(struct metric_label){label, channels[c]}, 1, v[c]);
}

static void channel_metrics(const struct edge_cluster *cluster, struct metrics *m)
{
    metrics_counter(
        m, "alertmanager_silences_gossip_messages_propagated_total",
        "Total number of gossip messages about silences that were relayed to other peers.",
        cluster->count.relayed[CLUSTER_SILENCES]);
    metrics_counter(m, "alertmanager_nflog_gossip_messages_propagated_total",
                    "Total number of gossip messages about notification log entries that were "
                    "relayed to other peers.",
                    cluster->count.relayed[CLUSTER_NFLOG]);
    metrics_family(m, "tocsin_gossip_records_total", "counter",
                   "Total number of silences and notification log entries received from peers, by "
                   "channel and result.");
    for (unsigned c = 0; c < CLUSTER_CHANNELS; c++)
        for (unsigned i = 0; i < IMPORT_RESULTS; i++)
            metrics_u64(m, "tocsin_gossip_records_total",
                        (struct metric_label[]){{"channel", channels[c]},
                                                {"result", edge_import_result_name(i)}},
                        2, cluster->count.records[c][i]);
    by_channel(m, "tocsin_gossip_changes_total", "channel", cluster->count.sent,
               "Total number of changes broadcast to peers, including changes learned from a full "
               "state sync.");
    by_channel(m, "tocsin_gossip_changes_in_bulk_total", "channel", cluster->count.in_bulk,
               "Total number of changes that were broadcast in bulk messages because the gossip "
               "queue was long.");
    by_channel(m, "tocsin_gossip_changes_dropped_total", "channel", cluster->count.unsent,
               "Total number of local changes that were not broadcast because the gossip queue was "
               "full. The next full state sync includes them.");
    by_channel(m, "tocsin_gossip_state_left_out_total", "channel", cluster->count.left_out,
               "Total number of records omitted from a full state sync because of its size limit. "
               "Silences take priority over notification log entries.");
    by_channel(
        m, "alertmanager_oversized_gossip_message_sent_total", "key", cluster->count.long_sent,
        "Total number of gossip messages sent over TCP because they were too large for a packet.");
    by_channel(m, "alertmanager_oversized_gossip_message_dropped_total", "key",
               cluster->count.long_dropped,
               "Total number of oversized gossip messages dropped because the queue was full.");
    by_channel(m, "alertmanager_oversized_gossip_message_failure_total", "key",
               cluster->count.long_failed,
               "Total number of oversized gossip messages that could not be delivered to a peer.");
    metrics_counter(m, "tocsin_gossip_bad_parts_total",
                    "Total number of messages from peers that could not be parsed.",
                    cluster->count.bad_parts);
    metrics_counter(m, "tocsin_gossip_unknown_parts_total",
                    "Total number of gossip messages received for an unknown channel.",
                    cluster->count.unknown_parts);
}

void edge_cluster_metrics(const struct edge *e, struct metrics *m, struct arena *a)
{
    const struct edge_cluster *cluster = edge_modules(e)->cluster;

    cluster_metrics(&cluster->base, m, a);
    if (cluster->base.gossip == NULL)
        return;
    channel_metrics(cluster, m);
    edge_cluster_turns_metrics(cluster, m);
    edge_cluster_sources_metrics(cluster, m);
    edge_cluster_duty_metrics(e, m);
}
