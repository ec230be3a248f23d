#include "common/core/gossip/wire/lzw.h"

#include <errno.h>

#define CODE_CLEAR 256
#define CODE_END 257
#define WIDTH_MIN 9
#define WIDTH_MAX 12
#define NONE UINT32_MAX

/* Decoder state. Every code expands to bytes that are already in the output, so the table stores
 * only output offsets and lengths. The newest code, `high`, stands for the previous expansion plus
 * the byte after it. */
struct expander {
    const uint8_t *in, *end;
    uint32_t bits; /* Input bits not yet consumed. The next bit is the lowest. */
    unsigned bits_n;
    unsigned width;
    uint32_t high, code_limit, last;
    struct {
        size_t at, n;
    } table[1U << WIDTH_MAX];
    size_t last_at, last_n; /* Output offset and length of the previous expansion. */
};

static void reset(struct expander *e)
{
    e->width = WIDTH_MIN;
    e->high = CODE_END;
    e->code_limit = 1U << WIDTH_MIN;
    e->last = NONE;
}

static bool next_code(struct expander *e, uint32_t *ret)
{
    while (e->bits_n < e->width) {
        if (e->in == e->end)
            return false;
        e->bits |= (uint32_t)*e->in++ << e->bits_n;
        e->bits_n += 8;
    }
    *ret = e->bits & ((1U << e->width) - 1);
    e->bits >>= e->width;
    e->bits_n -= e->width;
    return true;
}

static int expand(struct expander *e, uint32_t code, struct buf *out, const char **why)
{
    size_t at, n;

    if (code > e->high || (code == e->high && e->last == NONE)) {
        *why = "LZW: invalid code";
        return -EINVAL;
    }
    at = e->last_at;
    n = 1;
    if (code == e->high) {
        n = e->last_n + 1;
    } else if (code > CODE_END) {
        at = e->table[code].at;
        n = e->table[code].n;
    }
    if (n > out->max - out->n) {
        *why = "LZW: decompressed data is too large";
        return -EINVAL;
    }
    buf_reserve(out, n);
    if (code < CODE_CLEAR)
        buf_add_char(out, (char)code);
    /* Copy byte by byte, because the source can overlap the bytes being appended. */
    else
        for (size_t i = 0; i < n; i++)
            buf_add_char(out, out->p[at + i]);
    if (e->last != NONE) {
        e->table[e->high].at = e->last_at;
        e->table[e->high].n = e->last_n + 1;
    }
    e->last = code;
    e->last_at = out->n - n;
    e->last_n = n;
    e->high++;
    if (e->high >= e->code_limit) {
        if (e->width == WIDTH_MAX) {
            /* The table is full, so add no entries until the next clear code. */
            e->last = NONE;
            e->high--;
        } else {
            e->width++;
            e->code_limit *= 2;
        }
    }
    return 0;
}

int lzw_expand(struct str in, struct buf *out, const char **why)
{
    struct expander e;
    uint32_t code;

    /* Avoid NULL + 0, which is undefined behavior. */
    e.in = (const uint8_t *)(in.n != 0 ? in.p : "");
    e.end = e.in + in.n;
    e.bits = e.bits_n = 0;
    /* The table is left uninitialized because each entry is written before it is read. */
    e.last_at = e.last_n = 0;
    reset(&e);
    while (next_code(&e, &code)) {
        if (code == CODE_END)
            return 0;
        if (code == CODE_CLEAR) {
            reset(&e);
        } else {
            int r = expand(&e, code, out, why);

            if (r < 0)
                return r;
        }
    }
    *why = "LZW: unexpected end of data";
    return -EINVAL;
}
