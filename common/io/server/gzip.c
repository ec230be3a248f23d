#include "common/io/server/gzip.h"

#define ZLIB_CONST
#include <zlib.h>

#define GZIP_WINDOW_BITS (15 + 16)

static bool accepts_gzip(struct str header)
{
    struct str item, name;

    while (header.n > 0 && str_split(&header, ',', &item)) {
        if (str_split(&item, ';', &name) && str_eq_nocase(str_trim(name), STR("gzip")))
            return item.n == 0 || str_find_any(item, 0, "123456789") < item.n; /* q=0 rejects it. */
    }
    return false;
}

bool gzip_response(struct buf *b, struct str body, struct str accept_encoding)
{
    z_stream z = {.next_in = (const Bytef *)body.p, .avail_in = (uInt)body.n};
    bool done;

    if (body.n == 0 || !accepts_gzip(accept_encoding) ||
        deflateInit2(&z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW_BITS, 8,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        return false;
    z.next_out = (Bytef *)buf_room(b, body.n);
    z.avail_out = (uInt)body.n;
    done = deflate(&z, Z_FINISH) == Z_STREAM_END;
    if (done)
        buf_filled(b, (char *)z.next_out);
    (void)deflateEnd(&z);
    return done;
}
