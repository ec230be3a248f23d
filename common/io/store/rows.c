/* Writes and scans the rows table. The table has no index. Rows of one kind are stored together in
 * insertion order, and the in-memory map store_db.rowids finds the rowid for a key. */
#include "common/base/arena.h"
#include "common/base/hash.h"
#include "common/base/little_endian.h"
#include "common/base/vec.h"
#include "common/io/store/db_internal.h"

#include <errno.h>

#define NUMBER_MASK ((INT64_C(1) << STORE_NUMBER_BITS) - 1)
#define SELECT_ROWS "SELECT kind, key, seq, value, crc, rowid FROM rows "

/* Computes a row's checksum. Numbers are little-endian. The key length is included so that the
 * boundary between key and value is unambiguous. */
uint32_t store_row_crc(uint32_t kind, struct str key, uint64_t seq, struct str value)
{
    uint8_t head[16];
    uint32_t crc;

    put_le(head, kind, 4);
    put_le(head + 4, seq, 8);
    put_le(head + 12, key.n, 4);
    crc = crc32c(0, head, sizeof(head));
    crc = crc32c(crc, key.p, key.n);
    return crc32c(crc, value.p, value.n);
}

uint64_t store_row_hash(uint64_t seed, uint32_t kind, struct str key)
{
    return xxh64(key.p, key.n, seed + kind);
}

static int64_t shelf_of(uint32_t kind)
{
    return min_i64(kind, STORE_SHELF_LAST);
}

void store_db_clear_rowid_map(struct store_db *d)
{
    id_map_clear(&d->rowids);
    d->rowids_loaded = false;
    d->last_number = 0;
}

static int misplaced_row_error(const struct store_db *d, struct err *err)
{
    return err_set(err, -EBADMSG, "%s is corrupt: a record is missing or misplaced", d->file);
}

/* ---- Writing ---- */

static int bind_blob(sqlite3_stmt *stmt, int at, struct str s)
{
    return s.n == 0 ? sqlite3_bind_zeroblob(stmt, at, 0)
                    : sqlite3_bind_blob64(stmt, at, s.p, s.n, SQLITE_STATIC);
}

static int write_at(struct store_db *d, sqlite3_stmt *stmt, int64_t rowid, const struct row_op *op,
                    uint64_t seq, struct err *err)
{
    sqlite3_bind_int64(stmt, 1, op->kind);
    bind_blob(stmt, 2, op->key);
    if (!op->remove) {
        sqlite3_bind_int64(stmt, 3, (sqlite3_int64)seq);
        bind_blob(stmt, 4, op->value);
        sqlite3_bind_int64(stmt, 5, store_row_crc(op->kind, op->key, seq, op->value));
    }
    sqlite3_bind_int64(stmt, 6, rowid);
    return store_db_step(d, stmt, op->remove ? "cannot delete a record" : "cannot write a record",
                         err);
}

/* Checks that a rowid from d->rowids exists after a write did not match it. A row with a different
 * key is only a hash collision, but a missing row means corruption. */
static int check_row_exists(struct store_db *d, int64_t rowid, struct err *err)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(d->handle, "SELECT 1 FROM rows WHERE rowid = ?1", -1, &stmt, NULL);

    if (rc == SQLITE_OK)
        rc = sqlite3_bind_int64(stmt, 1, rowid);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(stmt);
    if (rc != SQLITE_ROW)
        rc = rc == SQLITE_DONE ? misplaced_row_error(d, err)
                               : store_db_fail(d, rc, "cannot look up a record", err);
    sqlite3_finalize(stmt);
    return rc < 0 ? rc : 0;
}

