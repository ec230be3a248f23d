#include "common/core/notify/nflog.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json_fields.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/integrations/integration.h"
#include "common/core/notify/pending_resolved.h"
#include "common/core/receivers/receivers_load.h"

#include <assert.h>
#include <errno.h>

#define LEFT_OUT_MAX 1000 /* limit on an entry's left_out list; further alerts are dropped */

struct stored_entry {
    UT_hash_handle hh;
    struct nflog_entry entry;
    uint64_t *hashes;   /* the firing, resolved and left_out hashes, in that order */
    uint64_t *doubted;  /* has capacity for all firing alerts; NULL if none is doubted */
    uint64_t *waived;   /* has capacity for all firing alerts; NULL if none is waived */
    struct arena *kept; /* holds entry.kept and entry.unread; NULL if both are empty */
    size_t bytes;       /* approximate total size of the entry */
    TAILQ_ENTRY(stored_entry) dirty_link;
    bool dirty; /* the row has yet to be written, and the entry is in the dirty list */
    size_t key_n;
    char key[];
};

struct nflog {
    struct stored_entry *by_key;
    TAILQ_HEAD(, stored_entry) dirty;
    size_t dirty_n;
    bool postponed; /* mark rows dirty instead of writing them */
    struct pending_resolved *owed;
    bool pending_rows_lost; /* the database has lost the pending-resolved rows */
    uint32_t row_kind;
    int64_t retention_ms;
    size_t bytes, bytes_max; /* total size of all entries, and its limit */
    /* Number of alerts dropped from full left_out lists, and how many of them have been logged. */
    uint64_t left_out_dropped, left_out_warned;
    uint64_t too_large; /* number of rows that were too large to write */
    void (*on_set)(struct str key, const struct nflog_entry *entry, void *arg);
    void *on_set_arg;
};

struct nflog *nflog_new(uint32_t row_kind, int64_t retention_ms, size_t bytes_max)
{
    struct nflog *l = xcalloc(1, sizeof(*l));

    TAILQ_INIT(&l->dirty);
    l->row_kind = row_kind;
    l->owed = pending_resolved_new(row_kind);
    l->retention_ms = retention_ms;
    l->bytes_max = bytes_max > 0 ? bytes_max : NFLOG_BYTES_MAX;
    return l;
}

static void set_dirty(struct nflog *l, struct stored_entry *e, bool dirty)
{
    if (dirty == e->dirty)
        return;
    e->dirty = dirty;
    if (dirty) {
        TAILQ_INSERT_TAIL(&l->dirty, e, dirty_link);
        l->dirty_n++;
    } else {
        TAILQ_REMOVE(&l->dirty, e, dirty_link);
        l->dirty_n--;
    }
}

static void drop(struct nflog *l, struct stored_entry *e)
{
    set_dirty(l, e, false);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash unlinks e before it is freed */
    HASH_DELETE(hh, l->by_key, e);
    l->bytes -= e->bytes;
    free(e->hashes);
    free(e->doubted);
    free(e->waived);
    arena_free(e->kept);
    free(e);
}

void nflog_free(struct nflog *l)
{
    struct stored_entry *e, *next;

    if (l == NULL)
        return;
    HASH_ITER (hh, l->by_key, e, next)
        drop(l, e);
    pending_resolved_free(l->owed);
    free(l);
}

void nflog_add_key(struct buf *b, struct str group_key, struct str receiver,
                   const char *integration, size_t index)
{
    buf_add_str(b, group_key);
    buf_add_char(b, ':');
    buf_add_str(b, receiver);
    buf_add_char(b, '/');
    buf_add_str(b, str_from(integration));
    buf_add_char(b, '/');
    buf_add_u64(b, index);
}

/* Returns the position after the closing brace of the first unquoted "}:" at or after `at`, or
 * key.n. In a key, this sequence ends the route's matchers and the group labels. */
static size_t label_set_end(struct str key, size_t at)
{
    bool quoted = false;

    for (; at + 1 < key.n; at++) {
        if (quoted && key.p[at] == '\\')
            at++;
        else if (key.p[at] == '"')
            quoted = !quoted;
        else if (!quoted && key.p[at] == '}' && key.p[at + 1] == ':')
            return at + 1;
    }
    return key.n;
}

