#include "common/io/sys/form_urlencoded.h"

#include "common/base/ascii_and_encodings.h"

void form_init(struct form *f, struct arena *a)
{
    f->arena = a;
    f->n = 0;
    f->overflow = false;
}

bool form_has(const struct form *f, struct str name)
{
    for (size_t i = 0; i < f->n; i++) {
        if (str_eq(f->v[i].name, name))
            return true;
    }
    return false;
}

void form_set(struct form *f, struct str name, struct str value)
{
    size_t i = 0;

    while (i < f->n && str_cmp(f->v[i].name, name) < 0)
        i++;
    if (i < f->n && str_eq(f->v[i].name, name)) {
        f->v[i].value = value;
        return;
    }
    if (f->n == FORM_PAIRS_MAX) {
        f->overflow = true;
        return;
    }
    memmove(&f->v[i + 1], &f->v[i], (f->n - i) * sizeof(f->v[0]));
    f->v[i].name = name;
    f->v[i].value = value;
    f->n++;
}

struct str form_escape(struct str s, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    url_escape(&b, s, " ");
    return buf_take(&b, a);
}

struct str form_text(struct form *f)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < f->n; i++) {
        if (i > 0)
            buf_add_char(&b, '&');
        url_escape(&b, f->v[i].name, " ");
        buf_add_char(&b, '=');
        url_escape(&b, f->v[i].value, " ");
    }
    return buf_take(&b, f->arena);
}

struct str form_find(struct str text, struct str name, struct arena *a)
{
    struct str pair, ret = STR_EMPTY;
    bool found = false;

    while (!found && text.n > 0 && str_split(&text, '&', &pair)) {
        size_t eq = str_find_char(pair, '=');
        struct buf b CLEARED = BUF_EMPTY;

        found = url_unescape(&b, str_sub(pair, 0, eq), true, NULL) && str_eq(buf_str(&b), name);
        buf_reset(&b);
        if (found && eq < pair.n && url_unescape(&b, str_sub(pair, eq + 1, pair.n), true, NULL))
            ret = arena_str(a, buf_str(&b));
    }
    return ret;
}
