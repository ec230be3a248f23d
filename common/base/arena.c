#include "common/base/arena.h"

#include "common/base/poison.h"

#include <assert.h>
#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

/* Under AddressSanitizer, a poisoned gap follows each allocation so that overruns are detected. */
#define GAP (POISONS ? 16 : 0)

#define ALIGNMENT _Alignof(max_align_t)
#define BLOCK_BYTES_DEFAULT KIB(16)

struct block {
    struct block *next; /* Next older block. */
    size_t used, cap;
    _Alignas(max_align_t) char data[];
};

/* New allocations come from the first block. An oversized allocation gets a dedicated block, which
 * is linked in after the first block. */
struct arena {
    struct block *first;
    size_t block_bytes;
    size_t bytes;
};

static struct block *block_new(size_t cap)
{
    struct block *b;
    size_t n;

    if (ckd_add(&n, sizeof(*b), cap))
        abort();
    b = xmalloc(n);
    b->next = NULL;
    b->used = 0;
    b->cap = cap;
    POISON(b->data, cap);
    return b;
}

static void block_free(struct block *b)
{
    UNPOISON(b->data, b->cap);
    free(b);
}

struct arena *arena_new(size_t block_bytes)
{
    struct arena *a = xmalloc(sizeof(*a)); /* In glibc, calloc bypasses the thread's cache. */

    *a = (struct arena){.block_bytes = block_bytes != 0 ? block_bytes : BLOCK_BYTES_DEFAULT};
    return a;
}

void arena_free(struct arena *a)
{
    if (a == NULL)
        return;
    arena_reset(a);
    if (a->first != NULL)
        block_free(a->first);
    free(a);
}

void arena_reset(struct arena *a)
{
    struct block *kept = NULL, *next;

    for (struct block *b = a->first; b != NULL; b = next) {
        next = b->next;
        if (kept == NULL && b->cap == a->block_bytes) {
            /* Only keep a standard-size block, because an oversized one would never be released. */
            kept = b;
            kept->used = 0;
            POISON(kept->data, kept->cap);
        } else {
            block_free(b);
        }
    }
    if (kept != NULL)
        kept->next = NULL;
    a->first = kept;
    a->bytes = 0;
}

size_t arena_bytes(const struct arena *a)
{
    return a->bytes;
}

void *arena_alloc_raw(struct arena *a, size_t n)
{
    struct block *b = a->first;
    size_t padded;
    char *p;

    if (n == 0)
        n = 1;
    if (ckd_add(&padded, n, (size_t)(GAP + ALIGNMENT - 1)))
        abort();
    padded -= padded % ALIGNMENT;
    if (b == NULL || b->cap - b->used < padded) {
        bool oversized = padded > a->block_bytes / 4;

        b = block_new(oversized ? padded : a->block_bytes);
        if (oversized && a->first != NULL) {
            b->next = a->first->next;
            a->first->next = b;
        } else {
            b->next = a->first;
            a->first = b;
        }
    }
    p = b->data + b->used;
    b->used += padded;
    a->bytes += padded;
    UNPOISON(p, n);
    return p;
}

void *arena_alloc(struct arena *a, size_t n)
{
    return memset(arena_alloc_raw(a, n), 0, n);
}

void *arena_alloc_array(struct arena *a, size_t count, size_t size)
{
    size_t n;

    if (ckd_mul(&n, count, size))
        abort();
    return arena_alloc(a, n);
}

struct str arena_str(struct arena *a, struct str s)
{
    char *p = arena_alloc_raw(a, s.n + 1);

    if (s.n != 0)
        memcpy(p, s.p, s.n);
    p[s.n] = '\0';
    return (struct str){.p = p, .n = s.n};
}

/* A fast path for formats that only join strings with %s and %.*s, as most keys do. Returns the
 * length, or -1 if the format has another conversion or the result does not fit. */
static int join_strings(char *to, size_t size, const char *fmt, va_list ap)
{
    size_t n = 0;

    for (; *fmt != '\0' && n < size; fmt++) {
        size_t max = size - n;

        if (*fmt != '%') {
            to[n++] = *fmt;
            continue;
        }
        if (fmt[1] == '.' && fmt[2] == '*') {
            int precision = va_arg(ap, int);

            if (precision >= 0 && (size_t)precision < max)
                max = (size_t)precision;
            fmt += 2;
        }
        const char *text = *++fmt == 's' ? va_arg(ap, const char *) : NULL;

        if (text == NULL)
            return -1;
        size_t length = strnlen(text, max);

        memcpy(to + n, text, length);
        n += length;
    }
    if (n == size)
        return -1;
    to[n] = '\0';
    return (int)n;
}

struct str arena_fmt(struct arena *a, const char *fmt, ...)
{
    char small[256];
    va_list ap, ap_copy;
    char *p;
    int n;

    va_start(ap, fmt);
    n = join_strings(small, sizeof(small), fmt, ap);
    va_end(ap);
    va_start(ap, fmt);
    va_copy(ap_copy, ap);
    if (n < 0)
        n = vsnprintf(small, sizeof(small), fmt, ap);
    va_end(ap);
    assert(n >= 0);
    p = arena_alloc_raw(a, (size_t)n + 1);
    if ((size_t)n < sizeof(small))
        memcpy(p, small, (size_t)n + 1);
    else
        (void)vsnprintf(p, (size_t)n + 1, fmt, ap_copy);
    va_end(ap_copy);
    return (struct str){.p = p, .n = (size_t)n};
}
