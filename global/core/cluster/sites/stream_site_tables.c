#include "global/core/cluster/sites/stream_site_tables.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/schema/scalar.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/sites/edge_snapshot.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/site_liveness_internal.h"
#include "global/core/cluster/sites/stream_eviction.h"

#include <assert.h>

struct streams *streams_new(void)
{
    struct streams *t = xcalloc(1, sizeof(*t));

    heap_init(&t->silence);
    heap_init(&t->contact);
    heap_init(&t->duty);
    heap_init(&t->poll);
    TAILQ_INIT(&t->dirty);
    t->revision = 1;
    return t;
}

void streams_free(struct global *g)
{
    struct streams *t = node_modules(g)->streams;
    struct stream *s, *s_next;
    struct site *site, *site_next_one;

    heap_clear(&t->silence);
    heap_clear(&t->contact);
    heap_clear(&t->duty);
    heap_clear(&t->poll);
    id_map_clear(&t->deleted);
    HASH_ITER (hh, t->by_uuid, s, s_next) {
        HASH_DEL(t->by_uuid, s);
        id_map_clear(&s->reports_by_fp);
        edge_snapshot_free(s->snapshot);
        edge_hub_sites_clear(&s->hub);
        free(s->logins);
        free(s->standby_users);
        free(s);
    }
    HASH_ITER (hh, t->sites, site, site_next_one) {
        HASH_DEL(t->sites, site);
        free(site);
    }
    free(node_modules(g)->streams);
}

struct site *site_find(const struct global *g, struct str name)
{
    struct site *site = NULL;

    HASH_FIND(hh, node_modules(g)->streams->sites, name.p, name.n, site);
    return site;
}

struct stream *stream_find(const struct global *g, struct str uuid)
{
    struct stream *s = NULL;

    HASH_FIND(hh, node_modules(g)->streams->by_uuid, uuid.p, uuid.n, s);
    return s;
}

struct site *site_first(const struct global *g)
{
    return node_modules(g)->streams->sites;
}

struct site *site_next(const struct site *s)
{
    return s->hh.next;
}

size_t site_count(const struct global *g)
{
    return HASH_COUNT(node_modules(g)->streams->sites);
}

size_t site_silent_count(const struct global *g)
{
    return node_modules(g)->streams->silent_sites;
}

size_t stream_count(const struct global *g)
{
    return HASH_COUNT(node_modules(g)->streams->by_uuid);
}

uint64_t stream_evicted_count(const struct global *g)
{
    return node_modules(g)->streams->evicted;
}

struct stream *stream_first(const struct global *g)
{
    return node_modules(g)->streams->by_uuid;
}

static uint64_t uuid_hash(struct str uuid)
{
    return xxh64(uuid.p, uuid.n, 0);
}

uint64_t streams_hash(const struct global *g)
{
    return node_modules(g)->streams->hash | 1;
}

uint64_t streams_revision(const struct global *g)
{
    return node_modules(g)->streams->revision;
}

void stream_revise(struct global *g, struct stream *s)
{
    s->revision = ++node_modules(g)->streams->revision;
}

bool stream_is_first_of_group(const struct stream *of)
{
    const struct stream *s = TAILQ_FIRST(&of->site->streams);

    while (!stream_same_group(s, of))
        s = TAILQ_NEXT(s, site_link);
    return s == of;
}

static struct site *site_make(struct global *g, struct str name)
{
    struct site *site = site_find(g, name);

    if (site != NULL)
        return site;
    site = xcalloc(1, sizeof(*site));
    str_copy(site->name, sizeof(site->name), name);
    TAILQ_INIT(&site->streams);
    TAILQ_INIT(&site->mirrors);
    site->last_heard_mono_ms = -1;
    site->since_wall_ms = node_now(g).wall_ms;
    HASH_ADD_KEYPTR(hh, node_modules(g)->streams->sites, site->name, name.n, site);
    return site;
}

static struct stream *stream_make(struct global *g, struct str uuid, struct site *site,
                                  struct str group, struct str node)
{
    struct stream *s = xcalloc(1, sizeof(*s)), *it;

    str_copy(s->uuid, sizeof(s->uuid), uuid);
    s->site = site;
    str_copy(s->group, sizeof(s->group), group);
    str_copy(s->node, sizeof(s->node), node);
    s->last_heard_mono_ms = -1;
    TAILQ_INIT(&s->reports);
    HASH_ADD_KEYPTR(hh, node_modules(g)->streams->by_uuid, s->uuid, uuid.n, s);
    s->number = s->hh.prev != NULL ? ((const struct stream *)s->hh.prev)->number + 1 : 1;
    TAILQ_FOREACH (it, &site->streams, site_link) {
        int order = strcmp(s->node, it->node);

        if (order < 0 || (order == 0 && strcmp(s->uuid, it->uuid) < 0))
            break;
    }
    if (it != NULL)
        TAILQ_INSERT_BEFORE(it, s, site_link);
    else
        TAILQ_INSERT_TAIL(&site->streams, s, site_link);
    site->streams_n++;
    node_modules(g)->streams->hash += uuid_hash(uuid);
    site->has_groups |= !str_eq_c(group, IDENTITY_GROUP_DEFAULT);
    return s;
}

