#include "common/core/mute/silence.h"

#include "common/base/hash.h"
#include "common/base/heap.h"
#include "common/base/id_map.h"
#include "common/base/vec.h"
#include "common/core/mute/match_index.h"
#include "common/core/mute/silence_check.h"
#include "common/core/mute/silence_pack.h"

#include <stdckdint.h>
#include <stdlib.h>

struct stored_silence {
    struct silence s; /* Its arrays and strings are packed into this allocation, after `entries`. */
    /* Heap node keyed by the wall time at which the silence next starts, ends or is deleted. */
    struct heap_node wake;
    struct heap_node tombstone; /* In silence_set.tombstones while the silence is hidden. */
    bool indexed;
    enum silence_state last_state; /* State as of the last tick or modification. */
    /* One index entry per matcher set. Their `order` is the silence's creation order in this
     * set. */
    struct match_entry entries[];
};

struct silence_set {
    struct silence_options options;
    struct id_map by_id;
    struct heap wakes;      /* Contains every silence in the set. */
    struct heap tombstones; /* Keyed by end time. */
    struct match_index *index;
    struct match_hits hits; /* Scratch space for index lookups. */
    struct arena *scratch;
    void (*on_change)(const struct silence *s, void *arg); /* NULL if no callback is registered. */
    void *on_change_arg;
    uint64_t next_order;
    int64_t tick_wall_ms; /* Time of the last silence_set_tick. */
    uint64_t changes;
    struct silence_stats stats; /* Only the counters are maintained here. */
};

enum silence_state silence_state(const struct silence *s, struct now now)
{
    if (now.wall_ms < s->starts_wall_ms)
        return SILENCE_PENDING;
    return now.wall_ms < s->ends_wall_ms ? SILENCE_ACTIVE : SILENCE_EXPIRED;
}

const char *silence_state_text(enum silence_state state)
{
    static const char *const texts[] = {
        [SILENCE_PENDING] = "pending", [SILENCE_ACTIVE] = "active", [SILENCE_EXPIRED] = "expired"};

    return texts[state];
}

bool silence_needs_tombstone(const struct silence *s)
{
    return s->latest_end_wall_ms > max_i64(s->ends_wall_ms, s->expires_wall_ms);
}

static bool is_tombstone(const struct silence *s, struct now now)
{
    return max_i64(s->ends_wall_ms, s->expires_wall_ms) <= now.wall_ms &&
           now.wall_ms < s->latest_end_wall_ms;
}

/* ---- storage ---- */

void silence_set_options(struct silence_set *set, struct silence_options options)
{
    set->options = options;
    if (options.silences_max == 0 || options.silences_max > SILENCES_MAX)
        set->options.silences_max = SILENCES_MAX;
    if (options.silence_bytes_max == 0 || options.silence_bytes_max > SILENCE_BYTES_MAX)
        set->options.silence_bytes_max = SILENCE_BYTES_MAX;
}

struct silence_set *silence_set_new(struct silence_options options)
{
    struct silence_set *set = xcalloc(1, sizeof(*set));

    silence_set_options(set, options);
    heap_init(&set->wakes);
    heap_init(&set->tombstones);
    set->index = match_index_new();
    set->scratch = arena_new(0);
    return set;
}

void silence_set_watch(struct silence_set *set,
                       void (*on_change)(const struct silence *s, void *arg), void *arg)
{
    set->on_change = on_change;
    set->on_change_arg = arg;
}

/* Returns the silence at heap position i, which must be less than wakes.n. */
static struct stored_silence *stored_at(const struct silence_set *set, size_t i)
{
    return CONTAINER_OF(set->wakes.v[i], struct stored_silence, wake);
}

static uint64_t order_of(const struct stored_silence *k)
{
    return k->entries[0].order;
}

static uint64_t id_hash(struct str id)
{
    return xxh64(id.p, id.n, 0);
}

static void notify_change(struct silence_set *set, const struct stored_silence *k)
{
    if (set->on_change != NULL)
        set->on_change(&k->s, set->on_change_arg);
}

static void remove_from_index(struct silence_set *set, struct stored_silence *k)
{
    for (size_t i = 0; k->indexed && i < k->s.sets_n; i++)
        match_index_remove(set->index, &k->entries[i]);
    k->indexed = false;
}

static void add_to_index(struct silence_set *set, struct stored_silence *k)
{
    if (k->indexed)
        return;
    for (size_t i = 0; i < k->s.sets_n; i++)
        match_index_add(set->index, &k->entries[i]);
    k->indexed = true;
}

