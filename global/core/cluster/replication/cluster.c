#include "global/core/cluster/replication/cluster.h"

#include "common/base/aead.h"
#include "common/base/hash.h"
#include "common/core/api/cluster_status.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster_internal.h"
#include "global/core/cluster/replication/cluster_message.h"
#include "global/core/cluster/replication/cluster_mirrors.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/config/config.h"

#define RELAY_PURPOSE STR("relay")
#define EDITS_PURPOSE STR("edits")

static const char *const rejection_names[CLUSTER_REJECTIONS] = {[CLUSTER_REJECTED_MALFORMED] =
                                                                    "form",
                                                                [CLUSTER_REJECTED_MAC] = "mac",
                                                                [CLUSTER_REJECTED_FULL] = "room"};

/* ---- other nodes ---- */

static struct cluster_node *node_find(const struct global *g, struct str name)
{
    for (size_t i = 0; i < node_modules(g)->cluster->nodes_n; i++) {
        if (str_eq_c(name, node_modules(g)->cluster->nodes[i].name))
            return &node_modules(g)->cluster->nodes[i];
    }
    return NULL;
}

/* Returns the entry for the message's sender, and creates it if necessary. Returns NULL if the
 * table is full, the sender's cluster name is too long, or the sender uses this node's name. */
static struct cluster_node *sender_node(struct global *g, const struct cluster_message *w)
{
    struct global_cluster *m = node_modules(g)->cluster;
    struct cluster_node *n = node_find(g, w->node);

    if (str_eq_c(w->node, node_name(g)) || w->peer.n > CLUSTER_PEER_MAX)
        return NULL;
    if (n == NULL && m->nodes_n == CLUSTER_NODES_MAX)
        return NULL;
    if (n == NULL) {
        struct peer_position stored = peer_position_of(g, w->node);

        n = &m->nodes[m->nodes_n++];
        n->epoch = stored.epoch;
        n->upto = stored.upto;
        memcpy(n->name, w->node.p, w->node.n);
        n->request_mono_ms = n->answer_mono_ms = node_now(g).mono_ms;
    }
    memcpy(n->peer, w->peer.p, w->peer.n);
    n->peer[w->peer.n] = '\0';
    return n;
}

enum cluster_liveness global_cluster_liveness(const struct global *g, struct str node)
{
    const struct cluster_node *n = node_find(g, node);
    const struct gossip_peer *m;

    if (node_modules(g)->cluster->base.gossip == NULL)
        return CLUSTER_NODE_UNKNOWN;
    m = gossip_find(node_modules(g)->cluster->base.gossip, n != NULL ? str_from(n->peer) : node);
    if (m == NULL) /* Gossip forgets dead peers after a while. */
        return n != NULL ? CLUSTER_NODE_DEAD : CLUSTER_NODE_UNKNOWN;
    if (m->state == GOSSIP_SUSPECT || !m->is_tocsin)
        return CLUSTER_NODE_UNKNOWN;
    return m->state == GOSSIP_ALIVE ? CLUSTER_NODE_ALIVE : CLUSTER_NODE_DEAD;
}

bool global_peer_alive(const struct global *g, struct str name)
{
    return global_cluster_liveness(g, name) == CLUSTER_NODE_ALIVE || peer_heard_lately(g, name);
}

bool global_storage_is_failing(const struct global *g, struct str name)
{
    const struct cluster_node *n = node_find(g, name);

    if (str_eq_c(name, node_name(g)))
        return node_storage_is_failing(g);
    return n != NULL && n->storage_failing &&
           global_cluster_liveness(g, name) == CLUSTER_NODE_ALIVE;
}

bool global_cluster_is_partitioned(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (!str_eq_c(name, node_name(g)) &&
            global_cluster_liveness(g, name) == CLUSTER_NODE_DEAD && global_peer_alive(g, name))
            return true;
    }
    return false;
}

bool global_node_gone(const struct global *g, struct str node)
{
    const struct cluster_node *n = node_find(g, node);

    return n != NULL && n->gone;
}

const struct gossip *global_cluster_gossip(const struct global *g)
{
    return node_modules(g)->cluster->base.gossip;
}

bool global_cluster_enabled(const struct global *g)
{
    return node_modules(g)->cluster->base.gossip != NULL;
}

size_t global_cluster_node_count(const struct global *g)
{
    return node_modules(g)->cluster->nodes_n;
}

void global_cluster_status(const struct global *g, struct arena *a, struct api_status *s)
{
    cluster_status(&node_modules(g)->cluster->base, a, s);
}

