/* A temporary directory that exists while a command runs. A lock keeps other processes out. A
 * directory left behind by a killed command is emptied and reused. */
#pragma once

#include "common/base/err.h"

struct temp_directory {
    char path[1024];
    int fd; /* Descriptor that holds the lock while the directory is in use. */
};

/* Creates the directory with mode 0700 and locks it. Returns -EBUSY if another process is using
 * it. */
MUST_CHECK int temp_directory_open(struct temp_directory *w, const char *path, struct err *err);
void temp_directory_close(struct temp_directory *w); /* Removes the directory and its contents. */
void temp_directory_remove(const char *path); /* Does the same for a directory that is not open. */