static size_t last_slash(struct str s)
{
    size_t n = s.n;

    while (n > 0 && s.p[n - 1] != '/')
        n--;
    return n;
}

bool nflog_key_split(struct str key, struct nflog_key *ret)
{
    size_t route = label_set_end(key, 0),
           group = route < key.n ? label_set_end(key, route + 1) : key.n;
    size_t index = last_slash(key), integration;
    uint64_t i;

    if (group >= key.n || index < group + 2 || key.p[route + 1] != '{')
        return false;
    integration = last_slash(str_sub(key, 0, index - 1));
    if (integration < group + 2 || !str_to_u64(str_sub(key, index, key.n), &i) || i > UINT32_MAX)
        return false;
    *ret = (struct nflog_key){.group_key = str_sub(key, 0, group),
                              .receiver = str_sub(key, group + 1, integration - 1),
                              .integration = str_sub(key, integration, index - 1),
                              .index = (uint32_t)i};
    return true;
}

static struct stored_entry *find(const struct nflog *l, struct str key)
{
    struct stored_entry *e;

    HASH_FIND(hh, l->by_key, key.p, key.n, e);
    return e;
}

const struct nflog_entry *nflog_find(const struct nflog *l, struct str key)
{
    const struct stored_entry *e = find(l, key);

    return e != NULL ? &e->entry : NULL;
}

const struct nflog_entry *nflog_last(const struct nflog *l, struct str group_key,
                                     const struct receiver *r, size_t i)
{
    struct buf key CLEARED = BUF_EMPTY;

    nflog_add_key(&key, group_key, r->name, r->v[i].integration->name, r->v[i].index);
    return nflog_find(l, buf_str(&key));
}

static int compare(const void *x, const void *y)
{
    uint64_t a, b;

    memcpy(&a, x, sizeof(a));
    memcpy(&b, y, sizeof(b));
    return a < b ? -1 : a > b;
}

static bool contains(const uint64_t *v, size_t n, uint64_t hash)
{
    return n > 0 && bsearch(&hash, v, n, sizeof(hash), compare) != NULL;
}

bool nflog_names_firing(const struct nflog_entry *entry, uint64_t alert_hash)
{
    return contains(entry->firing, entry->firing_n, alert_hash);
}

bool nflog_names_resolved(const struct nflog_entry *entry, uint64_t alert_hash)
{
    return contains(entry->resolved, entry->resolved_n, alert_hash);
}

bool nflog_knows_firing(const struct nflog_entry *entry, uint64_t alert_hash)
{
    return contains(entry->firing, entry->firing_n, alert_hash) &&
           !contains(entry->doubted, entry->doubted_n, alert_hash) &&
           !contains(entry->waived, entry->waived_n, alert_hash);
}

bool nflog_sent_firing(const struct nflog_entry *entry, uint64_t alert_hash)
{
    return (contains(entry->firing, entry->firing_n, alert_hash) &&
            !contains(entry->waived, entry->waived_n, alert_hash)) ||
           contains(entry->left_out, entry->left_out_n, alert_hash);
}

static void forget_marks(struct stored_entry *e)
{
    free(e->doubted);
    free(e->waived);
    e->doubted = e->waived = NULL;
    e->entry.doubted = e->entry.waived = NULL;
    e->entry.doubted_n = e->entry.waived_n = 0;
}

/* Stores in *ret a new array of the entry's firing alerts that are in `v` or in `marked`, and
 * returns its length. */
static size_t merge_marks(const struct nflog_entry *entry, const uint64_t *v, size_t n,
                          const uint64_t *marked, size_t marked_n, uint64_t **ret)
{
    uint64_t *all = xcalloc(entry->firing_n + 1, sizeof(*all));
    size_t all_n = 0;

    for (size_t i = 0; i < entry->firing_n; i++) {
        if (contains(v, n, entry->firing[i]) || contains(marked, marked_n, entry->firing[i]))
            all[all_n++] = entry->firing[i];
    }
    *ret = all;
    return all_n;
}

static void doubt(struct nflog *l, struct stored_entry *e, const uint64_t *alerts, size_t n)
{
    struct nflog_entry *entry = &e->entry;
    size_t before = entry->doubted_n;
    uint64_t *v;

    entry->doubted_n = merge_marks(entry, alerts, n, entry->doubted, before, &v);
    free(e->doubted);
    entry->doubted = e->doubted = v;
    if (entry->doubted_n > before)
        set_dirty(l, e, true);
}

