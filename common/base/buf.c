#include "common/base/buf.h"

#include "common/base/arena.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define CAP_INITIAL 64
#define DIGITS_MAX 20

char buf_empty_string[1];

void buf_init(struct buf *b, size_t max_bytes)
{
    *b = (struct buf)BUF_UP_TO(max_bytes != 0 ? max_bytes : BUF_MAX_DEFAULT);
}

void buf_clear(struct buf *b)
{
    if (b->cap != 0)
        free(b->p);
    buf_init(b, b->max);
}

struct str buf_take(struct buf *b, struct arena *a)
{
    struct str text = arena_str(a, buf_str(b));

    buf_clear(b);
    return text;
}

void buf_reset(struct buf *b)
{
    b->n = 0;
    b->overflow = false;
    if (b->cap != 0)
        b->p[0] = '\0';
}

/* `cap` includes the NUL terminator, but `n` and `max` do not. */
void buf_reserve(struct buf *b, size_t more)
{
    size_t want = more < b->max - b->n ? b->n + more + 1 : b->max + 1, cap = b->cap;

    assert(b->n <= b->max);
    if (want <= cap)
        return;
    cap = cap < CAP_INITIAL ? CAP_INITIAL : cap + cap / 2;
    if (cap < want)
        cap = want;
    if (cap > b->max + 1)
        cap = b->max + 1;
    b->p = xrealloc(b->cap != 0 ? b->p : NULL, cap, 1);
    b->cap = cap;
    b->p[b->n] = '\0';
}

char *buf_room(struct buf *b, size_t most)
{
    if (most >= b->cap - b->n)
        buf_reserve(b, most);
    assert(most < b->cap - b->n);
    return b->p + b->n;
}

void buf_add(struct buf *b, const void *p, size_t n)
{
    if (n == 0 || b->overflow)
        return;
    if (n >= b->cap - b->n || b->cap == 0) {
        buf_reserve(b, n);
        if (n > b->max - b->n) {
            n = b->max - b->n;
            b->overflow = true;
        }
    }
    memcpy(b->p + b->n, p, n);
    b->n += n;
    b->p[b->n] = '\0';
}

void buf_add_fmt(struct buf *b, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(b, fmt, ap);
    va_end(ap);
}

void buf_add_vfmt(struct buf *b, const char *fmt, va_list ap)
{
    va_list ap_copy;
    size_t n;
    int length;

    if (b->overflow)
        return;
    buf_reserve(b, CAP_INITIAL);
    va_copy(ap_copy, ap);
    length = vsnprintf(b->p + b->n, b->cap - b->n, fmt, ap);
    assert(length >= 0);
    n = (size_t)length;
    if (n >= b->cap - b->n) {
        buf_reserve(b, n);
        (void)vsnprintf(b->p + b->n, b->cap - b->n, fmt, ap_copy);
        if (n > b->max - b->n) {
            n = b->max - b->n;
            b->overflow = true;
        }
    }
    va_end(ap_copy);
    b->n += n;
}

void buf_add_u64(struct buf *b, uint64_t v)
{
    char digits[2 * DIGITS_MAX] = "";
    size_t at = DIGITS_MAX;

    for (; v >= 100; v /= 100) {
        /* Produce two digits at a time, because each division has to wait for the previous one. */
        unsigned two = (unsigned)(v % 100);

        digits[--at] = (char)('0' + two % 10);
        digits[--at] = (char)('0' + two / 10);
    }
    digits[--at] = (char)('0' + v % 10);
    if (v >= 10)
        digits[--at] = (char)('0' + v / 10);
    if (DIGITS_MAX < b->cap - b->n && !b->overflow)
        buf_filled(b, (char *)memcpy(b->p + b->n, digits + at, DIGITS_MAX) + DIGITS_MAX - at);
    else
        buf_add(b, digits + at, DIGITS_MAX - at);
}

void buf_add_i64(struct buf *b, int64_t v)
{
    if (v < 0)
        buf_add_char(b, '-');
    buf_add_u64(b, v < 0 ? -(uint64_t)v : (uint64_t)v);
}

void buf_add_hex_u64(struct buf *b, uint64_t v)
{
    char digits[16];

    for (size_t i = sizeof(digits); i-- > 0; v >>= 4)
        digits[i] = "0123456789abcdef"[v & 15];
    buf_add(b, digits, sizeof(digits));
}

void buf_drop_front(struct buf *b, size_t n)
{
    assert(n <= b->n);
    if (n == 0)
        return;
    b->n -= n;
    memmove(b->p, b->p + n, b->n + 1);
}
