#include "common/core/notify/peer_turns.h"

#include "common/base/hash.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"

struct place {          /* a peer but us */
    uint64_t id;        /* hash of its name */
    size_t ours_before; /* live tocsin peers before it by name, us included; Alertmanagers only */
    struct turn_peer m; /* its name is not kept */
};

struct heard_key {
    uint64_t group, peer;
};

/* The last announcement of a peer about a group. */
struct heard {
    UT_hash_handle hh;
    TAILQ_ENTRY(heard) link; /* oldest first */
    struct heard_key key;
    uint64_t seq;
    int64_t at_mono_ms;
    int64_t failing_mono_ms; /* since when it has failed, whatever it has begun since; 0: not */
    enum turn_event event;
};

struct turns {
    int64_t timeout_ms;
    uint64_t self;
    size_t ahead;          /* live Alertmanagers before the first tocsin peer, by name */
    int64_t moved_mono_ms; /* when they became fewer */
    struct {
        struct place *v;
        size_t n, cap;
    } places;
    struct heard *heard;
    TAILQ_HEAD(, heard) order;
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

static void forget(struct turns *t, struct heard *h)
{
    HASH_DEL(t->heard, h);
    TAILQ_REMOVE(&t->order, h, link);
    free(h);
}

void turns_free(struct turns *t)
{
    struct heard *h;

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

/* The cluster forgets the dead after a while; whoever is cut off may still be sending. One that
 * came back under another name, or left, is not kept. */
static void keep_lost(struct turns *t, const struct place *old, size_t old_n, struct now now)
{
    size_t listed = t->places.n, lost = 0;

    for (size_t i = 0; i < old_n && lost < TURNS_LOST_MAX; i++) {
        struct place p = old[i];

        if (p.m.state == TURN_PEER_LEFT || is_known(t->places.v, listed, &p))
            continue;
        if (is_live(&p)) { /* forgotten without a word */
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

    for (size_t i = 0; i < n && !m->ours; i++)
        p.ours_before += all[i].ours && is_present(&all[i]) && str_cmp(all[i].name, m->name) < 0;
    p.m.name = STR_EMPTY;
    return p;
}

static bool differs(const struct place *a, size_t a_n, const struct place *b, size_t b_n)
{
    if (a_n != b_n)
        return true;
    for (size_t i = 0; i < a_n; i++)
        if (a[i].id != b[i].id || a[i].m.state != b[i].m.state || a[i].m.ours != b[i].m.ours)
            return true;
    return false;
}

static void set_ahead(struct turns *t, struct now now)
{
    size_t before = t->ahead;

    t->ahead = 0;
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        t->ahead += !p->m.ours && is_live(p) && p->ours_before == 0;
    }
    if (t->ahead < before)
        t->moved_mono_ms = now.mono_ms;
}

/* When a suspect's time to refute is over. */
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
    keep_lost(t, old, old_n, now);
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

bool turns_announced(const struct turns *t)
{
    for (size_t i = 0; i < t->places.n; i++)
        if (t->places.v[i].m.ours && is_live(&t->places.v[i]))
            return true;
    return false;
}

bool turns_behind(const struct turns *t)
{
    return t->ahead > 0;
}

bool turns_shared(const struct turns *t)
{
    for (size_t i = 0; i < t->places.n; i++) {
        if (!t->places.v[i].m.ours && is_live(&t->places.v[i]))
            return true;
    }
    return false;
}

/* ---- announcements ---- */

/* Later than this nobody asks what was announced. */
static int64_t heard_for_ms(const struct turns *t)
{
    return 2 * t->timeout_ms;
}

static void forget_old(struct turns *t, struct now now)
{
    struct heard *h;

    while ((h = TAILQ_FIRST(&t->order)) != NULL &&
           (h->at_mono_ms + 2 * heard_for_ms(t) <= now.mono_ms ||
            HASH_COUNT(t->heard) >= TURNS_HEARD_MAX))
        forget(t, h);
}

static struct heard *find(const struct turns *t, uint64_t group, uint64_t peer)
{
    struct heard_key key = {.group = group, .peer = peer};
    struct heard *h;

    HASH_FIND(hh, t->heard, &key, sizeof(key), h);
    return h;
}

static struct heard *find_or_make(struct turns *t, uint64_t group, uint64_t peer)
{
    struct heard *h = find(t, group, peer);

    if (h != NULL) {
        TAILQ_REMOVE(&t->order, h, link);
    } else {
        h = xcalloc(1, sizeof(*h));
        h->key = (struct heard_key){.group = group, .peer = peer};
        HASH_ADD(hh, t->heard, key, sizeof(h->key), h);
    }
    TAILQ_INSERT_TAIL(&t->order, h, link);
    return h;
}

static const struct place *speaker(const struct turns *t, uint64_t peer)
{
    for (size_t i = 0; i < t->places.n; i++)
        if (t->places.v[i].id == peer)
            return is_live(&t->places.v[i]) && t->places.v[i].m.ours ? &t->places.v[i] : NULL;
    return NULL;
}

bool turns_heard(struct turns *t, struct str peer, uint64_t seq, uint64_t group,
                 enum turn_event event, struct now now)
{
    uint64_t id = id_of(peer);
    struct heard *h;

    if (speaker(t, id) == NULL)
        return false;
    forget_old(t, now); /* before its numbers are compared: a clock that went back lowers them */
    h = find(t, group, id);
    if (h != NULL && h->seq >= seq)
        return false;
    h = find_or_make(t, group, id);
    h->seq = seq;
    h->event = event;
    h->at_mono_ms = now.mono_ms;
    if (event == TURN_DONE)
        h->failing_mono_ms = 0;
    else if (event == TURN_HAS_FAILED && h->failing_mono_ms == 0)
        h->failing_mono_ms = now.mono_ms;
    return true;
}

bool turns_heard_over(const struct turns *t, uint64_t alert, int64_t since_mono_ms)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct heard *h = find(t, alert, t->places.v[i].id);

        if (h != NULL && h->event == TURN_OVER && h->at_mono_ms > since_mono_ms)
            return true;
    }
    return false;
}

bool turns_spoken_of(const struct turns *t, uint64_t group, struct now now)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct heard *h = find(t, group, t->places.v[i].id);

