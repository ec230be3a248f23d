#include "global/core/incidents/record/timeline.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline_mirror.h"

#define ENTRY_STRINGS 7
#define EVICT_BATCH 16 /* Number of entries that are evicted at a time. */

bool timeline_is_milestone(struct str what)
{
    static const char *const milestones[] = {
        "opened", "reopened", "acknowledged", "unacknowledged", "resolved", "superseded",
        "note",   "attached", "detached",     "released",       "cause",    "update"};

    for (size_t n = 0; n < ARRAY_SIZE(milestones); n++) {
        if (str_eq_c(what, milestones[n]))
            return true;
    }
    return false;
}

/* ---- packed strings ---- */

static char *pack(const struct timeline_event *e)
{
    struct str texts[ENTRY_STRINGS] = {e->what, e->who,      str_sub(e->text, 0, TIMELINE_TEXT_MAX),
                                       e->id,   e->shown_id, e->key,
                                       e->node};
    size_t n = ENTRY_STRINGS;
    char *ret, *to;

    for (size_t i = 0; i < ENTRY_STRINGS; i++) {
        texts[i].n = strnlen(texts[i].p != NULL ? texts[i].p : "", texts[i].n);
        n += texts[i].n;
    }
    ret = to = xmalloc(n);
    for (size_t i = 0; i < ENTRY_STRINGS; i++) {
        if (texts[i].n > 0)
            memcpy(to, texts[i].p, texts[i].n);
        to[texts[i].n] = '\0';
        to += texts[i].n + 1;
    }
    return ret;
}

struct timeline_event timeline_read_entry(const struct timeline_entry *e)
{
    struct timeline_event ret = {.at_wall_ms = e->at_wall_ms};
    struct str *const texts[ENTRY_STRINGS] = {&ret.what,     &ret.who, &ret.text, &ret.id,
                                              &ret.shown_id, &ret.key, &ret.node};
    const char *at = e->texts;

    for (size_t i = 0; i < ENTRY_STRINGS; i++) {
        *texts[i] = str_from(at);
        at += texts[i]->n + 1;
    }
    return ret;
}

bool timeline_has(const struct incident *i, struct str id)
{
    VEC_EACH (&i->timeline, const struct timeline_entry, e) {
        struct timeline_event event = timeline_read_entry(e);

        if (str_eq(event.id, id) || str_eq(event.key, id))
            return true;
    }
    return false;
}

/* ---- rows ---- */

static struct str row_key(struct arena *a, const struct incident *i, uint64_t n)
{
    return arena_fmt(a, "%s/%010lu", i->id, n);
}

static void put_row(const struct global *g, const struct incident *i,
                    const struct timeline_entry *e, struct out *out)
{
    struct timeline_event event;
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;

    if (node_context(g)->dry_run)
        return;
    event = timeline_read_entry(e);
    json_begin(&w, &b);
    JSON_PUT(&w, KV_TIME("at", e->at_wall_ms), KV("what", event.what));
    json_put_nonempty(&w, "who", event.who);
    json_put_nonempty(&w, "text", event.text);
    json_put_nonempty(&w, "id", event.id);
    json_put_nonempty(&w, "incident", event.shown_id);
    json_put_str(&w, "node", event.node.n > 0 ? event.node : str_from(node_name(g)));
    json_put_nonempty(&w, "key", event.key);
    if (e->order_ms != e->at_wall_ms)
        json_put_i64(&w, "order_ms", e->order_ms);
    out_put(out, GLOBAL_ROW_TIMELINE, row_key(out_arena(out), i, e->n), json_end(&w));
}

/* Inserts an entry in sort order, which is usually at the end. */
static struct timeline_entry *insert(struct timeline *t, const struct timeline_entry *e)
{
    size_t at = t->n;

    (void)VEC_PUSH(t);
    while (at > 0 && (t->v[at - 1].order_ms > e->order_ms ||
                      (t->v[at - 1].order_ms == e->order_ms && t->v[at - 1].n > e->n)))
        at--;
    memmove(&t->v[at + 1], &t->v[at], (t->n - 1 - at) * sizeof(*e));
    t->v[at] = *e;
    t->order_ms = max_i64(t->order_ms, e->order_ms);
    return &t->v[at];
}

static bool restore(const struct global *g, struct incident *i, const struct json_view *o,
                    uint64_t n)
{
    struct timeline_entry e = {.n = n};
    struct timeline_event event = {.at_wall_ms = 0};
    struct str at = STR_EMPTY;

    if (JSON_GET(o, NULL, INTO("at", &at), INTO("what", &event.what), INTO("who", &event.who),
                 INTO("text", &event.text), INTO("id", &event.id),
                 INTO("incident", &event.shown_id), INTO("key", &event.key),
                 INTO("node", &event.node), INTO("order_ms", &e.order_ms)) < 0 ||
        time_parse(at, &e.at_wall_ms, NULL) < 0 || event.what.n == 0)
        return false;
    if (e.order_ms == 0)
        e.order_ms = e.at_wall_ms;
    if (str_eq_c(event.node, node_name(g)))
        event.node = STR_EMPTY;
    e.texts = pack(&event);
    (void)insert(&i->timeline, &e);
    if (i->timeline.next <= n)
        i->timeline.next = n + 1;
    return true;
}