void nflog_mark_uncertain(struct nflog *l, struct str key, const uint64_t *alerts, size_t n)
{
    struct stored_entry *e = find(l, key);

    if (e != NULL && e->entry.firing_n > 0 && n > 0)
        doubt(l, e, alerts, n);
}

/* Removes the alerts in `v` from the entry's left_out list. Returns true if any was removed. */
static bool drop_left_out(struct stored_entry *e, const uint64_t *v, size_t n)
{
    uint64_t *left_out = e->hashes + e->entry.firing_n + e->entry.resolved_n;
    size_t before = e->entry.left_out_n;

    e->entry.left_out_n = 0;
    for (size_t i = 0; i < before; i++) {
        if (!contains(v, n, left_out[i]))
            left_out[e->entry.left_out_n++] = left_out[i];
    }
    return e->entry.left_out_n < before;
}

static void waive(struct nflog *l, struct stored_entry *e, const uint64_t *alerts, size_t n)
{
    struct nflog_entry *entry = &e->entry;
    size_t before = entry->waived_n;
    uint64_t *v;

    entry->waived_n = merge_marks(entry, alerts, n, entry->waived, before, &v);
    free(e->waived);
    entry->waived = e->waived = v;
    if (drop_left_out(e, alerts, n) || entry->waived_n > before)
        set_dirty(l, e, true);
}

void nflog_waive(struct nflog *l, struct str key, const uint64_t *alerts, size_t n)
{
    struct stored_entry *e = find(l, key);

    if (e != NULL && n > 0)
        waive(l, e, alerts, n);
}

/* Moves these alerts from `waived` to `doubted`. They need a resolved notification again, and are
 * still notified again if they fire. */
static void unwaive(struct nflog *l, struct stored_entry *e, const uint64_t *alerts, size_t n)
{
    struct nflog_entry *entry = &e->entry;
    size_t kept = 0;

    for (size_t i = 0; i < entry->waived_n; i++) {
        if (contains(alerts, n, e->waived[i]))
            doubt(l, e, &e->waived[i], 1);
        else
            e->waived[kept++] = e->waived[i];
    }
    entry->waived_n = kept;
}

static struct stored_entry *find_or_add(struct nflog *l, struct str key)
{
    struct stored_entry *e = find(l, key);

    if (e != NULL)
        return e;
    e = xcalloc(1, sizeof(*e) + key.n + 1);
    e->key_n = key.n;
    memcpy(e->key, key.p, key.n);
    HASH_ADD_KEYPTR(hh, l->by_key, e->key, e->key_n, e);
    return e;
}

/* Adds alerts to the entry's left_out list, except those that it already lists as firing. */
static void add_left_out(struct nflog *l, struct stored_entry *e, const uint64_t *v, size_t n)
{
    struct nflog_entry *entry = &e->entry;
    size_t named = entry->firing_n + entry->resolved_n, before = entry->left_out_n;
    size_t room = (size_t)min_i64((int64_t)(before + n), LEFT_OUT_MAX);
    uint64_t *left_out;

    e->hashes = xrealloc(e->hashes, named + room + 1, sizeof(*v));
    left_out = e->hashes + named;
    entry->firing = e->hashes;
    entry->resolved = e->hashes + entry->firing_n;
    entry->left_out = left_out;
    for (size_t i = 0; i < n; i++) {
        if (contains(entry->firing, entry->firing_n, v[i]) || contains(left_out, before, v[i]))
            continue;
        if (entry->left_out_n < room)
            left_out[entry->left_out_n++] = v[i];
        else
            l->left_out_dropped++;
    }
    qsort(left_out, entry->left_out_n, sizeof(*v), compare);
    e->bytes += (entry->left_out_n - before) * sizeof(*v);
    l->bytes += (entry->left_out_n - before) * sizeof(*v);
}

void nflog_record_unconfirmed(struct nflog *l, struct str key, const uint64_t *firing, size_t n,
                              struct now now)
{
    struct stored_entry *e = find(l, key);