        if (h != NULL && h->at_mono_ms + heard_for_ms(t) > now.mono_ms)
            return true;
    }
    return false;
}

void turns_failed(struct turns *t, uint64_t group, struct now now)
{
    struct heard *h;

    forget_old(t, now);
    h = find_or_make(t, group, t->self);
    h->event = TURN_HAS_FAILED;
    h->at_mono_ms = now.mono_ms;
}

void turns_mended(struct turns *t, uint64_t group)
{
    struct heard *own = find(t, group, t->self);

    if (own != NULL)
        forget(t, own);
}

/* ---- whose turn ---- */

uint64_t turns_weight(struct str peer, uint64_t group)
{
    return hash_mix(id_of(peer), group);
}

static bool stands_before_us(const struct turns *t, const struct place *p, uint64_t group)
{
    uint64_t theirs = hash_mix(p->id, group), ours = hash_mix(t->self, group);

    return theirs > ours || (theirs == ours && p->id > t->self);
}

static bool is_begun(const struct heard *h, int64_t since_mono_ms)
{
    return h != NULL && h->event == TURN_BEGUN && h->at_mono_ms >= since_mono_ms;
}

static void because(struct turn *turn, enum turn_cause cause)
{
    if (cause > turn->cause)
        turn->cause = cause;
}

static bool has_failed(const struct heard *h, int64_t since_mono_ms)
{
    return h != NULL && h->event == TURN_HAS_FAILED && h->at_mono_ms >= since_mono_ms;
}

static bool is_done(const struct heard *h)
{
    return h != NULL && h->event == TURN_DONE;
}

