#include "common/core/gossip/gossip_state.h"

#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/gossip/timing.h"
#include "common/core/gossip/wire/packet.h"

#include <assert.h>

#define REFUSAL_LOG_MS (10 * MS_PER_S)

/* ---- addresses ---- */

static const uint8_t mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

/* Returns the address bytes, converting an IPv4-mapped IPv6 address to IPv4. */
static struct str plain_address(const struct gossip_address *a)
{
    struct str s = {.p = (const char *)a->bytes, .n = a->n};

    return a->n == 16 && memcmp(a->bytes, mapped, sizeof(mapped)) == 0 ? str_sub(s, 12, 16) : s;
}

bool gossip_address_eq(const struct gossip_address *a, const struct gossip_address *b)
{
    return a->port == b->port && str_eq(plain_address(a), plain_address(b));
}

/* Returns the index of the longest run of zero groups, preferring the first. Sets *ret_n to its
 * length, or to 0 if no run has at least two groups. */
static size_t longest_zeroes(const uint16_t groups[8], size_t *ret_n)
{
    size_t at = 0, n = 0, best = 0, best_n = 1;

    for (size_t i = 0; i < 8; i++) {
        n = groups[i] != 0 ? 0 : n + 1;
        at = n == 1 ? i : at;
        if (n > best_n) {
            best = at;
            best_n = n;
        }
    }
    *ret_n = best_n > 1 ? best_n : 0;
    return best;
}

/* Appends an IPv6 address in the canonical format of RFC 5952. */
static void add_v6(struct buf *b, const uint8_t u[16])
{
    uint16_t groups[8];
    size_t zeroes, n;

    for (size_t i = 0; i < 8; i++)
        groups[i] = (uint16_t)(u[2 * i] << 8 | u[2 * i + 1]);
    zeroes = longest_zeroes(groups, &n);
    for (size_t i = 0; i < 8; i++) {
        if (n > 0 && i == zeroes) {
            buf_add_str(b, STR("::"));
            i += n - 1;
            continue;
        }
        if (i > 0 && (n == 0 || i != zeroes + n))
            buf_add_char(b, ':');
        buf_add_fmt(b, "%x", (unsigned)groups[i]);
    }
}

struct str gossip_address_text(const struct gossip_address *a, struct arena *arena)
{
    struct str s = plain_address(a);
    const uint8_t *u = (const uint8_t *)s.p;
    struct buf b CLEARED = BUF_UP_TO(64);

    if (s.n == 0)
        return STR("unknown");
    if (s.n == 4)
        return arena_fmt(arena, "%u.%u.%u.%u:%u", u[0], u[1], u[2], u[3], a->port);
    add_v6(&b, u);
    return arena_fmt(arena, "[%s]:%u", b.p, a->port);
}

struct str address_bytes(const struct gossip_address *a)
{
    return (struct str){.p = (const char *)a->bytes, .n = a->n};
}

static bool all_zero(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != 0)
            return false;
    return true;
}

/* Converts an address from the wire. Returns false for an invalid length, an unspecified or
 * multicast address, or port 0. */
bool address_read(struct gossip_address *ret, struct str bytes, uint16_t port)
{
    struct gossip_address a = {.n = (uint8_t)bytes.n, .port = port};
    struct str s;

    if ((bytes.n != 4 && bytes.n != 16) || port == 0)
        return false;
    memcpy(a.bytes, bytes.p, bytes.n);
    s = plain_address(&a);
    if (all_zero(s) || (s.n == 4 ? ((uint8_t)s.p[0] & 0xf0) == 0xe0 : (uint8_t)s.p[0] == 0xff))
        return false;
    *ret = a;
    return true;
}

/* ---- peers ---- */

const char *gossip_state_text(enum gossip_state state)
{
    static const char *const texts[] = {"alive", "suspect", "dead", "left"};

    return texts[state];
}

void peer_set_meta(struct peer *m, struct str meta)
{
    char *copy = xmalloc(meta.n + 1);
    char *old = unconst(m->m.meta.p);

    if (meta.n > 0)
        memcpy(copy, meta.p, meta.n);
    copy[meta.n] = '\0';
    m->m.meta = (struct str){.p = copy, .n = meta.n};
    m->m.is_tocsin = str_starts(m->m.meta, STR(GOSSIP_TOCSIN_META));
    free(old);
}

static void list_put(struct gossip *g, size_t position, struct peer *m)
{
    g->list[position] = m;
    m->position = position;
}

