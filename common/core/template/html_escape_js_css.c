/* Implements the escapers for JavaScript and CSS (see html.h). */
#include "common/core/template/exec.h"
#include "common/core/template/format.h"
#include "common/core/template/html.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/utf8.h"
#include "common/core/template/html_scan.h"

#define UNSAFE_PLACEHOLDER "ZgotmplZ"

/* --- JavaScript --- */

/* Returns true for types that have a String method in Go but no custom JSON encoding. Their values
 * appear in JavaScript as strings. */
static bool is_stringer(enum tv_type type)
{
    return type == TVT_KV || type == TVT_PAIRS || type == TVT_DURATION || type == TVT_MONTH ||
           type == TVT_WEEKDAY;
}

int html_escape_js_value(struct tv_call *c)
{
    struct tv v = c->n == 1 ? c->args[0] : tv_str(STR_EMPTY);
    struct buf text CLEARED = BUF_UP_TO(c->text.max), json CLEARED = BUF_UP_TO(c->text.max);
    bool good, pad;

    if (c->n > 1)
        format_print(&text, c->args, c->n);
    else if (is_stringer(v.type))
        format_value(&text, v);
    if (c->n > 1 || is_stringer(v.type))
        v = tv_str(buf_str(&text));
    good = format_json(&json, v) && json.n > 0;
    pad = good && (scan_is_ident(json.p[0]) || scan_is_ident(json.p[json.n - 1]));
    if (!good) /* The leading space stops a preceding "/" from forming a line comment. */
        buf_add_str(&c->text, STR(" /* error */null "));
    else
        buf_add_fmt(&c->text, "%s" STR_FMT "%s", pad ? " " : "", STR_ARG(buf_str(&json)),
                    pad ? " " : "");
    c->text.overflow = c->text.overflow || text.overflow || json.overflow;
    return exec_return_text(c);
}

/* Escapes a value for a JavaScript literal. Control characters and the characters in `as_code`,
 * which could end the literal or the script, are written as escape sequences such as \u003c.
 * Characters in `backslashed` get a backslash. */
static void escape_js(struct buf *b, struct str s, const char *as_code, const char *backslashed)
{
    while (s.n > 0) {
        static const char *const short_forms[] = {
            ['\t'] = "\\t", ['\n'] = "\\n", ['\f'] = "\\f", ['\r'] = "\\r"};
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);
        bool ascii = rune > 0 && rune < 0x80;

        if (rune < ARRAY_SIZE(short_forms) && short_forms[rune] != NULL)
            buf_add_str(b, str_from(short_forms[rune]));
        else if (rune < 0x20 || rune == 0x2028 || rune == 0x2029 ||
                 (ascii && strchr(as_code, (int)rune) != NULL))
            buf_add_fmt(b, "\\u%04x", rune);
        else if (ascii && strchr(backslashed, (int)rune) != NULL)
            buf_add_fmt(b, "\\%c", (char)rune);
        else
            buf_add(b, s.p, n);
        s = str_sub(s, n, s.n);
    }
}

void html_add_js_string(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    escape_js(b, s, "\"'`&+<>", "/\\");
}

void html_add_js_tmpl(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    escape_js(b, s, "\"'`&+<>${}", "/\\");
}

void html_add_js_regexp(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    /* An empty regular expression would read "//", which starts a comment. */
    if (s.n == 0)
        buf_add_str(b, STR("(?:)"));
    escape_js(b, s, "\"'`&+<>", "/\\$()*-.?[]^{|}");
}

/* --- CSS --- */

/* Decodes the CSS escape that starts at index `i`, after the backslash, and returns the index of
 * its end. An escape is either up to six hex digits and an optional white space character, or any
 * single character. */
static size_t css_escape_end(struct buf *b, struct str s, size_t i)
{
    uint32_t rune = 0;
    size_t start = i;

    for (; i < s.n && i < start + 6 && hex_digit(s.p[i]) >= 0; i++)
        rune = rune * 16 + (uint32_t)hex_digit(s.p[i]);
    if (i == start) {
        size_t n = utf8_decode(str_sub(s, i, s.n), &rune);

        buf_add(b, s.p + i, n);
        return i + n;
    }
    if (rune > 0x10ffff) {
        /* The value is not a valid code point, so treat the last digit as a literal. */
        rune /= 16;
        i--;
    }
    utf8_encode(b, rune);
    if (i + 1 < s.n && s.p[i] == '\r' && s.p[i + 1] == '\n')
        return i + 2;
    return i + (i < s.n && ascii_is_space(s.p[i]));
}

void html_css_decode(struct buf *b, struct str s)
{
    for (size_t i = 0; i < s.n;) {
        size_t slash = i;

        while (slash < s.n && s.p[slash] != '\\')
            slash++;
        buf_add_str(b, str_sub(s, i, slash));
        i = slash + 1 < s.n ? css_escape_end(b, s, slash + 1) : s.n;
    }
}

void html_add_css_string(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    static const char special[] = "\t\n\f\r\"&'()+/:;<>\\{}";

    for (size_t i = 0; i < s.n; i++) {
        char ch = s.p[i];

        if (ch != '\0' && strchr(special, ch) == NULL) {
            buf_add_char(b, ch);
        } else if (ch == '\\') {
            buf_add_str(b, STR("\\\\"));
        } else {
            /* End the hex escape with a space if the next character could be read as part of it. */
            buf_add_fmt(b, "\\%x", (unsigned char)ch);
            if (i + 1 == s.n || hex_digit(s.p[i + 1]) >= 0 || ascii_is_space(s.p[i + 1]))
                buf_add_char(b, ' ');
        }
    }
}

/* Returns true if `s` contains only CSS words and numbers, and nothing that could end the value,
 * start another one or execute code. */
static bool is_safe_css(struct str s)
{
    /* The letters, digits and underscores of `s`, in lowercase. */
    struct buf word CLEARED = BUF_EMPTY;
    bool good = true;

    for (size_t i = 0; good && i < s.n; i++) {
        char ch = s.p[i];

        good = ch != '\0' && strchr("\"'()/;@[\\]`{}<>", ch) == NULL &&
               !(ch == '-' && i > 0 && s.p[i - 1] == '-');
        if ((unsigned char)ch < 0x80 && ch != '-' && scan_is_css_name(ch))
            buf_add_char(&word, ascii_lower(ch));
    }
    return good && !str_contains(buf_str(&word), STR("expression")) &&
           !str_contains(buf_str(&word), STR("mozbinding"));
}

void html_add_css_value(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    html_css_decode(b, s);
    if (!is_safe_css(buf_str(b))) {
        buf_reset(b);
        buf_add_str(b, STR(UNSAFE_PLACEHOLDER));
    }
}
