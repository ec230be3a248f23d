#include "common/core/integrations/mail_address.h"

#include "common/base/arrays.h"
#include "common/base/utf8.h"

/* Parser state. Parsing functions consume the input that they read. On failure, they set `err` and
 * return its code. */
struct parser {
    struct arena *arena;
    struct str rest;
    struct addresses {
        struct address *v;
        size_t n, cap;
    } found;
    struct err *err;
};

static int fail(struct parser *p, const char *why)
{
    return err_set(p->err, -EINVAL, "mail: %s", why);
}

static int fail_quoting(struct parser *p, const char *why, struct str what)
{
    struct buf b CLEARED = BUF_EMPTY;

    go_quote(&b, str_sub(what, 0, 200));
    return err_set(p->err, -EINVAL, "mail: %s: %s", why, b.p);
}

/* ---- characters ---- */

/* Returns -1 at the end of the input. */
static int peek(const struct parser *p)
{
    return p->rest.n > 0 ? (unsigned char)p->rest.p[0] : -1;
}

static void skip(struct parser *p, size_t n)
{
    p->rest = str_sub(p->rest, n, p->rest.n);
}

static bool consume(struct parser *p, char c)
{
    if (peek(p) != c)
        return false;
    skip(p, 1);
    return true;
}

static void skip_space(struct parser *p)
{
    while (peek(p) == ' ' || peek(p) == '\t')
        skip(p, 1);
}

static bool is_visible(uint32_t r)
{
    return (r >= '!' && r <= '~') || r >= 0x80;
}

static bool is_atext(uint32_t r, bool dot)
{
    if (r == '.')
        return dot;
    return is_visible(r) && (r >= 0x80 || strchr("()<>[]:;@\\,\"", (int)r) == NULL);
}

/* Decodes the next code point and its length in bytes without consuming it. Fails if the input is
 * not valid UTF-8. */
static int decode(struct parser *p, const char *where, uint32_t *ret_rune, size_t *ret_n)
{
    *ret_n = utf8_decode(p->rest, ret_rune);
    if (*ret_n == 1 && *ret_rune == 0xfffd) {
        char why[64];

        (void)snprintf(why, sizeof(why), "invalid utf-8 in %s", where);
        return fail_quoting(p, why, p->rest);
    }
    return 0;
}

/* ---- words ---- */

/* Where an atom may contain dots. A dot-atom allows them only between other characters, while a
 * display name allows them anywhere. */
enum dots { DOTS_BETWEEN, DOTS_ANYWHERE };

static int parse_atom(struct parser *p, enum dots dots, struct str *ret)
{
    struct str whole = p->rest;
    uint32_t r;
    size_t n;

    while (p->rest.n > 0) {
        if (decode(p, "address", &r, &n) < 0)
            return p->err->code;
        if (!is_atext(r, true))
            break;
        skip(p, n);
    }
    *ret = str_sub(whole, 0, whole.n - p->rest.n);
    if (ret->n == 0)
        return fail(p, "invalid string");
    if (dots == DOTS_ANYWHERE)
        return 0;
    if (ret->p[0] == '.')
        return fail(p, "leading dot in atom");
    if (str_contains(*ret, STR("..")))
        return fail(p, "double dot in atom");
    return ret->p[ret->n - 1] == '.' ? fail(p, "trailing dot in atom") : 0;
}

/* Parses a quoted string and returns its unescaped content in *ret. */
static int parse_quoted(struct parser *p, struct str *ret)
{
    char *text = arena_alloc(p->arena, p->rest.n);
    bool escaped = false;
    size_t length = 0, n;
    uint32_t r;

    skip(p, 1);
    while (p->rest.n > 0) {
        if (decode(p, "quoted-string", &r, &n) < 0)
            return p->err->code;
        if (!escaped && r == '"') {
            skip(p, 1);
            *ret = (struct str){text, length};
            return 0;
        }
        if (!is_visible(r) && r != ' ' && r != '\t')
            return fail_quoting(p, "bad character in quoted-string", str_sub(p->rest, 0, n));
        if (escaped || r != '\\') {
            memcpy(text + length, p->rest.p, n);
            length += n;
            escaped = false;
        } else {
            escaped = true;
        }
        skip(p, n);
    }
    return fail(p, "unclosed quoted-string");
}

