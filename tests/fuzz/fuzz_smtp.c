/* Fuzzes the parser of SMTP server replies, including the AUTH exchange, and the encoding of a
 * message for DATA. */
#include "tests/fuzz/fuzz.h"

#include "common/core/engine/engine.h"
#include "common/io/client/smtp.h"
#include "common/io/client/smtp_auth.h"
#include "common/io/client/smtp_codec.h"

static void check_data(struct str mail)
{
    struct buf b;

    buf_init(&b, 0);
    smtp_put_data(mail, &b);
    assert(b.n >= 3 && memcmp(b.p + b.n - 3, ".\r\n", 3) == 0);
    for (size_t i = 0; i < b.n; i++) {
        /* All lines must end in CRLF, and the terminating dot must appear only at the end. */
        assert(b.p[i] != '\r' || (i + 1 < b.n && b.p[i + 1] == '\n'));
        assert(b.p[i] != '\n' || (i > 0 && b.p[i - 1] == '\r'));
        assert(i + 3 == b.n || b.p[i] != '.' || (i > 0 && b.p[i - 1] != '\n') ||
               memcmp(b.p + i, ".\r\n", 3) != 0);
    }
    buf_clear(&b);
}

static void check_auth(const struct smtp_offer *o, struct str challenge)
{
    const struct engine_mail mail = {.host = STR("mail.example"),
                                     .username = STR("me"),
                                     .password = STR("sesame"),
                                     .secret = STR("open")};
    struct smtp_auth auth;
    struct buf line;

    if (smtp_auth_choose(&auth, &mail, smtp_offer_auth(o), true, NULL) < 0)
        return;
    for (int i = 0; i < 4; i++) {
        buf_init(&line, 0);
        if (smtp_auth_next(&auth, challenge, &line, NULL) == 0)
            assert(line.n > 0 && memchr(line.p, '\n', line.n) == NULL &&
                   memchr(line.p, '\r', line.n) == NULL);
        buf_clear(&line);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = fuzz_text(data, size), line;
    struct smtp_offer offer = {0};
    struct smtp_answer a;

    check_data(rest);
    smtp_answer_init(&a);
    while (rest.n > 0 && str_split(&rest, '\n', &line)) {
        enum smtp_line what = smtp_answer_add(&a, line);

        if (what == SMTP_LINE_BAD)
            break;
        assert(a.code >= 200 && a.code <= 599 && a.more == (what == SMTP_LINE_MORE));
        assert(a.text.n <= SMTP_ANSWER_BYTES_MAX);
        if (what == SMTP_LINE_MORE)
            continue;
        check_auth(&offer, smtp_answer_text(&a));
        if (a.code == 250)
            smtp_offer_read(&offer, smtp_answer_text(&a));
    }
    smtp_answer_clear(&a);
    return 0;
}
