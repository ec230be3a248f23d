#include "common/base/text/search.h"

size_t str_find(struct str s, struct str needle)
{
    const char *p = s.n > 0 && needle.n > 0 ? memmem(s.p, s.n, needle.p, needle.n) : s.p;

    return p != NULL ? (size_t)(p - s.p) : s.n;
}

bool str_starts_nocase(struct str s, struct str prefix)
{
    return str_eq_nocase(str_sub(s, 0, prefix.n), prefix);
}

bool str_ends_nocase(struct str s, struct str suffix)
{
    return s.n >= suffix.n && str_eq_nocase(str_sub(s, s.n - suffix.n, s.n), suffix);
}

bool str_is_listed(struct str s, const char *const *words, bool (*eq)(struct str, struct str))
{
    while (*words != NULL && !eq(s, str_from(*words)))
        words++;
    return *words != NULL;
}

const void *table_find_row(const void *table, size_t n, size_t size, size_t offset, struct str s)
{
    for (const char *row = table; n > 0; n--, row += size) {
        if (str_eq_c(s, *(const char *const *)(const void *)(row + offset)))
            return row;
    }
    return NULL;
}
