#include "common/io/store/online_copy.h"

#include "common/io/store/store.h"
#include "common/io/sys/file_stamp.h"
#include "common/io/sys/files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* Offset of the locked byte, beyond the process ID stored in the file. */
#define CHECKPOINT_LOCK_OFFSET 1024
#define ATTEMPTS 5
/* The header includes the salts, which change when the WAL is reset. */
#define WAL_HEADER_BYTES 32
#define CHUNK_BYTES MIB(1)

/* ---- Checkpoint lock ---- */

static struct flock checkpoint_lock(short type)
{
    return (struct flock){
        .l_type = type, .l_whence = SEEK_SET, .l_start = CHECKPOINT_LOCK_OFFSET, .l_len = 1};
}

bool store_checkpoint_trylock(int lock_fd)
{
    struct flock l = checkpoint_lock(F_WRLCK);

    /* If the file system does not support these locks, report success. No copy can be running,
     * because checkpoint_lock_shared fails on such a file system. */
    return fcntl(lock_fd, F_OFD_SETLK, &l) == 0 || (errno != EAGAIN && errno != EACCES);
}

void store_checkpoint_unlock(int lock_fd)
{
    struct flock l = checkpoint_lock(F_UNLCK);

    (void)fcntl(lock_fd, F_OFD_SETLK, &l);
}

/* Acquires the checkpoint lock in shared mode, waiting for a running checkpoint to finish. Closing
 * *ret_fd releases the lock. */
static int checkpoint_lock_shared(const char *directory, int *ret_fd, struct err *err)
{
    struct flock l = checkpoint_lock(F_RDLCK);
    char path[STORE_PATH_MAX];
    int fd, rc;

    (void)snprintf(path, sizeof(path), "%s/lock", directory);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, -errno, "%s: %s", path, strerror(errno));
    do
        rc = fcntl(fd, F_OFD_SETLKW, &l);
    while (rc < 0 && errno == EINTR);
    if (rc < 0) {
        rc = err_set(err, -errno, "cannot lock %s: %s", path, strerror(errno));
        close(fd);
        return rc;
    }
    *ret_fd = fd;
    return 0;
}

/* ---- Copying ---- */

static int copy_bytes(int from, int to, char *chunk)
{
    ssize_t n;
    int rc = 0;

    while (rc == 0 && (n = read(from, chunk, CHUNK_BYTES)) != 0) {
        if (n > 0)
            rc = file_write_all(to, (struct str){chunk, (size_t)n});
        else if (errno != EINTR)
            rc = -errno;
    }
    return rc;
}

/* Copies a file. If `from` does not exist, removes `to` and succeeds. */
static int copy_file(const char *from, const char *to, struct err *err)
{
    int in = open(from, O_RDONLY | O_CLOEXEC), out, rc;
    char *chunk;

    (void)unlink(to);
    if (in < 0)
        return errno == ENOENT ? 0 : err_set(err, -errno, "%s: %s", from, strerror(errno));
    out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (out < 0) {
        rc = err_set(err, -errno, "%s: %s", to, strerror(errno));
        close(in);
        return rc;
    }
    chunk = xmalloc(CHUNK_BYTES);
    rc = copy_bytes(in, out, chunk);
    free(chunk);
    close(in);
    if (close(out) < 0 && rc == 0)
        rc = -errno;
    return rc < 0 ? err_set(err, rc, "cannot copy %s to %s: %s", from, to, strerror(-rc)) : 0;
}

/* File state that changes when the database file is written or the WAL is reset. */
struct file_state {
    struct file_stamp stamp;
    uint8_t wal_header[WAL_HEADER_BYTES];
};

static int read_file_state(const char *file, const char *wal, struct file_state *ret,
                           struct err *err)
{
    struct stat st;
    int fd;

