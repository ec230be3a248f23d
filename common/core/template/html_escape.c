/* Implements the escapers for HTML text, attributes and URLs (see html.h). */
#include "common/core/template/exec.h"
#include "common/core/template/format.h"
#include "common/core/template/funcs.h"
#include "common/core/template/html.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/utf8.h"

#define UNSAFE_PLACEHOLDER "ZgotmplZ" /* The placeholder that Go uses for an unsafe value. */

/* Maps each ASCII byte to its replacement, or to NULL if it needs no escaping. */
typedef const char *const substitutes[128];

#define HTML_SUBSTITUTES \
    ['\0'] = "\xef\xbf\xbd", ['"'] = "&#34;", ['\''] = "&#39;", ['+'] = "&#43;", ['<'] = "&lt;", \
    ['>'] = "&gt;"
#define NOSPACE_SUBSTITUTES \
    ['\0'] = "&#xfffd;", ['\t'] = "&#9;", ['\n'] = "&#10;", ['\v'] = "&#11;", ['\f'] = "&#12;", \
    ['\r'] = "&#13;", [' '] = "&#32;", ['"'] = "&#34;", ['\''] = "&#39;", ['+'] = "&#43;", \
    ['<'] = "&lt;", ['='] = "&#61;", ['>'] = "&gt;", ['`'] = "&#96;"

static substitutes for_text = {HTML_SUBSTITUTES, ['&'] = "&amp;"};
static substitutes for_html = {HTML_SUBSTITUTES}; /* For safe HTML, whose entities are kept. */
static substitutes for_nospace = {NOSPACE_SUBSTITUTES, ['&'] = "&amp;"};
static substitutes for_nospace_html = {NOSPACE_SUBSTITUTES};

static void substitute(struct buf *b, struct str s, substitutes table)
{
    size_t plain = 0; /* Start of the bytes that have not been appended yet. */

    for (size_t i = 0; i < s.n; i++) {
        unsigned char ch = (unsigned char)s.p[i];

        if (ch >= 128 || table[ch] == NULL)
            continue;
        buf_add_str(b, str_sub(s, plain, i));
        buf_add_str(b, str_from(table[ch]));
        plain = i + 1;
    }
    buf_add_str(b, str_sub(s, plain, s.n));
}

/* Escapes a string for an unquoted attribute value. Unicode noncharacters and specials are also
 * written as numeric entities. */
static void substitute_nospace(struct buf *b, struct str s, substitutes table)
{
    while (s.n > 0) {
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);

        if ((rune >= 0xfdd0 && rune <= 0xfdef) || (rune >= 0xfff0 && rune <= 0xffff))
            buf_add_fmt(b, "&#x%x;", rune);
        else
            substitute(b, str_sub(s, 0, n), table);
        s = str_sub(s, n, s.n);
    }
}

/* Returns the arguments of an escaper call as one string, using `scratch` as storage if necessary.
 * *ret_mark is TVT_HTML or TVT_URL if the argument is marked as safe, and TVT_STRING otherwise. */
static struct str call_text(struct tv_call *c, struct buf *scratch, enum tv_type *ret_mark)
{
    struct tv *some = ARENA_ARRAY(c->arena, struct tv, c->n);
    size_t n = 0;

    *ret_mark = TVT_STRING;
    for (size_t i = 0; i < c->n; i++) {
        if (!tv_is_nil(c->args[i]))
            some[n++] = c->args[i];
    }
    if (n == 1 && tv_kind(some[0]) == TV_STRING) {
        if (some[0].type == TVT_HTML || some[0].type == TVT_URL)
            *ret_mark = some[0].type;
        return some[0].s;
    }
    format_print(scratch, some, n);
    return buf_str(scratch);
}

static void add_html(struct buf *b, struct str s, enum tv_type mark)
{
    if (mark == TVT_HTML)
        buf_add_str(b, s);
    else
        substitute(b, s, for_text);
}

static void add_rcdata(struct buf *b, struct str s, enum tv_type mark)
{
    substitute(b, s, mark == TVT_HTML ? for_html : for_text);
}

static void add_stripped(struct buf *b, struct str html, substitutes table, bool nospace)
{
    struct buf bare CLEARED = BUF_UP_TO(b->max);

    html_strip_tags(&bare, html);
    if (nospace)
        substitute_nospace(b, buf_str(&bare), table);
    else
        substitute(b, buf_str(&bare), table);
}

static void add_attr(struct buf *b, struct str s, enum tv_type mark)
{
    if (mark == TVT_HTML)
        add_stripped(b, s, for_html, false);
    else
        substitute(b, s, for_text);
}

static void add_nospace(struct buf *b, struct str s, enum tv_type mark)
{
    size_t before = b->n;

    if (mark == TVT_HTML)
        add_stripped(b, s, for_nospace_html, true);
    else
        substitute_nospace(b, s, for_nospace);
    /* With an empty value, the browser would take the next attribute as the value. */
    if (b->n == before)
        buf_add_str(b, STR(UNSAFE_PLACEHOLDER));
}

static void add_name(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    bool good = s.n > 0 && html_attr_kind(s) == ATTR_PLAIN;

    for (size_t i = 0; i < s.n; i++)
        good = good && ascii_is_alnum(s.p[i]);
    if (!good)
        s = STR(UNSAFE_PLACEHOLDER);
    for (size_t i = 0; i < s.n; i++)
        buf_add_char(b, (char)(good ? ascii_lower(s.p[i]) : s.p[i]));
}

/* --- URLs --- */

static bool is_safe_url(struct str s)
{
    size_t colon = str_find_char(s, ':');
    struct str scheme = str_sub(s, 0, colon);

    return colon == s.n || str_find_char(scheme, '/') < scheme.n ||
           STR_IS_ONE_OF_NOCASE(scheme, "http", "https", "mailto");
}

