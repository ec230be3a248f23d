#include "common/core/notify/peer_turns.h"

#include "common/base/hash.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"

struct place {   /* A peer other than this node. */
    uint64_t id; /* hash of the peer's name */
    /* Number of live tocsin peers, including this node, whose names sort before this peer's. Only
     * set for Alertmanagers. */
    size_t tocsin_peers_before;
    struct turn_peer m; /* m.name is not kept */
};

struct announcement_key {
    uint64_t group, peer;
};

/* A peer's last announcement about a group. */
struct announcement {
    UT_hash_handle hh;
    TAILQ_ENTRY(announcement) link; /* in turns.order, oldest first */
    struct announcement_key key;
    uint64_t seq;
    int64_t at_mono_ms;
    /* Time of the peer's first failure, which is not reset when it retries. 0 if it is not
     * failing. */
    int64_t failing_mono_ms;
    enum turn_event event;
};

struct turns {
    int64_t timeout_ms;
    uint64_t self;
    size_t ahead; /* number of live Alertmanagers whose names sort before all tocsin peers */
    int64_t moved_mono_ms; /* when `ahead` last decreased */
    struct {
        struct place *v;
        size_t n, cap;
    } places;
    struct announcement *announcements;
    TAILQ_HEAD(, announcement) order;
    int64_t next_mono_ms;
};

static const char *const cause_texts[TURN_CAUSES] = {
    [TURN_OURS] = "none",
    [TURN_RESUMED] = "restart",
    [TURN_SILENT] = "peer_silent",
    [TURN_SLOW] = "peer_slow",
    [TURN_FAILED] = "peer_failed",
    [TURN_SUSPECTED] = "peer_suspected",
    [TURN_SUSPECTED_SENDING] = "peer_suspected_sending",
    [TURN_DEAD] = "peer_dead",
    [TURN_DEAD_SENDING] = "peer_dead_sending",
};

const char *turn_cause_text(enum turn_cause cause)
{
    return cause_texts[cause];
}

struct turns *turns_new(int64_t peer_timeout_ms)
{
    struct turns *t = xcalloc(1, sizeof(*t));

    t->timeout_ms = max_i64(peer_timeout_ms, 0);
    t->next_mono_ms = TIME_NEVER;
    TAILQ_INIT(&t->order);
    return t;
}

static void forget(struct turns *t, struct announcement *h)
{
    HASH_DEL(t->announcements, h);
    TAILQ_REMOVE(&t->order, h, link);
    free(h);
}

void turns_free(struct turns *t)
{
    struct announcement *h;

    if (t == NULL)
        return;
    while ((h = TAILQ_FIRST(&t->order)) != NULL)
        forget(t, h);
    VEC_CLEAR(&t->places);
    free(t);
}

static uint64_t id_of(struct str name)
{
    return xxh64(name.p, name.n, 0);
}

uint64_t turns_group(struct str group_key, struct str receiver)
{
    return xxh64(receiver.p, receiver.n, xxh64(group_key.p, group_key.n, 0));
}

/* ---- peers ---- */

static bool is_present(const struct turn_peer *m)
{
    return m->state == TURN_PEER_ALIVE || m->state == TURN_PEER_SUSPECT;
}

static bool is_live(const struct place *p)
{
    return is_present(&p->m);
}

static bool is_known(const struct place *v, size_t n, const struct place *p)
{
    for (size_t i = 0; i < n; i++)
        if (v[i].id == p->id || (is_live(&v[i]) && v[i].m.address == p->m.address))
            return true;
    return false;
}

/* Carries over dead peers from the old list. Gossip forgets them after a while, but a peer behind a
 * network partition may still be sending. A peer that has left, or has returned under another name,
 * is not kept. */
static void keep_dead_peers(struct turns *t, const struct place *old, size_t old_n, struct now now)
{
    size_t listed = t->places.n, lost = 0;

    for (size_t i = 0; i < old_n && lost < TURNS_LOST_MAX; i++) {
        struct place p = old[i];

        if (p.m.state == TURN_PEER_LEFT || is_known(t->places.v, listed, &p))
            continue;
        if (is_live(&p)) { /* gossip dropped the peer without reporting it dead */
            p.m.state = TURN_PEER_DEAD;
            p.m.since_mono_ms = now.mono_ms;
        }
        if (p.m.since_mono_ms + TURNS_LOST_MS <= now.mono_ms)
            continue;
        *VEC_PUSH(&t->places) = p;
        lost++;
    }
}

