#include "common/io/store/coalescing_sqlite_vfs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BUFFER_MAX (KIB(128) - 1) /* Largest single write that SQLite's Unix VFS accepts. */
#define FRAME_HEAD_BYTES 24       /* A checkpoint skips this header between two pages. */
#define READ_AHEAD_MIN KIB(4)

struct file {
    sqlite3_file base;
    sqlite3_file *below; /* The wrapped file, stored directly after this struct. */
    char *buffer; /* Holds either unwritten data or read-ahead data. Allocated on first use. */
    size_t n;
    sqlite3_int64 at;
    int failed, failed_errno;
    bool is_wal;
    /* The range of the file that has been read into `buffer`, and the range that the latest
     * consecutive reads have covered. */
    struct {
        sqlite3_int64 from, to;
    } ahead, run;
};

/* Writes the buffered data. Returns SQLITE_OK, or the error of this or an earlier failed write. */
static int flush(sqlite3_file *file)
{
    struct file *f = (struct file *)file;

    if (f->n > 0) {
        f->failed = f->below->pMethods->xWrite(f->below, f->buffer, (int)f->n, f->at);
        f->failed_errno = errno;
        f->n = 0;
    }
    if (f->failed != SQLITE_OK)
        errno = f->failed_errno; /* SQLite reads the cause from errno. */
    return f->failed;
}

static int on_write(sqlite3_file *file, const void *p, int n, sqlite3_int64 at)
{
    struct file *f = (struct file *)file;
    bool follows = f->n > 0 && at == f->at + (sqlite3_int64)f->n && f->n + n <= BUFFER_MAX;

    f->ahead.to = 0;
    if (!follows && flush(file) != SQLITE_OK)
        return f->failed;
    if ((size_t)n > BUFFER_MAX)
        return f->below->pMethods->xWrite(f->below, p, n, at);
    if (f->buffer == NULL)
        f->buffer = xmalloc(BUFFER_MAX);
    if (!follows)
        f->at = at;
    memcpy(f->buffer + f->n, p, (size_t)n);
    f->n += (size_t)n;
    return SQLITE_OK;
}

static sqlite3_file *below(sqlite3_file *file)
{
    return ((struct file *)file)->below;
}

#define PASS(file, method, ...) below(file)->pMethods->method(below(file), ##__VA_ARGS__)
#define FLUSH_AND_PASS(file, ...) (flush(file) != SQLITE_OK ? flush(file) : PASS(file, __VA_ARGS__))

static int on_close(sqlite3_file *file)
{
    /* Errors can be ignored, because unsynced data has not been reported as durable. */
    (void)flush(file);
    free(((struct file *)file)->buffer);
    return PASS(file, xClose);
}

/* Reads ahead by as many bytes as have just been read consecutively, which limits the waste if the
 * sequence ends. If that fails, for example at the end of the file, the caller reads only the
 * requested bytes. */
static void read_ahead(struct file *f, sqlite3_int64 at)
{
    int64_t n = min_i64(at - f->run.from, BUFFER_MAX);

    if (n < (int64_t)READ_AHEAD_MIN)
        return;
    if (f->buffer == NULL)
        f->buffer = xmalloc(BUFFER_MAX);
    f->ahead.from = at;
    f->ahead.to = at + n;
    if (PASS(&f->base, xRead, f->buffer, (int)n, at) != SQLITE_OK) {
        f->ahead.to = 0;
        f->run.from = at;
    }
}

static bool is_buffered(const struct file *f, int n, sqlite3_int64 at)
{
    return at >= f->ahead.from && at + n <= f->ahead.to;
}

static int on_read(sqlite3_file *file, void *p, int n, sqlite3_int64 at)
{
    struct file *f = (struct file *)file;

    if (flush(file) != SQLITE_OK)
        return f->failed;
    if (f->is_wal && !is_buffered(f, n, at)) {
        if (at < f->run.to || at > f->run.to + FRAME_HEAD_BYTES)
            f->run.from = at;
        read_ahead(f, at);
    }
    f->run.to = at + n;
    if (!is_buffered(f, n, at))
        return PASS(file, xRead, p, n, at);
    memcpy(p, f->buffer + (at - f->ahead.from), (size_t)n);
    return SQLITE_OK;
}

static int on_truncate(sqlite3_file *file, sqlite3_int64 size)
{
    ((struct file *)file)->ahead.to = 0;
    return FLUSH_AND_PASS(file, xTruncate, size);
}

static int on_sync(sqlite3_file *file, int flags)
{
    return FLUSH_AND_PASS(file, xSync, flags);
}

static int on_size(sqlite3_file *file, sqlite3_int64 *ret)
{
    return FLUSH_AND_PASS(file, xFileSize, ret);
}

static int on_lock(sqlite3_file *file, int level)
{
    return PASS(file, xLock, level);
}

static int on_unlock(sqlite3_file *file, int level)
{
    (void)flush(file);
    return PASS(file, xUnlock, level);
}

static int on_reserved(sqlite3_file *file, int *ret)
{
    return PASS(file, xCheckReservedLock, ret);
}

static int on_control(sqlite3_file *file, int op, void *arg)
{
    (void)flush(file);
    return PASS(file, xFileControl, op, arg);
}

static int on_sector(sqlite3_file *file)
{
    return PASS(file, xSectorSize);
}

static int on_characteristics(sqlite3_file *file)
{
    return PASS(file, xDeviceCharacteristics);
}

/* Opens a file and wraps it. The version 1 methods have no shared memory support, which a
 * connection in exclusive locking mode does not need. */
static int on_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *file, int flags,
                   int *ret_flags)
{
    static const sqlite3_io_methods methods = {.iVersion = 1,
                                               .xClose = on_close,
                                               .xRead = on_read,
                                               .xWrite = on_write,
                                               .xTruncate = on_truncate,
                                               .xSync = on_sync,
                                               .xFileSize = on_size,
                                               .xLock = on_lock,
                                               .xUnlock = on_unlock,
                                               .xCheckReservedLock = on_reserved,
                                               .xFileControl = on_control,
                                               .xSectorSize = on_sector,
                                               .xDeviceCharacteristics = on_characteristics};
    sqlite3_vfs *other = ((struct store_coalescer *)vfs)->below;
    struct file *f = (struct file *)file;
    int rc;

    *f = (struct file){.below = (sqlite3_file *)(f + 1), .is_wal = (flags & SQLITE_OPEN_WAL) != 0};
    f->below->pMethods = NULL;
    rc = other->xOpen(other, name, f->below, flags, ret_flags);
    f->base.pMethods = f->below->pMethods != NULL ? &methods : NULL;
    return rc;
}

bool store_coalescer_register(struct store_coalescer *g, const char *below)
{
    g->below = sqlite3_vfs_find(below);
    if (g->below == NULL)
        return false;
    (void)snprintf(g->name, sizeof(g->name), "gather-%p", (void *)g);
    g->vfs = *g->below;
    g->vfs.zName = g->name;
    g->vfs.szOsFile += (int)sizeof(struct file);
    g->vfs.xOpen = on_open;
    return sqlite3_vfs_register(&g->vfs, 0) == SQLITE_OK;
}

void store_coalescer_unregister(struct store_coalescer *g)
{
    if (g->below != NULL)
        (void)sqlite3_vfs_unregister(&g->vfs);
    g->below = NULL;
}
