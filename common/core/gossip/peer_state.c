/* Applies membership messages (alive, suspect, dead and left) and full member lists to the peer
 * table. Messages can be delayed, duplicated or reordered, so the incarnation number, which only
 * the peer itself increments, determines whether a message is new. */
#include "common/base/utf8.h"
#include "common/core/gossip/gossip_state.h"
#include "common/core/gossip/timing.h"

#include <assert.h>

#define CONFLICT_LOG_MS (60 * MS_PER_S)

static bool name_ok(struct str name)
{
    if (name.n == 0 || name.n > WIRE_NAME_MAX || !utf8_valid(name))
        return false;
    for (size_t i = 0; i < name.n; i++)
        if ((uint8_t)name.p[i] < 0x20 || name.p[i] == 0x7f)
            return false;
    return true;
}

/* Returns whether `v` holds six version bytes that are compatible with this node. An incompatible
 * peer must be rejected, because every state exchange would fail for a node that has it in its
 * member list. */
static bool versions_ok(const struct gossip *g, struct str v)
{
    const uint8_t *theirs = (const uint8_t *)v.p, *ours = g->self->m.versions;

    if (v.n != WIRE_VERSIONS || theirs[0] == 0)
        return false;
    for (size_t i = 0; i < WIRE_VERSIONS; i += 3)
        if (theirs[i] > ours[i + 2] || theirs[i + 1] < ours[i + 2] || theirs[i + 2] < ours[i] ||
            theirs[i + 2] > ours[i + 1])
            return false;
    return true;
}

/* Multipliers for the largest accepted jump in incarnation. Without a limit, a huge incarnation
 * could leave a node no higher number to refute with.
 *
 * A node accepts a larger jump in an accusation against itself than its peers do, so it can refute
 * anything that they accept. Alive messages may jump further still, because a refutation must also
 * be accepted by peers that never saw the accusation. */
enum jump_factor { JUMP_ACCUSING_PEER = 1, JUMP_ACCUSING_SELF = 2, JUMP_ALIVE = 4 };

static bool is_too_far_ahead(uint32_t incarnation, uint32_t known, enum jump_factor by)
{
    uint32_t jump_max = (uint32_t)by * INCARNATION_JUMP_MAX;

    if (known == 0) /* An unknown peer may already have refuted many times. */
        jump_max = INCARNATION_FIRST_MAX;
    return incarnation > known && incarnation - known > jump_max;
}

/* ---- suspicion ---- */

static void suspicion_end(struct gossip *g, struct peer *m)
{
    timer_stop(g, &m->suspicion);
    m->accusers_n = 0;
}

static void suspicion_begin(struct gossip *g, struct now now, struct peer *m, struct str from)
{
    unsigned k = g->timing.suspicion_mult > 2 ? g->timing.suspicion_mult - 2 : 0;

    if (g->n < 2 || g->n - 2 < k)
        k = 0; /* The cluster is too small to provide the confirmations. */
    m->confirmations_needed = k < ACCUSERS_MAX ? k : ACCUSERS_MAX - 1;
    m->min_ms =
        timing_suspicion_min_ms(g->timing.suspicion_mult, g->n, g->timing.probe_interval_ms);
    m->max_ms = m->min_ms * (int64_t)g->timing.suspicion_max_mult;
    m->suspected_ms = now.mono_ms;
    m->accusers[0] = xxh64(from.p, from.n, 0);
    m->accusers_n = 1;
    timer_set(g, &m->suspicion,
              now.mono_ms + (m->confirmations_needed == 0 ? m->min_ms : m->max_ms));
}

/* Records that `from` also suspects the peer, and shortens the timeout. Returns false if `from` was
 * already counted or no more confirmations are needed. */
static bool suspicion_confirm(struct gossip *g, struct peer *m, struct str from)
{
    uint64_t hash = xxh64(from.p, from.n, 0);

    if (m->accusers_n > m->confirmations_needed)
        return false;
    for (unsigned i = 0; i < m->accusers_n; i++)
        if (m->accusers[i] == hash)
            return false;
    m->accusers[m->accusers_n++] = hash;
    timer_set(g, &m->suspicion,
              m->suspected_ms + timing_suspicion_ms(m->accusers_n - 1, m->confirmations_needed,
                                                    m->min_ms, m->max_ms));
    return true;
}

void suspicion_due(struct gossip *g, struct now now, struct peer *m, struct gossip_output *out)
{
    struct wire_accusation d = {
        .incarnation = m->m.incarnation, .node = m->m.name, .from = g->self->m.name};

    assert(m->m.state == GOSSIP_SUSPECT);
    peer_dead(g, now, &d, out);
}

/* ---- messages about this node ---- */

/* Refutes a claim about this node by broadcasting a higher incarnation. Needing to refute suggests
 * that this node is slow, so its health score gets worse. */
static void refute(struct gossip *g, uint32_t claimed, const char *what, struct gossip_output *out)
{
    struct gossip_peer *s = &g->self->m;

    if (claimed >= s->incarnation && claimed < UINT32_MAX)
        s->incarnation = claimed + 1;
    else if (s->incarnation < UINT32_MAX)
        s->incarnation++;
    health_change(g, +1);
    g->stats.refutations++;
    broadcast_self(g);
    out_event(out, GOSSIP_ACCUSED, g->self)->text = str_from(what);
}

