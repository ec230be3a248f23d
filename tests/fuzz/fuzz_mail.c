#include "tests/fuzz/fuzz.h"

#include "common/core/integrations/mail_address.h"
#include "common/core/integrations/services/aws_credentials.h"
#include "common/core/integrations/services/email_message.h"

/* Fuzzes email encoding and the AWS parsers. The input is used in turn as an address list, a header
 * value, a message body, and an AWS response or profile file. Encoded output must not escape from
 * its field, and must preserve the input. */

/* Checks that a parsed address is safe between angle brackets and parses again to itself. */
static void check_address(struct arena *a, struct str address)
{
    const struct str *again = NULL;
    bool quoted = false;
    size_t n = 0;

    for (size_t i = 0; i < address.n; i++) {
        unsigned char c = (unsigned char)address.p[i];

        assert((c >= ' ' || (quoted && c == '\t')) && c != 0x7f);
        assert(quoted || (c != ' ' && c != '<' && c != '>'));
        if (quoted && c == '\\')
            i++;
        else if (c == '"')
            quoted = !quoted;
    }
    assert(address_list_parse(a, address, &again, &n, NULL) == 0);
    assert(n == 1 && str_eq(again[0], address));
}

static void check_addresses(struct arena *a, struct str text)
{
    const struct str *v = NULL;
    struct err err = {0};
    size_t n = 0;

    if (address_list_parse(a, text, &v, &n, &err) < 0)
        assert(str_starts(str_from(err.text), STR("mail: ")));
    for (size_t i = 0; i < n; i++)
        check_address(a, v[i]);
}

/* Checks that the value is encoded as a single header. Its lines must be of limited length, and
 * continuation lines must start with white space. Only address headers may contain non-ASCII
 * characters. */
static void check_header(struct str value, struct arena *a)
{
    struct buf b;
    size_t line = 0;

    buf_init(&b, 0);
    if (a != NULL)
        email_add_address_header(&b, STR("To"), value, a);
    else
        email_add_header(&b, STR("Subject"), value);
    assert(str_ends(buf_str(&b), STR("\r\n")));
    for (size_t i = 0; i < b.n; i++) {
        unsigned char c = (unsigned char)b.p[i];

        assert((c < 0x7f || (c > 0x7f && a != NULL)) &&
               (c >= ' ' || c == '\t' || c == '\r' || c == '\n'));
        if (c != '\r') {
            line++;
            continue;
        }
        assert(line <= 998 && b.p[i + 1] == '\n');
        assert(i + 2 == b.n || b.p[i + 2] == ' ' || b.p[i + 2] == '\t');
        line = 0;
        i++;
    }
    buf_clear(&b);
}

static unsigned digit(char c)
{
    assert((c >= '0' && c <= '9') || (c >= 'A' && c <= 'F'));
    return (unsigned)(c <= '9' ? c - '0' : c - 'A' + 10);
}

static void decode(struct str encoded, struct buf *ret)
{
    size_t line = 0;

    for (size_t i = 0; i < encoded.n; i++) {
        char c = encoded.p[i];

        assert(c == '\r' || c == '\n' || ++line <= 76);
        if (c == '\n')
            line = 0;
        if (c != '=') {
            buf_add_char(ret, c);
        } else if (encoded.p[i + 1] == '\r') {
            i += 2;
            line = 0;
        } else {
            buf_add_char(ret, (char)(digit(encoded.p[i + 1]) << 4 | digit(encoded.p[i + 2])));
            i += 2;
            line += 2;
            assert(line <= 76);
        }
    }
}

static void check_body(struct str body)
{
    struct buf encoded, decoded, want;

    buf_init(&encoded, 0);
    buf_init(&decoded, 0);
    buf_init(&want, 0);
    for (size_t i = 0; i < body.n; i++) {
        bool end = body.p[i] == '\r' || body.p[i] == '\n';

        if (body.p[i] == '\r' && i + 1 < body.n && body.p[i + 1] == '\n')
            i++;
        buf_add_str(&want, end ? STR("\r\n") : str_sub(body, i, i + 1));
    }
    email_add_quoted_printable(&encoded, body);
    decode(buf_str(&encoded), &decoded);
    assert(str_eq(buf_str(&decoded), buf_str(&want)));
    buf_clear(&encoded);
    buf_clear(&decoded);
    buf_clear(&want);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str input = fuzz_text(data, size);
    struct arena *a = arena_new(0);

    check_addresses(a, input);
    check_header(input, NULL);
    check_header(input, a);
    check_body(input);
    assert(aws_xml_text(a, input, "Message").n <= input.n);
    assert(aws_profile_value(input, "profile ", STR("x"), "region").n <= input.n);
    arena_free(a);
    return 0;
}
