#include "edge/core/uplink/mirror_cache.h"

#include "common/base/bytes.h"
#include "common/base/json/json_fields.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"
#include "edge/core/node/rows.h"

#include <assert.h>

#define INCIDENT_MAX 128
#define ORIGIN_MAX IDENTITY_NAME_MAX
#define MAC_CHARS 64

struct parsed_mirror { /* A parsed mirror. All strings are borrowed. */
    struct str incident, origin;
    struct mirror_version version;
    struct str body, mac;
    struct str hint; /* Extra JSON fields meant for this edge only. May be empty. */
    /* When the mirror was received. The wall time is stored in the database as `taken_ms`. */
    struct now taken;
    int64_t age_ms; /* How long ago the peer that relays the mirror has fetched it. */
};

/* The priority of a mirror, from lowest to highest. The lowest is evicted first, and the highest is
 * sent first. */
enum mirror_class { MIRROR_RESOLVED, MIRROR_OPEN, MIRROR_ACKED, MIRROR_CLASSES };

/* One version of a mirror. It is a single allocation, because the next version is usually larger.
 * If the struct outlived the body, each update would leave a hole that no other body fits. */
struct cached_mirror {
    size_t key_n, origin_n;
    struct mirror_version version;
    char *body, *hint; /* Both follow the key. */
    size_t body_n, hint_n;
    char mac[MAC_CHARS + 1];
    bool from_peer;
    enum mirror_class class;
    /* when the incident was resolved, on the origin's clock; 0 if unknown */
    int64_t resolved_wall_ms;
    struct now taken; /* when this edge or a peer fetched this version */
    int64_t arrived_mono_ms;
    unsigned receipts;  /* bit mask of the nodes that have confirmed this version */
    unsigned in_flight; /* bit mask of the nodes to which this version is in flight */
    unsigned wanted;    /* bit mask of the nodes that have answered an offer by asking for it */
    TAILQ_ENTRY(cached_mirror) link;
    UT_hash_handle hh;
    char key[]; /* the origin, a newline and the incident ID */
};

struct edge_mirrors {
    struct cached_mirror *by_key;
    /* One list per priority class, with the least recently changed mirror first. */
    TAILQ_HEAD(mirror_list, cached_mirror) lists[MIRROR_CLASSES];
    char nodes[EDGE_MIRRORS_NODES_MAX][IDENTITY_NAME_MAX + 1];
    struct mirror_version newest[EDGE_MIRRORS_NODES_MAX];
    size_t nodes_n;
    struct edge_mirrors_stats stats;
    int64_t expire_mono_ms;
    struct {
        /* Number of mirrors that the node lacks, and how many of those it published itself. */
        size_t all, own;
        /* Per class, a mirror up to which the node is known to have the whole list. NULL if the
         * search must start at the head. */
        struct cached_mirror *after[MIRROR_CLASSES];
    } lacking[EDGE_MIRRORS_NODES_MAX];
    struct { /* For each node, the mirrors in flight to it. This avoids scanning the whole cache. */
        struct cached_mirror **v;
        size_t n, cap;
    } sent[EDGE_MIRRORS_NODES_MAX];
    struct {
        struct buf *v;
        size_t n, cap;
    } stale; /* keys of the mirrors evicted during restore; edge_mirrors_start deletes their rows */
};

struct edge_mirrors *edge_mirrors_new(void)
{
    struct edge_mirrors *m = xcalloc(1, sizeof(*m));

    for (int i = 0; i < MIRROR_CLASSES; i++)
        TAILQ_INIT(&m->lists[i]);
    return m;
}

/* Returns the first mirror of the highest nonempty class that is not above `class`, or NULL.
 * mirror_first and mirror_next use this to iterate from the highest priority to the lowest. */
static struct cached_mirror *first_in_classes(const struct edge_mirrors *m, int class)
{
    while (class >= 0 && TAILQ_EMPTY(&m->lists[class]))
        class --;
    return class >= 0 ? TAILQ_FIRST(&m->lists[class]) : NULL;
}