static struct place place_of(const struct turn_peer *m, const struct turn_peer *all, size_t n)
{
    struct place p = {.id = id_of(m->name), .m = *m};

    for (size_t i = 0; i < n && !m->is_tocsin; i++)
        p.tocsin_peers_before +=
            all[i].is_tocsin && is_present(&all[i]) && str_cmp(all[i].name, m->name) < 0;
    p.m.name = STR_EMPTY;
    return p;
}

static bool differs(const struct place *a, size_t a_n, const struct place *b, size_t b_n)
{
    if (a_n != b_n)
        return true;
    for (size_t i = 0; i < a_n; i++)
        if (a[i].id != b[i].id || a[i].m.state != b[i].m.state ||
            a[i].m.is_tocsin != b[i].m.is_tocsin)
            return true;
    return false;
}

static void set_ahead(struct turns *t, struct now now)
{
    size_t before = t->ahead;

    t->ahead = 0;
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        t->ahead += !p->m.is_tocsin && is_live(p) && p->tocsin_peers_before == 0;
    }
    if (t->ahead < before)
        t->moved_mono_ms = now.mono_ms;
}

/* Computes the next time at which a suspected peer runs out of time to refute the suspicion. */
static void set_next(struct turns *t, struct now now)
{
    t->next_mono_ms = TIME_NEVER;
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        if (p->m.state == TURN_PEER_SUSPECT && p->m.since_mono_ms + TURNS_HOLD_MS > now.mono_ms)
            t->next_mono_ms = min_i64(t->next_mono_ms, p->m.since_mono_ms + TURNS_HOLD_MS);
    }
}

bool turns_peers(struct turns *t, const struct turn_peer *peers, size_t n, struct now now)
{
    struct place *old = t->places.v;
    size_t old_n = t->places.n;
    bool due = t->next_mono_ms <= now.mono_ms, changed;

    t->places.v = NULL;
    t->places.n = t->places.cap = 0;
    for (size_t i = 0; i < n; i++) {
        if (peers[i].self)
            t->self = id_of(peers[i].name);
        else
            *VEC_PUSH(&t->places) = place_of(&peers[i], peers, n);
    }
    keep_dead_peers(t, old, old_n, now);
    set_ahead(t, now);
    set_next(t, now);
    changed = due || differs(old, old_n, t->places.v, t->places.n);
    free(old);
    return changed;
}

int64_t turns_next_ms(const struct turns *t)
{
    return t->next_mono_ms;
}

bool turns_has_tocsin_peers(const struct turns *t)
{
    for (size_t i = 0; i < t->places.n; i++)
        if (t->places.v[i].m.is_tocsin && is_live(&t->places.v[i]))
            return true;
    return false;
}

bool turns_behind_alertmanager(const struct turns *t)
{
    return t->ahead > 0;
}

bool turns_has_alertmanager(const struct turns *t)
{
    for (size_t i = 0; i < t->places.n; i++) {
        if (!t->places.v[i].m.is_tocsin && is_live(&t->places.v[i]))
            return true;
    }
    return false;
}

/* ---- announcements ---- */

/* Returns how long an announcement stays valid. */
static int64_t announcement_ttl_ms(const struct turns *t)
{
    return 2 * t->timeout_ms;
}

static void forget_old(struct turns *t, struct now now)
{
    struct announcement *h;

    while ((h = TAILQ_FIRST(&t->order)) != NULL &&
           (h->at_mono_ms + 2 * announcement_ttl_ms(t) <= now.mono_ms ||
            HASH_COUNT(t->announcements) >= TURNS_ANNOUNCEMENTS_MAX))
        forget(t, h);
}

static struct announcement *find(const struct turns *t, uint64_t group, uint64_t peer)
{
    struct announcement_key key = {.group = group, .peer = peer};
    struct announcement *h;

    HASH_FIND(hh, t->announcements, &key, sizeof(key), h);
    return h;
}

static struct announcement *find_or_add(struct turns *t, uint64_t group, uint64_t peer)
{
    struct announcement *h = find(t, group, peer);

