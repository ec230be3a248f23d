/* Manages template sets, and parses individual templates against a set (see template.h). */
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/template/defaults/defaults.h"
#include "common/core/template/exec.h"
#include "common/core/template/html.h"

#include <assert.h>

const struct tree *template_find_tree(const struct template *t, struct str name)
{
    const struct tree *blank = NULL;

    for (const struct tree *own = t->trees; own != NULL; own = own->next) {
        if (!str_eq(own->name, name))
            continue;
        if (!own->empty)
            return own;
        blank = own;
        break;
    }
    for (size_t i = 0; t->set != NULL && i < t->set->trees.n; i++) {
        if (str_eq(t->set->trees.v[i]->name, name))
            return t->set->trees.v[i];
    }
    return blank;
}

struct template_set *template_set_new(void)
{
    struct template_set *s = xcalloc(1, sizeof(*s));

    s->arena = arena_new(0);
    return s;
}

struct template_set *template_set_derive(const struct template_set *base)
{
    struct template_set *s = template_set_new();

    s->hash = base->hash;
    for (size_t i = 0; i < base->trees.n; i++)
        *VEC_PUSH(&s->trees) = base->trees.v[i];
    return s;
}

void template_set_free(struct template_set *s)
{
    if (s == NULL)
        return;
    VEC_CLEAR(&s->trees);
    VEC_CLEAR(&s->warnings);
    arena_free(s->arena);
    free(s);
}

void template_set_add_warning(struct template_set *s, const struct template_warning *d)
{
    struct template_warning *copy = VEC_PUSH(&s->warnings);

    *copy = *d;
    copy->text = arena_str(s->arena, d->text);
}

const struct template_warning *template_set_warnings(const struct template_set *s, size_t *ret_n)
{
    *ret_n = s->warnings.n;
    return s->warnings.v;
}

static int text_parse(struct tree **ret, struct str name, struct str text, struct arena *a,
                      struct err *err)
{
    if (text.n > TEMPLATE_TEXT_BYTES_MAX)
        return err_set(err, -EFBIG,
                       "template: " STR_FMT ": the template is too large (%zu bytes, maximum %zu)",
                       STR_ARG(name), text.n, (size_t)TEMPLATE_TEXT_BYTES_MAX);
    return tree_parse(ret, name, text, false, a, err);
}

int template_set_add(struct template_set *s, struct str name, struct str text, struct err *err)
{
    struct tree *trees;
    int rc = text_parse(&trees, name, text, s->arena, err);

    if (rc < 0)
        return rc;
    s->hash = hash_mix(hash_mix(s->hash, xxh64(name.p, name.n, 0)), xxh64(text.p, text.n, 0));
    for (const struct tree *t = trees; t != NULL; t = t->next) {
        size_t i = 0;

        while (i < s->trees.n && !str_eq(s->trees.v[i]->name, t->name))
            i++;
        if (i == s->trees.n)
            *VEC_PUSH(&s->trees) = t;
        else if (!t->empty)
            s->trees.v[i] = t;
    }
    return 0;
}

uint64_t template_set_hash(const struct template_set *s)
{
    return s->hash;
}

/* The directory keeps the name apart from those of the user's files. */
static void add_default(struct template_set *s, const char *name, struct str text)
{
    struct err err = {0};
    int rc = template_set_add(s, arena_fmt(s->arena, "defaults/%s", name), text, &err);

    assert(rc == 0);
}

void template_set_add_defaults(struct template_set *s)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (const struct default_template_file *f = default_template_files; f->name != NULL; f++)
        add_default(s, f->name, str_from(f->text));
    defaults_add_group_email(&b);
    add_default(s, "group_email", buf_str(&b));
}

static struct str base_name(struct str path)
{
    size_t start = path.n;

    while (start > 0 && path.p[start - 1] != '/')
        start--;
    return str_sub(path, start, path.n);
}

struct template_set *template_set_load(const struct template_file *files, size_t n,
                                       struct error_list *m)
{
    struct template_set *s = template_set_new();
    bool good = n <= TEMPLATE_FILES_MAX;

    template_set_add_defaults(s);
    if (!good)
        error_list_add(m, 0, "too many template files (%zu, maximum %d)", n, TEMPLATE_FILES_MAX);
    for (size_t i = 0; i < n && i < TEMPLATE_FILES_MAX; i++) {
        struct err err = {0};

        if (template_set_add(s, base_name(files[i].name), files[i].text, &err) == 0)
            continue;
        error_list_add(m, 0, STR_FMT ": %s", STR_ARG(files[i].name), err.text);
        good = false;
    }
    if (good)
        return s;
    template_set_free(s);
    return NULL;
}

int template_parse(struct template **ret, const struct template_set *s, struct str text,
                   struct err *err)
{
    struct template *t = xcalloc(1, sizeof(*t));
    int rc;

    t->arena = arena_new(0);
    t->set = s;
    rc = text_parse(&t->trees, STR_EMPTY, text, t->arena, err);
    if (rc < 0) {
        template_free(t);
        return rc;
    }
    t->root = t->trees;
    *ret = t;
    return 0;
}

int template_parse_html(struct template **ret, const struct template_set *s, struct str text,
                        struct err *err)
{
    struct template *t = NULL;
    int rc = template_parse(&t, s, text, err);

    if (rc == 0)
        rc = html_plan(&t->root, t, t->arena, err);
    if (rc < 0)
        template_free(t);
    else
        *ret = t;
    return rc;
}

int template_check(struct str text, enum template_functions functions, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct tree *trees;

    if (text.n > TEMPLATE_TEXT_BYTES_MAX)
        return err_set(err, -EFBIG, "template: the template is too large (%zu bytes, maximum %zu)",
                       text.n, (size_t)TEMPLATE_TEXT_BYTES_MAX);
    return tree_parse(&trees, STR_EMPTY, text, functions == TEMPLATE_BUILTINS, a, err);
}

void template_free(struct template *t)
{
    if (t == NULL)
        return;
    arena_free(t->arena);
    free(t);
}