static void add_percent(struct buf *b, struct str s, bool whole)
{
    for (size_t i = 0; i < s.n; i++) {
        char ch = s.p[i];
        bool kept = ascii_is_alnum(ch) || (ch != '\0' && strchr("-._~", ch) != NULL);

        if (whole && ch == '%')
            kept = i + 2 < s.n && hex_digit(s.p[i + 1]) >= 0 && hex_digit(s.p[i + 2]) >= 0;
        else if (whole && ch != '\0')
            kept = kept || strchr("!#$&*+,/:;=?@[]", ch) != NULL;
        if (kept)
            buf_add_char(b, ch);
        else
            buf_add_fmt(b, "%%%02x", (unsigned char)ch);
    }
}

static void add_filtered_url(struct buf *b, struct str s, enum tv_type mark)
{
    buf_add_str(b, mark == TVT_URL || is_safe_url(s) ? s : STR("#" UNSAFE_PLACEHOLDER));
}

static void add_normal_url(struct buf *b, struct str s, enum tv_type mark UNUSED)
{
    add_percent(b, s, true);
}

static void add_url(struct buf *b, struct str s, enum tv_type mark)
{
    add_percent(b, s, mark == TVT_URL);
}

/* Appends one srcset candidate, which is a URL followed by descriptors such as "2x". An unsafe
 * candidate is replaced with a placeholder. */
static void add_candidate(struct buf *b, struct str s)
{
    size_t start = 0, end;
    bool good = true;

    while (start < s.n && ascii_is_space(s.p[start]))
        start++;
    for (end = start; end < s.n && !ascii_is_space(s.p[end]);)
        end++;
    for (size_t i = end; i < s.n; i++)
        good = good && (ascii_is_space(s.p[i]) || ascii_is_alnum(s.p[i]));
    if (!good || !is_safe_url(str_sub(s, start, end))) {
        buf_add_str(b, STR("#" UNSAFE_PLACEHOLDER));
        return;
    }
    buf_add_str(b, str_sub(s, 0, start));
    add_percent(b, str_sub(s, start, end), true);
    buf_add_str(b, str_sub(s, end, s.n));
}

static void add_srcset(struct buf *b, struct str s, enum tv_type mark)
{
    bool first = true;

    if (mark == TVT_URL) { /* A safe URL is a single candidate, so its commas must be escaped. */
        for (size_t i = 0; i < s.n; i++) {
            if (s.p[i] == ',')
                buf_add_str(b, STR("%2c"));
            else
                add_percent(b, str_sub(s, i, s.p[i] == '%' ? i + 3 : i + 1), true);
            if (s.p[i] == '%' && i + 2 < s.n)
                i += 2;
        }
        return;
    }
    while (first || s.n > 0) {
        size_t comma = str_find_char(s, ',');

        add_candidate(b, str_sub(s, 0, comma));
        if (comma < s.n)
            buf_add_char(b, ',');
        first = comma < s.n;
        s = str_sub(s, comma + 1, s.n);
    }
}

/* --- escapers as template functions --- */

static int escape_drop(struct tv_call *c)
{
    c->ret = tv_str(STR_EMPTY);
    return 0;
}

static int escape(struct tv_call *c);

#define ROW(escaper, name, function) \
    [escaper] = {{name, {PARAM_ANY}, 1, true, escape, escaper}, function}

static const struct {
    struct tv_func func;
    /* Appends `s` in escaped form for escape(). `mark` indicates whether `s` is marked as safe HTML
     * or a safe URL. */
    void (*append)(struct buf *b, struct str s, enum tv_type mark);
} escapers[ESCAPERS] = {
    ROW(ESCAPE_HTML, "escapeHTML", add_html),
    ROW(ESCAPE_RCDATA, "escapeRCDATA", add_rcdata),
    ROW(ESCAPE_ATTR, "escapeAttr", add_attr),
    ROW(ESCAPE_NOSPACE, "escapeUnquotedAttr", add_nospace),
    ROW(ESCAPE_NAME, "filterAttrName", add_name),
    ROW(ESCAPE_URL_FILTER, "filterURL", add_filtered_url),
    ROW(ESCAPE_URL_NORMALIZE, "normalizeURL", add_normal_url),
    ROW(ESCAPE_URL, "escapeURL", add_url),
    ROW(ESCAPE_SRCSET, "filterSrcset", add_srcset),
    ROW(ESCAPE_CSS_STRING, "escapeCSS", html_add_css_string),
    ROW(ESCAPE_CSS_VALUE, "filterCSS", html_add_css_value),
    ROW(ESCAPE_JS_STRING, "escapeJSString", html_add_js_string),
    ROW(ESCAPE_JS_TMPL, "escapeJSTemplate", html_add_js_tmpl),
    ROW(ESCAPE_JS_REGEXP, "escapeJSRegexp", html_add_js_regexp),
    [ESCAPE_JS_VALUE] = {{"jsValue", {PARAM_ANY}, 1, true, html_escape_js_value}},
    [ESCAPE_DROP] = {{"dropInComment", {PARAM_ANY}, 1, true, escape_drop}},
    [ESCAPE_PRINT] = {{"printArguments", {PARAM_ANY}, 1, true, fn_print}},
};

static int escape(struct tv_call *c)
{
    struct buf scratch CLEARED = BUF_UP_TO(c->text.max);
    enum tv_type mark;
    struct str text = call_text(c, &scratch, &mark);

    escapers[c->variant].append(&c->text, text, mark);
    c->text.overflow = c->text.overflow || scratch.overflow;
    return exec_return_text(c);
}

const struct tv_func *html_escaper(enum html_escaper e)
{
    return &escapers[e].func;
}
