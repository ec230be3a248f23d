/* Encodes and decodes the frames of Alertmanager's TLS gossip transport. The first frame on a
 * connection determines whether the connection becomes a stream. Datagrams are sent one per frame
 * on separate long-lived connections. See docs/formats/gossip.md. */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

#define TLS_FRAME_BYTES_MAX KIB(128) /* Excludes the length prefix. */

enum tls_frame_kind { TLS_FRAME_STREAM = 0, TLS_FRAME_PACKET = 1 };

struct tls_frame { /* A frame. After decoding, its strings point into the input. */
    enum tls_frame_kind kind;
    struct str from; /* host:port that the sender listens on. The host may not be usable. */
    struct str packet;
};

/* Decodes the first frame in `bytes`. Returns its total length, 0 if more data is needed, or
 * -EINVAL if the frame is malformed or has an unsupported version. */
MUST_CHECK int64_t tls_frame_read(struct str bytes, struct tls_frame *ret, struct err *err);
void tls_frame_add(struct buf *b, const struct tls_frame *f);
