#include "common/io/sys/template_files.h"

#include "common/base/arrays.h"
#include "common/base/text/text_encoding.h"
#include "common/base/vec.h"
#include "common/io/sys/files.h"

#include <errno.h>
#include <glob.h>
#include <unistd.h>

struct template_files {
    struct template_file *v;
    size_t n, cap;
    struct {
        struct template_warning *v;
        size_t n, cap;
    } warnings;
    size_t pattern; /* Index of the pattern being expanded. */
};

static void add_warning(struct template_files *f, struct arena *a, int kind, struct str text)
{
    *ARENA_PUSH(a, &f->warnings) =
        (struct template_warning){.kind = kind, .pattern = f->pattern, .text = text};
}

/* Returns the file's content as UTF-8. Content in an unsupported encoding is returned unchanged, as
 * in Alertmanager. */
static struct str decode(struct template_files *f, struct arena *a, const char *path,
                         struct str bytes)
{
    struct str text = bytes;
    struct err err;
    int line;

    if (text_file_decode(bytes, a, &text, &line, &err) < 0)
        add_warning(f, a, TEMPLATE_FILE_SUSPICIOUS,
                    arena_fmt(a, "template %s:%d: %s", path, line, err.text));
    else if (str_trim(text).n == 0)
        add_warning(f, a, TEMPLATE_FILE_SUSPICIOUS,
                    arena_fmt(a, "template %s: the file is empty", path));
    return arena_str(a, text);
}

static void add_file(struct template_files *f, struct arena *a, const char *path,
                     struct error_list *m)
{
    struct err err;
    struct buf text CLEARED = BUF_EMPTY;

    if (file_read(path, TEMPLATE_TEXT_BYTES_MAX, &text, &err) < 0)
        error_list_add(m, 0, "template %s: %s", path, err.text);
    else
        *ARENA_PUSH(a, f) = (struct template_file){.name = arena_str(a, str_from(path)),
                                                   .text = decode(f, a, path, buf_str(&text))};
}

/* Returns true if the last path component is "." or "..". As in Go, the pattern `*` matches hidden
 * files, but it must not match these two entries. */
static bool is_dot_or_dotdot(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;

    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

/* Returns true if the pattern has a wildcard in its file name and its directory exists. Such a
 * pattern is probably correct even without matches, because users often configure a template
 * directory long before they add files to it. */
static bool may_have_files(const char *pattern, struct arena *a)
{
    const char *slash = strrchr(pattern, '/'), *name = slash != NULL ? slash + 1 : pattern;
    struct str directory = {.p = pattern, .n = (size_t)(name - pattern)};

    return strpbrk(name, "*?[") != NULL &&
           (directory.n == 0 || access(arena_str(a, directory).p, F_OK) == 0);
}

static void add_pattern(struct template_files *f, struct arena *a, const char *pattern,
                        struct error_list *m)
{
    glob_t names = {0};
    int rc = glob(pattern, GLOB_PERIOD, NULL, &names);
    size_t before = f->n + m->n + m->left_out;

    if (rc != 0 && rc != GLOB_NOMATCH)
        error_list_add(m, 0, "templates: cannot expand the pattern %s", pattern);
    for (size_t i = 0; rc == 0 && i < names.gl_pathc && f->n <= TEMPLATE_FILES_MAX; i++) {
        if (!is_dot_or_dotdot(names.gl_pathv[i]))
            add_file(f, a, names.gl_pathv[i], m);
    }
    globfree(&names);
    if (f->n + m->n + m->left_out == before)
        add_warning(f, a,
                    may_have_files(pattern, a) ? TEMPLATE_PATTERN_UNMATCHED
                                               : TEMPLATE_PATTERN_INVALID,
                    arena_fmt(a, "templates: no files match %s", pattern));
}

int template_files_load(struct str_list patterns, struct template_set **ret, struct error_list *m)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    size_t before = m->n + m->left_out;
    struct template_files f = {0};
    struct template_set *set;

    for (size_t i = 0; i < patterns.n; i++) {
        f.pattern = i;
        add_pattern(&f, a, arena_str(a, patterns.v[i]).p, m);
    }
    set = template_set_load(f.v, f.n, m);
    if (set == NULL || m->n + m->left_out > before) {
        template_set_free(set);
        return -EINVAL;
    }
    VEC_EACH (&f.warnings, const struct template_warning, it)
        template_set_add_warning(set, it);
    *ret = set;
    return 0;
}
