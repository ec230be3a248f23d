#include "global/core/config/delegation/file_version.h"

#include "common/base/hash.h"

#include <stdlib.h>

#define HEADER "tocsin last good files 1\n"

/* Makes room for one more element. The capacity is the length rounded up to a power of two. */
static void *grow(void *v, size_t n, size_t size, struct arena *a)
{
    void *larger;

    if (n > 0 && (n & (n - 1)) != 0)
        return v;
    larger = arena_alloc_array(a, n > 0 ? 2 * n : 1, size);
    return n > 0 ? memcpy(larger, v, n * size) : larger;
}

void file_version_add(struct file_version *v, struct file_input input, struct arena *a)
{
    v->inputs = grow(v->inputs, v->inputs_n, sizeof(input), a);
    v->inputs[v->inputs_n++] = input;
}

const struct file_input *file_version_input(const struct file_version *v, struct str path)
{
    for (size_t i = 0; i < v->inputs_n; i++) {
        if (str_eq(v->inputs[i].path, path))
            return &v->inputs[i];
    }
    return NULL;
}

uint64_t file_version_hash(const struct file_version *v)
{
    uint64_t hash = 0;

    for (size_t i = 0; i < v->inputs_n; i++)
        hash = xxh64(v->inputs[i].text.p, v->inputs[i].text.n, hash);
    return hash != 0 ? hash : 1;
}

bool file_version_defines(const struct file_version *v, struct str name)
{
    struct str rest = v != NULL ? v->names : STR_EMPTY, line;

    while (str_split(&rest, '\n', &line)) {
        if (str_eq(line, name))
            return true;
    }
    return false;
}

/* ---- stored versions ---- */

static int by_name(const void *a, const void *b)
{
    return str_cmp(((const struct file_version *)a)->name, ((const struct file_version *)b)->name);
}

const struct file_version *file_versions_find(const struct file_versions *all, struct str name)
{
    const struct file_version key = {.name = name};

    return all->n > 0 ? bsearch(&key, all->v, all->n, sizeof(key), by_name) : NULL;
}

static void write_text(struct buf *b, struct str text)
{
    buf_add_fmt(b, "%zu\n", text.n);
    buf_add_str(b, text);
    buf_add_char(b, '\n');
}

void file_versions_write_header(struct buf *b)
{
    buf_add_str(b, STR(HEADER));
}

void file_version_write(struct buf *b, const struct file_version *v)
{
    write_text(b, v->name);
    write_text(b, v->names);
    buf_add_fmt(b, "%zu\n", v->inputs_n);
    for (size_t i = 0; i < v->inputs_n; i++) {
        write_text(b, v->inputs[i].path);
        write_text(b, v->inputs[i].text);
    }
}

static bool read_number(struct str *rest, uint64_t *ret)
{
    size_t end = str_find_char(*rest, '\n');

    if (end == rest->n || !str_to_u64(str_sub(*rest, 0, end), ret))
        return false;
    *rest = str_sub(*rest, end + 1, rest->n);
    return true;
}

static bool read_text(struct str *rest, struct str *ret)
{
    uint64_t n;

    if (!read_number(rest, &n) || n >= rest->n || rest->p[n] != '\n')
        return false;
    *ret = str_sub(*rest, 0, n);
    *rest = str_sub(*rest, n + 1, rest->n);
    return true;
}

static bool read_version(struct str *rest, struct arena *a, struct file_version *ret)
{
    struct file_input input;
    uint64_t n;

    *ret = (struct file_version){.inputs_n = 0};
    if (!read_text(rest, &ret->name) || !read_text(rest, &ret->names) || !read_number(rest, &n))
        return false;
    while (ret->inputs_n < n && read_text(rest, &input.path) && read_text(rest, &input.text))
        file_version_add(ret, input, a);
    return n > 0 && ret->inputs_n == n;
}

bool file_versions_parse(struct str text, struct arena *a, struct file_versions *ret)
{
    struct str rest = str_sub(text, strlen(HEADER), text.n);
    bool intact = text.n == 0 || str_starts(text, STR(HEADER));
    struct file_version v;

    *ret = (struct file_versions){.n = 0};
    while (intact && rest.n > 0 && (intact = read_version(&rest, a, &v))) {
        ret->v = grow(ret->v, ret->n, sizeof(v), a);
        ret->v[ret->n++] = v;
    }
    if (ret->n > 1)
        qsort(ret->v, ret->n, sizeof(v), by_name);
    return intact;
}
