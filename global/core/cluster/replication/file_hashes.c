#include "global/core/cluster/replication/file_hashes.h"

#include "common/base/aead.h"
#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/config/config.h"

#include <stdio.h>

#define CHECK_MS (10 * MS_PER_S) /* How often to check which nodes are alive. */
#define ENTRY_DIGITS 16
/* The errors must fit in the mirror together with the entries of TEAM_FILES_MAX files. */
#define ERROR_BYTES_MAX 500
#define ERRORS_BYTES_MAX KIB(8)
/* An error can quote a file, and edges can read mirrors, so the errors are encrypted. */
#define ERROR_PURPOSE STR("file error")

/* Each entry has the hash of a file's name in its upper half, and that of its version in the lower
 * half. */
struct entries {
    uint64_t *v; /* Sorted. */
    size_t n, cap;
};

struct rejected_file {
    uint64_t id;
    char *error; /* Decrypted. Owned. */
};

struct peer {
    char name[IDENTITY_NAME_MAX + 1];
    struct entries files;
    uint64_t key; /* Identifies the key of the hashes. */
    struct config_hashes config;
    struct {
        struct rejected_file *v;
        size_t n, cap;
    } rejected;
    bool rejected_left_out;
};

struct file_hashes {
    struct entries own; /* This node's files. */
    struct config_hashes config;
    uint64_t key;
    struct {
        struct peer *v;
        size_t n, cap;
    } peers;
    struct entries differing;      /* The IDs of the differing files. */
    uint64_t configs, logins_hash; /* The node_context for which the hashes were computed. */
    uint64_t generation;
    int64_t check_mono_ms;
};

static struct file_hashes *state_of(const struct global *g)
{
    return mirror_kind_state(g, &file_hashes_mirror_kind);
}

static void *new_state(void)
{
    return xcalloc(1, sizeof(struct file_hashes));
}

static void clear_rejected(struct peer *p)
{
    VEC_EACH (&p->rejected, struct rejected_file, f)
        free(f->error);
    VEC_CLEAR(&p->rejected);
}

static void free_state(void *state)
{
    struct file_hashes *t = state;

    VEC_EACH (&t->peers, struct peer, p) {
        VEC_CLEAR(&p->files);
        clear_rejected(p);
    }
    VEC_CLEAR(&t->peers);
    VEC_CLEAR(&t->own);
    VEC_CLEAR(&t->differing);
    free(t);
}

uint32_t config_file_id(struct str name)
{
    return (uint32_t)xxh64(name.p, name.n, 0);
}

static void sort(struct entries *e)
{
    if (e->n > 1)
        qsort(e->v, e->n, sizeof(*e->v), order_by_u64);
}

static struct peer *find_peer(const struct file_hashes *t, struct str name)
{
    VEC_EACH (&t->peers, struct peer, p) {
        if (str_eq_c(name, p->name))
            return p;
    }
    return NULL;
}

/* ---- replication ---- */

static void read_rejected(struct peer *p, const struct json_view *body, struct str secret)
{
    const struct json_view *list = NULL;

    clear_rejected(p);
    p->rejected_left_out = false;
    (void)!JSON_GET(body, NULL, INTO_ARRAY("rejected", &list),
                    INTO("rejected_left_out", &p->rejected_left_out));
    JSON_VIEW_EACH (list, it) {
        struct buf error CLEARED = BUF_EMPTY;
        struct str sealed = STR_EMPTY;
        uint64_t id = 0;

        if (!json_view_is(it, JSON_OBJECT) || JSON_GET(it, NULL, INTO("file", &id)) < 0)
            continue;
        if (JSON_GET(it, NULL, INTO("error", &sealed)) < 0 ||
            !aead_decrypt(&error, secret, ERROR_PURPOSE, sealed))
            buf_add_str(&error, STR("the error is in the log of that node"));
        *VEC_PUSH(&p->rejected) = (struct rejected_file){id, xstrndup(error.p, error.n)};
    }
}