static struct cached_mirror *mirror_first(const struct edge_mirrors *m)
{
    return first_in_classes(m, MIRROR_CLASSES - 1);
}

static struct cached_mirror *mirror_next(const struct edge_mirrors *m,
                                         const struct cached_mirror *r)
{
    struct cached_mirror *next = TAILQ_NEXT(r, link);

    return next != NULL ? next : first_in_classes(m, (int)r->class - 1);
}

static void forget_stale(struct edge_mirrors *m)
{
    VEC_EACH (&m->stale, struct buf, key)
        buf_clear(key);
    VEC_CLEAR(&m->stale);
}

void edge_mirrors_free(struct edge_mirrors *m)
{
    struct cached_mirror *r, *next;

    if (m == NULL)
        return;
    forget_stale(m);
    HASH_CLEAR(hh, m->by_key);
    for (size_t i = 0; i < ARRAY_SIZE(m->sent); i++)
        VEC_CLEAR(&m->sent[i]);
    for (r = mirror_first(m); r != NULL; r = next) {
        next = mirror_next(m, r);
        free(r);
    }
    free(m);
}

static struct str mirror_origin(const struct cached_mirror *r)
{
    return (struct str){r->key, r->origin_n};
}

static struct str mirror_incident(const struct cached_mirror *r)
{
    return (struct str){r->key + r->origin_n + 1, r->key_n - r->origin_n - 1};
}

static size_t find_node(const struct edge_mirrors *m, struct str name)
{
    for (size_t i = 0; i < m->nodes_n; i++) {
        if (str_eq_c(name, m->nodes[i]))
            return i;
    }
    return m->nodes_n;
}

static unsigned node_bit(const struct edge_mirrors *m, size_t node)
{
    return node < m->nodes_n ? BIT(node) : 0;
}

static void count_lacking(struct edge_mirrors *m, const struct cached_mirror *r, int by)
{
    for (size_t i = 0; i < m->nodes_n; i++) {
        if ((r->receipts & BIT(i)) != 0)
            continue;
        m->lacking[i].all += (size_t)by;
        if (str_eq_c(mirror_origin(r), m->nodes[i]))
            m->lacking[i].own += (size_t)by;
    }
}

static void set_receipts(struct edge_mirrors *m, struct cached_mirror *r, unsigned receipts)
{
    if (r->receipts == receipts)
        return;
    for (size_t i = 0; i < m->nodes_n; i++) {
        if ((r->receipts & ~receipts & BIT(i)) != 0)
            m->lacking[i].after[r->class] = NULL;
    }
    count_lacking(m, r, -1);
    r->receipts = receipts;
    count_lacking(m, r, 1);
}

static void unlink_from_class(struct edge_mirrors *m, struct cached_mirror *r)
{
    for (size_t i = 0; i < m->nodes_n; i++) {
        if (m->lacking[i].after[r->class] == r)
            m->lacking[i].after[r->class] = TAILQ_PREV(r, mirror_list, link);
    }
    TAILQ_REMOVE(&m->lists[r->class], r, link);
}

/* Removes the mirror from the requests in flight to `nodes` (a bit mask), so that their responses
 * do not confirm it. */
static void cancel_in_flight(struct edge_mirrors *m, struct cached_mirror *r, unsigned nodes)
{
    for (size_t i = 0; i < m->nodes_n && (r->in_flight & nodes) != 0; i++) {
        size_t at = 0;

        if ((r->in_flight & nodes & BIT(i)) == 0)
            continue;
        while (m->sent[i].v[at] != r)
            at++;
        m->sent[i].v[at] = m->sent[i].v[--m->sent[i].n];
        r->in_flight &= ~BIT(i);
    }
}

static int cmp_ver(struct mirror_version a, struct mirror_version b)
{
    if (a.epoch != b.epoch)
        return a.epoch < b.epoch ? -1 : 1;
    return a.ver < b.ver ? -1 : a.ver > b.ver;
}

