#include "common/core/gossip/wire/protobuf.h"

#include "common/base/arrays.h"
#include "common/base/bytes.h"
#include "common/base/little_endian.h"
#include "common/base/utf8.h"

#define VARINT_BYTES_MAX 10
#define FIELD_NUMBER_MAX ((UINT32_C(1) << 29) - 1)

/* ---- reading ---- */

struct pb_reader pb_reader(struct str bytes, size_t base, struct pb_error *fault)
{
    return (struct pb_reader){.bytes = bytes, .base = base, .fault = fault};
}

struct pb_reader pb_within(const struct pb_reader *r, const struct pb_field *f)
{
    return pb_reader(f->bytes, f->bytes_at, r->fault);
}

void pb_fail(struct pb_reader *r, size_t at, const char *why)
{
    if (r->fault->why == NULL)
        *r->fault = (struct pb_error){.why = why, .at = at};
}

int pb_result(const struct pb_error *fault, const char *what, struct err *err)
{
    if (fault->why == NULL)
        return 0;
    return err_set(err, -EINVAL, "invalid %s at byte %zu: %s", what, fault->at, fault->why);
}

/* Reads the varint at r->at. An error is reported at the offset where the varint starts. */
static uint64_t read_varint(struct pb_reader *r)
{
    size_t begin = r->base + r->at;
    uint64_t v = 0;

    for (unsigned i = 0; i < VARINT_BYTES_MAX; i++) {
        uint8_t byte;

        if (r->at == r->bytes.n) {
            pb_fail(r, begin, "truncated varint");
            return 0;
        }
        byte = (uint8_t)r->bytes.p[r->at++];
        if (i == VARINT_BYTES_MAX - 1 && byte > 1)
            break;
        v |= (uint64_t)(byte & 0x7f) << (7 * i);
        if (byte < 0x80)
            return v;
    }
    pb_fail(r, begin, "varint overflows 64 bits");
    return 0;
}

static uint64_t read_fixed(struct pb_reader *r, size_t n)
{
    if (r->bytes.n - r->at < n) {
        pb_fail(r, r->base + r->at, "truncated fixed-size integer");
        return 0;
    }
    r->at += n;
    return get_le(r->bytes.p + r->at - n, n);
}

static void read_bytes(struct pb_reader *r, size_t max_bytes, struct pb_field *f)
{
    size_t begin = r->base + r->at;
    uint64_t n = read_varint(r);

    if (r->fault->why != NULL)
        return;
    if (n > max_bytes) {
        pb_fail(r, begin, "message is too large");
    } else if (n > r->bytes.n - r->at) {
        pb_fail(r, begin, "field length exceeds the remaining data");
    } else {
        f->bytes = str_sub(r->bytes, r->at, r->at + n);
        f->bytes_at = r->base + r->at;
        r->at += n;
    }
}

static void read_value(struct pb_reader *r, unsigned type, struct pb_field *f)
{
    switch (type) {
    case PB_VARINT:
        f->value = read_varint(r);
        break;
    case PB_FIXED64:
        f->value = read_fixed(r, 8);
        break;
    case PB_FIXED32:
        f->value = read_fixed(r, 4);
        break;
    case PB_BYTES:
        read_bytes(r, SIZE_MAX, f);
        break;
    default:
        pb_fail(r, f->at, "unsupported wire type");
    }
}

bool pb_next(struct pb_reader *r, struct pb_field *ret)
{
    struct pb_field f = {.at = r->base + r->at};
    size_t begin = r->at;
    uint64_t tag;

    if (r->fault->why != NULL || r->at == r->bytes.n)
        return false;
    tag = read_varint(r);
    if (r->fault->why == NULL && (tag >> 3 == 0 || tag >> 3 > FIELD_NUMBER_MAX))
        pb_fail(r, f.at, "invalid field number");
    if (r->fault->why == NULL) {
        f.number = (uint32_t)(tag >> 3);
        f.type = (enum pb_type)(tag & 7);
        read_value(r, tag & 7, &f);
    }
    if (r->fault->why != NULL)
        return false;
    f.whole = str_sub(r->bytes, begin, r->at);
    *ret = f;
    return true;
}

