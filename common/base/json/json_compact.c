#include "common/base/json/json_compact.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/utf8.h"

struct copy {
    struct str rest;
    struct buf *to;
    unsigned depth;
};

static bool copy_value(struct copy *c);

static char peek(const struct copy *c)
{
    return (char)(c->rest.n > 0 ? c->rest.p[0] : '\0');
}

static void skip(struct copy *c, size_t n)
{
    c->rest = str_sub(c->rest, n, c->rest.n);
}

static void skip_space(struct copy *c)
{
    while (peek(c) == ' ' || peek(c) == '\t' || peek(c) == '\n' || peek(c) == '\r')
        skip(c, 1);
}

static void copy_bytes(struct copy *c, size_t n)
{
    buf_add_str(c->to, str_sub(c->rest, 0, n));
    skip(c, n);
}

static bool copy_char(struct copy *c, char want)
{
    if (peek(c) != want || c->rest.n == 0)
        return false;
    copy_bytes(c, 1);
    return true;
}

static bool copy_literal(struct copy *c, struct str literal)
{
    if (!str_starts(c->rest, literal))
        return false;
    copy_bytes(c, literal.n);
    return true;
}

/* ---- Numbers ---- */

static size_t copy_digits(struct copy *c)
{
    size_t n = 0;

    for (; ascii_is_digit(peek(c)); n++)
        copy_bytes(c, 1);
    return n;
}

static bool copy_number(struct copy *c)
{
    (void)copy_char(c, '-');
    if (!copy_char(c, '0') && copy_digits(c) == 0)
        return false;
    if (copy_char(c, '.') && copy_digits(c) == 0)
        return false;
    if (copy_char(c, 'e') || copy_char(c, 'E')) {
        (void)(copy_char(c, '+') || copy_char(c, '-'));
        return copy_digits(c) > 0;
    }
    return true;
}

/* ---- Strings ---- */

static bool copy_escape(struct copy *c)
{
    char what = (char)(c->rest.n > 1 ? c->rest.p[1] : '\0');

    if (what == 'u') {
        for (size_t i = 2; i < 6; i++) {
            if (i >= c->rest.n || hex_digit(c->rest.p[i]) < 0)
                return false;
        }
        copy_bytes(c, 6);
        return true;
    }
    if (what == '\0' || strchr("\"\\/bfnrt", what) == NULL)
        return false;
    copy_bytes(c, 2);
    return true;
}

static void copy_rune(struct copy *c)
{
    uint32_t rune;
    size_t n = utf8_decode(c->rest, &rune);

    if (rune == '<' || rune == '>' || rune == '&' || rune == 0x2028 || rune == 0x2029)
        buf_add_fmt(c->to, "\\u%04x", (unsigned)rune);
    else
        utf8_encode(c->to, rune);
    skip(c, n);
}

static bool copy_string(struct copy *c)
{
    if (!copy_char(c, '"'))
        return false;
    while (c->rest.n > 0) {
        if (peek(c) == '"')
            return copy_char(c, '"');
        if ((uint8_t)peek(c) < 0x20)
            return false;
        if (peek(c) != '\\')
            copy_rune(c);
        else if (!copy_escape(c))
            return false;
    }
    return false;
}

/* ---- Arrays and objects ---- */

static bool copy_member(struct copy *c)
{
    if (!copy_string(c))
        return false;
    skip_space(c);
    return copy_char(c, ':') && copy_value(c);
}

static bool copy_collection(struct copy *c, char open, char close)
{
    bool first = true;

    if (++c->depth > JSON_COMPACT_DEPTH_MAX || !copy_char(c, open))
        return false;
    for (;; first = false) {
        skip_space(c);
        if (first && copy_char(c, close))
            break;
        if (!(open == '{' ? copy_member(c) : copy_value(c)))
            return false;
        skip_space(c);
        if (copy_char(c, close))
            break;
        if (!copy_char(c, ','))
            return false;
    }
    c->depth--;
    return true;
}

static bool copy_value(struct copy *c)
{
    skip_space(c);
    switch (peek(c)) {
    case '{':
        return copy_collection(c, '{', '}');
    case '[':
        return copy_collection(c, '[', ']');
    case '"':
        return copy_string(c);
    case 't':
        return copy_literal(c, STR("true"));
    case 'f':
        return copy_literal(c, STR("false"));
    case 'n':
        return copy_literal(c, STR("null"));
    default:
        return copy_number(c);
    }
}

bool json_compact(struct str text, struct buf *b)
{
    struct copy c = {.rest = text, .to = b};

    if (!copy_value(&c))
        return false;
    skip_space(&c);
    return c.rest.n == 0;
}