static void check_gone_nodes(struct global *g, struct out *out)
{
    struct global_cluster *m = node_modules(g)->cluster;

    if (node_now(g).mono_ms < m->check_mono_ms)
        return;
    m->check_mono_ms = TIME_NEVER;
    for (size_t i = 0; i < m->nodes_n; i++) {
        struct cluster_node *n = &m->nodes[i];
        struct str name = str_from(n->name);
        bool dead = global_cluster_liveness(g, name) == CLUSTER_NODE_DEAD;
        int64_t heard =
            dead ? max_i64(peer_heard_mono(g, name), node_context(g)->started_mono_ms) : 0;
        bool gone = dead && node_now(g).mono_ms - heard > PEER_ALIVE_MS;

        /* Keep checking a dead node, because the edges may regain or lose contact with it. */
        if (dead)
            m->check_mono_ms = node_now(g).mono_ms + CLUSTER_CHECK_MS;
        if (gone == n->gone)
            continue;
        n->gone = gone;
        if (gone)
            OUT_LOG(out, LOG_WARN, "cluster",
                    "global node is unreachable from this node and from all edges",
                    KV("node", name));
        node_events(g)->on_node_gone(g);
    }
}

/* ---- acks, status checks and the relay ---- */

static bool send_to(struct global *g, struct str node, struct cluster_message w)
{
    const struct cluster_node *n = node_find(g, node);
    struct buf data CLEARED = BUF_EMPTY;

    if (n == NULL)
        return false;
    w.node = str_from(node_name(g));
    w.peer = gossip_self(node_modules(g)->cluster->base.gossip)->name;
    cluster_message_add(g, &data, &w);
    return cluster_send(&node_modules(g)->cluster->base, str_from(n->peer), STR(PART_MIRRORS),
                        buf_str(&data));
}

bool global_cluster_ask_ack(struct global *g, struct str incident, struct str ack)
{
    const struct cluster_message w = {
        .kind = CLUSTER_MESSAGE_ACK_ASK, .incident = incident, .ack = ack};
    bool asked = false;

    for (size_t i = 0; i < node_modules(g)->cluster->nodes_n; i++)
        asked |= send_to(g, str_from(node_modules(g)->cluster->nodes[i].name), w);
    return asked;
}

void global_cluster_answer_ack(struct global *g, struct str node, struct str incident,
                               struct str ack)
{
    (void)send_to(g, node,
                  (struct cluster_message){
                      .kind = CLUSTER_MESSAGE_ACK_CONFIRM, .incident = incident, .ack = ack});
}

bool global_cluster_send_status(struct global *g, struct str node, uint64_t check,
                                struct str report)
{
    return send_to(g, node,
                   (struct cluster_message){.kind = report.n > 0 ? CLUSTER_MESSAGE_STATUS
                                                                 : CLUSTER_MESSAGE_STATUS_ASK,
                                            .since = check,
                                            .incident = report});
}

void global_cluster_send_test_page(struct global *g, uint64_t id, bool confirmed)
{
    const struct cluster_message w = {
        .kind = CLUSTER_MESSAGE_TEST_PAGE, .since = id, .upto = confirmed};

    for (size_t i = 0; i < node_modules(g)->cluster->nodes_n; i++)
        (void)send_to(g, str_from(node_modules(g)->cluster->nodes[i].name), w);
}

/* The cluster may be unencrypted, whereas alerts otherwise travel only over TLS. */
bool global_cluster_send_relay(struct global *g, struct str node, enum cluster_message_kind kind,
                               struct str text)
{
    struct buf sealed CLEARED = BUF_EMPTY;

    return aead_encrypt(&sealed, node_config(g)->secret, RELAY_PURPOSE, text) &&
           send_to(g, node, (struct cluster_message){.kind = kind, .incident = buf_str(&sealed)});
}

bool global_cluster_send_edits(struct global *g, struct str node, struct str text)
{
    struct buf sealed CLEARED = BUF_EMPTY;

    return aead_encrypt(&sealed, node_config(g)->secret, EDITS_PURPOSE, text) &&
           send_to(g, node,
                   (struct cluster_message){.kind = CLUSTER_MESSAGE_EDITS,
                                            .incident = buf_str(&sealed)});
}

/* ---- incoming messages ---- */

static void reject_message(struct global *g, enum cluster_rejection why, const char *text,
                           struct out *out)
{
    uint64_t n = ++node_modules(g)->cluster->count.rejected[why];

    /* The error may repeat often, so log it only when the count is a power of two. */
    if ((n & (n - 1)) == 0)
        OUT_LOG(out, LOG_WARN, "cluster", "rejected a cluster message from a global node",
                KV("cause", rejection_names[why]), KV("err", text), KV("times", n));
}