struct reckoning { /* of our own peers */
    struct turn turn;
    unsigned timeouts;    /* to wait from turn.at_mono_ms on, one for each that is silent */
    unsigned before;      /* live ones that stand before us */
    int64_t free_mono_ms; /* before, not all have heard yet that one has failed */
    int64_t sent_mono_ms; /* what was sent until then may not have reached us yet; 0: nothing */
};

/* For as long as the others take our word. */
static bool is_said(const struct turns *t, const struct turn_asked *asked, struct now now)
{
    return asked->said_mono_ms > 0 && asked->said_mono_ms + heard_for_ms(t) > now.mono_ms;
}

/* Two have said at once that they are about to begin: whoever stands before the other does. */
static bool gives_way(const struct turns *t, const struct turn_asked *asked, const struct heard *h,
                      bool before, struct now now)
{
    return !before && is_said(t, asked, now) && h->at_mono_ms >= asked->said_mono_ms;
}

/* What one other edge of ours means for our turn: nothing, a reason to go first, or time to wait.
 * The cause is kept for the count of possible duplicates. */
static void reckon(struct turns *t, const struct place *p, const struct turn_asked *asked,
                   struct now now, struct reckoning *r)
{
    int64_t due_mono_ms = asked->due_mono_ms;
    struct turn *turn = &r->turn;
    bool before = stands_before_us(t, p, asked->group);
    const struct heard *h = find(t, asked->group, p->id);
    bool begun = is_begun(h, due_mono_ms - heard_for_ms(t)) && !gives_way(t, asked, h, before, now);

    r->before += before && is_live(p);
    if (is_done(h)) /* it may have left with that word */
        r->sent_mono_ms = max_i64(r->sent_mono_ms, h->at_mono_ms);
    if (p->m.state == TURN_PEER_LEFT || (!is_live(p) && !before && !begun))
        return;        /* it ended what it had begun, or it would not have been its turn */
    if (!is_live(p)) { /* nobody waits for the dead, but it may have sent it before */
        because(turn, begun ? TURN_DEAD_SENDING : TURN_DEAD);
    } else if (p->m.state == TURN_PEER_SUSPECT &&
               p->m.since_mono_ms + TURNS_HOLD_MS <= now.mono_ms) {
        if (before || begun)
            because(turn, begun ? TURN_SUSPECTED_SENDING : TURN_SUSPECTED);
    } else if (begun) { /* whoever is at it is waited for, even if it stands behind us */
        turn->at_mono_ms = max_i64(turn->at_mono_ms, h->at_mono_ms + heard_for_ms(t));
        because(turn, TURN_SLOW);
    } else if (before) {
        if (has_failed(h, due_mono_ms - t->timeout_ms)) {
            /* Those between it and us could have begun when it failed for the first time. */
            turn->at_mono_ms = max_i64(turn->at_mono_ms, h->failing_mono_ms + TURNS_SPREAD_MS);
            r->free_mono_ms = max_i64(r->free_mono_ms, h->at_mono_ms + TURNS_SPREAD_MS);
            because(turn, TURN_FAILED);
        } else { /* it has not begun: it may not even know that the group is due */
            r->timeouts++;
            because(turn, TURN_SILENT);
        }
    }
}

static bool is_other_before(const struct place *p, unsigned place)
{
    return !p->m.ours && p->ours_before <= place;
}

/* An Alertmanager has another name at each start: then it is counted by that. */
static bool is_back(const struct turns *t, const struct place *p, unsigned place)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *q = &t->places.v[i];

        if (q != p && is_other_before(q, place) && q->m.address == p->m.address &&
            (is_live(q) || q->m.since_mono_ms > p->m.since_mono_ms))
            return true;
    }
    return false;
}

/* Alertmanagers know the names' order only: there the first of ours has the first place of ours,
 * the next one, when that is silent, the second. How many of them stand before that place, for
 * those that are still there: who has gone since the flush is one that they wait for. */
