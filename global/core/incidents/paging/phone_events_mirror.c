#include "global/core/incidents/paging/phone_events_mirror.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/delivery_reports.h"
#include "global/core/incidents/paging/phone_opt_outs.h"

/* A ring buffer of hashes. `n` counts all entries ever added, so the next slot is `n` modulo the
 * capacity. The rings in struct phone_mirror_state work the same way. */
struct hash_ring {
    uint64_t v[PHONE_KNOWN_MAX];
    size_t n;
};

struct phone_mirror_state {
    /* Hashes of the processed replies and of the undelivered pages' keys, from all nodes. */
    struct hash_ring replies, pages;
    /* Hashes of the replies that this node has processed. */
    uint64_t own_replies[PHONE_REPLIES_MAX];
    size_t own_replies_n;
    struct undelivered undelivered[PHONE_UNDELIVERED_MAX];
    size_t undelivered_n;
};

static struct phone_mirror_state *state_of(const struct global *g)
{
    return mirror_kind_state(g, &phone_mirror_kind);
}

static void *new_state(void)
{
    return xcalloc(1, sizeof(struct phone_mirror_state));
}

static const struct json_field fields[] = {
    JSON_FIELD(struct undelivered, "incident", incident),
    JSON_FIELD(struct undelivered, "target", target),
    JSON_FIELD(struct undelivered, "reason", reason),
    JSON_FIELD(struct undelivered, "page", page),
    JSON_FIELD(struct undelivered, "why", why, .optional = true),
    JSON_FIELD(struct undelivered, "busy", busy, .optional = true),
};

static bool is_known(const struct hash_ring *t, uint64_t hash)
{
    for (size_t i = 0; i < PHONE_KNOWN_MAX && i < t->n; i++) {
        if (t->v[i] == hash)
            return true;
    }
    return false;
}

/* Adds the hash to the ring. Returns false if it was already there. */
static bool add_hash(struct hash_ring *t, uint64_t hash)
{
    if (is_known(t, hash))
        return false;
    t->v[t->n++ % PHONE_KNOWN_MAX] = hash;
    return true;
}

static uint64_t hash_of(const char *page)
{
    return xxh64(page, strlen(page), 1);
}

/* ---- writing the mirror ---- */

/* Returns the ID of this node's phone mirror. The node name is hashed, because it may be too long
 * for a mirror name. */
static struct str own_id(const struct global *g, struct arena *a)
{
    return arena_fmt(a, "%016lx", xxh64(node_name(g), strlen(node_name(g)), 0));
}

/* Returns the sequence number of the oldest entry left in a ring of capacity `max` after `n`
 * entries have been added. */
static size_t oldest_index(size_t n, size_t max)
{
    return n > max ? n - max : 0;
}

static void write_body(struct json_writer *w, const struct global *g, size_t first_undelivered)
{
    const struct phone_mirror_state *t = state_of(g);

    json_open_object(w);
    json_key_array(w, "used");
    for (size_t i = oldest_index(t->own_replies_n, PHONE_REPLIES_MAX); i < t->own_replies_n; i++)
        json_add_hex(w, t->own_replies[i % PHONE_REPLIES_MAX]);
    json_close_array(w);
    json_key_array(w, "lost");
    for (size_t i = first_undelivered; i < t->undelivered_n; i++) {
        json_open_object(w);
        JSON_PUT_FIELDS(w, fields, &t->undelivered[i % PHONE_UNDELIVERED_MAX]);
        json_close_object(w);
    }
    json_close_array(w);
    opt_outs_write(w, g);
    json_close_object(w);
}

void phone_mirror_publish(struct global *g, struct out *out)
{
    const struct phone_mirror_state *t = state_of(g);
    bool fits = false;

    for (size_t first = oldest_index(t->undelivered_n, PHONE_UNDELIVERED_MAX); !fits; first++) {
        struct buf b CLEARED = BUF_UP_TO(MIRROR_BODY_MAX);
        struct json_writer w = {.out = &b};

        write_body(&w, g, first);
        fits = !b.overflow;
        if (fits)
            mirror_publish(g, &phone_mirror_kind, own_id(g, out_arena(out)), buf_str(&b), out);
    }
}

