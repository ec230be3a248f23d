/* LZW compression as real Alertmanager peers use it, the inverse of common/core/gossip/wire/lzw.h.
 * Only tests need it, because tocsin sends uncompressed messages. */
#pragma once

#include "common/base/buf.h"

void lzw_compress(struct str in, struct buf *out);