static void stored_free(struct stored_silence *k)
{
    silence_clear(&k->s);
    free(k);
}

static void remove_silence(struct silence_set *set, struct stored_silence *k)
{
    set->changes++;
    remove_from_index(set, k);
    heap_remove(&set->wakes, &k->wake);
    heap_remove(&set->tombstones, &k->tombstone);
    id_map_drop(&set->by_id, id_hash(k->s.id), (uintptr_t)k);
    stored_free(k);
}

void silence_set_free(struct silence_set *set)
{
    if (set == NULL)
        return;
    while (set->wakes.n > 0)
        remove_silence(set, stored_at(set, set->wakes.n - 1));
    id_map_clear(&set->by_id);
    match_index_free(set->index);
    heap_clear(&set->wakes);
    heap_clear(&set->tombstones);
    VEC_CLEAR(&set->hits);
    arena_free(set->scratch);
    free(set);
}

static struct stored_silence *find(const struct silence_set *set, struct str id)
{
    uint64_t hash = id_hash(id);

    for (struct id_slot *s = NULL; (s = id_map_next(&set->by_id, hash, s)) != NULL;) {
        struct stored_silence *k = id_slot_pointer(s);

        if (str_eq(k->s.id, id))
            return k;
    }
    return NULL;
}

static struct stored_silence *find_visible(const struct silence_set *set, struct str id)
{
    struct stored_silence *k = find(set, id);

    return k != NULL && !heap_has(&k->tombstone) ? k : NULL;
}

static size_t visible_count(const struct silence_set *set)
{
    return set->by_id.n - set->tombstones.n;
}

static int64_t add_saturating(int64_t wall_ms, int64_t by_ms)
{
    int64_t sum;

    return ckd_add(&sum, wall_ms, by_ms) ? TIME_NEVER - 1 : sum;
}

/* Updates the silence's state, index entries and wake-up time for the current time. */
static void update_state(struct silence_set *set, struct stored_silence *k, struct now now)
{
    int64_t next = k->s.expires_wall_ms;
    bool was_active = k->last_state == SILENCE_ACTIVE;

    set->changes++;
    k->last_state = silence_state(&k->s, now);
    if (k->last_state == SILENCE_EXPIRED) {
        remove_from_index(set, k);
    } else {
        add_to_index(set, k);
        next = k->last_state == SILENCE_PENDING ? k->s.starts_wall_ms : k->s.ends_wall_ms;
    }
    if (is_tombstone(&k->s, now)) {
        heap_set(&set->tombstones, &k->tombstone, k->s.ends_wall_ms);
        next = k->s.latest_end_wall_ms;
    } else {
        heap_remove(&set->tombstones, &k->tombstone);
    }
    heap_set(&set->wakes, &k->wake, next);
    if (was_active != (k->last_state == SILENCE_ACTIVE))
        notify_change(set, k);
}

/* Stores a validated silence and takes ownership of its regexes. If `old` is not NULL, the new
 * silence replaces it and `old` is freed. */
static struct stored_silence *store_silence(struct silence_set *set, struct silence *checked,
                                            struct stored_silence *old, struct now now)
{
    size_t entries = checked->sets_n * sizeof(struct match_entry);
    struct stored_silence *k = xmalloc(sizeof(*k) + entries + silence_pack_bytes(checked));
    uint64_t order = old != NULL ? order_of(old) : set->next_order++;

    memset(k, 0, sizeof(*k));
    k->s = silence_pack(checked, (char *)k->entries + entries);
    for (size_t i = 0; i < k->s.sets_n; i++)
        k->entries[i] = (struct match_entry){.matchers = &k->s.sets[i], .owner = k, .order = order};
    if (old != NULL) {
        if (old->last_state == SILENCE_ACTIVE)
            notify_change(set, old);
        remove_silence(set, old);
    }
    id_map_add(&set->by_id, id_hash(k->s.id), (uintptr_t)k);
    update_state(set, k, now);
    return k;
}

/* Validates a silence and copies it into the scratch arena, which is reset first. */
static int validate_and_copy(struct silence_set *set, const struct silence *in, bool classic_names,
                             struct silence *ret, struct err *err)
{
    arena_reset(set->scratch);
    return silence_copy_checked(in, classic_names, set->scratch, ret, err);
}

/* Returns the latest end of `s` and of its other version `old`, which may be NULL. */
static int64_t latest_end_of(const struct silence *s, const struct stored_silence *old)
{
    return max_i64(max_i64(s->ends_wall_ms, s->latest_end_wall_ms),
                   old != NULL ? old->s.latest_end_wall_ms : 0);
}