/* Adds a peer at a random position in the probe list. This spreads out the probes of new peers and
 * gives each node a different probe order. */
struct peer *peer_add(struct gossip *g, struct str name, const struct gossip_address *address)
{
    struct peer *m = xcalloc(1, sizeof(*m));
    size_t position = (size_t)rand_below(&g->rand, g->n + 1);

    m->m.name = (struct str){.p = xstrndup(name.p, name.n), .n = name.n};
    m->m.address = *address;
    m->m.state = GOSSIP_DEAD;
    m->suspicion.kind = TIMER_SUSPICION;
    peer_set_meta(m, STR_EMPTY);
    HASH_ADD_KEYPTR(hh, g->by_name, m->m.name.p, m->m.name.n, m);
    g->list = vec_grow(g->list, g->n, &g->cap, sizeof(struct peer *));
    list_put(g, g->n++, m);
    list_put(g, g->n - 1, g->list[position]);
    list_put(g, position, m);
    return m;
}

static void peer_free(struct gossip *g, struct peer *m)
{
    timer_stop(g, &m->suspicion);
    HASH_DEL(g->by_name, m);
    free(unconst(m->m.name.p));
    free(unconst(m->m.meta.p));
    free(m);
}

void peer_enter(struct gossip *g, struct peer *m, enum gossip_state state, struct now now)
{
    static const unsigned next[] = {
        [GOSSIP_ALIVE] = BIT(GOSSIP_SUSPECT) | BIT(GOSSIP_DEAD) | BIT(GOSSIP_LEFT),
        [GOSSIP_SUSPECT] = BIT(GOSSIP_ALIVE) | BIT(GOSSIP_DEAD) | BIT(GOSSIP_LEFT),
        [GOSSIP_DEAD] = BIT(GOSSIP_ALIVE),
        [GOSSIP_LEFT] = BIT(GOSSIP_ALIVE),
    };
    bool was = is_present(m);

    assert((next[m->m.state] & BIT(state)) != 0);
    m->m.state = state;
    m->m.since_mono_ms = now.mono_ms;
    if (was && !is_present(m))
        g->present--;
    else if (!was && is_present(m))
        g->present++;
}

/* Removes peers that died or left more than gossip_to_dead_ms ago. Must not be called during a
 * probe, because the probe points to its target peer. */
void peers_reap(struct gossip *g, struct now now)
{
    size_t kept = 0;

    assert(g->probe.target == NULL);
    for (size_t i = 0; i < g->n; i++) {
        struct peer *m = g->list[i];

        if (!is_present(m) && m != g->self &&
            now.mono_ms - m->m.since_mono_ms > g->timing.gossip_to_dead_ms)
            peer_free(g, m);
        else
            list_put(g, kept++, m);
    }
    g->n = kept;
}

/* Uses reservoir sampling, so every eligible peer is equally likely to be picked. */
size_t peers_pick(struct gossip *g, size_t n, struct peer **ret,
                  bool (*want)(const struct peer *m, const void *arg), const void *arg)
{
    size_t seen = 0;

    for (size_t i = 0; i < g->n && n > 0; i++) {
        size_t k;

        if (!want(g->list[i], arg))
            continue;
        k = seen < n ? seen : (size_t)rand_below(&g->rand, seen + 1);
        seen++;
        if (k < n)
            ret[k] = g->list[i];
    }
    return seen < n ? seen : n;
}

void health_change(struct gossip *g, int by)
{
    if (!g->options.no_awareness)
        g->health = (unsigned)clamp_i64((int64_t)g->health + by, 0, g->timing.awareness_max - 1);
}

/* ---- rejected input ---- */

const char *gossip_reject_reason_text(enum gossip_reject_reason r)
{
    static const char *const texts[GOSSIP_REJECT_REASONS] = {
        [GOSSIP_MALFORMED] = "malformed",
        [GOSSIP_BAD_VERSIONS] = "bad protocol versions",
        [GOSSIP_BAD_NODE] = "a name or address that cannot be",
        [GOSSIP_FOREIGN_LABEL] = "label of another cluster",
        [GOSSIP_FAR_INCARNATION] = "incarnation too far ahead",
        [GOSSIP_TOO_MANY_PEERS] = "too many members",
        [GOSSIP_TOO_MANY_CONNS] = "too many streams",
        [GOSSIP_NOT_A_PEER] = "not a member",
        [GOSSIP_TIMED_OUT] = "timed out",
    };

    return texts[r];
}