static void receive_relay(struct global *g, const struct cluster_message *w, struct out *out)
{
    struct buf text CLEARED = BUF_EMPTY;

    if (!aead_decrypt(&text, node_config(g)->secret, RELAY_PURPOSE, w->incident) ||
        !(w->kind == CLUSTER_MESSAGE_RELAY
              ? node_events(g)->on_relay_response(g, w->node, buf_str(&text), out)
              : node_events(g)->on_relay_request(g, w->node, buf_str(&text), out)))
        reject_message(g, CLUSTER_REJECTED_MALFORMED, "invalid message about relayed alerts", out);
}

static void receive_edits(struct global *g, const struct cluster_message *w, struct out *out)
{
    struct buf text CLEARED = BUF_EMPTY;

    if (!aead_decrypt(&text, node_config(g)->secret, EDITS_PURPOSE, w->incident) ||
        !node_events(g)->on_edits_message(g, w->node, buf_str(&text), out))
        reject_message(g, CLUSTER_REJECTED_MALFORMED, "invalid message about edits", out);
}

static void dispatch_message(struct global *g, const struct cluster_message *w, struct out *out)
{
    struct cluster_node *n = sender_node(g, w);

    if (n == NULL) {
        reject_message(g, CLUSTER_REJECTED_FULL,
                       "too many global nodes, or another node is using this node's name", out);
        return;
    }
    switch (w->kind) {
    case CLUSTER_MESSAGE_HAVE:
        cluster_mirrors_receive(g, n, w, out);
        break;
    case CLUSTER_MESSAGE_ASK:
        cluster_mirrors_answer(g, n, w, out);
        break;
    case CLUSTER_MESSAGE_ACK_ASK:
        node_events(g)->on_ack_asked(g, w->node, w->incident, w->ack);
        break;
    case CLUSTER_MESSAGE_ACK_CONFIRM:
        node_events(g)->on_ack_holds(g, w->incident, w->ack);
        break;
    case CLUSTER_MESSAGE_STATUS_ASK:
        node_events(g)->on_status_asked(g, w->node, w->since);
        break;
    case CLUSTER_MESSAGE_STATUS:
        node_events(g)->on_status_report(g, w->node, w->since, w->incident);
        break;
    case CLUSTER_MESSAGE_RELAY_ASK:
    case CLUSTER_MESSAGE_RELAY:
        receive_relay(g, w, out);
        break;
    case CLUSTER_MESSAGE_EDITS:
        receive_edits(g, w, out);
        break;
    case CLUSTER_MESSAGE_TEST_PAGE:
        node_events(g)->on_test_page(g, w->since, w->upto == 1);
        break;
    default: /* Ignore message kinds that were added by a later version. */
        break;
    }
}

static void receive_mirrors_part(struct global *g, struct str data, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct cluster_message w;
    struct err err;
    bool readable = cluster_message_read(data, &w, &err) >= 0;

    if (readable && !cluster_message_authentic(g, &w))
        reject_message(
            g, CLUSTER_REJECTED_MAC,
            "invalid signature; check that all global nodes use the same cluster.secret_file", out);
    else if (!readable || cluster_message_read_mirrors(data, a, &w, &err) < 0)
        reject_message(g, CLUSTER_REJECTED_MALFORMED, err.text, out);
    else
        dispatch_message(g, &w, out);
}

static void receive_message(struct global *g, struct str bytes, struct out *out)
{
    struct part p;
    struct err err;

    if (part_read(bytes, &p, &err) < 0)
        reject_message(g, CLUSTER_REJECTED_MALFORMED, err.text, out);
    else if (str_eq_c(p.key, PART_MIRRORS))
        receive_mirrors_part(g, p.data, out);
    else
        node_modules(g)->cluster->count.unknown_parts++;
}

static void process_events(struct global *g, struct out *out)
{
    struct gossip_event ev;

    while (cluster_next_event(&node_modules(g)->cluster->base, &ev, out)) {
        if (ev.kind == GOSSIP_MESSAGE)
            receive_message(g, ev.bytes, out);
        if (ev.kind == GOSSIP_JOINED && ev.peer.is_tocsin) {
            node_modules(g)->cluster->announce_mono_ms = node_now(g).mono_ms;
            cluster_mirrors_joined(g, ev.peer.name);
        }
        if (ev.kind == GOSSIP_JOINED || ev.kind == GOSSIP_GONE)
            node_modules(g)->cluster->check_mono_ms = node_now(g).mono_ms;
        if (ev.kind == GOSSIP_PROCESS_PAUSED)
            OUT_LOG(out, LOG_WARN, "cluster", "process was paused for several seconds");
    }
}

/* ---- engine steps ---- */

void global_cluster_begin(struct global *g, struct out *out)
{
    cluster_begin(&node_modules(g)->cluster->base, node_now(g), out);
}

