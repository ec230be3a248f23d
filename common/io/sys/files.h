/* Reads and writes small files in one piece. Reads have a size limit. Writes are atomic, so a crash
 * leaves either the old or the new content. Also provides directory creation and lock files. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

#include <sys/types.h>

/* Identifies the file that a path refers to. The ID changes when the file is deleted or
 * replaced. */
struct file_id { /* All zero if the file does not exist. */
    dev_t device;
    ino_t inode;
};
struct file_id file_id(const char *path);
struct file_id file_id_open(int fd);
bool file_id_eq(struct file_id a, struct file_id b);

/* Appends the content of the file to *ret. Returns -EFBIG if the file is larger than max_bytes and
 * -EISDIR for a directory, and leaves *ret unchanged in both cases. Also works on pipes and /proc
 * files. */
MUST_CHECK int file_read(const char *path, size_t max_bytes, struct buf *ret, struct err *err);

/* Works like file_read, but returns -EINVAL unless the path is a regular file. This keeps the
 * caller from blocking on a pipe that has no writer. */
MUST_CHECK int file_read_regular(const char *path, size_t max_bytes, struct buf *ret,
                                 struct err *err);

/* Both functions above reject a confined path (common/base/confined_path.h) that leads out of its
 * directory. path_is_inside returns false for such a path, and true if the file does not exist. */
bool path_is_inside(const char *path);

/* Returns true if the file is world-readable or world-writable. Used to warn about private keys. */
bool file_is_public(const char *path);

/* Checks that this process can read and write the file. A missing file is not an error. The error
 * message names the file's owner and the process's user, because the usual cause is that root
 * copied the file. */
MUST_CHECK int file_accessible(const char *path, struct err *err);
/* Checks that this process can list the directory and create files in it. */
MUST_CHECK int dir_accessible(const char *path, struct err *err);

/* Replaces the file atomically. Writes and syncs a temporary file in the same directory, renames
 * it, and syncs the directory. If the write or the rename fails, the old file is unchanged and the
 * temporary file is removed. */
MUST_CHECK int file_write_atomic(const char *path, struct str content, mode_t mode,
                                 struct err *err);

MUST_CHECK int file_write_all(int fd, struct str content); /* Returns 0 or a negative errno. */

/* Works like mkdir -p. New directories get `mode`, and existing ones are not changed. */
MUST_CHECK int dir_make(const char *path, mode_t mode, struct err *err);

/* Syncs the directory, which makes renames and newly created files in it durable. */
MUST_CHECK int dir_sync(const char *path, struct err *err);
MUST_CHECK int dir_sync_parent(const char *path, struct err *err);

/* Acquires an exclusive flock(2) on the file, creating it if necessary, and writes the process ID
 * into it for information. The lock is released when *ret_fd is closed or the process exits.
 * Returns -EBUSY if another process holds the lock. */
MUST_CHECK int file_lock(const char *path, int *ret_fd, struct err *err);