bool timeline_restore_row(const struct global *g, struct incident *i, const struct row_op *row,
                          struct arena *a)
{
    const struct json_view *o = NULL;
    uint64_t n;

    return str_to_u64(str_sub(row->key, INCIDENT_ID_N + 1, row->key.n), &n) &&
           json_view_parse_object(row->value, a, &o, NULL) == 0 && restore(g, i, o, n);
}

static void drop(struct incident *i, size_t at, struct out *out)
{
    struct timeline_entry *e = &i->timeline.v[at];

    out_delete(out, GLOBAL_ROW_TIMELINE, row_key(out_arena(out), i, e->n));
    free(e->texts);
    VEC_REMOVE(&i->timeline, at);
}

void timeline_clear(struct timeline *t)
{
    VEC_EACH (t, struct timeline_entry, e)
        free(e->texts);
    VEC_CLEAR(t);
}

void timeline_forget(struct global *g, struct incident *i, struct out *out)
{
    if (node_context(g)->dry_run)
        return;
    VEC_EACH (&i->timeline, struct timeline_entry, e)
        out_delete(out, GLOBAL_ROW_TIMELINE, row_key(out_arena(out), i, e->n));
    mirror_forget(g, arena_fmt(out_arena(out), TIMELINE_KEY "%s", i->id), out);
}

/* ---- adding entries ---- */

/* Evicts the oldest entry that is not a milestone, considering only the older half of the timeline.
 * If that half has only milestones, evicts the second entry, because the first shows how the
 * incident began. The first `at` entries are known to be milestones. Returns the new such number.
 */
static size_t evict_one(struct incident *i, size_t at, struct out *out)
{
    size_t half = i->timeline.n / 2;

    while (at < half && timeline_is_milestone(timeline_read_entry(&i->timeline.v[at]).what))
        at++;
    drop(i, at < half ? at : i->timeline.n > 1, out);
    return at < half || at == 0 ? at : at - 1;
}

/* Entries are evicted in batches because each eviction republishes the full timeline, so that the
 * other nodes have the same entries. */
void timeline_make_room(struct incident *i, struct out *out)
{
    for (size_t n = 0, milestones = 0; n < EVICT_BATCH && i->timeline.n > 0; n++)
        milestones = evict_one(i, milestones, out);
    i->timeline.published = 0;
}

void timeline_add(struct global *g, struct incident *i, const struct timeline_event *entry,
                  int64_t order_ms, struct out *out)
{
    struct timeline *t = &i->timeline;
    struct timeline_entry e = {.n = t->next++, .order_ms = order_ms, .texts = pack(entry)};

    e.at_wall_ms = entry->at_wall_ms != 0 ? entry->at_wall_ms : node_now(g).wall_ms;
    if (t->n >= TIMELINE_MAX)
        timeline_make_room(i, out);
    /* The incident's mirror has only the newest entries, so an older one needs the full timeline.
     */
    if (t->n >= TIMELINE_PUBLISH_EVERY && order_ms < t->v[t->n - TIMELINE_PUBLISH_EVERY].order_ms)
        t->published = 0;
    put_row(g, i, insert(t, &e), out);
    /* Write the incident's row too, because the history export reads the incident's details from
     * the same transaction. */
    i->row_hash = 0;
    incident_changed(g, i);
}

struct timeline_place timeline_reserve(const struct global *g, struct incident *i)
{
    i->timeline.order_ms = max_i64(node_now(g).wall_ms, i->timeline.order_ms + 1);
    return (struct timeline_place){node_now(g).wall_ms, i->timeline.order_ms};
}

void incident_add_entry_at(struct global *g, struct incident *i, struct out *out, const char *what,
                           struct str who, struct str text, struct timeline_place place)
{
    const struct timeline_event entry = {
        .at_wall_ms = place.at_wall_ms, .what = str_from(what), .who = who, .text = text};

    timeline_add(g, i, &entry, place.order_ms, out);
}

void incident_add_event(struct global *g, struct incident *i, struct out *out,
                        const struct timeline_event *entry)
{
    timeline_add(g, i, entry,
                 entry->at_wall_ms != 0 ? min_i64(entry->at_wall_ms, node_now(g).wall_ms)
                                        : timeline_reserve(g, i).order_ms,
                 out);
}

void incident_add_entry(struct global *g, struct incident *i, struct out *out, const char *what,
                        struct str who, struct str text)
{
    incident_add_event(g, i, out,
                       &(struct timeline_event){.what = str_from(what), .who = who, .text = text});
}

void incident_add_entry_once(struct global *g, struct incident *i, struct out *out,
                             const char *what, struct str who, struct str text, struct str key)
{
    incident_add_event(
        g, i, out,
        &(struct timeline_event){.what = str_from(what), .who = who, .text = text, .key = key});
}
