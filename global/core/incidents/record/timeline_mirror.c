/* The newest entries are sent in the incident's mirror, because that mirror is published on every
 * change anyway. A long timeline is also published in full from time to time.
 * docs/formats/federation.md specifies the format. */
#include "global/core/incidents/record/timeline_mirror.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/abridged_mirrors.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/recovered_mirror_buffer.h"
#include "global/core/incidents/record/timeline.h"

#define MIRRORED_ENTRIES ((size_t)2 * TIMELINE_PUBLISH_EVERY)
#define ORDER_MAX_MS (INT64_C(1) << 53)

/* ---- encoding ---- */

/* Writes an entry as [order, order - at, what, who, text, id, incident, key, node]. `order` is
 * relative to the previous entry. The second number is omitted if it is 0, and so are trailing
 * empty strings. The encoding is compact so that the entries fit in one packet with the urgent
 * parts of the mirror. */
static void add_entry(struct json_writer *w, const struct timeline_entry *e, int64_t last_ms)
{
    struct timeline_event event = timeline_read_entry(e);
    struct str texts[] = {event.what,     event.who, event.text, event.id,
                          event.shown_id, event.key, event.node};
    size_t n = ARRAY_SIZE(texts);

    while (n > 0 && texts[n - 1].n == 0)
        n--;
    json_open_array(w);
    json_add_i64(w, e->order_ms - last_ms);
    if (e->at_wall_ms != e->order_ms)
        json_add_i64(w, e->order_ms - e->at_wall_ms);
    for (size_t i = 0; i < n; i++)
        json_add_str(w, texts[i]);
    json_close_array(w);
}

static void write_log(struct json_writer *w, const struct timeline *t, size_t first)
{
    json_put_u64(w, "entries", t->next);
    json_key_array(w, "log");
    for (size_t n = first; n < t->n; n++)
        add_entry(w, &t->v[n], n > first ? t->v[n - 1].order_ms : 0);
    json_close_array(w);
}

/* Parses one entry. *order_ms must be the order of the previous entry, and is updated to that of
 * this entry. */
static bool read_entry(const struct json_view *o, int64_t *order_ms, struct gathered_entry *ret)
{
    struct timeline_event *e = &ret->event;
    struct str *const texts[] = {&e->what,     &e->who, &e->text, &e->id,
                                 &e->shown_id, &e->key, &e->node};
    size_t numbers = 0, n = 0;

    *ret = (struct gathered_entry){.order_ms = 0};
    if (!json_view_is(o, JSON_ARRAY))
        return false;
    JSON_VIEW_EACH (o, it) {
        int64_t v;

        if (n == 0 && numbers < 2 && json_view_i64(it, &v)) {
            v = clamp_i64(v, -ORDER_MAX_MS, ORDER_MAX_MS);
            if (numbers++ == 0)
                *order_ms = clamp_i64(*order_ms + v, -ORDER_MAX_MS, ORDER_MAX_MS);
            else
                e->at_wall_ms = -v;
        } else if (json_view_is(it, JSON_STRING) && n < ARRAY_SIZE(texts)) {
            *texts[n++] = it->text;
        } else {
            break; /* Ignore fields that a newer version has added. */
        }
    }
    ret->order_ms = *order_ms;
    e->at_wall_ms += *order_ms;
    return numbers > 0 && e->what.n > 0;
}

/* ---- publishing ---- */

void timeline_write_mirrored(struct json_writer *w, const struct incident *i)
{
    if (i->timeline.n > 0)
        write_log(w, &i->timeline,
                  i->timeline.n > MIRRORED_ENTRIES ? i->timeline.n - MIRRORED_ENTRIES : 0);
}

static bool is_due(const struct incident *i)
{
    const struct timeline *t = &i->timeline;

    if (t->n <= MIRRORED_ENTRIES && !t->omitted_from_mirror)
        return false;
    return t->published == 0 || t->next - t->published >= TIMELINE_PUBLISH_EVERY ||
           t->omitted_from_mirror || t->published_resolved != i->facts.resolved;
}

/* Writes the mirror body with all entries, and returns false if it is too large. The body includes
 * the incident's state, so that edges can expire the mirror once the incident is resolved. */
