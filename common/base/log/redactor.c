#include "common/base/log/redactor.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"

#define SECRET_BYTES_MIN 4
/* Minimum length at which a URL segment without digits, or a truncated secret, is redacted. */
#define TOKEN_BYTES_MIN 8

static void add_form(struct redactor *r, struct str s)
{
    if (s.n < SECRET_BYTES_MIN)
        return;
    for (size_t i = 0; i < r->n; i++) {
        if (str_eq(r->v[i], s))
            return;
    }
    *ARENA_PUSH(r->arena, r) = arena_str(r->arena, s);
}

static void add_replaced(struct redactor *r, struct str secret, char c, struct str replacement)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < secret.n; i++)
        buf_add_str(&b, secret.p[i] == c ? replacement : str_sub(secret, i, i + 1));
    add_form(r, buf_str(&b));
}

void redactor_add(struct redactor *r, struct str secret)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    if (secret.n < SECRET_BYTES_MIN)
        return;
    add_form(r, secret);
    json_add_str(&w, secret);
    add_form(r, str_sub(buf_str(&b), 1, b.n - 1));
    buf_reset(&b);
    url_escape(&b, secret, "");
    add_form(r, buf_str(&b));
    buf_reset(&b);
    if (url_unescape(&b, secret, false, NULL))
        add_form(r, buf_str(&b));
    add_replaced(r, secret, '/', STR("\\/"));
    add_replaced(r, secret, '&', STR("&amp;"));
}

static void add_tokens(struct redactor *r, struct str text)
{
    bool in_action = false;

    while (text.n > 0) {
        struct str token = str_sub(text, 0, str_find_any(text, 0, "/?&=#:@;{}"));

        if (!in_action &&
            (token.n >= TOKEN_BYTES_MIN || str_find_any(token, 0, "0123456789") < token.n))
            redactor_add(r, token);
        text = str_sub(text, token.n, text.n);
        if (str_starts(text, STR("{{")) || str_starts(text, STR("}}")))
            in_action = text.p[0] == '{';
        text = str_sub(text, 1, text.n);
    }
}

void redactor_add_parts(struct redactor *r, struct str text)
{
    if (str_eq_nocase(str_sub(text, 0, 4), STR("http")) && str_contains(text, STR("://"))) {
        struct str rest = str_sub(text, str_find_char(text, ':') + 3, text.n);
        struct str authority = str_sub(rest, 0, str_find_any(rest, 0, "/?#{"));
        size_t at = str_find_char(authority, '@'), query;

        if (at < authority.n)
            add_tokens(r, str_sub(authority, 0, at));
        text = str_sub(rest, authority.n, rest.n);
        query = str_find_char(text, '?');
        redactor_add(r, text);
        redactor_add(r, str_sub(text, 0, query));
        redactor_add(r, str_sub(text, query + 1, text.n));
    }
    add_tokens(r, text);
}

/* A mail server may change the case of an address. */
static bool starts_with_secret(struct str text, struct str secret)
{
    return str_starts(text, secret) || (str_eq_nocase(str_sub(text, 0, secret.n), secret) &&
                                        str_find_char(secret, '@') < secret.n);
}

/* Returns the length of the longest secret at the start of text, or 0. */
static size_t secret_at(const struct redactor *r, struct str text)
{
    size_t longest = 0;

    for (size_t i = 0; i < r->n; i++) {
        struct str secret = text.n >= TOKEN_BYTES_MIN ? str_sub(r->v[i], 0, text.n) : r->v[i];

        if (secret.n > longest && starts_with_secret(text, secret))
            longest = secret.n;
    }
    return longest;
}

struct str redactor_apply(const struct redactor *r, struct str text, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < text.n;) {
        size_t n = secret_at(r, str_sub(text, i, text.n));

        if (n > 0)
            buf_add_str(&b, STR("<secret>"));
        else
            buf_add_char(&b, text.p[i]);
        i += n > 0 ? n : 1;
    }
    return buf_take(&b, a);
}
