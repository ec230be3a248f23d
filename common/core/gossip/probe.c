/* Failure detection. Peers are probed one at a time, in the same random order every round. If a
 * peer does not answer, it is probed through other peers and over TCP. This file also answers pings
 * and relays indirect pings for other nodes. */
#include "common/core/gossip/blocked_udp.h"
#include "common/core/gossip/gossip_state.h"

#include <assert.h>

#define LATE_ACKS_MIN 2
#define TCP_ONLY_PROBES_MIN 5 /* Fewer can be the result of packet loss. */
#define EXTRA_EXCHANGE_MS (4 * MS_PER_S)
#define JOIN_PINGER_MS (4 * MS_PER_S)

struct wire_ping probe_ping_of(const struct gossip *g, struct str node, uint32_t seq)
{
    const struct gossip_peer *s = &g->self->m;

    return (struct wire_ping){.seq = seq,
                              .node = node,
                              .source_port = s->address.port,
                              .source_address = address_bytes(&s->address),
                              .source_node = s->name};
}

/* ---- outgoing probes ---- */

static void probe_start(struct gossip *g, struct now now, struct peer *m, struct gossip_output *out)
{
    int64_t interval = g->timing.probe_interval_ms * (int64_t)(g->health + 1);
    struct wire_message ping = {.type = WIRE_PING}, suspect = {.type = WIRE_SUSPECT};
    struct probe *p = &g->probe;

    assert(p->target == NULL);
    p->target = m;
    p->began_ms = now.mono_ms;
    p->seq = ++g->seq;
    p->expected = p->nacks = 0;
    p->tcp_ok = p->refused = false;
    p->conn_id = 0;
    timer_set(g, &p->wait, now.mono_ms + g->timing.probe_timeout_ms);
    timer_set(g, &p->end, now.mono_ms + interval);
    g->stats.probes++;
    ping.ping = probe_ping_of(g, m->m.name, p->seq);
    if (m->m.state == GOSSIP_ALIVE) {
        send_single(g, &m->m.address, m, &ping, true, out);
        return;
    }
    suspect.accusation = (struct wire_accusation){
        .incarnation = m->m.incarnation, .node = m->m.name, .from = g->self->m.name};
    /* Include the suspicion so that the peer can refute it immediately. */
    send_pair(g, m, &ping, &suspect, out);
}

static void probe_next(struct gossip *g, struct now now, struct gossip_output *out)
{
    for (size_t skips = 0; skips <= g->n; skips++) {
        struct peer *m;

        if (g->next >= g->n) {
            peers_reap(g, now);
            g->next = 0;
            continue;
        }
        m = g->list[g->next++];
        if (m != g->self && is_present(m)) {
            probe_start(g, now, m, out);
            return;
        }
    }
}

void probe_tick(struct gossip *g, struct now now, struct gossip_output *out)
{
    if (g->probe.target != NULL)
        g->probe.tick_missed = true;
    else
        probe_next(g, now, out);
}

static void probe_finish(struct gossip *g, struct now now, struct gossip_output *out)
{
    struct probe *p = &g->probe;

    timer_stop(g, &p->wait);
    timer_stop(g, &p->end);
    if (p->conn_id != 0)
        conn_drop(g, p->conn_id, out);
    p->conn_id = 0;
    p->target = NULL;
    if (p->tick_missed) {
        p->tick_missed = false;
        probe_next(g, now, out);
    }
}

static void send_indirect_pings(struct gossip *g, struct gossip_output *out)
{
    const struct gossip_peer *t = &g->probe.target->m;
    struct wire_ping mine = probe_ping_of(g, t->name, g->probe.seq);
    struct peer *helpers[16];
    size_t n = g->timing.indirect_checks;

    n = peers_pick(g, n < ARRAY_SIZE(helpers) ? n : ARRAY_SIZE(helpers), helpers, is_alive_other,
                   g->probe.target);
    for (size_t i = 0; i < n; i++) {
        struct wire_message ask = {.type = WIRE_INDIRECT_PING,
                                   .indirect = {.seq = g->probe.seq,
                                                .port = t->address.port,
                                                .nack = helpers[i]->m.versions[1] >= 4,
                                                .node = t->name,
                                                .target = address_bytes(&t->address),
                                                .source_port = mine.source_port,
                                                .source_address = mine.source_address,
                                                .source_node = mine.source_node}};

        if (ask.indirect.nack)
            g->probe.expected++;
        g->stats.indirect_probes++;
        send_single(g, &helpers[i]->m.address, helpers[i], &ask, true, out);
    }
}

/* Handles a direct ping timeout by sending indirect pings and a TCP ping in parallel. */
void probe_wait_due(struct gossip *g, struct now now, struct gossip_output *out)
{
    struct probe *p = &g->probe;
    const struct gossip_peer *t = &p->target->m;

    send_indirect_pings(g, out);
    if (t->versions[1] >= 3)
        p->conn_id = conn_dial(g, now, CONN_PROBE, &t->address, t->name, p->end.node.at_ms, out);
}

