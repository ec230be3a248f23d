#include "common/io/history/db.h"

#include "common/base/base.h"
#include "common/io/history/block_compression.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define APPLICATION_ID 0x746f6368 /* "toch" in ASCII. */
#define BUSY_MS 2000
#define TRIM_BLOCKS 16 /* Maximum number of blocks deleted per statement. */
/* Each block rewrites at least one whole page, and the blocks of a quiet node are small. */
#define PAGE_BYTES "4096"
#define WAL_BYTES MIB(4)

struct history_file {
    sqlite3 *db;
    sqlite3_stmt *add, *pages, *empty;
    struct buf body; /* Scratch buffer for compression. */
    int64_t page_bytes;
    int64_t oldest_wall_ms; /* 0 if the file has no blocks. */
    char path[1024];
};

static int fail(sqlite3 *db, const char *path, int rc, struct err *err)
{
    int code = -EIO;

    switch (rc & 0xff) {
    case SQLITE_FULL:
        code = -ENOSPC;
        break;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        code = -EBADMSG;
        break;
    case SQLITE_CANTOPEN:
    case SQLITE_PERM:
    case SQLITE_READONLY:
        code = -EACCES;
        break;
    default:
        break;
    }
    return err_set(err, code, "%s: %s (%d)", path,
                   db != NULL ? sqlite3_errmsg(db) : sqlite3_errstr(rc), rc);
}

static int run(struct history_file *f, const char *sql, struct err *err)
{
    int rc = sqlite3_exec(f->db, sql, NULL, NULL, NULL);

    return rc == SQLITE_OK ? 0 : fail(f->db, f->path, rc, err);
}

static int query_int(sqlite3 *db, const char *sql, int64_t *ret)
{
    sqlite3_stmt *s = NULL;
    int rc = sqlite3_prepare_v2(db, sql, -1, &s, NULL);

    *ret = 0;
    if (rc == SQLITE_OK && (rc = sqlite3_step(s)) == SQLITE_ROW) {
        *ret = sqlite3_column_int64(s, 0);
        rc = SQLITE_OK;
    }
    (void)sqlite3_finalize(s);
    return rc;
}

/* Runs a query that returns one integer, or returns 0 on error. The prepared statement is cached in
 * *s because these queries run after every block. */
static int64_t query_int_cached(struct history_file *f, sqlite3_stmt **s, const char *sql)
{
    int64_t v = 0;

    if (*s == NULL && sqlite3_prepare_v2(f->db, sql, -1, s, NULL) != SQLITE_OK)
        return 0;
    if (sqlite3_step(*s) == SQLITE_ROW)
        v = sqlite3_column_int64(*s, 0);
    (void)sqlite3_reset(*s);
    return v;
}

static void find_oldest(struct history_file *f)
{
    (void)query_int(f->db, "SELECT from_ms FROM blocks ORDER BY n LIMIT 1", &f->oldest_wall_ms);
}

static int check_schema(struct history_file *f, struct err *err)
{
    int64_t version;
    int rc = query_int(f->db, "PRAGMA user_version", &version);

    if (rc != SQLITE_OK)
        return fail(f->db, f->path, rc, err);
    if (version > HISTORY_SCHEMA)
        return err_set(err, -ENOTSUP,
                       "%s was written by a newer version of tocsin (schema version %lld, but this "
                       "binary supports up to %d)",
                       f->path, (long long)version, HISTORY_SCHEMA);
    return 0;
}

static int set_up(struct history_file *f, struct err *err)
{
    static const char create[] =
        "CREATE TABLE IF NOT EXISTS blocks(n INTEGER PRIMARY KEY, from_ms INTEGER NOT NULL, "
        "to_ms INTEGER NOT NULL, lines INTEGER NOT NULL, body BLOB NOT NULL)";
    static const char *const steps[] = {
        ("PRAGMA page_size=" PAGE_BYTES), /* Only affects a new file. */
        "PRAGMA journal_mode=WAL",
        /* A crash can lose the last blocks but cannot corrupt the file. */
        "PRAGMA synchronous=NORMAL",
        "PRAGMA journal_size_limit=4194304",
        /* A small cache is enough because written pages are not read again. */
        "PRAGMA cache_size=-256",
        create,
    };
    char sql[128];
    int rc;

    if (check_schema(f, err) < 0)
        return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        if (run(f, steps[i], err) < 0)
            return err->code;
    }
    (void)query_int(f->db, "PRAGMA page_size", &f->page_bytes);
    (void)snprintf(sql, sizeof(sql),
                   "PRAGMA application_id=%d; PRAGMA user_version=%d; PRAGMA wal_autocheckpoint=%d",
                   APPLICATION_ID, HISTORY_SCHEMA, (int)(WAL_BYTES / max_i64(f->page_bytes, 512)));
    if (run(f, sql, err) < 0)
        return err->code;
    find_oldest(f);
    rc = sqlite3_prepare_v2(f->db,
                            "INSERT INTO blocks(from_ms, to_ms, lines, body) VALUES(?, ?, ?, ?)",
                            -1, &f->add, NULL);
    return rc == SQLITE_OK ? 0 : fail(f->db, f->path, rc, err);
}

