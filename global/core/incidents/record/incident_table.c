#include "global/core/incidents/record/incident_table.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/archive_keys.h"
#include "global/core/incidents/record/incident.h"

#include <assert.h>

/* How long an entry outlives its last incident. Nodes delete an incident at slightly different
 * times, so its generation number must be remembered for longer. */
#define DEDUP_KEPT_MS MS_PER_DAY

struct incidents {
    struct incident *by_id;
    struct dedup *by_key;
    struct incident_list list; /* All incidents, oldest first. */
    struct incident_list dirty, restored;
    struct heap due;
    size_t n;
};

struct incidents *incidents_new(void)
{
    struct incidents *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->list);
    TAILQ_INIT(&t->dirty);
    TAILQ_INIT(&t->restored);
    heap_init(&t->due);
    return t;
}

void incidents_free(struct global *g)
{
    struct incidents *t = node_modules(g)->incidents;
    struct dedup *d, *next;

    assert(t->n == 0);
    heap_clear(&t->due);
    HASH_ITER (hh, t->by_key, d, next) {
        HASH_DEL(t->by_key, d);
        free(d);
    }
    free(t);
}

/* ---- by ID ---- */

struct incident *incident_get(const struct global *g, struct str id)
{
    char key[INCIDENT_ID_N + 1] = {0};
    struct incident *i;

    if (id.n != INCIDENT_ID_N)
        return NULL;
    memcpy(key, id.p, id.n);
    HASH_FIND(hh, node_modules(g)->incidents->by_id, key, INCIDENT_ID_N, i);
    return i;
}

bool incident_exists(const struct global *g, struct str id)
{
    return incident_get(g, id) != NULL;
}

struct incident *incident_before(const struct global *g, const char *key, uint64_t generation)
{
    char id[INCIDENT_ID_N + 1];

    if (generation <= 1)
        return NULL;
    incident_make_id(id, str_from(key), generation - 1);
    return incident_get(g, str_from(id));
}

/* Finds an incident by a prefix of an ID that an edge on standby used for it. Several generations
 * may share that ID, so the newest is returned. Returns NULL if the prefix is unknown or
 * ambiguous. */
static struct incident *find_known_as(const struct incident_set *set, struct str id)
{
    struct incident *found = NULL;
    const char *matched = NULL;

    VEC_EACH (set, struct incident *, i) {
        VEC_EACH (&(*i)->known_as, char *const, name) {
            if (!str_starts(str_from(*name), id))
                continue;
            ANALYZER_ASSUME(*name != NULL);
            if (matched != NULL && strcmp(*name, matched) != 0)
                return NULL;
            matched = *name;
            found = *i;
        }
    }
    return found;
}

struct incident *incident_find(const struct global *g, struct str id)
{
    struct incident *found = incident_get(g, id);
    struct incident_set set CLEARED_SET = {0};

    if (found != NULL || id.n < INCIDENT_PREFIX_MIN)
        return found;
    set = incident_set_for_key(g, archive_key_of_id(id));
    VEC_EACH (&set, struct incident *, i) {
        ANALYZER_ASSUME(*i != NULL);
        if (!str_starts(incident_id(*i), id))
            continue;
        if (found != NULL)
            return NULL;
        found = *i;
    }
    return found != NULL ? found : find_known_as(&set, id);
}

struct incident *incident_new(struct global *g, struct dedup *d, uint64_t generation)
{
    struct incidents *t = node_modules(g)->incidents;
    struct incident *i = xcalloc(1, sizeof(*i));

    memcpy(i->dedup_key, d->key, DEDUP_KEY_N);
    i->generation = generation;
    shared_incident_init(&i->facts.shared);
    TAILQ_INIT(&i->reports);
    TAILQ_INIT(&i->holding);
    TAILQ_INIT(&i->pages);
    incident_make_id(i->id, str_from(i->dedup_key), generation);
    HASH_ADD(hh, t->by_id, id, INCIDENT_ID_N, i);
    TAILQ_INSERT_TAIL(&t->list, i, list_link);
    archive_append(g, i);
    t->n++;
    d->incidents_n++;
    if (d->last == NULL || generation > d->generation) {
        d->last = i;
        d->generation = generation;
    }
    return i;
}