/* ---- local changes ---- */

/* Returns the update time for a new version. It is always later than that of `old`, even if `old`
 * came from a node whose clock is ahead. */
static int64_t next_update_us(const struct stored_silence *old, struct now now)
{
    int64_t us = now.wall_ms * 1000;

    return old != NULL ? max_i64(us, old->s.updated_wall_us + 1) : us;
}

static int64_t floor_s(int64_t ms)
{
    return ms / 1000 - (ms % 1000 < 0);
}

static bool updatable(const struct silence *old, const struct silence *in, struct now now)
{
    if (!silence_same_matchers(old, in))
        return false;
    switch (silence_state(old, now)) {
    case SILENCE_ACTIVE:
        return floor_s(in->starts_wall_ms) == floor_s(old->starts_wall_ms) &&
               in->ends_wall_ms >= now.wall_ms;
    case SILENCE_PENDING:
        return in->starts_wall_ms >= now.wall_ms;
    case SILENCE_EXPIRED:
        break;
    }
    return false;
}

static void expire_now(struct silence_set *set, struct stored_silence *k, struct now now)
{
    if (silence_state(&k->s, now) == SILENCE_PENDING)
        k->s.starts_wall_ms = now.wall_ms;
    k->s.ends_wall_ms = now.wall_ms;
    k->s.updated_wall_us = next_update_us(k, now);
    k->s.expires_wall_ms = add_saturating(now.wall_ms, set->options.retention_ms);
    update_state(set, k, now);
}

static int check_limits(const struct silence_set *set, const struct silence *s, bool creates,
                        struct err *err)
{
    size_t count = visible_count(set), bytes = silence_wire_bytes(s);

    if (creates && count + 1 > set->options.silences_max)
        return err_set(err, -ENOSPC, "exceeded maximum number of silences: %zu (limit: %zu)", count,
                       set->options.silences_max);
    if (bytes > set->options.silence_bytes_max)
        return err_set(err, -E2BIG, "silence exceeded maximum size: %zu bytes (limit: %zu bytes)",
                       bytes, set->options.silence_bytes_max);
    return 0;
}

/* Assigns an ID to a new silence. If its start time is in the past, moves it to the current
 * time. */
static int init_new_silence(const struct silence_set *set, struct silence *s, struct now now,
                            struct rand *rand, struct err *err)
{
    char uuid[37];

    s->starts_wall_ms = max_i64(s->starts_wall_ms, now.wall_ms);
    if (s->ends_wall_ms < s->starts_wall_ms)
        return err_set(err, -EINVAL, "invalid silence: end time must not be before start time");
    do {
        rand_uuid(rand, uuid);
    } while (find(set, str_from(uuid)) != NULL);
    s->id = arena_str(set->scratch, str_from(uuid));
    return 0;
}

int silence_set_put(struct silence_set *set, const struct silence *in, struct now now,
                    struct rand *rand, struct silence_change *ret, struct err *err)
{
    struct silence_change change = {0};
    struct silence requested = *in, s;
    struct stored_silence *old = NULL;
    int rc;

    if (requested.starts_wall_ms == WALL_ABSENT)
        requested.starts_wall_ms = now.wall_ms;
    rc = validate_and_copy(set, &requested, set->options.classic_names, &s, err);
    if (rc < 0)
        return rc;
    if (in->id.n > 0 && (old = find_visible(set, in->id)) == NULL) {
        rc = err_set(err, -ENOENT, "silence not found");
        goto rejected;
    }
    change.created = old == NULL || !updatable(&old->s, &s, now);
    if (change.created && (rc = init_new_silence(set, &s, now, rand, err)) < 0)
        goto rejected;
    s.updated_wall_us = next_update_us(change.created ? NULL : old, now);
    s.expires_wall_ms = add_saturating(s.ends_wall_ms, set->options.retention_ms);
    s.latest_end_wall_ms = change.created ? s.ends_wall_ms : latest_end_of(&s, old);
    rc = check_limits(set, &s, change.created, err);
    if (rc < 0)
        goto rejected;
    if (change.created && old != NULL && silence_state(&old->s, now) != SILENCE_EXPIRED) {
        expire_now(set, old, now);
        change.expired = &old->s;
    }
    change.silence = &store_silence(set, &s, change.created ? NULL : old, now)->s;
    *ret = change;
    return 0;

rejected:
    silence_clear(&s);
    return rc;
}

int silence_set_expire(struct silence_set *set, struct str id, struct now now,
                       const struct silence **ret)
{
    struct stored_silence *k = find_visible(set, id);

    if (k == NULL)
        return -ENOENT;
    *ret = NULL;
    if (silence_state(&k->s, now) != SILENCE_EXPIRED) {
        expire_now(set, k, now);
        *ret = &k->s;
    }
    return 0;
}