    if (n == 0)
        return;
    if (e == NULL) {
        /* The new entry has a wall-clock time of 0, so any entry from a peer replaces it. */
        e = find_or_add(l, key);
        e->entry.at_mono_ms = e->entry.expires_mono_ms = now.mono_ms;
        e->bytes = sizeof(*e) + key.n;
        l->bytes += e->bytes;
    }
    add_left_out(l, e, firing, n);
    unwaive(l, e, firing, n);
    set_dirty(l, e, true);
}

static void set_integration_state(struct stored_entry *e, struct labels kept, struct str unread)
{
    struct arena *old = e->kept;

    e->kept = kept.n + unread.n > 0 ? arena_new(256) : NULL;
    e->entry.kept = kept.n > 0 ? labels_copy(e->kept, kept) : (struct labels){0};
    e->entry.unread = unread.n > 0 ? arena_str(e->kept, unread) : STR_EMPTY;
    arena_free(old); /* freed last because the arguments may point into it */
}

/* Appends to `ret` the alerts in `v` (taken from the old entry) that the new entry omits, unless
 * they are muted on this node or waived. */
static void carry_over_omitted(struct nflog *l, struct nflog_entry *entry,
                               const struct nflog_entry *old, const struct nflog_sent *t,
                               const uint64_t *v, size_t n, uint64_t *ret)
{
    for (size_t i = 0; i < n; i++) {
        if (contains(entry->firing, entry->firing_n, v[i]) ||
            contains(entry->resolved, entry->resolved_n, v[i]) ||
            contains(t->muted, t->muted_n, v[i]) || contains(old->waived, old->waived_n, v[i]))
            continue;
        if (entry->left_out_n < LEFT_OUT_MAX)
            ret[entry->left_out_n++] = v[i];
        else
            l->left_out_dropped++;
    }
}

static size_t bytes_of(size_t key_n, const struct nflog_sent *t)
{
    size_t n =
        sizeof(struct stored_entry) + key_n + (t->firing_n + t->resolved_n) * sizeof(uint64_t);

    LABELS_EACH (&t->kept, it)
        n += sizeof(*it) + it->name.n + it->value.n;
    return n + t->unread.n;
}

static void set_sent(struct nflog *l, struct stored_entry *e, const struct nflog_sent *t)
{
    struct nflog_entry old = e->entry;
    size_t named = t->firing_n + t->resolved_n;
    size_t room = (size_t)min_i64((int64_t)(old.firing_n + old.left_out_n), LEFT_OUT_MAX);
    uint64_t *v = xcalloc(named + room + 1, sizeof(*v));

    if (t->firing_n > 0)
        memcpy(v, t->firing, t->firing_n * sizeof(*v));
    if (t->resolved_n > 0)
        memcpy(v + t->firing_n, t->resolved, t->resolved_n * sizeof(*v));
    qsort(v, t->firing_n, sizeof(*v), compare);
    qsort(v + t->firing_n, t->resolved_n, sizeof(*v), compare);
    e->entry.firing = v;
    e->entry.firing_n = t->firing_n;
    e->entry.resolved = v + t->firing_n;
    e->entry.resolved_n = t->resolved_n;
    e->entry.left_out = v + named;
    e->entry.left_out_n = 0;
    carry_over_omitted(l, &e->entry, &old, t, old.firing, old.firing_n, v + named);
    carry_over_omitted(l, &e->entry, &old, t, old.left_out, old.left_out_n, v + named);
    qsort(v + named, e->entry.left_out_n, sizeof(*v), compare);
    forget_marks(e);
    free(e->hashes);
    e->hashes = v;
    l->bytes -= e->bytes;
    e->bytes = bytes_of(e->key_n, t) + e->entry.left_out_n * sizeof(*v);
    l->bytes += e->bytes;
    set_integration_state(e, t->kept, t->unread);
}

/* ---- persistence ---- */

static void row_key(const struct stored_entry *e, char ret[2 * SHA256_BYTES + 1])
{
    sha256_hex(e->key, e->key_n, ret);
}

static void write_hashes(struct json_writer *w, const char *key, const uint64_t *v, size_t n)
{
    json_key_array(w, key);
    for (size_t i = 0; i < n; i++)
        json_add_hex(w, v[i]);
    json_close_array(w);
}

static void write_unread(struct json_writer *w, struct str unread)
{
    struct buf hex CLEARED = BUF_EMPTY;

    if (unread.n == 0)
        return;
    hex_add(&hex, unread);
    json_put_str(w, "unread", buf_str(&hex));
}