static void note_version(struct edge_mirrors *m, const struct cached_mirror *r)
{
    size_t node = find_node(m, mirror_origin(r));

    if (node < m->nodes_n && cmp_ver(r->version, m->newest[node]) > 0)
        m->newest[node] = r->version;
}

void edge_mirrors_set_nodes(struct edge_mirrors *m, const struct str *names, size_t n)
{
    size_t was[EDGE_MIRRORS_NODES_MAX];
    struct cached_mirror *r;

    assert(n <= EDGE_MIRRORS_NODES_MAX);
    for (size_t i = 0; i < n; i++)
        was[i] = find_node(m, names[i]) < m->nodes_n ? find_node(m, names[i]) : SIZE_MAX;
    for (size_t i = 0; i < n; i++) {
        size_t len = names[i].n < IDENTITY_NAME_MAX ? names[i].n : IDENTITY_NAME_MAX;

        memcpy(m->nodes[i], names[i].p, len);
        m->nodes[i][len] = '\0';
    }
    m->nodes_n = n;
    memset(m->newest, 0, sizeof(m->newest));
    memset(m->lacking, 0, sizeof(m->lacking));
    for (size_t i = 0; i < ARRAY_SIZE(m->sent); i++)
        m->sent[i].n = 0;
    for (r = mirror_first(m); r != NULL; r = mirror_next(m, r)) {
        unsigned receipts = 0;

        for (size_t i = 0; i < n; i++) {
            if (was[i] != SIZE_MAX && (r->receipts & BIT(was[i])) != 0)
                receipts |= BIT(i);
        }
        r->receipts = receipts;
        r->in_flight = r->wanted = 0;
        note_version(m, r);
        count_lacking(m, r, 1);
    }
}

/* ---- adding and removing mirrors ---- */

static enum mirror_class classify(struct str body, int64_t *ret_resolved_wall_ms)
{
    /* also the class of mirrors that do not describe an incident */
    enum mirror_class class = MIRROR_ACKED;
    const struct json_view *o = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str state = STR_EMPTY;

    *ret_resolved_wall_ms = 0;
    if (json_view_parse_object(body, a, &o, NULL) == 0 &&
        JSON_GET(o, NULL, INTO("state", &state)) == 0) {
        if (str_eq_c(state, "resolved"))
            class = MIRROR_RESOLVED;
        else if (str_eq_c(state, "triggered"))
            class = MIRROR_OPEN;
    }
    if (class == MIRROR_RESOLVED)
        (void)!JSON_GET(o, NULL, INTO("resolved_at_ms", ret_resolved_wall_ms));
    return class;
}

static bool parse(const struct json_view *o, struct parsed_mirror *ret)
{
    *ret = (struct parsed_mirror){0};
    return json_view_is(o, JSON_OBJECT) &&
           JSON_GET(o, NULL, INTO("incident", &ret->incident), INTO("origin", &ret->origin),
                    INTO("epoch", &ret->version.epoch), INTO("ver", &ret->version.ver),
                    INTO("body", &ret->body), INTO("mac", &ret->mac), INTO("hint", &ret->hint),
                    INTO("age_ms", &ret->age_ms), INTO("taken_ms", &ret->taken.wall_ms)) == 0 &&
           ret->incident.n > 0 && ret->incident.n <= INCIDENT_MAX &&
           !str_contains(ret->incident, STR("\n")) && identity_name_valid(ret->origin) &&
           ret->body.n <= EDGE_MIRROR_BODY_MAX && ret->hint.n <= EDGE_MIRROR_BODY_MAX &&
           ret->mac.n == MAC_CHARS;
}

static void write_mirror(struct json_writer *w, const struct cached_mirror *r)
{
    json_open_object(w);
    JSON_PUT(w, KV("incident", mirror_incident(r)), KV("origin", mirror_origin(r)),
             KV("epoch", r->version.epoch), KV("ver", r->version.ver),
             kv_str("body", (struct str){r->body, r->body_n}), KV("mac", r->mac));
}

