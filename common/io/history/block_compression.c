#include "common/io/history/block_compression.h"

#include <lz4frame.h>
#include <stdlib.h>

#define MAGIC STR("\x04\x22\x4d\x18")

struct str history_body_pack(struct str text, struct buf *room)
{
    const LZ4F_preferences_t preferences = {
        .frameInfo = {.blockSizeID = LZ4F_max256KB,
                      .blockMode = LZ4F_blockIndependent,
                      .contentSize = text.n,
                      .blockChecksumFlag = LZ4F_blockChecksumEnabled}};
    size_t max_size = LZ4F_compressFrameBound(text.n, &preferences), n;

    if (text.n > HISTORY_TEXT_BYTES_MAX)
        return text;
    buf_reset(room);
    n = LZ4F_compressFrame(buf_room(room, max_size), max_size, text.p, text.n, &preferences);
    if (LZ4F_isError(n) || n >= text.n)
        return text;
    buf_filled(room, room->p + n);
    return buf_str(room);
}

static void unpack(LZ4F_dctx *context, struct str body, struct buf *ret)
{
    size_t head = body.n, rest, n;
    LZ4F_frameInfo_t info;
    bool complete;

    if (LZ4F_isError(LZ4F_getFrameInfo(context, &info, body.p, &head)) ||
        info.contentSize > HISTORY_TEXT_BYTES_MAX)
        return;
    n = (size_t)info.contentSize;
    rest = body.n - head;
    complete = LZ4F_decompress(context, buf_room(ret, n), &n, body.p + head, &rest, NULL) == 0;
    buf_filled(ret, ret->p + (complete ? n : 0));
}

void history_body_unpack(struct str body, struct buf *ret)
{
    LZ4F_dctx *context = NULL;

    buf_reset(ret);
    if (!str_starts(body, MAGIC)) {
        buf_add_str(ret, body);
        return;
    }
    if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)))
        abort(); /* Out of memory. Abort, as xmalloc does. */
    unpack(context, body, ret);
    (void)LZ4F_freeDecompressionContext(context);
}
