/* Implements "tocsinctl restore". The backup is unpacked inside the data directory and checked
 * before any existing file is touched. The new high-water mark has its `missing` flag set, so the
 * daemon starts as it would after data loss. It raises its epoch and recovers the missing data from
 * the other nodes (see docs/formats/store.md). */
#include "common/cli/admin/backup.h"

#include "common/cli/lib/temp_directory.h"
#include "common/cli/lib/time_args.h"
#include "common/io/store/high_water_mark.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_BYTES_MAX KIB(64)

struct restore_state {
    const char *file, *data;
    bool force;
    bool keeps_history; /* The existing history stays, and the backup's is not used. */
    int lock;
    const char *replaced; /* Directory to which the previous files were moved, or NULL. */
    struct hwm_mark mark; /* Latest high-water mark of the previous database, or all zeros. */
    struct backup_manifest manifest;
};

static int move(const char *name, const char *from, const char *to, struct err *err)
{
    const char *a = cli_text("%s/%s", from, name);
    const char *b = cli_text("%s/%s", to, name);

    if (rename(a, b) < 0 && errno != ENOENT)
        return err_set(err, -errno, "cannot move %s to %s: %s", a, b, strerror(errno));
    return 0;
}

/* ---- Handling the existing database ---- */

/* Rejects restoring an edge's backup over a global node's database, or vice versa. An unreadable
 * database passes the check, because it is usually the reason for the restore. */
static int check_program(const struct restore_state *r, struct err *err)
{
    struct backup_manifest existing = {0};

    if (backup_examine(cli_text("%s/" BACKUP_STORE, r->data), &existing, NULL) < 0 ||
        existing.rows == 0 || strcmp(existing.program, r->manifest.program) == 0)
        return 0;
    return err_set(err, -EINVAL, "%s is a backup of %s, but %s is the data directory of %s",
                   r->file, r->manifest.program, r->data, existing.program);
}

/* Moves a file of the data directory to the "replaced-…" subdirectory, which is created on the
 * first call. */
static int move_to_replaced(struct restore_state *r, const char *name, struct err *err)
{
    if (r->replaced == NULL) {
        const char *path = cli_text("%s/replaced-%lld", r->data, (long long)clock_wall_ms());

        if (mkdir(path, 0700) < 0)
            return err_set(err, -errno, "%s: %s", path, strerror(errno));
        r->replaced = path;
    }
    return move(name, r->data, r->replaced, err);
}

/* Moves the existing database and the high-water mark out of the way. Key files stay in place
 * because the restored database may need them. */
static int move_existing_files(struct restore_state *r, struct err *err)
{
    static const char *const names[] = {"tocsin.db", "tocsin.db-wal", "hwm"};
    bool found = false;
    struct hwm old;
    int rc = 0;

    if (backup_file_exists(r->data, "hwm")) {
        hwm_open(&old, cli_text("%s/hwm", r->data), &r->mark, &found);
        hwm_close(&old);
    }
    for (size_t i = 0; i < ARRAY_SIZE(names) && rc == 0; i++)
        rc = move_to_replaced(r, names[i], err);
    return rc;
}

static int install_history(struct restore_state *r, const char *work, struct err *err)
{
    static const char *const names[] = {BACKUP_HISTORY, BACKUP_HISTORY "-wal",
                                        BACKUP_HISTORY "-shm"};
    int rc = 0;

    for (size_t i = 0; i < ARRAY_SIZE(names) && rc == 0; i++) {
        if (backup_file_exists(r->data, names[i]))
            rc = move_to_replaced(r, names[i], err);
    }
    return rc == 0 ? move(BACKUP_HISTORY, work, r->data, err) : rc;
}

static bool has_store(const char *data)
{
    return backup_file_exists(data, "tocsin.db") || backup_file_exists(data, "tocsin.db-wal") ||
           backup_file_exists(data, "hwm");
}

/* ---- Installing the backup ---- */

static int write_mark(const struct restore_state *r, const char *directory, struct err *err)
{
    const char *path = cli_text("%s/hwm", directory);
    struct hwm_mark mark = r->mark, ignored;
    struct hwm hwm;
    bool found;
    int rc;

    /* Sequence numbers must continue after the highest one ever assigned. */
    mark.seq = r->manifest.seq > mark.seq ? r->manifest.seq : mark.seq;
    memcpy(mark.store_id, r->manifest.id, sizeof(mark.store_id));
    mark.clean = false;
    mark.missing = mark.restored = true;
    hwm_open(&hwm, path, &ignored, &found);
    rc = hwm_write(&hwm, &mark);
    hwm_close(&hwm);
    return rc < 0 ? err_set(err, rc, "%s: %s", path, strerror(-rc)) : 0;
}

static bool read_key(const char *directory, const char *name, struct buf *ret)
{
    return file_read_regular(cli_text("%s/%s", directory, name), KEY_BYTES_MAX, ret, NULL) == 0;
}

/* Moves a key from the backup into the data directory. A different key with the same name is saved
 * first, because it may be the only copy. */