static bool write_all(struct buf *b, const struct incident *i)
{
    struct json_writer w;

    buf_init(b, MIRROR_BODY_MAX);
    json_writer_init(&w, b);
    json_open_object(&w);
    JSON_PUT(&w, KV("state", i->facts.resolved ? STR("resolved") : STR("open")));
    if (i->facts.resolved)
        JSON_PUT(&w, KV("resolved_at_ms", i->resolved_wall_ms));
    write_log(&w, &i->timeline, 0);
    json_close_object(&w);
    return !b->overflow;
}

void timeline_publish(struct global *g, struct incident *i, struct out *out)
{
    struct timeline *t = &i->timeline;
    struct buf b;

    if (!is_due(i))
        return;
    while (!write_all(&b, i)) {
        /* Long texts can overflow the body. Evict entries locally too, so that all nodes show the
         * same ones. */
        buf_clear(&b);
        timeline_make_room(i, out);
    }
    mirror_publish(g, &timeline_mirror_kind, incident_id(i), buf_str(&b), out);
    buf_clear(&b);
    t->published = t->next;
    t->published_resolved = i->facts.resolved;
}

bool timeline_mirror_is_empty(const struct mirror *m, struct str body)
{
    struct arena *a CLEARED_ARENA = NULL;
    const struct json_view *o = NULL;

    if (m->kind != &timeline_mirror_kind || !mirror_is_abridged(body))
        return false;
    a = arena_new(256);
    return json_view_parse_object(body, a, &o, NULL) == 0 &&
           json_view_find(o, STR("resolved_at_ms")) == NULL;
}

/* ---- receiving ---- */

void timeline_read_mirrored(const struct json_view *o, struct incident *remote)
{
    const struct json_view *log = NULL;
    int64_t order_ms = 0;
    struct gathered_entry e;

    if (JSON_GET(o, NULL, INTO_ARRAY("log", &log)) < 0)
        return;
    JSON_VIEW_EACH (log, it) {
        if (read_entry(it, &order_ms, &e))
            remote->timeline.order_ms = max_i64(remote->timeline.order_ms, e.order_ms);
    }
}

/* Returns whether the timeline already has the entry. A node's own entries differ in order_ms, but
 * the pages of an edge can share a millisecond, so the ID is compared too. */
static bool has_entry(const struct timeline *t, const struct gathered_entry *e)
{
    VEC_EACH (t, const struct timeline_entry, own) {
        struct timeline_event event = timeline_read_entry(own);

        if (own->order_ms == e->order_ms && str_eq(event.what, e->event.what) &&
            str_eq(event.node, e->event.node) && str_eq(event.id, e->event.id))
            return true;
    }
    return false;
}

/* Adds the entries from a mirror's `log` that the timeline lacks. `node` is the node that recorded
 * them, or "" for this node. */
static void add_missing(struct global *g, struct incident *i, const struct json_view *log,
                        struct str node, struct out *out)
{
    int64_t order_ms = 0;
    struct gathered_entry e;

    JSON_VIEW_EACH (log, it) {
        if (!read_entry(it, &order_ms, &e))
            continue;
        if (e.event.node.n == 0)
            e.event.node = node;
        if (!has_entry(&i->timeline, &e))
            timeline_add(g, i, &e.event, e.order_ms, out);
    }
}

void timeline_recover_own(struct global *g, struct incident *i, const struct json_view *mirror,
                          struct out *out)
{
    const struct json_view *log = NULL;

    if (JSON_GET(mirror, NULL, INTO_ARRAY("log", &log)) == 0)
        add_missing(g, i, log, STR_EMPTY, out);
}

void timeline_preserve_lost(struct global *g, const struct mirror *before, struct str now,
                            struct out *out)
{
    struct incident *i = incident_get(g, before->incident);
    const struct json_view *old_body = NULL, *new_body = NULL, *log = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    uint64_t old_count = 0, new_count = 0;

    if (i != NULL && json_view_parse_object(mirror_body(before, a), a, &old_body, NULL) == 0 &&
        json_view_parse_object(now, a, &new_body, NULL) == 0 &&
        JSON_GET(old_body, NULL, INTO("entries", &old_count), INTO_ARRAY("log", &log)) == 0 &&
        JSON_GET(new_body, NULL, INTO("entries", &new_count)) == 0 && new_count < old_count)
        add_missing(g, i, log, before->origin, out);
}

/* Merges a timeline mirror. The entries of other nodes stay in their mirrors, where timeline_gather
 * reads them. Entries that this node recovers from its own mirror are published later by
 * timeline_publish. */
