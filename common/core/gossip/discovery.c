#include "common/core/gossip/discovery.h"

#include "common/base/hash.h"
#include "common/base/vec.h"

#include <assert.h>

/* Number of consecutive checks in which the peer count must be unchanged. */
#define SETTLED_AFTER 3
/* Time within which peers detect that a previous instance of this node has died. */
#define NAME_CONFLICT_WAIT_MS (10 * MS_PER_S)

struct failed {
    struct gossip_address address;
    int64_t since_ms;
    uint64_t name;   /* Hash of the name of the peer last seen at this address, or 0 if unknown. */
    bool joining;    /* True while a join is in progress. */
    bool configured; /* True if the join in progress is for a configured peer. */
    bool present;    /* True if a live peer has this address, and is joined only for its state. */
};

struct discovery {
    struct discovery_options options;
    struct failed_list {
        struct failed *v;
        size_t n, cap;
    } failed;
    /* Monotonic time at which each task is next due. */
    int64_t reconnect_ms, refresh_ms, settle_ms;
    int64_t began_ms;
    /* When a peer first reported this node's name at another address, or 0 if never. */
    int64_t name_conflict_ms;
    size_t peers_before;
    size_t expected; /* Number of tocsin nodes to wait for. */
    unsigned stable_checks;
    bool ready;
    bool resettling; /* True when settling again after a process pause. */
    bool resolved;   /* True once the configured names have been resolved. */
    bool found;      /* True once a lookup has returned another node's address. */
    bool exchanged;  /* True once a join has succeeded. */
    /* True once a join of a configured peer has failed, or lookups have run for
     * refresh_interval_ms. */
    bool join_failed;
    /* True if a join must be repeated because the peer has this node's name at another address. */
    bool retry_join;
    struct discovery_stats stats;
};

static void set_default(int64_t *v, int64_t fallback)
{
    if (*v == 0)
        *v = fallback;
}

struct discovery *discovery_new(struct discovery_options options, struct now now)
{
    struct discovery *p = xcalloc(1, sizeof(*p));

    set_default(&options.reconnect_interval_ms, 10 * MS_PER_S);
    set_default(&options.reconnect_timeout_ms, 6 * MS_PER_H);
    set_default(&options.refresh_interval_ms, 15 * MS_PER_S);
    set_default(&options.settle_interval_ms, 2 * MS_PER_S);
    set_default(&options.settle_timeout_ms, MS_PER_MIN);
    p->options = options;
    p->ready = options.settle_timeout_ms < 0 || options.skip_initial_settle;
    p->began_ms = now.mono_ms;
    p->refresh_ms = now.mono_ms;
    p->reconnect_ms = now.mono_ms + options.reconnect_interval_ms;
    p->settle_ms = now.mono_ms + options.settle_interval_ms;
    return p;
}

void discovery_free(struct discovery *p)
{
    if (p == NULL)
        return;
    VEC_CLEAR(&p->failed);
    free(p);
}

/* ---- addresses to retry ---- */

static struct failed *failed_find(const struct discovery *p, const struct gossip_address *a)
{
    for (size_t i = 0; i < p->failed.n; i++)
        if (gossip_address_eq(&p->failed.v[i].address, a))
            return &p->failed.v[i];
    return NULL;
}

/* Returns the entry for the address, adding it if necessary. If the list is full, evicts the entry
 * that has been failing longest. */
static struct failed *failed_put(struct discovery *p, struct now now,
                                 const struct gossip_address *a)
{
    struct failed *f = failed_find(p, a);
    size_t oldest = 0;

    if (f != NULL)
        return f;
    if (p->failed.n >= DISCOVERY_FAILED_MAX) {
        assert(p->failed.v != NULL);
        for (size_t i = 1; i < p->failed.n; i++)
            if (p->failed.v[i].since_ms < p->failed.v[oldest].since_ms)
                oldest = i;
        VEC_REMOVE(&p->failed, oldest);
        p->stats.evicted++;
    }
    f = VEC_PUSH(&p->failed);
    *f = (struct failed){.address = *a, .since_ms = now.mono_ms};
    return f;
}

static void failed_drop(struct discovery *p, const struct gossip_address *a)
{
    struct failed *f = failed_find(p, a);

    if (f != NULL)
        VEC_REMOVE(&p->failed, (size_t)(f - p->failed.v));
}

static uint64_t name_hash(struct str name)
{
    return name.n > 0 ? xxh64(name.p, name.n, 0) : 0;
}

