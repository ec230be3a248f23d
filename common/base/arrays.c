#include "common/base/arrays.h"

int order_by_str(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

int order_by_u64(const void *a, const void *b)
{
    return COMPARE(*(const uint64_t *)a, *(const uint64_t *)b);
}

int order_by_i64(const void *a, const void *b)
{
    return COMPARE(*(const int64_t *)a, *(const int64_t *)b);
}

void *arena_copy(struct arena *a, const void *p, size_t size)
{
    void *copy = arena_alloc_raw(a, size);

    return size > 0 ? memcpy(copy, p, size) : copy;
}

void *arena_grow(struct arena *a, void *v, size_t n, size_t *cap, size_t size)
{
    void *grown;

    if (n < *cap)
        return v;
    *cap = n > 0 ? 2 * n : 4;
    grown = arena_alloc_array(a, *cap, size);
    return n > 0 ? memcpy(grown, v, n * size) : grown;
}
