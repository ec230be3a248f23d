#include "common/core/notify/pending_resolved.h"

#include "common/base/json/json.h"
#include "common/base/map.h"
#include "common/base/vec.h"

#include <string.h>

struct pending_entry {
    UT_hash_handle hh;
    struct {
        uint64_t *v;
        size_t n, cap;
    } alerts;
    size_t key_n;
    char key[];
};

struct pending_resolved {
    struct pending_entry *by_key;
    uint32_t row_kind;
};

struct pending_resolved *pending_resolved_new(uint32_t row_kind)
{
    struct pending_resolved *o = xcalloc(1, sizeof(*o));

    o->row_kind = row_kind;
    return o;
}

static void drop(struct pending_resolved *o, struct pending_entry *e)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash unlinks e before it is freed */
    HASH_DELETE(hh, o->by_key, e);
    VEC_CLEAR(&e->alerts);
    free(e);
}

void pending_resolved_free(struct pending_resolved *o)
{
    struct pending_entry *e, *next;

    if (o == NULL)
        return;
    HASH_ITER (hh, o->by_key, e, next)
        drop(o, e);
    free(o);
}

/* Appends the row key, which consists of the log entry's row key and the alert's hash. */
static void add_row_key(struct buf *b, const struct pending_entry *e, uint64_t alert_hash)
{
    char entry[2 * SHA256_BYTES + 1];

    sha256_hex(e->key, e->key_n, entry);
    buf_add_fmt(b, "%s/%016llx", entry, (unsigned long long)alert_hash);
}

static void put_rows(const struct pending_resolved *o, const struct pending_entry *e, size_t from,
                     struct out *out)
{
    for (size_t i = from; i < e->alerts.n; i++) {
        struct buf key CLEARED = BUF_EMPTY, value;
        struct json_writer w;

        add_row_key(&key, e, e->alerts.v[i]);
        json_begin(&w, &value);
        json_put_str(&w, "key", (struct str){.p = e->key, .n = e->key_n});
        json_key_array(&w, "owed");
        json_add_hex(&w, e->alerts.v[i]);
        json_close_array(&w);
        out_put(out, o->row_kind, buf_str(&key), json_end(&w));
        buf_clear(&value);
    }
}

void pending_resolved_restore(struct pending_resolved *o, struct str key, uint64_t alert_hash)
{
    struct pending_entry *e;

    HASH_FIND(hh, o->by_key, key.p, key.n, e);
    if (e == NULL) {
        e = xcalloc(1, sizeof(*e) + key.n + 1);
        e->key_n = key.n;
        memcpy(e->key, key.p, key.n);
        HASH_ADD_KEYPTR(hh, o->by_key, e->key, e->key_n, e);
    }
    *VEC_PUSH(&e->alerts) = alert_hash;
}

void pending_resolved_add(struct pending_resolved *o, struct str key, uint64_t alert_hash,
                          struct out *out)
{
    struct pending_entry *e;

    pending_resolved_restore(o, key, alert_hash);
    HASH_FIND(hh, o->by_key, key.p, key.n, e);
    ANALYZER_ASSUME(e != NULL); /* pending_resolved_restore has added it. */
    put_rows(o, e, e->alerts.n - 1, out);
}

void pending_resolved_delete(struct pending_resolved *o, struct str key, struct out *out)
{
    struct pending_entry *e;

    HASH_FIND(hh, o->by_key, key.p, key.n, e);
    if (e == NULL)
        return;
    for (size_t i = 0; i < e->alerts.n; i++) {
        struct buf row CLEARED = BUF_EMPTY;

        add_row_key(&row, e, e->alerts.v[i]);
        out_delete(out, o->row_kind, buf_str(&row));
    }
    drop(o, e);
}

void pending_resolved_rewrite(struct pending_resolved *o, struct out *out)
{
    for (struct pending_entry *e = o->by_key; e != NULL; e = e->hh.next)
        put_rows(o, e, 0, out);
}