/* Worsens the local health score after a failed probe. Missing nacks from the relaying peers
 * suggest that this node is the slow one. */
static void penalize_health(struct gossip *g)
{
    const struct probe *p = &g->probe;

    if (p->expected == 0)
        health_change(g, +1);
    else if (p->nacks < p->expected)
        health_change(g, (int)(p->expected - p->nacks));
}

void probe_end_due(struct gossip *g, struct now now, struct gossip_output *out)
{
    struct probe *p = &g->probe;
    struct peer *m = p->target;
    struct wire_accusation s = {
        .incarnation = m->m.incarnation, .node = m->m.name, .from = g->self->m.name};

    m->tcp_only_probes = p->tcp_ok ? m->tcp_only_probes + 1 : 0;
    if (p->tcp_ok) {
        health_change(g, -1);
        g->stats.tcp_probes_ok++;
        (void)out_event(out, GOSSIP_ONLY_TCP, m);
    } else {
        if (!p->refused)
            penalize_health(g);
        g->stats.probes_failed++;
        peer_suspect(g, now, &s, out);
    }
    probe_finish(g, now, out);
}

const struct gossip_peer *gossip_next_without_udp(const struct gossip *g, size_t *at)
{
    while (*at < g->n) {
        const struct peer *m = g->list[(*at)++];

        if (is_present(m) && m->tcp_only_probes >= TCP_ONLY_PROBES_MIN)
            return &m->m;
    }
    return NULL;
}

void probe_tcp_ack(struct gossip *g, uint32_t seq)
{
    if (g->probe.target != NULL && g->probe.seq == seq)
        g->probe.tcp_ok = true;
}

/* Handles a TCP ping whose connection was refused or closed, which usually means that the peer is
 * not listening. The probe ends early, and its failure does not count against this node's
 * health. */
void probe_refused(struct gossip *g, struct now now, uint64_t conn_id)
{
    struct probe *p = &g->probe;
    int64_t at = now.mono_ms + g->timing.probe_timeout_ms / 2;

    if (p->target == NULL || p->conn_id != conn_id || p->tcp_ok)
        return;
    p->conn_id = 0;
    p->refused = true;
    if (at < p->end.node.at_ms)
        timer_set(g, &p->end, at);
}

void probe_nack(struct gossip *g, uint32_t seq)
{
    if (g->probe.target != NULL && g->probe.seq == seq)
        g->probe.nacks++;
}

const int gossip_ping_bounds_ms[GOSSIP_PING_BUCKETS - 1] = {5, 10, 25, 50, 100, 250, 500};

static void record_round_trip(struct peer *m, int64_t ms)
{
    size_t i = 0;

    while (i < GOSSIP_PING_BUCKETS - 1 && ms > gossip_ping_bounds_ms[i])
        i++;
    m->stats.pings[i]++;
    m->stats.pings_ms += (uint64_t)max_i64(ms, 0);
}

/* ---- incoming pings ---- */

static bool has_address(const struct gossip *g, const struct gossip_address *a, struct str name)
{
    const struct peer *m = peer_find(g, name);

    if (m != NULL && gossip_address_eq(&m->m.address, a))
        return true;
    for (size_t i = 0; i < g->n; i++)
        if (gossip_address_eq(&g->list[i]->m.address, a))
            return true;
    return false;
}

/* Sets *ret to the address to reply to. The source address in the message is used only if it is the
 * packet's real source or a known peer's address, because anything else would allow reflection
 * attacks. Returns false if the sender is not trusted, in which case the reply goes to `from` and
 * must not carry piggybacked broadcasts. */
static bool reply_address(const struct gossip *g, const struct gossip_address *from,
                          struct str source, uint16_t port, struct str name,
                          struct gossip_address *ret)
{
    *ret = *from;
    if (source.n == 0 || port == 0)
        return has_address(g, from, STR_EMPTY);
    if (address_read(ret, source, port) &&
        (gossip_address_eq(ret, from) || has_address(g, ret, name)))
        return true;
    *ret = *from;
    return false;
}

/* Joins the sender of a ping if this node has not received any cluster state yet. The sender
 * probably mistakes this node for the instance that ran here before a crash, so it will not start a
 * join itself. The ping may be forged, so joins are rate-limited and go only to the packet's
 * source. */
static void join_pinger(struct gossip *g, struct now now, const struct gossip_address *from,
                        struct gossip_output *out)
{
    if (g->has_synced || g->leaving || from->n == 0 || now.mono_ms < g->join_pinger_ms)
        return;
    g->join_pinger_ms = now.mono_ms + JOIN_PINGER_MS;
    gossip_join(g, now, from, out);
}

