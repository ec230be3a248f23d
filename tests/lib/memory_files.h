/* Loads a tree of configuration files from memory, and remembers their last good versions as a
 * global node does. */
#pragma once

#include "global/core/config/delegation/config_tree.h"

#include "common/base/confined_path.h"

#include <fnmatch.h>

#define MEMORY_FILES_MAX 64

struct memory_files {
    struct file_input v[MEMORY_FILES_MAX]; /* The first file is global.yml. */
    size_t n;
    struct buf last_good;
    bool allows_missing_users;
};

/* Adds or replaces a file. The strings are borrowed. */
static inline void memory_files_set(struct memory_files *m, struct str path, struct str text)
{
    size_t i = 0;

    while (i < m->n && !str_eq(m->v[i].path, path))
        i++;
    if (i == MEMORY_FILES_MAX)
        return;
    m->v[i] = (struct file_input){path, text};
    m->n += i == m->n;
}

static inline struct str memory_plain_path(struct str path, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    path_add_unmarked(&b, path.p);
    return buf_take(&b, a);
}

static inline int memory_read(void *arg, struct str path, struct arena *a, struct str *ret,
                              struct err *err)
{
    const struct memory_files *m = arg;

    for (size_t i = 0; i < m->n; i++) {
        if (str_eq(m->v[i].path, memory_plain_path(path, a))) {
            *ret = arena_str(a, m->v[i].text);
            return 0;
        }
    }
    return err_set(err, -ENOENT, "no such file");
}

static inline struct str_list memory_list(void *arg, struct str directory, struct str pattern,
                                          struct arena *a)
{
    const struct memory_files *m = arg;
    struct str_list ret = {.v = ARENA_ARRAY(a, struct str, MEMORY_FILES_MAX)};
    struct str plain = memory_plain_path(directory, a);

    for (size_t i = 0; i < m->n; i++) {
        struct str name = arena_str(a, str_sub(m->v[i].path, plain.n, m->v[i].path.n));

        if (str_starts(m->v[i].path, plain) && fnmatch(pattern.p, name.p, FNM_PATHNAME) == 0)
            ret.v[ret.n++] = name;
    }
    return ret;
}

/* Returns NULL if global.yml is rejected, in which case `report` has the errors. */
static inline struct global_config *memory_files_load(struct memory_files *m,
                                                      struct config_report *report)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct config_tree_options o = {.mode = MATCHER_FALLBACK,
                                    .allows_missing_users = m->allows_missing_users,
                                    .source = {.read = memory_read, .list = memory_list, .arg = m}};
    struct global_config *c = NULL;
    struct buf versions = BUF_EMPTY;

    if (!file_versions_parse(buf_str(&m->last_good), a, &o.last_good))
        abort();
    if (config_tree_load(m->v[0].text, &o, &c, report) < 0)
        return NULL;
    config_tree_write_versions(&versions, c, &o.last_good);
    buf_clear(&m->last_good);
    m->last_good = versions;
    return c;
}
