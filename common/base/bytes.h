/* Inline comparison and copying for hot loops over millions of short strings, where calling memcpy
 * or memcmp costs more than the work itself. Also provides variable-length integers for tocsin's
 * internal binary formats. */
#pragma once

#include "common/base/str.h"

static inline uint64_t bytes_load8(const char *p)
{
    uint64_t v;

    memcpy(&v, p, sizeof(v));
    return v;
}

static inline uint32_t bytes_load4(const char *p)
{
    uint32_t v;

    memcpy(&v, p, sizeof(v));
    return v;
}

/* Compares n bytes. Short inputs are compared as a head and a tail, which may overlap. */
static inline bool bytes_eq(const char *a, const char *b, size_t n)
{
    if (n > 16)
        return memcmp(a, b, n) == 0;
    if (n >= 8)
        return ((bytes_load8(a) ^ bytes_load8(b)) |
                (bytes_load8(a + n - 8) ^ bytes_load8(b + n - 8))) == 0;
    if (n >= 4)
        return ((bytes_load4(a) ^ bytes_load4(b)) |
                (bytes_load4(a + n - 4) ^ bytes_load4(b + n - 4))) == 0;
    return n == 0 || (a[0] == b[0] && a[n / 2] == b[n / 2] && a[n - 1] == b[n - 1]);
}

static inline bool bytes_eq_str(struct str a, struct str b)
{
    return a.n == b.n && bytes_eq(a.p, b.p, a.n);
}

/* Copies s to `to` and returns the end of the copy. */
static inline char *bytes_put(char *to, struct str s)
{
    if (s.n > 32) {
        memcpy(to, s.p, s.n);
    } else if (s.n >= 16) {
        memcpy(to, s.p, 16);
        memcpy(to + s.n - 16, s.p + s.n - 16, 16);
    } else if (s.n >= 8) {
        memcpy(to, s.p, 8);
        memcpy(to + s.n - 8, s.p + s.n - 8, 8);
    } else if (s.n >= 4) {
        memcpy(to, s.p, 4);
        memcpy(to + s.n - 4, s.p + s.n - 4, 4);
    } else if (s.n > 0) {
        to[0] = s.p[0];
        to[s.n / 2] = s.p[s.n / 2];
        to[s.n - 1] = s.p[s.n - 1];
    }
    return to + s.n;
}

/* ---- Varints (7 bits per byte, low bits first, top bit set if more bytes follow) ---- */

#define BYTES_NUMBER_MAX 10

static inline char *bytes_put_number(char *to, uint64_t v)
{
    for (; v >= 0x80; v >>= 7)
        *to++ = (char)(v | 0x80);
    *to++ = (char)v;
    return to;
}

/* Reading past the end returns 0 or "" and sets `broken`, so the caller only needs to check for
 * errors once, at the end. */
struct bytes_reader {
    const char *at, *end;
    bool broken;
};

static inline struct bytes_reader bytes_reader(struct str s)
{
    const char *p = s.n > 0 ? s.p : "";

    return (struct bytes_reader){.at = p, .end = p + s.n};
}

static inline size_t bytes_left(const struct bytes_reader *r)
{
    return (size_t)(r->end - r->at);
}

static inline uint64_t bytes_number(struct bytes_reader *r)
{
    uint64_t v = 0;

    if (__builtin_expect(r->at < r->end && (uint8_t)*r->at < 0x80, 1))
        return (uint8_t)*r->at++;
    for (unsigned shift = 0; shift < 64 && r->at < r->end; shift += 7) {
        uint8_t byte = (uint8_t)*r->at++;

        v |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return v;
    }
    r->broken = true;
    return 0;
}

static inline struct str bytes_take(struct bytes_reader *r, uint64_t n)
{
    if (__builtin_expect(n > bytes_left(r), 0)) {
        r->broken = true;
        n = 0;
    }
    r->at += n;
    return (struct str){.p = r->at - n, .n = n};
}

/* Writes s, preceded by its length as a varint. */
static inline char *bytes_put_text(char *to, struct str s)
{
    return bytes_put(bytes_put_number(to, s.n), s);
}

static inline struct str bytes_text(struct bytes_reader *r)
{
    return bytes_take(r, bytes_number(r));
}
