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

static bool is_word_boundary(struct str identifier, size_t at)
{
    return at == 0 || at == identifier.n || !ascii_is_alnum(identifier.p[at - 1]) ||
           !ascii_is_alnum(identifier.p[at]) || ascii_lower(identifier.p[at]) != identifier.p[at];
}

static bool is_separator(char c)
{
    return c == '-' || c == '_' || c == ' ';
}

static bool has_words_at(struct str identifier, size_t at, struct str words)
{
    for (size_t i = 0; i < words.n; i++) {
        if (is_separator(words.p[i]))
            at += at < identifier.n && is_separator(identifier.p[at]);
        else if (at == identifier.n || ascii_lower(identifier.p[at++]) != ascii_lower(words.p[i]))
            return false;
    }
    return is_word_boundary(identifier, at);
}

bool words_in_identifier(struct str identifier, struct str words)
{
    for (size_t at = 0; words.n > 0 && at < identifier.n; at++) {
        if (is_word_boundary(identifier, at) && has_words_at(identifier, at, words))
            return true;
    }
    return false;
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