/* Stops retrying the old addresses of the named peer. The peer may have returned at a new address,
 * and its old address may have been reassigned. */
static void failed_drop_named(struct discovery *p, struct str name)
{
    uint64_t hash = name_hash(name);

    for (size_t i = p->failed.n; hash != 0 && i-- > 0;)
        if (p->failed.v[i].name == hash)
            VEC_REMOVE(&p->failed, i);
}

/* Returns whether `a` is this node's address, even if the node has left the cluster. */
static bool is_self_address(const struct gossip *g, const struct gossip_address *a)
{
    return gossip_address_eq(&gossip_self(g)->address, a);
}

/* Returns whether `a` is the address of this node or of one of the peers in `v`. */
static bool is_member_address(const struct gossip *g, const struct gossip_address *a,
                              const struct gossip_peer *const *v, size_t n)
{
    if (is_self_address(g, a))
        return true;
    for (size_t i = 0; i < n; i++)
        if (gossip_address_eq(&v[i]->address, a))
            return true;
    return false;
}

static void try_join(struct failed *f, struct now now, struct gossip *g, struct gossip_output *out)
{
    f->joining = true;
    gossip_join(g, now, &f->address, out);
}

static void reconnect(struct discovery *p, struct now now, struct gossip *g,
                      struct gossip_output *out)
{
    const struct gossip_peer **v;
    size_t n = gossip_peers(g, false, out->arena, &v);

    for (size_t i = p->failed.n; i-- > 0;) {
        struct failed *f = &p->failed.v[i];

        if (is_member_address(g, &f->address, v, n)) { /* A present node uses this address. */
            VEC_REMOVE(&p->failed, i);
        } else if (now.mono_ms - f->since_ms > p->options.reconnect_timeout_ms) {
            VEC_REMOVE(&p->failed, i);
            p->stats.given_up++;
        } else if (!f->joining) {
            try_join(f, now, g, out);
        }
    }
}

void discovery_resolved(struct discovery *p, struct now now, struct gossip *g,
                        const struct gossip_address *v, size_t n, struct gossip_output *out)
{
    const struct gossip_peer **peers;
    size_t peers_n = gossip_peers(g, false, out->arena, &peers);

    p->resolved = true;
    p->retry_join = false;
    p->join_failed |= now.mono_ms - p->began_ms >= p->options.refresh_interval_ms;
    for (size_t i = 0; i < n && i < DISCOVERY_FAILED_MAX; i++) {
        bool present = is_member_address(g, &v[i], peers, peers_n);
        struct failed *f;

        p->found |= !is_self_address(g, &v[i]);
        /* Until a join has succeeded, join known peers too. A peer that contacted this node first
         * may not have sent its state yet. */
        if (p->exchanged ? present : is_self_address(g, &v[i]))
            continue;
        f = failed_put(p, now, &v[i]);
        f->since_ms = now.mono_ms; /* Never give up on an address while it is configured. */
        f->present = present;
        if (f->joining)
            continue;
        f->configured = true;
        try_join(f, now, g, out);
    }
}

/* ---- gossip events ---- */

static void settle_again(struct discovery *p, struct now now)
{
    if (p->options.settle_timeout_ms < 0)
        return;
    p->stable_checks = 0;
    /* If settling is in progress, keep its deadline. Otherwise an overloaded machine that pauses
     * repeatedly would never send notifications. */
    if (!p->ready)
        return;
    p->ready = false;
    p->resettling = true;
    p->began_ms = now.mono_ms;
    p->peers_before = 0;
    p->settle_ms = now.mono_ms + p->options.settle_interval_ms;
}

static void on_join_result(struct discovery *p, const struct gossip_address *a, bool ok)
{
    struct failed *f = failed_find(p, a);
    bool configured = f != NULL && f->configured;

    p->exchanged |= ok;
    p->join_failed |= configured && !ok;
    if (f != NULL)
        f->joining = f->configured = false;
    if (configured && ok)
        p->stats.refreshes++;
    else if (configured)
        p->stats.refreshes_failed++;
    else if (ok)
        p->stats.reconnections++;
    else
        p->stats.reconnections_failed++;
    if (ok)
        failed_drop(p, a);
}

/* Handles a join with a peer that has this node's name at another address. The peer has sent its
 * state, but will not accept this node until it detects that the old instance is dead, so the join
 * is repeated. If this lasts for NAME_CONFLICT_WAIT_MS, another machine must have the same name.
 * The join then counts as successful, so that the conflict does not block notifications. */
