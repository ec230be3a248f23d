/* Temporary directories for tests. */
#pragma once

#include "common/base/base.h"

/* Creates a directory under TMPDIR or /tmp and returns its path, which folder_remove frees. */
char *folder_new(void);
void folder_remove(char *folder); /* Deletes the directory recursively and frees the path. */
/* Returns the path of a file in the directory. The caller frees it. */
char *folder_file(const char *folder, const char *name);