static int64_t others_before(const struct turns *t, unsigned place, int64_t due_mono_ms,
                             struct turn *turn)
{
    int64_t live = 0, gone = 0;

    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        if (!is_other_before(p, place))
            continue;
        live += is_live(p);
        gone += !is_live(p) && p->m.since_mono_ms >= due_mono_ms && !is_back(t, p, place);
        if (p->m.state != TURN_PEER_LEFT)
            because(turn, is_live(p) ? TURN_SILENT : TURN_DEAD);
    }
    return live > 0 ? live + gone : 0;
}

int64_t turns_again_ms(struct turns *t, uint64_t group)
{
    const struct heard *own = find(t, group, t->self);
    int64_t last_mono_ms, before = 0;

    if (own == NULL || !turns_announced(t))
        return 0;
    last_mono_ms = own->at_mono_ms;
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];
        const struct heard *h = is_live(p) ? find(t, group, p->id) : NULL;

        if (!has_failed(h, 0))
            continue;
        before += h->at_mono_ms < own->at_mono_ms;
        last_mono_ms = max_i64(last_mono_ms, h->at_mono_ms);
    }
    return last_mono_ms + 2 * TURNS_SPREAD_MS + before * TURNS_STAGGER_MS;
}

/* What has to be done a moment before it is our turn: when, or that the moment has to pass yet. */
static int64_t notice(const struct turns *t, bool done, int64_t done_mono_ms, struct turn *turn)
{
    int64_t moment_ms = min_i64(TURNS_SPREAD_MS, t->timeout_ms / 2);

    if (!done && moment_ms > 0)
        return turn->at_mono_ms - moment_ms;
    if (done)
        turn->at_mono_ms = max_i64(turn->at_mono_ms, done_mono_ms + moment_ms);
    return TIME_NEVER;
}

struct turn turns_of(struct turns *t, const struct turn_asked *asked, struct now now)
{
    struct reckoning r = {.turn = {.at_mono_ms = asked->due_mono_ms, .cause = TURN_OURS},
                          .sent_mono_ms = t->moved_mono_ms};
    int64_t others;

    for (size_t i = 0; i < t->places.n; i++)
        if (t->places.v[i].m.ours)
            reckon(t, &t->places.v[i], asked, now, &r);
    others = others_before(t, r.timeouts, asked->due_mono_ms, &r.turn);
    /* Each that is silent costs a time-out. Among ours that counts from the last news;
     * Alertmanagers hear none of it, and have waited since the group was due. */
    r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms + (int64_t)r.timeouts * t->timeout_ms,
                                asked->due_mono_ms + (r.timeouts + others) * t->timeout_ms);
    r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms, r.free_mono_ms);
    /* Somebody has just sent it, or may have: its entry of the log gets time to arrive here. One
     * after the other looks then, so that not all of them begin when it does not. */
    if (r.sent_mono_ms > 0)
        r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms, r.sent_mono_ms + TURNS_SPREAD_MS +
                                                           (int64_t)r.before * TURNS_STAGGER_MS);
    /* We have failed: another edge may get through where we do not. */
    if (has_failed(find(t, asked->group, t->self), asked->due_mono_ms - t->timeout_ms))
        r.turn.at_mono_ms = max_i64(r.turn.at_mono_ms, turns_again_ms(t, asked->group));
    r.turn.ask_mono_ms = r.turn.say_mono_ms = TIME_NEVER;
    if (others > 0)
        r.turn.ask_mono_ms = notice(t, asked->asked_mono_ms > 0, asked->asked_mono_ms, &r.turn);
    if (r.timeouts > 0)
        r.turn.say_mono_ms = notice(t, is_said(t, asked, now), asked->said_mono_ms, &r.turn);
    return r.turn;
}

int64_t turns_claim_ms(const struct turns *t)
{
    return heard_for_ms(t);
}

bool turns_busy(struct turns *t, uint64_t group, struct now now)
{
    for (size_t i = 0; i < t->places.n; i++) {
        const struct place *p = &t->places.v[i];

        if (p->m.state == TURN_PEER_ALIVE && p->m.ours &&
            is_begun(find(t, group, p->id), now.mono_ms - heard_for_ms(t)))
            return true;
    }
    return false;
}