void incident_unlink(struct global *g, struct incident *i)
{
    struct incidents *t = node_modules(g)->incidents;
    struct dedup *d = dedup_get(g, str_from(i->dedup_key));

    node_events(g)->on_incident_unlink(g, i);
    group_wait_forget(g, i);
    d->incidents_n--;
    d->idle_mono_ms = node_now(g).mono_ms;
    if (d->last == i)
        d->last = NULL; /* d->generation is kept until the entry is purged. */
    heap_remove(&t->due, &i->due);
    if (i->dirty)
        TAILQ_REMOVE(&t->dirty, i, dirty_link);
    else if (i->as_restored)
        TAILQ_REMOVE(&t->restored, i, dirty_link);
    HASH_DEL(t->by_id, i);
    TAILQ_REMOVE(&t->list, i, list_link);
    archive_remove(g, i);
    t->n--;
}

/* ---- by age ---- */

static int by_age(const void *a, const void *b)
{
    const struct incident *x = *(const struct incident *const *)a;
    const struct incident *y = *(const struct incident *const *)b;

    if (x->opened_wall_ms != y->opened_wall_ms)
        return x->opened_wall_ms < y->opened_wall_ms ? -1 : 1;
    if (x->generation != y->generation)
        return x->generation < y->generation ? -1 : 1;
    return strcmp(x->id, y->id);
}

void incidents_sort(struct global *g)
{
    struct incidents *t = node_modules(g)->incidents;
    struct incident **v = xcalloc(t->n + 1, sizeof(struct incident *)), *i;
    size_t n = 0;

    TAILQ_FOREACH (i, &t->list, list_link) {
        archive_remove(g, i);
        v[n++] = i;
    }
    qsort((void *)v, n, sizeof(struct incident *), by_age);
    for (size_t k = 0; k < n; k++)
        incident_move_last(g, v[k]);
    free((void *)v);
}

void incident_move_last(struct global *g, struct incident *i)
{
    TAILQ_REMOVE(&node_modules(g)->incidents->list, i, list_link);
    TAILQ_INSERT_TAIL(&node_modules(g)->incidents->list, i, list_link);
    archive_append(g, i);
}

size_t incident_count(const struct global *g)
{
    return node_modules(g)->incidents->n;
}

struct incident *incident_first(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->incidents->list);
}

struct incident *incident_last(const struct global *g)
{
    return TAILQ_LAST(&node_modules(g)->incidents->list, incident_list);
}

/* ---- queues ---- */

void incident_changed(struct global *g, struct incident *i)
{
    i->throttle.urgent = true;
    incident_alerts_changed(g, i);
}

void incident_alerts_changed(struct global *g, struct incident *i)
{
    archive_activate(g, i);
    if (i->as_restored && !i->dirty)
        TAILQ_REMOVE(&node_modules(g)->incidents->restored, i, dirty_link);
    i->as_restored = false;
    if (i->dirty)
        return;
    i->dirty = true;
    TAILQ_INSERT_TAIL(&node_modules(g)->incidents->dirty, i, dirty_link);
}

void incident_due(struct global *g, struct incident *i, int64_t at_mono_ms)
{
    if (at_mono_ms == TIME_NEVER)
        heap_remove(&node_modules(g)->incidents->due, &i->due);
    else
        heap_set(&node_modules(g)->incidents->due, &i->due, at_mono_ms);
}

struct incident *incident_pop_due(struct global *g)
{
    struct heap *due = &node_modules(g)->incidents->due;
    struct heap_node *n = heap_first(due);

    if (n == NULL || n->at_ms > node_now(g).mono_ms)
        return NULL;
    heap_remove(due, n);
    return CONTAINER_OF(n, struct incident, due);
}

int64_t incidents_next_due_ms(const struct global *g)
{
    return heap_next_ms(&node_modules(g)->incidents->due);
}

struct incident *incident_pop_dirty(struct global *g)
{
    struct incident_list *dirty = &node_modules(g)->incidents->dirty;
    struct incident *i = TAILQ_FIRST(dirty);

    if (i == NULL)
        return NULL;
    TAILQ_REMOVE(dirty, i, dirty_link);
    i->dirty = false;
    return i;
}

bool incidents_have_dirty(const struct global *g)
{
    return !TAILQ_EMPTY(&node_modules(g)->incidents->dirty);
}

void incident_queue_restored(struct global *g, struct incident *i)
{
    TAILQ_INSERT_TAIL(&node_modules(g)->incidents->restored, i, dirty_link);
}

struct incident *incident_first_restored(const struct global *g)
{
    return TAILQ_FIRST(&node_modules(g)->incidents->restored);
}

/* ---- by dedup key ---- */

/* Each entry records the key's newest incident on this node, and the newest one that mirrors have
 * reported. Nodes that have the same entry assign the same generation numbers. */
struct dedup *dedup_find(const struct global *g, struct str key)
{
    struct dedup *d;

