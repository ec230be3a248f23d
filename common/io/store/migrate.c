/* Converts a database in an earlier format (see docs/formats/store.md). The rows are converted in
 * memory while they are loaded, and written before the first commit. A full disk then fails that
 * write like any other commit, and does not prevent startup. */
#include "common/base/vec.h"
#include "common/io/store/db_internal.h"
#include "common/io/store/store_internal.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define SPARE_BYTES MIB(64)

void store_convert_row(struct store *s, struct row_op *row)
{
    const char *stored = row->value.p;

    if (s->migration.arena == NULL)
        s->migration.arena = arena_new(0);
    s->convert(&s->migration, row);
    if (!row->remove && row->value.p == stored)
        return;
    row->key = arena_str(s->migration.arena, row->key);
    *VEC_PUSH(&s->converted) = *row;
}

void store_forget_converted(struct store *s)
{
    VEC_CLEAR(&s->converted);
    arena_free(s->migration.arena);
    s->migration.arena = NULL;
}

static bool has_space_for_copies(const struct store_db *d, uint64_t copies)
{
    struct statvfs vfs;
    struct stat st;

    return stat(d->file, &st) == 0 && statvfs(d->file, &vfs) == 0 &&
           (uint64_t)vfs.f_bavail * vfs.f_frsize >= copies * (uint64_t)st.st_size + SPARE_BYTES;
}

/* ---- the copy for a rollback ---- */

static int copy_pages(const struct store_db *d, const char *path, struct err *err)
{
    /* SQLite would make the file world-readable if the umask allows. */
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), rc;
    sqlite3 *to = NULL;

    if (fd < 0)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    close(fd);
    rc = sqlite3_open_v2(path, &to, SQLITE_OPEN_READWRITE, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_exec(to, "PRAGMA journal_mode=OFF", NULL, NULL, NULL);
    if (rc == SQLITE_OK) {
        sqlite3_backup *b = sqlite3_backup_init(to, "main", d->handle, "main");

        rc = b != NULL ? sqlite3_backup_step(b, -1) : sqlite3_errcode(to);
        (void)sqlite3_backup_finish(b);
    }
    (void)sqlite3_close(to);
    return rc == SQLITE_DONE ? 0 : err_set(err, -EIO, "%s: %s", path, sqlite3_errstr(rc));
}

static int keep_copy(const struct store_db *d, const char *path, struct err *err)
{
    char partial[STORE_PATH_MAX + 8];
    int rc;

    (void)snprintf(partial, sizeof(partial), "%s.new", path);
    (void)unlink(partial);
    if (!has_space_for_copies(d, 1))
        return err_set(err, -ENOSPC, "there is not enough free disk space for %s", path);
    rc = copy_pages(d, partial, err);
    if (rc == 0 && rename(partial, path) < 0)
        rc = err_set(err, -errno, "%s: %s", path, strerror(errno));
    if (rc < 0)
        (void)unlink(partial);
    return rc < 0 ? rc : dir_sync_parent(path, err);
}

/* ---- writing the new format ---- */

/* The sequence number does not advance, because the rows keep their meaning. */
static int write_converted(struct store *s, struct err *err)
{
    struct store_db *d = &s->db;
    int rc = store_db_begin(d, err);

    for (size_t i = 0; i < s->converted.n && rc == 0; i++)
        rc = store_db_apply(d, &s->converted.v[i], d->seq, err);
    if (rc == 0)
        rc = store_db_set_version(d, STORE_SCHEMA, err);
    return rc < 0 ? rc : store_db_commit(d, d->seq, err);
}

static int convert_rows_table(struct store_db *d, struct err *err)
{
    char sql[512];
    int rc;

    (void)snprintf(sql, sizeof(sql),
                   "BEGIN IMMEDIATE; ALTER TABLE rows RENAME TO keyed_rows;"
                   "CREATE TABLE rows" STORE_ROWS_COLUMNS ";"
                   "INSERT INTO rows(rowid, kind, key, seq, value, crc) SELECT"
                   " (max(min(kind, %d), 0) << %d) + rowid, kind, key, seq, value, crc"
                   " FROM keyed_rows NOT INDEXED;"
                   "DROP TABLE keyed_rows; COMMIT",
                   STORE_SHELF_LAST, STORE_NUMBER_BITS);
    rc = store_db_run(d, sql, err);
    if (rc < 0)
        return rc;
    d->keyed = false;
    store_db_clear_rowid_map(d);
    return 0;
}

int store_write_migration(struct store *s, struct err *err)
{
    struct store_db *d = &s->db;
    struct store_migration *result = &s->migration_result;
    int rc = 0;

    if (d->version < STORE_SCHEMA) {
        *result = (struct store_migration){.format = d->version};
        (void)snprintf(result->copy, sizeof(result->copy), "%s.format-%ld", d->file, d->version);
        /* A node that cannot write rejects acknowledgements, which is worse than having no copy. */
        (void)keep_copy(d, result->copy, &result->copy_error);
    }
    if (d->version < STORE_SCHEMA || s->converted.n > 0)
        rc = write_converted(s, err);
    if (rc < 0)
        return rc;
    store_forget_converted(s);
    if (!d->keyed || s->has_tried_table_conversion)
        return 0;
    /* The old table works too, so a failing conversion must not block every commit. */
    s->has_tried_table_conversion = true;
    /* The rows temporarily exist in the old table, in the WAL and in the new table. */
    return has_space_for_copies(d, 2) ? convert_rows_table(d, err) : 0;
}

int store_migrate(struct store *s, struct store_migration *ret, struct err *err)
{
    int rc = s->db.handle != NULL ? store_write_migration(s, err) : 0;

    if (rc < 0)
        store_start_failing(s, rc, err);
    *ret = s->migration_result;
    return rc;
}