/* Counts rejected input and reports it as an event. The events are rate-limited because a bad
 * sender usually sends a lot. */
void reject_input(struct gossip *g, struct now now, enum gossip_reject_reason why,
                  const struct gossip_address *from, const char *text, struct gossip_output *out)
{
    struct gossip_event *e;

    g->stats.rejected[why]++;
    if (now.mono_ms < g->refusal_logged_ms)
        return;
    g->refusal_logged_ms = now.mono_ms + REFUSAL_LOG_MS;
    e = out_event(out, GOSSIP_REJECTED, NULL);
    if (from != NULL)
        e->address = *from;
    e->text = str_from(text != NULL ? text : gossip_reject_reason_text(why));
}

/* ---- options ---- */

int gossip_options_check(const struct gossip_options *o, struct err *err)
{
    struct gossip_address a;

    if (o->name.n == 0 || o->name.n > WIRE_NAME_MAX || !utf8_valid(o->name))
        return err_set(err, -EINVAL, "the peer name must be valid UTF-8 and 1 to %d bytes long",
                       WIRE_NAME_MAX);
    for (size_t i = 0; i < o->name.n; i++)
        if ((uint8_t)o->name.p[i] < 0x20 || o->name.p[i] == 0x7f)
            return err_set(err, -EINVAL, "the peer name must not contain control characters");
    if (!address_read(&a, address_bytes(&o->address), o->address.port))
        return err_set(err, -EINVAL,
                       "the advertised address is not one that peers can connect to; set "
                       "--cluster.advertise-address");
    if (o->meta.n > WIRE_META_MAX)
        return err_set(err, -EINVAL, "the node metadata is too long (maximum %d bytes)",
                       WIRE_META_MAX);
    if (o->label.n > WIRE_LABEL_MAX)
        return err_set(err, -EINVAL, "the cluster label is too long (maximum %d bytes)",
                       WIRE_LABEL_MAX);
    if (o->timing.suspicion_mult > 10 || o->timing.retransmit_mult > 16 ||
        o->timing.indirect_checks > 16 || o->timing.gossip_nodes > 64)
        return err_set(err, -EINVAL, "a gossip multiplier or fan-out setting is too large");
    return 0;
}

static void default_i64(int64_t *v, int64_t fallback)
{
    if (*v <= 0)
        *v = fallback;
}

static void default_unsigned(unsigned *v, unsigned fallback)
{
    if (*v == 0)
        *v = fallback;
}

static void default_size(size_t *v, size_t fallback)
{
    if (*v == 0)
        *v = fallback;
}

static void apply_defaults(struct gossip_options *o)
{
    struct gossip_timing *t = &o->timing;

    default_i64(&t->probe_interval_ms, MS_PER_S);
    default_i64(&t->probe_timeout_ms, 500);
    default_i64(&t->gossip_interval_ms, 200);
    default_i64(&t->push_pull_interval_ms, 60 * MS_PER_S);
    default_i64(&t->gossip_to_dead_ms, 30 * MS_PER_S);
    default_i64(&t->tcp_timeout_ms, 10 * MS_PER_S);
    default_unsigned(&t->indirect_checks, 3);
    default_unsigned(&t->suspicion_mult, 4);
    default_unsigned(&t->suspicion_max_mult, 6);
    default_unsigned(&t->awareness_max, 8);
    default_unsigned(&t->retransmit_mult, 4);
    default_unsigned(&t->user_mult, 3);
    default_unsigned(&t->gossip_nodes, 3);
    default_size(&o->peers_max, 1024);
    default_size(&o->broadcasts_max, 4096);
    default_size(&o->oversize_max, 200);
    default_size(&o->conns_max, 256);
    default_size(&o->per_source_max, 64);
}

/* ---- timers ---- */

void timer_set(struct gossip *g, struct timer *t, int64_t at_ms)
{
    heap_set(&g->timers, &t->node, at_ms);
}

void timer_stop(struct gossip *g, struct timer *t)
{
    heap_remove(&g->timers, &t->node);
}

/* Starts a periodic timer with a random initial delay, so that different nodes do not run it at the
 * same moment. */
static void timer_start_jittered(struct gossip *g, struct timer *t, enum timer_kind kind,
                                 struct now now, int64_t interval_ms)
{
    t->kind = kind;
    timer_set(g, t, now.mono_ms + rand_between(&g->rand, 0, interval_ms - 1));
}