    assert(key.n == DEDUP_KEY_N);
    HASH_FIND(hh, node_modules(g)->incidents->by_key, key.p, DEDUP_KEY_N, d);
    return d;
}

struct dedup *dedup_get(struct global *g, struct str key)
{
    struct dedup *d = dedup_find(g, key);

    if (d != NULL)
        return d;
    d = xcalloc(1, sizeof(*d));
    memcpy(d->key, key.p, DEDUP_KEY_N);
    d->idle_mono_ms = node_now(g).mono_ms;
    HASH_ADD(hh, node_modules(g)->incidents->by_key, key, DEDUP_KEY_N, d);
    return d;
}

bool dedup_link(struct global *g, struct str key, struct str to)
{
    if (str_eq(key, to))
        return false;
    memcpy(dedup_get(g, key)->linked_key, to.p, DEDUP_KEY_N);
    return true;
}

struct dedup *dedup_linked(const struct global *g, const struct dedup *d)
{
    return d->linked_key[0] != '\0' ? dedup_find(g, str_from(d->linked_key)) : NULL;
}

/* M10: a node that was away deletes an incident late, but forgets its number with the others. */
static bool was_recently_used(const struct global *g, const struct dedup *d)
{
    if (node_now(g).wall_ms < d->kept_until_wall_ms)
        return true;
    if (node_now(g).mono_ms - d->idle_mono_ms >= DEDUP_KEPT_MS)
        return false;
    return d->generation == 0 || d->deleted_resolved_wall_ms == 0 ||
           node_now(g).wall_ms - d->deleted_resolved_wall_ms <=
               node_config(g)->retention_ms + DEDUP_KEPT_MS;
}

/* Returns whether the entry can be deleted. It is kept while another node has the incident open,
 * and for the retention period after that node has resolved it. */
static bool is_idle(const struct global *g, const struct dedup *d)
{
    const struct dedup *to = dedup_linked(g, d);

    if (d->incidents_n > 0 || was_recently_used(g, d) ||
        (to != NULL && (to->last != NULL || to->mirror_open)))
        return false;
    return d->mirror_generation == 0 ||
           (!d->mirror_open && node_now(g).wall_ms - d->mirror_resolved_wall_ms >
                                   node_config(g)->retention_ms + DEDUP_KEPT_MS);
}

static struct str evicted_row_key(const struct dedup *d, struct out *out)
{
    return arena_fmt(out_arena(out), EVICTED_ROW_PREFIX "%s", d->key);
}

void dedup_put_evicted(struct global *g, const struct incident *i, struct out *out)
{
    struct dedup *d = dedup_get(g, str_from(i->dedup_key));
    struct json_writer *w;

    if (d->last != i)
        return;
    d->has_evicted_row = true;
    w = json_start(out_arena(out));
    JSON_PUT(w, KV("generation", i->generation), KV("resolved_ms", i->resolved_wall_ms),
             KV("deleted_ms", node_now(g).wall_ms));
    out_put(out, GLOBAL_ROW_META, evicted_row_key(d, out), json_finish(w));
}

bool dedup_restore_evicted(struct global *g, struct str row_key, const struct json_view *row)
{
    struct str key = str_sub(row_key, strlen(EVICTED_ROW_PREFIX), row_key.n);
    int64_t resolved_ms = 0, deleted_ms = 0, now_ms = node_now(g).wall_ms;
    uint64_t generation = 0;
    struct dedup *d;

    if (key.n != DEDUP_KEY_N ||
        JSON_GET(row, NULL, INTO("generation", &generation), INTO("resolved_ms", &resolved_ms),
                 INTO("deleted_ms", &deleted_ms)) < 0)
        return false;
    d = dedup_get(g, key);
    d->has_evicted_row = true;
    d->generation = generation;
    d->idle_mono_ms -= now_ms - clamp_i64(deleted_ms, now_ms - DEDUP_KEPT_MS, now_ms);
    dedup_note_deleted(d, resolved_ms);
    return true;
}

void dedups_purge(struct global *g, struct out *out)
{
    struct dedup *d, *next;

    HASH_ITER (hh, node_modules(g)->incidents->by_key, d, next) {
        if (!is_idle(g, d))
            continue;
        if (d->has_evicted_row)
            out_delete(out, GLOBAL_ROW_META, evicted_row_key(d, out));
        HASH_DEL(node_modules(g)->incidents->by_key, d);
        free(d);
    }
}

size_t dedup_count(const struct global *g)
{
    return HASH_COUNT(node_modules(g)->incidents->by_key);
}
