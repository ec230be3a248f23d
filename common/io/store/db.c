#include "common/io/store/db_internal.h"

#include "common/base/big_endian.h"
#include "common/base/little_endian.h"
#include "common/io/store/store.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#define APPLICATION_ID 0x746f6373 /* "tocs" in ASCII. */
#define BUSY_MS 50 /* Retry interval while another program is reading the database. */
/* Page size of a new database. A commit writes at least one whole page for each kind of row that it
 * changes, and most commits change only one or two rows of each kind. */
#define PAGE_BYTES "1024"
#define CACHE_KIB "2048"
/* Size of a SQLite lookaside slot. Most rows fit, and larger ones are allocated separately. */
#define LOOKASIDE_SLOT_BYTES 4096
#define LOOKASIDE_SLOTS 64
#define WAL_KEEP_BYTES "8388608" /* Maximum size of the WAL file after it has been reset. */

/* Classifies the errno behind an SQLITE_IOERR. Only -EIO indicates a disk problem. SQLite also
 * reports permission and locking failures as I/O errors, for example EBADF when it locks a file
 * that was opened read-only. */
static int code_of_errno(int error)
{
    switch (error) {
    case ENOSPC:
    case EDQUOT:
        return -ENOSPC;
    case EACCES:
    case EPERM:
    case EROFS:
    case EBADF:
        return -EACCES;
    case EAGAIN:
    case ENOLCK:
    case EINTR:
        return -EBUSY;
    case ENOMEM:
    case EMFILE:
    case ENFILE:
        return -ENOMEM;
    default:
        return -EIO;
    }
}

static int code_of(sqlite3 *handle, int rc)
{
    int error = handle != NULL ? sqlite3_system_errno(handle) : 0;

    switch (rc & 0xff) {
    case SQLITE_FULL:
        return -ENOSPC;
    case SQLITE_IOERR:
        return rc == SQLITE_IOERR_NOMEM ? -ENOMEM : code_of_errno(error);
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_ERROR: /* The SQL statements are valid, so the schema must be corrupt. */
    case SQLITE_CONSTRAINT:
    case SQLITE_MISMATCH:
    case SQLITE_FORMAT:
        return -EBADMSG;
    case SQLITE_CANTOPEN:
    case SQLITE_PERM:
    case SQLITE_READONLY:
    case SQLITE_AUTH:
        return error == ENOSPC || error == EDQUOT ? -ENOSPC : -EACCES;
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
    case SQLITE_PROTOCOL:
        return -EBUSY;
    case SQLITE_NOMEM:
        return -ENOMEM;
    default: /* The remaining errors cannot be caused by the file. */
        return -ENOTRECOVERABLE;
    }
}

int store_db_fail(const struct store_db *d, int rc, const char *what, struct err *err)
{
    char error[128] = "";
    int code = code_of(d->handle, rc);
    int sys = d->handle != NULL ? sqlite3_system_errno(d->handle) : 0;

    if ((rc & 0xff) == SQLITE_BUSY)
        return err_set(err, code,
                       "%s is locked by another process, such as a backup tool or sqlite3",
                       d->file);
    if (sys != 0 && ((rc & 0xff) == SQLITE_IOERR || (rc & 0xff) == SQLITE_CANTOPEN))
        return err_set(err, code, "%s: %s: %s: %s (%d): %s", d->file, what, sqlite3_errstr(rc),
                       d->handle != NULL ? sqlite3_errmsg(d->handle) : "", rc,
                       strerror_r(sys, error, sizeof(error)));
    return err_set(err, code, "%s: %s: %s (%d)", d->file, what,
                   d->handle != NULL ? sqlite3_errmsg(d->handle) : sqlite3_errstr(rc), rc);
}

int store_db_run(struct store_db *d, const char *sql, struct err *err)
{
    int rc = sqlite3_exec(d->handle, sql, NULL, NULL, NULL);

    return rc == SQLITE_OK ? 0 : store_db_fail(d, rc, sql, err);
}