/* Writes the row unless it is too large, which can happen for a group with hundreds of thousands of
 * alerts. The database would otherwise reject the whole transaction on every retry. Without the
 * row, the notification is sent again after a restart. */
static void put_value(struct nflog *l, const char *key, struct str value, struct out *out)
{
    if (value.n <= ROW_VALUE_MAX) {
        out_put(out, l->row_kind, str_from(key), value);
        return;
    }
    l->too_large++;
    OUT_LOG(out, LOG_WARN, "notify",
            "notification log entry is too large to store; the notification may be sent again "
            "after a restart",
            KV("bytes", value.n));
}

static void write_row(struct nflog *l, const struct stored_entry *e, struct out *out)
{
    char key[2 * SHA256_BYTES + 1];
    struct buf b;
    struct json_writer w;

    row_key(e, key);
    json_begin(&w, &b);
    JSON_PUT(&w, kv_str("key", (struct str){.p = e->key, .n = e->key_n}),
             KV("at_ms", e->entry.at_wall_ms),
             KV("lifetime_ms", e->entry.expires_mono_ms - e->entry.at_mono_ms));
    write_hashes(&w, "firing", e->entry.firing, e->entry.firing_n);
    write_hashes(&w, "resolved", e->entry.resolved, e->entry.resolved_n);
    if (e->entry.left_out_n > 0)
        write_hashes(&w, "left_out", e->entry.left_out, e->entry.left_out_n);
    if (e->entry.waived_n > 0)
        write_hashes(&w, "waived", e->entry.waived, e->entry.waived_n);
    if (e->entry.doubted_n > 0)
        write_hashes(&w, "doubted", e->entry.doubted, e->entry.doubted_n);
    if (e->entry.kept.n > 0)
        labels_put_json(&w, "kept", e->entry.kept);
    write_unread(&w, e->entry.unread);
    put_value(l, key, json_end(&w), out);
    buf_clear(&b);
    pending_resolved_delete(l->owed, (struct str){.p = e->key, .n = e->key_n}, out);
}

static void put_row(struct nflog *l, struct stored_entry *e, struct out *out)
{
    set_dirty(l, e, l->postponed);
    if (!l->postponed)
        write_row(l, e, out);
}

void nflog_set(struct nflog *l, struct str key, const struct nflog_sent *sent, int64_t expiry_ms,
               struct now now, struct out *out)
{
    const struct stored_entry *old = find(l, key);
    int64_t at = old != NULL ? max_i64(now.wall_ms, old->entry.at_wall_ms + 1) : now.wall_ms;
    struct stored_entry *e = find_or_add(l, key);
    int64_t lifetime = l->retention_ms;

    if (expiry_ms > 0 && expiry_ms < lifetime)
        lifetime = expiry_ms;
    set_sent(l, e, sent);
    e->entry.at_wall_ms = at;
    e->entry.at_mono_ms = e->entry.known_mono_ms = now.mono_ms;
    e->entry.expires_mono_ms = now.mono_ms + lifetime;
    put_row(l, e, out);
    if (l->on_set != NULL)
        l->on_set(key, &e->entry, l->on_set_arg);
}

void nflog_persist_pending_resolved(struct nflog *l, struct str key, uint64_t alert_hash,
                                    bool in_flight, struct out *out)
{
    const struct stored_entry *e = find(l, key);

    if (in_flight || (e != NULL && e->dirty && nflog_names_firing(&e->entry, alert_hash)))
        pending_resolved_add(l->owed, key, alert_hash, out);
}

void nflog_not_sent(struct nflog *l, struct str key, struct out *out)
{
    const struct stored_entry *e = find(l, key);

    if (e == NULL || !e->dirty)
        pending_resolved_delete(l->owed, key, out);
}

void nflog_watch(struct nflog *l,
                 void (*on_set)(struct str key, const struct nflog_entry *entry, void *arg),
                 void *arg)
{
    l->on_set = on_set;
    l->on_set_arg = arg;
}

void nflog_each(const struct nflog *l,
                void (*on_entry)(struct str key, const struct nflog_entry *entry, void *arg),
                void *arg)
{
    for (const struct stored_entry *e = l->by_key; e != NULL; e = e->hh.next)
        on_entry((struct str){.p = e->key, .n = e->key_n}, &e->entry, arg);
}