static enum merge_result merge(struct global *g, const struct mirror_update *u,
                               struct out *out UNUSED)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct file_hashes *t = state_of(g);
    struct peer *p = find_peer(t, u->origin);
    const struct json_view *o = NULL;
    struct str text = STR_EMPTY, config = STR_EMPTY;
    uint64_t entry;

    if (u->own || !identity_name_valid(u->origin) ||
        (p == NULL && t->peers.n == CONFIG_NODES_MAX) ||
        json_view_parse_object(u->body, scratch, &o, NULL) < 0)
        return MERGE_IGNORED;
    if (p == NULL) {
        p = VEC_PUSH(&t->peers);
        *p = (struct peer){.files.n = 0};
        memcpy(p->name, u->origin.p, u->origin.n);
    }
    p->key = 0;
    (void)!JSON_GET(o, NULL, INTO("keyed_files", &text), INTO_HEX("key", &p->key),
                    INTO("config", &config));
    p->config = config_hashes_parse(config);
    p->files.n = 0;
    for (; str_to_hex_u64(str_sub(text, 0, ENTRY_DIGITS), &entry);
         text = str_sub(text, ENTRY_DIGITS, text.n))
        *VEC_PUSH(&p->files) = entry;
    sort(&p->files);
    read_rejected(p, o, node_config(g)->secret);
    t->check_mono_ms = 0;
    return MERGE_CHANGED;
}

static uint64_t keyed_hash(const struct global *g, uint64_t hash)
{
    char text[sizeof("configuration ") + ENTRY_DIGITS];
    uint8_t mac[SHA256_BYTES];

    (void)snprintf(text, sizeof(text), "configuration %016lx", hash);
    hmac_sha256(node_config(g)->secret, str_from(text), mac);
    return xxh64(mac, sizeof(mac), 0) | 1;
}

uint64_t file_shown_hash(const struct global *g, const struct config_file *f)
{
    return f->hash == 0 ? 0 : keyed_hash(g, f->part->content_hash);
}

static void hash_own_config(const struct global *g, struct file_hashes *t)
{
    const struct global_config *c = node_config(g);

    t->configs = node_context(g)->reloads;
    t->logins_hash = node_context(g)->health.logins.hash;
    t->key = keyed_hash(g, 0);
    t->config = (struct config_hashes){
        {[CONFIG_PART_RELEASE] = (uint32_t)keyed_hash(g, c->default_templates_hash),
         [CONFIG_PART_MAIN] = (uint32_t)keyed_hash(g, c->content_hash),
         [CONFIG_PART_TEMPLATES] = (uint32_t)keyed_hash(g, template_set_hash(c->templates)),
         [CONFIG_PART_LOGINS] = t->logins_hash != 0 ? (uint32_t)keyed_hash(g, t->logins_hash) : 0}};
    t->own.n = 0;
    for (size_t i = 0; i < c->files_n && i < TEAM_FILES_MAX; i++) {
        uint64_t upper = (uint64_t)config_file_id(c->files[i]->name) << 32;

        *VEC_PUSH(&t->own) = upper | (uint32_t)file_shown_hash(g, c->files[i]);
    }
    sort(&t->own);
}

static void put_rejected(struct json_writer *w, const struct global_config *c)
{
    size_t limit = w->out->n + ERRORS_BYTES_MAX;
    bool any = false, left_out = false;

    for (size_t i = 0; i < c->files_n; i++) {
        const struct config_file *f = c->files[i];
        struct buf sealed CLEARED = BUF_EMPTY;

        if (f->state == CONFIG_FILE_CURRENT)
            continue;
        if (!any)
            json_key_array(w, "rejected");
        any = true;
        left_out = w->out->n > limit;
        if (left_out)
            break;
        (void)!aead_encrypt(&sealed, c->secret, ERROR_PURPOSE,
                            str_sub(f->error, 0, utf8_truncated_length(f->error, ERROR_BYTES_MAX)));
        JSON_OBJECT(w, KV("file", (uint64_t)config_file_id(f->name)),
                    KV("error", buf_str(&sealed)));
    }
    if (!any)
        return;
    json_close_array(w);
    json_put_bool(w, "rejected_left_out", left_out);
}