static void put_mirror(const struct cached_mirror *r, struct out *out)
{
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    write_mirror(&w, r);
    if (r->hint_n > 0)
        json_put_str(&w, "hint", (struct str){r->hint, r->hint_n});
    json_put_i64(&w, "taken_ms", r->taken.wall_ms);
    json_close_object(&w);
    out_put(out, EDGE_ROW_MIRROR, (struct str){r->key, r->key_n}, buf_str(&b));
    buf_clear(&b);
}

static struct cached_mirror *find(const struct edge_mirrors *m, const struct parsed_mirror *t)
{
    char key[ORIGIN_MAX + 1 + INCIDENT_MAX];
    size_t n = t->origin.n + 1 + t->incident.n;
    struct cached_mirror *r = NULL;

    memcpy(key, t->origin.p, t->origin.n);
    key[t->origin.n] = '\n';
    memcpy(key + t->origin.n + 1, t->incident.p, t->incident.n);
    HASH_FIND(hh, m->by_key, key, n, r);
    return r;
}

static struct cached_mirror *mirror_add(struct edge_mirrors *m, const struct parsed_mirror *t)
{
    size_t key_n = t->origin.n + 1 + t->incident.n;
    struct cached_mirror *r = xmalloc(sizeof(*r) + key_n + t->body.n + t->hint.n);

    *r = (struct cached_mirror){.key_n = key_n,
                                .origin_n = t->origin.n,
                                .version = t->version,
                                .body_n = t->body.n,
                                .hint_n = t->hint.n,
                                .taken = t->taken,
                                .arrived_mono_ms = t->taken.mono_ms};
    *bytes_put(r->key, t->origin) = '\n';
    r->body = bytes_put(r->key + t->origin.n + 1, t->incident);
    r->hint = bytes_put(r->body, t->body);
    (void)bytes_put(r->hint, t->hint);
    memcpy(r->mac, t->mac.p, MAC_CHARS);
    r->class = classify(t->body, &r->resolved_wall_ms);
    r->receipts = node_bit(m, find_node(m, t->origin)); /* the origin already has this version */
    HASH_ADD_KEYPTR(hh, m->by_key, r->key, r->key_n, r);
    TAILQ_INSERT_TAIL(&m->lists[r->class], r, link);
    m->stats.registers++;
    note_version(m, r);
    count_lacking(m, r, 1);
    return r;
}

static void mirror_remove(struct edge_mirrors *m, struct cached_mirror *r)
{
    cancel_in_flight(m, r, ~0U);
    count_lacking(m, r, -1);
    HASH_DEL(m->by_key, r);
    unlink_from_class(m, r);
    m->stats.registers--;
    free(r);
}

/* `out` is NULL during restore, when no rows may be written. */
static void mirror_drop(struct edge_mirrors *m, struct cached_mirror *r, struct out *out)
{
    if (out != NULL) {
        out_delete(out, EDGE_ROW_MIRROR, (struct str){r->key, r->key_n});
    } else {
        struct buf key = BUF_EMPTY;

        buf_add(&key, r->key, r->key_n);
        *VEC_PUSH(&m->stale) = key;
    }
    mirror_remove(m, r);
}

/* Evicts one mirror if the cache is over its limit. Mirrors of resolved incidents are evicted
 * first. Others are evicted only above EDGE_MIRRORS_OPEN_MAX, and acknowledged ones last. */
static void evict_if_full(struct edge_mirrors *m, struct out *out)
{
    int class = MIRROR_RESOLVED;

    if (m->stats.registers <= EDGE_MIRRORS_MAX)
        return;
    if (m->stats.registers > EDGE_MIRRORS_OPEN_MAX) {
        while (TAILQ_EMPTY(&m->lists[class]))
            class ++;
    }
    if (TAILQ_EMPTY(&m->lists[class]))
        return;
    mirror_drop(m, TAILQ_FIRST(&m->lists[class]), out);
    m->stats.dropped++;
}

