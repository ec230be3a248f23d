#include "edge/core/uplink/mirror_cache.h"

#include "common/base/json/json_fields.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/base/vec.h"
#include "edge/core/node/rows.h"

#include <assert.h>

#define INCIDENT_MAX 128
#define ORIGIN_MAX IDENTITY_NAME_MAX
#define MAC_CHARS 64

struct mirror_text { /* A parsed mirror. All strings are borrowed. */
    struct str incident, origin;
    uint64_t epoch, ver;
    struct str body, mac;
    struct str hint; /* Extra JSON fields meant for this edge only. Older global nodes send none. */
    /* When the mirror was received. The wall time is stored in the database as `taken_ms`. */
    struct now taken;
};

/* The priority of a mirror, from lowest to highest. The lowest is evicted first, and the highest is
 * sent first. */
enum reg_class { REG_OVER, REG_OPEN, REG_ACKED, REG_CLASSES };

/* A cached mirror. It owns the separate allocations `key`, `body` and `hint`. */
struct reg {
    char *key; /* the origin, a newline and the incident ID */
    size_t key_n, origin_n;
    uint64_t epoch, ver;
    char *body, *hint;
    size_t body_n, hint_n;
    char mac[MAC_CHARS + 1];
    enum reg_class class;
    /* when the incident was resolved, on the origin's clock; 0 if unknown */
    int64_t resolved_wall_ms;
    struct now taken;   /* when this edge received this version */
    unsigned receipts;  /* bit mask of the nodes that have confirmed this version */
    unsigned under_way; /* bit mask of the nodes to which this version is in flight */
    TAILQ_ENTRY(reg) link;
    UT_hash_handle hh;
};

struct edge_mirrors {
    struct reg *by_key;
    /* One list per priority class, with the least recently changed mirror first. */
    TAILQ_HEAD(reg_list, reg) regs[REG_CLASSES];
    char nodes[EDGE_MIRRORS_NODES_MAX][IDENTITY_NAME_MAX + 1];
    size_t nodes_n;
    struct edge_mirrors_stats stats;
    int64_t expire_mono_ms;
    struct {
        /* Number of mirrors that the node lacks, and how many of those it published itself. */
        size_t all, own;
        /* Per class, a mirror up to which the node is known to have the whole list. NULL if the
         * search must start at the head. */
        struct reg *after[REG_CLASSES];
    } lacking[EDGE_MIRRORS_NODES_MAX];
    struct { /* For each node, the mirrors in flight to it. This avoids scanning the whole cache. */
        struct reg **v;
        size_t n, cap;
    } sent[EDGE_MIRRORS_NODES_MAX];
};

struct edge_mirrors *edge_mirrors_new(void)
{
    struct edge_mirrors *m = xcalloc(1, sizeof(*m));

    for (int i = 0; i < REG_CLASSES; i++)
        TAILQ_INIT(&m->regs[i]);
    return m;
}

/* Returns the first mirror of the highest nonempty class that is not above `class`, or NULL.
 * reg_first and reg_next use this to iterate from the highest priority to the lowest. */
static struct reg *first_from(const struct edge_mirrors *m, int class)
{
    while (class >= 0 && TAILQ_EMPTY(&m->regs[class]))
        class --;
    return class >= 0 ? TAILQ_FIRST(&m->regs[class]) : NULL;
}

static struct reg *reg_first(const struct edge_mirrors *m)
{
    return first_from(m, REG_CLASSES - 1);
}

static struct reg *reg_next(const struct edge_mirrors *m, const struct reg *r)
{
    struct reg *next = TAILQ_NEXT(r, link);

    return next != NULL ? next : first_from(m, (int)r->class - 1);
}

static void reg_free(struct reg *r)
{
    free(r->key);
    free(r->body);
    free(r->hint);
    free(r);
}

void edge_mirrors_free(struct edge_mirrors *m)
{
    struct reg *r, *next;

    if (m == NULL)
        return;
    HASH_CLEAR(hh, m->by_key);
    for (size_t i = 0; i < ARRAY_SIZE(m->sent); i++)
        VEC_CLEAR(&m->sent[i]);
    for (r = reg_first(m); r != NULL; r = next) {
        next = reg_next(m, r);
        reg_free(r);
    }
    free(m);
}

