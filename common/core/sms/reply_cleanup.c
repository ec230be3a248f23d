#include "common/core/sms/reply_cleanup.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/base/utf8.h"
#include "common/core/integrations/services/sms_code.h"

#include <unictype.h>

struct written_code {
    size_t from, to; /* The part of the text after the prefix. */
    char digits[SMS_CODE_DIGITS];
    size_t digits_n; /* 0 if there is no code. */
};

/* Reads digits, spaces and dashes. The code ends with the last group of digits that fits. */
static struct written_code read_digits(struct str text, size_t from)
{
    struct written_code code = {.from = from};

    for (size_t at = from, n = 0; at < text.n && n < SMS_CODE_DIGITS;) {
        uint32_t rune;

        at += utf8_decode(str_sub(text, at, text.n), &rune);
        if (uc_is_general_category_withtable(rune, UC_CATEGORY_MASK_Zs | UC_CATEGORY_MASK_Pd))
            continue;
        if (rune < '0' || rune > '9')
            break;
        code.digits[n++] = (char)rune;
        if (n >= SMS_CODE_DIGITS_MIN && (at == text.n || !ascii_is_alnum(text.p[at]))) {
            code.to = at;
            code.digits_n = n;
        }
    }
    return code;
}

static struct written_code find_code(struct str text, struct str prefix)
{
    struct written_code code = {0};

    for (size_t at = 0; at < text.n && code.digits_n == 0; at++) {
        if ((at == 0 || !ascii_is_alnum(text.p[at - 1])) &&
            str_starts_nocase(str_sub(text, at, text.n), prefix))
            code = read_digits(text, at + prefix.n);
    }
    return code;
}

struct str sms_join_code(struct str text, struct str prefix, struct arena *a)
{
    const struct written_code code = find_code(text, prefix);

    if (code.digits_n == 0)
        return text;
    return arena_fmt(a, STR_FMT "%.*s" STR_FMT, STR_ARG(str_sub(text, 0, code.from)),
                     (int)code.digits_n, code.digits, STR_ARG(str_sub(text, code.to, text.n)));
}
