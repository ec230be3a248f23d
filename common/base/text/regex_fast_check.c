#include "common/base/text/regex_fast_check.h"

#include "common/base/ascii.h"

#define NESTING_MAX 8

struct reading {
    const char *p, *end;
};

static bool at(const struct reading *r, char c)
{
    return r->p < r->end && *r->p == c;
}

static bool take(struct reading *r, char c)
{
    if (!at(r, c))
        return false;
    r->p++;
    return true;
}

/* Returns true for punctuation that is a literal anywhere in a pattern. */
static bool is_sign(char c)
{
    return c != '\0' && strchr(" !\"#%&',-/:;<=>@_`~", c) != NULL;
}

static bool is_escaped(char c)
{
    return c != '\0' && strchr(".-/:+*?()[]{}|^$\\ dDwWsS", c) != NULL;
}

/* Returns true for characters accepted inside a character class. The caller handles the - of a
 * range. */
static bool is_member(char c)
{
    return ascii_is_alnum(c) || (c != '\0' && strchr(" ._:/@,+*?()|$", c) != NULL);
}

static bool read_class(struct reading *r)
{
    const char *first;

    (void)take(r, '^');
    first = r->p;
    while (r->p < r->end && is_member(*r->p)) {
        char from = *r->p++;

        if (take(r, '-') &&
            (r->p == r->end || !ascii_is_alnum(from) || !ascii_is_alnum(*r->p) || *r->p++ < from))
            return false;
    }
    return r->p > first && take(r, ']');
}

static bool read_alternatives(struct reading *r, int nesting, bool *ret_empty);

/* Parses one item that a repetition operator can follow. Sets *ret_empty if the item is a group
 * that can match the empty string. */
static bool read_atom(struct reading *r, int nesting, bool *ret_empty)
{
    char c = *r->p++;

    *ret_empty = false;
    if (c == '(') {
        if (take(r, '?') && !take(r, ':'))
            return false;
        return nesting < NESTING_MAX && read_alternatives(r, nesting + 1, ret_empty) &&
               take(r, ')');
    }
    if (c == '[')
        return read_class(r);
    if (c == '\\')
        return r->p < r->end && is_escaped(*r->p++);
    return c == '.' || ascii_is_alnum(c) || is_sign(c);
}

static bool read_alternative(struct reading *r, int nesting, bool *ret_empty)
{
    *ret_empty = true;
    (void)take(r, '^');
    while (r->p < r->end && *r->p != '|' && *r->p != ')') {
        bool empty;

        if (take(r, '$')) /* A $ is accepted only at the end of an alternative. */
            return r->p == r->end || *r->p == '|' || *r->p == ')';
        if (!read_atom(r, nesting, &empty))
            return false;
        if (take(r, '*') || take(r, '?'))
            empty = true;
        else
            (void)take(r, '+');
        *ret_empty = *ret_empty && empty;
    }
    return true;
}

static bool read_alternatives(struct reading *r, int nesting, bool *ret_empty)
{
    bool empty;

    *ret_empty = false;
    do {
        if (!read_alternative(r, nesting, &empty))
            return false;
        *ret_empty = *ret_empty || empty;
    } while (take(r, '|'));
    return true;
}

bool regex_plain(struct str pattern, bool *ret_empty)
{
    const char *p = pattern.n > 0 ? pattern.p : "";
    struct reading r = {.p = p, .end = p + pattern.n};

    return pattern.n <= REGEX_PLAIN_BYTES_MAX && read_alternatives(&r, 0, ret_empty) &&
           r.p == r.end;
}