/* Parses a comment whose opening "(" has already been consumed. Comments may nest, and a backslash
 * escapes the next character. Returns false if the comment is not closed. */
static bool parse_comment(struct parser *p, struct str *ret)
{
    struct str whole = p->rest;
    unsigned depth = 1;

    while (p->rest.n > 0 && depth > 0) {
        if (peek(p) == '\\' && p->rest.n > 1)
            skip(p, 1);
        else if (peek(p) == '(')
            depth++;
        else if (peek(p) == ')')
            depth--;
        skip(p, 1);
    }
    *ret = str_sub(whole, 0, whole.n - p->rest.n - (depth == 0));
    return depth == 0;
}

static int skip_comments(struct parser *p)
{
    struct str comment;

    skip_space(p);
    while (consume(p, '(')) {
        if (!parse_comment(p, &comment))
            return fail(p, "misformatted parenthetical comment");
        skip_space(p);
    }
    return 0;
}

static bool is_dot_atom_text(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!is_atext((unsigned char)s.p[i], true))
            return false;
    }
    return true;
}

/* Parses a display name and joins its words with single spaces. Sets *ret_bare if the name is a
 * single word, which may have been intended as an address. */
static int parse_phrase(struct parser *p, struct str *ret, bool *ret_bare)
{
    size_t words = 0;
    struct str word = STR_EMPTY;

    *ret_bare = true;
    for (;;) {
        int r;

        if (words > 0 && skip_comments(p) < 0)
            return p->err->code;
        skip_space(p);
        if (p->rest.n == 0)
            break;
        r = peek(p) == '"' ? parse_quoted(p, &word) : parse_atom(p, DOTS_ANYWHERE, &word);
        if (r < 0 && words > 0)
            break;
        if (r < 0) {
            struct err why = *p->err;

            return err_set(p->err, r, "mail: missing word in phrase: %s", why.text);
        }
        *ret_bare = words == 0 && is_dot_atom_text(word);
        *ret = words == 0 ? word
                          : arena_fmt(p->arena, STR_FMT " " STR_FMT, STR_ARG(*ret), STR_ARG(word));
        words++;
    }
    return words > 0 ? 0 : fail(p, "missing word in phrase: mail: invalid string");
}

/* ---- addresses ---- */

/* Parses a domain literal such as [192.0.2.1]. Checking that it is a valid IP address is left to
 * the mail server. */
static int parse_literal(struct parser *p, struct str *ret)
{
    struct str whole = p->rest;

    skip(p, 1);
    while (p->rest.n > 0 && peek(p) != ']') {
        if (peek(p) == 0 || strchr("0123456789abcdefABCDEF.:IPv", peek(p)) == NULL)
            return fail_quoting(p, "bad character in domain-literal", str_sub(p->rest, 0, 1));
        skip(p, 1);
    }
    if (!consume(p, ']'))
        return fail(p, "unclosed domain-literal");
    *ret = str_sub(whole, 0, whole.n - p->rest.n);
    return 0;
}

void address_add_quoted(struct buf *b, struct str s)
{
    buf_add_char(b, '"');
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '"' || s.p[i] == '\\')
            buf_add_char(b, '\\');
        buf_add_char(b, s.p[i]);
    }
    buf_add_char(b, '"');
}

/* Returns the local part unchanged if it is a dot-atom, and quoted otherwise. */
static struct str local_part(struct parser *p, struct str text)
{
    struct parser plain = {.arena = p->arena, .rest = text, .err = &(struct err){0}};
    struct str atom;
    struct buf b = BUF_EMPTY;

    if (parse_atom(&plain, DOTS_BETWEEN, &atom) == 0 && plain.rest.n == 0)
        return text;
    address_add_quoted(&b, text);
    return buf_take(&b, p->arena);
}