/* ---- alive messages ---- */

static void report_conflict(struct gossip *g, struct now now, struct peer *m,
                            const struct gossip_address *theirs, struct gossip_output *out)
{
    g->stats.conflicts++;
    if (now.mono_ms < m->conflict_logged_ms)
        return;
    m->conflict_logged_ms = now.mono_ms + CONFLICT_LOG_MS;
    out_event(out, GOSSIP_CONFLICT, m)->address = *theirs;
}

static struct peer *add_new_peer(struct gossip *g, struct now now, const struct wire_alive *a,
                                 const struct gossip_address *address, struct gossip_output *out)
{
    if (a->incarnation == 0)
        return NULL; /* A running node never uses incarnation 0. */
    if (is_too_far_ahead(a->incarnation, 0, JUMP_ALIVE)) {
        reject_input(g, now, GOSSIP_FAR_INCARNATION, address, NULL, out);
        return NULL;
    }
    if (g->n >= g->options.peers_max) {
        reject_input(g, now, GOSSIP_TOO_MANY_PEERS, address, NULL, out);
        return NULL;
    }
    return peer_add(g, a->node, address);
}

/* Applies an alive message about another node and rebroadcasts it. */
static void accept_alive(struct gossip *g, struct now now, struct peer *m,
                         const struct wire_alive *a, struct gossip_output *out)
{
    struct wire_message update = {.type = WIRE_ALIVE, .alive = *a};
    enum gossip_state was = m->m.state;
    bool changed = !str_eq(m->m.meta, a->meta);

    suspicion_end(g, m);
    m->m.incarnation = a->incarnation;
    memcpy(m->m.versions, a->versions.p, WIRE_VERSIONS);
    if (changed)
        peer_set_meta(m, a->meta);
    update.alive.address = address_bytes(&m->m.address);
    broadcast_state(g, &update, m->m.name);
    if (was != GOSSIP_ALIVE)
        peer_enter(g, m, GOSSIP_ALIVE, now);
    if (was == GOSSIP_DEAD || was == GOSSIP_LEFT)
        (void)out_event(out, GOSSIP_JOINED, m);
    else if (was == GOSSIP_SUSPECT)
        (void)out_event(out, GOSSIP_REFUTED, m);
    if (changed && (was == GOSSIP_ALIVE || was == GOSSIP_SUSPECT))
        (void)out_event(out, GOSSIP_UPDATED, m);
}

static void alive_self(struct gossip *g, const struct wire_alive *a, struct gossip_output *out)
{
    const struct gossip_peer *s = &g->self->m;

    if (a->incarnation < s->incarnation)
        return;
    if (a->incarnation == s->incarnation && str_eq(a->meta, s->meta) &&
        memcmp(a->versions.p, s->versions, WIRE_VERSIONS) == 0)
        return;
    refute(g, a->incarnation, "different metadata or protocol versions for this node", out);
}

void peer_alive(struct gossip *g, struct now now, const struct wire_alive *a,
                struct gossip_output *out)
{
    struct peer *m = peer_find(g, a->node);
    struct gossip_address address;
    bool moved = false;

    if (g->leaving && m == g->self)
        return;
    if (!name_ok(a->node) || !address_read(&address, a->address, a->port)) {
        reject_input(g, now, GOSSIP_BAD_NODE, NULL, "invalid peer name or address", out);
        return;
    }
    if (!versions_ok(g, a->versions)) {
        reject_input(g, now, GOSSIP_BAD_VERSIONS, &address, NULL, out);
        return;
    }
    if (m == NULL && (m = add_new_peer(g, now, a, &address, out)) == NULL)
        return;
    m->stats.alive_messages++;
    if (!gossip_address_eq(&m->m.address, &address)) {
        if (is_present(m)) {
            report_conflict(g, now, m, &address, out);
            return;
        }
        moved = true; /* A dead or left peer may return at a new address. */
    }
    if (is_too_far_ahead(a->incarnation, m->m.incarnation, JUMP_ALIVE)) {
        reject_input(g, now, GOSSIP_FAR_INCARNATION, &address, NULL, out);
        return;
    }
    if (m == g->self) {
        alive_self(g, a, out);
        return;
    }
    if (!moved && a->incarnation <= m->m.incarnation)
        return;
    if (moved)
        m->m.address = address;
    accept_alive(g, now, m, a, out);
}

/* ---- suspect and dead messages ---- */

/* Returns the peer that a suspect or dead message refers to, or NULL if the peer is unknown or the
 * incarnation is stale or too far ahead. */
static struct peer *find_accused(struct gossip *g, struct now now, const struct wire_accusation *s,
                                 struct gossip_output *out)
{
    struct peer *m = peer_find(g, s->node);

    if (m == NULL || s->incarnation < m->m.incarnation)
        return NULL;
    if (is_too_far_ahead(s->incarnation, m->m.incarnation,
                         m == g->self ? JUMP_ACCUSING_SELF : JUMP_ACCUSING_PEER)) {
        reject_input(g, now, GOSSIP_FAR_INCARNATION, NULL, NULL, out);
        return NULL;
    }
    return m;
}