static struct str reg_origin(const struct reg *r)
{
    return (struct str){r->key, r->origin_n};
}

static struct str reg_incident(const struct reg *r)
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

static void count(struct edge_mirrors *m, const struct reg *r, int by)
{
    for (size_t i = 0; i < m->nodes_n; i++) {
        if ((r->receipts & BIT(i)) != 0)
            continue;
        m->lacking[i].all += (size_t)by;
        if (str_eq_c(reg_origin(r), m->nodes[i]))
            m->lacking[i].own += (size_t)by;
    }
}

static void set_receipts(struct edge_mirrors *m, struct reg *r, unsigned receipts)
{
    if (r->receipts == receipts)
        return;
    for (size_t i = 0; i < m->nodes_n; i++) {
        if ((r->receipts & ~receipts & BIT(i)) != 0)
            m->lacking[i].after[r->class] = NULL;
    }
    count(m, r, -1);
    r->receipts = receipts;
    count(m, r, 1);
}

static void unfile(struct edge_mirrors *m, struct reg *r)
{
    for (size_t i = 0; i < m->nodes_n; i++) {
        if (m->lacking[i].after[r->class] == r)
            m->lacking[i].after[r->class] = TAILQ_PREV(r, reg_list, link);
    }
    TAILQ_REMOVE(&m->regs[r->class], r, link);
}

/* Removes the mirror from the requests in flight to `nodes` (a bit mask), so that their responses
 * do not confirm it. */
static void stop_waiting(struct edge_mirrors *m, struct reg *r, unsigned nodes)
{
    for (size_t i = 0; i < m->nodes_n && (r->under_way & nodes) != 0; i++) {
        size_t at = 0;

        if ((r->under_way & nodes & BIT(i)) == 0)
            continue;
        while (m->sent[i].v[at] != r)
            at++;
        m->sent[i].v[at] = m->sent[i].v[--m->sent[i].n];
        r->under_way &= ~BIT(i);
    }
}

void edge_mirrors_set_nodes(struct edge_mirrors *m, const struct str *names, size_t n)
{
    size_t was[EDGE_MIRRORS_NODES_MAX];
    struct reg *r;

    assert(n <= EDGE_MIRRORS_NODES_MAX);
    for (size_t i = 0; i < n; i++)
        was[i] = find_node(m, names[i]) < m->nodes_n ? find_node(m, names[i]) : SIZE_MAX;
    for (size_t i = 0; i < n; i++) {
        size_t len = names[i].n < IDENTITY_NAME_MAX ? names[i].n : IDENTITY_NAME_MAX;

        memcpy(m->nodes[i], names[i].p, len);
        m->nodes[i][len] = '\0';
    }
    m->nodes_n = n;
    memset(m->lacking, 0, sizeof(m->lacking));
    for (size_t i = 0; i < ARRAY_SIZE(m->sent); i++)
        m->sent[i].n = 0;
    for (r = reg_first(m); r != NULL; r = reg_next(m, r)) {
        unsigned receipts = 0;

        for (size_t i = 0; i < n; i++) {
            if (was[i] != SIZE_MAX && (r->receipts & BIT(was[i])) != 0)
                receipts |= BIT(i);
        }
        r->receipts = receipts;
        r->under_way = 0;
        count(m, r, 1);
    }
}

/* ---- adding and removing mirrors ---- */

static enum reg_class classify(struct str body, int64_t *ret_resolved_wall_ms)
{
    /* also the class of mirrors that do not describe an incident */
    enum reg_class class = REG_ACKED;
    const struct json_view *o = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str state = STR_EMPTY;

