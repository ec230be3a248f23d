#include "edge/core/alerts/lingering_sources.h"

#include "common/base/heap.h"
#include "common/base/map.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/node/node.h"

struct source_key {
    uint64_t origin, fp;
};

/* One allocation holds the struct and its labels. */
struct lingering_source {
    struct source_key key;
    struct labels labels;
    struct heap_node end;
    UT_hash_handle hh;
};

struct lingering_sources {
    struct inhibit *inhibit;
    struct lingering_source *by_key;
    struct heap ends;
};

struct lingering_sources *lingering_sources_new(void)
{
    struct lingering_sources *t = xcalloc(1, sizeof(*t));

    heap_init(&t->ends);
    return t;
}

static void forget(struct lingering_sources *t, struct lingering_source *s)
{
    (void)inhibit_drop(t->inhibit, s->key.origin, s->key.fp);
    heap_remove(&t->ends, &s->end);
    HASH_DELETE(hh, t->by_key, s);
    free(s);
}

void lingering_sources_free(struct lingering_sources *t)
{
    struct lingering_source *s, *next;

    HASH_ITER (hh, t->by_key, s, next)
        forget(t, s);
    heap_clear(&t->ends);
    inhibit_free(t->inhibit);
    free(t);
}

void lingering_config(struct edge *e)
{
    struct lingering_sources *t = edge_modules(e)->lingering;
    const struct am_config *am = edge_config(e)->am;
    struct lingering_source *s, *next;

    inhibit_free(t->inhibit);
    t->inhibit = inhibit_new(am->inhibit_rules, am->inhibit_rules_n);
    HASH_ITER (hh, t->by_key, s, next) {
        if (!inhibit_put(t->inhibit, s->key.origin, s->key.fp, s->labels))
            forget(t, s);
    }
}

struct inhibit *lingering_inhibit(const struct edge *e)
{
    return edge_modules(e)->lingering->inhibit;
}

static struct lingering_source *find(const struct edge *e, uint64_t origin, uint64_t fp)
{
    struct source_key key = {.origin = origin, .fp = fp};
    struct lingering_source *s;

    HASH_FIND(hh, edge_modules(e)->lingering->by_key, &key, sizeof(key), s);
    return s;
}

bool lingering_set_end(struct edge *e, uint64_t origin, uint64_t fp, int64_t until_mono_ms)
{
    struct lingering_source *s = find(e, origin, fp);

    if (s != NULL)
        heap_set(&edge_modules(e)->lingering->ends, &s->end, until_mono_ms);
    return s != NULL;
}

void lingering_put(struct edge *e, uint64_t origin, uint64_t fp, struct labels l,
                   int64_t until_mono_ms)
{
    struct lingering_sources *t = edge_modules(e)->lingering;
    struct lingering_source *s;

    if (!edge_is_federated(e) || lingering_set_end(e, origin, fp, until_mono_ms) ||
        !inhibit_put(t->inhibit, origin, fp, l))
        return;
    s = xcalloc(1, sizeof(*s) + labels_copy_bytes(l));
    s->key = (struct source_key){.origin = origin, .fp = fp};
    s->labels = labels_copy_to(s + 1, l);
    HASH_ADD(hh, t->by_key, key, sizeof(s->key), s);
    heap_set(&t->ends, &s->end, until_mono_ms);
}

static void drop(struct edge *e, struct lingering_source *s)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    edge_suppress_source(e, lingering_inhibit(e), s->key.origin, s->key.fp, s->labels, scratch);
    forget(edge_modules(e)->lingering, s);
}

void lingering_drop(struct edge *e, uint64_t origin, uint64_t fp)
{
    struct lingering_source *s = find(e, origin, fp);

    if (s != NULL)
        drop(e, s);
}

void lingering_expire(struct edge *e, struct now now)
{
    struct heap *ends = &edge_modules(e)->lingering->ends;

    while (heap_next_ms(ends) <= now.mono_ms)
        drop(e, CONTAINER_OF(heap_first(ends), struct lingering_source, end));
}

int64_t lingering_next_ms(const struct edge *e)
{
    return heap_next_ms(&edge_modules(e)->lingering->ends);
}

void lingering_each_local(const struct edge *e, size_t limit,
                          void (*on_source)(uint64_t fp, int64_t left_ms, void *arg), void *arg,
                          struct now now)
{
    const struct lingering_source *s = edge_modules(e)->lingering->by_key;

    for (; s != NULL && limit > 0; s = s->hh.next) {
        if (s->key.origin != INHIBIT_ORIGIN_LOCAL)
            continue;
        on_source(s->key.fp, max_i64(s->end.at_ms - now.mono_ms, 0), arg);
        limit--;
    }
}
