#include "common/base/text/regex_fast_check.h"

#include "common/base/ascii_and_encodings.h"

#define NESTING_MAX 8

struct parser {
    const char *p, *end;
};

static bool next_is(const struct parser *r, char c)
{
    return r->p < r->end && *r->p == c;
}

static bool consume(struct parser *r, char c)
{
    if (!next_is(r, c))
        return false;
    r->p++;
    return true;
}

/* Returns true for punctuation that is a literal anywhere in a pattern. */
static bool is_literal_punctuation(char c)
{
    return c != '\0' && strchr(" !\"#%&',-/:;<=>@_`~", c) != NULL;
}

static bool is_simple_escape(char c)
{
    return c != '\0' && strchr(".-/:+*?()[]{}|^$\\ dDwWsS", c) != NULL;
}

/* Returns true for characters accepted inside a character class. The caller handles the - of a
 * range. */
static bool is_class_char(char c)
{
    return ascii_is_alnum(c) || (c != '\0' && strchr(" ._:/@,+*?()|$", c) != NULL);
}

static bool read_class(struct parser *r)
{
    const char *first;

    (void)consume(r, '^');
    first = r->p;
    while (r->p < r->end && is_class_char(*r->p)) {
        char from = *r->p++;

        if (consume(r, '-') &&
            (r->p == r->end || !ascii_is_alnum(from) || !ascii_is_alnum(*r->p) || *r->p++ < from))
            return false;
    }
    return r->p > first && consume(r, ']');
}

static bool read_alternatives(struct parser *r, int nesting, bool *ret_empty);

/* Parses one item that a repetition operator can follow. Sets *ret_empty if the item is a group
 * that can match the empty string. */
static bool read_atom(struct parser *r, int nesting, bool *ret_empty)
{
    char c = *r->p++;

    *ret_empty = false;
    if (c == '(') {
        if (consume(r, '?') && !consume(r, ':'))
            return false;
        return nesting < NESTING_MAX && read_alternatives(r, nesting + 1, ret_empty) &&
               consume(r, ')');
    }
    if (c == '[')
        return read_class(r);
    if (c == '\\')
        return r->p < r->end && is_simple_escape(*r->p++);
    return c == '.' || ascii_is_alnum(c) || is_literal_punctuation(c);
}

static bool read_alternative(struct parser *r, int nesting, bool *ret_empty)
{
    *ret_empty = true;
    (void)consume(r, '^');
    while (r->p < r->end && *r->p != '|' && *r->p != ')') {
        bool empty;

        if (consume(r, '$')) /* A $ is accepted only at the end of an alternative. */
            return r->p == r->end || *r->p == '|' || *r->p == ')';
        if (!read_atom(r, nesting, &empty))
            return false;
        if (consume(r, '*') || consume(r, '?'))
            empty = true;
        else
            (void)consume(r, '+');
        *ret_empty = *ret_empty && empty;
    }
    return true;
}

static bool read_alternatives(struct parser *r, int nesting, bool *ret_empty)
{
    bool empty;

    *ret_empty = false;
    do {
        if (!read_alternative(r, nesting, &empty))
            return false;
        *ret_empty = *ret_empty || empty;
    } while (consume(r, '|'));
    return true;
}

bool regex_is_simple(struct str pattern, bool *ret_empty)
{
    const char *p = pattern.n > 0 ? pattern.p : "";
    struct parser r = {.p = p, .end = p + pattern.n};

    return pattern.n <= REGEX_SIMPLE_BYTES_MAX && read_alternatives(&r, 0, ret_empty) &&
           r.p == r.end;
}