    if (h != NULL) {
        TAILQ_REMOVE(&t->order, h, link);
    } else {
        h = xcalloc(1, sizeof(*h));
        h->key = (struct announcement_key){.group = group, .peer = peer};
        HASH_ADD(hh, t->announcements, key, sizeof(h->key), h);
    }
    TAILQ_INSERT_TAIL(&t->order, h, link);
    return h;
}

static const struct place *find_live_tocsin_peer(const struct turns *t, uint64_t peer)
{
    for (size_t i = 0; i < t->places.n; i++)
        if (t->places.v[i].id == peer)
            return is_live(&t->places.v[i]) && t->places.v[i].m.is_tocsin ? &t->places.v[i] : NULL;
    return NULL;
}

bool turns_receive(struct turns *t, struct str peer, uint64_t seq, uint64_t group,
                   enum turn_event event, struct now now)
{
    uint64_t id = id_of(peer);
    struct announcement *h;

    if (find_live_tocsin_peer(t, id) == NULL)
        return false;
    /* Expire old announcements before comparing sequence numbers, because a peer's numbers decrease
     * if its clock is set back. */
    forget_old(t, now);
    h = find(t, group, id);
    if (h != NULL && h->seq >= seq)
        return false;
    h = find_or_add(t, group, id);
    h->seq = seq;
    h->event = event;
    h->at_mono_ms = now.mono_ms;
    if (event == TURN_DONE)
        h->failing_mono_ms = 0;
    else if (event == TURN_HAS_FAILED && h->failing_mono_ms == 0)
        h->failing_mono_ms = now.mono_ms;
    return true;
}

bool turns_peer_saw_resolved(const struct turns *t, uint64_t alert, int64_t since_mono_ms)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct announcement *h = find(t, alert, t->places.v[i].id);

        if (h != NULL && h->event == TURN_ALERT_RESOLVED && h->at_mono_ms > since_mono_ms)
            return true;
    }
    return false;
}

bool turns_recently_announced(const struct turns *t, uint64_t group, struct now now)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct announcement *h = find(t, group, t->places.v[i].id);

        if (h != NULL && h->at_mono_ms + announcement_ttl_ms(t) > now.mono_ms)
            return true;
    }
    return false;
}

void turns_failed(struct turns *t, uint64_t group, struct now now)
{
    struct announcement *h;

    forget_old(t, now);
    h = find_or_add(t, group, t->self);
    h->event = TURN_HAS_FAILED;
    h->at_mono_ms = now.mono_ms;
}

void turns_clear_failure(struct turns *t, uint64_t group)
{
    struct announcement *own = find(t, group, t->self);

    if (own != NULL)
        forget(t, own);
}

/* ---- computing the turn ---- */

uint64_t turns_weight(struct str peer, uint64_t group)
{
    return hash_mix(id_of(peer), group);
}

static bool is_ahead_of_self(const struct turns *t, const struct place *p, uint64_t group)
{
    uint64_t peer_weight = hash_mix(p->id, group), self_weight = hash_mix(t->self, group);

    return peer_weight > self_weight || (peer_weight == self_weight && p->id > t->self);
}

static bool is_begun(const struct announcement *h, int64_t since_mono_ms)
{
    return h != NULL && h->event == TURN_BEGUN && h->at_mono_ms >= since_mono_ms;
}

static void raise_cause(struct turn *turn, enum turn_cause cause)
{
    if (cause > turn->cause)
        turn->cause = cause;
}

static bool has_failed(const struct announcement *h, int64_t since_mono_ms)
{
    return h != NULL && h->event == TURN_HAS_FAILED && h->at_mono_ms >= since_mono_ms;
}

static bool is_done(const struct announcement *h)
{
    return h != NULL && h->event == TURN_DONE;
}

struct turn_estimate { /* The combined effect of the other tocsin peers on this node's turn. */
    struct turn turn;
    unsigned timeouts;    /* peer timeouts to wait after turn.at_mono_ms, one per silent peer */
    unsigned before;      /* number of live peers ahead of this node */
    int64_t free_mono_ms; /* when the latest failure announcement will have reached all peers */
    /* Last time that a peer may have sent a notification whose log entry has not arrived yet, or
     * 0. */
    int64_t sent_mono_ms;
};