int history_file_open(const char *directory, struct history_file **ret, struct err *err)
{
    struct history_file *f = xcalloc(1, sizeof(*f));
    int rc, r;

    buf_init(&f->body, 0);
    (void)snprintf(f->path, sizeof(f->path), "%s/" HISTORY_FILE, directory);
    /* Create the file with mode 0600, because it contains alert data. */
    rc = open(f->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (rc < 0) {
        r = err_set(err, -errno, "%s: %s", f->path, strerror(errno));
        history_file_close(f);
        return r;
    }
    (void)close(rc);
    rc = sqlite3_open_v2(f->path, &f->db,
                         SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL);
    (void)sqlite3_busy_timeout(f->db, BUSY_MS);
    r = rc == SQLITE_OK ? set_up(f, err) : fail(f->db, f->path, rc, err);
    if (r < 0) {
        history_file_close(f);
        return r;
    }
    *ret = f;
    return 0;
}

int history_file_set_aside(const char *directory, struct err *err)
{
    static const char *const parts[] = {"", "-wal", "-shm"};
    char from[1024], to[1100];
    int64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        (void)snprintf(from, sizeof(from), "%s/" HISTORY_FILE "%s", directory, parts[i]);
        (void)snprintf(to, sizeof(to), "%s/" HISTORY_FILE ".damaged-%lld%s", directory,
                       (long long)now_ms, parts[i]);
        if (rename(from, to) < 0 && errno != ENOENT)
            return err_set(err, -errno, "cannot move the corrupt file %s aside: %s", from,
                           strerror(errno));
    }
    return 0;
}

void history_file_close(struct history_file *f)
{
    if (f == NULL)
        return;
    (void)sqlite3_finalize(f->add);
    (void)sqlite3_finalize(f->pages);
    (void)sqlite3_finalize(f->empty);
    (void)sqlite3_close(f->db);
    buf_clear(&f->body);
    free(f);
}

int history_file_add(struct history_file *f, const struct history_block *b, struct err *err)
{
    struct str body = history_body_pack(b->text, &f->body);
    int rc;

    (void)sqlite3_bind_int64(f->add, 1, b->from_wall_ms);
    (void)sqlite3_bind_int64(f->add, 2, b->to_wall_ms);
    (void)sqlite3_bind_int64(f->add, 3, (int64_t)b->lines);
    (void)sqlite3_bind_blob64(f->add, 4, body.p, body.n, SQLITE_STATIC);
    rc = sqlite3_step(f->add);
    (void)sqlite3_reset(f->add);
    (void)sqlite3_clear_bindings(f->add);
    if (rc != SQLITE_DONE)
        return fail(f->db, f->path, rc, err);
    if (f->oldest_wall_ms == 0)
        f->oldest_wall_ms = b->from_wall_ms;
    return 0;
}

uint64_t history_file_bytes(struct history_file *f)
{
    return (uint64_t)((query_int_cached(f, &f->pages, "PRAGMA page_count") -
                       query_int_cached(f, &f->empty, "PRAGMA freelist_count")) *
                      f->page_bytes);
}

int64_t history_file_oldest_wall_ms(const struct history_file *f)
{
    return f->oldest_wall_ms;
}

/* The newest block must be kept. In an empty table SQLite would restart the block numbers, and a
 * reader that resumes from a higher number would wait forever. */
int history_file_trim(struct history_file *f, int64_t before_wall_ms, uint64_t bytes_max,
                      struct err *err)
{
    static const char oldest[] = "SELECT to_ms FROM blocks WHERE n < (SELECT max(n) FROM blocks) "
                                 "ORDER BY n LIMIT 1";
    char sql[240];
    int64_t oldest_ms;