/* Schedules a periodic timer's next run at a fixed rate. Missed runs are skipped. */
static void timer_repeat(struct gossip *g, struct timer *t, struct now now, int64_t interval_ms)
{
    int64_t at = t->node.at_ms + interval_ms;

    timer_set(g, t, at > now.mono_ms ? at : now.mono_ms + interval_ms);
}

/* ---- creation and destruction ---- */

struct gossip *gossip_new(const struct gossip_options *o, struct now now)
{
    static const uint8_t versions[GOSSIP_VERSIONS] = {1, 5, 2, 0, 0, 0};
    struct gossip *g = xcalloc(1, sizeof(*g));

    assert(gossip_options_check(o, NULL) == 0);
    g->options = *o;
    apply_defaults(&g->options);
    g->options.label = (struct str){.p = xstrndup(o->label.p, o->label.n), .n = o->label.n};
    g->timing = g->options.timing;
    rand_seed(&g->rand, o->seed);
    heap_init(&g->timers);
    TAILQ_INIT(&g->oversize);
    g->membership = broadcasts_new(2 * g->options.peers_max);
    for (size_t i = 0; i < ARRAY_SIZE(g->user); i++)
        g->user[i] = broadcasts_new(g->options.broadcasts_max);
    /* Start at a random sequence number so that an attacker cannot forge acks. */
    g->seq = (uint32_t)rand_u64(&g->rand);
    g->next_conn = 1;
    g->self = peer_add(g, o->name, &o->address);
    g->self->m.self = true;
    g->self->m.incarnation = 1;
    memcpy(g->self->m.versions, versions, sizeof(versions));
    peer_set_meta(g->self, o->meta);
    g->options.name = g->self->m.name;
    g->options.meta = g->self->m.meta;
    peer_enter(g, g->self, GOSSIP_ALIVE, now);
    broadcast_self(g);
    g->probe.wait.kind = TIMER_PROBE_WAIT;
    g->probe.end.kind = TIMER_PROBE_END;
    timer_start_jittered(g, &g->probe_tick, TIMER_PROBE_TICK, now, g->timing.probe_interval_ms);
    timer_start_jittered(g, &g->gossip_tick, TIMER_GOSSIP, now, g->timing.gossip_interval_ms);
    timer_start_jittered(g, &g->push_pull_tick, TIMER_PUSH_PULL, now,
                         g->timing.push_pull_interval_ms);
    return g;
}

void gossip_free(struct gossip *g)
{
    if (g == NULL)
        return;
    gossip_conns_clear(g);
    relays_clear(g);
    for (size_t i = 0; i < g->n; i++)
        peer_free(g, g->list[i]);
    free(g->list);
    broadcasts_free(g->membership);
    for (size_t i = 0; i < ARRAY_SIZE(g->user); i++)
        broadcasts_free(g->user[i]);
    heap_clear(&g->timers);
    free(unconst(g->options.label.p));
    free(g);
}

/* ---- periodic work ---- */

static bool is_present_other(const struct peer *m, const void *arg UNUSED)
{
    return !m->m.self && is_present(m);
}

struct target_filter {
    const struct gossip *g;
    int64_t now_ms;
};

/* Returns whether to gossip to this peer. Recently dead peers are included, so that a peer wrongly
 * declared dead finds out and can refute it. */
static bool is_gossip_target(const struct peer *m, const void *arg)
{
    const struct target_filter *t = arg;

    if (m->m.self || m->m.state == GOSSIP_LEFT)
        return false;
    return is_present(m) || t->now_ms - m->m.since_mono_ms <= t->g->timing.gossip_to_dead_ms;
}

static void gossip_round(struct gossip *g, struct now now, struct gossip_output *out)
{
    struct target_filter filter = {.g = g, .now_ms = now.mono_ms};
    struct peer *to[64];
    size_t n = peers_pick(g, g->timing.gossip_nodes, to, is_gossip_target, &filter);

    send_gossip(g, to, n, out);
}

static void check_left(struct gossip *g, struct gossip_output *out)
{
    struct peer *any;

    if (!g->leaving || g->leave_sent)
        return;
    if (broadcasts_has(g->membership, g->self->m.name) &&
        peers_pick(g, 1, &any, is_present_other, NULL) == 1)
        return;
    g->leave_sent = true;
    (void)out_event(out, GOSSIP_LEFT_DONE, g->self);
}