static void on_join_unseen(struct discovery *p, struct now now, const struct gossip_address *a)
{
    if (p->name_conflict_ms == 0)
        p->name_conflict_ms = now.mono_ms;
    if (now.mono_ms - p->name_conflict_ms >= NAME_CONFLICT_WAIT_MS) {
        on_join_result(p, a, true);
        return;
    }
    p->retry_join = true;
    failed_drop(p, a);
}

static void on_peer_gone(struct discovery *p, struct now now, const struct gossip_event *e)
{
    struct failed *f = failed_put(p, now, &e->address);

    f->since_ms = now.mono_ms;
    f->name = name_hash(e->peer.name);
    f->present = false;
}

void discovery_event(struct discovery *p, struct now now, const struct gossip_event *e)
{
    switch (e->kind) {
    case GOSSIP_JOINED:
        p->stats.joined++;
        failed_drop(p, &e->address);
        failed_drop_named(p, e->peer.name);
        break;
    case GOSSIP_GONE:
        p->stats.left++;
        if (!e->peer.self)
            on_peer_gone(p, now, e);
        break;
    case GOSSIP_UPDATED:
        p->stats.updated++;
        break;
    case GOSSIP_PROCESS_PAUSED:
        settle_again(p, now);
        break;
    case GOSSIP_JOIN_NAME_CONFLICT:
        on_join_unseen(p, now, &e->address);
        break;
    case GOSSIP_JOIN_OK:
    case GOSSIP_JOIN_FAILED:
        on_join_result(p, &e->address, e->kind == GOSSIP_JOIN_OK);
        break;
    default:
        break;
    }
}

/* ---- settling and timers ---- */

void discovery_expect(struct discovery *p, size_t tocsin_peers)
{
    p->expected = tocsin_peers;
}

/* Returns whether the initial state sync is done, meaning that a peer has sent the silences and
 * notifications that this node missed, or that no configured peer is reachable. A join that leaves
 * the node alone does not count, because a peer name may resolve to one of this host's
 * addresses. */
static bool initial_sync_done(const struct discovery *p, const struct gossip *g)
{
    if (!p->options.has_configured_peers ||
        (p->exchanged && (p->resettling || gossip_present(g) > 1)))
        return true;
    for (size_t i = 0; i < p->failed.n; i++)
        if (p->failed.v[i].joining && p->failed.v[i].configured)
            return false;
    return p->join_failed && !p->retry_join;
}

static void settle(struct discovery *p, struct now now, const struct gossip *g)
{
    size_t n = gossip_present(g);
    bool all = p->resettling || gossip_present_tocsin(g) >= p->expected;

    if ((p->stable_checks >= SETTLED_AFTER && initial_sync_done(p, g)) ||
        now.mono_ms - p->began_ms >= p->options.settle_timeout_ms) {
        p->ready = true;
        return;
    }
    p->stable_checks = all && n == p->peers_before ? p->stable_checks + 1 : 0;
    p->peers_before = n;
}

/* Returns whether a periodic task is due and, if so, schedules the next run at a fixed rate. Missed
 * runs are skipped. */
static bool is_due(int64_t *at_ms, int64_t interval_ms, struct now now)
{
    if (now.mono_ms < *at_ms)
        return false;
    *at_ms += interval_ms;
    if (*at_ms <= now.mono_ms)
        *at_ms = now.mono_ms + interval_ms;
    return true;
}

bool discovery_tick(struct discovery *p, struct now now, struct gossip *g,
                    struct gossip_output *out)
{
    if (!p->ready && is_due(&p->settle_ms, p->options.settle_interval_ms, now))
        settle(p, now, g);
    if (is_due(&p->reconnect_ms, p->options.reconnect_interval_ms, now))
        reconnect(p, now, g, out);
    return is_due(&p->refresh_ms, p->options.refresh_interval_ms, now);
}

int64_t discovery_next_ms(const struct discovery *p)
{
    int64_t at = min_i64(p->reconnect_ms, p->refresh_ms);

    return p->ready ? at : min_i64(at, p->settle_ms);
}

bool discovery_ready(const struct discovery *p)
{
    return p->ready;
}

bool discovery_found_no_peers(const struct discovery *p)
{
    return p->options.has_configured_peers && p->resolved && !p->found;
}

struct discovery_stats discovery_stats(const struct discovery *p)
{
    struct discovery_stats s = p->stats;

    for (size_t i = 0; i < p->failed.n; i++)
        s.failed += !p->failed.v[i].present;
    return s;
}