int store_db_query_number(struct store_db *d, const char *sql, int64_t *ret, struct err *err)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(d->handle, sql, -1, &stmt, NULL);

    if (rc == SQLITE_OK)
        rc = sqlite3_step(stmt);
    if (rc == SQLITE_ROW)
        *ret = sqlite3_column_int64(stmt, 0);
    sqlite3_finalize(stmt);
    return rc == SQLITE_ROW ? 0
                            : store_db_fail(d, rc == SQLITE_DONE ? SQLITE_CORRUPT : rc, sql, err);
}

int store_db_set_version(struct store_db *d, int64_t version, struct err *err)
{
    char sql[48];

    (void)snprintf(sql, sizeof(sql), "PRAGMA user_version=%ld", version);
    d->version = version;
    return store_db_run(d, sql, err);
}

static int newer_schema_error(const struct store_db *d, int64_t version, struct err *err)
{
    return err_set(err, -ENOTSUP,
                   "%s has schema version %lld, but this binary only supports versions up to %d; "
                   "run the newer version of tocsin, or restore a backup from before the upgrade",
                   d->file, (long long)version, STORE_SCHEMA);
}

/* Reads the schema version directly from the file header and rejects a newer one. This runs before
 * SQLite opens the database, because opening may replay the WAL, and a database written by a newer
 * release must not be modified. The offsets are from section 1.3 of the SQLite file format. */
