#include "common/core/integrations/services/email_message.h"

#include "common/base/text/search.h"
#include "common/base/utf8.h"
#include "common/core/integrations/mail_address.h"

/* Maximum quoted-printable line, including the "=" of a soft line break. */
#define LINE_CHARS_MAX 76
#define WORD_CHARS_MAX 63 /* The 75 characters of an encoded word, minus "=?utf-8?q?" and "?=". */
#define HEADER_NAME_MAX 200
#define TEXT_LINE_MAX 998 /* Maximum line length, excluding CRLF (RFC 5322 §2.1.1). */

static const char hex[] = "0123456789ABCDEF";

static void add_encoded(struct buf *b, unsigned char c)
{
    const char text[] = {'=', hex[c >> 4], hex[c & 15]};

    buf_add(b, text, sizeof(text));
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* ---- headers ---- */

static bool is_plain(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if ((s.p[i] < ' ' || s.p[i] > '~') && s.p[i] != '\t')
            return false;
    }
    return true;
}

/* Returns true if `c` needs no escaping in an encoded word. Fewer characters qualify in a phrase,
 * such as a display name (RFC 2047 §5 (3)). */
static bool is_literal_in_word(char c, bool phrase)
{
    if (phrase && strchr("\"(),.:;<>@[\\]#$%&'^`{|}~", c) != NULL)
        return false;
    return c >= ' ' && c <= '~' && c != '=' && c != '?' && c != '_';
}

static void add_encoded_words(struct buf *b, struct str value, const char *between, bool phrase)
{
    static const struct str open = STR_INIT("=?utf-8?q?"), close = STR_INIT("?=");
    size_t length = 0;

    buf_add_str(b, open);
    for (size_t i = 0, n; i < value.n; i += n) {
        bool literal = is_literal_in_word(value.p[i], phrase);
        uint32_t rune;
        size_t width;

        n = literal ? 1 : utf8_decode(str_sub(value, i, value.n), &rune);
        width = literal ? 1 : 3 * n;
        if (length + width > WORD_CHARS_MAX) {
            buf_add_str(b, close);
            buf_add_str(b, str_from(between));
            buf_add_str(b, open);
            length = 0;
        }
        length += width;
        if (literal)
            buf_add_str(b, value.p[i] == ' ' ? STR("_") : str_sub(value, i, i + 1));
        for (size_t j = i; !literal && j < i + n; j++)
            add_encoded(b, (unsigned char)value.p[j]);
    }
    buf_add_str(b, close);
}

void email_add_q_words(struct buf *b, struct str value)
{
    if (is_plain(value))
        buf_add_str(b, value);
    else
        add_encoded_words(b, value, " ", false);
}

bool email_header_name(struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] <= ' ' || name.p[i] > '~' || name.p[i] == ':')
            return false;
    }
    return name.n > 0 && name.n <= HEADER_NAME_MAX;
}

static void truncate_buffer(struct buf *b, size_t n)
{
    b->n = n;
    b->p[n] = '\0';
}

/* Appends a plain header value, folding it at the last space or tab before each line would exceed
 * the limit. Returns false if a line has no place to fold. */
static bool add_folded(struct buf *b, size_t line, struct str value)
{
    while (line + value.n > TEXT_LINE_MAX) {
        size_t cut = TEXT_LINE_MAX - line;

        while (cut > 0 && (!is_blank(value.p[cut]) || is_blank(value.p[cut - 1])))
            cut--;
        if (cut == 0)
            return false;
        buf_add_str(b, str_sub(value, 0, cut));
        buf_add_str(b, STR("\r\n"));
        value = str_sub(value, cut, value.n);
        line = 0;
    }
    buf_add_str(b, value);
    return true;
}

/* Appends a header value that is too long for one line. Alertmanager never folds headers, but
 * servers reject overlong lines, and folding does not change the value that the recipient sees. */
static void add_long_value(struct buf *b, size_t line, struct str value)
{
    size_t before = b->n;

    if (is_plain(value) && add_folded(b, line, value))
        return;
    truncate_buffer(b, before);
    add_encoded_words(b, value, "\r\n ", false);
}