static void dispatch(struct gossip *g, struct now now, struct timer *t, struct gossip_output *out)
{
    switch (t->kind) {
    case TIMER_PROBE_TICK:
        timer_repeat(g, t, now, g->timing.probe_interval_ms);
        probe_tick(g, now, out);
        break;
    case TIMER_PROBE_WAIT:
        timer_stop(g, t);
        probe_wait_due(g, now, out);
        break;
    case TIMER_PROBE_END:
        timer_stop(g, t);
        probe_end_due(g, now, out);
        break;
    case TIMER_GOSSIP:
        timer_repeat(g, t, now, g->timing.gossip_interval_ms);
        gossip_round(g, now, out);
        check_left(g, out);
        break;
    case TIMER_PUSH_PULL:
        timer_repeat(g, t, now, timing_push_pull_ms(g->timing.push_pull_interval_ms, g->n));
        exchange_with_another(g, now, NULL, out);
        break;
    case TIMER_SUSPICION:
        timer_stop(g, t);
        suspicion_due(g, now, CONTAINER_OF(t, struct peer, suspicion), out);
        break;
    case TIMER_RELAY:
        relay_due(g, CONTAINER_OF(t, struct relay, timer), out);
        break;
    case TIMER_CONN:
        conn_due(g, now, CONTAINER_OF(t, struct conn, timer), out);
        break;
    }
}

/* Returns how long this process can be paused before peers may have taken over its work. A probe
 * that starts at the beginning of the pause fails after one probe interval, and peers then wait for
 * hold_ms. Two gossip intervals are subtracted, because the timer that detects the pause may be due
 * one interval later and the peers' updates take time to arrive. */
static int64_t pause_threshold_ms(const struct gossip_timing *t)
{
    int64_t takeover_ms = t->probe_interval_ms + t->hold_ms;

    if (t->hold_ms == 0)
        return (int64_t)t->suspicion_mult * t->probe_interval_ms;
    return max_i64(takeover_ms - 2 * t->gossip_interval_ms, t->probe_interval_ms);
}

/* Detects that the process was paused and compensates for it. No packets were read during the
 * pause, so suspicion timers and the current probe are extended by its length instead of expiring.
 * After a long pause, also starts a state exchange to catch up on missed updates. */
static void compensate_for_pause(struct gossip *g, struct now now, struct gossip_output *out)
{
    int64_t late_ms = now.mono_ms - heap_next_ms(&g->timers);

    if (heap_next_ms(&g->timers) == TIME_NEVER || late_ms < g->timing.probe_interval_ms ||
        g->options.no_awareness)
        return;
    health_change(g, +1);
    for (size_t i = 0; i < g->n; i++) {
        struct peer *m = g->list[i];

        if (!heap_has(&m->suspicion.node))
            continue;
        m->suspected_ms += late_ms;
        timer_set(g, &m->suspicion, m->suspicion.node.at_ms + late_ms);
    }
    if (heap_has(&g->probe.wait.node))
        timer_set(g, &g->probe.wait, g->probe.wait.node.at_ms + late_ms);
    if (heap_has(&g->probe.end.node))
        timer_set(g, &g->probe.end, g->probe.end.node.at_ms + late_ms);
    if (late_ms >= pause_threshold_ms(&g->timing) && g->present > 1) {
        (void)out_event(out, GOSSIP_PROCESS_PAUSED, g->self);
        exchange_with_another(g, now, NULL, out);
    }
}

void gossip_tick(struct gossip *g, struct now now, struct gossip_output *out)
{
    compensate_for_pause(g, now, out);
    while (heap_next_ms(&g->timers) <= now.mono_ms) {
        struct heap_node *first = heap_first(&g->timers);

        dispatch(g, now, CONTAINER_OF(first, struct timer, node), out);
    }
}

int64_t gossip_next_ms(const struct gossip *g)
{
    return heap_next_ms(&g->timers);
}

/* ---- packets ---- */

static void handle_message(struct gossip *g, struct now now, const struct gossip_address *from,
                           const struct wire_message *m, struct gossip_output *out)
{
    struct gossip_event *e;

    switch (m->type) {
    case WIRE_PING:
        probe_ping(g, now, from, &m->ping, out);
        break;
    case WIRE_INDIRECT_PING:
        probe_indirect(g, now, from, &m->indirect, out);
        break;
    case WIRE_ACK:
        probe_ack(g, now, m->ack.seq, out);
        break;
    case WIRE_NACK:
        probe_nack(g, m->nack.seq);
        break;
    case WIRE_SUSPECT:
        peer_suspect(g, now, &m->accusation, out);
        break;
    case WIRE_DEAD:
        peer_dead(g, now, &m->accusation, out);
        break;
    case WIRE_ALIVE:
        peer_alive(g, now, &m->alive, out);
        break;
    case WIRE_USER:
        count(&g->stats.updates_in, m->user.n);
        e = out_event(out, GOSSIP_MESSAGE, NULL);
        e->address = *from;
        e->bytes = arena_str(out->arena, m->user);
        break;
    default:
        reject_input(g, now, GOSSIP_MALFORMED, from, "unexpected message type in a packet", out);
    }
}