/* ---- merging silences from peers ---- */

/* Returns whether the stored version wins over `s`. The later update wins, and ties are broken by
 * hash so that all nodes choose the same version. */
static bool stored_version_wins(const struct silence *old, const struct silence *s)
{
    return old->updated_wall_us > s->updated_wall_us ||
           (old->updated_wall_us == s->updated_wall_us && silence_hash(old) >= silence_hash(s));
}

void silence_set_prefetch(const struct silence_set *set, struct str id)
{
    id_map_prefetch(&set->by_id, id_hash(id));
    heap_prefetch(&set->wakes);
}

enum silence_merge silence_set_merge(struct silence_set *set, const struct silence *in,
                                     struct now now, struct err *err)
{
    struct stored_silence *old = find(set, in->id);
    struct silence s = *in, checked;

    if (s.expires_wall_ms == WALL_ABSENT)
        s.expires_wall_ms = add_saturating(s.ends_wall_ms, set->options.retention_ms);
    s.latest_end_wall_ms = latest_end_of(&s, old);
    if (s.expires_wall_ms <= now.wall_ms && !is_tombstone(&s, now))
        return SILENCE_GONE;
    if (old != NULL && stored_version_wins(&old->s, &s)) {
        old->s.latest_end_wall_ms = s.latest_end_wall_ms;
        return SILENCE_OLD;
    }
    if (old == NULL && !is_tombstone(&s, now) && visible_count(set) >= SILENCES_MAX)
        return SILENCE_FULL;
    if (s.id.n == 0 || silence_wire_bytes(&s) > SILENCE_BYTES_MAX ||
        s.updated_wall_us == INT64_MAX || validate_and_copy(set, &s, false, &checked, err) < 0) {
        if (s.id.n == 0 || silence_wire_bytes(&s) > SILENCE_BYTES_MAX)
            err_set(err, -EINVAL, "invalid silence: the ID is missing or the silence is too large");
        set->stats.merge_invalid++;
        return SILENCE_INVALID;
    }
    if (old != NULL)
        set->stats.replaced++;
    else
        set->stats.merged++;
    store_silence(set, &checked, old, now);
    return SILENCE_MERGED;
}

/* ---- advancing time ---- */

static void update_all_states(struct silence_set *set, struct now now)
{
    size_t n = set->wakes.n;
    struct stored_silence **v = xcalloc(n, sizeof(struct stored_silence *));

    /* Copy the pointers first, because updating a silence reorders the heap. */
    for (size_t i = 0; i < n; i++)
        v[i] = stored_at(set, i);
    for (size_t i = 0; i < n; i++)
        update_state(set, v[i], now);
    free((void *)v);
}

size_t silence_set_tick(struct silence_set *set, struct now now,
                        void (*on_gone)(const struct silence *s, void *arg), void *arg)
{
    struct heap_node *first;
    size_t dropped = 0;

    /* The clock was set back, so expired silences may be active again. */
    if (now.wall_ms < set->tick_wall_ms)
        update_all_states(set, now);
    set->tick_wall_ms = now.wall_ms;
    while ((first = heap_first(&set->wakes)) != NULL && first->at_ms <= now.wall_ms) {
        struct stored_silence *k = CONTAINER_OF(first, struct stored_silence, wake);

        if (k->last_state == SILENCE_EXPIRED && !is_tombstone(&k->s, now)) {
            if (on_gone != NULL)
                on_gone(&k->s, arg);
            remove_silence(set, k);
        } else {
            update_state(set, k, now);
        }
    }
    for (; set->tombstones.n > SILENCE_TOMBSTONES_MAX; dropped++) {
        struct stored_silence *k =
            CONTAINER_OF(heap_first(&set->tombstones), struct stored_silence, tombstone);

        if (on_gone != NULL)
            on_gone(&k->s, arg);
        remove_silence(set, k);
    }
    set->stats.tombstones_dropped += dropped;
    return dropped;
}

int64_t silence_set_next_wall_ms(const struct silence_set *set)
{
    return heap_next_ms(&set->wakes);
}

/* ---- queries ---- */

static bool is_active(const struct match_entry *e, void *arg)
{
    const struct now *now = arg;

    return silence_state(&((const struct stored_silence *)e->owner)->s, *now) == SILENCE_ACTIVE;
}

