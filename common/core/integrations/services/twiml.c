#include "common/core/integrations/services/twiml.h"

#include "common/base/utf8.h"

/* Returns true if the character can be written to XML (https://www.w3.org/TR/xml/#charsets).
 * Invalid UTF-8 has already been decoded as U+FFFD. */
static bool is_xml_char(uint32_t rune)
{
    return rune >= ' ' ? rune != 0xFFFE && rune != 0xFFFF : rune == '\t' || rune == '\n';
}

void twiml_add_text(struct buf *b, struct str text)
{
    uint32_t rune;

    for (size_t at = 0; at < text.n;) {
        at += utf8_decode(str_sub(text, at, text.n), &rune);
        if (rune == '&')
            buf_add_str(b, STR("&amp;"));
        else if (rune == '<')
            buf_add_str(b, STR("&lt;"));
        else if (rune == '>')
            buf_add_str(b, STR("&gt;"));
        else if (rune == '"')
            buf_add_str(b, STR("&#34;"));
        else
            utf8_encode(b, is_xml_char(rune) ? rune : ' ');
    }
}

struct str twiml_truncate(struct str text, size_t max)
{
    struct buf escaped CLEARED = BUF_EMPTY;
    uint32_t rune;

    for (size_t at = 0, length; at < text.n; at += length) {
        length = utf8_decode(str_sub(text, at, text.n), &rune);
        twiml_add_text(&escaped, str_sub(text, at, at + length));
        if (escaped.n > max)
            return str_sub(text, 0, at);
    }
    return text;
}

static void add_attribute(struct buf *b, const char *name, struct str value)
{
    if (value.n == 0)
        return;
    buf_add_fmt(b, " %s=\"", name);
    twiml_add_text(b, value);
    buf_add_char(b, '"');
}

void twiml_add_say(struct buf *b, const struct twiml_voice *v, unsigned times, struct str text)
{
    buf_add_str(b, STR("<Say"));
    add_attribute(b, "language", v->language);
    add_attribute(b, "voice", v->name);
    if (times > 1)
        buf_add_fmt(b, " loop=\"%u\"", times);
    buf_add_char(b, '>');
    twiml_add_text(b, text);
    buf_add_str(b, STR("</Say>"));
}