    *ret_resolved_wall_ms = 0;
    if (json_view_parse_object(body, a, &o, NULL) == 0 &&
        JSON_GET(o, NULL, INTO("state", &state)) == 0) {
        if (str_eq_c(state, "resolved"))
            class = REG_OVER;
        else if (str_eq_c(state, "triggered"))
            class = REG_OPEN;
    }
    if (class == REG_OVER)
        (void)!JSON_GET(o, NULL, INTO("resolved_at_ms", ret_resolved_wall_ms));
    return class;
}

static bool parse(const struct json_view *o, struct mirror_text *ret)
{
    *ret = (struct mirror_text){0};
    return json_view_is(o, JSON_OBJECT) &&
           JSON_GET(o, NULL, INTO("incident", &ret->incident), INTO("origin", &ret->origin),
                    INTO("epoch", &ret->epoch), INTO("ver", &ret->ver), INTO("body", &ret->body),
                    INTO("mac", &ret->mac), INTO("hint", &ret->hint),
                    INTO("taken_ms", &ret->taken.wall_ms)) == 0 &&
           ret->incident.n > 0 && ret->incident.n <= INCIDENT_MAX &&
           !str_contains(ret->incident, STR("\n")) && identity_name_valid(ret->origin) &&
           ret->body.n <= EDGE_MIRROR_BODY_MAX && ret->hint.n <= EDGE_MIRROR_BODY_MAX &&
           ret->mac.n == MAC_CHARS;
}

static void write_reg(struct json_writer *w, const struct reg *r)
{
    json_open_object(w);
    JSON_PUT(w, KV("incident", reg_incident(r)), KV("origin", reg_origin(r)), KV("epoch", r->epoch),
             KV("ver", r->ver), kv_str("body", (struct str){r->body, r->body_n}),
             KV("mac", r->mac));
    if (r->hint_n > 0)
        json_put_str(w, "hint", (struct str){r->hint, r->hint_n});
}

static void put_reg(const struct reg *r, struct out *out)
{
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    write_reg(&w, r);
    json_put_i64(&w, "taken_ms", r->taken.wall_ms);
    json_close_object(&w);
    out_put(out, EDGE_ROW_MIRROR, (struct str){r->key, r->key_n}, buf_str(&b));
    buf_clear(&b);
}

static struct reg *find(const struct edge_mirrors *m, const struct mirror_text *t)
{
    char key[ORIGIN_MAX + 1 + INCIDENT_MAX];
    size_t n = t->origin.n + 1 + t->incident.n;
    struct reg *r = NULL;

    memcpy(key, t->origin.p, t->origin.n);
    key[t->origin.n] = '\n';
    memcpy(key + t->origin.n + 1, t->incident.p, t->incident.n);
    HASH_FIND(hh, m->by_key, key, n, r);
    return r;
}

static struct reg *reg_new(struct edge_mirrors *m, const struct mirror_text *t)
{
    struct reg *r = xcalloc(1, sizeof(*r));

    r->origin_n = t->origin.n;
    r->key_n = t->origin.n + 1 + t->incident.n;
    r->key = xmalloc(r->key_n);
    memcpy(r->key, t->origin.p, t->origin.n);
    r->key[t->origin.n] = '\n';
    memcpy(r->key + t->origin.n + 1, t->incident.p, t->incident.n);
    HASH_ADD_KEYPTR(hh, m->by_key, r->key, r->key_n, r);
    TAILQ_INSERT_TAIL(&m->regs[r->class], r, link);
    m->stats.registers++;
    count(m, r, 1);
    return r;
}

static void reg_set(struct edge_mirrors *m, struct reg *r, const struct mirror_text *t)
{
    free(r->body);
    free(r->hint);
    r->hint = t->hint.n > 0 ? xstrndup(t->hint.p, t->hint.n) : NULL;
    r->hint_n = t->hint.n;
    r->taken = t->taken;
    r->epoch = t->epoch;
    r->ver = t->ver;
    r->body = xmalloc(t->body.n + 1); /* may contain NUL bytes */
    if (t->body.n > 0)
        memcpy(r->body, t->body.p, t->body.n);
    r->body_n = t->body.n;
    memcpy(r->mac, t->mac.p, MAC_CHARS);
    stop_waiting(m, r, ~0U);
    count(m, r, -1);
    unfile(m, r);
    r->class = classify(t->body, &r->resolved_wall_ms);
    TAILQ_INSERT_TAIL(&m->regs[r->class], r, link);
    r->receipts = node_bit(m, find_node(m, t->origin)); /* the origin already has this version */
    count(m, r, 1);
}