bool silence_set_mutes(struct silence_set *set, struct labels l, struct now now)
{
    match_index_find(set->index, l, is_active, &now, &set->hits);
    return set->hits.n > 0;
}

size_t silence_set_match(struct silence_set *set, struct labels l, struct now now, struct arena *a,
                         const struct silence *const **ret)
{
    const struct silence **v;
    size_t n = 0;

    *ret = NULL;
    if (!silence_set_mutes(set, l, now))
        return 0;
    v = ARENA_ARRAY(a, const struct silence *, set->hits.n);
    for (size_t i = 0; i < set->hits.n; i++) {
        /* Hits for the same silence are adjacent, so duplicates are easy to skip. */
        const struct stored_silence *k = set->hits.v[i]->owner;

        if (n == 0 || v[n - 1] != &k->s)
            v[n++] = &k->s;
    }
    *ret = v;
    return n;
}

const struct silence *silence_set_find(const struct silence_set *set, struct str id)
{
    const struct stored_silence *k = find_visible(set, id);

    return k != NULL ? &k->s : NULL;
}

const struct silence *silence_set_find_stored(const struct silence_set *set, struct str id)
{
    const struct stored_silence *k = find(set, id);

    return k != NULL ? &k->s : NULL;
}

static bool has_matcher(const struct silence *s, const struct matcher *m)
{
    for (size_t i = 0; i < s->sets_n; i++) {
        for (size_t k = 0; k < s->sets[i].n; k++) {
            if (matcher_eq(&s->sets[i].v[k], m))
                return true;
        }
    }
    return false;
}

static bool matches_query(const struct silence *s, const struct silence_query *q,
                          enum silence_state state)
{
    if ((q->states & BIT(state)) == 0)
        return false;
    for (size_t i = 0; q->filter != NULL && i < q->filter->n; i++) {
        if (!has_matcher(s, &q->filter->v[i]))
            return false;
    }
    return true;
}

struct listed {
    const struct stored_silence *k;
    int rank;   /* 0 for active, 1 for pending, 2 for expired. */
    int64_t by; /* Ascending sort key within a rank. */
};

static int cmp_listed(const void *pa, const void *pb)
{
    const struct listed *a = pa, *b = pb;

    if (a->rank != b->rank)
        return a->rank - b->rank;
    if (a->by != b->by)
        return a->by < b->by ? -1 : 1;
    return order_of(a->k) < order_of(b->k) ? -1 : order_of(a->k) > order_of(b->k);
}

static struct listed to_listed(const struct stored_silence *k, enum silence_state state)
{
    switch (state) {
    case SILENCE_ACTIVE:
        return (struct listed){.k = k, .rank = 0, .by = k->s.ends_wall_ms};
    case SILENCE_PENDING:
        return (struct listed){.k = k, .rank = 1, .by = k->s.starts_wall_ms};
    case SILENCE_EXPIRED:
        break;
    }
    return (struct listed){.k = k, .rank = 2, .by = -k->s.ends_wall_ms};
}

size_t silence_set_query(const struct silence_set *set, const struct silence_query *q,
                         struct now now, struct arena *a, const struct silence *const **ret)
{
    struct listed *v = ARENA_ARRAY(a, struct listed, set->by_id.n);
    const struct silence **out;
    size_t n = 0;

    for (size_t i = 0; i < set->wakes.n; i++) {
        const struct stored_silence *k = stored_at(set, i);
        enum silence_state state = silence_state(&k->s, now);

        if ((q->with_tombstones || !heap_has(&k->tombstone)) && matches_query(&k->s, q, state))
            v[n++] = to_listed(k, state);
    }
    if (n > 1)
        qsort(v, n, sizeof(*v), cmp_listed);
    out = ARENA_ARRAY(a, const struct silence *, n);
    for (size_t i = 0; i < n; i++)
        out[i] = &v[i].k->s;
    *ret = out;
    return n;
}

struct silence_stats silence_set_stats(const struct silence_set *set, struct now now)
{
    struct silence_stats stats = set->stats;

    for (size_t i = 0; i < set->wakes.n; i++) {
        if (!heap_has(&stored_at(set, i)->tombstone))
            stats.by_state[silence_state(&stored_at(set, i)->s, now)]++;
    }
    stats.unkeyed = match_index_stats(set->index).unkeyed;
    return stats;
}

uint64_t silence_set_changes(const struct silence_set *set)
{
    return set->changes;
}

uint64_t silence_set_digest(const struct silence_set *set)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < set->wakes.n; i++) {
        if (!heap_has(&stored_at(set, i)->tombstone))
            sum += silence_hash(&stored_at(set, i)->s);
    }
    return sum;
}
