/* A version of a team file or user file holds everything that was read to load it, so that the file
 * can be loaded again after it has been broken on disk. docs/formats/global-store.md specifies how
 * the last good versions are stored. */
#pragma once

#include "common/base/arena.h"
#include "common/base/buf.h"

struct file_input { /* A file's path and contents, or a wildcard pattern and its matches. */
    struct str path, text;
};

struct file_version {
    struct str name;           /* See config_file.name. */
    struct file_input *inputs; /* The first input is the file itself. */
    size_t inputs_n;
    /* The names that the version defines, each followed by a line break, as in "user/ann\n". */
    struct str names;
};

struct file_versions {
    struct file_version *v; /* Sorted by name. */
    size_t n;
};

/* Appends an input. The strings are borrowed. */
void file_version_add(struct file_version *v, struct file_input input, struct arena *a);
/* Returns the input with this path, or NULL. */
const struct file_input *file_version_input(const struct file_version *v, struct str path);
/* Returns a nonzero hash of the inputs. */
uint64_t file_version_hash(const struct file_version *v);
/* Returns whether `v` defines the name. `v` may be NULL. */
bool file_version_defines(const struct file_version *v, struct str name);

const struct file_version *file_versions_find(const struct file_versions *all, struct str name);
/* Parses stored versions, which then point into `text`. Returns false if the text is damaged, in
 * which case *ret has the versions before the damage. */
bool file_versions_parse(struct str text, struct arena *a, struct file_versions *ret);
void file_versions_write_header(struct buf *b);
void file_version_write(struct buf *b, const struct file_version *v);
