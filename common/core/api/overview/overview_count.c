/* Counts alerts by group for an overview, and selects the groups and alerts to show. */
#include "common/core/api/overview/overview.h"

#include "common/base/hash.h"
#include "common/base/vec.h"

#include <stdlib.h>

static const char *const severities[] = {"critical", "page", "error", "warning", "info"};
#define RANK_OTHER ARRAY_SIZE(severities)
_Static_assert(RANK_OTHER + 1 == OVERVIEW_RANKS, "");
#define RANK_SUPPRESSED (RANK_OTHER + 1) /* rank of suppressed alerts, which sort last */

#define RANK_SHIFT 56 /* the lower bits are inverted, so that larger values sort first */

static uint64_t order_of(unsigned rank, uint64_t value)
{
    return (uint64_t)rank << RANK_SHIFT | ((UINT64_C(1) << RANK_SHIFT) - 1 - value);
}

unsigned overview_rank(struct str severity)
{
    for (unsigned i = 0; i < ARRAY_SIZE(severities); i++) {
        if (str_eq_nocase(severity, str_from(severities[i])))
            return i;
    }
    return RANK_OTHER;
}

const char *overview_rank_name(unsigned rank)
{
    return rank < ARRAY_SIZE(severities) ? severities[rank] : "";
}

const char *overview_severity(const struct overview_pick *p)
{
    return overview_rank_name((unsigned)(p->order >> RANK_SHIFT));
}

/* Packs the first 8 bytes of a string into a number that sorts in the same order. */
static uint64_t sort_prefix(struct str s)
{
    uint64_t word = 0;

    for (size_t i = 0; i < sizeof(word); i++)
        word = word << 8 | (i < s.n ? (unsigned char)s.p[i] : 0);
    return word;
}

static int compare(const void *x, const void *y)
{
    const struct overview_pick *a = x, *b = y;
    const uint64_t p[] = {a->order, a->word, a->ref.v[0], a->ref.v[1]};
    const uint64_t q[] = {b->order, b->word, b->ref.v[0], b->ref.v[1]};

    for (size_t i = 0; i < ARRAY_SIZE(p); i++) {
        if (p[i] != q[i])
            return p[i] < q[i] ? -1 : 1;
    }
    return 0;
}

void overview_sort(struct overview_picks *p)
{
    if (p->n > 1)
        qsort(p->v, p->n, sizeof(*p->v), compare);
}

static void set_worst(struct overview_picks *p, uint32_t i)
{
    p->worst = i;
    p->worst_order = p->v[i].order;
}

static void replace_worst(struct overview_picks *p, const struct overview_pick *pick)
{
    uint32_t worst = 0;

    p->v[p->worst] = *pick;
    for (uint32_t i = 1; i < p->n; i++) {
        if (compare(&p->v[i], &p->v[worst]) > 0)
            worst = i;
    }
    set_worst(p, worst);
}

/* Returns true if an entry with this order may be among the top `max`. This avoids fetching the
 * tie-breaker string of most entries. */
static bool may_keep(const struct overview_picks *p, size_t max, uint64_t order)
{
    return p->n < max || (max > 0 && order <= p->worst_order);
}

static void keep_best(struct overview_picks *p, size_t max, const struct overview_pick *pick,
                      struct arena *a)
{
    if (!may_keep(p, max, pick->order))
        return;
    if (p->n >= max) { /* n can exceed max because max shrinks as groups are added */
        if (compare(pick, &p->v[p->worst]) < 0)
            replace_worst(p, pick);
        return;
    }
    if (p->n == p->cap) {
        struct overview_pick *v;

        p->cap = p->cap == 0 ? 1 : 4 * p->cap;
        v = arena_alloc_raw(a, p->cap * sizeof(*v));
        if (p->n > 0)
            memcpy(v, p->v, p->n * sizeof(*v));
        p->v = v;
    }
    p->v[p->n] = *pick;
    if (p->n == 0 || compare(pick, &p->v[p->worst]) > 0)
        set_worst(p, p->n);
    p->n++;
}

/* ---- groups ---- */

void overview_tally_clear(struct overview_tally *t)
{
    VEC_CLEAR(t);
    free(t->slots);
    arena_free(t->arena);
    *t = (struct overview_tally){0};
}

static uint32_t *slot_of(const struct overview_tally *t, uint64_t key)
{
    size_t i = hash_mix(key, 0) & (t->slots_n - 1);

    while (t->slots[i] != 0 && t->v[t->slots[i] - 1].key != key)
        i = (i + 1) & (t->slots_n - 1);
    return &t->slots[i];
}

static void grow_slots(struct overview_tally *t)
{
    free(t->slots);
    t->slots_n = t->slots_n == 0 ? 64 : 4 * t->slots_n;
    t->slots = xcalloc(t->slots_n, sizeof(*t->slots));
    for (size_t i = 0; i < t->n; i++)
        *slot_of(t, t->v[i].key) = (uint32_t)(i + 1);
}

/* Finds or creates the group with this key. Returns NULL if there are too many groups. */
static struct overview_group *find(struct overview_tally *t, uint64_t key)
{
    uint32_t *slot;