static int check_version_in_file(const struct store_db *d, struct err *err)
{
    uint8_t head[100];
    uint32_t version;
    ssize_t n;
    int fd = open(d->file, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return 0;
    n = pread(fd, head, sizeof(head), 0);
    close(fd);
    if (n != sizeof(head) || memcmp(head, "SQLite format 3", 16) != 0 ||
        memcmp(head + 68, "tocs", 4) != 0)
        return 0;
    version = (uint32_t)get_be(head + 60, 4);
    return version > STORE_SCHEMA ? newer_schema_error(d, version, err) : 0;
}

/* Creates the database file with mode 0600, because SQLite would make it world-readable if the
 * umask allows. Errors are ignored here, and SQLite reports them when it opens the file. */
static void create_file(const struct store_db *d)
{
    int fd = open(d->file, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0)
        return;
    close(fd);
    (void)!dir_sync_parent(d->file, NULL);
}

static int on_wal(void *arg, sqlite3 *handle UNUSED, const char *name UNUSED, int pages)
{
    struct store_db *d = arg;

    d->wal_bytes = (uint64_t)(pages * d->page_bytes);
    return SQLITE_OK;
}

static int on_busy(void *arg, int times)
{
    struct store_db *d = arg;

    if (times >= d->busy_timeout_ms / BUSY_MS)
        return 0;
    if (times == 0 && d->on_busy_wait != NULL)
        d->on_busy_wait(d->arg);
    usleep(BUSY_MS * 1000);
    return 1;
}

static int configure(struct store_db *d, struct err *err)
{
    int rc;

    sqlite3_extended_result_codes(d->handle, 1);
    sqlite3_busy_handler(d->handle, on_busy, d);
    sqlite3_db_config(d->handle, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    sqlite3_db_config(d->handle, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
    sqlite3_db_config(d->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    rc =
        store_db_run(d,
                     "PRAGMA page_size=" PAGE_BYTES ";"
                     "PRAGMA locking_mode=EXCLUSIVE; PRAGMA cell_size_check=ON; PRAGMA mmap_size=0;"
                     "PRAGMA temp_store=MEMORY; PRAGMA secure_delete=FAST;",
                     err);
    if (rc < 0)
        return rc;
    return store_db_run(
        d, "PRAGMA cache_size=-" CACHE_KIB "; PRAGMA journal_size_limit=" WAL_KEEP_BYTES ";", err);
}

/* Switches to WAL mode. This may write to the file, so call it only after checking the schema
 * version. */
static int use_wal(struct store_db *d, struct err *err)
{
    int rc = store_db_run(d, "PRAGMA journal_mode=WAL; PRAGMA wal_autocheckpoint=0;", err);

    if (rc == 0)
        rc = store_db_query_number(d, "PRAGMA page_size", &d->page_bytes, err);
    if (rc < 0)
        return rc;
    sqlite3_wal_hook(d->handle, on_wal, d);
    return store_db_run(
        d, d->synchronous_off ? "PRAGMA synchronous=OFF" : "PRAGMA synchronous=FULL", err);
}

static int set_meta(struct store_db *d, const char *name, const void *p, size_t n, struct err *err)
{
    uint32_t crc = store_row_crc(0, str_from(name), 0, (struct str){.p = p, .n = n});
    int rc;

    sqlite3_bind_text(d->set_meta, 1, name, -1, SQLITE_STATIC);
    sqlite3_bind_blob64(d->set_meta, 2, p, n, SQLITE_STATIC);
    sqlite3_bind_int64(d->set_meta, 3, crc);
    rc = sqlite3_step(d->set_meta);
    sqlite3_reset(d->set_meta);
    return rc == SQLITE_DONE ? 0 : store_db_fail(d, rc, "cannot write metadata", err);
}

static int get_meta(struct store_db *d, const char *name, void *ret, size_t n, struct err *err)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(d->handle, "SELECT value, crc FROM meta WHERE name = ?1", -1, &stmt,
                                NULL);

    if (rc == SQLITE_OK)
        rc = sqlite3_bind_text(stmt, 1, name, -1, SQLITE_STATIC);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(stmt);
    if (rc == SQLITE_ROW) {
        const void *p = sqlite3_column_blob(stmt, 0);
        struct str value = {.p = p, .n = (size_t)sqlite3_column_bytes(stmt, 0)};

        rc = SQLITE_CORRUPT;
        if (value.n == n && p != NULL &&
            sqlite3_column_int64(stmt, 1) == store_row_crc(0, str_from(name), 0, value)) {
            memcpy(ret, p, n);
            rc = SQLITE_OK;
        }
    } else if (rc == SQLITE_DONE) {
        rc = SQLITE_CORRUPT;
    }
    sqlite3_finalize(stmt);
    return rc == SQLITE_OK ? 0 : store_db_fail(d, rc, "cannot read metadata", err);
}

static int prepare(struct store_db *d, struct err *err)
{
    const struct {
        sqlite3_stmt **ret;
        const char *sql;
    } statements[] = {
        {&d->begin, "BEGIN IMMEDIATE"},
        {&d->commit, "COMMIT"},
        {&d->insert, "INSERT INTO rows(kind, key, seq, value, crc, rowid)"
                     " VALUES(?1, ?2, ?3, ?4, ?5, ?6)"},
        {&d->update, "UPDATE rows SET seq = ?3, value = ?4, crc = ?5"
                     " WHERE rowid = ?6 AND kind = ?1 AND key = ?2"},
        {&d->remove, "DELETE FROM rows WHERE rowid = ?6 AND kind = ?1 AND key = ?2"},
        {&d->set_meta, "INSERT INTO meta(name, value, crc) VALUES(?1, ?2, ?3)"
                       " ON CONFLICT(name) DO UPDATE SET"
                       " value = excluded.value, crc = excluded.crc"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(statements); i++) {
        int rc = sqlite3_prepare_v3(d->handle, statements[i].sql, -1, SQLITE_PREPARE_PERSISTENT,
                                    statements[i].ret, NULL);

        if (rc != SQLITE_OK)
            return store_db_fail(d, rc, "cannot prepare a statement", err);
    }
    return 0;
}

static int create_schema(struct store_db *d, struct err *err)
{
    char sql[1024];
    uint8_t seq[8] = {0};
    int rc;

    (void)snprintf(sql, sizeof(sql),
                   "BEGIN IMMEDIATE;"
                   "CREATE TABLE rows" STORE_ROWS_COLUMNS ";"
                   "CREATE TABLE meta(name TEXT NOT NULL PRIMARY KEY, value BLOB NOT NULL,"
                   " crc INTEGER NOT NULL) STRICT, WITHOUT ROWID;"
                   "CREATE TABLE bad_rows(kind ANY, key ANY, seq ANY, value ANY, crc ANY) STRICT;"
                   "PRAGMA application_id=%d; PRAGMA user_version=%d;",
                   APPLICATION_ID, STORE_SCHEMA);
    rc = store_db_run(d, sql, err);
    if (rc == 0)
        rc = prepare(d, err);
    if (rc < 0)
        return rc;
    entropy_fill(d->id, sizeof(d->id));
    rc = set_meta(d, "id", d->id, sizeof(d->id), err);
    if (rc == 0)
        rc = set_meta(d, "seq", seq, sizeof(seq), err);
    if (rc == 0)
        rc = store_db_run(d, "COMMIT", err);
    d->created = rc == 0;
    d->version = STORE_SCHEMA;
    return rc;
}

int store_db_read_id(struct store_db *d)
{
    struct err ignored;

    return get_meta(d, "id", d->id, sizeof(d->id), &ignored);
}

static int read_state(struct store_db *d, struct err *err)
{
    uint8_t seq[8] = {0};
    int rc = get_meta(d, "id", d->id, sizeof(d->id), err);

    if (rc == 0)
        rc = get_meta(d, "seq", seq, sizeof(seq), err);
    if (rc < 0)
        return rc;
    d->seq = get_le(seq, sizeof(seq));
    return 0;
}

static int read_or_create_schema(struct store_db *d, struct err *err)
{
    int64_t version = 0;
    int64_t application = 0;
    int64_t tables = 0;
    int64_t indexes = 0;
    int rc = configure(d, err);

    if (rc == 0)
        rc = store_db_query_number(d, "PRAGMA application_id", &application, err);
    if (rc == 0)
        rc = store_db_query_number(d, "PRAGMA user_version", &version, err);
    if (rc == 0)
        rc = store_db_query_number(d, "SELECT count(*) FROM sqlite_schema", &tables, err);
    if (rc == 0)
        rc = store_db_query_number(
            d, "SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_autoindex_rows_1'",
            &indexes, err);
    if (rc < 0)
        return rc;
    d->version = version;
    d->keyed = indexes > 0;
    if (application == APPLICATION_ID && version > STORE_SCHEMA)
        return newer_schema_error(d, version, err);
    if (tables > 0 && application != APPLICATION_ID)
        return err_set(err, -EBADMSG, "%s is not a tocsin database", d->file);
    rc = use_wal(d, err);
    if (rc < 0)
        return rc;
    if (tables == 0)
        return create_schema(d, err);
    rc = prepare(d, err);
    return rc < 0 ? rc : read_state(d, err);
}

/* Configures SQLite for cheaper allocations in the whole process. This fails if SQLite is already
 * in use, which only makes it slightly slower. */
static void configure_allocator(void)
{
    (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); /* Memory statistics are not used. */
    (void)sqlite3_config(SQLITE_CONFIG_LOOKASIDE, LOOKASIDE_SLOT_BYTES, LOOKASIDE_SLOTS);
}

int store_db_open(struct store_db *d, struct err *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rc = check_version_in_file(d, err);

    (void)pthread_once(&once, configure_allocator);
    if (rc < 0)
        return rc;
    d->seq = 0;
    d->wal_bytes = 0;
    d->created = false;
    d->hash_seed = entropy_seed();
    create_file(d);
    rc = sqlite3_open_v2(
        d->file, &d->handle,
        SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE,
        !d->synchronous_off && store_coalescer_register(&d->gather, d->vfs) ? d->gather.name
                                                                            : d->vfs);
    rc = rc == SQLITE_OK ? read_or_create_schema(d, err)
                         : store_db_fail(d, rc, "cannot open the file", err);
    if (rc < 0)
        store_db_close(d);
    return rc;
}

void store_db_close(struct store_db *d)
{
    sqlite3_stmt **statements[] = {&d->insert,   &d->update, &d->remove,
                                   &d->set_meta, &d->begin,  &d->commit};

    for (size_t i = 0; i < ARRAY_SIZE(statements); i++) {
        sqlite3_finalize(*statements[i]);
        *statements[i] = NULL;
    }
    sqlite3_close(d->handle);
    d->handle = NULL;
    store_coalescer_unregister(&d->gather);
    store_db_clear_rowid_map(d);
}

static int past_deadline(void *arg)
{
    const int64_t *deadline_ms = arg;

    return clock_mono_ms() > *deadline_ms;
}

int store_db_check(struct store_db *d, int64_t limit_ms, struct err *err)
{
    int64_t deadline_ms = clock_mono_ms() + limit_ms;
    sqlite3_stmt *stmt = NULL;
    int code = 0;
    int rc;

    sqlite3_progress_handler(d->handle, 10000, past_deadline, &deadline_ms);
    rc = sqlite3_prepare_v2(d->handle, "PRAGMA quick_check(1)", -1, &stmt, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(stmt);
    if (rc == SQLITE_ROW) {
        const char *result = (const char *)sqlite3_column_text(stmt, 0);

        if (result == NULL || strcmp(result, "ok") != 0)
            code = err_set(err, -EBADMSG, "%s: %s", d->file,
                           result != NULL ? result : "the integrity check returned no result");
    } else if ((rc & 0xff) != SQLITE_INTERRUPT) { /* A timeout is not an error, because loading
                                                     reads every row anyway. */
        code = store_db_fail(d, rc == SQLITE_DONE ? SQLITE_CORRUPT : rc, "integrity check failed",
                             err);
    }
    sqlite3_finalize(stmt);
    sqlite3_progress_handler(d->handle, 0, NULL, NULL);
    return code;
}

int store_db_step(struct store_db *d, sqlite3_stmt *stmt, const char *what, struct err *err)
{
    int rc = sqlite3_step(stmt);

    /* Build the error now, because the reset changes SQLite's message. */
    if (rc != SQLITE_DONE)
        (void)store_db_fail(d, rc, what, err);
    sqlite3_reset(stmt);
    return rc == SQLITE_DONE ? 0 : code_of(d->handle, rc);
}

int store_db_begin(struct store_db *d, struct err *err)
{
    int rc = d->rowids_loaded ? 0 : store_db_scan(d, UINT64_MAX, NULL, NULL, err);

    return rc < 0 ? rc : store_db_step(d, d->begin, "cannot begin a transaction", err);
}

int store_db_commit(struct store_db *d, uint64_t seq, struct err *err)
{
    uint8_t bytes[8];
    int rc;

    put_le(bytes, seq, sizeof(bytes));
    rc = set_meta(d, "seq", bytes, sizeof(bytes), err);
    if (rc == 0)
        rc = store_db_step(d, d->commit, "commit failed", err);
    if (rc == 0)
        d->seq = seq;
    return rc;
}

int store_db_checkpoint(struct store_db *d, bool truncate, struct err *err)
{
    int left = 0;
    int moved = 0;
    int rc = sqlite3_wal_checkpoint_v2(
        d->handle, NULL, truncate ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE, &left,
        &moved);

    if (rc != SQLITE_OK)
        return store_db_fail(d, rc, "checkpoint failed", err);
    d->wal_bytes = (uint64_t)((left - moved) * d->page_bytes);
    return 0;
}