static void reg_drop(struct edge_mirrors *m, struct reg *r, struct out *out)
{
    if (out != NULL)
        out_delete(out, EDGE_ROW_MIRROR, (struct str){r->key, r->key_n});
    stop_waiting(m, r, ~0U);
    count(m, r, -1);
    HASH_DEL(m->by_key, r);
    unfile(m, r);
    m->stats.registers--;
    reg_free(r);
}

/* Evicts one mirror if the cache is over its limit. Mirrors of resolved incidents are evicted
 * first. Others are evicted only above EDGE_MIRRORS_OPEN_MAX, and acknowledged ones last. */
static void bound(struct edge_mirrors *m, struct out *out)
{
    int class = REG_OVER;

    if (m->stats.registers <= EDGE_MIRRORS_MAX)
        return;
    if (m->stats.registers > EDGE_MIRRORS_OPEN_MAX) {
        while (TAILQ_EMPTY(&m->regs[class]))
            class ++;
    }
    if (TAILQ_EMPTY(&m->regs[class]))
        return;
    reg_drop(m, TAILQ_FIRST(&m->regs[class]), out);
    m->stats.dropped++;
}

/* A mirror is kept until every node has it, because a node that lacks its acknowledgements may
 * still consider the incident open and page for it. */
void edge_mirrors_expire(struct edge_mirrors *m, struct now now, struct out *out)
{
    unsigned all = BIT(m->nodes_n) - 1;
    struct reg *r, *next;

    if (now.mono_ms < m->expire_mono_ms)
        return;
    m->expire_mono_ms = now.mono_ms + MS_PER_H;
    TAILQ_FOREACH_SAFE (r, &m->regs[REG_OVER], link, next) {
        if (r->resolved_wall_ms > 0 && (r->receipts & all) == all &&
            now.wall_ms - r->resolved_wall_ms > EDGE_MIRROR_KEPT_MS)
            reg_drop(m, r, out);
    }
}

static int cmp_ver(const struct reg *r, const struct mirror_text *t)
{
    if (r->epoch != t->epoch)
        return r->epoch < t->epoch ? -1 : 1;
    return r->ver < t->ver ? -1 : r->ver > t->ver;
}

void edge_mirrors_restore(struct edge_mirrors *m, const struct row_op *row, struct now now)
{
    const struct json_view *o = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct mirror_text t;

    if (row->kind != EDGE_ROW_MIRROR)
        return;
    if (json_view_parse(row->value, a, &o, NULL) == 0 && parse(o, &t) && find(m, &t) == NULL) {
        struct reg *r = reg_new(m, &t);

        t.taken.mono_ms = now.mono_ms - max_i64(now.wall_ms - max_i64(t.taken.wall_ms, 0), 0);
        reg_set(m, r, &t);
        /* Send the mirror to its origin too, which lets the origin detect that it has lost its
         * database. */
        set_receipts(m, r, 0);
        bound(m, NULL);
    } else {
        m->stats.refused++; /* the global nodes will send the mirror again */
    }
}

static bool take(struct edge_mirrors *m, const struct mirror_text *t, size_t from, struct out *out)
{
    struct reg *r = find(m, t);
    int cmp = r == NULL ? -1 : cmp_ver(r, t);

    if (cmp < 0) {
        if (r == NULL)
            r = reg_new(m, t);
        reg_set(m, r, t);
        put_reg(r, out);
        m->stats.taken++;
    }
    if (cmp <= 0)
        set_receipts(m, r, r->receipts | node_bit(m, from));
    if (cmp < 0)
        bound(m, out);
    return cmp < 0;
}

size_t edge_mirrors_take(struct edge_mirrors *m, const struct json_view *list, size_t from,
                         struct now now, struct out *out)
{
    size_t news = 0;

