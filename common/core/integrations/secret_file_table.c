#include "common/core/integrations/secret_file_table.h"

#include "common/base/arrays.h"
#include "common/base/confined_path.h"

#include <errno.h>
#include <stdlib.h>

struct secret_files {
    struct arena *arena;
    struct secret_file *v; /* Sorted by path. */
    size_t n;
};

struct secret_files *secret_files_new(const struct secret_file *v, size_t n)
{
    struct arena *a = arena_new(0);
    struct secret_files *f = ARENA_NEW(a, struct secret_files);

    *f = (struct secret_files){.arena = a, .v = ARENA_ARRAY(a, struct secret_file, n), .n = n};
    for (size_t i = 0; i < n; i++)
        f->v[i] = (struct secret_file){.path = arena_str(a, v[i].path),
                                       .content = arena_str(a, v[i].content),
                                       .error = arena_str(a, v[i].error)};
    qsort(f->v, n, sizeof(*f->v), order_by_str);
    return f;
}

void secret_files_free(struct secret_files *f)
{
    if (f != NULL)
        arena_free(f->arena);
}

int secret_files_get(const struct secret_files *files, struct str path, struct str *ret,
                     struct err *err)
{
    const struct secret_file *found = NULL;

    if (files != NULL && files->n > 0)
        found = bsearch(&path, files->v, files->n, sizeof(*found), order_by_str);
    if (found == NULL)
        return err_set(err, -ENOENT, "secret file " STR_FMT " has not been loaded", STR_ARG(path));
    if (found->error.n > 0) {
        struct buf shown CLEARED = BUF_EMPTY;

        path_add_unmarked(&shown, found->path.p);
        return err_set(err, -ENOENT, "could not read %s: " STR_FMT, shown.p, STR_ARG(found->error));
    }
    *ret = found->content;
    return 0;
}
