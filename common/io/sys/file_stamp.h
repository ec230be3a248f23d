/* Detects that a polled file was modified or replaced, by comparing its inode, size and
 * modification time. An in-place write is missed if it happens within the same clock tick and keeps
 * the size. Replacing the file by a rename is always detected. */
#pragma once

#include "common/base/base.h"

#include <sys/types.h>
#include <time.h>

struct file_stamp { /* All zero if the file does not exist. */
    dev_t device;
    ino_t inode;
    off_t size;
    struct timespec modified;
};

/* Reads the file's stamp, following symbolic links. A NULL path is treated as a missing file. */
void file_stamp_read(const char *path, struct file_stamp *ret);
bool file_stamp_eq(const struct file_stamp *a, const struct file_stamp *b);
/* Reads the stamps of `n` files again, and returns whether any of them has changed. */
bool file_stamps_update(struct file_stamp *stamps, const char *const *paths, size_t n);

struct stamped_files {
    struct stamped_file {
        char *path;
        struct file_stamp stamp;
    } * v;
    size_t n, cap;
};

/* Adds a path with its current stamp. Call it before reading the file. */
void stamped_files_add(struct stamped_files *files, const char *path);
/* Updates the stamps, and returns whether any of them has changed. */
bool stamped_files_poll(struct stamped_files *files);
void stamped_files_clear(struct stamped_files *files);