int store_db_apply(struct store_db *d, const struct row_op *op, uint64_t seq, struct err *err)
{
    uint64_t hash = store_row_hash(d->hash_seed, op->kind, op->key);
    struct id_slot *p = NULL;
    int64_t rowid;
    int rc;

    while ((p = id_map_next(&d->rowids, hash, p)) != NULL) {
        rc = write_at(d, op->remove ? d->remove : d->update, (int64_t)p->value, op, seq, err);
        if (rc == 0 && sqlite3_changes(d->handle) > 0) {
            if (op->remove)
                id_map_remove(&d->rowids, p);
            return 0;
        }
        if (rc < 0 || (rc = check_row_exists(d, (int64_t)p->value, err)) < 0)
            return rc;
    }
    if (op->remove)
        return 0;
    rowid = ++d->last_number + (d->keyed ? 0 : shelf_of(op->kind) << STORE_NUMBER_BITS);
    rc = write_at(d, d->insert, rowid, op, seq, err);
    if (rc == 0)
        id_map_add(&d->rowids, hash, rowid);
    return rc;
}

/* ---- Reading ---- */

/* Returns a blob column, and clears *good if it has another type. Uses sqlite3_value because each
 * sqlite3_column_* call would check the statement's state again. */
static struct str blob_of(sqlite3_value *v, bool *good)
{
    const void *p;

    *good = *good && sqlite3_value_type(v) == SQLITE_BLOB;
    p = sqlite3_value_blob(v);
    return (struct str){.p = p != NULL ? p : "", .n = (size_t)sqlite3_value_bytes(v)};
}

static struct store_db_row read_row(sqlite3_stmt *stmt)
{
    sqlite3_int64 kind = sqlite3_column_int64(stmt, 0);
    struct store_db_row row = {.kind = (uint32_t)kind,
                               .seq = (uint64_t)sqlite3_column_int64(stmt, 2),
                               .rowid = sqlite3_column_int64(stmt, 5),
                               .good = kind >= 0 && kind <= UINT32_MAX};

    row.key = blob_of(sqlite3_column_value(stmt, 1), &row.good);
    row.value = blob_of(sqlite3_column_value(stmt, 3), &row.good);
    row.good = row.good && sqlite3_column_int64(stmt, 4) ==
                               store_row_crc(row.kind, row.key, row.seq, row.value);
    return row;
}

/* Runs a query and calls on_row for each row. `place` is bound to the statement's parameter, if it
 * has one. */
static int select_rows(struct store_db *d, const char *sql, int64_t place, store_on_row on_row,
                       void *arg, struct err *err)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(d->handle, sql, -1, &stmt, NULL), code = 0;

    if (rc == SQLITE_OK && sqlite3_bind_parameter_count(stmt) > 0)
        rc = sqlite3_bind_int64(stmt, 1, place);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(stmt);
    while (rc == SQLITE_ROW) {
        struct store_db_row row = read_row(stmt);

        rc = on_row(&row, arg) ? sqlite3_step(stmt) : SQLITE_DONE;
    }
    if (rc != SQLITE_DONE)
        code = store_db_fail(d, rc, "cannot read records", err);
    sqlite3_finalize(stmt);
    return code;
}

int store_db_scan_by_rowid(struct store_db *d, int64_t after, bool backwards, store_on_row on_row,
                           void *arg, struct err *err)
{
    return select_rows(d,
                       backwards ? SELECT_ROWS "NOT INDEXED WHERE rowid > ?1 ORDER BY rowid DESC"
                                 : SELECT_ROWS "NOT INDEXED WHERE rowid > ?1 ORDER BY rowid",
                       after, on_row, arg, err);
}

struct scan {
    struct store_db *d;
    uint64_t any_order;
    /* NULL if the scan only builds d->rowids. */
    void (*on_row)(const struct store_db_row *row, void *arg);
    void *arg;
    int64_t last_place;
    /* Rows of the current shelf (rowid range of one kind) that must be delivered in key order. They
     * are sorted and read again at the end of the shelf. */
    struct {
        struct store_db_row *v;
        size_t n, cap;
        struct arena *keys;
    } deferred;
    int rc;
    struct err *err;
};

