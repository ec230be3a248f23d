/* A growable byte buffer with a maximum size. The buffer owns its memory and is always
 * NUL-terminated. An append that exceeds the maximum sets `overflow` and drops the excess, so the
 * caller only needs to check for overflow once, at the end. */
#pragma once

#include "common/base/str.h"

#include <stdarg.h>

struct arena;

struct buf {
    char *p; /* Never NULL. Points to a static "" until memory is allocated. */
    size_t n;
    size_t cap;
    size_t max;
    bool overflow;
};

#define BUF_MAX_DEFAULT MIB(256)

/* BUF_EMPTY initializes a buffer without allocating. CLEARED frees the buffer automatically when
 * the variable goes out of scope:
 *     struct buf b CLEARED = BUF_EMPTY; */
#define BUF_EMPTY BUF_UP_TO(BUF_MAX_DEFAULT)
#define BUF_UP_TO(max_bytes) \
    { \
        .p = buf_empty_string, .max = (max_bytes) \
    }
#define CLEARED __attribute__((cleanup(buf_clear)))
/* Shared by all unallocated buffers. It is never written, because their cap is 0. */
extern char buf_empty_string[1];

/* Initializes an empty buffer. If max_bytes is 0, the limit is BUF_MAX_DEFAULT. */
void buf_init(struct buf *b, size_t max_bytes);
/* Frees the memory and leaves the buffer empty and ready for reuse. */
void buf_clear(struct buf *b);
/* Copies the contents into the arena, clears the buffer and returns the copy. */
struct str buf_take(struct buf *b, struct arena *a);
void buf_reset(struct buf *b); /* Empties the buffer and resets `overflow`, but keeps the memory. */
/* Makes room for `more` additional bytes, up to the buffer's maximum size. */
void buf_reserve(struct buf *b, size_t more);

void buf_add(struct buf *b, const void *p, size_t n);
void buf_add_fmt(struct buf *b, const char *fmt, ...) PRINTF_LIKE(2, 3);
void buf_add_vfmt(struct buf *b, const char *fmt, va_list ap) PRINTF_LIKE(2, 0);
void buf_add_u64(struct buf *b, uint64_t v); /* Appends v in decimal without using printf. */
void buf_add_i64(struct buf *b, int64_t v);
void buf_add_hex_u64(struct buf *b, uint64_t v); /* Appends v as 16 lowercase hex digits. */
void buf_drop_front(struct buf *b, size_t n);    /* Removes the first n bytes. */

static inline void buf_add_str(struct buf *b, struct str s)
{
    if (s.n < b->cap - b->n && s.n > 0 &&
        !b->overflow) { /* This fast path is inline because many strings are short constants. */
        memcpy(b->p + b->n, s.p, s.n);
        b->n += s.n;
        b->p[b->n] = '\0';
    } else {
        buf_add(b, s.p, s.n);
    }
}

static inline void buf_add_char(struct buf *b, char c)
{
    buf_add_str(b, (struct str){.p = &c, .n = 1});
}

/* Reserves `most` bytes and returns a pointer at which the caller can write directly. Call
 * buf_filled afterward with the end of the written data. Asserts that `most` bytes fit within the
 * buffer's maximum size. */
char *buf_room(struct buf *b, size_t most);

static inline void buf_filled(struct buf *b, char *end)
{
    *end = '\0';
    b->n = (size_t)(end - b->p);
}

/* Returns the contents without copying. The result is valid until the buffer changes. */
static inline struct str buf_str(const struct buf *b)
{
    return (struct str){.p = b->p, .n = b->n};
}
