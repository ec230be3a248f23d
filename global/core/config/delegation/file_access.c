/* Decides which files a team file may refer to, and reads them from disk or from a stored version.
 *
 * A team file may use only files in its own directory. If that directory also contains global.yml
 * or another team's file, it may use none, because it could otherwise read their secrets. */
#include "common/base/confined_path.h"
#include "global/core/config/delegation/tree_internal.h"

#define SHOWN(s) STR_ARG(str_sub((s), 0, 200))
#define PATH_BYTES_MAX 500

struct str path_directory(struct str path)
{
    while (path.n > 0 && path.p[path.n - 1] != '/')
        path.n--;
    return path;
}

/* Returns whether the path is relative and has only one spelling. */
static bool is_plain_relative(struct str path)
{
    struct str rest = path, part;

    if (path.n == 0 || path.n > PATH_BYTES_MAX || str_ends(path, STR("/")))
        return false;
    for (size_t i = 0; i < path.n; i++) {
        if ((unsigned char)path.p[i] < ' ')
            return false;
    }
    while (str_split(&rest, '/', &part)) {
        if (part.n == 0 || str_eq_c(part, ".") || str_eq_c(part, ".."))
            return false;
    }
    return true;
}

struct str load_check_path(struct load *d, int line, struct str written)
{
    struct str path = str_starts(written, STR("./")) ? str_sub(written, 2, written.n) : written;

    if (d->place.is_shared)
        config_error(&d->l.base, line,
                     "cannot use \"" STR_FMT
                     "\", because this file shares its directory with other "
                     "configuration files; move it to a directory of its own",
                     SHOWN(written));
    else if (!is_plain_relative(path))
        config_error(&d->l.base, line,
                     "the path \"" STR_FMT
                     "\" must be inside this file's directory; use a relative "
                     "path without \"..\"",
                     SHOWN(written));
    else
        return arena_str(d->l.base.arena, path);
    return STR_EMPTY;
}

static struct str full_path(const struct load *d, struct str path, struct arena *a)
{
    return arena_fmt(a, STR_FMT STR_FMT STR_FMT, STR_ARG(d->place.base),
                     STR_ARG(d->place.directory), STR_ARG(path));
}

/* A stored version is not checked for links, because that could leave the team without any usable
 * version. Each read of the file checks them again. */
struct str load_resolve_path(struct config_loader *l, int line, struct str written)
{
    struct load *d = (struct load *)l;
    const struct config_source *s = &d->tree->options->source;
    struct str path = written.n > 0 ? load_check_path(d, line, written) : STR_EMPTY;

    if (path.n == 0)
        return arena_str(l->arena, written); /* Avoids a further error about a missing value. */
    path = full_path(d, path, l->arena);
    if (d->from == NULL && s->is_inside != NULL && !s->is_inside(s->arg, path))
        config_error(l, line, "\"" STR_FMT "\" is a link to a file outside this file's directory",
                     SHOWN(written));
    return path;
}

bool load_read(struct load *d, int line, struct str path, struct str *ret)
{
    const struct config_source *s = &d->tree->options->source;
    const struct file_input *stored = d->from != NULL ? file_version_input(d->from, path) : NULL;
    struct arena *a = d->tree->arena;
    struct err err = {0};

    if (stored != NULL) {
        *ret = arena_str(a, stored->text);
    } else if (d->from != NULL) {
        config_error(&d->l.base, line, "the stored version lacks " STR_FMT, SHOWN(path));
        return false;
    } else if (s->read(s->arg, full_path(d, path, a), a, ret, &err) < 0) {
        config_error(&d->l.base, line, "%s", err.text);
        return false;
    }
    file_version_add(d->version, (struct file_input){arena_str(a, path), *ret}, a);
    return true;
}

static struct str join_lines(struct str_list lines, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < lines.n; i++) {
        if (is_plain_relative(lines.v[i]))
            buf_add_fmt(&b, STR_FMT "\n", STR_ARG(lines.v[i]));
    }
    return buf_take(&b, a);
}

static struct str_list split_lines(struct str text, struct arena *a)
{
    struct str_list ret = {.v = ARENA_ARRAY(a, struct str, text.n / 2 + 1)};
    struct str line;

    while (str_split(&text, '\n', &line)) {
        if (line.n > 0)
            ret.v[ret.n++] = arena_str(a, line);
    }
    return ret;
}

static bool has_wildcard(struct str path)
{
    return str_find_char(path, '*') < path.n || str_find_char(path, '?') < path.n ||
           str_find_char(path, '[') < path.n;
}

/* A path without wildcards is returned even if the file is missing, so that reading it fails. */
struct str_list load_list(struct load *d, int line, struct str pattern)
{
    const struct config_source *s = &d->tree->options->source;
    struct arena *a = d->tree->arena;
    struct str path = load_check_path(d, line, pattern);
    struct file_input input = {arena_fmt(a, "/" STR_FMT, STR_ARG(path)), path};

    if (path.n == 0 || !has_wildcard(path))
        return split_lines(path, a);
    if (has_wildcard(path_directory(path))) {
        config_error(&d->l.base, line, "\"" STR_FMT "\": only the file name can contain wildcards",
                     SHOWN(pattern));
        return (struct str_list){.n = 0};
    }
    if (d->from == NULL)
        input.text = join_lines(s->list(s->arg, full_path(d, STR_EMPTY, a), path, a), a);
    else if (file_version_input(d->from, input.path) != NULL)
        input.text = arena_str(a, file_version_input(d->from, input.path)->text);
    if (d->version != NULL)
        file_version_add(d->version, input, a);
    return split_lines(input.text, a);
}

/* ---- delegation ---- */

void load_check_delegations(struct load *d)
{
    for (size_t i = 0; i < d->l.c->teams_n; i++) {
        struct team *t = &d->l.teams[i];

        if (t->delegate.n == 0)
            continue;
        t->delegate = load_check_path(d, t->line, t->delegate);
        if (t->delegate.n > 0 && str_eq(t->delegate, d->place.file_name))
            config_error(&d->l.base, t->line,
                         "team \"" STR_FMT "\" is delegated to this file itself, which is a loop",
                         SHOWN(t->name));
        for (size_t k = 0; k < i && t->delegate.n > 0; k++) {
            if (str_eq(d->l.teams[k].delegate, t->delegate))
                config_error(&d->l.base, t->line,
                             "teams \"" STR_FMT "\" and \"" STR_FMT
                             "\" are delegated to the same file",
                             SHOWN(d->l.teams[k].name), SHOWN(t->name));
        }
    }
}

struct place place_below(const struct place *from, struct str path, struct arena *a)
{
    struct str directory = path_directory(path);

    /* The mark begins with a slash, so it needs a directory name before it. */
    return (struct place){
        .base = from->base,
        .directory =
            arena_fmt(a, STR_FMT STR_FMT CONFINED_MARK, STR_ARG(from->directory),
                      STR_ARG(directory.n > 0 ? str_sub(directory, 0, directory.n - 1) : STR("."))),
        .file_name = str_sub(path, directory.n, path.n)};
}

bool load_directory_is_shared(const struct load *d, const struct team *t)
{
    struct str directory = path_directory(t->delegate);

    for (size_t i = 0; i < d->l.c->teams_n && directory.n > 0; i++) {
        if (&d->l.teams[i] != t && str_starts(d->l.teams[i].delegate, directory))
            return true;
    }
    return directory.n == 0;
}