static void add_own_reply(struct phone_mirror_state *t, uint64_t hash)
{
    t->own_replies[t->own_replies_n++ % PHONE_REPLIES_MAX] = hash;
}

static void add_own_undelivered(struct phone_mirror_state *t, const struct undelivered *u)
{
    t->undelivered[t->undelivered_n++ % PHONE_UNDELIVERED_MAX] = *u;
}

/* ---- merging mirrors ---- */

static void merge_replies(struct phone_mirror_state *t, const struct json_view *list,
                          bool own_mirror)
{
    JSON_VIEW_EACH (list, it) {
        uint64_t hash;

        if (!json_view_is(it, JSON_STRING) || !str_to_hex_u64(it->text, &hash) ||
            !add_hash(&t->replies, hash))
            continue;
        if (own_mirror)
            add_own_reply(t, hash);
    }
}

static void merge_undelivered(struct global *g, const struct json_view *list, bool own_mirror,
                              bool apply, struct out *out)
{
    JSON_VIEW_EACH (list, it) {
        struct undelivered u = {};

        if (!json_view_is(it, JSON_OBJECT) || JSON_GET_FIELDS(it, fields, &u, NULL) < 0 ||
            !add_hash(&state_of(g)->pages, hash_of(u.page)))
            continue;
        if (own_mirror)
            add_own_undelivered(state_of(g), &u);
        if (apply)
            undelivered_record(g, &u, out);
    }
}

static enum merge_result merge(struct global *g, const struct mirror_update *u, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *replies = NULL, *undelivered = NULL, *opt_outs = NULL;
    bool valid = json_view_parse_object(u->body, scratch, &o, NULL) == 0 &&
                 JSON_GET(o, NULL, INTO_ARRAY("used", &replies), INTO_ARRAY("lost", &undelivered),
                          INTO_ARRAY("opt_outs", &opt_outs)) == 0;

    if (valid) {
        bool opt_outs_changed = opt_outs_merge(g, opt_outs);

        merge_replies(state_of(g), replies, u->own);
        /* Reports in a mirror that is replayed from the database are not applied again, because the
         * incidents' rows already contain their effects. */
        merge_undelivered(g, undelivered, u->own, !u->replayed, out);
        /* Republish, because every node's mirror lists the opt-outs of all nodes. */
        if (opt_outs_changed && !u->own && !u->replayed)
            phone_mirror_publish(g, out);
    }
    return valid ? MERGE_CHANGED : MERGE_IGNORED;
}

static void republish(struct global *g, const struct mirror_update *u, struct out *out)
{
    (void)u;
    phone_mirror_publish(g, out);
}

const struct mirror_kind phone_mirror_kind = {
    .prefix = PHONE_KEY,
    .new_state = new_state,
    .free_state = free,
    .merge = merge,
    .republish = republish,
};

/* ---- recording phone events ---- */

/* Each call has two separate hashes, so that pressing 1 still acknowledges the incident after
 * another key has been pressed. */
enum { SEED_REPLY = 0, SEED_OTHER_KEY = 2 };

static bool record_reply(struct global *g, uint64_t hash, struct out *out)
{
    if (!add_hash(&state_of(g)->replies, hash))
        return false;
    add_own_reply(state_of(g), hash);
    phone_mirror_publish(g, out);
    return true;
}

bool phone_record_reply(struct global *g, struct str sid, struct out *out)
{
    return record_reply(g, xxh64(sid.p, sid.n, SEED_REPLY), out);
}

void phone_record_other_key(struct global *g, struct str sid, struct out *out)
{
    (void)record_reply(g, xxh64(sid.p, sid.n, SEED_OTHER_KEY), out);
}

bool phone_key_was_pressed(const struct global *g, struct str sid)
{
    return is_known(&state_of(g)->replies, xxh64(sid.p, sid.n, SEED_REPLY)) ||
           is_known(&state_of(g)->replies, xxh64(sid.p, sid.n, SEED_OTHER_KEY));
}

bool phone_record_undelivered(struct global *g, const struct undelivered *u, struct out *out)
{
    if (!add_hash(&state_of(g)->pages, hash_of(u->page)))
        return false;
    add_own_undelivered(state_of(g), u);
    if (node_config(g)->nodes_n > 1)
        phone_mirror_publish(g, out);
    undelivered_record(g, u, out);
    return true;
}
