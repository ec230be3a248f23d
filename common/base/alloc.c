/* Implements the allocation functions declared in base.h, which abort when memory runs out. */
#include "common/base/base.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

static void *abort_if_null(void *p)
{
    if (p == NULL)
        abort(); /* Out of memory. */
    return p;
}

static size_t array_bytes(size_t count, size_t size)
{
    size_t n;

    if (ckd_mul(&n, count, size))
        abort();
    return n != 0 ? n : 1; /* Avoid malloc(0), which may return NULL. */
}

void *xmalloc(size_t n)
{
    return abort_if_null(malloc(n != 0 ? n : 1));
}

void *xcalloc(size_t count, size_t size)
{
    return abort_if_null(calloc(1, array_bytes(count, size)));
}

void *xcalloc_table(size_t count, size_t size)
{
    void *p = xcalloc(count, size);

    for (size_t at = 0; at < count * size; at += 4096)
        ((volatile char *)p)[at] = 0;
    return p;
}

void *xrealloc(void *p, size_t count, size_t size)
{
    return abort_if_null(realloc(p, array_bytes(count, size)));
}

char *xstrdup(const char *s)
{
    return xstrndup(s, strlen(s));
}

char *xstrndup(const char *s, size_t n)
{
    size_t length = n > 0 ? strnlen(s, n) : 0; /* If n is 0, s may be NULL. */
    char *copy = xmalloc(length + 1);

    if (length > 0)
        memcpy(copy, s, length);
    copy[length] = '\0';
    return copy;
}
