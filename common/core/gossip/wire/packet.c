#include "common/core/gossip/wire/packet.h"

#include "common/base/big_endian.h"
#include "common/core/gossip/wire/conn_message.h"
#include "common/core/gossip/wire/lzw.h"

#include <assert.h>
#include <errno.h>
#include <zlib.h>

static uint8_t type_of(struct str s)
{
    return s.n > 0 ? (uint8_t)s.p[0] : UINT8_MAX;
}

static int reject(const char **why, const char *text)
{
    *why = text;
    return -EINVAL;
}

static int strip_label(struct str *rest, struct str label, struct packet *ret, const char **why)
{
    struct str found = STR_EMPTY;

    if (type_of(*rest) == WIRE_LABEL) {
        size_t n = rest->n > 1 ? (uint8_t)rest->p[1] : 0;

        if (n == 0 || rest->n < 2 + n)
            return reject(why, "the cluster label is empty or truncated");
        found = str_sub(*rest, 2, 2 + n);
        *rest = str_sub(*rest, 2 + n, rest->n);
    }
    if (str_eq(found, label))
        return 0;
    ret->foreign = true;
    return reject(why, "the cluster label does not match; check --cluster.label");
}

static int strip_crc(struct str *rest, struct packet *ret, const char **why)
{
    if (type_of(*rest) != WIRE_CRC || rest->n < 5)
        return 0;
    if (crc32_z(0, (const Bytef *)rest->p + 5, rest->n - 5) != get_be(rest->p + 1, 4))
        return reject(why, "checksum mismatch");
    *rest = str_sub(*rest, 5, rest->n);
    ret->checked = true;
    return 0;
}

static int decompress(struct str *rest, struct arena *a, struct packet *ret, const char **why)
{
    struct wire_message m;
    struct buf plain CLEARED = BUF_UP_TO(PACKET_BYTES_MAX);
    int r;

    if (type_of(*rest) != WIRE_COMPRESS)
        return 0;
    r = wire_read(*rest, &m, why);
    if (r < 0)
        return r;
    if (m.compress.algorithm != 0)
        return reject(why, "unknown compression algorithm");
    r = lzw_expand(m.compress.bytes, &plain, why);
    if (r == 0)
        *rest = arena_str(a, buf_str(&plain));
    ret->expanded = true;
    return r;
}

/* Splits a compound message. If it is truncated, the complete parts are still returned. */
static int split_compound(struct str rest, struct packet *ret, const char **why)
{
    size_t n = rest.n > 1 ? (uint8_t)rest.p[1] : 0, at = 2 + 2 * n;

    if (n == 0 || rest.n < at)
        return reject(why, "compound message has a missing or truncated header");
    ret->compound = true;
    for (size_t i = 0; i < n; i++) {
        size_t size = get_be(rest.p + 2 + 2 * i, 2);

        if (size > rest.n - at) {
            ret->truncated = true;
            break;
        }
        ret->v[ret->n++] = str_sub(rest, at, at + size);
        at += size;
    }
    return 0;
}

static bool is_envelope(struct str message)
{
    uint8_t type = type_of(message);

    return type == WIRE_COMPOUND || type == WIRE_COMPRESS || type == WIRE_CRC ||
           type == WIRE_LABEL || type == WIRE_ENCRYPT;
}

int packet_read(struct str datagram, struct str label, struct arena *a, struct packet *ret,
                const char **why)
{
    struct str rest = datagram;
    int r;

    ret->n = 0;
    ret->checked = ret->expanded = ret->compound = ret->truncated = ret->foreign = false;
    if (datagram.n > PACKET_BYTES_MAX)
        return reject(why, "packet is too large");
    if ((r = strip_label(&rest, label, ret, why)) < 0 || (r = strip_crc(&rest, ret, why)) < 0 ||
        (r = decompress(&rest, a, ret, why)) < 0)
        return r;
    if (rest.n == 0)
        return reject(why, "empty packet");
    if (type_of(rest) == WIRE_COMPOUND) {
        r = split_compound(rest, ret, why);
        if (r < 0)
            return r;
    } else {
        ret->v[ret->n++] = rest;
    }
    for (size_t i = 0; i < ret->n; i++)
        if (is_envelope(ret->v[i]))
            return reject(why, "invalid nesting of compound, compressed or labeled messages");
    return 0;
}

void packet_add(struct buf *b, struct str label, bool with_crc, const struct str *messages,
                size_t n)
{
    size_t crc_at;

    assert(n > 0 && n <= PACKET_PARTS_MAX && label.n <= WIRE_LABEL_MAX);
    conn_add_label(b, label);
    crc_at = b->n;
    if (with_crc)
        buf_add(b, "\x0c\0\0\0\0", 5);
    if (n > 1) {
        buf_add_char(b, (char)WIRE_COMPOUND);
        buf_add_char(b, (char)n);
        for (size_t i = 0; i < n; i++) {
            assert(messages[i].n <= UINT16_MAX);
            buf_add_char(b, (char)(messages[i].n >> 8));
            buf_add_char(b, (char)messages[i].n);
        }
    }
    for (size_t i = 0; i < n; i++)
        buf_add_str(b, messages[i]);
    if (with_crc && !b->overflow) {
        uLong crc = crc32_z(0, (const Bytef *)b->p + crc_at + 5, b->n - crc_at - 5);

        put_be(b->p + crc_at + 1, crc, 4);
    }
}
