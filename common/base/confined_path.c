#include "common/base/confined_path.h"

void path_add_unmarked(struct buf *b, const char *path)
{
    for (const char *mark; (mark = strstr(path, CONFINED_MARK)) != NULL;
         path = mark + strlen(CONFINED_MARK)) {
        struct str part = {path, (size_t)(mark - path)};

        if (str_ends(part, STR("/.")))
            part.n -= 2;
        if (!str_eq_c(part, "."))
            buf_add_fmt(b, STR_FMT "/", STR_ARG(part));
    }
    buf_add_str(b, str_from(path));
}