void gossip_packet(struct gossip *g, struct now now, const struct gossip_address *from,
                   struct str bytes, struct gossip_output *out)
{
    struct packet p;
    const char *why;

    count(&g->stats.packets_in, bytes.n);
    if (packet_read(bytes, g->options.label, out->arena, &p, &why) < 0) {
        reject_input(g, now, p.foreign ? GOSSIP_FOREIGN_LABEL : GOSSIP_MALFORMED, from, why, out);
        return;
    }
    if (p.truncated)
        reject_input(g, now, GOSSIP_MALFORMED, from, "truncated compound message", out);
    for (size_t i = 0; i < p.n; i++) {
        struct wire_message m;

        if (wire_read(p.v[i], &m, &why) < 0)
            reject_input(g, now, GOSSIP_MALFORMED, from, why, out);
        else
            handle_message(g, now, from, &m, out);
    }
}

/* ---- leaving the cluster, and queries ---- */

void gossip_leave(struct gossip *g, struct now now, struct gossip_output *out)
{
    struct wire_accusation d = {
        .incarnation = g->self->m.incarnation, .node = g->self->m.name, .from = g->self->m.name};

    if (g->leaving)
        return;
    g->leaving = true;
    peer_dead(g, now, &d, out);
    check_left(g, out);
}

const struct gossip_peer *gossip_find(const struct gossip *g, struct str name)
{
    const struct peer *m = peer_find(g, name);

    return m != NULL ? &m->m : NULL;
}

const struct gossip_peer *gossip_self(const struct gossip *g)
{
    return &g->self->m;
}

bool gossip_is_sending(const struct gossip *g)
{
    return g->present > 1 &&
           (g->oversize_n + g->oversize_open > 0 || broadcasts_unsent(g->user[GOSSIP_TO_ALL]));
}

static int by_name(const void *a, const void *b)
{
    return str_cmp((*(const struct gossip_peer *const *)a)->name,
                   (*(const struct gossip_peer *const *)b)->name);
}

size_t gossip_peers(const struct gossip *g, bool all, struct arena *a,
                    const struct gossip_peer ***ret)
{
    const struct gossip_peer **v = ARENA_ARRAY(a, const struct gossip_peer *, g->n);
    size_t n = 0;

    for (size_t i = 0; i < g->n; i++)
        if (all || is_present(g->list[i]))
            v[n++] = &g->list[i]->m;
    qsort(v, n, sizeof(const struct gossip_peer *), by_name);
    *ret = v;
    return n;
}

size_t gossip_present(const struct gossip *g)
{
    return g->present;
}

size_t gossip_present_tocsin(const struct gossip *g)
{
    size_t n = 0;

    for (size_t i = 0; i < g->n; i++)
        n += is_present(g->list[i]) && g->list[i]->m.is_tocsin;
    return n;
}

size_t gossip_position(const struct gossip *g)
{
    size_t before = 0;

    for (size_t i = 0; i < g->n; i++)
        if (is_present(g->list[i]) && str_cmp(g->list[i]->m.name, g->self->m.name) < 0)
            before++;
    return before;
}

unsigned gossip_health(const struct gossip *g)
{
    return g->health;
}

struct gossip_stats gossip_stats(const struct gossip *g)
{
    struct gossip_stats s = g->stats;

    s.broadcasts_dropped = broadcasts_dropped(g->membership);
    for (size_t i = 0; i < ARRAY_SIZE(g->user); i++) {
        s.broadcasts_dropped += broadcasts_dropped(g->user[i]);
        s.broadcasts_waiting += broadcasts_count(g->user[i]);
    }
    s.oversize_waiting = g->oversize_n;
    for (size_t i = 0; i < g->n; i++)
        s.by_state[g->list[i]->m.state]++;
    return s;
}

struct gossip_peer_stats gossip_peer_stats(const struct gossip *g, struct str name)
{
    const struct peer *m = peer_find(g, name);

    return m != NULL ? m->stats : (struct gossip_peer_stats){0};
}