bool pb_next_delimited(struct pb_reader *r, size_t max_bytes, struct pb_field *ret)
{
    struct pb_field f = {.at = r->base + r->at, .type = PB_BYTES};
    size_t begin = r->at;

    if (r->fault->why != NULL || r->at == r->bytes.n)
        return false;
    read_bytes(r, max_bytes, &f);
    if (r->fault->why != NULL)
        return false;
    f.whole = str_sub(r->bytes, begin, r->at);
    *ret = f;
    return true;
}

bool pb_get_text(struct pb_reader *r, const struct pb_field *f, struct str *ret)
{
    if (f->type != PB_BYTES)
        return false;
    if (!utf8_valid(f->bytes))
        pb_fail(r, f->bytes_at, "string is not valid UTF-8");
    *ret = f->bytes;
    return true;
}

bool pb_get_u64(const struct pb_field *f, uint64_t *ret)
{
    if (f->type != PB_VARINT)
        return false;
    *ret = f->value;
    return true;
}

bool pb_get_u64s(struct pb_reader *r, const struct pb_field *f, size_t max, struct arena *a,
                 struct pb_u64s *list)
{
    struct pb_reader packed = pb_within(r, f);

    if (f->type != PB_BYTES && f->type != PB_VARINT)
        return false;
    if (f->type == PB_VARINT && list->n < max) {
        *ARENA_PUSH(a, list) = f->value;
        return true;
    }
    while (f->type == PB_BYTES && packed.at < packed.bytes.n && list->n < max) {
        uint64_t v = read_varint(&packed);

        if (r->fault->why != NULL)
            return true;
        *ARENA_PUSH(a, list) = v;
    }
    if (f->type == PB_VARINT || packed.at < packed.bytes.n)
        pb_fail(r, f->at, "list has too many elements");
    return true;
}

/* ---- writing ---- */

static size_t varint_bytes(uint64_t v, char ret[VARINT_BYTES_MAX])
{
    return (size_t)(bytes_put_number(ret, v) - ret);
}

static void add_varint(struct buf *b, uint64_t v)
{
    char bytes[VARINT_BYTES_MAX];

    buf_add(b, bytes, varint_bytes(v, bytes));
}

static void add_tag(struct buf *b, uint32_t number, enum pb_type type)
{
    add_varint(b, (uint64_t)number << 3 | type);
}

void pb_add_u64(struct buf *b, uint32_t number, uint64_t v)
{
    add_tag(b, number, PB_VARINT);
    add_varint(b, v);
}

void pb_put_u64(struct buf *b, uint32_t number, uint64_t v)
{
    if (v != 0)
        pb_add_u64(b, number, v);
}

void pb_add_bytes(struct buf *b, uint32_t number, struct str bytes)
{
    add_tag(b, number, PB_BYTES);
    add_varint(b, bytes.n);
    buf_add_str(b, bytes);
}

void pb_put_bytes(struct buf *b, uint32_t number, struct str bytes)
{
    if (bytes.n > 0)
        pb_add_bytes(b, number, bytes);
}

void pb_put_u64s(struct buf *b, uint32_t number, const uint64_t *v, size_t n)
{
    size_t opened;

    if (n == 0)
        return;
    opened = pb_open(b, number);
    for (size_t i = 0; i < n; i++)
        add_varint(b, v[i]);
    pb_close(b, opened);
}

size_t pb_open(struct buf *b, uint32_t number)
{
    if (number > 0)
        add_tag(b, number, PB_BYTES);
    return b->n;
}

/* Inserts the length before the content, since it is only known at this point. */
void pb_close(struct buf *b, size_t opened)
{
    size_t content = b->n - opened, n;
    char length[VARINT_BYTES_MAX];

    n = varint_bytes(content, length);
    buf_add(b, length, n); /* Grow the buffer by the size of the length. */
    if (b->overflow)
        return;
    memmove(b->p + opened + n, b->p + opened, content);
    memcpy(b->p + opened, length, n);
}
