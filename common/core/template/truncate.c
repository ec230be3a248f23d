#include "common/core/template/truncate.h"

#include "common/base/utf8.h"

#define ELLIPSIS "\xe2\x80\xa6"
#define ELLIPSIS_BYTES 3

static struct str copy_with_suffix(struct str s, bool repair, const char *tail, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (repair)
        utf8_add_repaired(&b, s);
    else
        buf_add_str(&b, s);
    buf_add_str(&b, str_from(tail));
    return buf_take(&b, a);
}

struct str truncate_runes(struct str s, size_t n, struct arena *a, bool *ret_cut)
{
    bool cut = runes_end(s, n)<s.n, marked = n> 3;

    if (ret_cut != NULL)
        *ret_cut = cut;
    if (!cut)
        return s;
    s = str_sub(s, 0, runes_end(s, marked ? n - 1 : n));
    return copy_with_suffix(s, true, marked ? ELLIPSIS : "", a);
}

struct str truncate_bytes(struct str s, size_t n, struct arena *a, bool *ret_cut)
{
    bool cut = s.n > n;

    if (ret_cut != NULL)
        *ret_cut = cut;
    if (!cut)
        return s;
    if (n < ELLIPSIS_BYTES)
        return str_sub(STR(".."), 0, n);
    return copy_with_suffix(str_sub(s, 0, utf8_truncated_length(s, n - ELLIPSIS_BYTES)), false,
                            ELLIPSIS, a);
}