/* Returns true if this node has announced its start and the announcement is still valid. */
static bool has_announced_start(const struct turns *t, const struct turn_query *query,
                                struct now now)
{
    return query->announced_mono_ms > 0 &&
           query->announced_mono_ms + announcement_ttl_ms(t) > now.mono_ms;
}

/* Returns true if the peer yields to this node. If two peers announce their start at the same time,
 * the one that is ahead goes first. */
static bool peer_yields(const struct turns *t, const struct turn_query *query,
                        const struct announcement *h, bool before, struct now now)
{
    return !before && has_announced_start(t, query, now) &&
           h->at_mono_ms >= query->announced_mono_ms;
}

/* Adds the effect of one other tocsin peer to `r`. The peer may be irrelevant, let this node go
 * first, or make it wait. The cause is recorded for the metric of possible duplicates. */
static void account_for_peer(struct turns *t, const struct place *p, const struct turn_query *query,
                             struct now now, struct turn_estimate *r)
{
    int64_t due_mono_ms = query->due_mono_ms;
    struct turn *turn = &r->turn;
    bool before = is_ahead_of_self(t, p, query->group);
    const struct announcement *h = find(t, query->group, p->id);
    bool begun =
        is_begun(h, due_mono_ms - announcement_ttl_ms(t)) && !peer_yields(t, query, h, before, now);

    r->before += before && is_live(p);
    if (is_done(h)) /* count this even if the peer has left since */
        r->sent_mono_ms = max_i64(r->sent_mono_ms, h->at_mono_ms);
    /* A peer that left has finished its attempts, and a dead peer behind this node would not have
     * had a turn. */
    if (p->m.state == TURN_PEER_LEFT || (!is_live(p) && !before && !begun))
        return;
    if (!is_live(p)) { /* do not wait for a dead peer, but it may have sent the notification */
        raise_cause(turn, begun ? TURN_DEAD_SENDING : TURN_DEAD);
    } else if (p->m.state == TURN_PEER_SUSPECT &&
               p->m.since_mono_ms + TURNS_HOLD_MS <= now.mono_ms) {
        if (before || begun)
            raise_cause(turn, begun ? TURN_SUSPECTED_SENDING : TURN_SUSPECTED);
    } else if (begun) { /* wait for a peer that is sending, even if it is behind this node */
        turn->at_mono_ms = max_i64(turn->at_mono_ms, h->at_mono_ms + announcement_ttl_ms(t));
        raise_cause(turn, TURN_SLOW);
    } else if (before) {
        if (has_failed(h, due_mono_ms - t->timeout_ms)) {
            /* The peers between the failed peer and this node could have started after its first
             * failure, so the wait is counted from that time. */
            turn->at_mono_ms = max_i64(turn->at_mono_ms, h->failing_mono_ms + TURNS_SPREAD_MS);
            r->free_mono_ms = max_i64(r->free_mono_ms, h->at_mono_ms + TURNS_SPREAD_MS);
            raise_cause(turn, TURN_FAILED);
        } else { /* the peer has not started, and may not even know that the group is due */
            r->timeouts++;
            raise_cause(turn, TURN_SILENT);
        }
    }
}

static bool is_alertmanager_ahead(const struct place *p, unsigned place)
{
    return !p->m.is_tocsin && p->tocsin_peers_before <= place;
}

/* Returns true if the Alertmanager has returned under a new name, as it does after each restart. It
 * is then counted under the new name only. */
static bool has_restarted(const struct turns *t, const struct place *p, unsigned place)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *q = &t->places.v[i];

        if (q != p && is_alertmanager_ahead(q, place) && q->m.address == p->m.address &&
            (is_live(q) || q->m.since_mono_ms > p->m.since_mono_ms))
            return true;
    }
    return false;
}

/* Returns the number of Alertmanagers to wait for. Alertmanagers order peers by name only. In that
 * order, the group's owner uses the first tocsin position, and each silent tocsin peer moves this
 * node one position back, to `place`. An Alertmanager that has disappeared since the flush still
 * counts if a live one is ahead too, because the live ones keep waiting for it. */