/* A mirror is kept until every node has it, because a node that lacks its acknowledgements may
 * still consider the incident open and page for it. */
void edge_mirrors_expire(struct edge_mirrors *m, struct now now, struct out *out)
{
    unsigned all = BIT(m->nodes_n) - 1;
    struct cached_mirror *r, *next;

    if (now.mono_ms < m->expire_mono_ms)
        return;
    m->expire_mono_ms = now.mono_ms + MS_PER_H;
    TAILQ_FOREACH_SAFE (r, &m->lists[MIRROR_RESOLVED], link, next) {
        if (r->resolved_wall_ms > 0 && (r->receipts & all) == all &&
            now.wall_ms - r->resolved_wall_ms > EDGE_MIRROR_KEPT_MS)
            mirror_drop(m, r, out);
    }
}

void edge_mirrors_restore(struct edge_mirrors *m, const struct row_op *row, struct now now)
{
    const struct json_view *o = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct parsed_mirror t;

    if (row->kind != EDGE_ROW_MIRROR)
        return;
    if (json_view_parse(row->value, a, &o, NULL) == 0 && parse(o, &t) && find(m, &t) == NULL) {
        t.taken.mono_ms = now.mono_ms - max_i64(now.wall_ms - max_i64(t.taken.wall_ms, 0), 0);
        /* Send the mirror to its origin too, which lets the origin detect that it has lost its
         * database. */
        set_receipts(m, mirror_add(m, &t), 0);
        evict_if_full(m, NULL);
    } else {
        m->stats.refused++; /* the global nodes will send the mirror again */
    }
}

void edge_mirrors_start(struct edge_mirrors *m, struct out *out)
{
    VEC_EACH (&m->stale, struct buf, key)
        out_delete(out, EDGE_ROW_MIRROR, buf_str(key));
    forget_stale(m);
}

/* Returns whether a mirror that is not in the cache was evicted from it. A restarted edge fetches
 * all mirrors again. The evicted ones would displace newer mirrors, and paging duty would wait
 * until they had been relayed to every node. */
static bool was_evicted(const struct edge_mirrors *m, const struct parsed_mirror *t)
{
    struct mirror_version newest = edge_mirrors_newest(m, t->origin);
    int64_t resolved_wall_ms;

    if (m->stats.registers < EDGE_MIRRORS_MAX)
        return false;
    if (t->version.epoch != newest.epoch || t->version.ver >= newest.ver)
        return false;
    return classify(t->body, &resolved_wall_ms) == MIRROR_RESOLVED;
}

static bool merge_mirror(struct edge_mirrors *m, const struct parsed_mirror *t, size_t from,
                         struct out *out)
{
    struct cached_mirror *r = find(m, t);
    int cmp = r == NULL ? -1 : cmp_ver(r->version, t->version);
    bool from_peer = from == EDGE_MIRRORS_FROM_PEER;

    if (r == NULL && was_evicted(m, t))
        return false;
    if (cmp == 0 && r->from_peer && !from_peer) /* This copy has the edge's own hint. */
        cmp = -1;
    if (cmp < 0) {
        if (r != NULL)
            mirror_remove(m, r);
        r = mirror_add(m, t);
        r->from_peer = from_peer;
        /* The times in a hint count from the moment at which it was fetched. */
        r->taken.mono_ms -= clamp_i64(t->age_ms, 0, EDGE_MIRROR_KEPT_MS);
        r->taken.wall_ms -= r->arrived_mono_ms - r->taken.mono_ms;
        put_mirror(r, out);
        m->stats.taken++;
    }
    if (cmp <= 0)
        set_receipts(m, r, r->receipts | node_bit(m, from));
    if (cmp < 0)
        evict_if_full(m, out);
    return cmp < 0;
}

size_t edge_mirrors_merge(struct edge_mirrors *m, const struct json_view *list, size_t from,
                          struct now now, struct out *out)
{
    size_t updated = 0;

