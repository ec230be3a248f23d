#include "common/core/integrations/html_truncate.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/text/search.h"
#include "common/base/utf8.h"

/* Maximum tag nesting depth. The text is truncated before a tag that exceeds it. */
#define OPEN_TAGS_MAX 32
#define TAG_MAX 4096  /* Maximum length of a tag in bytes. */
#define ENTITY_MAX 12 /* Maximum length in bytes, enough for "&#x10FFFF;". */
#define ELLIPSIS "\xe2\x80\xa6"

enum kind { TOKEN_TEXT, TOKEN_OPEN_TAG, TOKEN_CLOSE_TAG };

struct token {
    enum kind kind;
    struct str text; /* The complete source text of the token. */
    struct str name; /* Tag name, if the token is a tag. */
    size_t size;     /* Visible length in UTF-16 code units. */
};

static struct str tag_name(struct str s)
{
    size_t n = 0;

    while (n < s.n && s.p[n] != ' ' && s.p[n] != '>' && s.p[n] != '/' && s.p[n] != '\n')
        n++;
    return str_sub(s, 0, n);
}

static bool read_tag(struct str s, struct token *ret)
{
    size_t end = s.p[0] == '<' ? str_find_char(str_sub(s, 0, TAG_MAX), '>') : TAG_MAX;
    bool closes = s.n > 1 && s.p[1] == '/';

    if (end >= TAG_MAX || end >= s.n)
        return false;
    *ret = (struct token){.kind = closes ? TOKEN_CLOSE_TAG : TOKEN_OPEN_TAG,
                          .text = str_sub(s, 0, end + 1),
                          .name = tag_name(str_sub(s, closes ? 2 : 1, end))};
    return ret->name.n > 0;
}

/* Returns true if Telegram decodes this entity. It supports numeric entities and four named ones,
 * and displays all others literally. */
static bool is_supported_entity(struct str name)
{
    size_t i = 1;

    if (name.p[0] != '#')
        return STR_IS_ONE_OF(name, "lt", "gt", "amp", "quot");
    while (i < name.n && ascii_is_alnum(name.p[i]))
        i++;
    return i == name.n && i > 1;
}

/* Reads the entity at the start of `s`, if there is one. Every entity counts as one code unit,
 * because entities for characters above U+FFFF are rare. */
static bool read_entity(struct str s, struct token *ret)
{
    size_t end = s.p[0] == '&' ? str_find_char(str_sub(s, 0, ENTITY_MAX), ';') : ENTITY_MAX;

    if (end < 2 || end >= ENTITY_MAX || end >= s.n || !is_supported_entity(str_sub(s, 1, end)))
        return false;
    *ret = (struct token){.text = str_sub(s, 0, end + 1), .size = 1};
    return true;
}

static struct token next_token(struct str s)
{
    struct token p;
    uint32_t rune;
    size_t n;

    if (read_tag(s, &p) || read_entity(s, &p))
        return p;
    n = utf8_decode(s, &rune);
    return (struct token){.text = str_sub(s, 0, n), .size = rune > 0xFFFF ? 2 : 1};
}

size_t html_text_size(struct str html)
{
    size_t ret = 0;

    for (struct token p; html.n > 0; html = str_sub(html, p.text.n, html.n)) {
        p = next_token(html);
        ret += p.size;
    }
    return ret;
}

struct str html_text_truncate(struct str html, size_t max, struct arena *a)
{
    struct str open[OPEN_TAGS_MAX];
    size_t open_n = 0, visible = 1;
    struct buf b = BUF_EMPTY;

    for (struct token p; html.n > 0; html = str_sub(html, p.text.n, html.n)) {
        p = next_token(html);
        visible += p.size;
        if (visible > max || (p.kind == TOKEN_OPEN_TAG && open_n == OPEN_TAGS_MAX))
            break;
        if (p.kind == TOKEN_OPEN_TAG)
            open[open_n++] = p.name;
        else if (p.kind == TOKEN_CLOSE_TAG && open_n > 0)
            open_n--;
        buf_add_str(&b, p.text);
    }
    buf_add_str(&b, STR(ELLIPSIS));
    while (open_n > 0) {
        open_n--;
        buf_add_fmt(&b, "</" STR_FMT ">", STR_ARG(open[open_n]));
    }
    return buf_take(&b, a);
}
