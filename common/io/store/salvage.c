/* Recovery from corruption. Moves corrupt rows to a separate table, renames a damaged database, and
 * copies its readable rows into a new one. */
#include "common/io/store/db_internal.h"
#include "common/io/store/store.h"

#include <errno.h>
#include <sys/stat.h>

#include "common/io/sys/files.h"

#define ASIDE_MAX 10000

int store_db_move_bad(struct store_db *d, int64_t place, struct err *err)
{
    static const char *const sql[] = {
        "INSERT INTO bad_rows SELECT kind, key, seq, value, crc FROM rows WHERE rowid = ?1",
        "DELETE FROM rows WHERE rowid = ?1",
    };

    store_db_clear_rowid_map(d);
    for (size_t i = 0; i < ARRAY_SIZE(sql); i++) {
        sqlite3_stmt *stmt = NULL;
        int rc = sqlite3_prepare_v2(d->handle, sql[i], -1, &stmt, NULL);

        if (rc == SQLITE_OK)
            rc = sqlite3_bind_int64(stmt, 1, place);
        if (rc == SQLITE_OK)
            rc = sqlite3_step(stmt);
        sqlite3_finalize(stmt);
        if (rc != SQLITE_DONE)
            return err_set(err, -EIO, "%s: cannot move a corrupt record aside: %s", d->file,
                           sqlite3_errmsg(d->handle));
    }
    return 0;
}

int store_db_set_aside(const char *file, char *ret_name, size_t size, struct err *err)
{
    static const char *const suffixes[] = {"-wal", "-shm", "-journal", ""};
    struct stat st;

    for (unsigned n = 1;; n++) {
        if (n > ASIDE_MAX)
            return err_set(err, -EEXIST,
                           "cannot move %s aside because the directory has too many corrupt "
                           "databases; delete the old *.damaged-* files",
                           file);
        if ((size_t)snprintf(ret_name, size, "%s.damaged-%u", file, n) >= size)
            return err_set(err, -ENAMETOOLONG,
                           "cannot move %s aside because the new file name would be too long",
                           file);
        if (lstat(ret_name, &st) < 0 && errno == ENOENT)
            break;
    }
    /* Rename the WAL first, because a leftover WAL would be applied to the new database. */
    for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++) {
        struct buf from CLEARED = BUF_EMPTY, to CLEARED = BUF_EMPTY;

        buf_add_fmt(&from, "%s%s", file, suffixes[i]);
        buf_add_fmt(&to, "%s%s", ret_name, suffixes[i]);
        if (rename(from.p, to.p) < 0 && errno != ENOENT)
            return err_set(err, -errno, "cannot rename %s to %s: %s", from.p, to.p,
                           strerror(errno));
    }
    return dir_sync_parent(file, err);
}

/* ---- Reading a damaged database ---- */

struct passes {
    bool (*on_row)(const struct store_db_row *row, void *arg);
    void *arg;
    int64_t last; /* Rowid of the last row read by the forward pass, or 0. */
};

static bool pass_row(const struct store_db_row *row, const struct passes *p)
{
    return !row->good || row->key.n > ROW_KEY_MAX || row->value.n > ROW_VALUE_MAX ||
           p->on_row(row, p->arg);
}

static bool on_forward_row(const struct store_db_row *row, void *arg)
{
    struct passes *p = arg;

    p->last = row->rowid;
    return pass_row(row, p);
}

static bool on_backward_row(const struct store_db_row *row, void *arg)
{
    return pass_row(row, arg);
}

static bool open_damaged(struct store_db *d, const char *vfs)
{
    int rc = sqlite3_open_v2(d->file, &d->handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, vfs);

    if (rc == SQLITE_OK) {
        sqlite3_extended_result_codes(d->handle, 1);
        sqlite3_db_config(d->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
        sqlite3_db_config(d->handle, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
        rc = sqlite3_exec(d->handle,
                          "PRAGMA locking_mode=EXCLUSIVE; PRAGMA mmap_size=0;"
                          "PRAGMA cell_size_check=ON;",
                          NULL, NULL, NULL);
    }
    if (rc != SQLITE_OK)
        store_db_close(d);
    return rc == SQLITE_OK;
}

/* Scans forward until it hits damage, then backward from the end until it hits damage or reaches
 * the last row of the forward pass. Rows in between are lost, so a single bad page loses only the
 * rows on it. */
void store_db_rescue(const char *damaged, const char *vfs,
                     bool (*on_row)(const struct store_db_row *row, void *arg), void *arg)
{
    struct store_db from = {.file = damaged, .vfs = vfs};
    struct passes p = {.on_row = on_row, .arg = arg};
    struct err ignored;

    if (!open_damaged(&from, vfs))
        return; /* Nothing can be read. */
    if (store_db_scan_by_rowid(&from, 0, false, on_forward_row, &p, &ignored) < 0)
        (void)!store_db_scan_by_rowid(&from, p.last, true, on_backward_row, &p, &ignored);
    store_db_close(&from);
}

int64_t store_db_format(const char *damaged, const char *vfs)
{
    struct store_db d = {.file = damaged, .vfs = vfs};
    int64_t version = 0;
    struct err ignored;

    if (open_damaged(&d, vfs))
        (void)store_db_query_number(&d, "PRAGMA user_version", &version, &ignored);
    store_db_close(&d);
    return version >= 1 && version < STORE_SCHEMA ? version : STORE_SCHEMA;
}

struct salvage {
    struct store_db *to;
    uint64_t rows, seq;
    int rc; /* Result of writing to the new database. */
    struct err *err;
};

static bool copy_row(const struct store_db_row *row, void *arg)
{
    struct salvage *sv = arg;
    struct row_op op = {.kind = row->kind, .key = row->key, .value = row->value};

    sv->rc = store_db_apply(sv->to, &op, row->seq, sv->err);
    if (sv->rc < 0)
        return false;
    sv->rows++;
    if (row->seq > sv->seq)
        sv->seq = row->seq;
    return true;
}

int store_db_salvage(struct store_db *d, const char *damaged, uint64_t *ret_rows, struct err *err)
{
    struct salvage sv = {.to = d, .err = err, .seq = d->seq};

    sv.rc = store_db_begin(d, err);
    if (sv.rc == 0) /* The rows keep their format, so that the migration still converts them. */
        sv.rc = store_db_set_version(d, store_db_format(damaged, d->vfs), err);
    if (sv.rc == 0)
        store_db_rescue(damaged, d->vfs, copy_row, &sv);
    if (sv.rc == 0)
        sv.rc = store_db_commit(d, sv.seq, err);
    if (sv.rc == 0)
        *ret_rows = sv.rows;
    return sv.rc;
}

/* ---- Finding a damaged database that has not been salvaged yet ---- */

bool store_db_find_aside(const char *file, const char *vfs, const uint8_t id[STORE_ID_BYTES],
                         char *ret_name, size_t size)
{
    struct store_db d = {.file = ret_name, .vfs = vfs};
    struct stat st;
    unsigned n = 0;
    bool found;

    while (n < ASIDE_MAX && (size_t)snprintf(ret_name, size, "%s.damaged-%u", file, n + 1) < size &&
           stat(ret_name, &st) == 0)
        n++;
    if (n == 0 || (size_t)snprintf(ret_name, size, "%s.damaged-%u", file, n) >= size ||
        !open_damaged(&d, vfs))
        return false;
    found = store_db_read_id(&d) == 0 && memcmp(d.id, id, STORE_ID_BYTES) == 0;
    store_db_close(&d);
    return found;
}