static struct str deletion_key(uint64_t hash, struct out *out)
{
    return arena_fmt(out_arena(out), DELETED_STREAM_ROW_PREFIX "%016lx", hash);
}

/* A peer that still has the stream must not restore it. A full table forgets an arbitrary entry. */
static void remember_deletion(struct id_map *deleted, uint64_t hash, struct out *out)
{
    if (id_map_find(deleted, hash) != 0)
        return;
    for (size_t n = hash; deleted->n >= GLOBAL_STREAMS_MAX; n++) {
        struct id_slot *slot = &deleted->v[n & (deleted->cap - 1)];

        if (slot->value != 0) {
            out_delete(out, GLOBAL_ROW_META, deletion_key(slot->id, out));
            id_map_remove(deleted, slot);
        }
    }
    id_map_add(deleted, hash, 1);
    out_put(out, GLOBAL_ROW_META, deletion_key(hash, out), STR("{}"));
}

void stream_delete(struct global *g, struct stream *s, struct out *out)
{
    struct streams *t = node_modules(g)->streams;

    assert(TAILQ_EMPTY(&s->reports));
    out_delete(out, GLOBAL_ROW_STREAM, str_from(s->uuid));
    if (s->uncommitted_n > 0)
        TAILQ_REMOVE(&t->dirty, s, dirty_link);
    TAILQ_REMOVE(&s->site->streams, s, site_link);
    s->site->streams_n--;
    t->hash -= uuid_hash(str_from(s->uuid));
    remember_deletion(&t->deleted, uuid_hash(str_from(s->uuid)), out);
    heap_remove(&t->silence, &s->silence);
    heap_remove(&t->contact, &s->contact_timer);
    heap_remove(&t->duty, &s->duty);
    heap_remove(&t->poll, &s->poll);
    HASH_DEL(t->by_uuid, s);
    id_map_clear(&s->reports_by_fp);
    edge_snapshot_free(s->snapshot);
    edge_hub_sites_clear(&s->hub);
    free(s->logins);
    free(s->standby_users);
    free(s);
}

void site_forget(struct global *g, struct site *site, struct out *out)
{
    out_delete(out, GLOBAL_ROW_SITE, str_from(site->name));
    HASH_DEL(node_modules(g)->streams->sites, site);
    free(site);
}

bool stream_uuid_valid(struct str uuid)
{
    for (size_t i = 0; i < uuid.n; i++) {
        char c = uuid.p[i];
        bool is_lowercase_hex = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');

        if (!is_lowercase_hex && c != '-')
            return false;
    }
    return uuid.n > 0 && uuid.n <= STREAM_UUID_MAX;
}

/* Creates a stream on its first use and binds it to the identity in the client's certificate. */
static struct stream *bind_stream(struct global *g, const struct engine_request *r, struct str uuid,
                                  struct out *out)
{
    const struct identity *id = &r->who.identity;
    struct site *site;
    struct stream *s;

    if (!stream_make_room(g, id, out)) {
        global_reject(g, out, r, REJECTED_TOO_MANY_STREAMS, 503, NULL);
        return NULL;
    }
    site = site_make(g, str_from(id->site));
    s = stream_make(g, uuid, site, str_from(id->group), str_from(id->node));
    OUT_LOG(out, LOG_INFO, "federation", "registered a new edge", KV("site", site->name),
            KV("node", s->node), KV("stream", s->uuid));
    stream_changed(g, s, out);
    return s;
}

static bool belongs_to(const struct stream *s, const struct identity *id)
{
    ANALYZER_ASSUME(id != NULL && s->site != NULL);
    return strcmp(s->site->name, id->site) == 0 && strcmp(s->group, id->group) == 0 &&
           strcmp(s->node, id->node) == 0;
}