static void publish(struct global *g, const struct file_hashes *t, struct out *out)
{
    struct buf b CLEARED = BUF_EMPTY, files CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    if (node_config(g)->nodes_n <= 1)
        return;
    VEC_EACH (&t->own, const uint64_t, entry)
        buf_add_hex_u64(&files, *entry);
    json_open_object(&w);
    json_put_str(&w, "keyed_files", buf_str(&files));
    JSON_PUT(&w, KV_HEX("key", t->key));
    config_hashes_put(&w, &t->config);
    put_rejected(&w, node_config(g));
    json_close_object(&w);
    mirror_publish(g, &file_hashes_mirror_kind, STR_EMPTY, buf_str(&b), out);
}

/* ---- comparison ---- */

/* Returns this node's entries, or NULL if the peer uses another key. A peer
 * that has published nothing is NULL, and counts as having no files. */
static const struct entries *own_entries_for(const struct file_hashes *t, const struct peer *p)
{
    return p == NULL || p->key == t->key ? &t->own : NULL;
}

/* Adds the names of the entries that only one of the lists has. */
static void add_differences(struct entries *names, const struct entries *a, const struct entries *b)
{
    for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
        if (k == b->n || (i < a->n && a->v[i] < b->v[k])) {
            *VEC_PUSH(names) = a->v[i++] >> 32;
        } else if (i == a->n || b->v[k] < a->v[i]) {
            *VEC_PUSH(names) = b->v[k++] >> 32;
        } else {
            i++;
            k++;
        }
    }
}

static void compare(struct global *g, struct file_hashes *t)
{
    struct entries ids = {.n = 0};
    const struct entries none = {.n = 0};
    size_t n = 0;

    for (size_t i = 0; i < node_config(g)->nodes_n; i++) {
        struct str node = node_config(g)->nodes[i].name;
        const struct peer *p = find_peer(t, node);
        const struct entries *own = own_entries_for(t, p);

        if (own != NULL && !str_eq_c(node, node_name(g)) && global_peer_alive(g, node))
            add_differences(&ids, own, p != NULL ? &p->files : &none);
    }
    sort(&ids);
    for (size_t i = 0; i < ids.n; i++) {
        if (n == 0 || ids.v[i] != ids.v[n - 1])
            ids.v[n++] = ids.v[i];
    }
    ids.n = n;
    t->generation +=
        n != t->differing.n || (n > 0 && memcmp(ids.v, t->differing.v, n * sizeof(*ids.v)) != 0);
    VEC_CLEAR(&t->differing);
    t->differing = ids;
}

static bool any_node_has_files(const struct file_hashes *t)
{
    VEC_EACH (&t->peers, const struct peer, p) {
        if (p->files.n > 0)
            return true;
    }
    return t->own.n > 0;
}

static int64_t step(struct global *g, struct out *out)
{
    struct file_hashes *t = state_of(g);
    bool changed = t->configs != node_context(g)->reloads ||
                   t->logins_hash != node_context(g)->health.logins.hash;

    if (changed) {
        hash_own_config(g, t);
        publish(g, t, out);
    } else if (node_now(g).mono_ms < t->check_mono_ms) {
        return t->check_mono_ms;
    }
    compare(g, t);
    t->check_mono_ms = node_config(g)->nodes_n > 1 && any_node_has_files(t)
                           ? node_now(g).mono_ms + CHECK_MS
                           : TIME_NEVER;
    return t->check_mono_ms;
}

