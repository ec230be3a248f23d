/* Converts between schema versions (see docs/formats/store.md). An upgrade runs before the first
 * commit instead of during open. A full disk then fails it like any other commit and does not
 * prevent startup. */
#include "common/io/store/db_internal.h"
#include "common/io/store/store.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#define SPARE_BYTES MIB(64)

/* Returns true if there is enough disk space for the conversion. The rows temporarily exist three
 * times, in the old table, in the WAL and in the new table. */
static bool has_disk_space(const struct store_db *d)
{
    struct statvfs vfs;
    struct stat st;

    return stat(d->file, &st) == 0 && statvfs(d->file, &vfs) == 0 &&
           (uint64_t)vfs.f_bavail * vfs.f_frsize >= 2 * (uint64_t)st.st_size + SPARE_BYTES;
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
                   "DROP TABLE keyed_rows; PRAGMA user_version=%d; COMMIT",
                   STORE_SHELF_LAST, STORE_NUMBER_BITS, STORE_SCHEMA);
    rc = store_db_run(d, sql, err);
    if (rc < 0)
        return rc;
    d->keyed = false;
    d->version = STORE_SCHEMA;
    store_db_clear_rowid_map(d);
    return 0;
}

int store_db_upgrade(struct store_db *d, struct err *err)
{
    char sql[40];
    int rc = 0;

    if (d->keyed && !d->conversion_attempted) {
        /* Try only once, so that a failing conversion does not block every commit. */
        d->conversion_attempted = true;
        if (has_disk_space(d))
            rc = convert_rows_table(d, err);
    }
    if (rc < 0 || d->version == STORE_SCHEMA)
        return rc;
    (void)snprintf(sql, sizeof(sql), "PRAGMA user_version=%d", STORE_SCHEMA);
    rc = store_db_run(d, sql, err);
    if (rc == 0)
        d->version = STORE_SCHEMA;
    return rc;
}

int store_db_downgrade(struct store_db *d, struct err *err)
{
    int rc = 0;

    if (!d->keyed)
        rc = store_db_run(d,
                          "ALTER TABLE rows RENAME TO shelved_rows;"
                          "CREATE TABLE rows(kind INTEGER NOT NULL, key BLOB NOT NULL,"
                          " seq INTEGER NOT NULL, value BLOB NOT NULL, crc INTEGER NOT NULL,"
                          " PRIMARY KEY(kind, key)) STRICT;"
                          "INSERT INTO rows SELECT kind, key, seq, value, crc FROM shelved_rows;"
                          "DROP TABLE shelved_rows",
                          err);
    if (rc == 0)
        rc = store_db_run(d, "PRAGMA user_version=1", err);
    d->keyed = true;
    d->version = 1;
    store_db_clear_rowid_map(d);
    return rc;
}
