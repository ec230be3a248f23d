/* Basic definitions that every other header relies on: attributes, units, array length and
 * allocation functions.
 *
 * Allocation never returns NULL. It aborts when memory runs out, which is safe because a restarted
 * node recovers its state from the database, and because all external input is checked against size
 * limits before it is kept. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))
#define BIT(n) (1U << (n))
#define MUST_CHECK [[nodiscard]]
#define PRINTF_LIKE(fmt, args) __attribute__((format(printf, fmt, args)))
#define UNUSED __attribute__((unused))

/* States an invariant for the static analyzer. The compiler does not evaluate the condition, so
 * unlike assert it costs nothing on a hot path. */
#ifdef __clang_analyzer__
#define ANALYZER_ASSUME(condition) __builtin_assume(condition)
#else
#define ANALYZER_ASSUME(condition) ((void)0)
#endif

#define KIB(n) ((size_t)(n) << 10)
#define MIB(n) ((size_t)(n) << 20)

#define MS_PER_S INT64_C(1000)
#define MS_PER_MIN (60 * MS_PER_S)
#define MS_PER_H (60 * MS_PER_MIN)
#define MS_PER_DAY (24 * MS_PER_H)

static inline int64_t min_i64(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t max_i64(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t clamp_i64(int64_t v, int64_t low, int64_t high)
{
    return v < low ? low : v > high ? high : v;
}

/* Removes const from a pointer. Use it only to free memory that is exposed as read-only, or to call
 * a library function that lacks a const in its declaration. */
static inline void *unconst(const void *p)
{
    return (void *)(uintptr_t)p; /* NOLINT(performance-no-int-to-ptr): avoids -Wcast-qual */
}

/* Allocation functions that abort instead of returning NULL. Release the result with free(). */
void *xmalloc(size_t n);
/* Returns zeroed memory. Aborts if count * size overflows. */
void *xcalloc(size_t count, size_t size);
/* Works like xcalloc, but writes to every page up front. This is meant for hash tables, because a
 * new page that is read before it is written causes two page faults. */
void *xcalloc_table(size_t count, size_t size);
void *xrealloc(void *p, size_t count, size_t size);
char *xstrdup(const char *s);
char *xstrndup(const char *s, size_t n);
