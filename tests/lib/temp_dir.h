/* Temporary directories for tests. */
#pragma once

#include "common/base/base.h"

/* Creates a directory under TMPDIR or /tmp and returns its path, which temp_dir_remove frees. */
char *temp_dir_new(void);
void temp_dir_remove(char *folder); /* Deletes the directory recursively and frees the path. */
/* Returns the path of a file in the directory. The caller frees it. */
char *temp_dir_file(const char *folder, const char *name);
