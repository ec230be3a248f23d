#include "common/core/page_text/answer_caveats.h"

#include "common/base/buf.h"

#define SITES_NAMED_MAX 4

struct str unanswered_text(struct unanswered_alerts u, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    if (u.n == 0)
        return STR_EMPTY;
    buf_add_fmt(&b, "%zu alert%s", u.n, u.n == 1 ? "" : "s");
    if (u.sites_n > SITES_NAMED_MAX) {
        buf_add_fmt(&b, " at %zu sites", u.sites_n);
    } else {
        for (size_t k = 0; k < u.sites_n; k++)
            buf_add_fmt(&b, "%s" STR_FMT, k == 0 ? " at " : ", ", STR_ARG(u.sites[k]));
    }
    buf_add_fmt(&b, " %s still unacknowledged.", u.n == 1 ? "is" : "are");
    return buf_take(&b, a);
}

struct str sentences_join(struct str first, struct str second, struct arena *a)
{
    if (first.n == 0 || second.n == 0)
        return first.n > 0 ? first : second;
    return arena_fmt(a, STR_FMT " " STR_FMT, STR_ARG(first), STR_ARG(second));
}