    while (query_int(f->db, oldest, &oldest_ms) == SQLITE_OK && oldest_ms != 0 &&
           (oldest_ms < before_wall_ms || history_file_bytes(f) > bytes_max)) {
        /* Always delete the oldest block, together with any of the next blocks that have
         * expired. */
        (void)snprintf(sql, sizeof(sql),
                       "DELETE FROM blocks WHERE n < (SELECT max(n) FROM blocks) AND "
                       "(n = (SELECT min(n) FROM blocks) OR (to_ms < %lld "
                       "AND n IN (SELECT n FROM blocks ORDER BY n LIMIT %d)))",
                       (long long)before_wall_ms, TRIM_BLOCKS);
        if (run(f, sql, err) < 0)
            return err->code;
        find_oldest(f);
    }
    return 0;
}

int history_file_each(const char *directory, struct history_range range,
                      bool (*on_block)(const struct history_block *b, void *arg), void *arg,
                      struct err *err)
{
    char path[1024];
    sqlite3 *db = NULL;
    sqlite3_stmt *s = NULL;
    struct buf text CLEARED = BUF_EMPTY;
    int rc, r = 0;

    (void)snprintf(path, sizeof(path), "%s/" HISTORY_FILE, directory);
    if (access(path, F_OK) < 0 && errno == ENOENT)
        return 0;
    rc = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    (void)sqlite3_busy_timeout(db, BUSY_MS);
    if (rc == SQLITE_OK)
        rc =
            sqlite3_prepare_v2(db,
                               "SELECT from_ms, to_ms, lines, body, n FROM blocks WHERE to_ms >= ? "
                               "AND from_ms <= ? AND n >= ? AND n <= ? ORDER BY n DESC",
                               -1, &s, NULL);
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_int64(s, 1, range.since_wall_ms);
        (void)sqlite3_bind_int64(s, 2, range.until_wall_ms);
        (void)sqlite3_bind_int64(s, 3, range.first);
        (void)sqlite3_bind_int64(s, 4, range.last);
        while ((rc = sqlite3_step(s)) == SQLITE_ROW) {
            struct str body = {sqlite3_column_blob(s, 3), (size_t)sqlite3_column_bytes(s, 3)};
            struct history_block b = {.n = sqlite3_column_int64(s, 4),
                                      .from_wall_ms = sqlite3_column_int64(s, 0),
                                      .to_wall_ms = sqlite3_column_int64(s, 1),
                                      .lines = (size_t)sqlite3_column_int64(s, 2)};

            history_body_unpack(body, &text);
            b.text = buf_str(&text);
            if (!on_block(&b, arg)) {
                rc = SQLITE_DONE;
                break;
            }
        }
    }
    if (rc != SQLITE_DONE)
        r = fail(db, path, rc, err);
    (void)sqlite3_finalize(s);
    (void)sqlite3_close(db);
    return r;
}

/* Copies all pages in one backup step, so that a single read transaction sees them. This does not
 * block the writer. */
static int copy_pages(sqlite3 *from, sqlite3 *to)
{
    sqlite3_backup *b = sqlite3_backup_init(to, "main", from, "main");
    int rc = b != NULL ? sqlite3_backup_step(b, -1) : sqlite3_errcode(to);

    (void)sqlite3_backup_finish(b);
    if (rc != SQLITE_DONE)
        return rc;
    /* Turn off WAL mode so that the copy is a single self-contained file. */
    return sqlite3_exec(to, "PRAGMA journal_mode=DELETE", NULL, NULL, NULL);
}

int history_file_copy(const char *directory, const char *to, struct err *err)
{
    sqlite3 *db = NULL, *copy = NULL;
    char path[1024];
    int rc, r = 0;

    (void)snprintf(path, sizeof(path), "%s/" HISTORY_FILE, directory);
    if (access(path, F_OK) < 0)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    rc = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    (void)sqlite3_busy_timeout(db, BUSY_MS);
    if (rc == SQLITE_OK)
        rc = sqlite3_open_v2(
            to, &copy, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL);
    if (rc == SQLITE_OK)
        rc = copy_pages(db, copy);
    if (rc != SQLITE_OK)
        r = fail(db, path, rc, err);
    (void)sqlite3_close(copy);
    (void)sqlite3_close(db);
    return r;
}
