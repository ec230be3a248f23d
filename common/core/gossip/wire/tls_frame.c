#include "common/core/gossip/wire/tls_frame.h"

#include "common/base/little_endian.h"
#include "common/core/gossip/wire/protobuf.h"

#include <errno.h>

#define LENGTH_BYTES 4 /* The prefix is little-endian, unlike the other gossip length fields. */
#define VERSION "v0.1.0"

enum { FRAME_VERSION = 1, FRAME_KIND = 2, FRAME_FROM = 3, FRAME_MESSAGE = 4 };

int64_t tls_frame_read(struct str bytes, struct tls_frame *ret, struct err *err)
{
    struct tls_frame f = {.from = STR_EMPTY, .packet = STR_EMPTY};
    struct str version = STR_EMPTY;
    struct pb_error fault = {0};
    struct pb_reader r;
    struct pb_field field;
    uint64_t kind = TLS_FRAME_STREAM;
    uint32_t n;

    if (bytes.n < LENGTH_BYTES)
        return 0;
    n = (uint32_t)get_le(bytes.p, LENGTH_BYTES);
    if (n == 0 || n > TLS_FRAME_BYTES_MAX)
        return err_set(err, -EINVAL, "invalid frame length: %u bytes", n);
    if (bytes.n - LENGTH_BYTES < n)
        return 0;
    r = pb_reader(str_sub(bytes, LENGTH_BYTES, LENGTH_BYTES + n), LENGTH_BYTES, &fault);
    while (pb_next(&r, &field)) {
        if (field.number == FRAME_VERSION)
            (void)pb_get_text(&r, &field, &version);
        else if (field.number == FRAME_KIND)
            (void)pb_get_u64(&field, &kind);
        else if (field.number == FRAME_FROM)
            (void)pb_get_text(&r, &field, &f.from);
        else if (field.number == FRAME_MESSAGE && field.type == PB_BYTES)
            f.packet = field.bytes;
    }
    if (pb_result(&fault, "frame", err) < 0)
        return err->code;
    if (!str_eq_c(version, VERSION) || kind > TLS_FRAME_PACKET)
        return err_set(err, -EINVAL, "unsupported frame version or type");
    f.kind = (enum tls_frame_kind)kind;
    *ret = f;
    return LENGTH_BYTES + (int64_t)n;
}

void tls_frame_add(struct buf *b, const struct tls_frame *f)
{
    struct buf message CLEARED = BUF_EMPTY;
    char length[LENGTH_BYTES];

    pb_put_bytes(&message, FRAME_VERSION, STR(VERSION));
    pb_put_u64(&message, FRAME_KIND, (uint64_t)f->kind);
    pb_put_bytes(&message, FRAME_FROM, f->from);
    pb_put_bytes(&message, FRAME_MESSAGE, f->packet);
    put_le(length, message.n, sizeof(length));
    buf_add(b, length, sizeof(length));
    buf_add_str(b, buf_str(&message));
}