static int by_kind_and_key(const void *a, const void *b)
{
    const struct store_db_row *x = a, *y = b;

    return x->kind != y->kind ? (x->kind > y->kind) - (x->kind < y->kind) : str_cmp(x->key, y->key);
}

void store_rows_sort(struct store_db_row *v, size_t n)
{
    if (n > 1)
        qsort(v, n, sizeof(*v), by_kind_and_key);
}

/* Delivers the deferred rows in key order. On failure, returns false and sets s->rc. */
static bool deliver_deferred(struct scan *s)
{
    sqlite3_stmt *stmt = NULL;
    int rc;

    if (s->deferred.n == 0)
        return true;
    store_rows_sort(s->deferred.v, s->deferred.n);
    rc = sqlite3_prepare_v2(s->d->handle, SELECT_ROWS "WHERE rowid = ?1", -1, &stmt, NULL);
    for (size_t i = 0; i < s->deferred.n && rc == SQLITE_OK; i++) {
        sqlite3_bind_int64(stmt, 1, s->deferred.v[i].rowid);
        rc = sqlite3_step(stmt);
        if (rc == SQLITE_ROW) {
            struct store_db_row row = read_row(stmt);

            s->on_row(&row, s->arg);
            rc = sqlite3_reset(stmt);
        }
    }
    if (rc != SQLITE_OK)
        s->rc = rc == SQLITE_DONE ? misplaced_row_error(s->d, s->err)
                                  : store_db_fail(s->d, rc, "cannot read records", s->err);
    sqlite3_finalize(stmt);
    s->deferred.n = 0;
    arena_reset(s->deferred.keys);
    return s->rc == 0;
}

/* Returns true if the rowid is in order and matches the row's kind. The checksum does not cover the
 * rowid, and a wrong rowid would make the next update miss the row. */
static bool has_valid_rowid(const struct scan *s, const struct store_db_row *row)
{
    return s->d->keyed || (row->rowid > s->last_place &&
                           (!row->good || row->rowid >> STORE_NUMBER_BITS == shelf_of(row->kind)));
}

static bool scan_row(const struct store_db_row *row, void *arg)
{
    struct scan *s = arg;
    struct store_db *d = s->d;

    if (!has_valid_rowid(s, row) || row->rowid <= 0) {
        s->rc = misplaced_row_error(d, s->err);
        return false;
    }
    if (row->rowid >> STORE_NUMBER_BITS != s->last_place >> STORE_NUMBER_BITS &&
        !deliver_deferred(s))
        return false;
    s->last_place = row->rowid;
    d->last_number = max_i64(d->last_number, row->rowid & NUMBER_MASK);
    /* Index corrupt rows too. If one cannot be moved to bad_rows, the next write of its key
     * overwrites it. */
    id_map_add(&d->rowids, store_row_hash(d->hash_seed, row->kind, row->key), row->rowid);
    if (s->on_row == NULL)
        return true;
    if (d->keyed || !row->good || row_kinds_have(s->any_order, row->kind))
        s->on_row(row, s->arg);
    else
        *VEC_PUSH(&s->deferred) = (struct store_db_row){
            .kind = row->kind, .key = arena_str(s->deferred.keys, row->key), .rowid = row->rowid};
    return true;
}

int store_db_scan(struct store_db *d, uint64_t any_order,
                  void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                  struct err *err)
{
    struct scan s = {.d = d, .any_order = any_order, .on_row = on_row, .arg = arg, .err = err};
    int rc;

    s.deferred.keys = arena_new(0);
    store_db_clear_rowid_map(d);
    rc = select_rows(d, d->keyed ? SELECT_ROWS "ORDER BY kind, key" : SELECT_ROWS "ORDER BY rowid",
                     0, scan_row, &s, err);
    if (rc == 0 && s.rc == 0)
        (void)deliver_deferred(&s);
    VEC_CLEAR(&s.deferred);
    arena_free(s.deferred.keys);
    d->rowids_loaded = rc == 0 && s.rc == 0;
    return rc < 0 ? rc : s.rc;
}