static int read_hashes(const struct json_view *o, const char *key, struct arena *a,
                       const uint64_t **ret, size_t *ret_n, struct err *err)
{
    const struct json_view *list = NULL;
    int r = JSON_GET(o, err, INTO_ARRAY(key, &list));
    uint64_t *v;

    if (r < 0)
        return r;
    *ret_n = json_view_count(list);
    *ret = v = ARENA_ARRAY(a, uint64_t, *ret_n);
    for (size_t i = 0; i < *ret_n; i++) {
        const struct json_view *h = &list->v[i];

        if (!json_view_is(h, JSON_STRING) || !str_to_hex_u64(h->text, &v[i]))
            return err_set(err, -EINVAL, "\"%s\" contains an invalid hash", key);
    }
    return 0;
}

static int read_kept(const struct json_view *o, struct arena *a, struct labels *ret,
                     struct err *err)
{
    const struct json_view *kept = NULL;
    int r = JSON_GET(o, err, INTO_OBJECT("kept", &kept));
    struct label *v;
    size_t n = 0;

    if (r < 0 || kept == NULL)
        return r;
    v = ARENA_ARRAY(a, struct label, json_view_count(kept));
    JSON_VIEW_EACH (kept, it) {
        if (!json_view_is(it, JSON_STRING))
            return err_set(err, -EINVAL, "\"kept\" contains a value that is not a string");
        v[n++] = (struct label){.name = it->key, .value = it->text};
    }
    *ret = (struct labels){.v = v, .n = n};
    return 0;
}

/* Returns an entry's age by the wall clock, and never less than zero. If the clock was set back,
 * the entry looks younger, so the notification is repeated late rather than immediately. */
static int64_t age_ms(int64_t at_wall_ms, struct now now)
{
    return max_i64(now.wall_ms - at_wall_ms, 0);
}

static struct stored_entry *restore_entry(struct nflog *l, struct str key, int64_t at_wall_ms,
                                          int64_t at_mono_ms, int64_t lifetime_ms, struct now now)
{
    struct stored_entry *e = find_or_add(l, key);

    e->entry.at_wall_ms = at_wall_ms;
    e->entry.at_mono_ms = at_mono_ms;
    e->entry.known_mono_ms = now.mono_ms;
    e->entry.expires_mono_ms = at_mono_ms + clamp_i64(lifetime_ms, 0, l->retention_ms);
    return e;
}

enum nflog_merge nflog_merge(struct nflog *l, struct str key, const struct nflog_sent *sent,
                             struct now now, struct out *out)
{
    int64_t at = max_i64(sent->at_wall_ms, 0), age = sent->just_now ? 0 : age_ms(at, now);
    int64_t lifetime = sent->expires_wall_ms - at;
    size_t bytes = bytes_of(key.n, sent);
    struct stored_entry *e = find(l, key);

    if (lifetime <= age)
        return NFLOG_EXPIRED;
    if (e != NULL && e->entry.at_wall_ms >= at)
        return NFLOG_OLD;
    if (bytes > (e != NULL ? e->bytes : 0) && l->bytes + bytes > l->bytes_max)
        return NFLOG_FULL;
    e = restore_entry(l, key, at, now.mono_ms - age, lifetime, now);
    set_sent(l, e, sent);
    put_row(l, e, out);
    return NFLOG_MERGED;
}

static int restore_pending_resolved(struct nflog *l, const struct json_view *o, struct arena *a,
                                    struct now now, struct err *err)
{
    struct str key = STR_EMPTY;
    const uint64_t *owed;
    size_t n;
    int r;

    if ((r = JSON_GET(o, err, INTO("key", &key))) < 0 ||
        (r = read_hashes(o, "owed", a, &owed, &n, err)) < 0)
        return r;
    if (key.n == 0)
        return err_set(err, -EINVAL, "\"key\" is missing");
    for (size_t i = 0; i < n; i++)
        pending_resolved_restore(l->owed, key, owed[i]);
    nflog_record_unconfirmed(l, key, owed, n, now);
    return 0;
}