static int install_key(struct restore_state *r, const char *work, const char *name, struct err *err)
{
    struct buf existing CLEARED = BUF_EMPTY, restored CLEARED = BUF_EMPTY;
    bool same = read_key(r->data, name, &existing) && read_key(work, name, &restored) &&
                str_eq(buf_str(&existing), buf_str(&restored));
    int rc = !same && backup_file_exists(r->data, name) ? move_to_replaced(r, name, err) : 0;

    return rc == 0 ? move(name, work, r->data, err) : rc;
}

/* Moves the unpacked files into the data directory. The database is moved last, so an interrupted
 * restore leaves no database and can be repeated. That needs --force if the high-water mark file is
 * already in place. */
static int install_files(struct restore_state *r, const char *work, struct err *err)
{
    const char *data = r->data;
    DIR *dir = opendir(work);
    const struct dirent *e;
    int rc = 0;

    if (dir == NULL)
        return err_set(err, -errno, "%s: %s", work, strerror(errno));
    while (rc == 0 && (e = readdir(dir)) != NULL) {
        if (backup_is_key(e->d_name))
            rc = install_key(r, work, e->d_name, err);
    }
    (void)closedir(dir);
    if (rc == 0 && !r->keeps_history)
        rc = install_history(r, work, err);
    if (rc == 0)
        rc = move("hwm", work, data, err);
    if (rc == 0)
        rc = move(BACKUP_STORE, work, data, err);
    return rc == 0 ? dir_sync(data, err) : rc;
}

/* When running as root, gives the files in the data directory to the directory's owner, so that the
 * daemon can write to them. */
static void chown_files(const char *data)
{
    struct stat st;
    const struct dirent *e;
    DIR *dir;

    if (geteuid() != 0 || stat(data, &st) < 0 || (dir = opendir(data)) == NULL)
        return;
    while ((e = readdir(dir)) != NULL) {
        if (strcmp(e->d_name, "..") != 0 &&
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): the directory is open */
            fchownat(dirfd(dir), e->d_name, st.st_uid, st.st_gid, AT_SYMLINK_NOFOLLOW) < 0)
            cli_warn("cannot change the owner of %s/%s to the owner of the data directory: %s",
                     data, e->d_name, strerror(errno));
    }
    (void)closedir(dir);
    if (st.st_uid == 0)
        cli_warn("%s is owned by root; change its owner to the user that runs the daemon", data);
}

static int restore(struct restore_state *r, const char *work, struct err *err)
{
    int rc = backup_open(r->file, work, &r->manifest, err);

    if (rc == 0 && backup_file_exists(r->data, "tocsin.db"))
        rc = check_program(r, err);
    if (rc == 0)
        rc = backup_choose_history(r->data, work, &r->keeps_history, err);
    if (rc == 0 && has_store(r->data))
        rc = move_existing_files(r, err);
    if (rc == 0)
        rc = write_mark(r, work, err);
    return rc == 0 ? install_files(r, work, err) : rc;
}

/* Acquires the same directory lock as the daemon, so that no daemon can run there during the
 * restore. Fails if a database exists and --force is not given. */
static int lock_data_directory(struct restore_state *r, struct err *err)
{
    int rc = dir_make(r->data, 0700, err);

    if (rc == 0)
        rc = file_lock(cli_text("%s/lock", r->data), &r->lock, err);
    if (rc == -EBUSY)
        return err_wrap(err, "stop the daemon first");
    if (rc == 0 && has_store(r->data) && !r->force) {
        close(r->lock);
        return err_set(err, -EEXIST,
                       "%s already contains a database; use --force to replace it (the old "
                       "database is kept in a subdirectory)",
                       r->data);
    }
    return rc;
}

int cli_backup_restore(const struct cli_args *a)
{
    struct restore_state r = {.data = cli_get(a, "data"), .force = cli_on(a, "force")};
    struct temp_directory directory;
    struct err err;
    int rc;

    if (backup_find(a->args[0], r.data, &r.file, &err) < 0 || lock_data_directory(&r, &err) < 0)
        return cli_fail("%s", err.text);
    rc = temp_directory_open(&directory, cli_text("%s/restore.part", r.data), &err);
    if (rc == 0) {
        rc = restore(&r, directory.path, &err);
        temp_directory_close(&directory);
    }
    chown_files(r.data);
    close(r.lock);
    if (r.replaced != NULL)
        printf("the previous files were moved to %s; delete that directory when you no longer need "
               "them\n",
               r.replaced);
    if (rc < 0)
        return cli_fail("%s", err.text);
    if (r.keeps_history)
        printf("the existing history and audit log were kept\n");
    printf("restored %s from %s (backup of %s on %s, created %s)\n"
           "Start the daemon. It will catch up on later changes from the other nodes.\n",
           r.data, r.file, r.manifest.program, r.manifest.host,
           cli_timestamp(r.manifest.made_wall_ms));
    (void)fflush(stdout);
    if (strcmp(r.manifest.program, "tocsin-global") == 0)
        cli_warn("users who were locked or offboarded after the backup can log in again, and old "
                 "passwords work, until this node reaches another global node that has these "
                 "changes; if there is none, repeat them");
    return 0;
}