static int parse_spec(struct parser *p, struct str *ret)
{
    struct str local = STR_EMPTY, domain = STR_EMPTY;
    int r;

    skip_space(p);
    if (p->rest.n == 0)
        return fail(p, "no addr-spec");
    r = peek(p) == '"' ? parse_quoted(p, &local) : parse_atom(p, DOTS_BETWEEN, &local);
    if (r < 0)
        return r;
    if (local.n == 0)
        return fail(p, "empty quoted string in addr-spec");
    if (!consume(p, '@'))
        return fail(p, "missing @ in addr-spec");
    skip_space(p);
    if (p->rest.n == 0)
        return fail(p, "no domain in addr-spec");
    r = peek(p) == '[' ? parse_literal(p, &domain) : parse_atom(p, DOTS_BETWEEN, &domain);
    if (r < 0)
        return r;
    local = local_part(p, local);
    *ret = arena_fmt(p->arena, STR_FMT "@" STR_FMT, STR_ARG(local), STR_ARG(domain));
    return 0;
}

static int parse_name_comment(struct parser *p, struct str *ret)
{
    skip_space(p);
    if (consume(p, '(') && !parse_comment(p, ret))
        return fail(p, "misformatted parenthetical comment");
    return 0;
}

static int parse_group(struct parser *p);

/* Parses a bare address or, failing that, "name <address>" or a group ("name: address, …;"). */
static int parse_address(struct parser *p, bool may_be_group)
{
    struct parser before;
    struct address found = {0};
    bool bare = true;

    skip_space(p);
    if (p->rest.n == 0)
        return fail(p, "no address");
    before = *p;
    if (parse_spec(p, &found.spec) == 0) {
        int r = parse_name_comment(p, &found.name);

        *ARENA_PUSH(p->arena, &p->found) = found;
        return r;
    }
    *p = before;
    if (peek(p) != '<' && parse_phrase(p, &found.name, &bare) < 0)
        return p->err->code;
    skip_space(p);
    if (may_be_group && consume(p, ':'))
        return parse_group(p);
    if (!consume(p, '<'))
        return fail(p, bare ? "missing '@' or angle-addr" : "no angle-addr");
    if (parse_spec(p, &found.spec) < 0)
        return p->err->code;
    if (!consume(p, '>'))
        return fail(p, "unclosed angle-addr");
    *ARENA_PUSH(p->arena, &p->found) = found;
    return 0;
}

static int parse_group(struct parser *p)
{
    skip_space(p);
    if (consume(p, ';'))
        return skip_comments(p);
    for (;;) {
        skip_space(p);
        if (parse_address(p, false) < 0 || skip_comments(p) < 0)
            return p->err->code;
        if (consume(p, ';'))
            return skip_comments(p);
        if (!consume(p, ','))
            return fail(p, "expected comma");
    }
}

static int parse_list(struct parser *p)
{
    do {
        skip_space(p);
        if (consume(p, ','))
            continue;
        if (parse_address(p, true) < 0 || skip_comments(p) < 0)
            return p->err->code;
        if (p->rest.n == 0)
            return 0;
        if (peek(p) != ',')
            return fail(p, "expected comma");
        while (consume(p, ','))
            skip_space(p);
    } while (p->rest.n > 0);
    return p->found.n > 0 ? 0 : fail(p, "no address");
}

int address_list_read(struct arena *a, struct str text, const struct address **ret, size_t *ret_n,
                      struct err *err)
{
    struct err why = {0};
    struct parser p = {.arena = a, .rest = text, .err = &why};
    int r = parse_list(&p);

    if (r < 0)
        return err_set(err, r, "%s", why.text);
    *ret_n = p.found.n;
    *ret = p.found.v;
    return 0;
}

int address_list_parse(struct arena *a, struct str text, const struct str **ret, size_t *ret_n,
                       struct err *err)
{
    const struct address *all;
    struct str *specs;
    int r = address_list_read(a, text, &all, ret_n, err);

    if (r < 0)
        return r;
    specs = ARENA_ARRAY(a, struct str, *ret_n);
    for (size_t i = 0; i < *ret_n; i++)
        specs[i] = all[i].spec;
    *ret = specs;
    return 0;
}