static int restore(struct nflog *l, const struct json_view *o, struct arena *a, struct now now,
                   struct err *err)
{
    struct nflog_sent sent = {0};
    struct str key = STR_EMPTY, unread = STR_EMPTY;
    int64_t at = -1, lifetime = 0;
    const uint64_t *left_out, *waived, *doubted;
    size_t left_out_n, waived_n, doubted_n;
    struct stored_entry *e;
    int r;

    if ((r = JSON_GET(o, err, INTO("key", &key), INTO("at_ms", &at), INTO("lifetime_ms", &lifetime),
                      INTO("unread", &unread))) < 0 ||
        (r = read_hashes(o, "firing", a, &sent.firing, &sent.firing_n, err)) < 0 ||
        (r = read_hashes(o, "resolved", a, &sent.resolved, &sent.resolved_n, err)) < 0 ||
        (r = read_hashes(o, "left_out", a, &left_out, &left_out_n, err)) < 0 ||
        (r = read_hashes(o, "waived", a, &waived, &waived_n, err)) < 0 ||
        (r = read_hashes(o, "doubted", a, &doubted, &doubted_n, err)) < 0 ||
        (r = read_kept(o, a, &sent.kept, err)) < 0)
        return r;
    if (hex_read(unread, a, &sent.unread, err) < 0)
        return err_wrap(err, "unread");
    if (key.n == 0 || at < 0)
        return err_set(err, -EINVAL, "\"key\" or \"at_ms\" is missing or invalid");
    e = restore_entry(l, key, at, now.mono_ms - (at > 0 ? age_ms(at, now) : 0), lifetime, now);
    set_sent(l, e, &sent);
    add_left_out(l, e, left_out, left_out_n);
    if (waived_n > 0)
        waive(l, e, waived, waived_n);
    if (doubted_n > 0)
        doubt(l, e, doubted, doubted_n);
    set_dirty(l, e, false); /* the entry was just read from its row, so it is not dirty */
    return 0;
}

int nflog_restore(struct nflog *l, struct str value, struct now now, struct err *err)
{
    struct arena *a = arena_new(1024);
    const struct json_view *o = NULL;
    int r = json_view_parse_unique(value, a, &o, err);

    if (r == 0)
        r = json_view_member(o, STR("owed")) != NULL ? restore_pending_resolved(l, o, a, now, err)
                                                     : restore(l, o, a, now, err);
    arena_free(a);
    return r;
}

/* Returns when the entry may be removed. An entry with firing alerts is kept for the full
 * retention, so that the receiver gets a resolved notification even if it comes late. */
static int64_t kept_until_ms(const struct nflog *l, const struct stored_entry *e)
{
    bool needs_resolved = e->entry.firing_n > e->entry.waived_n || e->entry.left_out_n > 0;

    return needs_resolved ? e->entry.at_mono_ms + l->retention_ms : e->entry.expires_mono_ms;
}

static void clear_integration_state(struct nflog *l, struct stored_entry *e)
{
    if (e->entry.kept.n == 0)
        return;
    set_integration_state(e, (struct labels){0}, e->entry.unread);
    set_dirty(l, e, true);
}

void nflog_sweep(struct nflog *l, struct now now, struct out *out)
{
    struct stored_entry *e, *next;
    char key[2 * SHA256_BYTES + 1];

    HASH_ITER (hh, l->by_key, e, next) {
        if (e->entry.expires_mono_ms > now.mono_ms)
            continue;
        if (kept_until_ms(l, e) > now.mono_ms) {
            clear_integration_state(l, e);
            continue;
        }
        row_key(e, key);
        out_delete(out, l->row_kind, str_from(key));
        pending_resolved_delete(l->owed, (struct str){.p = e->key, .n = e->key_n}, out);
        drop(l, e);
    }
    if (l->left_out_dropped > l->left_out_warned)
        OUT_LOG(out, LOG_WARN, "notify",
                "too many alerts to track in the notification log; some resolved notifications may "
                "not be sent",
                KV("alerts", l->left_out_dropped - l->left_out_warned));
    l->left_out_warned = l->left_out_dropped;
}

void nflog_postpone(struct nflog *l, bool on)
{
    l->postponed = on;
}

