#include "global/core/incidents/record/archive.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/archive_keys.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/system_alert.h"

#define ARCHIVE_BATCH 1000

struct archive_entry {
    struct skip_node node;
    uint64_t key;
    int64_t resolved_wall_ms;
    struct incident *incident;
};

static struct incident *incident_of(const struct skip_node *n)
{
    return n != NULL ? CONTAINER_OF(unconst(n), struct incident, archive.active) : NULL;
}

static const struct archive_entry *entry_of(const struct skip_node *n)
{
    return CONTAINER_OF(unconst(n), struct archive_entry, node);
}

static int compare_positions(const struct incident *x, const struct incident *y)
{
    return (x->archive.position > y->archive.position) -
           (x->archive.position < y->archive.position);
}

static int compare_active(const struct skip_node *a, const struct skip_node *b)
{
    return compare_positions(CONTAINER_OF(unconst(a), struct incident, archive.active),
                             CONTAINER_OF(unconst(b), struct incident, archive.active));
}

static int compare_entries(const struct skip_node *a, const struct skip_node *b)
{
    const struct archive_entry *x = entry_of(a), *y = entry_of(b);

    if (x->key != y->key)
        return x->key < y->key ? -1 : 1;
    if (x->resolved_wall_ms != y->resolved_wall_ms)
        return x->resolved_wall_ms > y->resolved_wall_ms ? -1 : 1;
    return compare_positions(y->incident, x->incident);
}

struct archive *archive_new(void)
{
    struct archive *t = xcalloc(1, sizeof(*t));

    skip_init(&t->active, compare_active);
    skip_init(&t->entries, compare_entries);
    heap_init(&t->reviews);
    return t;
}

void archive_free(struct archive *t)
{
    heap_clear(&t->reviews);
    free(t);
}

/* ---- moving incidents ---- */

bool incident_is_active(const struct incident *i)
{
    return i->archive.active.next != NULL;
}

void archive_remove(struct global *g, struct incident *i)
{
    struct archive *t = node_modules(g)->archive;

    if (incident_is_active(i))
        skip_remove(&t->active, &i->archive.active);
    heap_remove(&t->reviews, &i->archive.review);
    for (size_t n = 0; n < i->archive.entries_n; n++)
        skip_remove(&t->entries, &i->archive.entries[n].node);
    free(i->archive.entries);
    i->archive = (struct archive_links){.position = i->archive.position};
}

void archive_activate(struct global *g, struct incident *i)
{
    struct archive *t = node_modules(g)->archive;

    if (!incident_is_active(i)) {
        archive_remove(g, i);
        skip_insert(&t->active, &i->archive.active, xxh64(i->id, INCIDENT_ID_N, 0));
    }
    if (i->facts.resolved)
        heap_set(&t->reviews, &i->archive.review, node_now(g).mono_ms);
}

void archive_append(struct global *g, struct incident *i)
{
    archive_remove(g, i);
    i->archive.position = ++node_modules(g)->archive->last_position;
    archive_activate(g, i);
}

static void archive(struct global *g, struct incident *i)
{
    archive_remove(g, i);
    if (node_context(g)->dry_run) /* It receives no late messages, so it needs no index. */
        return;
    struct archive_keys keys = archive_keys_of(i, node_now(g).wall_ms);

    i->archive.entries = xcalloc(keys.n, sizeof(*i->archive.entries));
    VEC_EACH (&keys, const uint64_t, key) {
        struct archive_entry *e = &i->archive.entries[i->archive.entries_n++];

        *e = (struct archive_entry){
            .key = *key, .resolved_wall_ms = i->resolved_wall_ms, .incident = i};
        skip_insert(&node_modules(g)->archive->entries, &e->node,
                    xxh64(i->id, INCIDENT_ID_N, *key));
    }
    VEC_CLEAR(&keys);
}

/* After a forced resolve, the check that has raised the alarm must still find it to end it. */
static bool has_firing_alarm(const struct incident *i)
{
    return i->system != NULL && !i->system->resolved && !system_alert_is_manual(i->system);
}

static int64_t active_until_mono(const struct global *g, const struct incident *i)
{
    if (!i->facts.resolved || has_firing_alarm(i))
        return TIME_NEVER;
    if (!TAILQ_EMPTY(&i->pages) || i->outage.has_waiting_update)
        return node_now(g).mono_ms + MS_PER_S;
    return min_i64(incident_idle_since_mono(i), node_now(g).mono_ms) +
           node_config(g)->reopen_window_ms;
}

/* A review needs no wake-up of its own, because it only saves work for later inputs. */
int64_t archive_run(struct global *g)
{
    struct heap *reviews = &node_modules(g)->archive->reviews;
    int64_t now_ms = node_now(g).mono_ms;

    for (size_t n = 0; heap_next_ms(reviews) <= now_ms; n++) {
        struct incident *i = CONTAINER_OF(heap_first(reviews), struct incident, archive.review);
        int64_t until_ms = active_until_mono(g, i);

        if (n == ARCHIVE_BATCH)
            return now_ms;
        if (until_ms <= now_ms)
            archive(g, i);
        else
            heap_set(reviews, &i->archive.review, until_ms);
    }
    return TIME_NEVER;
}

/* ---- searching ---- */

struct incident *active_first(const struct global *g)
{
    return incident_of(skip_find(&node_modules(g)->archive->active, NULL, NULL));
}

struct incident *active_next(const struct incident *i)
{
    return incident_of(skip_next(&i->archive.active));
}

struct incident_set incident_set_of_active(const struct global *g)
{
    struct incident_set s = {0};

    for (struct incident *i = active_first(g); i != NULL; i = active_next(i))
        *VEC_PUSH(&s) = i;
    return s;
}

static bool has_lower_key(const struct skip_node *n, const void *key)
{
    return entry_of(n)->key < *(const uint64_t *)key;
}

void incident_set_add_recent(const struct global *g, struct incident_set *s, uint64_t key,
                             int64_t since_wall_ms, size_t max)
{
    const struct skip_node *n = skip_find(&node_modules(g)->archive->entries, has_lower_key, &key);

    for (; n != NULL && max > 0; n = skip_next(n), max--) {
        const struct archive_entry *e = entry_of(n);

        if (e->key != key || e->resolved_wall_ms < since_wall_ms)
            return;
        *VEC_PUSH(s) = e->incident;
    }
}

static int by_position(const void *a, const void *b)
{
    return compare_positions(*(struct incident *const *)a, *(struct incident *const *)b);
}

void incident_set_sort(struct incident_set *s)
{
    size_t kept = 1;

    if (s->n < 2)
        return;
    qsort((void *)s->v, s->n, sizeof(struct incident *), by_position);
    for (size_t n = 1; n < s->n; n++) {
        if (s->v[n] != s->v[kept - 1])
            s->v[kept++] = s->v[n];
    }
    s->n = kept;
}

struct incident_set incident_set_for_key(const struct global *g, uint64_t key)
{
    struct incident_set s = incident_set_of_active(g);
    size_t active_n = s.n;

    incident_set_add_recent(g, &s, key, INT64_MIN, SIZE_MAX);
    if (s.n > active_n)
        incident_set_sort(&s);
    return s;
}

void incident_set_clear(struct incident_set *s)
{
    VEC_CLEAR(s);
}