    JSON_VIEW_EACH (list, it) {
        struct parsed_mirror t;

        if (parse(it, &t)) {
            t.taken = now;
            updated += merge_mirror(m, &t, from, out);
        } else {
            m->stats.refused++;
        }
    }
    return updated;
}

/* ---- relaying to peers ---- */

struct mirror_version edge_mirrors_newest(const struct edge_mirrors *m, struct str origin)
{
    size_t node = find_node(m, origin);

    return node < m->nodes_n ? m->newest[node] : (struct mirror_version){0};
}

static int compare_mirrors(const void *a, const void *b)
{
    const struct cached_mirror *const *x = a, *const *y = b;

    return cmp_ver((*x)->version, (*y)->version);
}

size_t edge_mirrors_write_for_peer(const struct edge_mirrors *m, const struct mirror_query *q,
                                   struct now now, struct json_writer *w)
{
    const struct cached_mirror **v;
    size_t matches = 0, n = 0;

    if (cmp_ver(edge_mirrors_newest(m, q->origin), q->after) <= 0)
        return 0;
    v = xcalloc(m->stats.registers + 1, sizeof(struct cached_mirror *));
    for (const struct cached_mirror *r = mirror_first(m); r != NULL; r = mirror_next(m, r)) {
        if (cmp_ver(r->version, q->after) > 0 && str_eq(mirror_origin(r), q->origin))
            v[matches++] = r;
    }
    qsort((void *)v, matches, sizeof(struct cached_mirror *), compare_mirrors);
    json_key_array(w, "mirrors");
    for (; n < matches && w->out->n <= q->bytes_max; n++) {
        write_mirror(w, v[n]);
        if (v[n]->hint_n > 0)
            q->write_hint((struct str){v[n]->hint, v[n]->hint_n}, w, q->arg);
        json_put_i64(w, "age_ms", now.mono_ms - v[n]->taken.mono_ms);
        json_close_object(w);
    }
    json_close_array(w);
    free((void *)v);
    return n;
}

/* ---- journal ---- */

bool edge_mirrors_lacking(const struct edge_mirrors *m, size_t node)
{
    assert(node < EDGE_MIRRORS_NODES_MAX);
    return m->lacking[node].all > 0;
}

bool edge_mirrors_lacking_own(const struct edge_mirrors *m, size_t node)
{
    assert(node < EDGE_MIRRORS_NODES_MAX);
    return m->lacking[node].own > 0;
}

/* Returns the first mirror of `class` that the node lacks, or NULL. The position is remembered, so
 * that during an alert storm each request does not rescan the mirrors that are already
 * confirmed. */
static struct cached_mirror *first_lacking(struct edge_mirrors *m, size_t node, int class)
{
    struct cached_mirror **after = &m->lacking[node].after[class];
    struct cached_mirror *r =
        *after != NULL ? TAILQ_NEXT(*after, link) : TAILQ_FIRST(&m->lists[class]);

    for (; r != NULL && (r->receipts & BIT(node)) != 0; r = TAILQ_NEXT(r, link))
        *after = r;
    return r;
}

static void write_offer(struct json_writer *w, const struct cached_mirror *r)
{
    json_open_array(w);
    json_add_str(w, mirror_origin(r));
    json_add_str(w, mirror_incident(r));
    json_add_u64(w, r->version.epoch);
    json_add_u64(w, r->version.ver);
    json_close_array(w);
}

