/* Holds the contents of the files that receivers refer to (api_url_file, password_file and so on),
 * as last read by the I/O layer. A table is immutable. The I/O layer passes in a new table whenever
 * a file changes (ENGINE_FILES). */
#pragma once

#include "common/base/arena.h"
#include "common/base/err.h"

#define SECRET_FILE_BYTES_MAX KIB(64)
#define SECRET_FILES_MAX 10000

struct secret_file {
    struct str path;    /* Path as written in the configuration. */
    struct str content; /* Complete content, including any trailing newline. */
    struct str error;   /* Why the file could not be read. Empty on success. */
};

struct secret_files;

/* Creates a table with copies of the given files. If a path occurs more than once, a lookup may
 * return any of its entries. */
struct secret_files *secret_files_new(const struct secret_file *v, size_t n);
void secret_files_free(struct secret_files *f); /* Accepts NULL. */

/* Gets the content of a file, borrowed from the table. Returns -ENOENT and sets *err if the file
 * has not been read or could not be read. `files` may be NULL. */
MUST_CHECK int secret_files_get(const struct secret_files *files, struct str path, struct str *ret,
                                struct err *err);
