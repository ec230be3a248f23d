/* A growing byte buffer with a stated maximum. It stays NUL-terminated. Going past the maximum sets
 * `overflow` and drops what did not fit; the writer checks once, at the end. */
#pragma once

#include "common/base/str.h"

#include <stdarg.h>

struct arena;

struct buf {
    char *p; /* never NULL: points at a static "" until the first byte */
    size_t n;
    size_t cap;
    size_t max;
    bool overflow;
};

#define BUF_MAX_DEFAULT MIB(256)

/* struct buf b CLEARED = BUF_EMPTY;
 * Nothing is allocated yet. CLEARED: by itself, wherever the block that declares it is left. */
#define BUF_EMPTY BUF_UP_TO(BUF_MAX_DEFAULT)
#define BUF_UP_TO(max_bytes) \
    { \
        .p = buf_nothing, .max = (max_bytes) \
    }
#define CLEARED __attribute__((cleanup(buf_clear)))
extern char buf_nothing[1]; /* never written, since cap == 0 */

void buf_init(struct buf *b, size_t max_bytes);      /* the same; max_bytes 0: BUF_MAX_DEFAULT */
void buf_clear(struct buf *b);                       /* frees; usable again as after buf_init */
struct str buf_take(struct buf *b, struct arena *a); /* the text, copied into a; b is cleared */
void buf_reset(struct buf *b);                /* empties, keeps the memory, clears overflow */
void buf_reserve(struct buf *b, size_t more); /* room for `more` bytes as far as max allows */

void buf_add(struct buf *b, const void *p, size_t n);
void buf_add_fmt(struct buf *b, const char *fmt, ...) PRINTF_LIKE(2, 3);
void buf_add_vfmt(struct buf *b, const char *fmt, va_list ap) PRINTF_LIKE(2, 0);
void buf_add_u64(struct buf *b, uint64_t v); /* decimal, without printf */
void buf_add_i64(struct buf *b, int64_t v);
void buf_add_hex_u64(struct buf *b, uint64_t v); /* 16 lower-case digits */
void buf_drop_front(struct buf *b, size_t n);    /* removes the first n bytes */

static inline void buf_add_str(struct buf *b, struct str s)
{
    if (s.n < b->cap - b->n && s.n > 0 &&
        !b->overflow) { /* here, for many are constant and short */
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

/* For whoever writes many pieces and knows how long they are at most: where to put them, then where
 * they have ended. They must fit below the maximum (asserted). */
char *buf_room(struct buf *b, size_t most);

static inline void buf_filled(struct buf *b, char *end)
{
    *end = '\0';
    b->n = (size_t)(end - b->p);
}

static inline struct str buf_str(const struct buf *b) /* lends; until the next change */
{
    return (struct str){.p = b->p, .n = b->n};
}