void email_add_header(struct buf *b, struct str name, struct str value)
{
    size_t line = name.n + 2, before;

    buf_add_str(b, name);
    buf_add_str(b, STR(": "));
    before = b->n;
    email_add_q_words(b, value);
    if (line + b->n - before > TEXT_LINE_MAX) {
        truncate_buffer(b, before);
        add_long_value(b, line, value);
    }
    buf_add_str(b, STR("\r\n"));
}

/* ---- addresses ---- */

bool email_is_address_header(struct str name)
{
    struct str rest = str_starts(name, STR("Resent-")) ? str_sub(name, 7, name.n) : name;

    return STR_IS_ONE_OF(rest, "From", "Sender", "Reply-To", "To", "Cc", "Bcc") ||
           STR_IS_ONE_OF(name, "Disposition-Notification-To", "Errors-To", "Return-Receipt-To",
                         "Mail-Followup-To");
}

static void add_address(struct buf *b, const struct address *a)
{
    if (a->name.n == 0) {
        buf_add_str(b, a->spec);
        return;
    }
    if (!is_plain(a->name))
        add_encoded_words(b, a->name, " ", true);
    else if (str_starts(a->name, STR("=?"))) /* The name is already an encoded word. */
        buf_add_str(b, a->name);
    else
        address_add_quoted(b, a->name);
    buf_add_fmt(b, " <" STR_FMT ">", STR_ARG(a->spec));
}

void email_add_address_header(struct buf *b, struct str name, struct str value, struct arena *a)
{
    const struct address *v = NULL;
    struct buf list CLEARED = BUF_EMPTY;
    size_t n = 0, before;

    if (is_plain(value) || address_list_read(a, value, &v, &n, NULL) < 0 || n == 0) {
        email_add_header(b, name, value);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        buf_add_str(&list, i > 0 ? STR(", ") : STR_EMPTY);
        add_address(&list, &v[i]);
    }
    before = b->n;
    buf_add_str(b, name);
    buf_add_str(b, STR(": "));
    if (add_folded(b, name.n + 2, buf_str(&list))) {
        buf_add_str(b, STR("\r\n"));
    } else {
        truncate_buffer(b, before);
        email_add_header(b, name, value);
    }
}

/* ---- bodies ---- */

static bool is_line_end(struct str s, size_t at)
{
    return at >= s.n || s.p[at] == '\r' || s.p[at] == '\n';
}

void email_add_quoted_printable(struct buf *b, struct str body)
{
    size_t column = 0;

    for (size_t i = 0; i < body.n; i++) {
        char c = body.p[i];
        bool literal;

        if (c == '\r' || c == '\n') {
            if (c == '\r' && i + 1 < body.n && body.p[i + 1] == '\n')
                i++;
            buf_add_str(b, STR("\r\n"));
            column = 0;
            continue;
        }
        /* Encode white space at the end of a line, because it may be stripped in transit. */
        literal = is_blank(c) ? !is_line_end(body, i + 1) : (c >= '!' && c <= '~' && c != '=');
        if (column + (literal ? 1 : 3) > LINE_CHARS_MAX - 1) {
            buf_add_str(b, STR("=\r\n"));
            column = 0;
        }
        column += literal ? 1 : 3;
        if (literal)
            buf_add_char(b, c);
        else
            add_encoded(b, (unsigned char)c);
    }
}

void email_boundary(struct rand *r, char ret[EMAIL_BOUNDARY_BYTES + 1])
{
    for (size_t i = 0; i < EMAIL_BOUNDARY_BYTES; i += 15)
        (void)snprintf(ret + i, 16, "%015llx",
                       r != NULL ? (unsigned long long)(rand_u64(r) >> 4) : 0ULL);
}

static void add_part(struct buf *b, const char *boundary, const char *type, const struct str *body,
                     bool *first)
{
    if (body == NULL)
        return;
    buf_add_fmt(b,
                "%s--%s\r\nContent-Transfer-Encoding: quoted-printable\r\n"
                "Content-Type: %s; charset=UTF-8\r\n\r\n",
                *first ? "" : "\r\n", boundary, type);
    email_add_quoted_printable(b, *body);
    *first = false;
}

void email_add_parts(struct buf *b, const char *boundary, const struct str *text,
                     const struct str *html)
{
    bool first = true;

    add_part(b, boundary, "text/plain", text, &first);
    add_part(b, boundary, "text/html", html, &first);
    buf_add_fmt(b, "\r\n--%s--\r\n", boundary);
}
