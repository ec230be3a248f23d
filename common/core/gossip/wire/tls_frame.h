/* The frames of Alertmanager's TLS transport: the first message on a connection says whether it
 * becomes a stream; datagrams travel one a frame, for ever, on connections of their own.
 * docs/formats/gossip.md, "Over TLS". */
#pragma once

#include "common/base/buf.h"
#include "common/base/err.h"

#define TLS_FRAME_BYTES_MAX KIB(128) /* without its length */

enum tls_frame_kind { TLS_FRAME_STREAM = 0, TLS_FRAME_PACKET = 1 };

struct tls_frame { /* lent from what was read */
    enum tls_frame_kind kind;
    struct str from; /* host:port of the sender's listener, perhaps without a useful host */
    struct str packet;
};

/* The first frame of what has come. Returns its length; 0: more is needed; -EINVAL: never a frame,
 * or one of another version. */
MUST_CHECK int64_t tls_frame_read(struct str bytes, struct tls_frame *ret, struct err *err);
void tls_frame_add(struct buf *b, const struct tls_frame *f);
