#include "common/base/text/short_list.h"

void short_list_add(struct short_list *l, struct str item)
{
    if (short_list_next(l))
        buf_add_fmt(l->out, STR_FMT, STR_ARG(item));
}

bool short_list_next(struct short_list *l)
{
    if (l->n++ >= l->max)
        return false;
    buf_add_str(l->out, l->n == 1 ? str_from(l->opening) : STR(", "));
    return true;
}

void short_list_end(const struct short_list *l)
{
    short_list_add_suffix(l->out, l->n, l->max);
}

void short_list_add_suffix(struct buf *b, size_t total, size_t shown)
{
    if (total > shown)
        buf_add_fmt(b, " and %zu more", total - shown);
}

const char *short_list_suffix(struct arena *a, size_t total, size_t shown)
{
    struct buf b = BUF_EMPTY;

    short_list_add_suffix(&b, total, shown);
    return buf_take(&b, a).p;
}