bool nflog_write(struct nflog *l, size_t rows_max, size_t bytes_max, struct out *out)
{
    uint64_t end = out_row_bytes(out) + bytes_max;
    struct stored_entry *e;

    if (l->pending_rows_lost)
        pending_resolved_rewrite(l->owed, out);
    l->pending_rows_lost = false;
    for (; (e = TAILQ_FIRST(&l->dirty)) != NULL && rows_max > 0 && out_row_bytes(out) < end;
         rows_max--) {
        set_dirty(l, e, false);
        write_row(l, e, out);
    }
    return e == NULL;
}

size_t nflog_unwritten(const struct nflog *l)
{
    return l->dirty_n;
}

void nflog_touch_all(struct nflog *l)
{
    for (struct stored_entry *e = l->by_key; e != NULL; e = e->hh.next)
        set_dirty(l, e, true);
    l->pending_rows_lost = true;
}

size_t nflog_count(const struct nflog *l)
{
    return HASH_COUNT(l->by_key);
}

uint64_t nflog_too_large(const struct nflog *l)
{
    return l->too_large;
}

uint64_t nflog_left_out_dropped(const struct nflog *l)
{
    return l->left_out_dropped;
}

uint64_t nflog_digest(const struct nflog *l)
{
    uint64_t sum = 0;

    for (const struct stored_entry *e = l->by_key; e != NULL; e = e->hh.next) {
        uint64_t h =
            hash_mix(fnv1a_64(FNV1A_64_BASIS, e->key, e->key_n), (uint64_t)e->entry.at_wall_ms);

        h = hash_mix(h, e->entry.firing_n);
        for (size_t i = 0; i < e->entry.firing_n + e->entry.resolved_n + e->entry.left_out_n; i++)
            h = hash_mix(h, e->hashes[i]);
        sum += h;
    }
    return sum;
}

/* ---- deciding whether to notify ---- */

/* Returns true if `a` is a subset of `b`. Both must be sorted and may contain duplicates. */
static bool is_subset(const uint64_t *a, size_t an, const uint64_t *b, size_t bn)
{
    size_t j = 0;

    for (size_t i = 0; i < an; i++) {
        while (j < bn && b[j] < a[i])
            j++;
        if (j == bn || b[j] != a[i])
            return false;
    }
    return true;
}

static bool any_left_out(const struct nflog_entry *entry, const uint64_t *v, size_t n)
{
    for (size_t i = 0; i < n && entry->left_out_n > 0; i++) {
        if (contains(entry->left_out, entry->left_out_n, v[i]))
            return true;
    }
    return false;
}

enum notify_reason nflog_decide(const struct nflog_entry *entry, const uint64_t *firing,
                                size_t firing_n, const uint64_t *resolved, size_t resolved_n,
                                bool send_resolved, int64_t repeat_interval_ms, struct now now)
{
    if (entry == NULL)
        return firing_n > 0 ? NOTIFY_FIRST : NOTIFY_NONE;
    if (!is_subset(firing, firing_n, entry->firing, entry->firing_n))
        return entry->firing_n == 0 ? NOTIFY_FIRST : NOTIFY_NEW_ALERTS;
    for (size_t i = 0; i < firing_n && entry->doubted_n + entry->waived_n > 0; i++) {
        if (!nflog_knows_firing(entry, firing[i]))
            return NOTIFY_NEW_ALERTS;
    }
    if (firing_n == 0)
        return entry->firing_n > 0 || any_left_out(entry, resolved, resolved_n)
                   ? NOTIFY_ALL_RESOLVED
                   : NOTIFY_NONE;
    if (send_resolved && (!is_subset(resolved, resolved_n, entry->resolved, entry->resolved_n) ||
                          any_left_out(entry, resolved, resolved_n)))
        return NOTIFY_SOME_RESOLVED;
    return now.mono_ms - entry->at_mono_ms > repeat_interval_ms ? NOTIFY_REPEAT : NOTIFY_NONE;
}

const char *notify_reason_text(enum notify_reason r)
{
    static const char *const texts[] = {
        [NOTIFY_NONE] = "none",
        [NOTIFY_FIRST] = "first notification",
        [NOTIFY_NEW_ALERTS] = "new alerts added",
        [NOTIFY_ALL_RESOLVED] = "all alerts resolved",
        [NOTIFY_SOME_RESOLVED] = "some alerts resolved",
        [NOTIFY_REPEAT] = "repeat interval elapsed",
    };

    assert(r < ARRAY_SIZE(texts));
    return texts[r];
}