    if (stat(file, &st) < 0)
        return err_set(err, -errno, "%s: %s", file, strerror(errno));
    *ret = (struct file_state){.stamp = {st.st_dev, st.st_ino, st.st_size, st.st_mtim}};
    fd = open(wal, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? 0 : err_set(err, -errno, "%s: %s", wal, strerror(errno));
    if (pread(fd, ret->wal_header, WAL_HEADER_BYTES, 0) != WAL_HEADER_BYTES)
        memset(ret->wal_header, 0, WAL_HEADER_BYTES); /* The WAL is empty. */
    close(fd);
    return 0;
}

/* Copies the database and its WAL, and sets *ret_consistent to true if no checkpoint interfered. A
 * partially copied commit is harmless, because WAL recovery ignores it. */
static int copy_once(const char *file, const char *to, bool *ret_consistent, struct err *err)
{
    char wal[STORE_PATH_MAX + 8], to_wal[STORE_PATH_MAX + 8];
    struct file_state before, after;
    int rc;

    (void)snprintf(wal, sizeof(wal), "%s-wal", file);
    (void)snprintf(to_wal, sizeof(to_wal), "%s-wal", to);
    rc = read_file_state(file, wal, &before, err);
    if (rc == 0)
        rc = copy_file(file, to, err);
    if (rc == 0)
        rc = copy_file(wal, to_wal, err);
    if (rc == 0)
        rc = read_file_state(file, wal, &after, err);
    *ret_consistent = rc == 0 && file_stamp_eq(&before.stamp, &after.stamp) &&
                      memcmp(before.wal_header, after.wal_header, WAL_HEADER_BYTES) == 0;
    return rc;
}

int store_copy(const char *directory, const char *to, struct err *err)
{
    char file[STORE_PATH_MAX];
    bool consistent = false;
    int rc = 0, fd = -1;

    (void)snprintf(file, sizeof(file), "%s/tocsin.db", directory);
    if (access(file, F_OK) < 0)
        return err_set(err, -errno, "%s: %s", file, strerror(errno));
    for (int i = 0; i < ATTEMPTS && rc == 0 && !consistent; i++) {
        rc = checkpoint_lock_shared(directory, &fd, err);
        if (rc < 0)
            break;
        rc = copy_once(file, to, &consistent, err);
        close(fd);
    }
    if (rc == 0 && !consistent)
        rc = err_set(err, -EBUSY,
                     "%s kept changing while it was being copied; gave up after %d attempts", file,
                     ATTEMPTS);
    return rc;
}

/* ---- Verifying a copy ---- */

struct examination {
    struct store_contents *contents;
    void (*on_row)(const struct store_db_row *row, void *arg);
    void *arg;
    uint64_t bad;
};

static void examine_row(const struct store_db_row *row, void *arg)
{
    struct examination *x = arg;

    x->contents->rows++;
    if (!row->good)
        x->bad++;
    else if (x->on_row != NULL)
        x->on_row(row, x->arg);
}

int store_examine(const char *file, struct store_contents *ret,
                  void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                  struct err *err)
{
    struct store_db db = {.file = file, .busy_timeout_ms = 1000};
    struct store_contents contents = {0};
    struct examination x = {.contents = &contents, .on_row = on_row, .arg = arg};
    char wal[STORE_PATH_MAX + 8];
    int rc;

    if (access(file, F_OK) < 0) /* Check first, because opening would create the file. */
        return err_set(err, -errno, "%s: %s", file, strerror(errno));
    rc = store_db_open(&db, err);
    if (rc < 0)
        return rc;
    memcpy(contents.id, db.id, sizeof(contents.id));
    contents.seq = db.seq;
    if (db.created)
        rc = err_set(err, -EBADMSG, "%s is empty", file);
    if (rc == 0)
        rc = store_db_check(&db, INT32_MAX, err);
    if (rc == 0)
        rc = store_db_scan(&db, 0, examine_row, &x, err);
    if (rc == 0 && x.bad > 0)
        rc = err_set(err, -EBADMSG, "%s contains corrupt records (%llu found)", file,
                     (unsigned long long)x.bad);
    if (rc == 0)
        rc = store_db_checkpoint(&db, true, err);
    store_db_close(&db);
    if (rc == 0) {
        (void)snprintf(wal, sizeof(wal), "%s-wal", file);
        (void)unlink(wal); /* The WAL is empty after the checkpoint. */
        *ret = contents;
    }
    return rc;
}
