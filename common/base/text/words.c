#include "common/base/text/words.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

/* Other scripts do not continue a name, because some of them put no spaces around it. */
static bool continues_name(struct str text, size_t at)
{
    return at < text.n && (ascii_is_alnum(text.p[at]) || text.p[at] == '_' || text.p[at] == '-');
}

static bool is_in_url(struct str text, size_t at)
{
    size_t start = at;

    while (start > 0 && !ascii_is_space(text.p[start - 1]))
        start--;
    return str_contains(str_sub(text, start, at), STR("://"));
}

size_t words_find(struct str text, struct str name)
{
    for (size_t at = 0; name.n > 0 && at < text.n; at++) {
        at += str_find(str_sub(text, at, text.n), name);
        if (at == text.n)
            break;
        if ((at > 0 && continues_name(text, at - 1)) || continues_name(text, at + name.n)) {
            while (continues_name(text, at))
                at++;
        } else if (is_in_url(text, at) ||
                   str_starts(str_sub(text, at + name.n, text.n), STR("://"))) {
            at = str_find_any(text, at, " \t\n\f\r");
        } else {
            return at;
        }
    }
    return text.n;
}

void words_add_line(struct buf *b, struct str text)
{
    size_t begin = b->n;

    for (size_t at = 0; at < text.n; at++) {
        size_t start = at;

        while (at < text.n && (unsigned char)text.p[at] > ' ')
            at++;
        if (at > start && b->n > begin)
            buf_add_char(b, ' ');
        buf_add_str(b, str_sub(text, start, at));
    }
}
