#include "common/io/client/smtp_codec.h"

#include "common/io/client/smtp.h"

void smtp_answer_init(struct smtp_answer *a)
{
    *a = (struct smtp_answer){0};
    buf_init(&a->text, SMTP_ANSWER_BYTES_MAX);
}

void smtp_answer_clear(struct smtp_answer *a)
{
    buf_clear(&a->text);
}

struct str smtp_answer_text(const struct smtp_answer *a)
{
    return buf_str(&a->text);
}

enum smtp_line smtp_answer_add(struct smtp_answer *a, struct str line)
{
    uint64_t code;
    bool more;

    if (line.n > 0 && line.p[line.n - 1] == '\r')
        line.n--;
    if (line.n < 3 || line.n > SMTP_LINE_BYTES_MAX || !str_to_u64(str_sub(line, 0, 3), &code) ||
        code < 200 || code > 599 || (line.n > 3 && line.p[3] != ' ' && line.p[3] != '-'))
        return SMTP_LINE_BAD;
    more = line.n > 3 && line.p[3] == '-';
    if (a->more && (int)code != a->code)
        return SMTP_LINE_BAD;
    if (!a->more)
        buf_reset(&a->text);
    else
        buf_add_char(&a->text, '\n');
    buf_add_str(&a->text, str_sub(line, 4, line.n));
    a->code = (int)code;
    a->more = more;
    if (a->text.overflow)
        return SMTP_LINE_BAD;
    return more ? SMTP_LINE_MORE : SMTP_LINE_LAST;
}

static void read_line(struct smtp_offer *ret, struct str line)
{
    size_t space = str_find_char(line, ' ');
    struct str word = str_sub(line, 0, space), rest = str_trim(str_sub(line, space, line.n));

    if (str_eq_nocase(word, STR("STARTTLS")))
        ret->starttls = true;
    else if (str_eq_nocase(word, STR("8BITMIME")))
        ret->eight_bit = true;
    else if (str_eq_nocase(word, STR("SMTPUTF8")))
        ret->utf8 = true;
    if (!str_eq_nocase(word, STR("AUTH")) || ret->auth_offered)
        return;
    ret->auth_offered = true;
    str_copy(ret->auth, sizeof(ret->auth), rest);
}

void smtp_offer_read(struct smtp_offer *ret, struct str ehlo_text)
{
    struct str line;

    *ret = (struct smtp_offer){0};
    if (!str_split(&ehlo_text, '\n', &line)) /* Skip the first line, which is a greeting. */
        return;
    while (ehlo_text.n > 0 && str_split(&ehlo_text, '\n', &line))
        read_line(ret, str_trim(line));
}

struct str smtp_offer_auth(const struct smtp_offer *o)
{
    return str_from(o->auth);
}

void smtp_put_data(struct str mail, struct buf *b)
{
    bool at_line_start = true;

    for (size_t i = 0; i < mail.n; i++) {
        char c = mail.p[i];

        if (c == '\r' || c == '\n') {
            if (c == '\r' && i + 1 < mail.n && mail.p[i + 1] == '\n')
                i++;
            buf_add_str(b, STR("\r\n"));
            at_line_start = true;
            continue;
        }
        if (at_line_start && c == '.')
            buf_add_char(b, '.');
        buf_add_char(b, c);
        at_line_start = false;
    }
    if (!at_line_start)
        buf_add_str(b, STR("\r\n"));
    buf_add_str(b, STR(".\r\n"));
}