static int64_t alertmanagers_ahead(const struct turns *t, unsigned place, int64_t due_mono_ms,
                                   struct turn *turn)
{
    int64_t live = 0, gone = 0;

    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        if (!is_alertmanager_ahead(p, place))
            continue;
        live += is_live(p);
        gone += !is_live(p) && p->m.since_mono_ms >= due_mono_ms && !has_restarted(t, p, place);
        if (p->m.state != TURN_PEER_LEFT)
            raise_cause(turn, is_live(p) ? TURN_SILENT : TURN_DEAD);
    }
    return live > 0 ? live + gone : 0;
}

int64_t turns_retry_at_ms(struct turns *t, uint64_t group)
{
    const struct announcement *own = find(t, group, t->self);
    int64_t last_mono_ms, before = 0;

    if (own == NULL || !turns_has_tocsin_peers(t))
        return 0;
    last_mono_ms = own->at_mono_ms;
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];
        const struct announcement *h = is_live(p) ? find(t, group, p->id) : NULL;

        if (!has_failed(h, 0))
            continue;
        before += h->at_mono_ms < own->at_mono_ms;
        last_mono_ms = max_i64(last_mono_ms, h->at_mono_ms);
    }
    return last_mono_ms + 2 * TURNS_SPREAD_MS + before * TURNS_STAGGER_MS;
}

/* Schedules an action that must happen shortly before this node's turn. If the action is not done
 * yet, returns when it is due. Otherwise returns TIME_NEVER and delays the turn until the lead time
 * has passed. */
static int64_t schedule_before_turn(const struct turns *t, bool done, int64_t done_mono_ms,
                                    struct turn *turn)
{
    int64_t lead_ms = min_i64(TURNS_SPREAD_MS, t->timeout_ms / 2);

    if (!done && lead_ms > 0)
        return turn->at_mono_ms - lead_ms;
    if (done)
        turn->at_mono_ms = max_i64(turn->at_mono_ms, done_mono_ms + lead_ms);
    return TIME_NEVER;
}

struct turn turns_of(struct turns *t, const struct turn_query *query, struct now now)
{
    struct turn_estimate r = {.turn = {.at_mono_ms = query->due_mono_ms, .cause = TURN_OURS},
                              .sent_mono_ms = t->moved_mono_ms};
    int64_t others;

    for (size_t i = 0; i < t->places.n; i++)
        if (t->places.v[i].m.is_tocsin)
            account_for_peer(t, &t->places.v[i], query, now, &r);
    others = alertmanagers_ahead(t, r.timeouts, query->due_mono_ms, &r.turn);
    /* Each silent peer adds one timeout. For tocsin peers, the wait starts at the last
     * announcement. Alertmanagers do not receive announcements, so their wait starts when the group
     * was due. */
    r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms + (int64_t)r.timeouts * t->timeout_ms,
                                query->due_mono_ms + (r.timeouts + others) * t->timeout_ms);
    r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms, r.free_mono_ms);
    /* A peer may just have sent the notification, so give its log entry time to arrive. The waits
     * are staggered so that the peers do not all start together if it never arrives. */
    if (r.sent_mono_ms > 0)
        r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms, r.sent_mono_ms + TURNS_SPREAD_MS +
                                                           (int64_t)r.before * TURNS_STAGGER_MS);
    /* If this node has failed, let the other edges try first, because they may be able to reach the
     * receiver. */
    if (has_failed(find(t, query->group, t->self), query->due_mono_ms - t->timeout_ms))
        r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms, turns_retry_at_ms(t, query->group));
    r.turn.ask_mono_ms = r.turn.announce_mono_ms = TIME_NEVER;
    if (others > 0)
        r.turn.ask_mono_ms =
            schedule_before_turn(t, query->asked_mono_ms > 0, query->asked_mono_ms, &r.turn);
    if (r.timeouts > 0)
        r.turn.announce_mono_ms = schedule_before_turn(t, has_announced_start(t, query, now),
                                                       query->announced_mono_ms, &r.turn);
    return r.turn;
}

int64_t turns_claim_ms(const struct turns *t)
{
    return announcement_ttl_ms(t);
}

bool turns_busy(struct turns *t, uint64_t group, struct now now)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        if (p->m.state == TURN_PEER_ALIVE && p->m.is_tocsin &&
            is_begun(find(t, group, p->id), now.mono_ms - announcement_ttl_ms(t)))
            return true;
    }
    return false;
}