    if (t->arena == NULL)
        t->arena = arena_new(KIB(64));
    if (2 * t->n >= t->slots_n)
        grow_slots(t);
    slot = slot_of(t, key);
    if (*slot == 0) {
        if (t->n == OVERVIEW_COUNTED_MAX)
            return NULL;
        *VEC_PUSH(t) = (struct overview_group){.key = key};
        *slot = (uint32_t)t->n;
    }
    return &t->v[*slot - 1];
}

size_t overview_alerts_per_group(const struct overview_query *q, size_t groups)
{
    size_t shown = groups < q->groups ? groups : q->groups;

    if (!q->spread || shown == 0)
        return q->alerts;
    shown = OVERVIEW_SPREAD / shown;
    return shown > q->alerts ? q->alerts : (size_t)max_i64((int64_t)shown, OVERVIEW_SPREAD_LEAST);
}

void overview_prefetch(const struct overview_tally *t, uint64_t key)
{
    size_t i = t->slots_n > 0 ? t->slots[hash_mix(key, 0) & (t->slots_n - 1)] : 0;

    if (i == 0)
        return;
    __builtin_prefetch(&t->v[i - 1]);
    __builtin_prefetch(&t->v[i - 1].picks);
}

struct overview_group *overview_group(struct overview_tally *t, uint64_t key)
{
    struct overview_group *g = find(t, key);

    t->left_out += g == NULL;
    return g;
}

void overview_begin_group(struct overview_group *g, struct str word)
{
    g->best.word = sort_prefix(word);
}

void overview_count_in(struct overview_tally *t, const struct overview_query *q,
                       struct overview_group *g, const struct overview_item *item)
{
    uint64_t starts = (uint64_t)max_i64(item->starts_wall_ms, 0);
    unsigned rank = q->newest_first ? RANK_OTHER : item->severity;
    struct overview_pick pick = {.order = order_of(item->active ? rank : RANK_SUPPRESSED, starts),
                                 .ref = item->ref};
    size_t each = overview_alerts_per_group(q, t->n);
    unsigned n = item->omitted > 0 ? item->omitted : 1;

    if (g->alerts == 0 || pick.ref.v[0] < g->first)
        g->first = pick.ref.v[0];
    if (g->alerts == 0 || pick.order < g->best.order) {
        g->best.order = pick.order;
        g->best.ref = pick.ref;
    }
    g->alerts += n;
    g->active += item->active ? n : 0;
    g->local += item->local ? n : 0;
    g->omitted += item->omitted;
    if (item->omitted > 0 || !may_keep(&g->picks, each, pick.order))
        return;
    pick.word = sort_prefix(item->word(item->of));
    keep_best(&g->picks, each, &pick, t->arena);
}

void overview_count_by(struct overview_tally *t, const struct overview_query *q, struct labels l,
                       const struct overview_item *item)
{
    struct overview_group *g;
    uint64_t key = q->by_n;

    for (size_t i = 0; i < q->by_n; i++) {
        struct str value = labels_get(l, q->by[i]);

        key = hash_mix(key, xxh64(value.p, value.n, i));
    }
    g = overview_group(t, key);
    if (g == NULL)
        return;
    if (g->alerts == 0)
        overview_begin_group(g, labels_get(l, q->by[0]));
    overview_count_in(t, q, g, item);
}

struct overview_picks overview_best(struct overview_tally *t, size_t max)
{
    struct overview_picks best = {0};

    for (size_t i = 0; i < t->n; i++) {
        struct overview_pick pick = t->v[i].best;

        pick.ref = (struct overview_ref){{t->v[i].first, i}};
        keep_best(&best, max, &pick, t->arena);
    }
    overview_sort(&best);
    return best;
}

/* ---- completion of label names and values ---- */

/* Ranks a completion. Returns 0 if it starts with the typed text, 1 if it contains the text, and
 * OVERVIEW_NO_MATCH otherwise. */
static uint64_t completion_rank(struct str text, struct str like)
{
    for (size_t i = 0; i + like.n <= text.n; i++) {
        if (str_eq_nocase(str_sub(text, i, i + like.n), like))
            return i == 0 ? 0 : 1;
    }
    return OVERVIEW_NO_MATCH;
}

static void count_text(struct overview_tally *t, const struct overview_query *q, struct str text)
{
    struct overview_group *g;

    if (text.n == 0 || text.n > OVERVIEW_COMPLETION_BYTES)
        return;
    g = find(t, xxh64(text.p, text.n, 0));
    if (g == NULL)
        return;
    if (g->alerts++ == 0) {
        g->text = arena_str(t->arena, text);
        g->best.word = sort_prefix(text);
        g->first = sort_prefix(str_sub(text, sizeof(uint64_t), text.n));
        g->best.ref.v[0] = completion_rank(text, q->like);
    }
    /* Within a rank, the completion with the most alerts comes first. */
    g->best.order = order_of((unsigned)g->best.ref.v[0], g->alerts);
}

void overview_count_texts(struct overview_tally *t, const struct overview_query *q, struct labels l)
{
    if (q->name.n > 0) {
        count_text(t, q, labels_get(l, q->name));
        return;
    }
    LABELS_EACH (&l, it)
        count_text(t, q, it->name);
}