    JSON_VIEW_EACH (list, it) {
        struct mirror_text t;

        if (parse(it, &t)) {
            t.taken = now;
            news += take(m, &t, from, out);
        } else {
            m->stats.refused++;
        }
    }
    return news;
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
static struct reg *first_lacking(struct edge_mirrors *m, size_t node, int class)
{
    struct reg **after = &m->lacking[node].after[class];
    struct reg *r = *after != NULL ? TAILQ_NEXT(*after, link) : TAILQ_FIRST(&m->regs[class]);

    for (; r != NULL && (r->receipts & BIT(node)) != 0; r = TAILQ_NEXT(r, link))
        *after = r;
    return r;
}

size_t edge_mirrors_write_journal(struct edge_mirrors *m, size_t node, size_t n_max,
                                  size_t bytes_max, struct buf *b)
{
    struct json_writer w = {.out = b};
    size_t n = 0, begin = b->n;

    json_open_array(&w);
    for (int class = REG_CLASSES - 1; class >= 0; class --) {
        struct reg *r = first_lacking(m, node, class);

        for (; r != NULL && n < n_max && b->n - begin <= bytes_max; r = TAILQ_NEXT(r, link)) {
            if ((r->receipts & BIT(node)) != 0)
                continue;
            write_reg(&w, r);
            json_close_object(&w);
            if ((r->under_way & BIT(node)) == 0)
                *VEC_PUSH(&m->sent[node]) = r;
            r->under_way |= BIT(node);
            n++;
        }
    }
    json_close_array(&w);
    return n;
}

void edge_mirrors_journal_done(struct edge_mirrors *m, size_t node, bool ok)
{
    VEC_EACH (&m->sent[node], struct reg *, it) {
        struct reg *r = *it;

        if (ok)
            set_receipts(m, r, r->receipts | BIT(node));
        r->under_way &= ~BIT(node);
    }
    m->sent[node].n = 0;
}

void edge_mirrors_forget_receipts(struct edge_mirrors *m, size_t node, bool only_open)
{
    for (struct reg *r = reg_first(m); r != NULL; r = reg_next(m, r)) {
        if (only_open && r->class == REG_OVER)
            break;
        set_receipts(m, r, r->receipts & ~BIT(node));
        stop_waiting(m, r, BIT(node));
    }
}

void edge_mirrors_each(const struct edge_mirrors *m, int64_t since_mono_ms, on_edge_mirror *fn,
                       void *arg)
{
    struct buf b = BUF_EMPTY;

    for (const struct reg *r = reg_first(m); r != NULL; r = reg_next(m, r)) {
        struct str body = {r->body, r->body_n};

        if (r->taken.mono_ms < since_mono_ms)
            continue;
        if (r->hint_n > 0 && r->body_n > 2) {
            /* Merge the body and the hint into one JSON object. */
            buf_reset(&b);
            buf_add_str(&b, str_sub(body, 0, body.n - 1));
            buf_add_char(&b, ',');
            buf_add_str(&b, (struct str){r->hint + 1, r->hint_n - 1});
            body = buf_str(&b);
        }
        fn(reg_incident(r), body, r->taken.mono_ms, arg);
    }
    buf_clear(&b);
}

void edge_mirrors_put_all(const struct edge_mirrors *m, struct out *out)
{
    for (const struct reg *r = reg_first(m); r != NULL; r = reg_next(m, r))
        put_reg(r, out);
}

struct edge_mirrors_stats edge_mirrors_stats(const struct edge_mirrors *m)
{
    return m->stats;
}

uint64_t edge_mirrors_digest(const struct edge_mirrors *m)
{
    uint64_t h = m->stats.registers;

    for (const struct reg *r = reg_first(m); r != NULL; r = reg_next(m, r))
        h += hash_mix(fnv1a_64(FNV1A_64_BASIS, r->key, r->key_n),
                      hash_mix(r->epoch, hash_mix(r->ver, r->receipts)));
    return h;
}
