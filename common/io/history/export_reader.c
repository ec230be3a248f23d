#include "common/io/history/export_reader.h"

#include "common/io/history/block_compression.h"
#include "common/io/history/db.h"

#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

#define BUSY_MS 2000

struct history_tail {
    sqlite3 *db;
    sqlite3_stmt *next;
    struct buf text;
};

static int fail(struct history_tail *t, int rc, struct err *err)
{
    return err_set(err, -EIO, HISTORY_FILE ": %s (%d)",
                   t->db != NULL ? sqlite3_errmsg(t->db) : sqlite3_errstr(rc), rc);
}

int history_tail_open(const char *directory, struct history_tail **ret, struct err *err)
{
    char path[1024];
    struct history_tail *t;
    int rc;

    *ret = NULL;
    (void)snprintf(path, sizeof(path), "%s/" HISTORY_FILE, directory);
    if (access(path, F_OK) < 0 && errno == ENOENT)
        return 0;
    t = xcalloc(1, sizeof(*t));
    buf_init(&t->text, 0);
    rc = sqlite3_open_v2(path, &t->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);
    (void)sqlite3_busy_timeout(t->db, BUSY_MS);
    if (rc == SQLITE_OK)
        rc = sqlite3_prepare_v2(t->db,
                                "SELECT n, from_ms, to_ms, body FROM blocks WHERE n >= ? "
                                "ORDER BY n LIMIT 1",
                                -1, &t->next, NULL);
    if (rc != SQLITE_OK) {
        /* SQLITE_ERROR means that the writer has not created the table yet. */
        rc = rc == SQLITE_ERROR ? 0 : fail(t, rc, err);
        history_tail_close(t);
        return rc;
    }
    *ret = t;
    return 0;
}

void history_tail_close(struct history_tail *t)
{
    if (t == NULL)
        return;
    (void)sqlite3_finalize(t->next);
    (void)sqlite3_close(t->db);
    buf_clear(&t->text);
    free(t);
}

/* Resets the statement before returning, because an open read transaction would let the write-ahead
 * log grow. */
int history_tail_next(struct history_tail *t, int64_t from, struct history_tail_block *ret,
                      struct err *err)
{
    int rc;

    (void)sqlite3_bind_int64(t->next, 1, from);
    rc = sqlite3_step(t->next);
    if (rc == SQLITE_ROW) {
        const char *body = sqlite3_column_blob(t->next, 3);

        history_body_unpack((struct str){body, (size_t)sqlite3_column_bytes(t->next, 3)}, &t->text);
        *ret = (struct history_tail_block){.number = sqlite3_column_int64(t->next, 0),
                                           .from_wall_ms = sqlite3_column_int64(t->next, 1),
                                           .to_wall_ms = sqlite3_column_int64(t->next, 2),
                                           .text = buf_str(&t->text)};
    } else if (rc != SQLITE_DONE) {
        rc = fail(t, rc, err);
        (void)sqlite3_reset(t->next);
        return rc;
    }
    (void)sqlite3_reset(t->next);
    return rc == SQLITE_ROW;
}

int history_tail_last(struct history_tail *t, int64_t *ret, struct err *err)
{
    sqlite3_stmt *s = NULL;
    int rc = sqlite3_prepare_v2(t->db, "SELECT max(n) FROM blocks", -1, &s, NULL);

    if (rc == SQLITE_OK)
        rc = sqlite3_step(s);
    if (rc == SQLITE_ROW)
        *ret = sqlite3_column_int64(s, 0);
    else
        rc = fail(t, rc, err);
    (void)sqlite3_finalize(s);
    return rc == SQLITE_ROW ? 0 : rc;
}
