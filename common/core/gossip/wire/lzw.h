/* Decompresses memberlist's LZW format, which is the GIF variant with LSB-first packing, 8-bit
 * literals and codes of 9 to 12 bits. There is no compressor because peers also accept uncompressed
 * messages. */
#pragma once

#include "common/base/buf.h"

/* Decompresses `in` and appends the result to `out`. Output that would exceed out->max is an error
 * and is detected before memory is allocated for it. On error, returns -EINVAL, sets *why to a
 * static string and leaves the partial output in `out`. */
MUST_CHECK int lzw_expand(struct str in, struct buf *out, const char **why);