struct stream *stream_adopt(struct global *g, struct str uuid, const struct identity *edge,
                            bool silent, struct out *out)
{
    struct stream *s = stream_find(g, uuid);
    const struct site *site = site_find(g, str_from(edge->site));

    if (s != NULL)
        return belongs_to(s, edge) ? s : NULL;
    if ((silent && id_map_find(&node_modules(g)->streams->deleted, uuid_hash(uuid)) != 0) ||
        !stream_make_room(g, edge, out))
        return NULL;
    s = stream_make(g, uuid, site_make(g, str_from(edge->site)), str_from(edge->group),
                    str_from(edge->node));
    s->silent = silent || s->site->silent;
    s->contact = CONTACT_LOST;
    sites_watch(g, s);
    if (site == NULL)
        site_start(g, s->site);
    OUT_LOG(out, LOG_INFO, "federation", "registered an edge that another global node knows",
            KV("site", edge->site), KV("node", s->node), KV("stream", s->uuid));
    stream_put(s, out);
    return s;
}

struct stream *stream_open(struct global *g, const struct engine_request *r, struct str uuid,
                           struct out *out)
{
    const struct identity *id = &r->who.identity;
    struct stream *s;

    ANALYZER_ASSUME(id != NULL);
    if (!stream_uuid_valid(uuid)) {
        global_reject(g, out, r, REJECTED_BAD_REQUEST, 400,
                      "\"stream\" is missing or is not a valid UUID");
        return NULL;
    }
    s = stream_find(g, uuid);
    if (s == NULL)
        s = bind_stream(g, r, uuid, out);
    if (s == NULL)
        return NULL;
    if (!belongs_to(s, id)) {
        global_reject(g, out, r, REJECTED_FOREIGN_STREAM, 403, NULL);
        return NULL;
    }
    site_heard(g, s, out);
    return s;
}

bool stream_set_standby(struct stream *s, bool has_steps, struct str url)
{
    struct err err;

    if (url.n > STREAM_URL_MAX || config_check_url(url, &err) < 0)
        url = STR_EMPTY;
    if (s->lacks_standby != has_steps && str_eq_c(url, s->standby_url))
        return false;
    s->lacks_standby = !has_steps;
    str_copy(s->standby_url, sizeof(s->standby_url), url);
    return true;
}

void edge_report_write(struct json_writer *w, struct edge_report r)
{
    JSON_PUT(w, KV("protocol", r.protocol));
    json_put_flag(w, "short_lease", r.short_lease);
    json_put_flag(w, "snapshots", r.snapshots);
}

struct edge_report edge_report_read(const struct json_view *o, unsigned protocol)
{
    struct edge_report r = {.protocol = protocol};

    (void)!JSON_GET(o, NULL, INTO("short_lease", &r.short_lease), INTO("snapshots", &r.snapshots),
                    INTO("protocol", &r.protocol));
    return r;
}

bool stream_set_report(struct stream *s, struct edge_report r)
{
    bool changed = r.protocol != s->reported.protocol || r.short_lease != s->reported.short_lease ||
                   r.snapshots != s->reported.snapshots;

    s->reported = r;
    return changed;
}

void stream_put(struct stream *s, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct edge_report stored = s->reported;
    struct json_writer w;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("site", s->site->name), KV("group", s->group), KV("node", s->node));
    wire_put_position(&w, &s->at);
    JSON_PUT(&w, KV("silent", s->silent), KV("silence_order", s->silence_order));
    if (s->lacks_standby)
        json_put_bool(&w, "standby", false);
    json_put_nonempty(&w, "standby_url", str_from(s->standby_url));
    /* Short leases depend on the edge's configuration, which may change while this node is down. */
    stored.short_lease = false;
    edge_report_write(&w, stored);
    out_put(out, GLOBAL_ROW_STREAM, str_from(s->uuid), json_end(&w));
}

void stream_changed(struct global *g, struct stream *s, struct out *out)
{
    size_t last = s->uncommitted_n;

    stream_put(s, out);
    stream_revise(g, s);
    if (last == 0)
        TAILQ_INSERT_TAIL(&node_modules(g)->streams->dirty, s, dirty_link);
    if (last > 0 && s->uncommitted[last - 1].txn == out_txn(out)) {
        s->uncommitted[last - 1].at = s->at;
        return;
    }
    if (last == STREAM_UNCOMMITTED_MAX) {
        memmove(&s->uncommitted[0], &s->uncommitted[1], (last - 1) * sizeof(s->uncommitted[0]));
        s->uncommitted_n--;
    }
    s->uncommitted[s->uncommitted_n].txn = out_txn(out);
    s->uncommitted[s->uncommitted_n++].at = s->at;
}