void probe_ping(struct gossip *g, struct now now, const struct gossip_address *from,
                const struct wire_ping *p, struct gossip_output *out)
{
    struct wire_message ack = {.type = WIRE_ACK, .ack = {.seq = p->seq, .payload = STR_EMPTY}};
    struct gossip_address to;
    bool known;

    join_pinger(g, now, from, out);
    if (p->node.n > 0 && !str_eq(p->node, g->self->m.name))
        return; /* The ping is for a node that previously had this address. */
    known = reply_address(g, from, p->source_address, p->source_port, p->source_node, &to);
    if (to.n != 0)
        send_single(g, &to, known ? peer_find(g, p->source_node) : NULL, &ack, known, out);
}

/* ---- indirect pings for other nodes ---- */

static struct relay *relay_find(const struct gossip *g, uint32_t seq)
{
    struct relay *r = NULL;

    HASH_FIND(hh, g->relays, &seq, sizeof(seq), r);
    return r;
}

static void relay_free(struct gossip *g, struct relay *r)
{
    timer_stop(g, &r->timer);
    HASH_DEL(g->relays, r);
    free(r);
}

void relays_clear(struct gossip *g)
{
    while (g->relays != NULL)
        relay_free(g, g->relays);
}

/* Returns how long to wait before sending a nack. The requester's timeout is as long as this node's
 * but starts earlier. A nack sent after the full timeout, as in memberlist, would arrive too late,
 * and the requester would wrongly consider itself slow. */
static int64_t nack_after_ms(const struct gossip *g)
{
    return g->timing.probe_timeout_ms * 4 / 5;
}

void probe_indirect(struct gossip *g, struct now now, const struct gossip_address *from,
                    const struct wire_indirect_ping *p, struct gossip_output *out)
{
    const struct peer *m = peer_find(g, p->node);
    struct wire_message ping = {.type = WIRE_PING};
    struct gossip_address target;
    struct relay *r;

    if (m == NULL ||
        !address_read(&target, p->target, p->port != 0 ? p->port : g->self->m.address.port) ||
        !gossip_address_eq(&target, &m->m.address) || HASH_COUNT(g->relays) >= RELAYS_MAX) {
        reject_input(g, now, GOSSIP_NOT_A_PEER, from,
                     "indirect probe request for an unknown peer, or too many such requests", out);
        return;
    }
    r = xcalloc(1, sizeof(*r));
    r->seq = ++g->seq;
    r->requester_seq = p->seq;
    r->nack = p->nack;
    r->timer.kind = TIMER_RELAY;
    (void)reply_address(g, from, p->source_address, p->source_port, p->source_node, &r->requester);
    HASH_ADD(hh, g->relays, seq, sizeof(r->seq), r);
    timer_set(g, &r->timer,
              now.mono_ms + (p->nack ? nack_after_ms(g) : g->timing.probe_timeout_ms));
    ping.ping = probe_ping_of(g, p->node, r->seq);
    send_single(g, &target, m, &ping, true, out);
}

void relay_due(struct gossip *g, struct relay *r, struct gossip_output *out)
{
    struct wire_message nack = {.type = WIRE_NACK, .nack = {.seq = r->requester_seq}};

    if (!r->nack) {
        relay_free(g, r);
        return;
    }
    if (r->requester.n != 0)
        send_single(g, &r->requester, NULL, &nack, true, out);
    r->nack = false; /* Keep the relay, because an ack may still arrive. */
    timer_set(g, &r->timer, r->timer.node.at_ms + g->timing.probe_timeout_ms - nack_after_ms(g));
}

/* Exchanges state with a third peer if `m` repeatedly answers probes late or only indirectly. That
 * indicates packet loss in at least one direction, which breaks TCP in both, and messages sent over
 * TCP are not forwarded by gossip. This is skipped if this node's health score shows that it is
 * slow itself. */
static void exchange_if_indirect(struct gossip *g, struct now now, struct peer *m,
                                 struct gossip_output *out)
{
    bool late = !heap_has(&g->probe.wait.node);

    m->late_acks = late ? m->late_acks + 1 : 0;
    if (m->late_acks < LATE_ACKS_MIN || g->health > 0 || now.mono_ms < g->extra_exchange_ms)
        return;
    g->extra_exchange_ms = now.mono_ms + EXTRA_EXCHANGE_MS;
    exchange_with_another(g, now, m, out);
}

void probe_ack(struct gossip *g, struct now now, uint32_t seq, struct gossip_output *out)
{
    struct relay *r = relay_find(g, seq);

    if (g->probe.target != NULL && g->probe.seq == seq) {
        health_change(g, -1);
        g->probe.target->tcp_only_probes = 0;
        record_round_trip(g->probe.target, now.mono_ms - g->probe.began_ms);
        exchange_if_indirect(g, now, g->probe.target, out);
        probe_finish(g, now, out);
    } else if (r != NULL) {
        struct wire_message ack = {.type = WIRE_ACK, .ack = {.seq = r->requester_seq}};

        if (r->requester.n != 0)
            send_single(g, &r->requester, NULL, &ack, true, out);
        relay_free(g, r);
    }
}