void global_cluster_input(struct global *g, const struct engine_cluster_input *in)
{
    if (node_modules(g)->cluster->base.gossip != NULL)
        cluster_input(&node_modules(g)->cluster->base, in);
}

void global_cluster_run(struct global *g, struct out *out)
{
    struct cluster *m = &node_modules(g)->cluster->base;

    if (m->gossip == NULL)
        return;
    cluster_run(m);
    if (node_context(g)->handed_over)
        cluster_leave(m);
    process_events(g, out);
    if (cluster_has_settled(m))
        OUT_LOG(out, LOG_INFO, "cluster", "cluster has settled",
                KV("members", gossip_present(m->gossip)));
    check_gone_nodes(g, out);
}

int64_t global_cluster_end(struct global *g, struct out *out)
{
    int64_t wake;

    if (node_modules(g)->cluster->base.gossip == NULL)
        return TIME_NEVER;
    wake = min_i64(cluster_mirrors_send(g), node_modules(g)->cluster->check_mono_ms);
    process_events(g, out); /* Handle the events caused by the messages that this step has sent. */
    return min_i64(wake, cluster_end(&node_modules(g)->cluster->base, out));
}

/* ---- setup and teardown ---- */

void global_cluster_start(struct global *g, const struct engine_start *start, struct out *out)
{
    struct global_cluster *m = node_modules(g)->cluster;
    struct cluster_options o = m->options;

    peer_positions_start(g, out);
    o.seed = xxh64(start->boot, strlen(start->boot), 0);
    if (o.name.n == 0 || !cluster_start(&m->base, &o, node_now(g), out))
        return;
    m->nodes = xcalloc(CLUSTER_NODES_MAX, sizeof(*m->nodes));
    /* Do not resend stored mirrors at startup. A node that is missing some will request them. */
    m->sent_epoch = mirrors_epoch(g);
    m->sent_ver = mirrors_sent_ver(g);
    m->announce_mono_ms = node_now(g).mono_ms;
    m->retry_mono_ms = TIME_NEVER;
}

struct global_cluster *global_cluster_new(const struct cluster_options *options)
{
    struct global_cluster *t = xcalloc(1, sizeof(*t));

    t->name = xstrndup(options->name.p, options->name.n);
    t->label = xstrndup(options->label.p, options->label.n);
    t->options = *options;
    t->options.name = str_from(t->name);
    t->options.label = str_from(t->label);
    return t;
}

void global_cluster_free(struct global *g)
{
    struct global_cluster *t = node_modules(g)->cluster;

    cluster_clear(&t->base);
    free(t->nodes);
    free(t->positions.v);
    free(t->name);
    free(t->label);
    free(node_modules(g)->cluster);
}

/* ---- metrics ---- */

static void write_directions(struct metrics *m, const char *name, const char *help, uint64_t sent,
                             uint64_t received)
{
    metrics_family(m, name, "counter", help);
    metrics_labeled(m, name, "direction", "out", sent);
    metrics_labeled(m, name, "direction", "in", received);
}

void global_cluster_metrics(const struct global *g, struct metrics *m)
{
    const struct global_cluster *cluster = node_modules(g)->cluster;
    struct arena *a CLEARED_ARENA = arena_new(0);
    const char *name = "tocsin_global_mesh_refused_total";

    cluster_metrics(&cluster->base, m, a);
    if (cluster->base.gossip == NULL)
        return;
    write_directions(m, "tocsin_global_mesh_words_total",
                     "Total number of replication messages exchanged directly with other global "
                     "nodes, by direction.",
                     cluster->count.messages_out, cluster->count.messages_in);
    write_directions(
        m, "tocsin_global_mesh_questions_total",
        "Total number of requests between global nodes for missed replicated state, by direction.",
        cluster->count.requests_out, cluster->count.requests_in);
    write_directions(m, "tocsin_global_mesh_mirrors_total",
                     "Total number of replicated state records sent directly to other global nodes "
                     "(out), or first received directly from them (in).",
                     cluster->count.mirrors_sent, cluster->count.mirrors_accepted);
    metrics_family(m, name, "counter",
                   "Total number of replication messages and records from other global nodes that "
                   "were rejected, by cause.");
    for (enum cluster_rejection why = 0; why < CLUSTER_REJECTIONS; why++)
        metrics_labeled(m, name, "cause", rejection_names[why], cluster->count.rejected[why]);
    metrics_counter(m, "tocsin_global_mesh_untold_total",
                    "Total number of replication messages that were not sent because the gossip "
                    "queue was full. They are retried later.",
                    cluster->count.unsent);
    metrics_counter(m, "tocsin_gossip_unknown_parts_total",
                    "Total number of gossip messages received for an unknown channel.",
                    cluster->count.unknown_parts);
}