void streams_on_stored(struct global *g)
{
    struct streams *t = node_modules(g)->streams;
    uint64_t stored = deferred_stored_txn(node_context(g)->deferred);
    struct stream *s, *next;

    TAILQ_FOREACH_SAFE (s, &t->dirty, dirty_link, next) {
        size_t done = 0;

        while (done < s->uncommitted_n && s->uncommitted[done].txn <= stored)
            s->stored = s->uncommitted[done++].at;
        s->uncommitted_n -= done;
        memmove(&s->uncommitted[0], &s->uncommitted[done],
                s->uncommitted_n * sizeof(s->uncommitted[0]));
        if (s->uncommitted_n == 0)
            TAILQ_REMOVE(&t->dirty, s, dirty_link);
    }
}

/* ---- restoring from the database ---- */

static int restore_live(const struct json_view *o, struct stream_position *at)
{
    const struct json_view *live = NULL;

    if (JSON_GET(o, NULL, INTO_ARRAY("live", &live)) < 0)
        return -1;
    if (live == NULL)
        return 0;
    if (json_view_count(live) != 2)
        return -1;
    at->live_from = json_view_clamped_u64(&live->v[0]);
    at->live_to = json_view_clamped_u64(&live->v[1]);
    return at->live_from <= at->live_to && at->live_from > at->cursor ? 0 : -1;
}

static bool restore_stream(struct global *g, struct str uuid, const struct json_view *o)
{
    struct str site = STR_EMPTY, group = STR_EMPTY, node = STR_EMPTY, url = STR_EMPTY;
    struct stream_position at = {0};
    uint64_t silence_order = 0;
    bool silent = false, standby = true;
    struct stream *s;

    if (JSON_GET(o, NULL, INTO("site", &site), INTO("group", &group), INTO("node", &node),
                 INTO("epoch", &at.epoch), INTO("cursor", &at.cursor)) < 0 ||
        restore_live(o, &at) < 0 ||
        JSON_GET(o, NULL, INTO("silent", &silent), INTO("silence_order", &silence_order),
                 INTO("standby", &standby), INTO("standby_url", &url)) < 0)
        return false;
    if (!identity_name_valid(site) || !identity_name_valid(group) || !identity_name_valid(node))
        return false;
    if (!stream_uuid_valid(uuid) || stream_find(g, uuid) != NULL)
        return false;
    s = stream_make(g, uuid, site_make(g, site), group, node);
    s->at = s->stored = at;
    s->silent = silent;
    s->contact = silent ? CONTACT_LOST : CONTACT_CONNECTED;
    s->reported = edge_report_read(o, 0);
    (void)stream_set_standby(s, standby, url);
    s->silence_order = silence_order;
    if (silence_order > node_modules(g)->streams->silences)
        node_modules(g)->streams->silences = silence_order;
    return true;
}

bool stream_restore(struct global *g, const struct row_op *row)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    if (json_view_parse_object(row->value, scratch, &o, NULL) < 0)
        return false;
    return restore_stream(g, row->key, o);
}

bool deleted_stream_restore(struct global *g, struct str key)
{
    uint64_t hash;

    if (!str_to_hex_u64(str_sub(key, strlen(DELETED_STREAM_ROW_PREFIX), key.n), &hash))
        return false;
    id_map_add(&node_modules(g)->streams->deleted, hash, 1);
    return true;
}

bool site_restore(struct global *g, const struct row_op *row)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    int64_t heard = 0;
    bool ok;

    if (!identity_name_valid(row->key) || json_view_parse_object(row->value, scratch, &o, NULL) < 0)
        return false;
    ok = JSON_GET(o, NULL, INTO("heard_ms", &heard)) == 0;
    if (ok)
        site_make(g, row->key)->last_heard_wall_ms = heard;
    return ok;
}

void streams_start(struct global *g)
{
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s))
        sites_watch(g, s);
    for (struct site *site = node_modules(g)->streams->sites; site != NULL; site = site_next(site))
        site_start(g, site);
}

/* ---- deadlines ---- */

void stream_poll_set_due(struct global *g, struct stream *s, int64_t at_mono_ms)
{
    heap_set(&node_modules(g)->streams->poll, &s->poll, at_mono_ms);
}

void stream_poll_end(struct global *g, struct stream *s)
{
    s->poll_request = 0;
    heap_remove(&node_modules(g)->streams->poll, &s->poll);
}

struct stream *stream_poll_first_due(const struct global *g)
{
    struct heap_node *n = heap_first(&node_modules(g)->streams->poll);

    return n != NULL && n->at_ms <= node_now(g).mono_ms ? CONTAINER_OF(n, struct stream, poll)
                                                        : NULL;
}

int64_t streams_next_ms(const struct global *g)
{
    const struct streams *t = node_modules(g)->streams;

    return min_i64(min_i64(heap_next_ms(&t->silence), heap_next_ms(&t->duty)),
                   min_i64(heap_next_ms(&t->poll), heap_next_ms(&t->contact)));
}
