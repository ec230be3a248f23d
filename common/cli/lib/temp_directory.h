/* A folder that is there while a command works in it. One that a killed command left is taken over,
 * emptied. */
#pragma once

#include "common/base/err.h"

struct work_folder {
    char path[1024];
    int fd; /* locked: somebody works here */
};

/* Made with mode 0700. -EBUSY while another process works in it. */
MUST_CHECK int work_folder_open(struct work_folder *w, const char *path, struct err *err);
void work_folder_close(struct work_folder *w); /* removes it with all that is in it */