static enum merge_result merge(struct global *g, const struct mirror_update *u, struct out *out)
{
    struct incident *i = incident_get(g, u->id);
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    if (json_view_parse_object(u->body, a, &o, NULL) < 0)
        return MERGE_IGNORED;
    mirror_note_end(u, mirror_read_end(o));
    if (u->own && i != NULL)
        timeline_recover_own(g, i, o, out);
    /* Assume that the longer body is the newer one, because a timeline grows until it is full. */
    else if (u->own)
        recovery_buffer_add(g, u->name, u->body, (int64_t)u->body.n);
    return MERGE_CHANGED;
}

const struct mirror_kind timeline_mirror_kind = {
    .prefix = TIMELINE_KEY,
    .per_incident = true,
    .has_rows = true,
    .merge = merge,
    .has_subject = incident_exists,
    .has_many_sites = incident_has_many_sites,
};

/* ---- combining the entries of all nodes ---- */

static bool is_gathered(const struct gathered_entries *all, size_t from,
                        const struct gathered_entry *e)
{
    for (size_t n = from; n < all->n; n++) {
        if (all->v[n].order_ms == e->order_ms && str_eq(all->v[n].event.what, e->event.what) &&
            str_eq(all->v[n].event.id, e->event.id))
            return true;
    }
    return false;
}

/* Appends the mirror's entries to `all`, skipping those already present from index `from` on.
 * Returns the total number of entries that the mirror's node has recorded. */
static uint64_t add_mirror(const struct mirror *m, struct arena *a, size_t from,
                           struct gathered_entries *all)
{
    const struct json_view *o = NULL, *log = NULL;
    uint64_t entries = 0;
    int64_t order_ms = 0;
    struct gathered_entry e;

    if (m == NULL || json_view_parse_object(mirror_body(m, a), a, &o, NULL) < 0)
        return 0;
    if (JSON_GET(o, NULL, INTO("entries", &entries), INTO_ARRAY("log", &log)) < 0)
        entries = 0;
    JSON_VIEW_EACH (log, it) {
        if (!read_entry(it, &order_ms, &e) || is_gathered(all, from, &e))
            continue;
        e.node = e.event.node.n > 0 ? e.event.node : m->origin;
        e.event.node = STR_EMPTY;
        *VEC_PUSH(all) = e;
    }
    return entries;
}

static void gather_node(const struct global *g, const struct incident *i, struct str node,
                        struct arena *a, struct gathered_entries *all)
{
    size_t from = all->n;
    uint64_t published =
        add_mirror(mirror_find(g, node, arena_fmt(a, TIMELINE_KEY "%s", i->id)), a, from, all);
    uint64_t entries = add_mirror(mirror_find(g, node, incident_id(i)), a, from, all);

    if (published > entries)
        entries = published;
    all->left_out += entries > all->n - from ? entries - (all->n - from) : 0;
}

/* R12: a page that awaits its result has no stored entry yet. The entry can also reach this node
 * before the result does, if the sender's mirror had no room for its messages. */
static void gather_awaited_page(const struct message_fact *m, struct arena *a,
                                struct gathered_entries *all)
{
    struct str who = arena_str(a, str_from(m->recipient));

    VEC_EACH (all, const struct gathered_entry, e) {
        if (e->order_ms == m->awaited->order_ms && str_eq(e->event.who, who))
            return;
    }
    *VEC_PUSH(all) = (struct gathered_entry){.event = {.at_wall_ms = m->sent_wall_ms,
                                                       .what = STR(ENTRY_PAGE_UNCONFIRMED),
                                                       .who = who,
                                                       .text = STR_EMPTY},
                                             .order_ms = m->awaited->order_ms,
                                             .node = arena_str(a, str_from(m->awaited->node))};
}

void timeline_gather(const struct global *g, const struct incident *i, struct arena *a,
                     struct gathered_entries *ret)
{
    const struct timeline *t = &i->timeline;

    VEC_EACH (t, const struct timeline_entry, e) {
        struct timeline_event event = timeline_read_entry(e);

        *VEC_PUSH(ret) =
            (struct gathered_entry){.event = event,
                                    .order_ms = e->order_ms,
                                    .node = event.node.n > 0 ? event.node : str_from(node_name(g))};
    }
    ret->left_out = t->next > t->n ? t->next - t->n : 0;
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        if (!str_eq_c(node_config(g)->nodes[n].name, node_name(g)))
            gather_node(g, i, node_config(g)->nodes[n].name, a, ret);
    }
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (m->awaited != NULL)
            gather_awaited_page(m, a, ret);
    }
}
