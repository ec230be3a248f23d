/* Creates and locks the data directory, checks its permissions, and detects when open files in it
 * are deleted or replaced. */
#include "common/io/store/store_internal.h"

#include <errno.h>
#include <unistd.h>

static const char *const names[STORE_FILES] = {"lock", "hwm", "tocsin.db", "tocsin.db-wal"};

static const char *path_of(const struct store *s, size_t i, char *path, size_t size)
{
    (void)snprintf(path, size, "%s/%s", s->directory, names[i]);
    return path;
}

static int lock_directory(struct store *s, struct err *err)
{
    char path[STORE_PATH_MAX];
    int fd, rc;

    (void)path_of(s, 0, path, sizeof(path));
    if (s->lock_fd >= 0 && file_id_eq(file_id(path), file_id_open(s->lock_fd)))
        return 0;
    rc = file_accessible(path, err);
    if (rc == 0)
        rc = file_lock(path, &fd, err);
    if (rc != 0)
        return rc;
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    s->lock_fd = fd;
    return 0;
}

int store_acquire_directory(struct store *s, struct err *err)
{
    char path[STORE_PATH_MAX];
    int rc = dir_make(s->directory, 0700, err);

    if (rc < 0)
        return err_wrap(err, "cannot create the data directory");
    /* Check the directory here, because SQLite's error would not name its owner. A read-only
     * directory is acceptable if all files already exist. */
    for (size_t i = 0; i < STORE_FILES && rc == 0; i++) {
        if (access(path_of(s, i, path, sizeof(path)), F_OK) < 0)
            rc = dir_accessible(s->directory, err);
    }
    if (rc < 0)
        return rc;
    rc = lock_directory(s, err);
    /* An unwritable file is an operator error, usually a backup restored by root. Fail here,
     * because otherwise it would be treated as corruption and the whole database would be set
     * aside. */
    for (size_t i = 1; i < STORE_FILES && rc == 0; i++)
        rc = file_accessible(path_of(s, i, path, sizeof(path)), err);
    return rc;
}

int store_check_files(struct store *s, struct err *err)
{
    char path[STORE_PATH_MAX];

    for (size_t i = 0; i < STORE_FILES; i++) {
        struct file_id id = file_id(path_of(s, i, path, sizeof(path)));

        if (s->files[i].inode == 0)
            s->files[i] = id;
        else if (!file_id_eq(id, s->files[i]))
            return err_set(err, -ENOENT, "%s was deleted or replaced while it was in use", path);
    }
    return 0;
}