const struct mirror_kind file_hashes_mirror_kind = {
    .prefix = "node/files",
    .singleton = true,
    .new_state = new_state,
    .free_state = free_state,
    .merge = merge,
    .step = step,
};

/* ---- queries ---- */

static int by_id(const void *id, const void *entry)
{
    return order_by_u64(id, &(uint64_t){*(const uint64_t *)entry >> 32});
}

/* Returns the hash of the file's version, which is 0 if it is not loaded, or
 * FILE_VERSION_ABSENT. */
static uint64_t version_in(const struct entries *e, uint64_t id)
{
    const uint64_t *entry = e->n > 0 ? bsearch(&id, e->v, e->n, sizeof(id), by_id) : NULL;

    return entry != NULL ? (uint32_t)*entry : FILE_VERSION_ABSENT;
}

static struct str find_error(const struct peer *p, uint32_t name)
{
    VEC_EACH (&p->rejected, const struct rejected_file, f) {
        if (f->id == name)
            return str_from(f->error);
    }
    return STR_EMPTY;
}

struct peer_file file_on_peer(const struct global *g, struct str node, const struct config_file *f)
{
    const struct peer *p = find_peer(state_of(g), node);
    const struct entries *own = own_entries_for(state_of(g), p);
    uint32_t id = config_file_id(f->name);
    uint64_t version = p != NULL ? version_in(&p->files, id) : FILE_VERSION_ABSENT;
    bool differs = own != NULL && version != version_in(own, id);
    enum config_file_state state = CONFIG_FILE_CURRENT;
    struct str error;

    if (!global_peer_alive(g, node))
        return (struct peer_file){STR("unreachable"), STR_EMPTY, false};
    if (version == FILE_VERSION_ABSENT)
        return (struct peer_file){STR("missing"), STR_EMPTY, true};
    error = find_error(p, id);
    if (version == 0)
        state = CONFIG_FILE_NOT_LOADED;
    else if (error.n > 0)
        state = CONFIG_FILE_LAST_GOOD;
    else if (p->rejected_left_out || own == NULL)
        return (struct peer_file){STR("unknown"), STR_EMPTY, differs};
    return (struct peer_file){str_from(config_file_state_name(state)), error, differs};
}

struct config_hashes node_config_hashes(const struct global *g, struct str node)
{
    const struct peer *p = find_peer(state_of(g), node);

    if (str_eq_c(node, node_name(g)))
        return state_of(g)->config;
    return p != NULL ? p->config : (struct config_hashes){{0}};
}

bool file_version_on(const struct global *g, struct str node, uint32_t id, uint64_t *ret)
{
    const struct file_hashes *t = state_of(g);
    const struct peer *p = find_peer(t, node);
    const struct entries *own = own_entries_for(t, p);

    *ret = version_in(&t->own, id);
    if (str_eq_c(node, node_name(g)))
        return true;
    if (own == NULL || !global_peer_alive(g, node))
        return false;
    *ret = p != NULL ? version_in(&p->files, id) : FILE_VERSION_ABSENT;
    return true;
}

uint32_t file_differing_at(const struct global *g, size_t i)
{
    return (uint32_t)state_of(g)->differing.v[i];
}

bool file_differs(const struct global *g, struct str name)
{
    const struct entries *ids = &state_of(g)->differing;
    uint64_t id = config_file_id(name);

    return ids->n > 0 && bsearch(&id, ids->v, ids->n, sizeof(id), order_by_u64) != NULL;
}

bool file_hashes_agree_for(const struct global *g, const struct team *t)
{
    for (const struct config_file *f = t != NULL ? t->file : NULL; f != NULL; f = f->parent) {
        if (file_differs(g, f->name))
            return false;
    }
    return true;
}

size_t file_hashes_differing(const struct global *g)
{
    return state_of(g)->differing.n;
}

uint64_t file_hashes_generation(const struct global *g)
{
    return state_of(g)->generation;
}