void peer_suspect(struct gossip *g, struct now now, const struct wire_accusation *s,
                  struct gossip_output *out)
{
    struct wire_message update = {.type = WIRE_SUSPECT, .accusation = *s};
    struct peer *m = find_accused(g, now, s, out);

    if (m == NULL)
        return;
    if (heap_has(&m->suspicion.node)) {
        if (suspicion_confirm(g, m, s->from))
            broadcast_state(g, &update, m->m.name);
        return;
    }
    if (m->m.state != GOSSIP_ALIVE)
        return;
    if (m == g->self) {
        refute(g, s->incarnation, "suspect", out);
        return;
    }
    broadcast_state(g, &update, m->m.name);
    m->m.incarnation = s->incarnation;
    peer_enter(g, m, GOSSIP_SUSPECT, now);
    suspicion_begin(g, now, m, s->from);
    g->stats.suspicions++;
    out_event(out, GOSSIP_SUSPECTED, m)->text = arena_str(out->arena, s->from);
}

void peer_dead(struct gossip *g, struct now now, const struct wire_accusation *d,
               struct gossip_output *out)
{
    struct wire_message update = {.type = WIRE_DEAD, .accusation = *d};
    struct peer *m = find_accused(g, now, d, out);

    if (m == NULL || !is_present(m))
        return;
    if (m == g->self && !g->leaving) {
        refute(g, d->incarnation, "dead", out);
        return;
    }
    suspicion_end(g, m);
    update.accusation.node = m->m.name;
    broadcast_state(g, &update, m->m.name);
    m->m.incarnation = d->incarnation;
    peer_enter(g, m, str_eq(d->from, d->node) ? GOSSIP_LEFT : GOSSIP_DEAD, now);
    g->stats.deaths++;
    out_event(out, GOSSIP_GONE, m)->text = arena_str(out->arena, d->from);
}

/* ---- full member lists ---- */

/* Range of versions that all alive nodes support. Index 0 is the protocol, and 1 the delegate. */
struct version_range {
    uint8_t min[2], max[2];
};

static void narrow(struct version_range *s, const uint8_t *v)
{
    for (size_t i = 0; i < 2; i++) {
        s->min[i] = (uint8_t)max_i64(s->min[i], v[3 * i]);
        s->max[i] = (uint8_t)min_i64(s->max[i], v[3 * i + 1]);
    }
}

static bool within(const struct version_range *s, const uint8_t *v)
{
    return v[2] >= s->min[0] && v[2] <= s->max[0] && v[5] >= s->min[1] && v[5] <= s->max[1];
}

/* Returns the reason why a member list must not be merged, or NULL if it can be. As in memberlist,
 * one node with an incompatible version causes the whole list to be rejected. */
const char *merge_error(const struct gossip *g, const struct wire_record *records, size_t n)
{
    struct version_range range = {.max = {UINT8_MAX, UINT8_MAX}};

    for (size_t i = 0; i < n; i++) {
        if (records[i].versions.n != WIRE_VERSIONS)
            return "a node record has an invalid protocol version list";
        if (records[i].state == GOSSIP_ALIVE)
            narrow(&range, (const uint8_t *)records[i].versions.p);
    }
    for (size_t i = 0; i < g->n; i++)
        if (g->list[i]->m.state == GOSSIP_ALIVE)
            narrow(&range, g->list[i]->m.versions);
    for (size_t i = 0; i < n; i++)
        if (!within(&range, (const uint8_t *)records[i].versions.p))
            return "a remote node uses a protocol version that some cluster members do not support";
    for (size_t i = 0; i < g->n; i++)
        if (!within(&range, g->list[i]->m.versions))
            return "a known node uses a protocol version that some cluster members do not support";
    return NULL;
}

static void merge_record(struct gossip *g, struct now now, const struct wire_record *r,
                         struct gossip_output *out)
{
    struct wire_alive a = {.incarnation = r->incarnation,
                           .port = r->port,
                           .node = r->name,
                           .address = r->address,
                           .meta = r->meta,
                           .versions = r->versions};
    struct wire_accusation d = {.incarnation = r->incarnation, .node = r->name};

    switch (r->state) {
    case GOSSIP_ALIVE:
        peer_alive(g, now, &a, out);
        break;
    case GOSSIP_LEFT:
        d.from = r->name;
        peer_dead(g, now, &d, out);
        break;
    /* A dead record also only starts a suspicion, so that the peer can refute it. */
    case GOSSIP_SUSPECT:
    case GOSSIP_DEAD:
        d.from = g->self->m.name;
        peer_suspect(g, now, &d, out);
        break;
    default:
        reject_input(g, now, GOSSIP_MALFORMED, NULL, "a node record has an unknown state", out);
    }
}

void merge_records(struct gossip *g, struct now now, const struct wire_record *records, size_t n,
                   struct gossip_output *out)
{
    for (size_t i = 0; i < n; i++)
        merge_record(g, now, &records[i], out);
}