size_t edge_mirrors_write_journal(struct edge_mirrors *m, size_t node, size_t n_max,
                                  size_t bytes_max, bool may_offer, struct json_writer *w)
{
    struct buf offered CLEARED = BUF_EMPTY;
    struct json_writer offers = {.out = &offered};
    size_t n = 0, begin = w->out->n;

    may_offer &= m->lacking[node].all >= EDGE_MIRRORS_OFFER_MIN;
    json_key_array(w, "mirrors");
    json_open_array(&offers);
    for (int class = MIRROR_CLASSES - 1; class >= 0; class --) {
        struct cached_mirror *r = first_lacking(m, node, class);

        for (; r != NULL && n < n_max && w->out->n - begin + offered.n <= bytes_max;
             r = TAILQ_NEXT(r, link)) {
            if ((r->receipts & BIT(node)) != 0)
                continue;
            if (may_offer && class != MIRROR_ACKED && (r->wanted & BIT(node)) == 0) {
                write_offer(&offers, r);
            } else {
                write_mirror(w, r);
                json_close_object(w);
            }
            if ((r->in_flight & BIT(node)) == 0)
                *VEC_PUSH(&m->sent[node]) = r;
            r->in_flight |= BIT(node);
            n++;
        }
    }
    json_close_array(w);
    json_close_array(&offers);
    if (may_offer)
        json_put_raw(w, "offers", buf_str(&offered));
    return n;
}

void edge_mirrors_note_wanted(struct edge_mirrors *m, size_t node, const struct json_view *wanted)
{
    JSON_VIEW_EACH (wanted, it) {
        struct cached_mirror *r = NULL;

        if (json_view_is(it, JSON_STRING))
            HASH_FIND(hh, m->by_key, it->text.p, it->text.n, r);
        /* A mirror that was already sent in full is confirmed, so that this cannot repeat. */
        if (r == NULL || (r->wanted & BIT(node)) != 0)
            continue;
        r->wanted |= BIT(node);
        cancel_in_flight(m, r, BIT(node));
    }
}

void edge_mirrors_journal_done(struct edge_mirrors *m, size_t node, bool ok)
{
    VEC_EACH (&m->sent[node], struct cached_mirror *, it) {
        struct cached_mirror *r = *it;

        if (ok)
            set_receipts(m, r, r->receipts | BIT(node));
        r->in_flight &= ~BIT(node);
    }
    m->sent[node].n = 0;
}

void edge_mirrors_forget_receipts(struct edge_mirrors *m, size_t node, bool only_open)
{
    for (struct cached_mirror *r = mirror_first(m); r != NULL; r = mirror_next(m, r)) {
        if (only_open && r->class == MIRROR_RESOLVED)
            break;
        set_receipts(m, r, r->receipts & ~BIT(node));
        cancel_in_flight(m, r, BIT(node));
    }
}

void edge_mirrors_each(const struct edge_mirrors *m, int64_t since_mono_ms, on_edge_mirror *fn,
                       void *arg)
{
    struct buf b = BUF_EMPTY;

    for (const struct cached_mirror *r = mirror_first(m); r != NULL; r = mirror_next(m, r)) {
        struct str body = {r->body, r->body_n};

        if (r->arrived_mono_ms < since_mono_ms)
            continue;
        if (r->hint_n > 0 && r->body_n > 2) {
            /* Merge the body and the hint into one JSON object. */
            buf_reset(&b);
            buf_add_str(&b, str_sub(body, 0, body.n - 1));
            buf_add_char(&b, ',');
            buf_add_str(&b, (struct str){r->hint + 1, r->hint_n - 1});
            body = buf_str(&b);
        }
        fn(mirror_incident(r), body, r->taken.mono_ms, arg);
    }
    buf_clear(&b);
}

void edge_mirrors_put_all(const struct edge_mirrors *m, struct out *out)
{
    for (const struct cached_mirror *r = mirror_first(m); r != NULL; r = mirror_next(m, r))
        put_mirror(r, out);
}

struct edge_mirrors_stats edge_mirrors_stats(const struct edge_mirrors *m)
{
    return m->stats;
}

uint64_t edge_mirrors_digest(const struct edge_mirrors *m)
{
    uint64_t h = m->stats.registers;

    for (const struct cached_mirror *r = mirror_first(m); r != NULL; r = mirror_next(m, r))
        h += hash_mix(fnv1a_64(FNV1A_64_BASIS, r->key, r->key_n),
                      hash_mix(r->version.epoch, hash_mix(r->version.ver, r->receipts)));
    return h;
}
